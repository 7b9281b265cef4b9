// The figures that support a problem's cause, as bars on one scale.
import { html } from '../ui.js';
import { keyText } from '../format.js';

/** @param {{of: NonNullable<Api.ProblemPage['comparison']>}} props */
export function Comparison({ of: { title, bars } }) {
  const most = Math.max(...bars.map((bar) => bar.value));
  const items = bars.map(
    ({ label, value, text, blamed }) => html`<li class=${blamed ? 'blamed' : ''}>
      <span>${keyText(label)}</span><b>${text}</b>
      <div class="bar" aria-hidden="true"><i style=${{ width: `${(100 * value) / most}%` }}></i></div>
    </li>`,
  );
  return html`<section class="card comparison"><header><h2>${title}</h2></header><ul>${items}</ul></section>`;
}
