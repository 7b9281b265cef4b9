// How long the server took to commit grants in the chosen time range, for the Cluster page.
import { html } from './ui.js';
import { Charts } from './contention/chart.js';
import { commitText, period, span } from './contention/text.js';
import { useApi } from './parts/data.js';
import { rangeParams } from './parts/range.js';
import { pageRange } from './parts/range-picker.js';

/** How often the counts are requested, in ms. */
const interval = 10000;

/** @param {Api.Requests} report */
function summary({ total, series, from, to, step_ms: step }) {
  if (total.commit.count === 0) return 'No grant was counted in this time.';
  const means = series.map((point) => point.commit_ms);
  const highest = Math.max(...means);
  const start = from + means.indexOf(highest) * step;
  const slowest = period({ from: start, to: Math.min(start + step, to) });
  return `${commitText(total.commit)} Commits were slowest from ${slowest}, with a mean of ${span(highest)}.`;
}

/** @param {{clustered?: boolean}} props */
export function Commits({ clustered }) {
  const { data, problem } = useApi('/contention/requests', { ...rangeParams(pageRange()), trim: '1' }, interval);
  if (problem) return html`<p class="muted">The commit times can’t be shown: ${problem.message}.</p>`;
  if (!data) return null;
  const stored = clustered ? 'a majority of the nodes has stored it' : 'it is on disk';
  return html`<${Charts} of=${data} title="Commit time" only=${['Requests', 'Mean commit']}>
    <div class="conclusion">
      <p>${summary(data)}</p>
      <div class="muted detail">Even a free lock is granted only when ${stored}, so slow commits delay every program.</div>
    </div>
  <//>`;
}
