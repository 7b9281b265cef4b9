// The lines that divide a program's holds by client and by key.
import { html, ClientLink, Key, Name } from '../ui.js';
import { count, duration } from '../format.js';
import { counted } from '../contention/text.js';
import { gapOf, lengthOf, spanText, timesOf } from './times.js';

/** @typedef {import('./card.js').Line} Line */

/** How many clients and keys a row shows at first. With more keys than that, it shows only a few. */
const firstLines = 12;
const firstOfManyKeys = 3;

/** Shorter waits aren't mentioned, in ms. */
const leastWait = 1000;

/**
 * Returns the clients or keys that were held for the longest time.
 * @template {Api.HoldClient | Api.HoldKey} Part
 * @param {Part[]} parts @param {number} limit
 */
function firstParts(parts, limit) {
  return parts.toSorted((a, b) => b.held_ms - a.held_ms).slice(0, limit);
}

/** @param {Api.HoldClient | Api.HoldKey} part @param {Api.Holds} summary */
function figuresOf(part, summary) {
  const { holds, held_ms: held, longest_wait: wait, most_in_a_row: inARow } = part;
  const length = `${holds.count > 1 ? 'averaging' : 'of'} ${duration(held / holds.count)}`;
  const waited = `${wait.standby ? 'Waited to take over for' : 'Longest wait'} ${duration(lengthOf(wait))}`;
  const facts = html`${counted(holds.count, 'hold')} ${length}
    ${inARow && html`<div class="detail"><b>up to ${count(inARow)} in a row</b></div>`}
    ${lengthOf(wait) >= leastWait && html`<div class="muted detail">${waited}, ${spanText(wait, summary)}</div>`}`;
  return { facts, seen: holds, times: timesOf(part, summary), gap: gapOf(part, summary), tone: 'plain' };
}

/**
 * Returns a heading and its lines. The heading says how many are left out.
 * @param {string} title @param {Line[]} lines @param {number} total @param {false | (() => void)} onMore
 * @returns {Line[]}
 */
function group(title, lines, total, onMore) {
  if (lines.length === 0) return [];
  const part = lines.length < total && `, ${count(lines.length)} shown`;
  const more = onMore && html` <button type="button" class="small" onClick=${onMore}>Show more</button>`;
  return [{ subject: html`<span class="muted detail">${title}${part}${more}</span>`, tone: 'heading' }, ...lines];
}

/** A shortened name would lack the part that tells a pod's version. @param {string} client */
const wholeName = (client) => html`<${ClientLink} of=${{ client }}><${Name} of=${client} whole /><//>`;

/**
 * Lists the clients in the order of their first holds, so that old pods stand above new ones.
 * @param {Api.HoldRow} row @param {Api.Holds} summary @param {false | (() => void)} onMore false shows all
 */
export function clientLines({ by_client: all, holds }, summary, onMore) {
  if (holds.clients < 2) return [];
  const shown = firstParts(all, onMore ? firstLines : all.length);
  const lines = shown
    .toSorted((a, b) => a.holds.from_ms - b.holds.from_ms)
    .map((client) => ({ ...figuresOf(client, summary), subject: wholeName(client.holds.client) }));
  return group(counted(holds.clients, 'client'), lines, holds.clients, shown.length < all.length && onMore);
}

/** @param {Api.HoldRow} row @param {Api.Holds} summary @param {false | (() => void)} onMore false shows all */
export function keyLines({ by_key: all, keys, more_keys: hasMore, pattern }, summary, onMore) {
  if (all.every(({ holds }) => holds.key === pattern)) return [];
  const limit = keys > firstLines ? firstOfManyKeys : firstLines;
  const shown = firstParts(all, onMore ? limit : all.length);
  const lines = shown.map((key) => ({ ...figuresOf(key, summary), subject: html`<${Key} of=${key.holds.key} />` }));
  const title = `${hasMore ? 'More than ' : ''}${counted(keys, 'key')}`;
  return group(title, lines, keys, shown.length < all.length && onMore);
}
