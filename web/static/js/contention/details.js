// The busiest keys of one pattern, and what made its requests fail.
import { html, Key } from '../ui.js';
import { count } from '../format.js';
import { table } from '../parts/table.js';
import { clientLink, special, useFirst } from './text.js';

/** How many rows a table shows at first. */
const firstRows = 6;

const obstacles = {
  holder: 'Other or unknown holders',
  cooldown: 'A cooldown',
  no_leader: 'No leader',
  commit: 'The server’s commits',
};

/** @param {Api.RequestKey} row */
const triesOf = (row) => row.failed_tries;

/** @param {Api.RequestKey} row */
const refusedOf = (row) => row.failed - triesOf(row);

/** @param {{of: Api.RequestKey[]}} props */
export function BusiestKeys({ of }) {
  const [rows, more] = useFirst(of, firstRows);
  if (rows.length === 0) return null;
  const keys = table({
    label: 'Busiest keys',
    rows,
    columns: [
      { name: 'Key', kind: 'key', cell: (row) => html`<${Key} of=${row.key} />` },
      { name: 'Requests', kind: 'num', cell: (row) => count(row.requests) },
      of.some(triesOf) && { name: 'Failed tries', kind: 'num', cell: (row) => count(triesOf(row)) },
      of.some(refusedOf) && { name: 'Timed out or rejected', kind: 'num', cell: (row) => count(refusedOf(row)) },
      of.some((row) => row.expired > 0) && { name: 'Expired', kind: 'num', cell: (row) => count(row.expired) },
    ],
  });
  return html`<section class="card flush busiest">
    <header><h2>Busiest keys</h2><span class="muted">At least this many, from all programs</span></header>
    ${keys}${more}
  </section>`;
}

/** @param {Api.RequestBlocker} blocker */
function blockerCell({ cause, holder, key }) {
  return html`${holder ? clientLink(holder) : special(obstacles[cause], '')}
    ${key && html`<div class="detail program"><span class="muted">mostly</span><${Key} of=${key} /></div>`}`;
}

/** @param {{of: Api.RequestBlocker[]}} props */
export function Blockers({ of }) {
  const [rows, more] = useFirst(of, firstRows);
  if (rows.length === 0) return null;
  const blockers = table({
    label: 'Who was in the way',
    rows,
    columns: [
      { name: 'Holder', kind: 'key', cell: blockerCell },
      { name: 'Failed tries', kind: 'num', cell: (row) => count(row.failed_tries) },
      { name: 'Timed out', kind: 'num', cell: (row) => count(row.timeouts) },
    ],
  });
  return html`<section class="card flush blockers">
    <header><h2>Who was in the way</h2></header>
    ${blockers}${more}
  </section>`;
}
