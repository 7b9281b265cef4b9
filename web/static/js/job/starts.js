// The chart of a job's runs, and the list of all its starts in the page's time range.
import { html, Badge, Empty } from '../ui.js';
import { useFirst } from '../contention/text.js';
import { duration, keyText } from '../format.js';
import { Gap, Gaps } from '../history/gaps.js';
import { at, until } from '../jobs.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { Durations, Mark, OutageLink, RunClient, RunLegend, markOf, runLink, runText } from '../runs.js';
import { evidenceLink } from '../state.js';

/** @typedef {Api.JobRun} Start */
/** @typedef {{of: Api.Job, runs: Start[], timeline: import('../parts/data.js').Polled<Api.Timeline>}} Props */

/** How many starts the list shows at first. */
const firstStarts = 40;

/** How many runs the chart needs to show a trend, and how many it draws at most. */
const leastDrawn = 5;
const mostDrawn = 90;

/**
 * One entry can stand for several scheduled times without a run.
 * @param {Start} run @param {import('../parts/range.js').Range} range
 */
export function isIn(run, { from, to, since }) {
  const start = Date.parse(run.start);
  const end = run.periods && run.period_end ? Date.parse(run.period_end) : start + run.duration_ms;
  return end >= from && (since !== '' || start <= to);
}

/** A run that has no page any more opens on the page of its key. @param {{job: Api.Job, run: Start}} props */
export function StartTime({ job, run: { token, start, duration_ms: length, has_page: hasPage } }) {
  if (!token) return at(job, start);
  const from = Date.parse(start);
  const link = hasPage ? runLink(job.key, token) : evidenceLink('/key', { key: job.key }, from, from + length);
  return html`<a href=${link}>${at(job, start)}</a>`;
}

/**
 * A range that ends now also lists the earlier runs in the job's record, or a daily job would rarely have any.
 * @param {Props} props
 */
export function Runs(props) {
  const { of: job, runs, timeline } = props;
  const range = pageRange();
  const shown = runs.filter((run) => range.since || isIn(run, range));
  const [listed, more] = useFirst(shown.toReversed(), firstStarts);
  if (runs.length === 0) return html`<${NoRuns} of=${job} />`;

  const title = range.since ? 'Recent runs' : 'Runs in this range';
  const rows = table({
    label: title,
    rows: listed,
    rowKey: (run) => run.token ?? `${run.outcome} ${run.start}`,
    columns: columnsOf(job, listed),
    empty: timeline.data && html`<${Empty} title="The server has no record of a run in this range" />`,
  });
  const drawn = shown.filter((run) => run.token || run.unusual).slice(-mostDrawn);
  const chart = html`<section class="card flush">
    <header><h2>Durations</h2></header>
    <${Durations} of=${job} runs=${drawn} />
    <${RunLegend} runs=${drawn}>Click or drag to see what else happened then.</${RunLegend}>
  </section>`;
  return html`${drawn.filter((run) => run.token).length >= leastDrawn && chart}
    <section class="card flush job-runs"><header><h2>${title}</h2></header><${Unknown} ...${props} />${rows}${more}</section>`;
}

/** @param {Api.Job} job @param {Start[]} starts @returns {(import('../parts/table.js').Column<Start> | false)[]} */
function columnsOf(job, starts) {
  const hasLockedRuns = [...starts, ...job.runs].some((run) => run.token && !run.watched);
  const scheduled = (/** @type {Start} */ { tick }) =>
    tick ? html`<${Time} at=${tick} />` : html`<span class="muted">–</span>`;
  const outcome = (/** @type {Start} */ run) => html`<${Mark} of=${markOf(run)} />${runText(run)}${' '}
    ${run.watched && hasLockedRuns && html`<${Badge} kind="warn">no lock<//>`}
    <${OutageLink} of=${run} />
    ${run.token && html`<div class="narrow">on ${keyText(run.host ?? '')}, ${duration(run.duration_ms)}</div>`}`;
  const clients = (/** @type {Start} */ { watched, client: first, clients: [client, ...others] = [first ?? ''] }) =>
    html`<${RunClient} of=${{ client, watched }} />
      ${others.length > 0 && html`<div class="muted" title=${keyText(others.join(', '))}>and ${others.length} more</div>`}`;
  return [
    { name: 'Started', cell: (run) => html`<${StartTime} job=${job} run=${run} />` },
    starts.some((run) => run.tick) && { name: 'Scheduled', from: 'desktop', cell: scheduled },
    { name: 'Outcome', kind: 'prose', cell: outcome },
    { name: 'Client', kind: 'name', from: 'tablet', cell: clients },
    { name: 'Duration', kind: 'num', from: 'tablet', cell: (run) => (run.token ? duration(run.duration_ms) : '–') },
  ];
}

/** Says which starts the list may lack. @param {Props} props */
function Unknown({ of: { skips_since: skipsSince }, timeline: { data, problem } }) {
  const { from } = pageRange();
  if (!data) return problem && html`<${Gap}>Only the latest runs are listed, because the history didn’t load.<//>`;
  const lacksSkips = skipsSince && Date.parse(skipsSince) > from;
  return html`<${Gaps} of=${data.gaps} from=${from} what="Runs" />
    ${lacksSkips && html`<${Gap}>Skipped starts may be missing before <${Time} at=${skipsSince} />.<//>`}
    ${data.next && html`<${Gap}>This range has too many starts to list. Choose a shorter one.<//>`}`;
}

/** @param {{of: Api.Job}} props */
function NoRuns({ of: job }) {
  const next = job.schedule?.next_tick;
  const expected = next && `Its next run is due ${until(job, next)}. If no host starts it then, it becomes late.`;
  return html`<section class="card"><${Empty} title="No runs yet">${expected && html`<p>${expected}</p>`}</${Empty}></section>`;
}
