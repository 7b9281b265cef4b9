import { useEffect, useState } from '../../vendor/hooks.mjs';
import { html, Title, Name, Key, Answer, Empty, Lease, usePoll } from '../ui.js';
import { ActionDialog } from '../dialog.js';
import { count, duration, keyText } from '../format.js';
import { timed } from '../feed-rows.js';
import { back, feed, currentPage } from '../state.js';
import { useKeys } from '../keyboard.js';
import { Timeline } from '../timeline.js';
import { ReleaseAllButton } from '../release.js';
import { mayOperate } from '../team.js';
import { Open } from './connections.js';

export function ClientPage() {
  const name = currentPage().query.get('name') ?? '';
  const answer = usePoll(`/client?name=${encodeURIComponent(name)}`, 2000);
  const [dialog, setDialog] = useState(/** @type {any} */ (null));
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  useKeys({
    Escape: () => {
      if (!dialog) back('/connections');
    },
  });
  const mayRelease = answer.data?.held.some((/** @type {Api.Row} */ row) => mayOperate(row.key));
  return html`<${Title} title=${keyText(name)} head=${html`<${Name} of=${name} whole/>`} question="Its locks, waits and connections">
      ${mayRelease && html`<${ReleaseAllButton} of=${{ client: name }} onDone=${answer.reload}/>`}</${Title}>
    <${Answer} of=${answer}>${(/** @type {any} */ d) => html`<div class="grid">
      <section class="card flush span-6"><header><h2>Holds</h2><span class="muted">${some(d.held.length, 'lock')}</span></header><${Held} list=${d.held} at=${answer.at}/></section>
      <section class="card flush span-6"><header><h2>Waits for</h2><span class="muted">${some(d.waiting.length, 'acquire')}</span></header><${Waiting} list=${d.waiting}/></section></div>`}</${Answer}>
    <div class="grid below"><${Timeline} of=${{ client: name }} idle=${answer.data ? (answer.data.events[0]?.ago_ms ?? (answer.data.connections.length ? 0 : Infinity)) : 0}/></div>
    ${
      answer.data &&
      html`<section class="card flush below"><header><h2>Connections</h2><span class="muted">${[
        some(answer.data.connections.length, 'connection'),
        answer.data.addresses.length && `from ${answer.data.addresses.join(', ')}`,
        answer.data.tokens.some(Boolean) && `client token ${answer.data.tokens.filter(Boolean).join(', ')}`,
      ]
        .filter(Boolean)
        .join(', ')}</span></header>
      ${answer.data.connections.length === 0 ? html`<${Empty} title="Not connected"/>` : html`<${Open} list=${answer.data.connections} onClose=${setDialog}/>`}</section>`
    }
    ${dialog && html`<${ActionDialog} ...${dialog} onClose=${() => setDialog(null)} onDone=${answer.reload}/>`}`;
}

/** @param {number} n @param {string} what */
const some = (n, what) => `${count(n)} ${what}${n === 1 ? '' : 's'}`;

/** @param {{list: any[], at: number}} props */
function Held({ list, at }) {
  if (list.length === 0) return html`<p class="muted none">No locks.</p>`;
  return html`<div class="scroll some" tabindex="0"><table><thead><tr><th scope="col">Key</th><th scope="col" class="num">Held for</th><th scope="col" class="num wider">Waiters</th><th scope="col" class="num">Expires in</th></tr></thead>
    <tbody>${list.map((r) => html`<tr class="row" key=${r.token}><td class="of-key"><${Key} of=${r.key}/></td><td class="num">${duration(r.held_for_ms)}</td><td class="num wider">${count(r.waiters)}</td><td class="num"><${Lease} of=${timed(r, at - feed.offset)}/></td></tr>`)}</tbody></table></div>`;
}

/** @param {{list: any[]}} props */
function Waiting({ list }) {
  if (list.length === 0) return html`<p class="muted none">No waits.</p>`;
  return html`<div class="scroll some" tabindex="0"><table><thead><tr><th scope="col">Key</th><th scope="col" class="num">Waiting for</th><th scope="col" class="num">Position</th><th scope="col" class="num wider">Gives up in</th></tr></thead>
    <tbody>${list.map((w) => html`<tr class="row" key=${w.id}><td class="of-key"><${Key} of=${w.key}/></td><td class="num">${duration(w.waited_ms)}</td><td class="num">${w.position || '–'}</td><td class="num wider">${w.unlimited ? 'no limit' : duration(w.remaining_ms)}</td></tr>`)}</tbody></table></div>`;
}
