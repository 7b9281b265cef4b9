// The list of History: what the server has stored, with the audit logs for those who may read them.
import { html } from '../ui.js';
import { triesText } from '../format.js';
import { currentPage, hasRole, href } from '../state.js';
import { useFirst } from '../contention/text.js';
import { Command, Original } from '../parts/controls.js';
import { useApi } from '../parts/data.js';
import { rangeParams, rangeText } from '../parts/range.js';
import { setPageRange } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { auditReach, withAudit } from './audit.js';
import { NoEntries, pageFilters, passesFilters } from './filters.js';
import { Gap, Gaps, ListEnd, Omitted } from './gaps.js';
import { List } from './list.js';

/** @typedef {import('./entry.js').Entry} Entry */
/** @typedef {import('../parts/range.js').Range} Range */
/** @typedef {import('../parts/data.js').Polled<Api.Audit>} Logs */

/** How many lines of the audit logs are requested. An action has two. */
const auditLines = 200;

/** How many entries the list shows at first. */
const firstRows = 30;

/**
 * Polls the audit logs of all nodes, if the user may read them.
 * @param {{from: number, to: number, since?: string} | null} range null sends no request
 * @param {number} every milliseconds
 */
export function useAudit(range, every) {
  // The request and the result of an action can be on both sides of the range's ends.
  const times = range && !range.since && { from: Math.max(0, range.from - auditReach), to: range.to + auditReach };
  return useApi('/audit', range && hasRole('operator') ? { limit: auditLines, ...times } : null, every);
}

/**
 * Returns the loaded entries together with the actions that only an audit log has, the newest first.
 * @param {Api.Activity[]} pages
 * @param {Api.Audit | null} audit
 */
export function storedEntries(pages, audit) {
  const loaded = pages.flatMap((page) => page.entries);
  const { stored, logged } = withAudit(loaded, audit?.lines ?? []);
  const from = pages[pages.length - 1].next ? loaded[loaded.length - 1].at_ms : pages[0].from_ms;
  /** @param {Entry} entry */
  const isListed = ({ at_ms: at, event, action, audit: line }) => {
    const texts = [
      event.kind,
      line?.user,
      line?.action,
      line?.reason,
      line?.outcome,
      action?.target,
      event.words?.text,
    ];
    return at >= from && at <= pages[0].to_ms && passesFilters(event.key, texts);
  };
  const onlyLogged = logged.filter(isListed);
  return { entries: [...stored, ...onlyLogged].sort((a, b) => b.at_ms - a.at_ms), onlyLogged };
}

/**
 * @param {object} props
 * @param {Entry[]} props.entries
 * @param {Api.Activity} props.of the first page
 * @param {{next: string, showOlder: () => void}} props.paged
 * @param {Logs | null} props.logs null if the list has no actions
 * @param {Range} props.range
 */
export function Stored({ entries, of: activity, paged, logs, range }) {
  const { from_ms: from, to_ms: to, complete_since_ms: known } = activity;
  const { kind, key, prefix, q } = pageFilters();
  const ofActions = kind === 'action';
  const scope = key ? ' of this key' : ' on this server';
  const hasWaits = kind === '' || /wait|rejection|other/.test(kind);
  const omitted = hasWaits ? activity.omitted : (activity.omitted_failures ?? 0);
  const isComplete = known <= from && omitted === 0 && !activity.gaps && !activity.failed_tries;
  const nothing = isComplete ? 'Nothing unusual happened' : 'Nothing unusual is recorded';
  const { query } = currentPage();
  const chosen = entries.findIndex(({ event }) => event.id === query.get('id'));
  const [rows, more] = useFirst(entries, Math.max(firstRows, chosen + 1));
  const showsEnd = !more || !paged.next; // older pages are offered once the list is unfolded
  const failuresKnown = activity.failures_complete_since_ms;
  const widen = () => setPageRange({ since: '30d' });
  const empty = html`<${NoEntries} title=${known >= to ? 'Nothing is known about this time' : nothing}>
    <p>Outages, deadlocks, failed runs, long waits and admins’ actions of ${rangeText(range, Date.now())} appear here.</p>
    ${known < from && range.since !== '30d' && html`<button type="button" onClick=${widen}>Show the last 30 days</button>`}
  <//>`;
  return html`
    ${logs && html`<${AuditGaps} of=${logs} from=${from} ofActions=${ofActions} />`}
    <${Omitted} count=${omitted} scope=${kind || prefix || q ? scope : ''} />
    ${activity.failed_tries && html`<${FailedTries} count=${activity.failed_tries} lockKey=${key} range=${range} />`}
    ${entries.length === 0 ? empty : html`<${List} entries=${rows} />`}${more}
    <${Gaps} of=${activity.gaps} from=${from} what="A node stopped without notice, so events" />
    ${showsEnd && html`<${ListEnd} paged=${paged} from=${from} known=${known} failuresKnown=${failuresKnown} />`}
    ${ofActions && html`<${AuditNote} file=${logs?.data?.file} />`}`;
}

/** Failed tries are too frequent for this list. @param {{count: number, lockKey: string, range: Range}} props */
function FailedTries({ count, lockKey: key, range }) {
  const link = key
    ? html`<a href=${href('/key', { key, ...rangeParams(range) })}>the key’s page</a>`
    : html`<a href=${href('/requests', rangeParams(range))}>Requests</a>`;
  return html`<p class="unlisted muted">This list leaves out at least ${triesText(count)}. See ${link}.</p>`;
}

/**
 * Says which parts of the audit logs are missing. What lasts for good is said only above the list of actions.
 * @param {{of: Logs, from: number, ofActions: boolean}} props
 */
function AuditGaps({ of: { data, problem }, from, ofActions }) {
  if (!hasRole('operator')) return null;
  if (problem) return html`<${Gap}>The audit log is not loaded, so actions may be missing: ${problem.message}.<//>`;
  if (!data) return ofActions && html`<${Gap}>The audit log is still loading.<//>`;

  const missing = data.nodes
    .filter((node) => node.error && (ofActions || !node.removed))
    .map(
      ({ id, error }) => html`<${Gap}><b>The audit log of node ${id} is missing.</b><//><${Original} text=${error} />`,
    );
  const known = data.complete_since_ms ?? 0;
  const cutOff = html`<${Gap}>
    Entries of the audit log from before <${Time} at=${known} /> may be missing. Try an earlier range, or the nodes’ files.
  <//>`;
  const disabled = html`<${Gap}>
    <b class="late">Actions are disabled: the audit log cannot be opened.</b>${' '}
    See the server log, and check <code>admin.audit_file</code>.
  <//>`;
  return html`${!data.file && disabled}${missing}${ofActions && known > from && cutOff}`;
}

/** @param {{file?: string}} props */
function AuditNote({ file }) {
  if (!hasRole('operator'))
    return html`<footer class="muted">You need the operator role to see who performed an action, and the audit log.</footer>`;
  return (
    file &&
    html`<footer class="muted">To verify this node’s audit log:<${Command} text="ticketing audit verify ${file}" /></footer>`
  );
}
