// The words and links of the Requests page.
import { useRef, useState } from '../../vendor/hooks.mjs';
import { html, ClientLink, Key, Name } from '../ui.js';
import { count, moment, span } from '../format.js';
import { currentPage, href } from '../state.js';

export { percent, span } from '../format.js';

/** This many rows over a limit aren't worth a button. */
const spareRows = 2;

/** Formats a number with its noun. @param {number} n @param {string} noun */
export function counted(n, noun) {
  return `${count(n)} ${noun}${n === 1 ? '' : 's'}`;
}

/** @param {number} ms Unix milliseconds */
export const time = (ms) => moment(new Date(ms), new Date());

/** @param {{from: number, to: number}} range */
export const period = ({ from, to }) => `${time(from)} to ${time(to)}`;

/** @param {Api.RequestFigures['commit']} commit */
export function commitText({ p50_ms: typical, p99_ms: p99, max_ms: longest }) {
  return `Committing a grant typically took ${span(typical)} (p99 ${span(p99)}, longest ${span(longest)}).`;
}

/** Whether a pattern is a single key. @param {string} pattern */
export const isOneKey = (pattern) => !pattern.includes('*');

/** Links within this page. It keeps "key", which lifts the team's filter. @param {Record<string, string>} query */
export function linkTo(query) {
  return href('/requests', { ...query, key: currentPage().query.get('key') ?? '' });
}

/** Shows what stands in the place of a name. @param {string} text @param {string} [help] */
export function special(text, help = 'These are combined, because they are too small or too many to list') {
  return html`<i class="muted" title=${help}>${text}</i>`;
}

/**
 * Links a key or a job to its own page, and a pattern to its requests, unless those are already shown.
 * @param {{pattern: string, namespace: string, job?: boolean}} row @param {string} [program] stays selected
 */
export function patternLink({ pattern, namespace, job }, program = '') {
  if (!pattern) return special(namespace ? `Other keys in ${namespace}` : 'Other keys');
  const name = html`<${Key} of=${pattern} link=${false} />`;
  if (job || isOneKey(pattern)) return html`<a href=${href(job ? '/job' : '/key', { key: pattern })}>${name}</a>`;

  const { path, query } = currentPage();
  const isShown = path === '/requests' && query.get('pattern') === pattern && (query.get('program') ?? '') === program;
  return isShown ? name : html`<a href=${linkTo({ pattern, program })}>${name}</a>`;
}

/** @param {string} name */
export function programName(name) {
  return name ? html`<${Name} of=${name} whole />` : special('Other programs');
}

/** @param {string} client */
export function clientLink(client) {
  return html`<${ClientLink} of=${{ client }}><${Name} of=${client} /><//>`;
}

/**
 * Returns the first rows of a list, and a card's footer that shows the rest.
 * @template Row
 * @param {Row[]} all
 * @param {number} limit
 * @returns {[Row[], Content]}
 */
export function useFirst(all, limit) {
  const [showsAll, setShowsAll] = useState(false);
  const most = useRef(limit); // rows that were shown stay, because one of them may have the focus
  most.current = Math.max(most.current, limit);
  if (showsAll || all.length <= most.current + spareRows) return [all, null];
  const showAll = () => setShowsAll(true);
  const button = html`<button type="button" class="small" onClick=${showAll}>Show all ${count(all.length)}</button>`;
  return [all.slice(0, most.current), html`<footer>${button}</footer>`];
}
