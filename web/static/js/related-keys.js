// The other keys with the same ID. Two programs that spell a key differently don't exclude each other.
import { html, Key } from './ui.js';
import { currentPage, href, outage } from './state.js';
import { useApi } from './parts/data.js';
import { Time } from './parts/time.js';

/** How many results are requested, and how many keys are named. */
const mostResults = 20;
const namedKeys = 5;

/** Returns a key's longest word with a digit. A year or a very short word would match by chance. @param {string} key */
function idOf(key) {
  const ids = key.match(/[a-z\d]{4,}/gi)?.filter((word) => /\d/.test(word) && !/^(19|20)\d\d$/.test(word)) ?? [];
  return ids.toSorted((a, b) => b.length - a.length).at(0);
}

/** Uses the text of the search that led to the page, or else the key's ID. @param {{of: string}} props */
export function RelatedKeys({ of: key }) {
  const q = currentPage().query.get('found') ?? idOf(key);
  const { data } = useApi('/search', q && !outage.value ? { q, limit: mostResults } : null, 0);
  const others = data?.results?.filter(({ kind, name }) => kind === 'key' && name !== key) ?? [];
  if (!q || others.length === 0) return null;

  const links = others.slice(0, namedKeys).map(
    ({ name, live, at_ms: used }) => html`<span>
      <a href=${href('/key', { key: name, found: q })}><${Key} of=${name} link=${false} whole /></a>${' '}
      <small class="muted">${live ? 'in use now' : used && html`last used at <${Time} at=${used} />`}</small>
    </span>`,
  );
  return html`<p class="card related-keys">
    <b>Other keys with <${Key} of=${q} link=${false} whole /></b>${links}
    ${others.length > namedKeys && html`<a href=${href('/keys', { q })}>Show more</a>`}
  </p>`;
}
