// The requests of each program, and those of the selected patterns and clients.
import { html, Name } from '../ui.js';
import { count, keyText } from '../format.js';
import { matches } from '../parts/match.js';
import { RequestRows } from './rows.js';
import { clientLink, counted, linkTo, patternLink, special } from './text.js';

/** @typedef {Omit<Api.Requests['programs'][number], 'patterns'> & {patterns: string[]}} Program */

/** How many patterns a program's row names. */
const namedPatterns = 2;

/** @param {Api.Requests} report @returns {Program[]} */
function programsOf({ programs }) {
  return programs.map((row) => ({ ...row, patterns: row.patterns.map((item) => item.pattern) }));
}

/** @param {{of: Api.Requests, pattern?: string, q: string}} props pattern: the selected one */
export function Programs({ of: report, pattern = '', q }) {
  const nameCell = (/** @type {Program} */ row) => {
    const link = linkTo({ program: row.program, pattern });
    const name = row.program
      ? html`<a href=${link}><${Name} of=${row.client ?? row.program} whole /></a>`
      : special('Other programs');
    const clients = row.clients > 1 && html`<span class="muted detail">${counted(row.clients, 'client')}</span>`;
    return html`<div class="named">${name}${clients}</div>`;
  };
  const names = [
    { name: 'Program', kind: 'key', class: 'subject', cell: nameCell },
    { name: 'Keys', kind: 'key', class: 'subject patterns', cell: patternsCell },
  ];
  const rows = programsOf(report).filter((row) => matches(q, row.program, row.client, ...row.patterns));
  return html`<${RequestRows} of=${report} title="Programs" rows=${rows} names=${names} brief=${!pattern} />`;
}

/** @param {Program} row */
function patternsCell({ patterns, jobs = [] }) {
  const isJob = (/** @type {string} */ key) => jobs.some((job) => job.pattern === key);
  const links = patterns
    .slice(0, namedPatterns)
    .map((pattern) => patternLink({ pattern, namespace: '', job: isJob(pattern) }));
  const rest = patterns.slice(namedPatterns).map(keyText);
  const more =
    rest.length > 0 && html`<span class="muted detail" title=${rest.join('\n')}>+${count(rest.length)}</span>`;
  return html`<div class="program">${links}${more}</div>`;
}

/** The patterns of one program. @param {{of: Api.Requests, program: string, q: string}} props */
export function Patterns({ of: report, program, q }) {
  const names = [
    {
      name: 'Pattern',
      kind: 'key',
      class: 'subject',
      cell: (/** @type {Api.RequestRow} */ row) => patternLink(row, program),
    },
  ];
  const rows = report.rows.filter((row) => row.program === program && matches(q, row.pattern));
  return html`<${RequestRows} of=${report} title="Keys" rows=${rows} names=${names} />`;
}

/** @param {Api.RequestRow} row */
function requestsText({ current, previous }) {
  const hasStopped = current.requests === 0 && previous.requests > 0;
  return (
    counted(current.requests, 'request') + (hasStopped ? `, ${count(previous.requests)} in the previous period` : '')
  );
}

/** @param {{of: Api.Requests, q: string, title?: string}} props */
export function ClientRows({ of: report, q, title = 'Clients' }) {
  const { clients } = report;
  const hasPatterns = new Set(clients.map((row) => row.pattern)).size > 1;
  const cell = (/** @type {Api.RequestRow} */ row) => html`<div class="program">
    ${row.client ? clientLink(row.client) : special('Other clients')}${hasPatterns && patternLink(row)}
    <span class="muted detail">${requestsText(row)}</span>
  </div>`;
  const names = [{ name: 'Client', kind: 'key', class: 'subject', cell }];
  const rows = clients.filter((row) => matches(q, row.client, row.program, row.pattern));
  return html`<${RequestRows} of=${report} title=${title} rows=${rows} names=${names} clients=${clients} />`;
}
