// The value axis of a chart.
import { html } from '../ui.js';

/**
 * Stands to the left of its positioned parent, and is as high as that.
 * @param {{of: import('./scale.js').Scale, brief?: boolean}} props brief: without the middle, for a low chart
 */
export function ValueAxis({ of: { top, label }, brief }) {
  const labels = [label(top), ...(brief ? [] : [label(top / 2)]), '0'];
  return html`<div class="value-axis" aria-hidden="true">${labels.map((text) => html`<small>${text}</small>`)}</div>`;
}
