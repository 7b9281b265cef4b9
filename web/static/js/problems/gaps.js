// The times about which the server's records say nothing, or that were only partly checked.
import { html } from '../ui.js';
import { Time } from '../parts/time.js';

/** @param {{of: Api.RecordGap[]}} props */
export function Gaps({ of: gaps }) {
  return gaps.map(({ from_ms: from, to_ms: to, text }) => {
    return html`<p class="unknown"><${Time} at=${from} /> to <${Time} at=${to} />: ${text}</p>`;
  });
}
