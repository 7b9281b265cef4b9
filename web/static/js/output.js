// The output that a run has sent with its failure.
import { html } from './ui.js';
import { lastLine, outputParts } from './output-text.js';
import { answered, useApi } from './parts/data.js';
import { hasRole, outage, session } from './state.js';
import { managesKey } from './team.js';

/** How much of its output a run sends at most, in bytes. */
const maxOutput = 4096;

/** The outcomes of runs that reported a failure, and so could have sent their output. */
const reportedFailures = ['failed', 'signalled', 'timed_out', 'interrupted'];

/** Shows the output, or why it can't. @param {{of: Api.RunDetails}} props */
export function Output({ of: { key, run, has_output: hasOutput } }) {
  if (!hasOutput) {
    if (!reportedFailures.includes(run.outcome)) return null;
    return html`<p class="muted no-output">
      There is no saved output. The run printed nothing, or it was started without <code>--keep-output</code>.
    </p>`;
  }
  if (!hasRole('operator') && !managesKey(key)) {
    return html`<p class="no-output">
      To read this run’s output, you need the <b>operator</b> role. Your role is ${session.value?.role}.
      ${session.value?.manages && ' This key is not in your namespaces.'}
    </p>`;
  }
  return html`<${OutputText} query=${{ key, token: run.token }} />`;
}

/** Loads a run, and shows its output if it has any. @param {{query: {key: string, token: string}, every: number}} props */
export function OutputOfRun({ query, every }) {
  const { data } = useApi('/run', query, every);
  return data?.has_output && html`<${Output} of=${data} />`;
}

/** @param {string} output */
function escaped(output) {
  return outputParts(output).map(({ text, escape }) => (escape ? html`<span class="escape">${text}</span>` : text));
}

/** Shows the output's last line, which usually has the error. @param {{query: {key: string, token: string}}} props */
export function LastLine({ query }) {
  const line = lastLine(useApi('/run/output', outage.value ? null : query, 0).data?.output ?? '');
  return line && html`<code class="last-line">${escaped(line)}</code>`;
}

/** @param {{query: {key: string, token: string}}} props */
export function OutputText({ query }) {
  return answered(useApi('/run/output', query, 0), ({ output, bytes }) => {
    return html`<figure class="output">
      <figcaption>Output${bytes >= maxOutput && html`<span class="muted">, the last ${maxOutput / 1024} KiB</span>`}</figcaption>
      <div tabindex="0" role="region" aria-label="Output"><pre>${escaped(output)}</pre></div>
    </figure>`;
  });
}
