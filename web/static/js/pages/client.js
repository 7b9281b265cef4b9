import { html, Title, Name, Key, Lease, WaitCause } from '../ui.js';
import { useAction } from '../dialog.js';
import { count, duration, keyText } from '../format.js';
import { timed } from '../feed-rows.js';
import { back, feed, currentPage, href } from '../state.js';
import { useKeys } from '../keyboard.js';
import { Menu } from '../parts/controls.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { table } from '../parts/table.js';
import { TimelineList, useTimelineRange, useTimeline } from '../timeline.js';
import { counted } from '../contention/text.js';
import { HoldsCard } from '../holds/card.js';
import { Problems } from '../problems/list.js';
import { ReleaseAllButton } from '../release.js';
import { mayOperate } from '../team.js';
import { Open, UnknownNodes } from '../connections.js';

export function ClientPage() {
  const name = currentPage().query.get('name') ?? '';
  const answer = useApi('/client', { name, all_nodes: '1' }, 2000);
  const [dialog, openDialog] = useAction(answer.reload);
  useNoFeed();
  useKeys({
    Escape: () => {
      if (!dialog) back('/clients');
    },
  });
  const { data } = answer;
  const timeline = useTimeline({ client: name }, useTimelineRange(data ? idleTime(data) : 0));
  const mayRelease = data?.held.some((row) => mayOperate(row.key));
  const present = answered(
    answer,
    (d) => html`<div class="grid">${held(d.held, answer.at)}${waiting(d.waiting)}</div>`,
  );
  const head = html`<${Name} of=${name} whole />`;
  return html`<${Title} title=${keyText(name)} head=${head}>
      ${mayRelease && html`<${Menu}><${ReleaseAllButton} of=${{ client: name }} onDone=${answer.reload} /><//>`}
    </${Title}>
    <div class="leading"><${Problems} program=${name} /><${HoldsCard} of=${timeline.holds} by="pattern" /></div>
    ${timeline.isCurrent && present}
    <div class="grid below"><${TimelineList} of=${timeline} /></div>
    ${!timeline.isCurrent && html`<div class="below">${present}</div>`}
    ${data && html`<${Connections} of=${data} name=${name} onAct=${openDialog} />`}
    ${dialog}`;
}

/** Returns the time since a client did something, in ms. @param {Api.Client} client */
function idleTime({ events, connections }) {
  return events[0]?.ago_ms ?? (connections.length ? 0 : Infinity);
}

/** @param {Api.Row[]} rows @param {number} at when the response arrived */
function held(rows, at) {
  const list = table({
    label: 'Holds',
    box: { class: 'some' },
    rows,
    rowKey: (r) => r.token,
    empty: html`<p class="muted none">No locks right now.</p>`,
    columns: [
      { name: 'Key', kind: 'key', cell: (r) => html`<${Key} of=${r.key} />` },
      { name: 'Held for', kind: 'num', cell: (r) => duration(r.held_for_ms) },
      { name: 'Waiters', kind: 'num', from: 'desktop', cell: (r) => count(r.waiters) },
      { name: 'Expires in', kind: 'num', cell: (r) => html`<${Lease} of=${timed(r, at - feed.offset)} />` },
    ],
  });
  return html`<section class="card flush span-6">
    <header><h2>Holds now</h2><span class="muted">${rows.length > 0 && counted(rows.length, 'lock')}</span></header>
    ${list}
  </section>`;
}

/** @param {Api.LongWait[]} rows */
function waiting(rows) {
  const list = table({
    label: 'Waits for',
    box: { class: 'some' },
    rows,
    rowKey: (w) => w.id,
    empty: html`<p class="muted none">No waits right now.</p>`,
    columns: [
      { name: 'Key', kind: 'key', cell: (w) => html`<${Key} of=${w.key} /><${WaitCause} of=${w} />` },
      { name: 'Waiting for', kind: 'num', cell: (w) => duration(w.waited_ms) },
      { name: 'Position', kind: 'num', cell: (w) => w.position || '–' },
      {
        name: 'Gives up in',
        kind: 'num',
        from: 'desktop',
        cell: (w) => (w.unlimited ? 'no limit' : duration(w.remaining_ms)),
      },
    ],
  });
  return html`<section class="card flush span-6">
    <header><h2>Waiting now</h2><span class="muted">${rows.length > 0 && counted(rows.length, 'request')}</span></header>
    ${list}
  </section>`;
}

/** @param {{of: Api.Client, name: string, onAct: (action: import('../dialog.js').Action) => void}} props */
function Connections({ of: { connections, addresses, tokens, nodes }, name, onAct }) {
  const none = nodes?.some(({ error }) => error) ? 'No known connections' : 'Not connected now';
  const named = tokens.filter(Boolean);
  const summary = [
    counted(connections.length, 'connection'),
    addresses.length > 0 && `from ${addresses.join(', ')}`,
    named.length > 0 && `client token ${named.join(', ')}`,
  ];
  return html`<section class="card flush below">
    <header>
      <h2>Connections now</h2><span class="muted">${summary.filter(Boolean).join(', ')}</span>
      <a class="more" href=${href('/clients', { show: 'closed', q: name })}>Show closed connections</a>
    </header>
    <${Open} list=${connections} empty=${html`<p class="muted none">${none}</p>`} onAct=${onAct} />
    <${UnknownNodes} of=${nodes} />
  </section>`;
}
