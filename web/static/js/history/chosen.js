// The entry that the address names by its ID, with all that is known about it.
import { useEffect, useRef } from '../../vendor/hooks.mjs';
import { html, Key, Name, Result, Who } from '../ui.js';
import { count, duration, keyText, times } from '../format.js';
import { modeOf } from '../outcome.js';
import { isEnd } from '../past.js';
import { changeParams, currentPage, evidenceLink, hasRole, href, outage, route } from '../state.js';
import { Original } from '../parts/controls.js';
import { answered, useApi } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { usePaged } from '../parts/paged.js';
import { chosenRange, incidentParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { loggedAt, withAudit } from './audit.js';
import { entryOf, incidentOf, longWait, startOf } from './entry.js';
import { Gap, Older } from './gaps.js';
import { Heading, keyLink, KeyThen, openLink, openRow, runLink, spansLink, Story } from './list.js';
import { useAudit } from './stored.js';

/** @typedef {import('./entry.js').Entry} Entry */

/** How often an open entry is requested, in ms: a pile-up grows, and an outage ends. */
const interval = 5000;

/** The API's parameters for one entry or its waiters. Without a leader, this node's copy answers. */
const common = () => ({ group: '1', local: outage.value ? '1' : '' });

/**
 * The event of a timeline that was clicked last. It is shown even if the server has no entry for it.
 * @type {Api.PastEvent | null}
 */
let clicked = null;

/** @param {Api.PastEvent} event */
export function rememberClicked(event) {
  clicked = event;
}

/**
 * Finds an entry wherever it is in time. Its data is a list, which is empty if the entry is unknown.
 * @param {string} id
 * @param {string} key with it, ordinary grants are found too
 * @returns {import('../parts/data.js').Polled<Entry[]>}
 */
function useEntry(id, key) {
  const logged = loggedAt(id);
  const activity = useApi('/activity', logged ? null : { ...common(), id }, interval);
  const mayBeOrdinary = key !== '' && activity.data?.entries.length === 0;
  const timeline = useApi('/timeline', mayBeOrdinary ? { ...common(), id, key } : null, 0);
  const stored = activity.data?.entries ?? [];
  const acted = logged || (stored[0]?.action ? stored[0].at_ms : 0);
  const logs = useAudit(acted ? { from: acted, to: acted } : null, 0);
  const merged = withAudit(stored, logs.data?.lines ?? []);

  if (mayBeOrdinary) return { ...timeline, data: timeline.data && timeline.data.events.map(entryOf) };
  if (!logged) return { ...activity, data: activity.data && merged.stored };
  const isAnswered = logs.data !== null || !hasRole('operator');
  return { ...logs, data: isAnswered ? merged.logged.filter(({ event }) => event.id === id) : null };
}

/** Closes the entry, and returns the focus to its row. @param {string} id */
export function closeEntry(id) {
  const row = document.querySelector(`main [data-entry="${CSS.escape(id)}"]`);
  const { query } = currentPage();
  changeParams({ ...chosenRange(query), id: '', at: '' });
  /** @type {HTMLElement | null} */ (row ?? document.getElementById('main'))?.focus();
}

/** Moves the range to an event that it misses. A link to a key's page also zooms in on it. @param {Api.PastEvent} event */
function reveal(event) {
  const { path, query } = currentPage();
  const range = pageRange();
  const [from, to] = incidentOf(event);
  const isMissed = to < range.from || (!range.since && from > range.to);
  const hasRange = Object.keys(chosenRange(query)).length > 0;
  const isLinked = path === '/key' && !hasRange && clicked?.id !== event.id;
  if (isMissed || isLinked) changeParams({ since: '', at: '', ...incidentParams(path, from, to) });
}

/** Give it the ID as its key. @param {{id: string, lockKey?: string}} props */
export function Chosen({ id, lockKey = '' }) {
  const polled = useEntry(id, lockKey);
  const last = useRef(clicked?.id === id ? entryOf(clicked) : undefined);
  last.current = polled.data?.[0] ?? last.current;
  const entry = last.current;

  const card = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => card.current?.focus(), []);
  const renderedRoute = route.value; // the user may navigate before the effect runs
  useEffect(() => {
    if (entry && route.value === renderedRoute) reveal(entry.event);
  }, [Boolean(entry)]);

  const content = entry ? html`<${Opened} of=${entry} />` : answered(polled, () => html`<${Unknown} id=${id} />`);
  return html`<section id="chosen-entry" class="chosen-entry" ref=${card} tabindex="-1" aria-label="The chosen entry">
    <button type="button" class="quiet close" aria-label="Close this entry" onClick=${() => closeEntry(id)}>✕</button>
    ${content}
  </section>`;
}

