import { useState } from '../../vendor/hooks.mjs';
import { html, Title, Badge } from '../ui.js';
import { Appliance } from '../appliance.js';
import { Appliances } from '../appliance-state.js';
import { Commits } from '../commits.js';
import { counted } from '../contention/text.js';
import { ActionDialog, useAction } from '../dialog.js';
import { count, duration, moment } from '../format.js';
import { Limits } from '../limits.js';
import { Menu, Warning } from '../parts/controls.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { chosenRange } from '../parts/range.js';
import { table } from '../parts/table.js';
import { Problems } from '../problems/list.js';
import { memberStepsOf } from '../settings/commands.js';
import { StepsDialog, WaitingDialog } from '../settings/steps.js';
import { currentPage, hasRole, href, outage, overview } from '../state.js';
import { spareText, clusterHealth } from '../members.js';
import { UnknownVitals, vitalColumns } from '../vitals.js';
import { consoleLink } from '../signin/provider.js';

/** @typedef {(action: import('../dialog.js').Action) => void} OnAct */
/** @typedef {{action: import('../dialog.js').Action, leaving?: string}} MemberChange leaving: the ID of a removed node */
/** @typedef {(change: MemberChange) => void} OnChange */
/** @typedef {import('../vitals.js').Nodes} Nodes */

export function Cluster() {
  const answer = useApi('/cluster', {}, 1500);
  const here = useApi('/node', {}, 1500);
  const nodes = useApi('/nodes', {}, 5000);
  const [dialog, openDialog] = useAction(() => {
    answer.reload();
    here.reload();
  });
  const [change, openChange] = useState(/** @type {MemberChange | null} */ (null));
  useNoFeed();
  const { id, durable, draining, appliance } = here.data ?? {};
  const clustered = answer.data?.clustered;
  const hasLeader = answer.data && !(clustered && !answer.data.leader); // without a leader, all actions would fail
  const addMember = () => openChange({ action: add });
  const backup = html`<button type="button" onClick=${() => openDialog(snapshot)}>Download backup…</button>`;
  const actions = html`${durable && backup}
    <${Menu}>
      ${clustered && html`<button type="button" onClick=${addMember}>Add member…</button>`}
      <button type="button" class="danger" onClick=${() => openDialog(drain(id))}>
        Drain ${id ? `node ${id}` : 'this server'}…
      </button>
    <//>`;
  const drainingNote = html`<${Warning} says="${id ? `Node ${id}` : 'This server'} is draining.">
    <p>It doesn’t serve clients until you restart it.</p>
  <//>`;
  const content = answered(answer, (d) =>
    d.clustered
      ? html`<${Members} of=${d} nodes=${nodes} onAct=${openDialog} onChange=${openChange} />`
      : html`<${Single} nodes=${nodes} durable=${durable} />`,
  );
  return html`<${Title} title="Cluster" question="Nodes, health and limits">
      ${hasRole('admin') && hasLeader && actions}
    </${Title}>
    ${draining && drainingNote}
    <${Upgrade} onAct=${openDialog} />
    <div class="stack cluster">
      ${content}
      ${durable && !outage.value && html`<${Commits} clustered=${clustered} />`}
      ${!outage.value && html`<${Problems} only="server" />`}
    </div>
    ${appliance && html`<${Appliances} />`}
    ${hasRole('admin') && appliance && html`<${Appliance} id=${id} onAct=${openDialog} />`}
    ${answer.data && !outage.value && html`<${Limits} />`}
    ${dialog}
    ${change && html`<${MemberDialog} ...${change} onClose=${() => openChange(null)} onDone=${answer.reload} />`}`;
}

/**
 * Adds or removes a member, or shows the steps if the cluster has a bundle.
 * @param {MemberChange & {onClose: () => void, onDone: () => void}} props
 */
function MemberDialog({ action, leaving, onClose, onDone }) {
  const { data, problem } = useApi('/settings', { local: 1 }, 0);
  if (!data) return html`<${WaitingDialog} title=${action.title} problem=${problem} onClose=${onClose} />`;
  if (data.changed_by === 'files') return html`<${ActionDialog} ...${action} onClose=${onClose} onDone=${onDone} />`;
  return html`<${StepsDialog} title=${action.title} steps=${memberStepsOf(data.changed_by, leaving)} onClose=${onClose}>
    <p>
      This cluster was installed from a bundle. Change its nodes there, so that the settings and your clients’
      files stay correct.
    </p>
  <//>`;
}

/** A rise of the feature level that is still to come. @param {{onAct?: OnAct}} props */
export function Upgrade({ onAct }) {
  const u = overview.value?.data.upgrade;
  if (!u) return null;
  const due = u.waiting_for.length === 0;
  const progress = `Upgrade in progress: waiting for ${u.waiting_for.join(', ')}.`;
  const action = onAct
    ? html`<button type="button" onClick=${() => onAct(finalize(u))}>Finalize…</button>`
    : html`<a href=${href('/cluster')}>Finalize on the Cluster page</a>`;
  return html`<section class="banner upgrade" aria-label="Upgrade">
    <div>
      <b>${due ? 'The upgrade can be finalized.' : progress}</b>
      <small>${due ? 'Until then, new features are off, and you can roll back.' : u.hint}</small>
    </div>
    ${due && hasRole('admin') && action}
  </section>`;
}

