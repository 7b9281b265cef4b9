// Settings: who has access and what is configured, with the routine changes.
import { useState } from '../../vendor/hooks.mjs';
import { html, Badge, Title } from '../ui.js';
import { postSlow } from '../api.js';
import { isTrial, Trial } from '../appliance-state.js';
import { Dialog, save } from '../dialog.js';
import { Command, Warning } from '../parts/controls.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { ChangeDialog, CommandDialog, unreadOutcome } from '../settings/change.js';
import { Confirm } from '../settings/confirm.js';
import { Certificates, Limits, Namespaces, SideCard } from '../settings/fixed.js';
import { ClientTokens, Receivers, Users } from '../settings/lists.js';
import { Reminders } from '../settings/reminders.js';
import { WaitingDialog } from '../settings/steps.js';
import { nodesText, titleOf } from '../settings/words.js';
import { hasRole, notify } from '../state.js';

/** @typedef {import('../settings/lists.js').Request} Request */
/** @typedef {import('../settings/change.js').Outcome} Outcome */
/** @typedef {import('../settings/reminders.js').Status} Status */

/** How often the lists and the state of the changes are refreshed, in ms. */
const interval = 5000;
const statusInterval = 15000;
/** A sign-in counts as recent if it leaves this many ms for filling in a dialog. */
const dialogTime = 60000;
/** The tasks that the console can't carry out, even where editing is on. */
const commandTasks = ['edit', 'renew', 'enable'];
/** The user that a bundle creates by itself. */
const metricsUser = 'prometheus';

export function Settings() {
  useNoFeed();
  const denied = html`<${Warning} tone="info" says="Only users with the admin role can see the settings." />`;
  return html`<${Title} title="Settings" question="Who has access, and what is configured" />
    ${hasRole('admin') ? html`<${AdminView} />` : denied}`;
}

function AdminView() {
  const inventory = useApi('/settings', {}, interval);
  const status = useApi('/settings/changes', {}, statusInterval, String(inventory.data?.unanswered));
  const [task, open] = useState(/** @type {Request | 'finish' | 'copy' | null} */ (null));
  const close = () => {
    open(null);
    inventory.reload();
    status.reload();
  };
  /** @param {Outcome} next */
  const conclude = (next) => {
    close();
    if (next.result.secret || next.result.problem) unreadOutcome.value = next;
    else announce(next.result);
  };
  const cards = (/** @type {Api.Inventory} */ of) => html`<div class="settings">
    <div class="stack">
      <${ClientTokens} of=${of} open=${open} editable=${status.data?.enabled} />
      <${Users} of=${of} open=${open} />
      <${Receivers} of=${of} open=${open} reload=${inventory.reload} />
    </div>
    <div class="stack">
      ${answered(status, (now) => html`<${Editing} of=${of} status=${now} open=${open} />`)}
      ${[Namespaces, Limits, Certificates].map((Card) => html`<${Card} of=${of} open=${open} />`)}
    </div>
  </div>`;
  // The status can take seconds if a node hangs.
  const dialog = status.data
    ? html`<${TaskDialog} task=${task} inventory=${inventory.data} status=${status.data}
      onClose=${close} onOutcome=${conclude} />`
    : html`<${WaitingDialog} title="Contacting the nodes" problem=${status.problem} onClose=${close} />`;
  return html`<${Trial} />
    ${status.data && html`<${Reminders} of=${status.data} onAct=${open} />`}
    ${answered(inventory, cards)}
    ${task && !unreadOutcome.value && dialog}`;
}

/** @param {Api.ConsoleChangeResult} result */
function announce({ revision, pending, problem }) {
  if (problem) notify(`The change is incomplete, because ${problem.message}. ${problem.hint}`, true);
  else if (pending.length > 0) notify(`Revision ${revision} is in effect, except on ${nodesText(pending)}.`);
  else notify(`Revision ${revision} is in effect on all nodes.`);
}

