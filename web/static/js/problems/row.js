// One row of the list of problems. It leads to the problem's page.
import { useState } from '../../vendor/hooks.mjs';
import { html, Key, Name } from '../ui.js';
import { counted } from '../contention/text.js';
import { LastLine } from '../output.js';
import { Sentence } from '../parts/controls.js';
import { Time } from '../parts/time.js';
import { href } from '../state.js';

/** The height of a row's chart and of its lowest bar, in px. */
const chartHeight = 20;
const leastBar = 3;

/** @param {{of: Api.ProblemRow, now: number}} props now: when the server made the list */
export function Row({ of: row, now }) {
  const { id, title, where, who, from_ms: from = now, to_ms: to = now } = row;
  const page = problemLink({ id, during: `${from}-${(row.current ? now : to) + 1}` });
  const open = (/** @type {Event & {target: Element}} */ event) => {
    const isSelecting = Boolean(getSelection()?.toString());
    if (!isSelecting && !event.target.closest('a')) location.assign(page);
  };
  return html`<li data-row data-kind=${row.kind} class="${toneOf(row)} ${row.current ? 'current' : ''}">
    <div class="line" onClick=${open}>
      <div class="subject">
        <a class="what" href=${page}>${title}</a>
        <div class="where">
          ${where && html`<${Key} of=${where} link=${false} />`}
          ${who && who !== where && html`<small><${Name} of=${who} /></small>`}
        </div>
      </div>
      <div class="summary">
        <p><${Sentence} text=${row.summary} /></p>${row.output_of && html`<${LastLine} query=${row.output_of} />`}
      </div>
      <span class="amount">${amountOf(row)}</span>
      <${When} of=${row.chart} />
      <${Times} of=${row} />
    </div>
  </li>`;
}

/** The equal problems of many jobs, as one row that opens. @param {{of: Api.ProblemRow[], now: number}} props */
export function Group({ of: rows, now }) {
  const [isOpen, setOpen] = useState(false); // a closed group requests no output
  const worst = rows.find((row) => row.severe) ?? rows[0];
  const names = rows.map((row) => row.where);
  const toggled = (/** @type {Event & {currentTarget: HTMLDetailsElement}} */ event) =>
    setOpen(event.currentTarget.open);
  return html`<li data-row class="group ${toneOf(worst)} ${worst.current ? 'current' : ''}">
    <details onToggle=${toggled}>
      <summary class="line">
        <span class="subject"><span class="what">${worst.title}</span><b>${counted(rows.length, 'job')}</b></span>
        <span class="summary"><${Sentence} text=${names.join(', ')} /></span>
        <${Times} of=${{ current: worst.current, to_ms: Math.max(...rows.map((row) => row.to_ms ?? 0)) }} />
      </summary>
      <ul>${isOpen && rows.map((row) => html`<${Row} key=${row.id} of=${row} now=${now} />`)}</ul>
    </details>
  </li>`;
}

/** Returns the count of a repeated problem, unless its sentence has it. @param {Api.ProblemRow} row */
function amountOf({ count = 0, unit, at_least: atLeast, summary }) {
  const isSaid = new RegExp(`\\b${count} (of (about )?\\S+ )?${unit}`).test(summary);
  return count > 1 && unit && !isSaid ? `${atLeast ? '≥ ' : ''}${counted(count, unit)}` : '';
}

/**
 * Returns the link to a problem's page. With during, it keeps showing the same occurrence when the problem comes back.
 * @param {{id: string, during: string}} problem
 */
export function problemLink(problem) {
  return href('/problem', { ...problem, since: '' });
}

/** @param {{of: Pick<Api.ProblemRow, 'from_ms' | 'to_ms' | 'current'>}} props */
function Times({ of: { from_ms: from = 0, to_ms: to = 0, current } }) {
  const hasStart = from > 0 && (current || to - from >= 1000);
  return html`<span class="last">
    ${hasStart && html`<span class="start muted"><${Time} at=${from} /> to </span>`}
    ${current ? html`<b>now</b>` : html`<${Time} at=${to} />`}
  </span>`;
}

/** @param {Api.ProblemRow} row */
function toneOf({ severe, neutral }) {
  if (neutral) return 'neutral';
  return severe ? 'severe' : 'harmful';
}

/** Screen readers skip it, because the row has its times as text. @param {{of?: number[]}} props */
export function When({ of: parts }) {
  if (!parts) return html`<span class="when"></span>`;
  const most = Math.max(...parts);
  const heightOf = (/** @type {number} */ part) => Math.max(leastBar, (chartHeight * part) / most);
  const bars = parts.map((part, i) => (part ? `M${i} ${chartHeight}v${-heightOf(part)}h.6V${chartHeight}z` : ''));
  return html`<svg class="when" viewBox="0 0 ${parts.length} ${chartHeight}" preserveAspectRatio="none" aria-hidden="true">
    <path d=${bars.join('')} />
  </svg>`;
}
