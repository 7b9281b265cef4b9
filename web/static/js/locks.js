// The locks that are held now, and those that were released last. Most locks are too short to be seen while they are held.
import { html, Empty, Key, KeyState, Result, TimeLeft, Who } from './ui.js';
import { isTrial } from './appliance-state.js';
import { count, duration } from './format.js';
import { renewalNote, timed } from './feed-rows.js';
import { feed, href, outage, overview, serverNow, tick } from './state.js';
import { chosenTeam, managesKey, mineParameter, onlyMine } from './team.js';
import { Command } from './parts/controls.js';
import { useApi } from './parts/data.js';
import { table } from './parts/table.js';

/** @typedef {import('./feed-rows.js').Timed} Timed */
/** @typedef {Api.Search['keys'][number]} PastKey */

/** The card lists this many active keys, and fills up to cardRows with released ones. */
const activeRows = 6;
const cardRows = 9;

/** How many past keys are requested, and how often, in ms. */
export const pastRows = 20;
const pastInterval = 5000;

/** Polls the keys that were used last, the newest first. @param {import('./api.js').Query} [search] */
export function usePastKeys(search = { recent: '1' }) {
  const polled = useApi(
    '/search',
    outage.value ? null : { ...search, ...mineParameter(), limit: pastRows },
    pastInterval,
  );
  const keys = (polled.data?.keys ?? []).filter(({ key }) => !onlyMine() || managesKey(key));
  return { polled, keys: keys.sort((a, b) => ageOf(a) - ageOf(b)) };
}

/** Returns the time since a key was last released or used, in ms. @param {PastKey} past */
export function ageOf({ last, ago_ms: used }) {
  return last?.ago_ms ?? used;
}

/** What is left of a lease or a cooldown. @param {{of: Timed}} props */
export function LeaseLeft({ of: row }) {
  tick.value;
  const left = Math.max(0, row.deadline - serverNow());
  const bar = html`<div class="bar wider ${renewalNote(row, left) ? 'warn' : ''}" aria-hidden="true">
    <i style=${{ width: `${Math.min(100, (100 * left) / row.lease_ms)}%` }}></i>
  </div>`;
  const lease = row.reserved ? html`<span class="badge">reserved</span>` : row.held && bar;
  return html`<div class="lease-left">${lease}<${TimeLeft} of=${row} /></div>`;
}

/** Explains how to acquire the first lock. @param {{title?: string}} props */
export function NoLocks({ title = 'No locks yet' }) {
  if (onlyMine()) return html`<${Empty} title="No recent locks in your namespaces" />`;
  if (isTrial()) {
    return html`<${Empty} title=${title}><p>To acquire a lock, use the command at the top of Overview.</p><//>`;
  }
  return html`<${Empty} title=${title}>
    <p>To acquire a lock, run this in the directory that contains the program:</p>
    <${Command} text="./ticketing run nightly-report -- sleep 30" />
  <//>`;
}

/** Separates the standbys from the other waiters. @param {Partial<Api.Overview>} data */
export function waiterCounts({ locks, standbys = [] }) {
  const onStandby = standbys.reduce((sum, row) => sum + row.waiters, 0);
  return { waiting: locks && Math.max(0, locks.waiters - onStandby), onStandby };
}

/** @param {{of: Api.Overview}} props */
function Counts({ of: data }) {
  if (!data.locks) return null;
  const { held, cooling = 0 } = data.locks;
  const { waiting = 0, onStandby } = waiterCounts(data);
  return html`<a href=${href('/keys', { held: '1', sort: 'held_for', order: 'desc' })}>${count(held)} held</a>
    <a href=${href('/keys', { contended: '1', sort: 'waiters', order: 'desc' })}>${count(waiting)} waiting</a>
    ${onStandby > 0 && html`<span class="muted">${count(onStandby)} on standby</span>`}
    ${cooling > 0 && html`<a href=${href('/keys', { cooling: '1' })}>${count(cooling)} cooling down</a>`}`;
}

/** @typedef {{key: string, holder: Content, heldFor: string, lease: Content, waiters?: Content}} Cells */

/** @param {Timed} row @param {boolean} hasStandbys @returns {Cells} */
function activeCells(row, hasStandbys) {
  const waiters = hasStandbys
    ? html`<span class="muted" title="A standby takes over if the holder fails">${count(row.waiters)} on standby</span>`
    : html`<b>${count(row.waiters)}</b> <span class="muted wider">for up to ${duration(row.oldest_wait_ms)}</span>`;
  return {
    key: row.key,
    holder: html`<div class="who"><${KeyState} of=${row} /></div>`,
    heldFor: row.held ? duration(row.held_for_ms) : '–',
    lease: html`<${LeaseLeft} of=${row} />`,
    waiters: row.waiters > 0 && waiters,
  };
}

/** @param {string} key @param {Api.Past} last @returns {Cells} */
function releasedCells(key, last) {
  return {
    key,
    holder: html`<${Who} of=${last} brief />`,
    heldFor: duration(last.held_for_ms),
    lease: html`<${Result} of=${{ ...last, kind: last.end }} />${' '}
      <span class="muted wider">· ${duration(last.ago_ms)} ago</span>`,
  };
}

/** Lists the keys with the most waiters, then the longest holds, then the last releases. */
export function Locks() {
  const past = usePastKeys();
  if (!overview.value || outage.value) return null;
  const { data, at } = overview.value;
  const team = chosenTeam();
  const { contended = [], standbys = [] } = team ?? data;
  const held = (data.longest_held ?? []).filter(({ key }) => !team || managesKey(key));
  const active = new Map([...contended, ...standbys, ...held].map((row) => [row.key, row]));
  const withStandbys = new Set(standbys.map(({ key }) => key));
  const rows = [
    ...[...active.values()]
      .slice(0, activeRows)
      .map((row) => activeCells(timed(row, at - feed.offset), withStandbys.has(row.key))),
    ...past.keys.flatMap(({ key, last }) => (last && !active.has(key) ? releasedCells(key, last) : [])),
  ];
  const list = table({
    label: 'Locks',
    rows: rows.slice(0, cardRows),
    rowKey: (row) => row.key,
    keyAttribute: 'data-lock',
    empty: past.polled.data && html`<${NoLocks} />`,
    columns: [
      {
        name: 'Key',
        kind: 'key',
        cell: (row) => html`<${Key} of=${row.key} /><div class="narrow">${row.holder}</div>`,
      },
      { name: 'Holder', kind: 'key', from: 'tablet', cell: (row) => row.holder },
      { name: 'Held for', kind: 'num', from: 'desktop', cell: (row) => row.heldFor },
      { name: 'Lease', cell: (row) => row.lease },
      { name: 'Waiters', kind: 'num', cell: (row) => row.waiters },
    ],
  });
  return html`<section class="card flush locks">
    <header>
      <h2>Locks now</h2>${!team && html`<${Counts} of=${data} />`}
      <a class="more" href=${href('/keys')}>Show all keys</a>
    </header>
    ${list}${past.polled.problem && html`<footer class="muted">The recently released locks could not be loaded.</footer>`}
  </section>`;
}
