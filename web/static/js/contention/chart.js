// The requests over time: one small chart for each figure, on a common axis.
import { html } from '../ui.js';
import { count, perSecond } from '../format.js';
import { href } from '../state.js';
import { fixedParams } from '../parts/range.js';
import { scales } from '../parts/scale.js';
import { Scrub } from '../parts/scrub.js';
import { ValueAxis } from '../parts/value-axis.js';
import { topWithoutOutliers } from './scale.js';
import { counted, period, span, time } from './text.js';

/** How many gaps a note names. */
const namedSpans = 3;

/**
 * @typedef {object} Figure
 * @property {string} name
 * @property {(point: Api.RequestPoint) => number} of
 * @property {(value: number) => string} text
 * @property {(most: number) => import('../parts/scale.js').Scale} scaleFor
 * @property {number} least the least height of its chart, so that noise stays flat
 * @property {string} [tone]
 * @property {boolean} [hasOutliers] such as the one long hold of an elected leader
 */

/** @type {(part: (point: Api.RequestPoint) => number) => Omit<Figure, 'name'>} */
const rate = (part) => ({
  of: (point) => (1000 * part(point)) / Math.max(2000, point.counted_ms),
  text: perSecond,
  scaleFor: scales.perSecond,
  least: 0,
});
const mean = { text: span, scaleFor: scales.duration, least: 20 };

/** @type {Figure[]} */
const figures = [
  { name: 'Requests', ...rate((p) => p.requests) },
  { name: 'Failed tries', ...rate((p) => p.failed_tries) },
  { name: 'Timed out', ...rate((p) => p.timeouts), tone: 'warn' },
  { name: 'Rejected', ...rate((p) => p.failed - p.failed_tries - p.timeouts), tone: 'warn' },
  { name: 'Expired locks', of: (p) => p.expired, text: count, scaleFor: scales.count, least: 0, tone: 'bad' },
  { name: 'Mean wait', of: (p) => p.wait_ms, ...mean },
  { name: 'Mean hold', of: (p) => p.hold_ms, ...mean, hasOutliers: true },
  { name: 'Mean commit', of: (p) => p.commit_ms, ...mean },
];

/** @param {{figure: Figure, of: Api.Requests}} props */
function Strip({ figure, of: { series, from, to, step_ms: step } }) {
  const values = series.map(figure.of);
  const most = Math.max(0, ...values);
  const scale = figure.scaleFor(Math.max(figure.hasOutliers ? topWithoutOutliers(values) : most, figure.least));
  const { top } = scale;
  const width = series.length > 100 ? 1 : 1 - series.length / 400;
  const bars = values.map((value, i) => {
    if (value > top) return `M${i} 1V.3h${width}V1zM${i} .2V0h${width}V.2z`; // a break shows that the bar is cut off
    return value > 0 ? `M${i} 1v-${Math.max(0.05, value / top)}h${width}V1z` : '';
  });
  const peak = most > 0 ? `up to ${figure.text(most)}` : 'none';
  return html`<div class="figure ${figure.tone ?? ''}">
    <div class="name"><b>${figure.name}</b><span class="muted">${peak}</span></div>
    <div class="plot">
      <svg viewBox="0 0 ${(to - from) / step} 1" preserveAspectRatio="none" aria-hidden="true"><path d=${bars.join('')} /></svg>
      ${most > 0 && html`<${ValueAxis} of=${scale} brief />`}
    </div>
  </div>`;
}

/** @param {Api.RequestSpan[]} spans */
function spansText(spans) {
  const named = spans.slice(-namedSpans).map((each) => `from ${period(each)}`);
  const earlier = spans.length - named.length;
  return named.join(', ') + (earlier > 0 ? `, and at ${counted(earlier, 'earlier time')}` : '');
}

/** @param {{of: Api.Requests}} props */
function Notes({ of: { gaps, merged, from, known_since: known, step_ms: step } }) {
  const lost = gaps.filter((gap) => gap.to > known);
  const notes = [
    known > from + step && `The counts begin at ${time(known)}.`,
    lost.length > 0 && `Requests are unknown ${spansText(lost)}: no leader counted them, or its counts were lost.`,
    merged.length > 0 && `Small rows were merged into “Other” ${spansText(merged)}.`,
  ];
  return notes.filter(Boolean).map((note) => html`<p class="muted detail">${note}</p>`);
}

/**
 * @param {{of: Api.Requests, title?: string, only?: string[], children?: Content}} props
 * only: the figures to show. Without it, those that are always zero are left out
 */
export function Charts({ of: report, title = 'Over time', only, children }) {
  const occurs = (/** @type {Figure} */ figure) => report.series.some((point) => figure.of(point) !== 0);
  const shown = figures.filter((figure) => (only ? only.includes(figure.name) : occurs(figure)));
  if (shown.length === 0) return null;
  const { from, to } = report;
  const timeAt = (/** @type {number} */ part) => from + part * (to - from);
  const widthOf = (/** @type {number} */ ms) => `${(100 * ms) / (to - from)}%`;
  const gaps = report.gaps.map(
    (gap) => html`<i style=${{ left: widthOf(gap.from - from), width: widthOf(gap.to - gap.from) }} />`,
  );
  return html`<section class="card over-time">
    <header>
      <h2>${title}</h2>
      <a class="more" href=${href('/history', fixedParams(from, to))}>History of this time</a>
    </header>
    ${children}
    <${Scrub} label="Requests" timeAt=${timeAt} steps=${report.series.length} rollouts=${report.rollouts}>
      <div class="gaps">${gaps}</div>
      ${shown.map((figure) => html`<${Strip} figure=${figure} of=${report} />`)}
    <//>
    <div class="times muted detail">${[0, 0.5, 1].map((part) => html`<span>${time(timeAt(part))}</span>`)}</div>
    <${Notes} of=${report} />
  </section>`;
}
