import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html, Title, Key, KeyState, Empty, Loading, Sortable, TimeLeft, Elapsed } from '../ui.js';
import { count } from '../format.js';
import { feed, rows, currentPage, replaceParams, feedState } from '../state.js';
import { step, useKeys } from '../keyboard.js';
import { Found } from '../search.js';
import { onlyMine } from '../team.js';

// Same width as in css/pages.css: on a phone, the holder is below its key.
const phone = matchMedia('(max-width: 760px)');
// How many rows to request, how many of them precede the visible ones, and how many to render.
const windowRows = 200;
const rowsBefore = 70;
const renderedRows = 90;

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
  const table = feed.table;
  const list = table.sorted(query);
  const first = loaded.query === queryText ? loaded.offset : 0;
  const matched = table.matched;

  /** @param {Record<string, string>} change */
  const change = (change) => {
    const next = { ...v, ...change };
    replaceParams(
      '/keys',
      Object.fromEntries(
        Object.entries(next).map(([n, value]) => [n, value === /** @type {any} */ (defaults)[n] ? '' : value]),
      ),
    );
  };
  /** @param {string} by */
  const sort = (by) =>
    change(
      by === v.sort
        ? { order: v.order === 'asc' ? 'desc' : 'asc' }
        : { sort: by, order: by === 'waiters' || by === 'held_for' ? 'desc' : 'asc' },
    );
  const onScroll = () => {
    const at = Math.floor((scroll.current?.scrollTop ?? 0) / rowHeight);
    setTop(at);
    if (at < offset || at + renderedRows > offset + windowRows)
      setOffset(Math.max(0, Math.min(at - rowsBefore, matched - 1)));
  };
  useKeys({ ArrowDown: () => step(1), ArrowUp: () => step(-1) });

  const from = Math.max(0, Math.min(top - 15, matched - renderedRows) - first);
  const shown = list.slice(from, from + renderedRows);
  const above = (first + from) * rowHeight;
  const below = Math.max(0, (matched - first - from - shown.length) * rowHeight);
  const filtered = v.q || v.held || v.cooling || v.contended || v.expiring || query.mine;
  /** @param {string} name @param {string} text @param {string} [value] */
  const toggle = (
    name,
    text,
    value = '1',
  ) => html`<button type="button" aria-pressed=${v[name] === value ? 'true' : 'false'}
    onClick=${() => change({ [name]: v[name] === value ? '' : value })}>${text}</button>`;

  return html`<${Title} title="Keys" question="Keys that are held, cooling down or waited for"/>
    <div class="toolbar" role="search">
      <input type="search" aria-label="Search keys, clients and trace IDs" placeholder="Key, client or trace ID   /" value=${v.q} maxlength="128" spellcheck=${false}
        onInput=${(/** @type {InputEvent} */ e) => change({ q: /** @type {HTMLInputElement} */ (e.target).value })}/>
      <select class="wide" aria-label="Match" value=${v.match} onChange=${(/** @type {Event} */ e) => change({ match: /** @type {HTMLSelectElement} */ (e.target).value })}>
        <option value="substring">contains</option><option value="prefix">starts with</option><option value="glob">pattern (* and ?)</option></select>
      ${toggle('held', 'Held')}${toggle('contended', 'Contended')}${toggle('cooling', 'Cooling down')}${toggle('expiring', 'Expiring within 10 s', '10')}
      <span class="count" role="status" aria-live="off">${table.seq === 0 ? '' : filtered ? `${count(matched)} of ${count(table.total)} keys` : `${count(table.total)} active keys`}</span>
    </div>
    <div class="card flush data fill ${v.q && matched < 10 ? 'few' : ''}">
      <div class="scroll keys-scroll" ref=${scroll} onScroll=${onScroll} tabindex="0" role="region" aria-label="Keys">
        ${
          table.seq === 0 || (loaded.query !== queryText && list.length === 0)
            ? html`<${Loading}/>`
            : matched === 0
              ? html`<${NoKeys} filtered=${filtered}/>`
              : html`
        <table class="keys" aria-rowcount=${matched + 1}>
          <thead><tr>
            <${Sortable} name="Key" by="key" sort=${v.sort} order=${v.order} onSort=${sort}/>
            <th scope="col" class="wide">Holder</th><th scope="col" class="wider">Address</th>
            <${Sortable} name="Waiters" by="waiters" sort=${v.sort} order=${v.order} onSort=${sort} class="num"/>
            <${Sortable} name="Held for" by="held_for" sort=${v.sort} order=${v.order} onSort=${sort} class="num wide"/>
            <${Sortable} name="Expires in" by="expires_in" sort=${v.sort} order=${v.order} onSort=${sort} class="num" title="Locks that are renewed in time show “renewed” instead of a countdown"/>
          </tr></thead>
          <tbody>
            <tr class="spacer" aria-hidden="true"><td colspan="6" style=${{ height: `${above}px` }}></td></tr>
            ${shown.map(
              (r, i) => html`<tr class="row" key=${r.key} data-key=${r.key} aria-rowindex=${first + from + i + 2}>
              <td class="of-key"><${Key} of=${r.key}/><div class="narrow"><${KeyState} of=${r}/></div></td>
              <td class="wide of-name"><${KeyState} of=${r}/></td><td class="mono wider">${(!r.holders && r.address) || '–'}</td>
              <td class="num">${r.waiters ? html`<b>${count(r.waiters)}</b>` : html`<span class="muted">0</span>`}</td>
              <td class="num wide">${r.held ? html`<${Elapsed} from=${r.granted}/>` : '–'}</td>
              <td class="num"><${TimeLeft} of=${r}/></td></tr>`,
            )}
            <tr class="spacer" aria-hidden="true"><td colspan="6" style=${{ height: `${below}px` }}></td></tr>
          </tbody></table>`
        }
      </div>
    </div>
    ${v.q && html`<${Found} q=${v.q} match=${v.match}/>`}
    <p class="muted wide" style=${{ marginTop: '8px' }}><kbd>/</kbd> search <kbd>j</kbd> <kbd>k</kbd> move <kbd>Enter</kbd> open <kbd>?</kbd> help</p>`;
}

/** @param {{filtered: any}} props */
function NoKeys({ filtered }) {
  return filtered
    ? html`<${Empty} title=${onlyMine() ? 'No active key in your namespaces matches' : 'No active key matches'}/>`
    : html`<${Empty} title="No active keys"><p>To acquire a lock, run this in the directory of the program:</p><code class="command">./ticketing run nightly-report -- sleep 30</code></${Empty}>`;
}
