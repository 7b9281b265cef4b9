// What happened on the whole server, in a time range.
import { useEffect, useRef } from '../../vendor/hooks.mjs';
import { html, Title } from '../ui.js';
import { count } from '../format.js';
import { useKeys } from '../keyboard.js';
import { changeParams, currentPage, outage } from '../state.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { useRollouts } from '../parts/marks.js';
import { usePaged } from '../parts/paged.js';
import { fixedParams, rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { mineParameter } from '../team.js';
import { EventChart } from '../history/chart.js';
import { Chosen, closeEntry } from '../history/chosen.js';
import { nearest, topics } from '../history/entry.js';
import { Follow, KeyLinks, pageFilters, Scope, Topics, Views } from '../history/filters.js';
import { Gap } from '../history/gaps.js';
import { openLink } from '../history/list.js';
import { Stored, storedEntries, useAudit } from '../history/stored.js';
import { Stream, StreamChoices } from '../history/stream.js';

/** @typedef {import('../api.js').Query} Query */
/** @typedef {import('../history/entry.js').Entry} Entry */

/** How often the page asks while it follows, in ms. */
const followInterval = 2000;

/** How far from a linked time its entry is searched, in ms. */
const reach = 60000;

export function History() {
  const params = currentPage().query;
  const id = params.get('id') ?? '';
  const range = pageRange();
  const filters = pageFilters();
  const isStored = filters.kind !== 'live';
  const kind = isStored ? filters.kind : '';
  const local = outage.value ? '1' : ''; // without a leader, this node's copy answers
  const search = { ...filters, q: '', search: filters.q, kind, ...mineParameter(), local, group: '1' };

  const mayFollow = range.since !== '' && params.get('live') !== '0';
  const paged = usePaged('/activity', { ...search, ...rangeParams(range), trim: '1' }, mayFollow ? followInterval : 0);
  const following = mayFollow && !(isStored && paged.frozen);
  const every = following ? followInterval : 0;
  const hasActions = isStored && (kind === '' || kind.split(',').includes('action'));
  const logs = useAudit(hasActions ? range : null, 2 * every);

  const rollouts = useRollouts(range, filters.key);

  const toggleFollow = () => {
    if (!following) paged.showNewest();
    changeParams(following ? { live: '0' } : { live: '', at: '', from: '', to: '', incident: '' });
  };
  useKeys({ p: toggleFollow, Escape: () => id && closeEntry(id) });

  // The last entries stay, dimmed, while the next ones load, so that a new filter doesn't make the page flicker.
  const last = useRef(paged.pages);
  const loading = paged.pages.length === 0 && !paged.polled.problem;
  if (!loading) last.current = paged.pages;
  const activity = last.current.at(0);
  const { entries, onlyLogged } = activity ? storedEntries(last.current, logs.data) : { entries: [], onlyLogged: [] };
  const cases = activity?.cases;
  const counts = { ...cases, action: (cases?.action ?? 0) + onlyLogged.length };

  /** @param {Api.Activity} shown */
  const chart = (shown) => {
    const { complete_since_ms: known, outages, buckets, buckets_from_ms: from, buckets_to_ms: to } = shown;
    const ground = { from, to, known, gaps: shown.only_counted, outages, at: range.at, rollouts };
    return html`<${EventChart} of=${ground} buckets=${withActions(buckets, from, to, onlyLogged)} />`;
  };
  const paused =
    range.since && !following && html`<${Gap}>Live updates are paused. Select Resume to see newer events.<//>`;
  const stored = answered(
    { ...paged.polled, data: loading && entries.length === 0 ? null : (activity ?? null) },
    (first) =>
      html`${paused}<${Stored} entries=${entries} of=${first} paged=${paged} logs=${hasActions ? logs : null} range=${range} />`,
  );
  const stream = html`<${Stream} following=${following} range=${range} />`;

  return html`<${Title} title="History">
      <${Scope} of=${filters} /><${Follow} following=${following} onClick=${toggleFollow} />
    <//>
    <${Views} isStored=${isStored} />
    ${isStored && html`<${NoFeed} />`}
    ${isStored && !outage.value && html`<${KeyLinks} q=${filters.q} />`}
    ${id && html`<${Chosen} key=${id} id=${id} />`}
    ${!id && range.at > 0 && html`<${Moment} at=${range.at} query=${search} listed=${loading ? [] : entries} />`}
    <section class="card history-summary" aria-busy=${isStored && loading}>
      ${isStored && html`<${Topics} kind=${kind} counts=${counts} />`}
      ${isStored ? activity && chart(activity) : html`<div class="toolbar"><${StreamChoices} /></div>`}
    </section>
    <section class="card flush history-list" aria-busy=${isStored && loading}>${isStored ? stored : stream}</section>`;
}

function NoFeed() {
  useNoFeed();
  return null;
}

/**
 * Adds the actions that only an audit log has to the bars of a range.
 * @param {Api.Activity['buckets']} buckets @param {number} from @param {number} to @param {Entry[]} actions
 */
function withActions(buckets, from, to, actions) {
  const places = actions.map(({ at_ms: at }) => Math.floor((buckets.length * (at - from)) / (to - from + 1)));
  return buckets.map((bucket, i) => ({
    ...bucket,
    action: (bucket.action ?? 0) + places.filter((at) => at === i).length,
  }));
}

/**
 * Opens the most serious entry around a time, by putting its ID into the address. It asks by itself, because on a busy server
 * the first page of the range can end long after that time. A click on a chart of a day is not exact, so it also offers the
 * nearest listed entry.
 * @param {{at: number, query: Query, listed: Entry[]}} props
 */
function Moment({ at, query, listed }) {
  const polled = useApi('/activity', { ...query, ...fixedParams(Math.max(0, at - reach), at + reach), limit: 500 }, 0);
  const found = mostSerious(polled.data?.entries ?? [], at);
  useEffect(() => {
    if (found) changeParams({ id: found.event.id });
  }, [found?.event.id]);
  if (found) return null;

  const near = mostSerious(listed, at);
  const link =
    near && html`<a href=${openLink(near.event.id)}>Open the nearest entry, at <${Time} at=${near.at_ms} /></a>`;
  /** @param {Api.Activity} around */
  const nothing = ({ complete_since_ms: known, omitted }) => {
    const recorded =
      omitted > 0 ? `${count(omitted)} events were counted, but not recorded` : 'Nothing unusual is recorded';
    return html`<div class="story">${at < known ? 'Nothing is known' : recorded} around <${Time} at=${at} /></div>
      <p class="links">${link}</p>`;
  };
  return html`<section class="chosen-entry" role="status">${answered(polled, nothing)}</section>`;
}

/** @param {Entry[]} entries @param {number} at */
function mostSerious(entries, at) {
  const serious = entries.filter(({ topic = 'other' }) => topics[topic].tone === 'bad');
  return nearest(serious.length > 0 ? serious : entries, at);
}
