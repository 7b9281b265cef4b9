// When the entries of History happened. A click or a drag narrows the page to that time.
import { html } from '../ui.js';
import { axisLabels, count } from '../format.js';
import { ticks } from '../past.js';
import { Scrub } from '../parts/scrub.js';
import { topics } from './words.js';

/** The colours of a bar, from its bottom. */
const tones = ['bad', 'accent', 'warn'];

/** How many times the axis names at most. */
const mostTicks = 5;

/** Adds up the counts of a bucket, or only those of one colour. @param {Record<string, number>} bucket @param {string} [tone] */
function sum(bucket, tone) {
  const chosen = Object.entries(topics).filter(([, topic]) => !tone || topic.tone === tone);
  return chosen.reduce((total, [name]) => total + (bucket[name] ?? 0), 0);
}

/** @param {{of: Api.Activity, at: number, query: Record<string, string>}} props query: the filters to keep */
export function Chart({ of: { from_ms: from, to_ms: to, buckets, outages, complete_since_ms: known }, at, query }) {
  const place = (/** @type {number} */ time) => 100 * Math.max(0, Math.min(1, (time - from) / (to - from)));
  /** @param {number} start @param {number} end */
  const span = (start, end) => ({ left: `${place(start)}%`, width: `${place(end) - place(start)}%` });

  const highest = Math.max(1, ...buckets.map((bucket) => sum(bucket)));
  const bars = buckets.map((bucket) => {
    const parts = tones.filter((tone) => sum(bucket, tone) > 0);
    const height = (/** @type {string} */ tone) => `${(100 * sum(bucket, tone)) / highest}%`;
    return html`<span>${parts.map((tone) => html`<i class=${tone} style=${{ height: height(tone) }}></i>`)}</span>`;
  });
  const times = ticks(from, to, mostTicks).filter((time) => place(time) > 4 && place(time) < 96);
  const labels = axisLabels(times).map(
    (label, i) => html`<span style=${{ left: `${place(times[i])}%` }}>${label}</span>`,
  );

  return html`<div class="history-chart">
    <p class="muted scale">Up to ${count(highest)} per bar.${known > from && ' Hatched: not known.'} Click or drag to zoom.</p>
    <${Scrub} label="Events" timeAt=${(/** @type {number} */ part) => from + part * (to - from)} query=${query}>
      <div class="bars" aria-hidden="true">
        ${known > from && html`<b class="unknown" style=${span(from, known)}></b>`}
        ${outages.map((outage) => html`<b class="outage" style=${span(outage.from_ms, outage.to_ms)}></b>`)}
        ${at > 0 && html`<b class="at" style=${span(at, at)}></b>`}
        ${bars}
      </div>
    </${Scrub}>
    <div class="axis muted" aria-hidden="true">${labels}</div>
  </div>`;
}
