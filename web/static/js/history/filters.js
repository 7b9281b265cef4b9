// The filters of History. The address holds them, so a link shows the same entries.
import { html, Key } from '../ui.js';
import { count } from '../format.js';
import { currentPage, replaceParams } from '../state.js';
import { useApi } from '../parts/data.js';
import { chosenTeam } from '../team.js';
import { topics } from './words.js';

/** @typedef {{kind: string, key: string, prefix: string, q: string}} Filters */

/** @returns {Filters} */
export function pageFilters() {
  const { query } = currentPage();
  const [kind, key, prefix, q] = ['kind', 'key', 'prefix', 'q'].map((name) => query.get(name) ?? '');
  return { kind, key, prefix, q };
}

/** Changes some parameters of the page. An empty one is removed. @param {Record<string, string>} params */
export function change(params) {
  const { path, query } = currentPage();
  replaceParams(path, { ...Object.fromEntries(query), ...params });
}

/** @param {{of: Filters}} props */
export function Search({ of: { q, key, prefix } }) {
  const namespaces = useApi('/namespaces', {}, 0).data?.namespaces.map((namespace) => namespace.prefix) ?? [];
  const prefixes = [...new Set([...namespaces, prefix])].filter(Boolean);
  /** @param {string} name */
  const edit = (name) => (/** @type {Typed} */ event) => change({ [name]: event.currentTarget.value });

  const choice = html`<select aria-label="Namespace" value=${prefix} onChange=${edit('prefix')}>
    <option value="">${chosenTeam() && !q && !key ? 'My namespaces' : 'All namespaces'}</option>
    ${prefixes.map((name) => html`<option value=${name}>${name}</option>`)}
  </select>`;
  const onlyKey = html`<button type="button" class="only-key" aria-pressed="true" title="Show all keys"
    onClick=${() => change({ key: '' })}><${Key} of=${key} link=${false} />✕</button>`;
  return html`<input type="search" aria-label="Search the history" placeholder="Key, client, reason or trace ID" value=${q}
      maxlength="128" spellcheck=${false} onInput=${edit('q')} />
    ${prefixes.length > 0 && choice}${key && onlyKey}`;
}

/** One button for each topic that has entries. @param {{kind: string, counts: Record<string, number>}} props */
export function Topics({ kind, counts }) {
  const chosen = kind.split(',').filter(Boolean);
  /** @param {string} name */
  const toggle = (name) => {
    const next = chosen.includes(name) ? chosen.filter((other) => other !== name) : [...chosen, name];
    change({ kind: next.join(',') });
  };
  const buttons = Object.entries(topics)
    .filter(([name]) => counts[name] || chosen.includes(name))
    .map(
      ([name, { label, tone }]) => html`<button type="button" data-topic=${name} aria-pressed=${chosen.includes(name)}
        onClick=${() => toggle(name)}><i class=${tone}></i>${label} <b>${count(counts[name] ?? 0)}</b></button>`,
    );
  return buttons.length > 0 && html`<div class="topics" role="group" aria-label="Kinds of events">${buttons}</div>`;
}
