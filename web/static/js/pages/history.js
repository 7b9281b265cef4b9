// What happened on the whole server, in a time range.
import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html, Empty, Title } from '../ui.js';
import { get, Problem } from '../api.js';
import { count } from '../format.js';
import { currentPage, href, notify, outage } from '../state.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { rangeParams, rangeText } from '../parts/range.js';
import { pageRange, RangePicker } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { mineParameter } from '../team.js';
import { Chart } from '../history/chart.js';
import { change, pageFilters, Search, Topics } from '../history/filters.js';
import { Byline, List, nearest, Story } from '../history/list.js';
import { topics } from '../history/words.js';

/** @typedef {import('../api.js').Query} Query */

/** How often the live mode asks, in ms. */
const liveInterval = 2000;

/** How far from a linked time its entry is searched, in ms. */
const reach = 60000;

/** The page. Its live mode is called Follow, because the tab Live shows the stream of all events. */
export function History() {
  useNoFeed();
  const range = pageRange('24h');
  const filters = { ...pageFilters(), ...mineParameter() };
  const live = range.since !== '' && currentPage().query.get('live') !== '0';
  const local = outage.value ? '1' : ''; // without a leader, this node's copy answers
  const query = { ...filters, ...rangeParams(range), local };
  const polled = useApi('/activity', query, live ? liveInterval : 0);

  // The last answer stays while the next one loads, so that typing doesn't make the page flicker.
  const last = useRef(polled.data);
  if (polled.data || polled.problem) last.current = polled.data;

  const goLive = () => change({ live: '', at: '', from: '', to: '' });
  const stop = () => change({ live: '0' });
  /** @param {Api.Activity} activity */
  const show = (activity) => html`
    ${range.at > 0 && html`<${Moment} at=${range.at} query=${{ ...filters, local }} listed=${activity.entries} />`}
    <section class="card history-summary">
      <${Topics} kind=${filters.kind} counts=${activity.counts} />
      <${Chart} of=${activity} at=${range.at} query=${pageFilters()} />
    </section>
    <${Entries} key=${JSON.stringify(query)} of=${activity} query=${query} range=${range} onOlder=${stop} live=${live} />`;

  return html`<${Title} title="History" question="What happened, and when" />
    <div class="toolbar history-tools">
      <${Search} of=${filters} />
      <button type="button" class="follow" aria-pressed=${live} title="Show new events as they happen"
        onClick=${live ? stop : goLive}><i></i>Follow</button>
      <${RangePicker} range=${range} />
    </div>
    ${/[0-9a-f]{32}/i.test(filters.q) && html`<${Spans} q=${filters.q} />`}
    ${answered({ ...polled, data: last.current }, show)}`;
}

/** Links to the spans of a trace, if the server still has them. @param {{q: string}} props */
function Spans({ q }) {
  const found = useApi('/search', { q }, 0).data?.traces?.find((trace) => trace.in_memory);
  if (!found) return null;
  return html`<p class="history-trace"><a href=${href('/traces', { id: found.id })}>Open the spans of this trace</a></p>`;
}

/**
 * Says what happened at the time of a link. It asks by itself, because on a busy server the first page of the range can end
 * long after that time. A click on a chart of a day is not exact, so without an entry it names the nearest listed one.
 * @param {{at: number, query: Query, listed: Api.ActivityEntry[]}} props
 */
function Moment({ at, query, listed }) {
  const around = useApi('/activity', { ...query, from: at - reach, to: at + reach, limit: 500 }, 0).data;
  if (!around) return null;

  const candidates = around.entries.length > 0 ? around.entries : listed;
  const serious = candidates.filter(({ topic }) => topics[topic].tone === 'bad');
  const entry = nearest(serious.length > 0 ? serious : candidates, at);
  const nothing =
    at < around.complete_since_ms ? 'The history doesn’t reach back that far.' : 'Nothing unusual happened.';
  const others = Object.values(around.counts).reduce((a, b) => a + b, 0) - 1;
  const closer = href('/history', { ...pageFilters(), from: String(at - reach), to: String(at + reach) });
  return html`<section class="history-moment" role="status">
    <header>
      <h2>Around <${Time} at=${at} /></h2>
      ${others > 0 && html`<a href=${closer}>${count(others)} more within a minute</a>`}
    </header>
    ${around.entries.length === 0 && html`<p>${nothing}${entry && ' Not far from it:'}</p>`}
    ${entry && html`<${Byline} of=${entry} /><${Story} of=${entry} />`}
  </section>`;
}

/**
 * The entries, with the older pages that were asked for. Those end the live mode, because new entries would move the gap.
 * @param {{of: Api.Activity, query: Query, range: import('../parts/range.js').Range, live: boolean, onOlder: () => void}} props
 */
function Entries({ of: activity, query, range, live, onOlder }) {
  const [pages, setPages] = useState(/** @type {Api.Activity[]} */ ([]));
  useEffect(() => {
    if (live) setPages([]);
  }, [live]);
  const shown = pages.length > 0 ? pages : [activity];
  const entries = shown.flatMap((page) => page.entries);
  const { next } = shown[shown.length - 1];

  const loadOlder = async () => {
    onOlder();
    try {
      setPages([...shown, await get('/activity', { ...query, before: next })]);
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      notify(err.message, true);
    }
  };
  const filtered = Object.values(pageFilters()).some(Boolean);
  const clear = () => change({ kind: '', key: '', prefix: '', q: '' });
  const empty = html`<${Empty} title=${filtered ? 'No event matches' : 'Nothing unusual happened'}>
    <p>Outages, deadlocks, failed runs, long waits and operators’ actions of ${rangeText(range, Date.now())} appear here.</p>
    ${filtered && html`<button type="button" onClick=${clear}>Clear the filters</button>`}
  </${Empty}>`;

  return html`<section class="card flush history-list">
    ${entries.length === 0 ? empty : html`<${List} entries=${entries} />`}
    <footer>
      ${next && html`<button type="button" class="small" onClick=${loadOlder}>Show older</button>`}
      <${Coverage} of=${activity} />
    </footer>
  </section>`;
}

/** Says what the list lacks. @param {{of: Api.Activity}} props */
function Coverage({ of: { from_ms: from, complete_since_ms: known, omitted } }) {
  return html`<span class="muted">
    ${known > from && html`Events from before <${Time} at=${known} /> may be missing. `}
    ${omitted > 0 && `${count(omitted)} more came too fast to be kept. `}
    Ordinary grants are on the page of their key.
  </span>`;
}
