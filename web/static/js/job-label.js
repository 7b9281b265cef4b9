// Shows a job's label beside its key.
import { html, Key, Name } from './ui.js';
import { keyText } from './format.js';

/**
 * The label of a job, or else its key or the name of its line.
 * @param {{label?: string, name: string, whole?: boolean}} props
 */
export function JobName({ label, name, whole = false }) {
  if (!label) return html`<${Key} of=${name} whole=${whole} link=${false} />`;
  return html`<span class="job-label"><${Name} of=${label} whole /></span>`;
}

/** The key whose place a label has taken. @param {{label?: string, name: string}} props */
export function LabeledKey({ label, name }) {
  return label ? html`${' '}<span class="labeled-key"><${Key} of=${name} whole link=${false} /></span>` : null;
}

/** Adds the file that declares a job to a text about its schedule. @param {string} text @param {Api.Job} job */
export function withFile(text, { file }) {
  return [text, keyText(file ?? '')].filter(Boolean).join(' · ');
}
