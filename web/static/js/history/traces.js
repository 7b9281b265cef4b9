// The list of History with the traces that the leader has in memory.
import { html, Empty } from '../ui.js';
import { changeParams, currentPage } from '../state.js';
import { answered, arrival, useApi } from '../parts/data.js';
import { traceEntry } from './entry.js';
import { NoEntries, pageFilters, passesFilters, ResultChoice } from './filters.js';
import { Gap } from './gaps.js';
import { List } from './list.js';

/** How many traces a response has at most. */
const mostTraces = 100;

const results =
  'granted timeout cancelled busy unknown disconnected redirected exhausted interrupted reclaimed skipped paused rejected'.split(
    ' ',
  );

/** The server knows the slowest traces of each result, but not of all together. */
function choices() {
  const { query } = currentPage();
  const slowest = query.get('slowest') === '1';
  return { slowest, result: query.get('result') || (slowest ? 'granted' : '') };
}

export function TraceChoices() {
  const { slowest, result } = choices();
  return html`<${ResultChoice} of=${results} value=${result} />
    <button type="button" aria-pressed=${slowest}
      onClick=${() => changeParams({ slowest: slowest ? '' : '1' })}>Slowest first</button>`;
}

/** @param {{every: number, range: import('../parts/range.js').Range}} props every: how often to ask, in ms */
export function Traces({ every, range }) {
  const { slowest, result } = choices();
  const query = { limit: mostTraces, key: pageFilters().key, outcome: result, slowest: slowest ? '1' : '' };
  const polled = useApi('/traces', query, every);
  return answered(polled, ({ tracing, traces }) => {
    if (!tracing) return html`<${Empty} title="Tracing is disabled"><p>OTEL_SDK_DISABLED is set.</p><//>`;

    const entries = traces
      .filter((trace) => trace.outcome || trace.sampling_reason !== 'link') // others only lead here from an acquire
      .filter((trace) => passesFilters(trace.key, [trace.id, trace.outcome]))
      .map((trace) => traceEntry(trace, arrival(polled.at)))
      .filter(({ at_ms: at }) => at >= range.from && at <= range.to);
    const empty = html`<${NoEntries} title="No trace of this time is in memory">
      <p>Acquires slower than trace.slow_threshold are traced, and a sample of the others.</p>
    <//>`;
    const covered = slowest
      ? 'the slowest traces since the leader’s start'
      : `the leader’s newest ${mostTraces} traces`;
    return html`${entries.length === 0 ? empty : html`<${List} entries=${entries} />`}
      <${Gap}>This list covers only ${covered}. Your trace collector has the others.<//>`;
  });
}
