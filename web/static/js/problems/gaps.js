// The times about which the server's records say nothing, or that were only partly checked.
import { html } from '../ui.js';
import { Time } from '../parts/time.js';

/** @param {{of: Api.RecordGap[]}} props */
export function Gaps({ of: gaps }) {
  return gaps.map(({ from_ms: from, to_ms: to, text, partial }) => {
    const label = partial ? 'Partly checked' : html`<b>Not known</b>`;
    return html`<p class="unknown">${label} from <${Time} at=${from} /> to <${Time} at=${to} />. ${text}</p>`;
  });
}
