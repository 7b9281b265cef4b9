// The times about which the server's records say nothing.
import { html } from '../ui.js';
import { Time } from '../parts/time.js';

/** @param {{of: Api.RecordGap[]}} props */
export function Gaps({ of: gaps }) {
  return gaps.map(
    ({ from_ms: from, to_ms: to, text }) =>
      html`<p class="unknown"><b>Not known</b> from <${Time} at=${from} /> to <${Time} at=${to} />. ${text}</p>`,
  );
}
