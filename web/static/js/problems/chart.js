// A problem's harm over time, above the figure that explains it. Only the harm is stored with the problem.
import { html } from '../ui.js';
import { time } from '../contention/text.js';
import { keyText } from '../format.js';
import { useApi } from '../parts/data.js';
import { across } from '../parts/marks.js';
import { rangeParams } from '../parts/range.js';
import { scales } from '../parts/scale.js';
import { Scrub } from '../parts/scrub.js';
import { harmBars } from './evidence.js';

/** @typedef {import('./evidence.js').Span} Span */
/**
 * @typedef {object} Figure
 * @property {string} name
 * @property {import('./evidence.js').Bar[]} bars
 * @property {(most: number) => import('../parts/scale.js').Scale} scaleFor
 * @property {Span[]} [unknown]
 * @property {string} [tone]
 */

/** How often the requests of a range that reaches the present are requested, in ms. */
const interval = 5000;

/** The kinds of problems that show in the commit time. */
const commitKinds = ['disk', 'commits', 'stall'];

/** A counted rollout is the problem's own one if their times differ by less than this, in ms. */
const sameRollout = 60000;

/** @param {{of: Api.ProblemPage, range: import('../parts/range.js').Range, children?: Content}} props */
export function ProblemChart({ of: page, range, children }) {
  const { row, culprit, now_ms: now } = page;
  const isOfHolds = page.measure === 'hold' || row.kind === 'job';
  const subject = isOfHolds
    ? { pattern: page.chain?.at(-1)?.waits_for ?? page.pattern, program: culprit.program }
    : { pattern: (page.symptom === 'rejected' && culprit.key) || page.pattern };
  const query = { ...rangeParams(range), ...subject, trim: '1' };
  const { data, problem } = useApi('/contention/requests', query, range.to > now - interval ? interval : 0);
  const report = data?.counted_ms ? data : null;

  const start = Math.max(range.from, Math.min(report?.from ?? 0, row.from_ms ?? 0));
  const chart = { from: start, to: Math.max(start + 1000, Math.min(range.to, now)) };
  const explaining = report && (isOfHolds ? holdFigure(report, culprit) : rateFigure(report));
  const commits = report && commitKinds.includes(row.kind) ? commitFigure(report) : null;
  const figures = [harmFigure(page, report?.gaps), commits, explaining];
  const timeAt = (/** @type {number} */ part) => chart.from + part * (chart.to - chart.from);
  return html`<section class="card problem-chart">
    <header><h2>Over time</h2><span class="muted">The problem is shaded. Drag to zoom in.</span>${children}</header>
    <${Scrub} label="The problem" timeAt=${timeAt} rollouts=${rolloutsOf(culprit, report?.rollouts)}>
      ${figures.map((figure) => figure && html`<${Plot} of=${figure} chart=${chart} />`)}
    <//>
    <div class="times">${[0, 0.5, 1].map((part) => html`<span>${time(timeAt(part))}</span>`)}</div>
    ${!report && (data || problem) && html`<p class="muted detail">The request counts of this time are not known.</p>`}
  </section>`;
}

/** @param {Api.ProblemPage['culprit']} culprit @param {import('../parts/marks.js').Rollout[]} [counted] */
function rolloutsOf({ rollout: at, program = '' }, counted = []) {
  if (!at) return counted;
  return [{ at, program }, ...counted.filter((other) => Math.abs(other.at - at) >= sameRollout)];
}

/** @param {Api.ProblemPage} page @param {Span[]} [unknown] @returns {Figure | null} */
function harmFigure({ row, counts }, unknown) {
  const bars = harmBars(counts);
  if (!row.unit || bars.length === 0) return null;
  const tone = row.severe ? 'bad' : 'warn';
  return { name: `${row.title}, per minute`, bars, unknown, scaleFor: scales.count, tone };
}

/** @param {Api.Requests} report @param {(point: Api.RequestPoint) => number} valueOf */
function barsOf({ series, from, step_ms: step }, valueOf) {
  return series.map((point, i) => ({ from: from + i * step, to: from + (i + 1) * step, value: valueOf(point) }));
}

/** @param {Api.Requests} report @param {Api.ProblemPage['culprit']} culprit @returns {Figure | null} */
function holdFigure(report, { program }) {
  if (report.total.hold.count === 0) return null; // a hold is counted when it ends
  const name = program ? `Mean hold of ${program}` : 'Mean hold';
  return { name, bars: barsOf(report, (point) => point.hold_ms), scaleFor: scales.duration, unknown: report.gaps };
}

/** @param {Api.Requests} report @returns {Figure} */
function rateFigure(report) {
  const rate = (/** @type {Api.RequestPoint} */ point) => (1000 * point.requests) / Math.max(2000, point.counted_ms);
  const name = report.pattern ? `All requests for ${keyText(report.pattern)}` : 'All requests';
  return { name, bars: barsOf(report, rate), scaleFor: scales.perSecond, unknown: report.gaps };
}

/** @param {Api.Requests} report @returns {Figure} */
function commitFigure(report) {
  return {
    name: 'Mean commit',
    bars: barsOf(report, (point) => point.commit_ms),
    scaleFor: scales.duration,
    unknown: report.gaps,
  };
}

/** @param {{of: Figure, chart: Span}} props */
function Plot({ of: { name, bars, scaleFor, unknown = [], tone = '' }, chart }) {
  const isVisible = (/** @type {Span} */ { from, to }) => to >= chart.from && from <= chart.to;
  const shown = bars.filter((bar) => bar.value > 0 && isVisible(bar));
  const most = shown.reduce((high, bar) => Math.max(high, bar.value), 0);
  const { top, label } = scaleFor(most);
  const drawn = shown.map(
    ({ from, to, value }) => html`<i style=${{ ...across(chart, from, to), height: `${(100 * value) / top}%` }} />`,
  );
  const gaps = unknown.filter(isVisible).map(({ from, to }) => html`<b style=${across(chart, from, to)} />`);
  return html`<figure class=${tone}>
    <figcaption>${name}</figcaption>
    <div class="axis" aria-hidden="true"><span>${label(top)}</span><span>0</span></div>
    <div class="plot" role="img" aria-label="${name}: up to ${label(most)}">${gaps}${drawn}</div>
  </figure>`;
}
