// The charts of a time range: History's entries, and the waits of a timeline.
import { html } from '../ui.js';
import { axisLabels, duration, keyText } from '../format.js';
import { ticks } from '../past.js';
import { across } from '../parts/marks.js';
import { scales } from '../parts/scale.js';
import { Scrub } from '../parts/scrub.js';
import { ValueAxis } from '../parts/value-axis.js';
import { startOf, topics } from './entry.js';

/** The colours of a bar, from its bottom. */
const tones = ['bad', 'accent', 'warn'];

/** How many times the axis names at most. */
const mostTicks = 5;

/**
 * What all charts show behind their bars. Times are Unix milliseconds.
 * @typedef {object} Ground
 * @property {number} from
 * @property {number} to
 * @property {number} known the chart has no data before this time
 * @property {number} [until] nor after this one
 * @property {Api.HistoryGap[]} [gaps] further times that lack data
 * @property {Api.Outage[]} outages
 * @property {number} at a time to mark, or 0
 * @property {import('../parts/marks.js').Rollout[]} [rollouts]
 */

/** @param {{of: Ground, label: string, legend: string, scale?: import('../parts/scale.js').Scale, children: Content}} props */
function Frame({ of: ground, label, legend, scale, children }) {
  const { from, to, known, until = to, gaps = [], outages, at, rollouts } = ground;
  const unknown = [[from, known], [until, to], ...gaps.map((gap) => [gap.from_ms, Math.min(to, gap.to_ms)])].filter(
    ([start, end]) => end - start > (to - from) / 500,
  );
  const margin = (to - from) / 20;
  const times = ticks(from + margin, to - margin, mostTicks);
  const labels = axisLabels(times).map(
    (text, i) => html`<span style=${{ left: across(ground, times[i], to).left }}>${text}</span>`,
  );

  return html`<div class="history-chart">
    <p class="muted scale">
      <span>${legend}</span>
      ${outages.length > 0 && html`<span><b class="outage"></b>outage</span>`}
      ${unknown.length > 0 && html`<span><b class="unknown"></b>incomplete</span>`}
    </p>
    <${Scrub} label=${label} timeAt=${(/** @type {number} */ part) => from + part * (to - from)} rollouts=${rollouts}>
      <div class="bars" aria-hidden="true">
        ${unknown.map(([start, end]) => html`<b class="unknown" style=${across(ground, start, end)}></b>`)}
        ${outages.map((outage) => html`<b class="outage" style=${across(ground, outage.from_ms, outage.to_ms)}></b>`)}
        ${at >= from && at <= to && html`<b class="at" style=${across(ground, at, at)}></b>`}
        ${children}
      </div>
      ${scale && html`<${ValueAxis} of=${scale} />`}
    </${Scrub}>
    <div class="axis muted" aria-hidden="true">${labels}</div>
  </div>`;
}

/** Adds up the counts of a bucket, or only those of one colour. @param {Record<string, number>} bucket @param {string} [tone] */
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
  return html`<${Frame} of=${ground} label="Events" legend="Events per bar. Click or drag to zoom." scale=${scale}>${bars}<//>`;
}

/**
 * When did clients wait longest? A bar covers the time of a wait, and is as high as the wait was long.
 * @param {{of: Ground, title: string, waits: Api.PastEvent[], chosen: string, onOpen: (event: Api.PastEvent) => void}} props
 */
export function WaitChart({ of: whole, title, waits, chosen, onOpen }) {
  const firstKnown = Math.min(whole.known, ...waits.map(startOf), ...whole.outages.map((outage) => outage.from_ms));
  const ground = firstKnown > whole.from && firstKnown < whole.to ? { ...whole, from: firstKnown } : whole;
  const longestFirst = [...waits].sort((a, b) => b.waited_ms - a.waited_ms); // so that no bar hides a smaller one
  const longest = longestFirst[0]?.waited_ms ?? 0;
  const scale = scales.duration(longest);
  const bars = longestFirst.map((event) => {
    const place = across(ground, startOf(event), event.at_ms);
    return html`<a key=${event.id} data-mark class="wait ${event.id === chosen ? 'chosen' : ''}" onClick=${() => onOpen(event)}
      style=${{ ...place, height: `${(100 * event.waited_ms) / scale.top}%` }} title=${keyText(event.words?.text ?? '')}></a>`;
  });
  const legend = longest > 0 ? `${title}, up to ${duration(longest)}` : title;
  return html`<${Frame} of=${ground} label=${title} legend=${legend} scale=${longest > 0 ? scale : undefined}>${bars}<//>`;
}
