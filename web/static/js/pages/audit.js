// The audit logs of all nodes: what operators did, and why.
import { html, Badge, Empty, Key, Title } from '../ui.js';
import { actions } from '../audit-actions.js';
import { keyText } from '../format.js';
import { setting } from '../jobs.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { currentPage, replaceParams } from '../state.js';

/** How many lines the page requests. An action has two. */
const limit = 200;

const outcomes = {
  requested: { tone: 'warn', text: 'no result' },
  done: { tone: 'ok', text: 'done' },
  rejected: { tone: 'warn', text: 'rejected' },
  unknown: { tone: 'bad', text: 'unknown' },
};

/** The parts of a target that are only numbers of the server's own. The tooltip has them. */
const internalParts = ['waiter', 'connection', 'token', 'up_to_token'];

export function Audit() {
  const q = currentPage().query.get('q') ?? '';
  const polled = useApi('/audit', { limit }, 3000);
  useNoFeed();
  const filter = (/** @type {Typed} */ event) => replaceParams('/audit', { q: event.currentTarget.value });
  return html`<${Title} title="Audit" question="Actions by operators, on all nodes" />
    <${SilentNodes} nodes=${polled.data?.nodes ?? []} />
    <div class="toolbar">
      <input type="search" aria-label="Filter the log" placeholder="Filter by user, key or reason" value=${q} maxlength="128"
        onInput=${filter} />
    </div>
    ${answered(polled, (log) => html`<${Log} of=${log} q=${q} />`)}`;
}

/** @param {{nodes: Api.Audit['nodes']}} props */
function SilentNodes({ nodes }) {
  const silent = nodes.filter((node) => node.error);
  if (silent.length === 0) return null;
  return html`<div class="banner">
    Entries of ${silent.map((node) => node.id).join(' and ')} are missing.
    <small>${silent.map((node) => `${node.id}: ${node.error}`).join('; ')}</small>
  </div>`;
}

/** @param {{of: Api.Audit, q: string}} props */
function Log({ of: { file, lines, nodes }, q }) {
  if (!file) {
    return html`<div class="banner bad" role="alert">
      Actions are disabled: the audit log cannot be opened.
      <small>See the server log for the reason, and check admin.audit_file.</small>
    </div>`;
  }
  const all = actions(lines);
  const matches = (/** @type {Api.AuditLine} */ line) =>
    [line.user, line.action, line.reason, line.outcome, ...Object.values(line.target ?? {})].join(' ').includes(q);
  const rows = table({
    label: 'Actions',
    rows: all.filter(matches),
    rowKey: (line) => `${line.log} ${line.seq}`,
    empty: html`<${Empty} title=${q ? 'No matching entries' : 'No entries yet'} />`,
    columns: [
      { name: 'Time', cell: (line) => html`<${Time} at=${line.at} /><div class="narrow">${line.user}</div>` },
      { name: 'User', from: 'tablet', cell: userCell },
      { name: 'Action', kind: 'prose', cell: actionCell },
      { name: 'Outcome', cell: outcomeCell },
      { name: 'Reason', kind: 'prose', from: 'desktop', cell: (line) => keyText(line.reason) },
      nodes.some((node) => node.id) && { name: 'Logged on', from: 'desktop', cell: (line) => line.log },
    ],
  });
  return html`<section class="card flush audit">
    ${rows}
    <footer class="muted">
      ${lines.length >= limit && `The page and its filter cover the newest ${all.length} actions. `}
      To verify this node's log, run <code>ticketing audit verify ${file}</code>
    </footer>
  </section>`;
}

/** @param {Api.AuditLine} line */
function userCell({ user, role, via, node, address }) {
  return html`<span title="role ${role}, via ${via}${node ? ` and node ${node}` : ''}, from ${address}">${user}</span>`;
}

/** @param {Api.AuditLine} line */
function actionCell({ action, target = {}, reason, error }) {
  const text = (/** @type {string[][]} */ parts) => keyText(parts.map((part) => part.join(' ')).join(', '));
  const details = Object.entries(target)
    .filter(([name]) => name !== 'key' && !internalParts.includes(name))
    .map(([name, value]) => (name.endsWith('_ms') ? [name.slice(0, -3), setting(Number(value))] : [name, value]));
  return html`<b title=${text(Object.entries(target))}>${action}</b> ${target.key && html`<${Key} of=${target.key} whole /> `}
    <span class="muted">${text(details)}</span>
    ${error && html`<div class="detail late">${keyText(error)}</div>`}
    <div class="narrow early">${reason && html`<q>${keyText(reason)}</q>`}</div>`;
}

/** @param {Api.AuditLine} line */
function outcomeCell({ outcome }) {
  return html`<${Badge} kind=${outcomes[outcome].tone}>${outcomes[outcome].text}</${Badge}>`;
}
