// Which keys each program held in the page's range, when, and with which settings.
import { useRef, useState } from '../../vendor/hooks.mjs';
import { html, Key } from '../ui.js';
import { count, duration, keyText } from '../format.js';
import { evidenceLink } from '../state.js';
import { clientLink, counted, linkTo, patternLink, period, programName, useFirst } from '../contention/text.js';
import { Gaps } from '../history/gaps.js';
import { useApi } from '../parts/data.js';
import { Marks } from '../parts/marks.js';
import { rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { When } from '../problems/row.js';
import { clientLines, keyLines } from './parts.js';
import { settingText, settingsOf } from './settings.js';
import { gapOf, lengthOf, spanText, timesOf } from './times.js';

/** @typedef {Pick<Api.HoldTally, 'chart' | 'client' | 'clients'>} Seen */
/** @typedef {{subject: Content, facts?: Content, seen?: Seen, times?: Content, gap?: Content, tone?: string}} Line */

/** How often a summary is requested, in ms. The server reads every hold for it, so a large one is requested less often. */
const interval = 5000;
const slowInterval = 60000;
const manyHolds = 10000;

/** How many programs or patterns the card shows at first, unless more are unusual. */
const firstRows = 6;

/** Polls the summary of the page's range. @param {import('../api.js').Query | null} subject */
export function useHolds(subject) {
  const range = pageRange();
  const pause = useRef(interval);
  const reachesPresent = range.to > Date.now() - slowInterval;
  const polled = useApi('/holds', subject && { ...subject, ...rangeParams(range) }, reachesPresent ? pause.current : 0);
  const total = polled.data?.rows.reduce((sum, row) => sum + row.holds.count, 0) ?? 0;
  const isLong = range.to - range.from > 3600000;
  pause.current = total > manyHolds || isLong ? slowInterval : interval;
  return polled;
}

/** Counts the holds that ended with an error. @param {Api.Holds | null} summary */
export function errorsIn(summary) {
  return summary?.rows.reduce((sum, row) => sum + row.errors.count, 0) ?? 0;
}

/** Links to a key at a time. @param {{key: string, from_ms: number, to_ms: number}} held */
function keyLink({ key, from_ms: from, to_ms: to }) {
  return html`<a href=${evidenceLink('/key', { key }, from, to)}><${Key} of=${key} link=${false} whole /></a>`;
}

/** Names one of the clients, which shows the deployment that they belong to. @param {Seen} seen */
function byClients({ clients, client }) {
  return html`<div class="muted detail">by ${clientLink(client)}${clients > 1 && ` and ${count(clients - 1)} more`}</div>`;
}

/** @param {Api.HoldTally} errors @param {Api.Holds} summary @returns {Line} */
function errorLine(errors, summary) {
  const { key, key_count: ofKey, count: all } = errors;
  const link = evidenceLink('/key', { key, result: 'errored' }, errors.from_ms, errors.to_ms);
  const some = 2 * ofKey > all ? 'mostly on' : 'on several keys, such as';
  return {
    subject: html`<mark>${count(all)} ended with an error</mark>`,
    facts: html`${ofKey === all ? 'all on' : some} <a href=${link}><${Key} of=${key} link=${false} whole /></a>`,
    seen: errors,
    times: spanText(errors, summary),
    tone: 'bad',
  };
}

/** Puts the longest hold beside the average, and links to its time. @param {Api.HoldRow} row */
function lengthsOf({ holds, held_ms: held, longest: [longest] }) {
  if (!longest) return null;
  const link = evidenceLink('/key', { key: longest.key }, longest.from_ms, longest.to_ms);
  const origin = [longest.client, longest.source].filter(Boolean).join(', acquired in ');
  const average = holds.count > 1 && `Average ${duration(held / holds.count)}, `;
  const label = average ? 'longest' : 'Held for';
  return html`<div class="muted detail">
    ${average}<a href=${link} title=${keyText(origin)}>${label} ${duration(lengthOf(longest))}</a>
  </div>`;
}

/** @param {Api.HoldRow} row @param {Api.Holds} summary @returns {Line[]} */
function burstLines({ bursts, largest_burst: largest, more_keys: isPartial }, summary) {
  if (bursts.count === 0) return [];
  const subject = html`<b>same key ${bursts.count > 1 && 'up to '}${count(largest.count)} times in a row</b>`;
  const number = `${isPartial ? 'at least ' : ''}${counted(bursts.count, 'burst')}${bursts.count > 1 ? ', the largest' : ''}`;
  const facts = html`${number} on ${keyLink(largest)}`;
  const seen = { ...bursts, client: largest.client };
  return [{ subject, facts, seen, times: spanText(bursts, summary), tone: 'plain' }];
}

/**
 * Marks all values but the first one that was used. Only the slots are known for every hold.
 * @param {Api.HoldSetting} setting @param {Api.HoldSetting[]} all @param {Api.Holds} summary @returns {Line}
 */
function settingLine(setting, all, summary) {
  const { name, seen } = setting;
  const holds = `in ${name === 'slots' ? '' : 'at least '}${counted(seen.count, 'hold')}`;
  const where = seen.key_count === seen.count && html`, on ${keyLink(seen)}`;
  const line = {
    facts: html`${name === 'wait' ? 'in requests that failed' : holds}${where}`,
    seen,
    times: spanText(seen, summary),
  };
  const isFirst = setting === all.find((other) => other.name === name);
  if (isFirst) return { ...line, subject: html`<span>${settingText(setting)}</span>`, tone: 'plain' };
  return { ...line, subject: html`<mark>${settingText(setting)}</mark>`, tone: 'warn' };
}

/** @param {Api.HoldRow} row @param {Api.Holds} summary @param {Content} subject @returns {Line[]} */
function linesOf(row, summary, subject) {
  const { common, differing } = settingsOf(row);
  const totals = [counted(row.holds.count, 'hold'), ...common.map(settingText)].join(' · ');
  const facts = html`${totals}${lengthsOf(row)}${row.holds.clients === 1 && byClients(row.holds)}`;
  const errors = row.errors.count > 0 ? [errorLine(row.errors, summary)] : [];
  const findings = [
    ...errors,
    ...differing.map((one) => settingLine(one, differing, summary)),
    ...burstLines(row, summary),
  ];
  return [
    { subject, facts, seen: row.holds, times: timesOf(row, summary), gap: gapOf(row, summary) },
    ...findings.map((line) => ({ ...line, facts: html`${line.facts}${line.seen && byClients(line.seen)}` })),
  ];
}

/**
 * @param {{of: ReturnType<typeof useHolds>, by: 'pattern' | 'program', ofKey?: boolean}} props
 * by: what names a row; ofKey: the page is about one key
 */
export function HoldsCard({ of: { data: summary, problem }, by, ofKey }) {
  const [expanded, setExpanded] = useState(/** @type {string[]} */ ([]));
  const all = summary?.rows ?? [];
  const unusual = all.filter((row) => row.errors.count > 0 || settingsOf(row).differing.length > 0);
  const [rows, more] = useFirst([...new Set([...unusual, ...all])], Math.max(firstRows, unusual.length));
  if (problem && !summary) {
    return html`<p class="holds-summary muted">The holds can’t be summarized: ${problem.message}.</p>`;
  }
  if (!summary || (all.length === 0 && !summary.gaps)) return null;

  const hasPatterns = !ofKey && new Set(all.map((row) => row.pattern)).size > 1;
  const subjectOf = (/** @type {Api.HoldRow} */ { program, pattern }) => {
    const keys = patternLink({ pattern, namespace: '' });
    if (by === 'pattern') return keys;
    return html`<a href=${linkTo({ program })}>${programName(program)}</a>${hasPatterns && html`<div>${keys}</div>`}`;
  };
  const partsOf = (/** @type {Api.HoldRow} */ row) => {
    const id = JSON.stringify([row.program, row.pattern]);
    const onMore = !expanded.includes(id) && (() => setExpanded([...expanded, id]));
    return [...(ofKey ? [] : keyLines(row, summary, onMore)), ...clientLines(row, summary, onMore)];
  };
  const chartOf = (/** @type {Line} */ { seen }) =>
    seen &&
    html`<div class="plot"><${Marks} from=${summary.from_ms} to=${summary.to_ms} /><${When} of=${seen.chart} /></div>`;
  const list = table({
    label: 'Lock usage',
    rows: rows.flatMap((row) => [...linesOf(row, summary, subjectOf(row)), ...partsOf(row)]),
    empty: html`<div></div>`,
    columns: [
      {
        name: by === 'pattern' ? 'Keys' : 'Program',
        kind: 'key',
        class: ({ tone }) => (tone ? `subject part ${tone}` : 'subject'),
        cell: (line) => line.subject,
      },
      { name: 'Holds and settings', kind: 'prose', class: 'subject', cell: (line) => line.facts },
      { name: 'When', class: ({ tone = '' }) => `subject ${tone}`, cell: chartOf },
      { name: 'First to last', class: 'times', cell: (line) => line.times },
      { name: 'Longest gap', class: 'times', cell: (line) => line.gap, help: 'The longest time between two holds' },
    ],
  });
  const range = period({ from: summary.from_ms, to: summary.to_ms });
  return html`<section class="card flush holds-summary blocks">
    <header><h2>Lock usage</h2><span class="muted">${range}${!summary.now_ms && ', without current holds'}</span></header>
    ${list}${more}
    <${Gaps} of=${summary.gaps} from=${summary.from_ms} what="Holds" />
  </section>`;
}
