// One row of the list of problems. It leads to the problem's page, or else opens to the explanation and the actions.
import { html, Key, Name } from '../ui.js';
import { Actions, Cause } from '../attention.js';
import { counted } from '../contention/text.js';
import { keyText, splitAtQuantities } from '../format.js';
import { OutputText } from '../output.js';
import { Time } from '../parts/time.js';
import { href } from '../state.js';

/** The height of a row's chart and of its lowest bar, in px. */
const chartHeight = 20;
const leastBar = 5;

/**
 * @param {{of: Api.ProblemRow, toggled: import('../../vendor/signals.mjs').Signal<Record<string, boolean>>}} props
 *   toggled: the rows that the user has opened or closed. The list keeps them, so that a row stays open when its problem ends.
 */
export function Row({ of: row, toggled }) {
  const name = `${row.title} ${row.where || row.id}`;
  const startsOpen = Boolean(row.concern) && ['outage', 'nodes'].includes(row.kind);
  const isOpen = toggled.value[name] ?? startsOpen;
  const toggle = () => {
    toggled.value = { ...toggled.value, [name]: !isOpen };
  };
  const page = problemLink({ id: row.id, during: `${row.from_ms}-${(row.to_ms ?? 0) + 1}` });
  const onClick = (/** @type {Event & {target: Element}} */ event) => {
    if (event.target.closest('a, button')) return;
    if (row.has_page) location.assign(page);
    else toggle();
  };
  const title = row.has_page
    ? html`<a class="what" href=${page}>${row.title}</a>`
    : html`<button type="button" class="what" aria-expanded=${isOpen} onClick=${toggle}>${row.title}</button>`;
  // An ongoing problem shows its actions in the list.
  const hasActions = row.has_page && row.concern;
  const opener = html`<button type="button" class="opener" aria-label="Details and actions" aria-expanded=${isOpen}
    onClick=${toggle}></button>`;
  const amount = row.count && row.unit ? `${row.at_least ? '≥ ' : ''}${counted(row.count, row.unit)}` : '';
  return html`<li data-row data-kind=${row.kind} class="${toneOf(row)} ${row.current ? 'current' : ''}">
    <div class="line" onClick=${onClick}>
      <div class="subject">${title}<${Where} of=${row} /></div>
      <p class="summary" title=${keyText(row.summary)}>${prose(row.summary)}</p>
      <span class="amount">${amount}</span>
      <${When} of=${row.chart} />
      <${Times} of=${row} />
      ${hasActions && opener}
    </div>
    ${isOpen && (hasActions || !row.has_page) && html`<${Explanation} of=${row} />`}
  </li>`;
}

/**
 * Returns the link to a problem's page. With during, it keeps showing the same occurrence when the problem comes back.
 * @param {{id: string, during: string}} problem @param {Record<string, string>} [range]
 */
export function problemLink(problem, range = { since: '' }) {
  return href('/problem', { ...problem, ...range });
}

/** @param {{of: Api.ProblemRow}} props */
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

/** A link to the past without a time keeps the page's range. @param {Api.FactLink} link @param {boolean} [isCurrent] */
function addressOf({ page }, isCurrent) {
  const [path, query] = `/${page}`.split('?');
  const params = Object.fromEntries(new URLSearchParams(query));
  return params.incident || isCurrent ? `#/${page}` : href(path, params);
}

/** Without a page, the place leads straight to the best evidence. @param {{of: Api.ProblemRow}} props */
function Where({ of: { where, who, current, has_page: hasPage, links: [best] = [] } }) {
  const name = where && html`<${Key} of=${where} link=${false} />`;
  const isLinked = name && best && !hasPage;
  return html`<div class="where">
    ${isLinked ? html`<a href=${addressOf(best, current)} title=${best.text}>${name}</a>` : name}
    ${who && who !== where && html`<small><${Name} of=${who} /></small>`}
  </div>`;
}

/** The explanation has the same times as text. @param {{of?: number[]}} props */
export function When({ of: parts }) {
  if (!parts) return html`<span class="when"></span>`;
  const most = Math.max(...parts);
  const heightOf = (/** @type {number} */ part) => Math.max(leastBar, (chartHeight * part) / most);
  const bars = parts.map((part, i) => (part ? `M${i} ${chartHeight}v${-heightOf(part)}h.8V${chartHeight}z` : ''));
  return html`<svg class="when" viewBox="0 0 ${parts.length} ${chartHeight}" preserveAspectRatio="none" aria-hidden="true">
    <path d=${bars.join('')} />
  </svg>`;
}

/** @param {{of: Api.ProblemRow}} props */
function Explanation({ of: row }) {
  const { concern, detail, links = [] } = row;
  const lacksIncident = concern && row.kind === 'job' && !row.severe;
  return html`<div class="explanation">
    ${concern?.headline && html`<b class="headline">${keyText(concern.headline)}</b>`}
    ${concern && html`<${Cause} of=${concern} />`}
    ${detail?.split('\n').map((line) => html`<p>${prose(line)}</p>`)}
    ${row.output_of && html`<${OutputText} query=${row.output_of} />`}
    ${lacksIncident && html`<p class="muted">No incident has been opened yet.</p>`}
    <div class="acts">
      ${links.map((link) => html`<a class="button" href=${addressOf(link, row.current)}>${link.text}</a>`)}
      ${concern && html`<${Actions} of=${concern} />`}
      <span class="muted"><${Period} of=${row} /></span>
    </div>
  </div>`;
}

/** @param {{of: Api.ProblemRow}} props */
export function Period({ of: { from_ms: from, to_ms: to = 0, current } }) {
  if (!from) return null;
  if (current) return html`First seen at <${Time} at=${from} />`;
  if (to - from < 1000) return html`At <${Time} at=${from} />`;
  return html`From <${Time} at=${from} /> to <${Time} at=${to} />`;
}

/** Shows the server's sentences, and keeps each number on one line with its unit. @param {string} text */
export function prose(text) {
  return splitAtQuantities(keyText(text)).map((part, i) =>
    i % 2 ? html`<span class="quantity">${part}</span>` : part,
  );
}
