// The part of the form that shows the values for which it has no other field.
import { html, Name } from '../ui.js';
import { extrasOf, withoutExtra } from './extras.js';
import { Section } from './fields.js';

/** @typedef {import('./spec.js').Spec} Spec */

/** @param {{spec: Spec, onChange: (spec: Spec) => void}} props */
export function ExtrasSection({ spec, onChange }) {
  const rows = extrasOf(spec).map(
    (extra) => html`<li key=${extra.field}>
      <code><${Name} of=${extra.field} whole /> = <${Name} of=${extra.value} whole /></code>
      <button type="button" class="small quiet" aria-label="Remove ${extra.field}"
        onClick=${() => onChange(withoutExtra(spec, extra))}>Remove</button>
    </li>`,
  );
  if (rows.length === 0) return null;
  return html`<${Section} title="Other settings" gist="They came from a link, and go into the bundle" open>
    <ul class="extras whole">${rows}</ul>
  <//>`;
}
