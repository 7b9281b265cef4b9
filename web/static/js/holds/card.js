// Which keys each program held in the page's range, when, and with which settings.
import { useRef } from '../../vendor/hooks.mjs';
import { html, Key } from '../ui.js';
import { count, duration, keyText } from '../format.js';
import { evidenceLink } from '../state.js';
import { clientLink, counted, linkTo, patternLink, programName, time, useFirst } from '../contention/text.js';
import { Gaps } from '../history/gaps.js';
import { useApi } from '../parts/data.js';
import { rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { When } from '../problems/row.js';
import { breaksOf, isUnusual, lengthOf, longHolds, peakClient, settingText, settingsOf, usualHold } from './unusual.js';

/** @typedef {Pick<Api.HoldTally, 'chart' | 'client' | 'clients'>} Seen */
/** @typedef {{subject: Content, facts: Content, seen: Seen, times: Content, tone?: string}} Line */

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

/** @param {{from_ms: number, to_ms: number}} span */
const spanText = (span) => [...new Set([time(span.from_ms), time(span.to_ms)])].join(' to ');

/** Says when the holds began and ended. @param {Api.HoldRow | Api.HoldClient} row @param {Api.Holds} summary */
export function timesOf(row, summary) {
  const { holds } = row;
  if (holds.count === 0) return null;
  const { began, paused, stopped } = breaksOf(row, summary);
  const notes = [
    began && stopped && `only ${spanText(holds)}`,
    began && !stopped && `began at ${time(holds.from_ms)}`,
    paused && `none from ${spanText(row.longest_break)}`,
    stopped && !began && `the last ended at ${time(holds.to_ms)}`,
  ].filter(Boolean);
  return notes.length > 0 ? notes.map((note) => html`<div><mark>${note}</mark></div>`) : spanText(holds);
}

/** @param {Api.HoldTally} errors @returns {Line} */
function errorLine(errors) {
  const { key, key_count: ofKey, count: all } = errors;
  const link = evidenceLink('/key', { key, result: 'errored' }, errors.from_ms, errors.to_ms);
  const some = 2 * ofKey > all ? 'mostly on' : 'on several keys, such as';
  return {
    subject: html`<mark>${count(all)} ended with an error</mark>`,
    facts: html`${ofKey === all ? 'all on' : some} <a href=${link}><${Key} of=${key} link=${false} whole /></a>`,
    seen: errors,
    times: spanText(errors),
    tone: 'bad',
  };
}

/**
 * Charts some times in the same way as their row.
 * @param {{from_ms: number, to_ms: number, client: string}[]} spans @param {Api.HoldRow} row @param {Api.Holds} summary
 * @returns {Seen}
 */
function seenOf(spans, { holds }, summary) {
  const step = lengthOf(summary) / holds.chart.length;
  const starts = holds.chart.map((_, i) => summary.from_ms + i * step);
  const chart = starts.map((start) => spans.filter((one) => one.from_ms < start + step && one.to_ms >= start).length);
  return { chart, client: spans[0].client, clients: new Set(spans.map((one) => one.client)).size };
}

/** @param {Api.HoldRow} row @param {Api.Holds} summary @returns {Line[]} */
function longHoldLines(row, summary) {
  const holds = longHolds(row);
  if (holds.length === 0) return [];
  const [longest] = holds;
  const [most, least] = [longest, holds[holds.length - 1]].map((hold) => duration(lengthOf(hold)));
  const number = `${holds.length === row.longest.length ? 'at least ' : ''}${holds.length}`;
  const lengths = holds.length > 1 && `${[...new Set([least, most])].join(' to ')}, `;
  const title = holds.length === 1 ? `longest hold ${most}` : `${number} long holds`;
  const on = holds.every(({ key }) => key === longest.key) ? 'on' : 'the longest on';
  const link = evidenceLink('/key', { key: longest.key }, longest.from_ms, longest.to_ms);
  const acquired = holds.every(({ source }) => source === longest.source) ? 'Acquired' : 'The longest was acquired';
  const where = longest.source ? `${acquired} in ${keyText(longest.source)}. ` : '';
  const facts = html`${lengths}${on} <a href=${link}><${Key} of=${longest.key} link=${false} whole /></a>
    <div class="muted detail">${where}The others averaged ${duration(usualHold(row, holds))}.</div>`;
  const ends = holds.flatMap((hold) => [hold.from_ms, hold.to_ms]);
  const times = spanText({ from_ms: Math.min(...ends), to_ms: Math.max(...ends) });
  return [{ subject: html`<mark>${title}</mark>`, facts, seen: seenOf(holds, row, summary), times, tone: 'warn' }];
}

/** @param {Api.HoldRow} row @param {Api.Holds} summary @returns {Line[]} */
function peakLines(row, summary) {
  const client = peakClient(row);
  if (!client) return [];
  const { peak, holds, most_at_once: most } = client;
  const subject = html`<b>${count(most)} held at once</b>`;
  const seen = seenOf([{ ...peak, client: holds.client }], row, summary);
  return [
    { subject, facts: `by one client, for ${duration(lengthOf(peak))}`, seen, times: spanText(peak), tone: 'plain' },
  ];
}

/**
 * Marks all values but the first one that was used. Only the slots are known for every hold.
 * @param {Api.HoldSetting} setting @param {Api.HoldSetting[]} all @returns {Line}
 */
function settingLine(setting, all) {
  const { name, seen } = setting;
  const holds = `in ${name === 'slots' ? '' : 'at least '}${counted(seen.count, 'hold')}`;
  const line = { facts: name === 'wait' ? 'in requests that failed' : holds, seen, times: spanText(seen) };
  const isFirst = setting === all.find((other) => other.name === name);
  if (isFirst) return { ...line, subject: html`<span>${settingText(setting)}</span>`, tone: 'plain' };
  return { ...line, subject: html`<mark>${settingText(setting)}</mark>`, tone: 'warn' };
}

/** @param {Api.HoldRow} row @param {Api.Holds} summary @param {Content} subject @returns {Line[]} */
function linesOf(row, summary, subject) {
  const { common, differing } = settingsOf(row);
  const facts = [counted(row.holds.count, 'hold'), ...common.map(settingText)].join(' · ');
  const errors = row.errors.count > 0 ? [errorLine(row.errors)] : [];
  return [
    { subject, facts, seen: row.holds, times: timesOf(row, summary) },
    ...errors,
    ...longHoldLines(row, summary),
    ...peakLines(row, summary),
    ...differing.map((one) => settingLine(one, differing)),
  ];
}

/** A marked line names one of its clients, which shows the deployment that they belong to. @param {Line} line */
function clientsCell({ seen: { clients, client }, tone = 'plain' }) {
  if (clients === 0) return null;
  if (clients === 1) return clientLink(client);
  if (tone === 'plain') return counted(clients, 'client');
  return html`${clientLink(client)}<div class="muted detail">and ${count(clients - 1)} more</div>`;
}

/**
 * @param {{of: ReturnType<typeof useHolds>, by: 'pattern' | 'program', ofKey?: boolean}} props
 * by: what names a row; ofKey: the page is about one key
 */
export function HoldsCard({ of: { data: summary, problem }, by, ofKey }) {
  const all = summary?.rows ?? [];
  const unusual = all.filter((row) => summary && isUnusual(row, summary));
  const [rows, more] = useFirst([...new Set([...unusual, ...all])], Math.max(firstRows, unusual.length));
  if (problem && !summary) {
    const why = problem.status === 404 ? 'the leader runs an older version' : problem.message;
    return html`<p class="holds-summary muted">Errors and lock settings can’t be summarized: ${why}.</p>`;
  }
  if (!summary || (all.length === 0 && !summary.gaps)) return null;

  const hasPatterns = !ofKey && new Set(all.map((row) => row.pattern)).size > 1;
  const subjectOf = (/** @type {Api.HoldRow} */ { program, pattern }) => {
    const keys = patternLink({ pattern, namespace: '' });
    if (by === 'pattern') return keys;
    return html`<a href=${linkTo({ program })}>${programName(program)}</a>${hasPatterns && html`<div>${keys}</div>`}`;
  };
  const list = table({
    label: 'Lock usage',
    rows: rows.flatMap((row) => linesOf(row, summary, subjectOf(row))),
    empty: html`<div></div>`,
    columns: [
      {
        name: by === 'pattern' ? 'Keys' : 'Program',
        kind: 'key',
        class: ({ tone }) => (tone ? `subject part ${tone}` : 'subject'),
        cell: (line) => line.subject,
      },
      { name: 'Holds and settings', kind: 'prose', class: 'subject', cell: (line) => line.facts },
      { name: 'Clients', kind: 'name', class: 'subject', cell: clientsCell },
      { name: 'When', class: ({ tone = '' }) => tone, cell: (line) => html`<${When} of=${line.seen.chart} />` },
      { name: 'First to last', class: 'times', cell: (line) => line.times },
    ],
  });
  return html`<section class="card flush holds-summary blocks">
    <header><h2>Lock usage</h2><span class="muted">${spanText(summary)}, without current holds</span></header>
    ${list}${more}
    <${Gaps} of=${summary.gaps} from=${summary.from_ms} what="Holds" />
  </section>`;
}
