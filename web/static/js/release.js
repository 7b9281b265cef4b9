// The release of all locks of a client or a prefix, after a preview.
import { useState } from '../vendor/hooks.mjs';
import { html, Key, Name, Loading, Trouble, usePoll } from './ui.js';
import { ActionDialog, Dialog } from './dialog.js';
import { count, keyText } from './format.js';

/** @typedef {{prefix: string} | {client: string}} Selection */
/** @typedef {{name: string, count: number}} Part */

/** How many clients and prefixes a preview lists. */
const listed = 4;

/** @param {number} n */
const locks = (n) => `${count(n)} lock${n === 1 ? '' : 's'}`;

/** A button with its dialog. @param {{of: Selection, onDone: () => void}} props */
export function ReleaseAllButton({ of, onDone }) {
  const [open, setOpen] = useState(false);
  return html`<button type="button" class="danger" onClick=${() => setOpen(true)}>Release all…</button>
    ${open && html`<${ReleaseAll} of=${of} onClose=${() => setOpen(false)} onDone=${onDone}/>`}`;
}

/** The preview is loaded only once, so that the operator confirms what the dialog shows. @param {{of: Selection, onClose: () => void, onDone: () => void}} props */
export function ReleaseAll({ of, onClose, onDone }) {
  const { data, problem } = usePoll(`/release-preview?${new URLSearchParams(of)}`, 0);
  const title = 'Release all locks';
  const which =
    'prefix' in of
      ? html`with the prefix <${Key} of=${of.prefix} whole link=${false}/>`
      : html`of <b><${Name} of=${of.client} whole/></b>`;
  const excluded =
    data?.excluded > 0 &&
    html`<p>Outside your namespaces, ${locks(data.excluded)} ${data.excluded === 1 ? 'stays' : 'stay'}.</p>`;
  if (!data?.total) {
    const none = excluded
      ? html`<p>No locks ${which} are in your namespaces.</p>`
      : html`<p>No locks ${which} are held.${'prefix' in of && html` To end cooldowns, use <code>ticketing locks release-all --cooldowns</code>.`}</p>`;
    return html`<${Dialog} title=${title} onClose=${onClose}>${problem ? html`<${Trouble} of=${problem}/>` : data ? none : html`<${Loading}/>`}
      <div class="buttons"><button type="button" onClick=${onClose}>Close</button></div></${Dialog}>`;
  }
  const says = html`<p>This releases <b>${locks(data.total)}</b> ${which}. Locks granted after this preview stay.</p>${excluded}
    <dl class="facts"><${Parts} name="Clients" list=${data.clients} total=${data.total}/><${Parts} name="Prefixes" list=${data.prefixes} total=${data.total}/></dl>
    ${data.renewed > 0 && html`<p class="wrong">Holders have renewed ${count(data.renewed)} of them, and are probably still working.</p>`}
    <p><b>Stop the holders first.</b> The next waiters get these locks at once.</p>`;
  const done = (/** @type {{released: number, remaining: number}} */ r) =>
    `Released ${locks(r.released)}.${r.remaining ? ` ${count(r.remaining)} remain: repeat the release.` : ''}`;
  return html`<${ActionDialog} title=${title} path="/actions/release-all" body=${{ ...of, up_to_token: data.up_to_token }} says=${says}
    typed=${String(data.total)} typedName=${`number ${data.total}`} button=${`Release ${locks(data.total)}`} done=${done} onClose=${onClose} onDone=${onDone}/>`;
}

/** @param {{name: string, list: Part[], total: number}} props */
function Parts({ name, list, total }) {
  const shown = list.slice(0, listed);
  const rest = shown.reduce((n, p) => n - p.count, total);
  return html`<dt>${name}</dt><dd>${shown.map((p) => html`<div><bdi>${keyText(p.name)}</bdi> <span class="muted">${locks(p.count)}</span></div>`)}
    ${rest > 0 && html`<div class="muted">others: ${locks(rest)}</div>`}</dd>`;
}
