// The list of problems for the page's time range. The server writes and orders the rows.
import { useState } from '../../vendor/hooks.mjs';
import { html, Badge, Loading } from '../ui.js';
import { isTrial } from '../appliance-state.js';
import { Concerns } from '../attention.js';
import { counted } from '../contention/text.js';
import { count } from '../format.js';
import { useApi } from '../parts/data.js';
import { rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { href, isOverviewCurrent, outage, overview } from '../state.js';
import { chosenTeam, mineParameter } from '../team.js';
import { Gaps } from './gaps.js';
import { isAboutKey } from '../parts/match.js';
import { grouped } from './evidence.js';
import { Group, Row } from './row.js';

/** @typedef {import('../parts/data.js').Polled<Api.ProblemList>} PolledProblems */

/** How often the list is requested, in ms. A new current problem doesn't wait for that. */
const interval = 5000;

/** How many rows each part of the list shows at first. */
const firstRows = { alike: 9, earlier: 20, changes: 15 };

/** How much later than the range the records may begin without a note, in ms. The browser's clock can be off. */
const lateBegin = 30000;

/** Many jobs or keys can have the same trouble, which must not push the other current rows off the screen. */
const plentifulKinds = ['job', 'deadlock', 'queue', 'quota'];

/** From this share of timeouts and rejections on, the list isn't called clear. The figure above it would disagree. */
const notableShare = 0.01;

/** Returns the current items that come after the first ones of their kind. @param {Api.ProblemRow[][]} items */
function beyondFirst(items) {
  const kindOf = (/** @type {Api.ProblemRow[]} */ [{ concern }]) => (concern?.incident ? 'job' : concern?.kind);
  return plentifulKinds.flatMap((kind) => items.filter((item) => kindOf(item) === kind).slice(firstRows.alike));
}

function currentConcerns() {
  return (chosenTeam() ?? overview.value?.data)?.attention?.items ?? [];
}

/** Polls the list. Without a leader, this node's copy answers. @param {Record<string, string>} [more] parameters */
export function useProblems(more = {}) {
  const query = { ...rangeParams(pageRange()), ...mineParameter(), local: outage.value ? '1' : '', ...more };
  const concerns = currentConcerns().map(({ kind, key, severe }) => `${kind} ${key} ${severe}`);
  return useApi('/problems', query, interval, `${isOverviewCurrent()} ${concerns}`);
}

/**
 * The rows about one subject, for other pages than Overview.
 * @param {{lockKey?: string, pattern?: string, program?: string, only?: 'locks' | 'server',
 *   except?: (row: Api.ProblemRow) => boolean}} props except: selects the rows that the page shows in its own way
 */
export function Problems({ lockKey = '', pattern = '', program = '', only, except }) {
  const polled = useProblems({ pattern: lockKey || pattern, program, only: only ?? '' });
  if (polled.problem) return html`<p class="problem-list muted">Problems can't be listed now.</p>`;
  const rows = polled.data?.rows.filter((row) => isAboutKey(row.keys, lockKey) && !except?.(row)) ?? [];
  if (rows.length === 0) return null;
  return html`<${ProblemList} of=${{ ...polled, data: { ...polled.data, rows } }} isRest=${Boolean(except)} />`;
}

/** @param {{of: PolledProblems, isRest?: boolean}} props isRest: the page shows further problems elsewhere */
export function ProblemList({ of: { data: list, problem }, isRest = false }) {
  const isCurrent = !problem && (!overview.value || isOverviewCurrent());
  if (problem && isOverviewCurrent()) return html`<${Unlisted} problem=${problem} />`;
  if (!list) return isCurrent ? html`<${Loading} />` : html`<${Unlisted} problem=${problem} />`;
  const { rows, now_ms: now } = list;
  const problems = rows.filter((row) => !row.neutral);
  const current = grouped(problems.filter((row) => row.current));
  const earlier = grouped(problems.filter((row) => !row.current));
  const changes = rows.filter((row) => row.neutral).map((row) => [row]);
  const isClear = problems.length === 0 && !isRest && isCurrent && list.complete && !isTrial();
  const beginsLate = list.from_ms > pageRange().from + lateBegin;
  return html`<section class="card flush problem-list ${isCurrent ? '' : 'old'}" aria-labelledby="problems">
    <header>
      <h2 id="problems">${isRest ? 'Other problems' : 'Problems'}</h2>
      ${current.length === 0 && earlier.length > 0 && isCurrent && html`<span>None now</span>`}
      ${isClear && html`<${AllClear} of=${list} />`}
      ${!isCurrent && html`<span class="not-known"><${Badge}>out of date<//> The leader is not responding.</span>`}
      ${beginsLate && html`<span class="muted" title="The records begin then">since <${Time} at=${list.from_ms} /></span>`}
      <a class="more" href=${href('/history')}>Show all events</a>
    </header>
    <${Rows} of=${current} now=${now} folded=${beyondFirst(current)} />
    ${earlier.length > 0 && html`<h3>Earlier</h3>`}
    <${Rows} of=${earlier} now=${now} folded=${earlier.slice(firstRows.earlier)} />
    ${changes.length > 0 && html`<${Changes} of=${changes} now=${now} />`}
    <${Gaps} of=${list.gaps} />
  </section>`;
}

/** @param {{of: Api.ProblemList}} props */
function AllClear({ of: { gaps, requests } }) {
  const where = chosenTeam() ? ' in your namespaces' : '';
  const { requests: all = 0, timeouts = 0, rejected = 0 } = requests?.total ?? {};
  if (timeouts + rejected > notableShare * all) {
    return html`<a class="unexplained" href=${href('/requests')}>
      ${count(timeouts + rejected)} of ${counted(all, 'request')} timed out or got rejected
    </a>`;
  }
  if (gaps.length > 0) return html`<span>None${where} now, and none in the records that exist.</span>`;
  return html`<span class="all-clear"><${Badge} kind="ok">No problems${where}<//></span>`;
}

/** @param {{of: Api.ProblemRow[][], now: number}} props */
function Changes({ of: changes, now }) {
  return html`<details class="changes">
    <summary>${counted(changes.length, 'harmless change')}</summary>
    <${Rows} of=${changes} now=${now} folded=${changes.slice(firstRows.changes)} />
  </details>`;
}

/** @param {{of: Api.ProblemRow[][], folded: Api.ProblemRow[][], now: number}} props */
function Rows({ of: rows, folded, now }) {
  const [showsAll, setShowsAll] = useState(false);
  if (rows.length === 0) return null;
  const shown = rows.filter((row) => showsAll || !folded.includes(row));
  const more = html`<footer>
    <button type="button" class="small" onClick=${() => setShowsAll(true)}>Show ${count(folded.length)} more</button>
  </footer>`;
  const items = shown.map((item) =>
    item.length > 1
      ? html`<${Group} key=${item[0].title} of=${item} now=${now} />`
      : html`<${Row} key=${item[0].id} of=${item[0]} now=${now} />`,
  );
  return html`<ul>${items}</ul>${shown.length < rows.length && more}`;
}

/** Shows only the current problems, which the overview has too. @param {{problem: PolledProblems['problem']}} props */
function Unlisted({ problem }) {
  const why = problem?.message ?? 'the leader is not responding';
  return html`<section class="card flush problem-list" aria-labelledby="problems">
    <header>
      <h2 id="problems">Problems</h2>
      <span class="not-known"><${Badge}>not known<//> Earlier problems can't be listed: ${why}</span>
    </header>
    <${Concerns} list=${currentConcerns()} />
  </section>`;
}