/** @param {{nodes: Nodes, durable?: boolean}} props */
function Single({ nodes, durable }) {
  const says = durable
    ? 'Locks are stored on disk and survive a restart. A cluster of three nodes also survives the loss of a node.'
    : html`Locks are kept in memory and are lost on restart. To keep them, start the server without <code>--in-memory</code>.`;
  const rows = [{ id: nodes.data?.nodes[0].id ?? '' }];
  return html`<section class="card flush node-list blocks">
    <header><h2>Single server</h2><span>${says}</span></header>
    ${table({ label: 'This server', rows, columns: vitalColumns(nodes, durable) })}
  </section>`;
}

/** @param {{of: Api.Cluster, nodes: Nodes, onAct: OnAct, onChange: OnChange}} props */
function Members({ of: d, nodes, onAct, onChange }) {
  const { spare, ill } = clusterHealth(d);
  const total = d.members.length;
  const mayAct = hasRole('admin') && d.leader !== '';
  const list = table({
    label: 'Members',
    rows: d.members,
    rowKey: (m) => m.id,
    columns: [
      { name: 'Node', class: 'subject', title: (m) => m.reason, cell: nodeCell },
      ...vitalColumns(nodes, true),
      mayAct && { name: 'Actions', kind: 'actions', cell: (m) => memberActions(m, total, onAct, onChange) },
    ],
  });
  return html`<section class="card flush node-list blocks">
    <header>
      <h2>${d.leader ? `${total - ill.length} of ${total} nodes healthy now` : 'No leader'}</h2>
      <${Badge} kind=${spareTone(spare)}>${spareText(spare)}</${Badge}>
      <span class="muted">as seen by ${d.self}</span>
      <a class="more" href=${pastLink()}>Past leaders and outages</a>
    </header>
    ${list}
    <${UnknownVitals} of=${nodes} />
    <details><summary>Addresses and Raft details</summary><${Details} of=${d} /></details>
  </section>`;
}

/** @param {{of: Api.Cluster}} props */
function Details({ of: d }) {
  const voters = d.members.filter((m) => m.role !== 'nonvoter');
  const addresses = (
    /** @type {Api.Member} */ m,
  ) => html`clients <code>${m.client}</code>, cluster <code>${m.raft}</code>
    ${m.admin && html`, console <a href=${consoleLink(m.admin)}>${m.admin}</a>`}`;
  const facts = [
    ...d.members.map((m) => [m.id, addresses(m)]),
    ['Quorum', `${d.quorum} of ${voters.length} voters`],
    ['Term', count(d.term)],
    ['Commit index', count(d.indexes.commit)],
    ['Applied index', count(d.indexes.applied)],
    ['Last index', count(d.indexes.last)],
  ];
  return html`<${Facts} of=${facts} />`;
}

/** @param {number} spare */
function spareTone(spare) {
  if (spare < 0) return 'bad';
  return spare === 0 ? 'warn' : 'ok';
}

/** @param {Api.Member} m */
function nodeCell(m) {
  const lag = m.health === 'behind' && m.lag > 0 && `${counted(m.lag, 'change')} behind`;
  const notes = [m.client, m.role === 'nonvoter' && 'non-voter', lag].filter(Boolean);
  return html`<b>${m.id}</b> ${state(m)}<div class="muted detail">${notes.join(' · ')}</div>`;
}

/** @param {Api.Member} m @param {number} total members @param {OnAct} onAct @param {OnChange} onChange */
function memberActions(m, total, onAct, onChange) {
  const canLead = m.role === 'voter' && m.health === 'healthy';
  const canVote = m.role === 'nonvoter';
  const leave = () => onChange({ action: remove(m), leaving: m.id });
  const vote = html`<button type="button" class="small" onClick=${() => onAct(promote(m))}>Promote to voter…</button> `;
  return html`${canVote && vote}
    <${Menu} label="Actions for node ${m.id}" small>
      ${canLead && html`<button type="button" onClick=${() => onAct(transfer(m))}>Make leader…</button>`}
      ${total > 1 && html`<button type="button" class="danger" onClick=${leave}>Remove…</button>`}
    <//>`;
}

/** @type {Record<string, {kind: 'ok' | 'warn' | 'bad' | '', text: string}>} */
const health = {
  healthy: { kind: 'ok', text: 'healthy' },
  behind: { kind: 'warn', text: 'behind' },
  unreachable: { kind: 'bad', text: 'unreachable' },
  out_of_service: { kind: 'bad', text: 'out of service' },
  diverged: { kind: 'bad', text: 'diverged' },
  draining: { kind: 'warn', text: 'draining' },
  waiting: { kind: 'warn', text: 'waiting to join' },
  unknown: { kind: '', text: 'unknown' },
};

