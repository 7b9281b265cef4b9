// The part of the form that shows the values for which it has no other field.
import { html, Name } from '../ui.js';
import { extrasOf, withoutExtra } from './extras.js';

/** @typedef {import('./spec.js').Spec} Spec */

/** @param {{spec: Spec, onChange: (spec: Spec) => void}} props */
export function ExtrasCard({ spec, onChange }) {
  const rows = extrasOf(spec).map(
    (extra) => html`<li key=${extra.field}>
      <code><${Name} of=${extra.field} whole /> = <${Name} of=${extra.value} whole /></code>
      <button type="button" class="small danger" aria-label="Remove ${extra.field}"
        onClick=${() => onChange(withoutExtra(spec, extra))}>Remove</button>
    </li>`,
  );
  if (rows.length === 0) return null;
  return html`<section class="card extras">
    <header><h2>Other settings</h2><span class="muted">they came from a link, and go into the bundle</span></header>
    <ul>${rows}</ul>
  </section>`;
}
