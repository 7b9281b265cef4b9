// The requests of each program or client, beside those of the previous period.
import { useState } from '../../vendor/hooks.mjs';
import { html, Empty, Name } from '../ui.js';
import { count, duration, keyText, rate } from '../format.js';
import { href } from '../state.js';
import { table } from '../parts/table.js';
import { clientLink, counted, linkTo, patternLink, period, span, special, useFirst } from './text.js';

/** How many rows the table shows at first. */
const firstRows = 15;

/** A figure is highlighted if it has grown by this factor, and by its own least amount. */
const markedGrowth = 2;

/**
 * @typedef {object} Measure
 * @property {string} name
 * @property {string} help
 * @property {(figures: Api.RequestFigures, ms: number) => number | undefined} of ms is the counted time
 * @property {(value: number) => string} text
 * @property {number} least
 * @property {boolean} [isCount] it grows with the counted time
 * @property {boolean} [optional] it is shown only if a row has it
 * @property {(figures: Api.RequestFigures) => string | undefined} [key] the key that it links to
 */

/** @param {number} perSecond */
function rateText(perSecond) {
  if (perSecond === 0) return '0';
  if (perSecond >= 0.1) return `${rate(perSecond)}/s`;
  if (perSecond * 60 >= 0.5) return `${rate(perSecond * 60)}/min`;
  return perSecond * 3600 >= 0.5 ? `${rate(perSecond * 3600)}/h` : `${rate(Math.max(0.1, perSecond * 86400))}/day`;
}

/** @type {(name: string, field: Exclude<keyof Api.RequestFigures, 'wait' | 'hold' | 'commit'>, help: string) => Measure} */
const outcome = (name, field, help) => ({ name, help, of: (f) => f[field], text: count, least: 3, isCount: true });

/** @type {(name: string, field: 'wait' | 'hold' | 'commit', help: string) => Measure} */
const typical = (name, field, help) => ({
  name,
  help,
  of: (f) => (f[field].count ? f[field].p50_ms : undefined),
  text: span,
  least: 20,
});

/** @type {(field: 'wait' | 'hold') => Measure} */
const worst = (field) => ({
  name: `Worst ${field}`,
  help: `The longest ${field}. Click it to open its key`,
  of: (f) => (f[field].count ? f[field].max_ms : undefined),
  key: (f) => f[field].key,
  text: span,
  least: 1000,
});

/** @type {Measure[]} */
const measures = [
  {
    name: 'Rate',
    help: 'Requests of any outcome',
    of: (f, ms) => (1000 * f.requests) / Math.max(1000, ms),
    text: rateText,
    least: 1,
  },
  outcome('Failed tries', 'failed_tries', 'The lock was taken, and the client didn’t want to wait'),
  outcome('Timeouts', 'timeouts', 'The client waited in vain'),
  { ...outcome('Rejected', 'rejected', 'The request failed on a limit, a rule or an outage'), optional: true },
  { ...outcome('Cancelled', 'cancelled', 'The client gave up or disconnected'), optional: true },
  { ...outcome('Expired locks', 'expired', 'The lease expired before the lock was released'), least: 1 },
  typical('Typical wait', 'wait', 'The median time that a request waited for the lock to become free'),
  worst('wait'),
  typical('Typical hold', 'hold', 'The median time from a grant until its release arrived'),
  worst('hold'),
  typical(
    'Server commit',
    'commit',
    'The median time that the server needed to record a grant. Waits and holds leave it out',
  ),
];

/** @param {Measure} measure @param {Api.RequestRow} row @param {Api.Requests} report */
function figureCell({ name, of, text, key, least, isCount }, row, { counted_ms: ms, previous }) {
  const now = of(row.current, ms);
  const before = previous.counted_ms > 0 ? of(row.previous, previous.counted_ms) : undefined;
  const expected = before === undefined ? Infinity : before * (isCount ? ms / previous.counted_ms : 1);
  const hasGrown = now !== undefined && now >= Math.max(markedGrowth * expected, expected + least);
  const value = now === undefined ? '–' : text(now);
  const linked = key?.(row.current);
  const shown = linked ? html`<a href=${href('/key', { key: linked })} title=${keyText(linked)}>${value}</a>` : value;
  const showsBefore = before !== undefined && Boolean(before || now);
  return html`<div class="muted detail label">${name}</div>
    ${hasGrown ? html`<mark>${shown}</mark>` : html`<span class=${now ? '' : 'muted'}>${shown}</span>`}
    ${showsBefore && html`<div class="muted detail">was ${text(before)}</div>`}`;
}

/** @param {Api.RequestRow} row */
function programCell(row) {
  const { pattern, program, client, clients } = row;
  const name = program ? html`<${Name} of=${client ?? program} />` : special('Other programs');
  const who = program ? html`<a href=${linkTo({ pattern, program })}>${name}</a>` : name;
  return html`${patternLink(row)}
    <div class="detail program">${who}${clients > 1 && html`<span class="muted">${counted(clients, 'client')}</span>`}</div>`;
}

/** @param {Api.RequestRow} row */
function clientCell({ client, current }) {
  return html`${client ? clientLink(client) : special('Other clients')}
    <div class="muted detail">${counted(current.requests, 'request')}</div>`;
}

/** @param {Api.RequestPeriod} previous */
function comparison(previous) {
  if (previous.counted_ms === 0) return 'The previous period is unknown';
  const part = previous.gaps.length > 0 ? `, of which only ${duration(previous.counted_ms)} is known` : '';
  return `Compared with ${period(previous)}${part}`;
}

/** @param {{of: Api.Requests, byClient: boolean}} props */
export function RequestRows({ of: report, byClient }) {
  const [order, setOrder] = useState(/** @type {Measure | null} */ (null));
  const rank = (/** @type {Api.RequestRow} */ row) => order?.of(row.current, report.counted_ms) ?? 0;
  const all = [...(byClient ? report.clients : report.rows)].sort((a, b) => rank(b) - rank(a));
  const [rows, more] = useFirst(all, firstRows);
  const shown = measures.filter(({ optional, of }) => !optional || all.some((row) => of(row.current, 0)));
  /** @type {import('../parts/table.js').Column<Api.RequestRow>[]} */
  const columns = shown.map((measure) => ({
    name: measure.name,
    help: measure.help,
    kind: 'num',
    cell: (row) => figureCell(measure, row, report),
    sort: { order: measure === order ? 'descending' : undefined, onClick: () => setOrder(measure) },
  }));
  const label = byClient ? 'Clients' : 'Key patterns and programs';
  const figures = table({
    label,
    rows,
    columns: [
      { name: byClient ? 'Client' : 'Pattern and program', kind: 'key', cell: byClient ? clientCell : programCell },
      ...columns,
    ],
    empty: html`<${Empty} title="No request was counted in this time" />`,
  });
  return html`<section class="card flush request-rows">
    <header><h2>${label}</h2><span class="muted">${comparison(report.previous)}</span></header>
    ${figures}${more}
  </section>`;
}
