// The dialogs of a change: its form, its preview and its result, or the commands where editing is off.
import { useEffect, useState } from '../../vendor/hooks.mjs';
import { signal } from '../../vendor/signals.mjs';
import { html, Badge, Loading } from '../ui.js';
import { get, postSlow, Problem } from '../api.js';
import { Dialog, save } from '../dialog.js';
import { Copy } from '../parts/controls.js';
import { stopAutomaticSignIn } from '../signin/provider.js';
import { session, thisNode } from '../state.js';
import { stepsOf } from './commands.js';
import { Confirm, ProviderPrompt } from './confirm.js';
import { ClientFields, ReceiverFields, UserFields } from './forms.js';
import { StepsDialog } from './steps.js';
import { connectionsText, newSuffix, nodesText, partsOf, rotatedUser, taskNames, titleOf } from './words.js';

/** @typedef {{base: string, summary: string[], warnings: string[], unreachable: string[]}} Preview */
/** @typedef {{change: Api.ConsoleChange, result: Api.ConsoleChangeResult}} Outcome */

/** The outcome that the admin still has to read. It outlasts the session, which ends if they rotate their own token. */
export const unreadOutcome = signal(/** @type {Outcome | null} */ (null));

/** @type {Partial<Record<Api.ConsoleChange['kind'], typeof ClientFields>>} */
const forms = {
  'add-client': ClientFields,
  'add-user': UserFields,
  'add-receiver': ReceiverFields,
  'change-receiver': ReceiverFields,
};

/**
 * @param {{initial: Api.ConsoleChange, inventory: Api.Inventory, isFresh: boolean, onClose: () => void,
 *   onOutcome: (outcome: Outcome) => void}} props onOutcome: also called if the dialog was closed while the change ran
 */
export function ChangeDialog({ initial, inventory, isFresh, onClose, onOutcome }) {
  const [typed, setTyped] = useState(initial);
  const [review, setReview] = useState(/** @type {{busy?: boolean, problem?: Problem, preview?: Preview}} */ ({}));
  const Fields = forms[initial.kind];
  const change = { ...typed, name: typed.name.trim(), ...(typed.role === 'admin' && { namespaces: [] }) };
  const { busy, problem, preview } = review;

  /** @param {Event} [event] */
  const check = async (event) => {
    event?.preventDefault();
    setReview({ busy: true });
    try {
      const answer = await postSlow('/settings/preview', { change });
      if (change.kind === 'change-receiver') await checkCurrent(initial);
      setReview({ preview: /** @type {Preview} */ (answer) });
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      if (err.code === 'unanswered') err.hint = 'Nothing was changed. Try again.';
      setReview({ problem: err });
    }
  };
  useEffect(() => {
    if (!Fields) check();
    const endsOwnSession = rotatedUser(change) === session.value?.user && !session.value.identity;
    if (endsOwnSession) stopAutomaticSignIn(); // it would leave the page before the new token has arrived
  }, []);

  if (preview) {
    const says = html`<${Plan} of=${preview} connections=${closedBy(change, inventory)} />`;
    const read = async (/** @type {Response} */ response) => onOutcome({ change, result: await response.json() });
    const isHarmless = Boolean(Fields) || (change.kind === 'rotate-token' && !rotatedUser(change));
    return html`<${Confirm} title=${titleOf(change)} path="/actions/change-settings" body=${{ change, base: preview.base }}
      says=${says} button=${taskNames[change.kind]} harmless=${isHarmless}
      isFresh=${isFresh} read=${read} cancel=${Fields && 'Back'} onClose=${Fields ? () => setReview({}) : onClose} />`;
  }

  // The preview must match what is sent, so the fields don't change while it's being made.
  const set = (/** @type {object} */ fields) => setTyped((before) => ({ ...before, ...(!busy && fields) }));
  // A namespace without a list already allows every client.
  const hasEffect = (/** @type {Api.InventoryNamespace} */ n) => change.kind !== 'add-client' || n.clients;
  const prefixes = (inventory.namespaces ?? []).filter(hasEffect).map((n) => n.prefix);
  const submit = html`<button type="submit" class="primary" disabled=${busy || !change.name}>
    ${busy ? 'Checking…' : 'Review'}
  </button>`;
  return html`<${Dialog} title=${titleOf(initial)} onClose=${onClose}>
    <form class="bare" onSubmit=${check}>
      ${Fields && !isFresh && html`<${ProviderPrompt} />`}
      ${Fields ? html`<${Fields} change=${typed} set=${set} prefixes=${prefixes} />` : !problem && html`<${Loading} />`}
      ${problem && html`<${Wrong} of=${problem} />`}
      <div class="buttons">
        <button type="button" onClick=${onClose}>Cancel</button>
        ${Fields && submit}
      </div>
    </form>
  <//>`;
}

/**
 * Throws a Problem if a receiver's form was filled from outdated settings. The form sends all fields, so it would undo a change.
 * @param {Api.ConsoleChange} initial
 */
