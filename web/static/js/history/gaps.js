// Says what a list doesn't show, so that it never looks as if nothing had happened.
import { html } from '../ui.js';
import { count } from '../format.js';
import { Time } from '../parts/time.js';

/** A hatched line in a list. @param {{children: Content}} props */
export function Gap({ children }) {
  return html`<div class="gap"><p>${children}</p></div>`;
}

/** @param {{count?: number, scope?: string}} props scope: what the count covers, if that is more than the list */
export function Omitted({ count: omitted = 0, scope = '' }) {
  if (omitted === 0) return null;
  const events = omitted === 1 ? `event${scope} was` : `events${scope} were`;
  return html`<${Gap}>${count(omitted)} more ${events} not recorded, because too many came at once.<//>`;
}

/** How many gaps a list names one by one. */
const namedGaps = 3;

/**
 * The times for which a list may lack entries, the newest first.
 * @param {{of?: Api.HistoryGap[], from: number, what: string}} props from: the start of the list's range
 */
export function Gaps({ of: gaps = [], from, what }) {
  if (gaps.length === 0) return null;
  const named = gaps.slice(-namedGaps).reverse();
  const times = named.map((gap, i) => {
    const end = html`<${Time} at=${1000 * Math.ceil(gap.to_ms / 1000)} />`;
    const span = gap.from_ms <= from ? html`before ${end}` : html`from <${Time} at=${gap.from_ms} /> to ${end}`;
    return html`${i > 0 && ', '}${span}`;
  });
  const others = gaps.length - named.length;
  const earlier = others > 0 && `, and in ${count(others)} earlier ${others === 1 ? 'gap' : 'gaps'}`;
  return html`<${Gap}>${what} may be missing ${times}${earlier}.<//>`;
}

/** @param {{onClick: () => void}} props */
export function Older({ onClick }) {
  const button = html`<button type="button" class="small" onClick=${onClick}>Show older</button>`;
  return html`<${Gap}>Older entries are not loaded. ${button}<//>`;
}

/**
 * The end of a list: more pages, or the time before which the server knows too little. Times are Unix milliseconds.
 * @param {{paged: {next: string, showOlder: () => void}, from: number, known: number, failuresKnown: number}} props
 */
export function ListEnd({ paged, from, known, failuresKnown }) {
  if (paged.next) return html`<${Older} onClick=${paged.showOlder} />`;
  const lacksWaits = known > Math.max(from, failuresKnown);
  return html`
    ${lacksWaits && html`<${Gap}>There is no record of long waits and rejections before <${Time} at=${known} />.<//>`}
    ${failuresKnown > from && html`<${Gap}>There is no record of what happened before <${Time} at=${failuresKnown} />.<//>`}`;
}
