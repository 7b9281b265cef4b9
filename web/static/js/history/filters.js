// The filters of History. The address holds them, so a link shows the same entries.
import { html, Empty, Key } from '../ui.js';
import { count } from '../format.js';
import { kindName } from '../outcome.js';
import { changeParams, currentPage, hasRole } from '../state.js';
import { useApi } from '../parts/data.js';
import { chosenTeam, managesKey, onlyMine } from '../team.js';
import { topics } from './words.js';

/** @typedef {{kind: string, key: string, prefix: string, q: string}} Filters */

/** The kinds of entries that the history doesn't store. Each excludes all others, or an event would be listed twice. */
const unstored = {
  trace: { label: 'Traces', help: 'The traced acquires that the leader has in memory' },
  live: { label: 'Every event', help: 'Also ordinary grants and releases, from now on' },
};

/** The parameters that only those kinds have. */
const noRefinement = { result: '', slowest: '', renewals: '' };

/** @returns {Filters} */
export function pageFilters() {
  const { query } = currentPage();
  const [kind, key, prefix, q] = ['kind', 'key', 'prefix', 'q'].map((name) => query.get(name) ?? '');
  return { kind, key, prefix, q };
}

/**
 * Applies the page's filters to an entry that the server has not filtered.
 * @param {string} key
 * @param {(string | undefined)[]} texts what the search looks at, beside the key
 */
export function passesFilters(key, texts) {
  const filters = pageFilters();
  const hasKey = (!filters.key || key === filters.key) && key.startsWith(filters.prefix);
  const isForeign = onlyMine() && key !== '' && !managesKey(key);
  const q = filters.q.trim().toLowerCase();
  return hasKey && !isForeign && [key, ...texts].some((text) => text?.toLowerCase().includes(q));
}

/** @param {string} name */
const edit = (name) => (/** @type {Typed} */ event) => changeParams({ [name]: event.currentTarget.value });

/** @param {{of: Filters}} props */
export function Search({ of: { q, key, prefix } }) {
  const namespaces = useApi('/namespaces', {}, 0).data?.namespaces.map((namespace) => namespace.prefix) ?? [];
  const prefixes = [...new Set([...namespaces, prefix])].filter(Boolean);
  const choice = html`<select aria-label="Namespace" value=${prefix} onChange=${edit('prefix')}>
    <option value="">${chosenTeam() && !q && !key ? 'My namespaces' : 'All namespaces'}</option>
    ${prefixes.map((name) => html`<option value=${name}>${name}</option>`)}
  </select>`;
  const onlyKey = html`<button type="button" class="only-key" aria-pressed="true" title="Show all keys"
    onClick=${() => changeParams({ key: '' })}><${Key} of=${key} link=${false} />✕</button>`;
  return html`<input type="search" aria-label="Search the history" placeholder="Key, client, reason or trace ID" value=${q}
      maxlength="128" spellcheck=${false} onInput=${edit('q')} />
    ${prefixes.length > 0 && choice}${key && onlyKey}`;
}

/** One button for each kind that has entries. @param {{kind: string, counts: Record<string, number>}} props */
export function Topics({ kind, counts }) {
  const chosen = kind in unstored ? [] : kind.split(',').filter(Boolean);
  /** @param {string} name */
  const toggle = (name) => {
    const next = chosen.includes(name) ? chosen.filter((other) => other !== name) : [...chosen, name];
    changeParams({ ...noRefinement, kind: next.join(',') });
  };
  // An operator can always look at the actions, because their list says which audit logs it covers.
  const isOffered = (/** @type {string} */ name) =>
    counts[name] > 0 || chosen.includes(name) || (name === 'action' && hasRole('operator'));
  const stored = Object.entries(topics)
    .filter(([name]) => isOffered(name))
    .map(([name, { label, tone }]) => {
      const number = counts[name] > 0 && html`<b>${count(counts[name])}</b>`;
      return html`<button type="button" key=${name} data-topic=${name} aria-pressed=${chosen.includes(name)}
        onClick=${() => toggle(name)}><i class=${tone}></i>${label} ${number}</button>`;
    });
  const others = Object.entries(unstored).map(([name, { label, help }]) => {
    const present = name === 'live' && { from: '', to: '', at: '', live: '' };
    const choose = () => changeParams({ ...noRefinement, ...present, kind: kind === name ? '' : name });
    return html`<button type="button" key=${name} class="unstored" data-topic=${name} aria-pressed=${kind === name} title=${help}
      onClick=${choose}>${label}</button>`;
  });
  return html`<div class="topics" role="group" aria-label="Kinds of events">${[...stored, ...others]}</div>`;
}

/** Chooses one result of the traces, or of the events from the feed. @param {{of: string[], value: string}} props */
export function ResultChoice({ of: results, value }) {
  return html`<select aria-label="Result" value=${value} onChange=${edit('result')}>
    <option value="">All results</option>
    ${results.map((result) => html`<option value=${result}>${kindName(result)}</option>`)}
  </select>`;
}

/** A list without entries. @param {{title: string, children?: Content}} props title: if no filter is to blame */
export function NoEntries({ title, children }) {
  const { kind, ...others } = pageFilters();
  const topic = kind in unstored ? '' : kind;
  const filtered = [topic, currentPage().query.get('result'), ...Object.values(others)].some(Boolean);
  const clear = () => changeParams({ ...noRefinement, kind: topic ? '' : kind, key: '', prefix: '', q: '' });
  return html`<${Empty} title=${filtered ? 'No known event matches' : title}>
    ${children}${filtered && html`<button type="button" onClick=${clear}>Clear the filters</button>`}
  <//>`;
}