async function checkCurrent(initial) {
  const refusal = (/** @type {string} */ message, /** @type {string} */ hint) =>
    new Problem(409, { code: 'rejected', message, hint });
  const { pending } = await get('/settings/changes');
  if (pending.includes(thisNode.value?.id ?? ''))
    throw refusal('this node lacks the last change', 'Update it first, as the Settings page describes.');

  const { receivers } = await get('/settings');
  const current = receivers?.find((r) => r.name === initial.name);
  const fields = (/** @type {object | undefined} */ receiver) =>
    JSON.stringify(receiver, ['format', 'namespaces', 'to', 'from']);
  if (fields(current) !== fields(initial))
    throw refusal('the receiver was changed in the meantime', 'Cancel, and open it again.');
}

/**
 * Counts the open connections whose token a change revokes.
 * @param {Api.ConsoleChange} change @param {Api.Inventory} inventory
 */
function closedBy({ kind, name }, { client_tokens: tokens = [] }) {
  /** @type {Record<string, string[] | undefined>} */
  const revoked = {
    'remove-client': [name, name + newSuffix],
    'finish-rotation': [name],
    'rotate-token': [name + newSuffix],
  };
  return tokens.filter((t) => revoked[kind]?.includes(t.name)).reduce((sum, t) => sum + t.connections, 0);
}

/** @param {{of: Preview, connections: number}} props */
function Plan({ of: { summary, warnings, unreachable }, connections }) {
  const revokes = summary.some((line) => ['revoke', 'replace'].includes(partsOf(line).verb));
  const notes = [
    ...warnings,
    connections > 0 && `This closes ${connectionsText(connections)}.`,
    unreachable.length > 0 &&
      `The console can’t reach ${nodesText(unreachable)}. You can finish the change there later.`,
    unreachable.length > 0 &&
      revokes &&
      'A node may accept the revoked token until it’s back in contact with the others.',
  ].filter(Boolean);
  return html`<p>This takes effect at once, without a restart:</p>
    <ul class="plan">${summary.length > 0 ? summary.map(planRow) : html`<li>Nothing changes.</li>`}</ul>
    ${notes.length > 0 && html`<div class="note warn">${notes.map((text) => html`<p>${text}</p>`)}</div>`}`;
}

/** @param {string} line of a summary */
function planRow(line) {
  const { verb, subject, details } = partsOf(line);
  const kind = { add: 'ok', revoke: 'bad', remove: 'bad' }[verb];
  return html`<li><${Badge} kind=${kind}>${verb}<//><div>${subject}<small class="muted">${details}</small></div></li>`;
}

/** @param {{of: {message: string, hint: string}}} props */
function Wrong({ of }) {
  return html`<p class="wrong" role="alert">${of.message}. <span class="muted">${of.hint}</span></p>`;
}

/** Says what to do with the secret of a change. @param {Api.ConsoleChange} change @param {string} file */
function secretUse({ kind }, file) {
  if (file === 'metrics-token') return 'Give this token to Prometheus, in place of its file metrics-token.';
  if (file === 'admin-token') return 'The user signs in with this admin token.';
  if (kind === 'add-client') return 'Give this file to the application, and set TICKETING_CLIENT_FILE to its path.';
  return 'Both tokens work for now. Give this file to all of the client’s programs, and then choose “Finish rotation”.';
}

/** Offers a new secret, or says why a change is incomplete. @param {Outcome} props */
export function OutcomeDialog({ change, result: { secret, problem, pending } }) {
  const onClose = () => {
    unreadOutcome.value = null;
  };
  useEffect(() => {
    // It reads the signal, because the cleanup runs a moment after the dialog has closed.
    const askFirst = (/** @type {Event} */ event) => unreadOutcome.peek()?.result.secret && event.preventDefault();
    addEventListener('beforeunload', askFirst);
    return () => removeEventListener('beforeunload', askFirst);
  }, []);
  const offer =
    secret &&
    html`<p>${secretUse(change, secret.file)}</p>
      <div class="copyable">
        <code>${secret.file}</code>
        <${Copy} text=${secret.text.trim()} />
        <button type="button" class="small primary"
          onClick=${() => save(new Blob([secret.text], { type: 'application/octet-stream' }), secret.file)}>Download</button>
      </div>
      <div class="note warn"><b>Save it now. The console won’t offer it again.</b></div>`;
  const title = problem ? 'The change is incomplete' : `New token for ${rotatedUser(change) || change.name}`;
  return html`<${Dialog} title=${title}
    closedby=${secret && 'none'} onClose=${onClose}>
    ${problem && html`<${Wrong} of=${problem} />`}
    ${offer}
    ${pending.length > 0 && html`<p>The change is still pending on ${nodesText(pending)}.</p>`}
    <div class="buttons"><button type="button" onClick=${onClose}>Close</button></div>
  <//>`;
}

/** @param {{task: import('./lists.js').Request, inventory: Api.Inventory, onClose: () => void}} props */
export function CommandDialog({ task, inventory, onClose }) {
  const steps = stepsOf(inventory.changed_by, task.kind, task.name);
  return html`<${StepsDialog} title=${titleOf(task)} steps=${steps} onClose=${onClose} />`;
}
