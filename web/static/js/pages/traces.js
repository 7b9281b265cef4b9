// The traces that the leader has in memory.
import { useRef, useState } from '../../vendor/hooks.mjs';
import { html, Empty, Key, Title, Who } from '../ui.js';
import { duration, keyText } from '../format.js';
import { useKeys } from '../keyboard.js';
import { changeParams, currentPage, href } from '../state.js';
import { answered, arrival, useApi, useNoFeed } from '../parts/data.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { TraceResult } from '../parts/trace-result.js';
import { grantResults } from '../trace-facts.js';
import { Follow, NoEntries, pageFilters, passesFilters, ResultChoice, Search, SpansLink } from '../history/filters.js';
import { openRow } from '../history/list.js';

/** How many traces a response has at most. */
const mostTraces = 100;

/** How often the page asks while it follows, in ms. */
const followInterval = 2000;

const results =
  'granted timeout cancelled busy unknown disconnected redirected exhausted interrupted reclaimed skipped paused rejected'.split(
    ' ',
  );

/** These are not results of acquires, so they have no list of the slowest. */
const endResults = ['expired', 'lost'];

export function Traces() {
  useNoFeed();
  const { query } = currentPage();
  const filters = pageFilters();
  const showsEnds = endResults.includes(query.get('result') ?? '');
  const slowest = query.get('slowest') === '1' && !showsEnds;
  // The server knows the slowest traces of each result, but not of all together.
  const result = query.get('result') || (slowest ? 'granted' : '');
  const following = query.get('live') !== '0';
  const request = { limit: mostTraces, key: filters.key, outcome: result, slowest: slowest ? '1' : '' };
  const polled = useApi('/traces', request, following ? followInterval : 0);

  const toggleFollow = () => changeParams({ live: following ? '0' : '' });
  useKeys({ p: toggleFollow });
  /** @param {string} text @param {boolean} isSlowest */
  const order = (text, isSlowest) => html`<button type="button" aria-pressed=${slowest === isSlowest}
    disabled=${isSlowest && showsEnds}
    onClick=${() => changeParams({ slowest: isSlowest ? '1' : '' })}>${text}</button>`;
  const list = answered(polled, ({ tracing, traces, oldest_ago_ms: reach }) => {
    if (!tracing) return html`<${Empty} title="Tracing is disabled"><p>OTEL_SDK_DISABLED is set.</p><//>`;
    const received = arrival(polled.at);
    return html`<${Coverage} slowest=${slowest} since=${reach && received - reach} />
      <${List} key=${JSON.stringify(filters)} traces=${traces.filter(isListed)} received=${received} />`;
  });
  return html`<${Title} title="Traces" question="Where a sample of the requests spent its time" />
    <div class="toolbar history-tools">
      <${Search} of=${filters} label="Search the traces" />
      <${Follow} following=${following} onClick=${toggleFollow} />
      <${ResultChoice} of=${[...results, ...endResults]} value=${result} />
      <div class="segment" role="group" aria-label="Order">${order('Newest', false)}${order('Slowest', true)}</div>
    </div>
    <${SpansLink} q=${filters.q} />
    <section class="card flush traces">${list}</section>`;
}

/** Says what the list leaves out. @param {{slowest: boolean, since?: number}} props since: the end of the oldest trace */
function Coverage({ slowest, since }) {
  const contents = slowest
    ? 'These are the slowest traces that the current leader has recorded, without standbys.'
    : 'The leader traces slow requests, expired locks and a sample of the rest.';
  const reach = since && html`This list reaches back to <${Time} at=${since} />.`;
  return html`<p class="muted coverage">${contents} ${reach} To keep all traces, send them to a collector.</p>`;
}

/** @param {Api.TraceRow} trace */
function isListed(trace) {
  const isOnlyLinked = !trace.outcome && trace.name !== 'expire' && trace.sampling_reason === 'link'; // its acquire shows it
  const result = trace.outcome || grantResults[trace.name ?? '']?.result;
  return !isOnlyLinked && passesFilters(trace.key, [trace.id, result, trace.client, trace.wait_cause_text]);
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
  const longest = Math.max(1, ...traces.filter((trace) => !trace.standby).map((trace) => trace.duration_ms));
  /** @param {Api.TraceRow} trace */
  const time = ({ id, span = '', ago_ms: ago }) =>
    html`<a href=${href('/trace', { id, span })} data-entry=""><${Time} at=${received - ago} /></a>`;
  /** @param {Api.TraceRow} trace */
  const result = ({ outcome, name, standby }) =>
    html`<${TraceResult} outcome=${outcome} name=${name} />${standby && html`<span class="muted">, standby</span>`}`;
  /** @param {Api.TraceRow} trace */
  const took = ({ duration_ms: ms, standby }) => html`<div class="took">
    ${!standby && html`<div class="bar wider" aria-hidden="true"><i style=${{ width: `${(100 * ms) / longest}%` }}></i></div>`}
    <span>${ms < 1 ? '< 1 ms' : duration(ms)}</span>
  </div>`;
  /** @param {Api.TraceRow} trace */
  const cause = (trace) => keyText(trace.wait_cause_text ?? grantResults[trace.name ?? '']?.means ?? '');
  const rows = table({
    label: 'Traces',
    rows: traces,
    rowKey: ({ id, span }) => `${id} ${span}`,
    empty: html`<${NoEntries} title="No traces yet" noun="trace">
      <p>The server traces each acquire that takes longer than trace.slow_threshold, and a sample of the others.</p>
    <//>`,
    columns: [
      { name: 'Time', cell: time },
      {
        name: 'Key',
        kind: 'key',
        cell: (trace) => html`<${Key} of=${trace.key} /><div class="narrow early">${result(trace)}</div>`,
      },
      { name: 'Client', kind: 'name', from: 'tablet', cell: (trace) => html`<${Who} of=${trace} brief />` },
      { name: 'Result', from: 'desktop', cell: result },
      { name: 'Reason', class: 'why', from: 'desktop', cell: cause, title: cause },
      { name: 'Duration', kind: 'num', cell: took },
    ],
  });
  return html`<div onClick=${openRow} onPointerMove=${() => setPointedAt(true)} onPointerLeave=${() => setPointedAt(false)}>
    ${rows}
  </div>`;
}
