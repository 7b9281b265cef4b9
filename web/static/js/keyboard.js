// Keyboard shortcuts: common ones for lists, and those of the current page.
import { useLayoutEffect } from '../vendor/hooks.mjs';

/** @type {Map<string, () => void>} */
const keys = new Map();

/** @type {() => void} */
let help = () => {};

/** @param {() => void} show */
export function onHelp(show) {
  help = show;
}

/**
 * Registers shortcuts while a page is shown.
 * @param {Record<string, () => void>} map
 */
export function useKeys(map) {
  useLayoutEffect(() => {
    // before the next key press
    for (const [key, act] of Object.entries(map)) keys.set(key, act);
    if (document.activeElement?.matches('main tbody a')) height = top(document.activeElement); // its row may have moved
    return () => {
      for (const [key, act] of Object.entries(map)) if (keys.get(key) === act) keys.delete(key);
    };
  });
}

/** Shortcuts that a page can override. @type {Record<string, () => void>} */
const common = {
  j: () => step(1),
  k: () => step(-1),
};

/** The vertical position of the last selected row. If that row disappears, step continues there. */
let height = 0;
addEventListener('hashchange', () => {
  height = 0;
});

/** The element that last had the focus. @type {Element | null} */
let focused = null;
addEventListener('focusin', () => {
  focused = document.activeElement;
});

/** Moves the focus to the page if its element is removed: a link of the last page, or the button of a dialog. */
function keepFocus() {
  const isLost = focused && !focused.isConnected && document.activeElement === document.body;
  if (isLost) document.getElementById('main')?.focus({ preventScroll: true });
}
new MutationObserver(keepFocus).observe(document.body, { childList: true, subtree: true });

const top = (/** @type {Element | null | undefined} */ e) => e?.getBoundingClientRect().top ?? 0;

const rowSelector = 'tbody tr, [data-row]';

/** Focuses the link of the next or previous row. The focus stays on it when rows move. @param {number} by */
export function step(by) {
  const rows = [...document.querySelectorAll(`main :is(${rowSelector})`)];
  const controls = rows.flatMap(
    (row) => /** @type {HTMLElement | null} */ (row.querySelector('a, button, summary')) ?? [],
  );
  const links = controls.filter((control) => control.checkVisibility());
  let at = links.findIndex((link) => link === document.activeElement);
  if (at >= 0) at += by;
  else at = links.findIndex((link) => top(link) >= Math.max(height, top(links[0].closest('.scroll'))));
  const next = links[Math.max(0, Math.min(links.length - 1, at))];
  next?.focus({ preventScroll: true });
  next?.closest(rowSelector)?.scrollIntoView({ block: 'nearest' });
  height = top(next);
}

addEventListener('keydown', (e) => {
  const at = /** @type {HTMLElement} */ (e.target);
  if (e.ctrlKey || e.metaKey || e.altKey || document.querySelector('dialog[open]')) return;
  if (at.matches('input, textarea, select')) {
    if (e.key === 'Escape') at.blur();
    return;
  }
  if (e.key === '?') {
    e.preventDefault();
    help();
    return;
  }
  if (e.key === 'Enter' && at.matches('a, button, summary')) return; // the element handles Enter itself
  const act = keys.get(e.key) ?? common[e.key];
  if (act) {
    e.preventDefault();
    act();
  }
});
