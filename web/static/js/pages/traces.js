// The traces that the leader has in memory.
import { useRef, useState } from '../../vendor/hooks.mjs';
import { html, Empty, Key, Title, Who } from '../ui.js';
import { duration, keyText } from '../format.js';
import { useKeys } from '../keyboard.js';
import { changeParams, currentPage, evidenceLink, href, traceLink } from '../state.js';
import { answered, arrival, useApi, useNoFeed } from '../parts/data.js';
import { rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { TraceResult } from '../parts/trace-result.js';
import { TraceChart } from '../trace-chart.js';
import { grantResults } from '../trace-facts.js';
import { useFirst } from '../contention/text.js';
import { Follow, NoEntries, pageFilters, passesFilters, ResultChoice, Scope } from '../history/filters.js';
import { openRow } from '../history/list.js';

/** How many traces a response has at most. */
const mostTraces = 100;

/** How many traces the list shows at first. */
const firstRows = 30;

/** How often the page asks while it follows, in ms. */
const followInterval = 2000;

const results = `granted timeout cancelled busy unknown disconnected redirected exhausted interrupted reclaimed
  skipped paused rejected waiter_dropped`.split(/\s+/);

/** These are not results of acquires. */
const endResults = ['expired', 'lost'];

/** The orders of the list, by their names in the API. */
const orders = { failures: 'Failures first', slowest: 'Slowest', newest: 'Newest' };

export function Traces() {
  useNoFeed();
  const { query } = currentPage();
  const range = pageRange();
  const filters = pageFilters();
  const order = query.get('slowest') === '1' ? 'slowest' : query.get('order') || 'failures';
  const result = query.get('result') ?? '';
  const following = query.get('live') !== '0';
  const request = {
    limit: mostTraces,
    key: filters.key,
    search: filters.q,
    outcome: result,
    order,
    ...rangeParams(range),
  };
  const polled = useApi('/traces', request, following ? followInterval : 0);

  const toggleFollow = () => changeParams({ live: following ? '0' : '' });
  useKeys({ p: toggleFollow });
  const buttons = Object.entries(orders).map(
    ([name, text]) =>
      html`<button type="button" aria-pressed=${name === order}
        onClick=${() => changeParams({ order: name, slowest: '' })}>${text}</button>`,
  );
  const traces = polled.data?.traces.filter(isListed) ?? [];
  const list = answered(polled, ({ tracing, traces: all }) => {
    if (!tracing) return html`<${Empty} title="Tracing is disabled"><p>OTEL_SDK_DISABLED is set.</p><//>`;
    return html`<${List} key=${JSON.stringify(filters)} traces=${traces} received=${arrival(polled.at)} />
      ${all.length === mostTraces && html`<p class="muted coverage">Search or narrow the time to see more.</p>`}`;
  });
  return html`<${Title} title="Traces" question="A sample of the requests" />
    <div class="toolbar">
      <div class="segment" role="group" aria-label="Order">${buttons}</div>
      <${ResultChoice} of=${[...results, ...endResults]} value=${result} />
      <${Scope} of=${filters} />
      <${Follow} following=${following} onClick=${toggleFollow} />
    </div>
    <${TraceChart} of=${traces} received=${arrival(polled.at)} range=${range} />
    <section class="card flush traces">${list}</section>`;
}

function NoTraces() {
  const { key, q } = pageFilters();
  return html`<${NoEntries} title="No trace of this time is kept" noun="trace">
    <p>
      The leader traces failures, slow requests and a sample of the rest. It keeps the latest traces in memory,${' '}
      so a failover or a restart loses them.
    </p>
    <p><a href=${href('/history', { key, q })}>Show the history of this time</a></p>
  <//>`;
}

/** @param {Api.TraceRow} trace */
function reasonOf({ wait_cause_text: cause, name = '', outcome }) {
  if (cause) return keyText(cause);
  if (['busy', 'rejected'].includes(outcome)) return 'the server rejected the request';
  return grantResults[name]?.means ?? '';
}

/** @param {Api.TraceRow} trace */
function isListed(trace) {
  const isOnlyLinked = !trace.outcome && trace.name !== 'expire' && trace.sampling_reason === 'link'; // its acquire shows it
  const result = trace.outcome || grantResults[trace.name ?? '']?.result;
  const texts = [trace.id, trace.caller_trace_id, result, trace.client, trace.wait_cause_text];
  return !isOnlyLinked && passesFilters(trace.key, texts);
}

/**
 * The rows stand still while the pointer or the focus is on them, because on a busy server they would move away from a click.
 * @param {{traces: Api.TraceRow[], received: number}} props received: when the response arrived, by Date.now()
 */
function List(props) {
  const [isPointedAt, setPointedAt] = useState(false);
  const shown = useRef(props);
  const hasFocus = document.activeElement?.matches('.traces tbody a');
  const isInUse = (isPointedAt || hasFocus) && shown.current.traces.length > 0;
  if (!isInUse) shown.current = props;

  const { traces, received } = shown.current;
  const [listed, more] = useFirst(traces, firstRows);
  const longest = Math.max(1, ...traces.filter((trace) => !trace.standby).map((trace) => trace.duration_ms));
  /** @param {Api.TraceRow} trace */
  const time = ({ id, span, key, token, ago_ms: ago }) =>
    html`<a href=${traceLink(id, { span, key, token, at: received - ago })} data-entry=""><${Time} at=${received - ago} /></a>`;
  /** @param {Api.TraceRow} trace */
  const result = ({ outcome, name, standby }) =>
    html`<${TraceResult} outcome=${outcome} name=${name} />${standby && html`<span class="muted">, standby</span>`}`;
  /** @param {Api.TraceRow} trace */
  const took = ({ duration_ms: ms, standby }) => html`<div class="took">
    ${!standby && html`<div class="bar wider" aria-hidden="true"><i style=${{ width: `${(100 * ms) / longest}%` }}></i></div>`}
    <span>${ms < 1 ? '< 1 ms' : duration(ms)}</span>
  </div>`;
  /** @param {Api.TraceRow} trace */
  const keyThen = ({ key, ago_ms: ago, duration_ms: ms }) =>
    html`<a href=${evidenceLink('/key', { key }, received - ago - ms, received - ago)}><${Key} of=${key} link=${false} /></a>`;
  const rows = table({
    label: 'Traces',
    rows: listed,
    rowKey: ({ id, span }) => `${id} ${span}`,
    empty: html`<${NoTraces} />`,
    columns: [
      { name: 'Time', cell: time },
      {
        name: 'Key',
        kind: 'key',
        cell: (trace) => html`${keyThen(trace)}<div class="narrow">${result(trace)}</div>`,
      },
      { name: 'Client', kind: 'key', from: 'tablet', cell: (trace) => html`<${Who} of=${trace} brief />` },
      { name: 'Result', from: 'tablet', cell: result },
      { name: 'Reason', class: 'why', from: 'desktop', cell: reasonOf },
      { name: 'Duration', kind: 'num', cell: took },
    ],
  });
  return html`<div onClick=${openRow} onPointerMove=${() => setPointedAt(true)} onPointerLeave=${() => setPointedAt(false)}>
    ${rows}
  </div>
  ${more}`;
}
