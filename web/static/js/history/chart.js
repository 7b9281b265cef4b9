// The chart of History's entries.
import { html } from '../ui.js';
import { axisLabels } from '../format.js';
import { ticks } from '../past.js';
import { across } from '../parts/marks.js';
import { scales } from '../parts/scale.js';
import { Scrub } from '../parts/scrub.js';
import { ValueAxis } from '../parts/value-axis.js';
import { topics } from './entry.js';

/** The colours of a bar, from its bottom. */
const tones = ['bad', 'accent', 'warn'];

/** How many times the axis names at most. */
const mostTicks = 5;

/**
 * What the chart shows behind its bars. Times are Unix milliseconds.
 * @typedef {object} Ground
 * @property {number} from
 * @property {number} to
 * @property {number} known the chart has no data before this time
 * @property {Api.HistoryGap[]} [gaps] further times that lack data
 * @property {Api.Outage[]} outages
 * @property {number} at a time to mark, or 0
 * @property {import('../parts/marks.js').Rollout[]} [rollouts]
 */

/** Adds up a bucket's counts, or those of one colour. @param {Record<string, number>} bucket @param {string} [tone] */
function sum(bucket, tone) {
  const chosen = Object.entries(topics).filter(([, topic]) => !tone || topic.tone === tone);
  return chosen.reduce((total, [name]) => total + (bucket[name] ?? 0), 0);
}

/** When did something happen? @param {{of: Ground, buckets: Api.Activity['buckets']}} props */
export function EventChart({ of: ground, buckets }) {
  const scale = scales.count(Math.max(0, ...buckets.map((bucket) => sum(bucket))));
  const bars = buckets.map((bucket) => {
    const parts = tones.filter((tone) => sum(bucket, tone) > 0);
    const height = (/** @type {string} */ tone) => `${(100 * sum(bucket, tone)) / scale.top}%`;
    return html`<span>${parts.map((tone) => html`<i class=${tone} style=${{ height: height(tone) }}></i>`)}</span>`;
  });
  const { from, to, known, gaps = [], outages, at, rollouts } = ground;
  const unknown = [[from, known], ...gaps.map((gap) => [gap.from_ms, Math.min(to, gap.to_ms)])].filter(
    ([start, end]) => end - start > (to - from) / 500,
  );
  const margin = (to - from) / 20;
  const times = ticks(from + margin, to - margin, mostTicks);
  const labels = axisLabels(times).map(
    (text, i) => html`<span style=${{ left: across(ground, times[i], to).left }}>${text}</span>`,
  );

  return html`<div class="history-chart">
    <p class="muted scale">
      <span>Events per bar. Click or drag to zoom.</span>
      ${outages.length > 0 && html`<span><b class="outage"></b>outage</span>`}
      ${unknown.length > 0 && html`<span><b class="unknown"></b>incomplete</span>`}
    </p>
    <${Scrub} label="Events" timeAt=${(/** @type {number} */ part) => from + part * (to - from)} rollouts=${rollouts}>
      <div class="bars" aria-hidden="true">
        ${unknown.map(([start, end]) => html`<b class="unknown" style=${across(ground, start, end)}></b>`)}
        ${outages.map((outage) => html`<b class="outage" style=${across(ground, outage.from_ms, outage.to_ms)}></b>`)}
        ${at >= from && at <= to && html`<b class="at" style=${across(ground, at, at)}></b>`}
        ${bars}
      </div>
      <${ValueAxis} of=${scale} />
    </${Scrub}>
    <div class="axis muted" aria-hidden="true">${labels}</div>
  </div>`;
}
