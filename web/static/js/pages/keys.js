import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html, Title, Key, KeyState, Empty, Loading, TimeLeft, Elapsed } from '../ui.js';
import { count } from '../format.js';
import { feed, rows, currentPage, replaceParams, feedState } from '../state.js';
import { step, useKeys } from '../keyboard.js';
import { table } from '../parts/table.js';
import { Found } from '../search.js';
import { onlyMine } from '../team.js';

// Same width as in css/pages.css: on a phone, the holder is below its key.
const phone = matchMedia('(max-width: 760px)');
// How many rows to request, how many of them precede the visible ones, and how many to render.
const windowRows = 200;
const rowsBefore = 70;
const renderedRows = 90;

/** @type {Record<string, string>} */
const defaults = {
  q: '',
  match: 'substring',
  held: '',
  cooling: '',
  contended: '',
  expiring: '',
  sort: 'key',
  order: 'asc',
};

/** @returns {Record<string, string>} */
function view() {
  const { query } = currentPage();
  return Object.fromEntries(Object.entries(defaults).map(([name, value]) => [name, query.get(name) ?? value]));
}

/** @param {Record<string, string>} v @returns {import('../feed-rows.js').Query} */
function queryOf(v) {
  return {
    q: v.q,
    match: v.match,
    held: v.held === '1',
    contended: v.contended === '1',
    expiring_ms: Number(v.expiring || 0) * 1000,
    sort: v.sort,
    order: v.order,
    ...(v.cooling === '1' && { cooling: true }),
    ...(onlyMine() && { mine: true }),
  };
}

export function Keys() {
  const v = view();
  const query = queryOf(v);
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

  const rowHeight = phone.matches ? 52 : 32;
  const { matched, total, seq } = feed.table;
  const list = feed.table.sorted(query);
  const first = loaded.query === queryText ? loaded.offset : 0;

  /** @param {Record<string, string>} change */
  const change = (change) => {
    const changed = Object.entries({ ...v, ...change }).filter(([name, value]) => value !== defaults[name]);
    replaceParams('/keys', Object.fromEntries(changed));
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

  const filtered = Boolean(v.q || v.held || v.cooling || v.contended || v.expiring || query.mine);
  const content = () => {
    const isLoading = seq === 0 || (loaded.query !== queryText && list.length === 0);
    if (isLoading) return html`<${Loading} />`;
    if (matched === 0) return html`<${NoKeys} filtered=${filtered} />`;
    const from = Math.max(0, Math.min(top - 15, matched - renderedRows) - first);
    return keyTable(list.slice(from, from + renderedRows), { first: first + from, total: matched, rowHeight }, sortBy);
  };
  const counted = filtered ? `${count(matched)} of ${count(total)} keys` : `${count(total)} active keys`;
  return html`<${Title} title="Keys" question="Keys that are held, cooling down or waited for" />
    <div class="toolbar" role="search">
      ${filters(v, change)}
      <span class="count" role="status" aria-live="off">${seq > 0 && counted}</span>
    </div>
    <div class="card flush data fill ${v.q && matched < 10 ? 'few' : ''}">
      <div class="scroll keys" ref=${scroll} onScroll=${onScroll} tabindex="0" role="region" aria-label="Keys">${content()}</div>
    </div>
    ${v.q && html`<${Found} q=${v.q} match=${v.match} />`}
    <p class="muted wide" style=${{ marginTop: '8px' }}>
      <kbd>/</kbd> search <kbd>j</kbd> <kbd>k</kbd> move <kbd>Enter</kbd> open <kbd>?</kbd> help
    </p>`;
}

/** @param {Record<string, string>} v @param {(change: Record<string, string>) => void} change */
function filters(v, change) {
  const setting = (/** @type {string} */ name) => (/** @type {Typed} */ e) => change({ [name]: e.currentTarget.value });
  /** @param {string} name @param {string} text @param {string} [value] @param {string} [help] */
  const toggle = (name, text, value = '1', help) => {
    const on = v[name] === value;
    return html`<button type="button" aria-pressed=${on ? 'true' : 'false'} title=${help}
      onClick=${() => change({ [name]: on ? '' : value })}>${text}</button>`;
  };
  return html`<input type="search" aria-label="Search keys, clients and trace IDs" placeholder="Key, client or trace ID   /"
      value=${v.q} maxlength="128" spellcheck=${false} onInput=${setting('q')} />
    <select class="wide" aria-label="Match" value=${v.match} onChange=${setting('match')}>
      <option value="substring">contains</option>
      <option value="prefix">starts with</option>
      <option value="glob">pattern (* and ?)</option>
    </select>
    ${toggle('held', 'Held')}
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
      { name: 'Holder', kind: 'name', from: 'tablet', cell: (r) => html`<${KeyState} of=${r} />` },
      { name: 'Address', from: 'desktop', class: 'mono', cell: (r) => (!r.holders && r.address) || '–' },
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
        cell: (r) => html`<${TimeLeft} of=${r} />`,
      },
    ],
  });
}

/** @param {{filtered: boolean}} props */
function NoKeys({ filtered }) {
  if (filtered) {
    return html`<${Empty} title=${onlyMine() ? 'No active key in your namespaces matches' : 'No active key matches'} />`;
  }
  return html`<${Empty} title="No active keys">
    <p>To acquire a lock, run this in the directory that contains the program:</p>
    <code class="command">./ticketing run nightly-report -- sleep 30</code>
  </${Empty}>`;
}
