import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html, Title, Key, KeyState, Loading, Name, Result, Who, Elapsed } from '../ui.js';
import { counted } from '../contention/text.js';
import { count, duration } from '../format.js';
import { feed, rows, changeParams, currentPage, feedState, href } from '../state.js';
import { step, useKeys } from '../keyboard.js';
import { table } from '../parts/table.js';
import { answered, arrival } from '../parts/data.js';
import { patternFor, shortened, spelledAsIn } from '../parts/match.js';
import { pageRange } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { ageOf, LeaseLeft, NoLocks, pastRows, usePastKeys } from '../locks.js';
import { TimelineList, useTimeline } from '../timeline.js';
import { onlyMine } from '../team.js';

// Same width as in css/pages.css: on a phone, the holder is below its key.
const phone = matchMedia('(max-width: 760px)');
// How many rows to request, how many of them precede the visible ones, and how many to render.
const windowRows = 200;
const rowsBefore = 70;
const renderedRows = 90;

/** In seconds. */
const longestLease = 250;

/** @type {Record<string, string>} */
const defaults = {
  q: '',
  held: '',
  cooling: '',
  contended: '',
  expiring: '',
  sort: 'key',
  order: 'asc',
};

/** The values that the feed accepts. It would close on any other. @type {Record<string, RegExp | undefined>} */
const valid = { sort: /^(key|token|waiters|held_for|expires_in)$/, order: /^(asc|desc)$/, expiring: /^\d+$/ };

/** Returns the page's parameters, with the default in place of an invalid one. @returns {Record<string, string>} */
function view() {
  const entries = Object.entries(defaults).map(([name, usual]) => {
    const value = currentPage().query.get(name) ?? usual;
    return [name, valid[name]?.test(value) === false ? usual : value];
  });
  return Object.fromEntries(entries);
}

/** @param {Record<string, string>} v @returns {import('../feed-rows.js').Query} */
function queryOf(v) {
  return {
    q: shortened(v.q),
    match: v.q.includes('*') || currentPage().query.get('match') === 'glob' ? 'glob' : 'substring',
    held: v.held === '1',
    contended: v.contended === '1',
    expiring_ms: Math.min(Number(v.expiring), longestLease) * 1000,
    sort: v.sort,
    order: v.order,
    ...(v.cooling === '1' && { cooling: true }),
    ...(onlyMine() && { mine: true }),
  };
}

export function Keys() {
  const v = view();
  const asked = queryOf(v);
  const match = asked.q && !currentPage().query.has('match') ? 'any_case' : asked.match;
  const query = { ...asked, match };
  const past = usePastKeys(asked.q ? { q: asked.q, match } : undefined);
  const [offset, setOffset] = useState(0);
  const [top, setTop] = useState(0);
  const scroll = useRef(/** @type {HTMLDivElement | null} */ (null));
  const [loaded, setLoaded] = useState({ query: '', offset: 0 });
  rows.value;
  const queryText = JSON.stringify(query);

  useEffect(
    () => feed.subscribe({ query: { ...query, offset, limit: windowRows }, events: false, event_key: '' }),
    [queryText, offset],
  );
  useEffect(() => {
    if (!feed.awaitingSnapshot && feedState.value === 'open') setLoaded({ query: queryText, offset });
  }, [rows.value]);
  useEffect(() => {
    setOffset(0);
    if (scroll.current) scroll.current.scrollTop = 0;
  }, [queryText]);

  // The list shrinks only for another filter. Short locks would otherwise make the card below it jump all the time.
  useEffect(() => scroll.current?.style.setProperty('min-height', null), [queryText]);
  useEffect(() => {
    const box = scroll.current;
    if (box && loaded.query === queryText && feed.table.matched > 0)
      box.style.minHeight = `min(55vh, ${box.offsetHeight}px)`;
  }, [loaded]);

  const rowHeight = phone.matches ? 52 : 36;
  const { matched, total, seq } = feed.table;
  const list = feed.table.sorted(query);
  const first = loaded.query === queryText ? loaded.offset : 0;

  /** @param {Record<string, string>} change */
  const change = (change) => {
    const changed = Object.entries(change).map(([name, value]) => [name, value === defaults[name] ? '' : value]);
    changeParams(Object.fromEntries(changed));
  };
  /**
   * @param {string} by
   * @param {string} [order] after the first click
   * @returns {import('../parts/table.js').Sort}
   */
  const sortBy = (by, order = 'asc') => {
    if (by !== v.sort) return { onClick: () => change({ sort: by, order }) };
    return {
      order: v.order === 'desc' ? 'descending' : 'ascending',
      onClick: () => change({ order: v.order === 'asc' ? 'desc' : 'asc' }),
    };
  };
  const onScroll = () => {
    const at = Math.floor((scroll.current?.scrollTop ?? 0) / rowHeight);
    setTop(at);
    if (at < offset || at + renderedRows > offset + windowRows)
      setOffset(Math.max(0, Math.min(at - rowsBefore, matched - 1)));
  };
  useKeys({ ArrowDown: () => step(1), ArrowUp: () => step(-1) });

  const isUnused = past.polled.data !== null && past.keys.length === 0;
  const filtered = Boolean(v.q || v.held || v.cooling || v.contended || v.expiring || query.mine);
  const content = () => {
    const isLoading = seq === 0 || (loaded.query !== queryText && list.length === 0);
    if (isLoading) return html`<${Loading} />`;
    if (matched === 0) return html`<${NoKeys} filtered=${filtered} isUnused=${isUnused} />`;
    const from = Math.max(0, Math.min(top - 15, matched - renderedRows) - first);
    return keyTable(list.slice(from, from + renderedRows), { first: first + from, total: matched, rowHeight }, sortBy);
  };
  const shown = `${filtered ? `${count(matched)} of ` : ''}${counted(total, 'key')}`;
  const spelled = spelledAsIn(
    past.keys.map(({ key }) => key),
    v.q,
  );
  const showsPast = !pageRange().since && !query.mine && !v.q.includes(' '); // no key has a space
  return html`<${Title} title="Keys" />
    <div class="stack">
      ${showsPast && html`<${HoldsThen} q=${spelled} />`}
      <section class="card flush data">
        <header class="toolbar">
          <h2>Active now</h2>${filters(v, change)}
          <span class="count" role="status" aria-live="off">${seq > 0 && shown}</span>
        </header>
        <div class="scroll keys" ref=${scroll} onScroll=${onScroll} tabindex="0"
          role="region" aria-label="Keys">${content()}</div>
      </section>
      ${(v.q || !isUnused) && html`<${PastKeys} of=${past} />`}
    </div>`;
}

