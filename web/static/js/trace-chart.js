// Draws traces as dots by their time and their duration, so that bursts and outliers stand out.
import { html } from './ui.js';
import { counted, time } from './contention/text.js';
import { duration } from './format.js';
import { across } from './parts/marks.js';
import { scales } from './parts/scale.js';
import { Scrub } from './parts/scrub.js';
import { ValueAxis } from './parts/value-axis.js';

/** The least time that the chart shows before its oldest trace, in ms. */
const margin = 5000;

/**
 * @param {{of: Api.TraceRow[], received: number, range: {from: number, to: number}}} props
 *   received: when the response arrived, by Date.now()
 */
export function TraceChart({ of: listed, received, range }) {
  const traces = listed.filter((trace) => !trace.standby); // a standby's wait would flatten all others
  if (traces.length === 0) return null;

  const oldest = received - Math.max(...traces.map((trace) => trace.ago_ms));
  const chart = { from: Math.max(range.from, oldest - margin), to: range.to };
  const timeAt = (/** @type {number} */ part) => chart.from + part * (chart.to - chart.from);
  const longest = Math.max(...traces.map((trace) => trace.duration_ms));
  const scale = scales.duration(longest);
  const dots = traces.map(({ ago_ms: ago, duration_ms: ms, failure }) => {
    const { left } = across(chart, received - ago, received - ago);
    return html`<i class=${failure ? 'failure' : ''} style=${{ left, bottom: `${(100 * ms) / scale.top}%` }} />`;
  });
  const label = `${counted(traces.length, 'trace')} of up to ${duration(longest)}`;
  return html`<section class="card trace-chart">
    <header>
      <h2>Durations</h2><span class="muted">of the listed traces</span>
      ${traces.some((trace) => trace.failure) && html`<span class="more"><i class="failure" /> failed</span>`}
    </header>
    <${Scrub} label="Traces" timeAt=${timeAt}>
      <${ValueAxis} of=${scale} />
      <div class="plot" role="img" aria-label=${label}>${dots}</div>
    <//>
    <div class="times">${[0, 0.5, 1].map((part) => html`<span>${time(timeAt(part))}</span>`)}</div>
  </section>`;
}