/** @param {{id: string}} props */
function Unknown({ id }) {
  const needsRole = loggedAt(id) > 0 && !hasRole('operator');
  const why = needsRole
    ? 'It is only in the audit log, and you need the operator role to read that.'
    : 'It may be older than the history, or the link may be from another server.';
  return html`<div class="story">This entry was not found</div><p class="muted">${why}</p>`;
}

/** @param {{of: Entry}} props */
function Opened({ of: entry }) {
  const { event } = entry;
  const grant = isEnd(event) ? { ...common(), key: event.key, id: `granted-${event.token}` } : null;
  const acquire = useApi('/timeline', grant, 0).data?.events[0] ?? event;
  return html`<div class="about">
      <div class="byline">
        <${Heading} of=${entry} /><${Time} at=${entry.at_ms} /><${KeyThen} of=${event} />
      </div>
      <${Story} of=${entry} />
      <${Facts} of=${[...factsOf(event, acquire), ...auditFacts(entry.audit)]} />
      <${Original} label="Parameters" text=${parametersOf(entry)} />
      <${Links} of=${entry} acquire=${acquire} />
    </div>
    ${event.pile_up && html`<${Waiters} id=${event.id} of=${event.pile_up} />`}
    ${event.outage?.victims && html`<${Victims} of=${event.outage} />`}`;
}

/**
 * @param {Api.PastEvent} event
 * @param {Api.PastEvent} acquire the same, unless the event is the end of a grant
 * @returns {import('../parts/facts.js').Fact[]}
 */
function factsOf(event, acquire) {
  const { cause, waited_ms: waited, at_ms: at } = acquire;
  const hasWaited = waited > 0 && !event.pile_up;
  const span = html`<${Time} at=${startOf(acquire)} /> to <${Time} at=${at} />`;
  const share = cause && `${duration(cause.explains_ms)} of ${duration(waited)}`;
  return [
    ['Client', event.key && event.address && !event.pile_up && html`<${Who} of=${event} />`],
    ['Acquired in', event.source && html`<code>${keyText(event.source)}</code>`],
    ['Other holder', event.late?.overlap && html`<${Who} of=${event.late.overlap} />`],
    [
      'Waited',
      waited > 0 &&
        (acquire === event ? span : keyText(acquire.words?.wait?.replace('waited ', '') ?? duration(waited))),
    ],
    [cause?.kind === 'holder' ? 'Holder' : 'Last holder', cause?.address && html`<${Who} of=${cause} />`],
    ['The cause explains', hasWaited && cause?.kind !== 'mixed' && share],
    ['Mode', event.slots && modeOf(event.slots)],
    ['Note', acquire.note && html`<${Name} of=${acquire.note} whole />`],
    ['Lease', event.lease_ms && duration(event.lease_ms)],
    ['Renewed', event.renewals > 0 && times(event.renewals)],
    ['Cooldown', event.cooldown_ms && duration(event.cooldown_ms)],
    [tokenName(event), event.token && html`<span class="mono">${event.token}</span>`],
  ];
}

/** @param {Api.PastEvent} event */
function tokenName({ kind, slots }) {
  if (kind === 'watched') return 'Run number';
  return slots ? 'Token' : 'Fencing token';
}

