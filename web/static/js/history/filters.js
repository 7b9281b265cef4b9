// The filters of History and Traces. The address holds them, so a link shows the same entries.
import { html, Empty, Key } from '../ui.js';
import { count } from '../format.js';
import { kindName } from '../events.js';
import { changeParams, currentPage, hasRole, href } from '../state.js';
import { useApi } from '../parts/data.js';
import { matches } from '../parts/match.js';
import { chosenTeam, managesKey, onlyMine } from '../team.js';
import { topics } from './entry.js';

/** @typedef {{kind: string, key: string, prefix: string, q: string}} Filters */

/** The kind for the events of the feed. It excludes all stored kinds, or an event would be listed twice. */
const live = 'live';

/** The parameters that only the feed's events and the traces have. */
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
  return hasKey && !isForeign && matches(filters.q, key, ...texts);
}

/** @param {string} name */
const edit = (name) => (/** @type {Typed} */ event) => changeParams({ [name]: event.currentTarget.value });

/** The choice of a namespace, and the key that a link has chosen. @param {{of: Filters}} props */
export function Scope({ of: { q, key, prefix } }) {
  const namespaces = useApi('/namespaces', {}, 0).data?.namespaces.map((namespace) => namespace.prefix) ?? [];
  const prefixes = [...new Set([...namespaces, prefix])].filter(Boolean);
  const choice = html`<select aria-label="Namespace" value=${prefix} onChange=${edit('prefix')}>
    <option value="">${chosenTeam() && !q && !key ? 'My namespaces' : 'All namespaces'}</option>
    ${prefixes.map((name) => html`<option value=${name}>${name}</option>`)}
  </select>`;
  const onlyKey = html`<button type="button" class="only-key" aria-pressed="true" title="Show all keys"
    onClick=${() => changeParams({ key: '' })}><${Key} of=${key} link=${false} />✕</button>`;
  return html`${prefixes.length > 0 && choice}${key && onlyKey}`;
}

/** @param {{following: boolean, onClick: () => void}} props */
export function Follow({ following, onClick }) {
  return html`<button type="button" class="follow" aria-keyshortcuts="p" onClick=${onClick}>
    ${following ? 'Pause' : 'Resume'}
  </button>`;
}

/** How many keys a search of the history offers. */
const offeredKeys = 5;

/** Links to the keys that contain a searched text, because only their pages list ordinary holds. @param {{q: string}} props */
export function KeyLinks({ q }) {
  const text = q.trim();
  const { data } = useApi('/search', text.length >= 3 ? { q: text, limit: offeredKeys } : null, 0);
  if (!data?.matched) return null;
  return html`<p class="history-keys">
    <span class="muted">See every hold of</span>${data.keys.map(({ key }) => html`<${Key} of=${key} whole />`)}
    ${data.matched > offeredKeys && html`<a href=${href('/keys', { q: text })}>more keys</a>`}
  </p>`;
}

/** One button for each kind that has entries. @param {{kind: string, counts: Record<string, number>}} props */
export function Topics({ kind, counts }) {
  const chosen = kind.split(',').filter(Boolean);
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
  return html`<div class="topics" role="group" aria-label="Kinds of events">${stored}</div>`;
}

/** Switches between the stored events and those of the feed. @param {{isStored: boolean}} props */
export function Views({ isStored }) {
  const params = { ...Object.fromEntries(currentPage().query), ...noRefinement };
  const present = { from: '', to: '', at: '', incident: '', live: '' };
  return html`<nav class="views history-views" aria-label="Views">
    <a href=${href('/history', { ...params, kind: '' })} aria-current=${isStored}>Unusual events</a>
    <a href=${href('/history', { ...params, ...present, kind: live })} aria-current=${!isStored}>All new events</a>
  </nav>`;
}

/** Chooses one result of the traces, or of the events from the feed. @param {{of: string[], value: string}} props */
export function ResultChoice({ of: results, value }) {
  return html`<select aria-label="Result" value=${value} onChange=${edit('result')}>
    <option value="">All results</option>
    ${results.map((result) => html`<option value=${result}>${kindName(result)}</option>`)}
  </select>`;
}

/** A list without entries. @param {{title: string, noun?: string, children?: Content}} props title: if no filter is to blame */
export function NoEntries({ title, noun = 'event', children }) {
  const { kind, ...others } = pageFilters();
  const topic = kind === live ? '' : kind;
  const filtered = [topic, currentPage().query.get('result'), ...Object.values(others)].some(Boolean);
  const clear = () => changeParams({ ...noRefinement, kind: topic ? '' : kind, key: '', prefix: '', q: '' });
  return html`<${Empty} title=${filtered ? `No known ${noun} matches` : title}>
    ${children}${filtered && html`<button type="button" onClick=${clear}>Clear the filters</button>`}
  <//>`;
}
