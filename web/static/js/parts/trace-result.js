// How a traced request or grant ended.
import { html } from '../ui.js';
import { kindName } from '../events.js';
import { grantResults } from '../trace-facts.js';

/** The results of requests that didn't get their lock, and wanted it. */
const failures = ['timeout', 'busy', 'rejected', 'unknown', 'exhausted'];

/** @param {{outcome: string, name?: string}} props name: of the trace's first span */
export function TraceResult({ outcome, name = '' }) {
  const known = grantResults[name];
  if (known) return html`<span class=${known.css}>${known.result}</span>`;
  return html`<span class=${failures.includes(outcome) ? 'kind warn' : 'muted'}>${kindName(outcome || 'lock ended')}</span>`;
}
