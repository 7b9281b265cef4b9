// Who caused the waiting. Unlike the request counts, this includes the waits that haven't ended yet.
import { useState } from '../../vendor/hooks.mjs';
import { html, Name } from '../ui.js';
import { keyText } from '../format.js';
import { longWait } from '../history/entry.js';
import { table } from '../parts/table.js';
import {
  clientLink,
  counted,
  linkTo,
  patternLink,
  percent,
  period,
  programName,
  span,
  special,
  useFirst,
} from './text.js';

/** How many causes the table shows at first, and how many waiting programs of each. */
const firstRows = 6;
const namedWaiters = 2;

/** How many standbys are named below the table. */
const namedStandbys = 3;

const otherCauses = {
  cooldown: 'Cooldowns',
  pause: 'Pauses',
  election: 'Time without a leader',
  handover: 'The server’s commits',
};

/** @param {Api.ProgramCause} row */
function causeCell({ cause, holder, clients }) {
  if (cause !== 'holder') return special(otherCauses[cause], '');
  if (!holder) return special('Other holders');
  if (clients === 1) return clientLink(holder);
  const link = html`<a href=${linkTo({ program: holder })}><${Name} of=${holder} whole /></a>`;
  return html`<div class="named">${link}<span class="muted detail">${counted(clients, 'client')}</span></div>`;
}

/** @param {Api.ProgramCause} row */
function waitersText({ waiters }) {
  const rest = waiters.length - namedWaiters;
  return waiters.slice(0, namedWaiters).map(keyText).join(', ') + (rest > 0 ? ` and ${rest} more` : '');
}

/** @typedef {{of: Api.Contention, pattern: string, program: string, clients: Api.RequestRow[]}} Props clients: the program's */

/**
 * Returns the waiting that the selected program caused, and its own part of other waiting, each with its share among these.
 * @param {Api.ProgramCause[]} causes @param {Props} props
 */
function concerning(causes, { program, clients }) {
  if (!program) return causes;
  const names = new Set([program, ...clients.map((row) => row.client)]);
  const own = causes.flatMap((row) => {
    if (names.has(row.holder)) return row;
    if (!row.waiters.includes(program)) return [];
    return row.wait_by_waiter_ms ? { ...row, waiters: [program], wait_ms: row.wait_by_waiter_ms[program] } : row;
  });
  own.sort((a, b) => b.wait_ms - a.wait_ms);
  const whole = own.reduce((sum, row) => sum + row.wait_ms, 0);
  return own.map((row) => ({ ...row, share: whole > 0 ? row.wait_ms / whole : 0 }));
}

/** @param {Api.Contention} profile */
const countedPeriod = ({ from, to, known_since: known }) => period({ from: Math.max(from, known), to });

/** Describes the longest standbys, because a client behind a hung copy of its program also counts as one. @param {Props} props */
function standbyLines({ of: profile, program, clients }) {
  const names = new Set([program, ...clients.map((row) => row.client)]);
  const named = profile.rows.filter((row) => row.standby && row.holder && row.waiter && row.wait_ms >= longWait);
  const selected = named.filter((row) => !program || names.has(row.holder) || names.has(row.waiter));
  return selected.slice(0, namedStandbys).map(
    (row) => html`<p class="standby">
      ${programName(row.waiter)} was on standby for ${span(row.wait_ms)}, while${' '}
      ${programName(row.holder)} held ${patternLink(row)}.
    </p>`,
  );
}

/** @param {Props & {total?: Api.RequestFigures}} props */
export function Waiting(props) {
  const profile = props.of;
  const [isSplit, setSplit] = useState(false);
  const byPattern = concerning(profile.causes ?? [], props);
  const byProgram = profile.programs ? concerning(profile.programs, props) : byPattern;
  const [rows, more] = useFirst(isSplit ? byPattern : byProgram, firstRows);
  const standbys = standbyLines(props);
  if (rows.length + standbys.length === 0) return null;

  const list = table({
    label: 'Causes of waiting',
    rows,
    columns: [
      {
        name: 'Caused by',
        kind: 'key',
        cell: (row) => html`${causeCell(row)}<div class="narrow">${keyText(row.pattern)}</div>`,
      },
      {
        name: 'Keys',
        kind: 'name',
        from: 'tablet',
        cell: (row) => (row.pattern || isSplit ? patternLink(row) : special('Various keys', '')),
      },
      { name: 'Who waited', from: 'desktop', class: 'waited', cell: waitersText },
      {
        name: 'Waiting',
        kind: 'num',
        cell: (row) => span(row.wait_ms),
        help: 'The time of all waiters together, including unfinished waits but not standbys',
      },
      { name: 'Share', kind: 'num', from: 'tablet', cell: (row) => percent(row.share) },
    ],
  });
  const toggle = html`<button type="button" class="small more" onClick=${() => setSplit(!isSplit)}>
    ${isSplit ? 'Group by program' : 'Split by key'}
  </button>`;
  const longest = props.total?.wait.max_ms ?? 0;
  const isPartial = longest > 2 * byProgram.reduce((sum, row) => sum + row.wait_ms, 0);
  return html`<section class="card flush blame">
    <header>
      <h2>Who caused the waiting</h2><span class="muted">${countedPeriod(profile)}</span>
      ${byPattern.length > byProgram.length && toggle}
    </header>
    ${rows.length > 0 && list}${more}
    ${standbys.length > 0 && html`<footer>${standbys}</footer>`}
    ${isPartial && html`<footer>One request waited ${span(longest)}, so these causes explain only part of the waiting.</footer>`}
  </section>`;
}
