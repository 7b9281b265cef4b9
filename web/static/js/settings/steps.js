// The dialogs that show steps for the command line, and that wait until it is known which dialog a task needs.
import { html, Loading, Trouble } from '../ui.js';
import { Command } from '../parts/controls.js';
import { Dialog } from '../dialog.js';

/** @typedef {import('./commands.js').Step} Step */

/** @param {Step} step @returns {Content} */
function stepContent({ says, text, or }) {
  const command = html`<${Command} text=${text} />`;
  return html`${says}${text && command}${or && html`<div class="otherwise">${stepContent(or)}</div>`}`;
}

/** @param {{title: string, steps: Step[], onClose: () => void, children?: Content}} props children: an introduction */
export function StepsDialog({ title, steps, onClose, children }) {
  return html`<${Dialog} title=${title} onClose=${onClose}>
    ${children}
    <ol class="command-steps">${steps.map((step) => html`<li>${stepContent(step)}</li>`)}</ol>
    <div class="buttons"><button type="button" class="primary" onClick=${onClose}>Close</button></div>
  <//>`;
}

/** @param {{title: string, problem: import('../api.js').Problem | null, onClose: () => void}} props */
export function WaitingDialog({ title, problem, onClose }) {
  return html`<${Dialog} title=${title} onClose=${onClose}>
    ${problem ? html`<${Trouble} of=${problem} />` : html`<${Loading} />`}
    <div class="buttons"><button type="button" onClick=${onClose}>Cancel</button></div>
  <//>`;
}
