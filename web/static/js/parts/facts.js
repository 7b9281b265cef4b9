// A list of names and values.
import { html } from '../ui.js';

/** @typedef {[name: string, value: Content]} Fact */

/**
 * Shows facts in two columns. A fact without a value is left out, so a condition can stand in its place.
 * @param {{of: Fact[]}} props
 */
export function Facts({ of }) {
  const known = of.filter(([, value]) => value || value === 0);
  return html`<dl class="facts">${known.map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>`;
}