/** The holds of a range in the past. @param {{q: string}} props */
function HoldsThen({ q }) {
  const timeline = useTimeline({ match: patternFor(q || '*') }, pageRange());
  return html`<${TimelineList} of=${timeline} />`;
}

/** @param {{of: ReturnType<typeof usePastKeys>}} props */
function PastKeys({ of: { polled, keys } }) {
  const list = table({
    label: 'Recently used keys',
    rows: keys,
    rowKey: (k) => k.key,
    keyAttribute: 'data-past',
    empty: html`<p class="muted none">
      No known key matches. This list is case-sensitive, and the history forgets old holds.
    </p>`,
    columns: [
      {
        name: 'Key',
        kind: 'key',
        cell: ({ key, job, label }) => html`<div class="who">
          <${Key} of=${key} />${job && html`<a class="badge" href=${href('/job', { key })}>job</a>`}
          ${label && html`<${Name} of=${label} />`}
        </div>`,
      },
      { name: 'Last holder', kind: 'name', from: 'tablet', cell: (k) => html`<${Who} of=${k.last ?? {}} brief />` },
      { name: 'Held for', kind: 'num', from: 'desktop', cell: ({ last }) => (last ? duration(last.held_for_ms) : '–') },
      { name: 'Result', cell: ({ last }) => (last ? html`<${Result} of=${{ ...last, kind: last.end }} />` : '–') },
      { name: 'When', kind: 'num', cell: (k) => html`<${Time} at=${arrival(polled.at) - ageOf(k)} />` },
    ],
  });
  const hasMore = keys.length === pastRows;
  return html`<section class="card flush past-keys">
    <header><h2>Recently used</h2><span class="muted">${hasMore && 'Search for older keys'}</span></header>
    ${answered(polled, () => list)}
  </section>`;
}

/** @param {Record<string, string>} v @param {(change: Record<string, string>) => void} change */
function filters(v, change) {
  /** @param {string} name @param {string} text @param {string} [value] @param {string} [help] */
  const toggle = (name, text, value = '1', help) => {
    const on = v[name] === value;
    return html`<button type="button" class="chip" aria-pressed=${on ? 'true' : 'false'} title=${help}
      onClick=${() => change({ [name]: on ? '' : value })}>${text}</button>`;
  };
  return html`${toggle('held', 'Held')}
    ${toggle('contended', 'Contended')}
    ${toggle('cooling', 'Cooling down')}
    ${toggle('expiring', 'Expiring within 10 s', '10', 'Leaves out locks that are renewed in time')}`;
}

/**
 * @param {import('../feed-rows.js').Timed[]} shown
 * @param {import('../parts/table.js').Excerpt} excerpt
 * @param {(by: string, order?: string) => import('../parts/table.js').Sort} sortBy
 */
function keyTable(shown, excerpt, sortBy) {
  return table({
    label: 'Active keys',
    box: false,
    rows: shown,
    excerpt,
    rowKey: (r) => r.key,
    keyAttribute: 'data-key',
    columns: [
      {
        name: 'Key',
        kind: 'key',
        sort: sortBy('key'),
        cell: (r) => html`<${Key} of=${r.key} /><div class="narrow"><${KeyState} of=${r} /></div>`,
      },
      { name: 'Holder', kind: 'key', from: 'tablet', cell: (r) => html`<${KeyState} of=${r} />` },
      { name: 'Address', from: 'desktop', class: 'mono muted', cell: (r) => (!r.holders && r.address) || '–' },
      {
        name: 'Waiters',
        kind: 'num',
        sort: sortBy('waiters', 'desc'),
        cell: (r) => (r.waiters ? html`<b>${count(r.waiters)}</b>` : html`<span class="muted">0</span>`),
      },
      {
        name: 'Held for',
        kind: 'num',
        from: 'tablet',
        sort: sortBy('held_for', 'desc'),
        cell: (r) => (r.held ? html`<${Elapsed} from=${r.granted} />` : '–'),
      },
      {
        name: 'Expires in',
        kind: 'num',
        help: 'Each renewal restarts the countdown. It is highlighted after half of the lease.',
        sort: sortBy('expires_in'),
        cell: (r) => html`<${LeaseLeft} of=${r} />`,
      },
    ],
  });
}

/** @param {{filtered: boolean, isUnused: boolean}} props */
function NoKeys({ filtered, isUnused }) {
  if (isUnused && !filtered) return html`<${NoLocks} />`;
  const noMatch = onlyMine() ? 'No active key in your namespaces matches.' : 'No active key matches.';
  return html`<p class="muted none">${filtered ? noMatch : 'No key is held, awaited or cooling down.'}</p>`;
}
