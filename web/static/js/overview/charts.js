// The charts at the top of Overview.
import { html } from '../ui.js';
import { counted } from '../contention/text.js';
import { count, percent, perSecond, span } from '../format.js';
import { waiterCounts } from '../locks.js';
import { Sentence } from '../parts/controls.js';
import { useApi } from '../parts/data.js';
import { presets } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { scales } from '../parts/scale.js';
import { Trend } from '../parts/trend.js';
import { href, overview } from '../state.js';
import { chosenTeam } from '../team.js';

/** How often the waiters of the last 15 minutes and of the last 24 hours are requested, in ms. */
const intervals = { '15m': 5000, '24h': 60000 };

/** A chart with more points than this adds up neighbours, because single steps are mostly noise. */
const maxPoints = 90;

/** @param {{of: Api.ProblemList, requests: Api.Requests, at: number}} props at: when the list arrived */
export function Charts({ of: list, requests, at }) {
  const { from_ms: from, to_ms: to } = list;
  const kept = list.now_ms - from <= presets['15m'].ms + intervals['24h'] ? '15m' : '24h';
  const history = useApi('/history', { span: kept }, intervals[kept]);
  const common = { from, to, rollouts: requests.rollouts, outages: history.data?.outages ?? [] };
  const figures = [...requestFigures(requests), waiterFigure(history, list, list.now_ms - at)];
  return html`<div class="vitals data">
    ${figures.map(
      ({ name, link, figure, note, ...chart }) => html`<section class="card" key=${name}>
        <header><h2><a href=${link}>${name}</a></h2>${'aside' in chart && chart.aside}</header>
        <p><b>${figure}</b> <span class="muted"><${Sentence} text=${note} /></span></p>
        <${Trend} label=${name} ...${common} ...${chart} />
      </section>`,
    )}
  </div>`;
}

/** @param {Api.Requests} report */
function requestFigures({ series, step_ms: step, from: start, counted_ms: countedTime, total }) {
  const joined = Math.max(1, Math.ceil(series.length / maxPoints));
  const groups = Array.from({ length: Math.ceil(series.length / joined) }, (_, i) =>
    series.slice(i * joined, (i + 1) * joined),
  );
  /** @typedef {Api.Requests['series']} Points */
  /** @type {(points: Points, name: 'requests' | 'failed' | 'failed_tries' | 'counted_ms') => number} */
  const sum = (points, name) => points.reduce((all, point) => all + point[name], 0);
  const chart = (/** @type {(points: Points) => number} */ value) => ({
    link: href('/requests'),
    start,
    step: joined * step,
    values: groups.map((points) => (sum(points, 'counted_ms') > 0 ? value(points) : null)),
  });
  const share = (/** @type {(points: Points) => number} */ part) => {
    const of = (/** @type {Points} */ points) => part(points) / Math.max(1, sum(points, 'requests'));
    return { figure: percent(of(series)), text: percent, scaleFor: scales.share, least: 0.01, ...chart(of) };
  };
  const slowWait = (/** @type {Points} */ points) => Math.max(...points.map((p) => p.wait_p99_ms));
  const hasTries = total.failed_tries > 0;

  const refusals = [
    total.timeouts > 0 && `${count(total.timeouts)} timed out`,
    total.rejected > 0 && `${count(total.rejected)} rejected`,
  ];
  const commit = html`<a class="commit wide" href=${href('/cluster')} title="The time to store a grant, p99">
    server adds <span class="quantity">${span(total.commit.p99_ms)}</span>
  </a>`;
  const figures = [
    {
      name: 'Requests',
      figure: perSecond((1000 * total.requests) / countedTime),
      note: `${count(total.requests)} in total`,
      text: perSecond,
      scaleFor: scales.perSecond,
      ...chart((points) => (1000 * sum(points, 'requests')) / Math.max(step / 2, sum(points, 'counted_ms'))),
    },
    {
      name: 'Timed out or rejected',
      note: refusals.filter(Boolean).join(', '),
      tone: 'warn',
      ...share((points) => sum(points, 'failed') - sum(points, 'failed_tries')),
    },
    // Programs often intend failed tries, which would hide the timeouts in a common chart.
    hasTries && {
      name: 'Failed tries',
      note: `${count(total.failed_tries)} of ${counted(total.requests, 'request')}`,
      ...share((points) => sum(points, 'failed_tries')),
    },
    {
      name: 'Wait time',
      figure: span(total.wait.p99_ms),
      note: `p99, longest ${span(total.wait.max_ms)}`,
      aside: total.commit.max_ms > 0 && commit,
      text: span,
      scaleFor: scales.duration,
      least: 10,
      ...chart(slowWait),
    },
  ].filter((figure) => figure !== false);
  return countedTime > 0 ? figures : figures.map((figure) => ({ ...figure, figure: '–', note: 'not known' }));
}

/**
 * @param {import('../parts/data.js').Polled<Api.History>} history @param {Api.ProblemList} list
 * @param {number} offset from performance.now() to the server's Unix time, in ms
 */
function waiterFigure({ data, at }, { from_ms: from, to_ms: to }, offset) {
  const { waiting, onStandby } = waiterCounts(overview.value?.data ?? {});
  const values = data?.series.peak_waiters ?? [];
  const step = data?.step_ms ?? 1000;
  const start = at + offset - (data?.age_ms ?? 0) - values.length * step;
  const first = Math.max(0, Math.floor((from - start) / step));
  const end = Math.max(0, Math.ceil((to - start) / step));
  const known = values.slice(first, end).filter((value) => value !== null);
  const peak = known.length > 0 ? Math.max(...known) : undefined;
  const now = onStandby > 0 ? `now, ${count(onStandby)} on standby` : 'now';
  const [waiters, note] = pageRange().since ? [waiting, now] : [peak, 'at the peak'];
  return {
    name: chosenTeam() ? 'Waiters in all namespaces' : 'Waiters',
    link: pageRange().since ? href('/keys', { contended: '1', sort: 'waiters', order: 'desc' }) : href('/requests'),
    figure: waiters === undefined ? '–' : count(waiters),
    note,
    text: count,
    scaleFor: scales.count,
    least: 4,
    start: start + first * step,
    step,
    values: values.slice(first, end),
  };
}
