// Reminds admins to resolve conflicting changes, update the remaining nodes, and save a copy.
import { html } from '../ui.js';
import { Advice, Warning } from '../parts/controls.js';
import { useApi } from '../parts/data.js';
import { hasRole, href, overview, thisNode } from '../state.js';
import { nodesText } from './words.js';

/** @typedef {Api.Routes['/settings/changes']} Status */
/** @typedef {{says: string, hint: string, action?: 'finish' | 'copy', bad?: boolean, urgent?: boolean}} Reminder */

/** How often Overview asks for the status, in ms. Each request asks all nodes. */
const overviewInterval = 30000;
const applyCommand = 'ticketing generate pull BUNDLE && ticketing apply BUNDLE';

/** @param {string} id */
function mayBeMember(id) {
  const members = overview.value?.data.members ?? [];
  return members.length === 0 || members.some((member) => member.id === id);
}

/** @param {Status} status @returns {Reminder[]} */
function remindersOf(status) {
  const { enabled, problem, forked, pending, unreachable, revision } = status;
  const { needs_copy: needsCopy, needs_apply: needsApply = [], warnings = [] } = status;
  if (!enabled) return [];
  /** @type {Reminder[]} */
  const list = problem ? [{ says: `${problem.message}.`, hint: problem.hint, bad: true }] : [];
  for (const { message, hint } of warnings) list.push({ says: `${message}.`, hint, bad: true, urgent: true });
  if (forked) return list;

  const behind = pending.filter((id) => !unreachable.includes(id) && !needsApply.includes(id));
  if (needsApply.length > 0) {
    list.push({
      says: `A change from the command line hasn’t reached ${nodesText(needsApply)}.`,
      hint: `You can still make changes here, but only tokens and users take effect there. Run: ${applyCommand}`,
    });
  }
  if (!problem && behind.length > 0) {
    list.push({
      says: `The last change is still pending on ${nodesText(behind)}.`,
      hint: `Finish it, so that all nodes have revision ${revision}.`,
      action: 'finish',
    });
  }
  const strangers = unreachable.filter((id) => !mayBeMember(id));
  const away = unreachable.filter(mayBeMember);
  if (strangers.length > 0) {
    list.push({
      says: `The cluster’s members don’t include ${nodesText(strangers)}, but its bundle does.`,
      hint:
        'Run ticketing generate pull BUNDLE. If a node has left, run ticketing generate remove-node BUNDLE ID, ' +
        'or add-node with --replace, and follow the steps. If it is new, run ticketing apply BUNDLE.',
    });
  }
  if (!problem && away.length > 0) {
    list.push({
      says: `The console can’t reach ${nodesText(away)}.`,
      hint: 'You can still make changes, and finish them there later.',
    });
  }
  if (needsCopy) {
    list.push({
      says: 'The latest settings exist only on the nodes.',
      hint:
        'If all disks are lost, your old bundle undoes every change and revocation. ' +
        'Download a copy, or update your bundle: ticketing generate pull BUNDLE',
      action: 'copy',
    });
  }
  return list;
}

/** @param {Reminder} reminder @param {Content} button */
function banner({ says, hint, bad }, button) {
  return html`<div class="reminder ${bad ? 'bad' : ''}" role="status" key=${says}>
    <${Warning} says=${says} tone=${bad ? 'bad' : 'warn'}><${Advice} text=${hint} /><//>${button}
  </div>`;
}

const labels = { finish: 'Finish…', copy: 'Download a copy…' };

/** @param {{of: Status, onAct: (action: 'finish' | 'copy') => void}} props */
export function Reminders({ of, onAct }) {
  return remindersOf(of).map(({ action, ...reminder }) =>
    banner(reminder, action && html`<button type="button" onClick=${() => onAct(action)}>${labels[action]}</button>`),
  );
}

/** The reminders for Overview, which already reports unreachable nodes. */
export function SettingsReminders() {
  const mayHaveAny = hasRole('admin') && thisNode.value?.clustered;
  const status = useApi('/settings/changes', mayHaveAny ? {} : null, overviewInterval).data;
  if (!status) return null;
  return remindersOf(status)
    .filter(({ action, urgent }) => action || urgent || status.forked)
    .map((reminder) => banner(reminder, html`<a class="button" href=${href('/settings')}>Open Settings</a>`));
}