/** Returns an action as the server has recorded it, or ''. @param {Entry} entry */
function parametersOf({ action, event: { operator } }) {
  const parts = action ? [action.name, action.target] : [operator?.action, operator?.target];
  return keyText(parts.filter(Boolean).join(': '));
}

/** @param {Api.AuditLine} [line] @returns {import('../parts/facts.js').Fact[]} */
function auditFacts(line) {
  if (!line) return [];
  return [
    ['Error', keyText(line.error ?? '')],
    ['User', `${keyText(line.user)}, role ${line.role}`],
    ['From', `${line.address}, via ${line.via}${line.node ? ` and node ${line.node}` : ''}`],
    ['Audit log', `entry ${line.seq}${line.log ? ` on node ${line.log}` : ''}`],
  ];
}

/** @param {{of: Entry, acquire: Api.PastEvent}} props */
function Links({ of: entry, acquire }) {
  const { id, key, kind } = entry.event;
  const onKeyPage = currentPage().path === '/key';
  const [start, to] = incidentOf(entry.event);
  const from = Math.min(start, startOf(acquire));
  const isContended = acquire.waited_ms >= longWait || kind === 'deadlock' || kind === 'failed_tries';
  const links = [
    ['Other waiters at that time', acquire.pile_up_id && openLink(acquire.pile_up_id)],
    ['Show run', runLink(entry)],
    ['Show trace', spansLink(entry)],
    [onKeyPage ? 'Zoom in on it' : 'Timeline of the key', key && !loggedAt(id) && keyLink(entry.event)],
    ['What else happened then', evidenceLink('/history', { id: entry.topic ? id : '' }, from, to)],
    ['Requests at that time', isContended && evidenceLink('/requests', { pattern: key }, from, to)],
  ].filter(([, link]) => link);
  return (
    links.length > 0 && html`<p class="links">${links.map(([text, link]) => html`<a href=${link}>${text}</a>`)}</p>`
  );
}

/** @param {{id: string, of: NonNullable<Api.PastEvent['pile_up']>}} props */
function Waiters({ id, of: { waiters, listed } }) {
  const paged = usePaged('/activity', { ...common(), in: id }, interval);
  const list = () =>
    table({
      label: 'Waiters',
      rows: paged.pages.flatMap((page) => page.entries.map(({ event }) => event)),
      rowKey: (event) => event.id,
      columns: [
        { name: 'Waiter', kind: 'key', cell: (event) => html`<${Who} of=${event} brief />` },
        { name: 'Waited', kind: 'num', cell: (event) => duration(event.waited_ms) },
        {
          name: 'Until',
          from: 'tablet',
          cell: (event) => html`<a href=${openLink(event.id)} data-entry=""><${Time} at=${event.at_ms} /></a>`,
        },
        { name: 'Result', cell: (event) => html`<${Result} of=${event} />` },
      ],
    });
  return html`<div class="members" onClick=${openRow}>
    ${answered(paged.polled, list)}
    ${paged.next && html`<${Older} onClick=${paged.showOlder} />`}
    ${waiters > listed && html`<${Gap}>${count(waiters - listed)} of the ${count(waiters)} waits were not recorded.<//>`}
  </div>`;
}

/** @param {{of: Api.Outage}} props */
function Victims({ of: { victims = [], victim_count: total = 0, from_ms: from, to_ms: to } }) {
  const list = table({
    label: 'Affected',
    rows: victims,
    rowKey: ({ key, token }) => `${token} ${key}`,
    columns: [
      {
        name: 'Possibly affected',
        kind: 'key',
        cell: (
          v,
        ) => html`<a href=${evidenceLink('/key', { key: v.key }, from, to)}><${Key} of=${v.key} link=${false} /></a>
          <div class="detail"><${Who} of=${v} brief /></div>`,
      },
      {
        name: 'Details',
        kind: 'actions',
        cell: ({ key, token, run }) => run && html`<a href=${href('/run', { key, token })}>Show run</a>`,
      },
    ],
  });
  return html`<div class="members">
    ${list}${total > victims.length && html`<${Gap}>${count(total - victims.length)} more locks and runs are not listed.<//>`}
  </div>`;
}