/** @param {Api.Member} m */
function state(m) {
  if (m.role === 'leader' && !down(m)) return html`<${Badge} kind="accent">leader</${Badge}>`;
  const { kind, text } = health[m.health];
  const since =
    m.health !== 'healthy' &&
    m.health_for_ms > 0 &&
    `since ${moment(new Date(Date.now() - m.health_for_ms), new Date())}`;
  const note = since && html`<span class="muted since" title="for ${duration(m.health_for_ms)}">${since}</span>`;
  return html`<${Badge} kind=${kind}>${m.starting ? 'starting' : text}</${Badge}> ${note}`;
}

/** @param {Api.Member} m */
const down = (m) => health[m.health].kind === 'bad';

/** @param {Api.Member} m */
const transfer = (m) => ({
  title: `Make ${m.id} the leader`,
  path: '/actions/transfer',
  body: { to: m.id },
  button: 'Transfer leadership',
  done: `Leadership is moving to node ${m.id}.`,
  says: html`<p>
    <b>${m.id}</b> becomes the leader. Clients switch to it automatically within about a second.
    Requests in flight may end with an unknown result. No locks are lost.
  </p>`,
});
/** @param {Api.Member} m */
const promote = (m) => ({
  title: `Promote ${m.id} to voter`,
  path: '/actions/promote-member',
  body: { id: m.id },
  button: 'Promote',
  done: `Node ${m.id} is now a voter.`,
  says: html`<p><b>${m.id}</b> then counts toward the quorum. This is rejected until the node has caught up.</p>`,
});
/** @param {Api.Member} m */
const remove = (m) => ({
  title: `Remove ${m.id}`,
  path: '/actions/remove-member',
  body: { id: m.id },
  typed: m.id,
  typedName: 'node ID',
  button: 'Remove node',
  done: `Node ${m.id} was removed.`,
  says: html`<p>
    <b>${m.id}</b> leaves the cluster permanently, and <b>its ID cannot be used again</b>.
    This is rejected if the remaining voters would not have a healthy majority.
  </p>`,
});
/** @param {{target: number, enables: string[]}} u */
const finalize = (u) => ({
  title: 'Finalize the upgrade',
  path: '/actions/finalize-upgrade',
  body: {},
  typed: 'finalize',
  typedName: 'word finalize',
  button: 'Finalize',
  done: 'Upgrade finalized.',
  says: html`<p>Feature level ${u.target} enables:</p><ul>${u.enables.map((feature) => html`<li>${feature}</li>`)}</ul>
    <p>Locks stay held. <b>Afterward, you can't roll back to a version that lacks this level.</b></p>`,
});
const add = {
  title: 'Add member',
  path: '/actions/add-member',
  body: {},
  button: 'Add member',
  done: 'Node added as a non-voter. Start it, then promote it when it is healthy.',
  says: html`<p>The new node joins as a non-voter and receives all data. Choose an ID that this cluster has never used.</p>`,
  fields: [
    { name: 'id', label: 'Node ID', hint: 'As in the new node’s configuration file.' },
    { name: 'raft', label: 'Cluster address', hint: 'The host and port for the other nodes, such as 10.0.0.4:5226.' },
    { name: 'client', label: 'Client address', hint: 'The host and port, exactly as clients write them.' },
    { name: 'admin', label: 'Console address', hint: 'The host and port. You can leave it empty.', optional: true },
  ],
};
const snapshot = {
  title: 'Download backup',
  path: '/actions/snapshot',
  body: {},
  button: 'Download',
  done: 'Backup downloaded.',
  file: 'locks.snapshot',
  harmless: true,
  says: html`<p>
    The backup is a snapshot file with the held locks and the job records.
    To restore it into a new cluster, use <code>ticketing snapshot restore</code>.
  </p>`,
};
/** @param {string} [id] */
const drain = (id) => ({
  title: id ? `Drain node ${id}` : 'Drain this server',
  path: '/actions/drain',
  body: {},
  typed: id || 'drain',
  typedName: id ? 'node ID' : 'word drain',
  button: 'Drain',
  done: id ? `Node ${id} is draining.` : 'The server is draining.',
  says: html`<p>
    ${id ? 'The node' : 'The server'} accepts no new connections, and all waiters get the result <i>busy</i>.${' '}
    ${id && 'It transfers its leadership, but still votes. '}<b>It serves clients again only after a restart.</b>
  </p>`,
});

/** Links to the cluster's events in the chosen range. They are rare, so the default is a week. */
function pastLink() {
  const hasRange = Object.keys(chosenRange(currentPage().query)).length > 0;
  const kind = 'outage,node,leader';
  return href('/history', hasRange ? { kind } : { kind, since: '7d' });
}
