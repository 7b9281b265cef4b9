// The words and links of the Contention page.
import { useState } from '../../vendor/hooks.mjs';
import { html, ClientLink, Key, Name } from '../ui.js';
import { count, duration, fine, moment } from '../format.js';
import { currentPage, href } from '../state.js';

/** Formats a part of a whole. @param {number} part from 0 to 1 */
export function percent(part) {
  if (part > 0 && part < 0.005) return '<1\u00a0%';
  return `${Math.round(100 * part)}\u00a0%`;
}

/** Formats a duration that can be very short. @param {number} ms */
export function span(ms) {
  if (ms === 0 || ms >= 10) return duration(ms);
  return ms < 1 ? fine(ms) : `${ms.toFixed(1)} ms`;
}

/** Formats a number with its noun. @param {number} n @param {string} noun */
export function counted(n, noun) {
  return `${count(n)} ${noun}${n === 1 ? '' : 's'}`;
}

/** @param {number} ms Unix milliseconds */
export const time = (ms) => moment(new Date(ms), new Date());

/** @param {{from: number, to: number}} range */
export const period = ({ from, to }) => `${time(from)} to ${time(to)}`;

/** Links within this page. It keeps "key", which lifts the team's filter. @param {Record<string, string>} query */
export function linkTo(query) {
  return href('/contention', { ...query, key: currentPage().query.get('key') ?? '' });
}

/** Shows what stands in the place of a name. @param {string} text @param {string} [help] */
export function special(text, help = 'These are combined, because they are too small or too many to list') {
  return html`<i class="muted" title=${help}>${text}</i>`;
}

/** @param {{pattern: string, namespace: string}} row */
export function patternLink({ pattern, namespace }) {
  if (!pattern) return special(namespace ? `Other keys in ${namespace}` : 'Other keys');
  return html`<a href=${linkTo({ pattern })}><${Key} of=${pattern} link=${false} /></a>`;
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
  if (showsAll || all.length <= limit) return [all, null];
  const showAll = () => setShowsAll(true);
  const button = html`<button type="button" class="small" onClick=${showAll}>Show all ${count(all.length)}</button>`;
  return [all.slice(0, limit), html`<footer>${button}</footer>`];
}
