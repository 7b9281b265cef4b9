// The chart of a job's runs, and the list of all its starts in the page's time range.
import { useMemo } from '../../vendor/hooks.mjs';
import { html, Badge, Empty } from '../ui.js';
import { useFirst } from '../contention/text.js';
import { duration, keyText } from '../format.js';
import { Gap, Gaps } from '../history/gaps.js';
import { at, until } from '../jobs.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { Durations, Mark, OutageLink, RunClient, RunLegend, markOf, runText } from '../runs.js';
import { isIn, startsOf } from './findings.js';
import { linkToRun } from './unusual.js';

/** @typedef {import('./findings.js').Start} Start */
/**
 * @typedef {object} Props
 * @property {Api.Job} of
 * @property {Api.JobRun[]} runs
 * @property {Api.HistoryGap[]} gaps
 * @property {import('../parts/data.js').Polled<Api.Timeline>} timeline
 */

/** How many starts the list shows at first, and how many runs the chart draws. */
const firstStarts = 40;
const drawnRuns = 90;

/**
 * A range that ends now also lists the earlier runs in the job's record, or a daily job would rarely have any.
 * @param {Props} props
 */
export function Runs(props) {
  const { of: job, runs, timeline } = props;
  const range = pageRange();
  const isShown = (/** @type {Api.JobRun} */ run) => Boolean(range.since) || isIn(run, range);
  const starts = useMemo(() => startsOf(runs, timeline.data?.events ?? []), [runs]);
  const [listed, more] = useFirst(starts.filter(isShown).reverse(), firstStarts);
  if (starts.length === 0) return html`<${NoRuns} of=${job} />`;

  const title = range.since ? 'Recent runs' : 'Runs in this range';
  const rows = table({
    label: title,
    rows: listed,
    rowKey: (run) => run.token ?? `${run.outcome} ${run.start}`,
    columns: columnsOf(job, listed),
    empty: timeline.data && html`<${Empty} title="The server has no record of a run in this range" />`,
  });
  const drawn = runs.filter(isShown).slice(-drawnRuns);
  const chart = html`<section class="card flush">
    <header><h2>Durations</h2></header>
    <${Durations} of=${job} runs=${drawn} />
    <${RunLegend} runs=${drawn}>Click or drag to see what else happened then.</${RunLegend}>
  </section>`;
  return html`${drawn.some((run) => run.token) && chart}
    <section class="card flush job-runs"><header><h2>${title}</h2></header><${Unknown} ...${props} />${rows}${more}</section>`;
}

/** @param {Api.Job} job @param {Start[]} starts @returns {(import('../parts/table.js').Column<Start> | false)[]} */
function columnsOf(job, starts) {
  const hasLockedRuns = [...starts, ...job.runs].some((run) => run.token && !run.watched);
  const started = (/** @type {Start} */ run) =>
    run.token ? html`<a href=${linkToRun(job.key, run)}>${at(job, run.start)}</a>` : at(job, run.start);
  const scheduled = (/** @type {Start} */ { tick, token, event }) => {
    if (tick) return html`<${Time} at=${tick} />`;
    return html`<span class="muted">${token && event ? 'not kept' : '–'}</span>`;
  };
  const outcome = (/** @type {Start} */ run) => html`<${Mark} of=${markOf(run)} />${runText(run)}${' '}
    ${run.watched && hasLockedRuns && html`<${Badge} kind="warn">no lock<//>`}
    <${OutageLink} of=${run} />
    ${run.token && html`<div class="narrow">on ${keyText(run.host ?? '')}, ${duration(run.duration_ms)}</div>`}`;
  const clients = (/** @type {Start} */ { watched, clients: [client, ...others] }) =>
    html`<${RunClient} of=${{ client, watched }} />
      ${others.length > 0 && html`<div class="muted" title=${keyText(others.join(', '))}>and ${others.length} more</div>`}`;
  return [
    { name: 'Started', cell: started },
    starts.some((run) => run.tick) && { name: 'Scheduled', from: 'desktop', cell: scheduled },
    { name: 'Outcome', kind: 'prose', cell: outcome },
    { name: 'Client', kind: 'name', from: 'tablet', cell: clients },
    { name: 'Duration', kind: 'num', from: 'tablet', cell: (run) => (run.token ? duration(run.duration_ms) : '–') },
  ];
}

/** Says which starts the list may lack. @param {Props} props */
function Unknown({ of: { skips_since: skipsSince }, gaps, timeline: { data, problem } }) {
  const { from } = pageRange();
  if (!data) return problem && html`<${Gap}>Only the latest runs are known: ${problem.message}.<//>`;
  const lacksSkips = skipsSince && Date.parse(skipsSince) > from;
  return html`<${Gaps} of=${gaps} from=${from} what="Runs" />
    ${lacksSkips && html`<${Gap}>Skipped starts may be missing before <${Time} at=${skipsSince} />.<//>`}
    ${data.next && html`<${Gap}>This range has too many starts to list. Choose a shorter one.<//>`}`;
}

/** @param {{of: Api.Job}} props */
function NoRuns({ of: job }) {
  const next = job.schedule?.next_tick;
  const expected = next && `Its next run is due ${until(job, next)}. If no host starts it then, it becomes late.`;
  return html`<section class="card"><${Empty} title="No runs yet">${expected && html`<p>${expected}</p>`}</${Empty}></section>`;
}
