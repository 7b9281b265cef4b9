// A small area chart of one figure over time.
import { useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { moment } from '../format.js';
import { across } from './marks.js';
import { Scrub } from './scrub.js';
import { ValueAxis } from './value-axis.js';

/** The part of the height that the scale takes, as in range.css. The rest is for the labels of rollouts. */
const filled = 0.8;

/** Splits values into runs that are all known or all unknown. @param {(number | null)[]} values */
function runsOf(values) {
  const starts = [...values.keys()].filter((i) => i === 0 || (values[i] === null) !== (values[i - 1] === null));
  return starts.map((first, i) => ({ first, end: starts[i + 1] ?? values.length, isKnown: values[first] !== null }));
}

/**
 * Times are Unix milliseconds.
 * @param {object} props
 * @param {string} props.label
 * @param {number} props.from
 * @param {number} props.to
 * @param {number} props.step the time that each value covers
 * @param {number} [props.start] when the first value begins
 * @param {(number | null)[]} props.values null if it is unknown
 * @param {(value: number) => string} props.text
 * @param {(most: number) => import('./scale.js').Scale} props.scaleFor
 * @param {string} [props.tone]
 * @param {number} [props.least] the least top of the scale, so that noise stays flat
 * @param {import('./marks.js').Rollout[]} [props.rollouts]
 * @param {Api.Outage[]} [props.outages]
 */
export function Trend({
  label,
  from,
  to,
  step,
  start = from,
  values,
  text,
  scaleFor,
  tone = '',
  least = 0,
  rollouts,
  outages = [],
}) {
  const [pointed, point] = useState(-1);
  const most = Math.max(0, ...values.map((value) => value ?? 0));
  const scale = scaleFor(Math.max(most, least));
  const timeOf = (/** @type {number} */ index) => start + index * step;
  const timeAt = (/** @type {number} */ part) => from + part * (to - from);
  const timeText = (/** @type {number} */ time) => moment(new Date(time), new Date());
  const x = (/** @type {number} */ index) => ((100 * (timeOf(index) - from)) / (to - from)).toFixed(2);
  const y = (/** @type {number} */ index) => (99 - (100 * filled * (values[index] ?? 0)) / scale.top).toFixed(1);

  const runs = runsOf(values);
  const known = runs.filter((run) => run.isKnown);
  const paths = known.map(({ first, end }) => {
    const points = values.slice(first, end).map((_, i) => `L${x(first + i + 0.5)} ${y(first + i)}`);
    const line = `M${x(first)} ${y(first)}${points.join('')}H${x(end)}`;
    return html`<path class="area" d="${line}V100H${x(first)}z" /><path class="line" d=${line} />`;
  });
  const unknown = runs.filter((run) => !run.isKnown).map(({ first, end }) => [timeOf(first), timeOf(end)]);
  const down = outages.filter((outage) => outage.to_ms >= from && outage.from_ms <= to);

  /** @param {PointerEvent & {currentTarget: Element}} event */
  const move = ({ clientX, currentTarget }) => {
    const box = currentTarget.getBoundingClientRect();
    point(Math.floor((timeAt((clientX - box.left) / box.width) - start) / step));
  };
  const value = values[pointed];
  const peak = known.length > 0 ? `up to ${text(most)}` : 'not known';
  const axis =
    value === undefined
      ? html`<span>${timeText(from)}</span><span>${timeText(to)}</span>`
      : html`<span>${timeText(timeOf(pointed))}</span><b>${value === null ? 'not known' : text(value)}</b>`;
  return html`<div class="trend ${tone}" onPointerMove=${move} onPointerLeave=${() => point(-1)}>
    <${Scrub} label=${label} timeAt=${timeAt} rollouts=${rollouts}>
      ${[[from, start], ...unknown].map(([a, b]) => html`<div class="unknown" style=${across({ from, to }, a, b)}></div>`)}
      ${down.map((outage) => html`<div class="down" style=${across({ from, to }, outage.from_ms, outage.to_ms)}></div>`)}
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img" aria-label="${label}: ${peak}">${paths}</svg>
      ${known.length > 0 && html`<${ValueAxis} of=${scale} />`}
    <//>
    <div class="trend-axis">${axis}</div>
  </div>`;
}
