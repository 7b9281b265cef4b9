// The parts that keep a page short: rare actions, advice and original texts are one click away.
import { useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { keyText, splitAtCode, splitAtQuantities } from '../format.js';

/** How long a button says whether it has copied, in ms. */
const copyNoticeTime = 2000;

/**
 * A menu for rare and destructive actions. Its children are buttons or links, and may include their dialogs.
 * Without any, it is invisible.
 * @param {{label?: string, small?: boolean, children: Content}} props label: what screen readers call it
 */
export function Menu({ label = 'Actions', small = false, children }) {
  const opener = useRef(/** @type {HTMLButtonElement | null} */ (null));
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  const close = () => {
    list.current?.hidePopover();
    opener.current?.focus(); // a dialog returns the focus to where it was
  };
  const place = () => {
    if (!opener.current || !list.current) return;
    opener.current.popoverTargetElement = list.current;
    const { right, top, bottom } = opener.current.getBoundingClientRect();
    const { offsetWidth: width, offsetHeight: height } = list.current;
    const fitsBelow = bottom + height < innerHeight || top < height;
    list.current.style.left = `clamp(0px, ${right - width}px, 100% - ${width}px)`;
    list.current.style.top = `${scrollY + (fitsBelow ? bottom : top - height)}px`;
  };
  const chosen = (/** @type {Event} */ event) => {
    if (/** @type {Element} */ (event.target).closest('.menu-items > :is(button, a)')) close();
  };
  const pressed = (/** @type {KeyboardEvent} */ event) => {
    if (!list.current?.matches(':popover-open')) return;
    event.stopPropagation(); // the page has its own use for these keys
    if (event.key === 'Escape') close();
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    const items = /** @type {HTMLElement[]} */ ([...list.current.querySelectorAll(':scope > :is(button:enabled, a)')]);
    const current = items.findIndex((item) => item === document.activeElement);
    items.at(current < 0 ? Math.min(step, 0) : (current + step) % items.length)?.focus();
  };
  return html`<div class="more-actions" onKeyDown=${pressed}>
    <button type="button" class=${small ? 'quiet' : ''} ref=${opener} aria-label=${label} onClick=${place}>
      ${!small && 'Actions'}
      <svg viewBox="0 0 16 16" aria-hidden="true"><path d=${small ? 'M3 8h0M8 8h0M13 8h0' : 'M4 6l4 4 4-4'} /></svg>
    </button>
    <div class="menu-items" popover="auto" ref=${list} onClick=${chosen}>${children}</div>
  </div>`;
}

/**
 * A warning in one line, which opens to its advice.
 * @param {{says: Content, tone?: 'warn' | 'bad' | 'info', label?: string, open?: boolean, children?: Content}} props
 *   label: what screen readers call it; open: whether it starts open
 */
export function Warning({ says, tone = 'warn', label, open = false, children }) {
  const [isOpen, setOpen] = useState(open);
  const toggled = (/** @type {Event & {currentTarget: HTMLDetailsElement}} */ event) =>
    setOpen(event.currentTarget.open);
  const line = html`<span class="says">${says}</span>`;
  if (![children].flat().some(Boolean)) return html`<p class="warning ${tone}">${line}</p>`;
  return html`<details class="warning ${tone}" aria-label=${label} open=${isOpen} onToggle=${toggled}>
    <summary>${line}</summary><div class="advice">${children}</div>
  </details>`;
}

/** A button that copies a text. @param {{text: string}} props */
export function Copy({ text }) {
  const [said, setSaid] = useState('');
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setSaid('Copied');
    } catch {
      setSaid('Copy failed');
    }
    setTimeout(() => setSaid(''), copyNoticeTime);
  };
  return html`<button type="button" class="small" onClick=${copy}>
    <span aria-live="polite">${said || 'Copy'}</span>
  </button>`;
}

/** A command or a token as code that can be copied. @param {{text: string}} props */
export function Command({ text }) {
  const words = text.split(/(\s+)/).map((word, i) => (i % 2 ? word : html`<span>${word}</span>`));
  return html`<div class="copyable"><code>${words}</code><${Copy} text=${text} /></div>`;
}

/** The original of what a page says in words, such as an error. @param {{text?: string, label?: string}} props */
export function Original({ text, label = 'Details' }) {
  if (!text) return null;
  return html`<details class="original"><summary>${label}</summary><pre>${text}</pre></details>`;
}

/**
 * Untrusted text in which no line ends between a figure and its unit, or inside a name.
 * @param {{text: string}} props
 */
export function Sentence({ text }) {
  return splitAtQuantities(keyText(text)).map((part, i) =>
    i % 2 ? html`<span class="quantity">${part}</span>` : part,
  );
}

/**
 * The server's advice. A command that follows a colon gets its own line.
 * @param {{text?: string, steps?: {text?: string, command?: string}[]}} props steps: the text with its commands marked
 */
export function Advice({ text, steps = [{ text }] }) {
  const parts = steps.flatMap((step) => [...splitAtCode(keyText(step.text ?? '')), keyText(step.command ?? '')]);
  const isLine = (/** @type {number} */ i) => /: ?$/.test(parts[i - 1]) && parts[i].startsWith('ticketing ');
  const shown = parts.map((part, i) => {
    if (i % 2) return isLine(i) ? html`<${Command} text=${part} />` : part && html`<code>${part}</code>`;
    return html`<${Sentence} text=${isLine(i - 1) ? part.replace(/^[.,] ?/, '') : part} />`;
  });
  return parts.some(Boolean) && html`<div class="hint">${shown}</div>`;
}
