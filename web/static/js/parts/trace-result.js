// How a traced request or grant ended.
import { html, Result } from '../ui.js';
import { grantResults } from '../trace-facts.js';

/** @param {{outcome: string, name?: string}} props name: of the trace's first span */
export function TraceResult({ outcome, name = '' }) {
  const known = grantResults[name];
  if (known) return html`<span class=${known.css}>${known.result}</span>`;
  return html`<${Result} of=${{ kind: outcome || 'lock ended' }} />`;
}