/** @param {{of: Api.Inventory, status: Status, open: (task: Request | 'copy') => void}} props */
function Editing({ of, status, open }) {
  if (!status.enabled) {
    const button = of.changed_by === 'apply' ? 'Turn on…' : '';
    return html`<${SideCard} title="Editing is off" button=${button} onClick=${() => open({ kind: 'enable', name: '' })}>
      ${status.problem && html`<p class="reason">${status.problem.message}.</p>`}
      <p class="muted">The buttons on this page show you how to make each change.</p>
    <//>`;
  }
  const hasReachedAll = status.pending.length === 0 && !status.forked;
  const lag = status.forked ? 'in conflict' : `pending on ${status.pending.join(', ')}`;
  const facts = [
    ['Revision', status.revision],
    ['Nodes', hasReachedAll ? html`<${Badge} kind="ok">up to date<//>` : html`<${Badge} kind="warn">${lag}<//>`],
  ];
  return html`<${SideCard} title="Configuration" button="Download…" onClick=${() => open('copy')}><${Facts} of=${facts} /><//>`;
}

/**
 * @param {{task: Request | 'finish' | 'copy', inventory: Api.Inventory, status: Status, onClose: () => void,
 *   onOutcome: (outcome: Outcome) => void}} props
 */
function TaskDialog({ task, inventory, status, onClose, onOutcome }) {
  const [wasEnabled] = useState(status.enabled); // a refresh must not replace a form
  const common = { isFresh: status.fresh_ms > dialogTime, onClose };
  if (task === 'finish') return html`<${Confirm} ...${finish(status)} ...${common} />`;
  if (task === 'copy') return html`<${Confirm} ...${copy(status)} ...${common} />`;
  if (isTrial()) {
    return html`<${Dialog} title=${titleOf(task)} onClose=${onClose}>
      <p>A trial’s settings are fixed. Set the appliance up for production on the Deploy page first.</p>
      <div class="buttons"><button type="button" class="primary" onClick=${onClose}>Close</button></div>
    <//>`;
  }
  const turnsMetricsOff = task.kind === 'remove-user' && task.name === metricsUser;
  const needsCommand = !wasEnabled || commandTasks.includes(task.kind) || turnsMetricsOff;
  if (needsCommand) return html`<${CommandDialog} task=${task} inventory=${inventory} onClose=${onClose} />`;
  return html`<${ChangeDialog} initial=${task} inventory=${inventory} onOutcome=${onOutcome} ...${common} />`;
}

/** @param {Status} status */
const finish = ({ revision }) => ({
  title: 'Finish the last change',
  path: '/actions/finish-settings',
  button: 'Finish',
  harmless: true,
  says: html`<p>This sends revision ${revision} to the nodes that don’t have it yet. They don’t need a restart.</p>`,
  read: async (/** @type {Response} */ response) => announce(await response.json()),
});

/** @param {Status} status */
function copy({ unreachable }) {
  const gap = html`<p>The console can’t reach ${nodesText(unreachable)}, which may have newer settings.</p>`;
  return {
    title: 'Download a copy of the settings',
    path: '/actions/download-description',
    button: 'Download',
    done: 'Copy downloaded. Keep it with your bundle.',
    harmless: true,
    says: html`<p>The file contains the client tokens and the receivers’ secrets. <b>Store it as you store passwords.</b></p>
      <p>Before you rebuild the cluster, update your bundle from it:</p>
      <${Command} text="ticketing generate pull BUNDLE --from FILE" />
      ${unreachable.length > 0 && gap}`,
    read: saveCopy,
  };
}

/** Saves a download, and only then ends the reminder. @param {Response} response @param {string} token */
async function saveCopy(response, token) {
  const name = response.headers.get('Content-Disposition')?.split('"')[1] ?? 'description.json.gz';
  save(await response.blob(), name);
  const revision = Number(/\d+/.exec(name)?.[0]);
  await postSlow('/settings/downloaded', { revision }, { token }).catch((/** @type {Error} */ err) =>
    notify(`The reminder may stay, although you have the copy: ${err.message}.`, true),
  );
}
