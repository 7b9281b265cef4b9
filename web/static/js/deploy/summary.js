// The card beside the form: a diagram of the cluster, what is still to do, and the button that creates the bundle.
import { html, Badge } from '../ui.js';
import { Original } from '../parts/controls.js';
import { reveal } from './fields.js';
import { fieldName, inWords } from './labels.js';

/** @typedef {import('./spec.js').Spec} Spec */

/** How many errors the card lists. Their fields show all of them. */
const listedFaults = 3;

/** The nodes in a ring, all connected to each other. @param {{nodes: Spec['node']}} props */
function Picture({ nodes }) {
  const radius = nodes.length > 1 ? 1 : 0;
  const at = nodes.map((_, i) => {
    const angle = -Math.PI / 2 + (2 * Math.PI * i) / nodes.length;
    return { x: 160 + Math.cos(angle) * 100 * radius, y: 100 + Math.sin(angle) * 60 * radius };
  });
  const hosts = nodes.map((node) => node.hosts?.[0] ?? 'no host yet');
  const says = `The nodes: ${nodes.map(({ id }, i) => `${id} at ${hosts[i]}`).join(', ')}`;
  const edges = at.flatMap((a, i) =>
    at.slice(i + 1).map((b) => html`<line class="edge" x1=${a.x} y1=${a.y} x2=${b.x} y2=${b.y} />`),
  );
  const circles = at.map(
    ({ x, y }, i) => html`<g class=${nodes[i].hosts?.length ? 'placed' : ''}>
      <circle cx=${x} cy=${y} r="18" />
      <text x=${x} y=${y + 5}>${nodes[i].id}</text>
      <text class="sub" x=${x} y=${y < 100 ? y - 26 : y + 34}>${hosts[i]}</text>
    </g>`,
  );
  const height = Math.max(...at.map(({ y }) => y)) + 42;
  return html`<svg class="topology" viewBox="0 0 320 ${height}" role="img" aria-label=${says}>${edges}${circles}</svg>`;
}

/** @param {string} path */
function goTo(path) {
  const field = reveal(path);
  field?.scrollIntoView({ block: 'center' });
  field?.focus();
}

/** @param {{faults: Api.Fault[], spec: Spec}} props */
function Faults({ faults, spec }) {
  const isHost = (/** @type {Api.Fault} */ { field }) => Number(field.includes('.hosts'));
  const causesFirst = faults.toSorted((a, b) => isHost(b) - isHost(a));
  const items = causesFirst.slice(0, listedFaults).map((fault) => {
    const name = fieldName(fault.field, spec);
    const link = html`<button type="button" class="to-field" onClick=${() => goTo(fault.field)}>${name}</button>`;
    return html`<li>${name && link}${inWords(fault, spec)}</li>`;
  });
  const more = faults.length - listedFaults;
  return html`<p><${Badge} kind="bad">${faults.length} ${faults.length === 1 ? 'error' : 'errors'}<//></p>
    <ul>${items}</ul>
    ${more > 0 && html`<p class="muted">The form shows ${more} more.</p>`}
    <${Original} text=${faults.map(({ field, text }) => `${field}: ${text}`).join('\n')} />`;
}

/**
 * @param {{spec: Spec, faults: Api.Fault[], notes: Api.Fault[], missing: string[], checking: boolean,
 *   children: Content}} props missing: the paths of the hosts that are still to be entered
 */
export function Summary({ spec, faults, notes, missing, checking, children }) {
  const spare = Math.floor((spec.node.length - 1) / 2);
  const tolerance = `It keeps working if ${spare} of its ${spec.node.length} nodes ${spare === 1 ? 'fails' : 'fail'}.`;
  const ask = html`<p>
    <button type="button" class="to-field" onClick=${() => goTo(missing[0])}>Enter each node’s host to continue</button>
  </p>`;
  const advice = notes.map((note) => html`<li><${Badge} kind="warn">note<//> ${inWords(note, spec)}</li>`);
  return html`<section class="card beside" aria-label="New cluster">
    <header><h2>New cluster</h2><span class="more">${checking && html`<${Badge}>checking<//>`}</span></header>
    <${Picture} nodes=${spec.node} />
    ${spare > 0 && html`<p class="muted tolerance">${tolerance}</p>`}
    <div class="to-do" aria-live="polite">
      ${faults.length > 0 && html`<${Faults} faults=${faults} spec=${spec} />`}
      ${advice.length > 0 && html`<ul>${advice}</ul>`}
      ${missing.length > 0 && ask}
    </div>
    ${children}
  </section>`;
}
