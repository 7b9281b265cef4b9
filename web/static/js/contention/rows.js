// A table of requests. Its unusual figures are highlighted, and rows with failures or such figures come first.
import { html, Empty } from '../ui.js';
import { duration, keyText } from '../format.js';
import { href } from '../state.js';
import { pageOrder } from '../parts/order.js';
import { table } from '../parts/table.js';
import { judgeOf, measures } from './measures.js';
import { counted, period, useFirst } from './text.js';

/** @typedef {import('./measures.js').Counted} Counted */

/** How many rows the table shows at first. */
const firstRows = 10;

/**
 * @param {import('./measures.js').Measure} measure @param {Counted} row @param {import('./measures.js').Verdict} verdict
 */
function figureCell({ name, text, key, detail }, { current }, { value, isUnusual, comparison }) {
  const figure = value === undefined ? '–' : text(value);
  const linked = value && key?.(current);
  const shown = linked ? html`<a href=${href('/key', { key: linked })} title=${keyText(linked)}>${figure}</a>` : figure;
  const requests = detail?.(current) ?? 0;
  const notes = [comparison, requests > 0 && counted(requests, 'request')].filter(Boolean);
  return html`<div class="muted detail label">${name}</div>
    ${isUnusual ? html`<mark>${shown}</mark>` : html`<span class=${value ? '' : 'muted'}>${shown}</span>`}
    ${notes.map((note) => html`<div class="muted detail note">${note}</div>`)}`;
}

/** @param {Api.RequestPeriod} previous */
function comparedWith(previous) {
  if (previous.counted_ms === 0) return '';
  const part = previous.gaps.length > 0 ? `, of which only ${duration(previous.counted_ms)} is known` : '';
  return `Compared with ${period(previous)}${part}`;
}

/**
 * @template {Counted} Row
 * @param {object} props
 * @param {Api.Requests} props.of
 * @param {string} props.title
 * @param {Row[]} props.rows
 * @param {import('../parts/table.js').Column<Row>[]} props.names the columns before the figures
 * @param {Counted[]} [props.clients] all clients, if the rows are clients
 * @param {boolean} [props.brief] leaves out the minor figures
 */
export function RequestRows({ of: report, title, rows: all, names, clients, brief }) {
  const figures = measures
    .filter(({ optional, of }) => !optional || all.some((row) => of(row.current, 0)))
    .map((measure) => ({ measure, judge: judgeOf(measure, report, clients) }))
    .filter(({ measure, judge }) => !brief || !measure.isMinor || all.some((row) => judge(row).isUnusual));
  /** @type {[string, (row: Row) => number][]} */
  const ranks = figures.map(({ measure, judge }) => [measure.id, (row) => judge(row).value ?? 0]);
  const order = pageOrder(Object.fromEntries(ranks));
  const weight = (/** @type {Row} */ row) => {
    const unusual = figures.map(({ judge }) => judge(row)).filter((verdict) => verdict.isUnusual);
    return unusual.length + unusual.filter((verdict) => verdict.comparison).length;
  };
  const fails = (/** @type {Row} */ { current }) => Math.sign(current.timeouts + current.rejected + current.expired);
  const unusualFirst = all.toSorted(
    (a, b) => fails(b) - fails(a) || weight(b) - weight(a) || b.current.requests - a.current.requests,
  );
  const [rows, more] = useFirst(order.sorted(unusualFirst), firstRows);

  /** @type {import('../parts/table.js').Column<Row>[]} */
  const columns = figures.map(({ measure, judge }) => ({
    name: measure.name,
    help: measure.help,
    kind: 'num',
    cell: (row) => figureCell(measure, row, judge(row)),
    sort: order.by(measure.id),
  }));
  const empty = html`<${Empty} title="None matches" />`;
  return html`<section class="card flush request-rows blocks" data-rows=${title}>
    <header><h2>${title}</h2><span class="muted">${comparedWith(report.previous)}</span></header>
    ${table({ label: title, rows, columns: [...names, ...columns], empty })}${more}
  </section>`;
}
