// Stopping a holder, and pausing and resuming a job: the buttons, their dialogs, and the notes about both.
import { useState } from '../vendor/hooks.mjs';
import { html, Key, Name } from './ui.js';
import { ActionDialog, Dialog } from './dialog.js';
import { keyText, moment } from './format.js';
import { currentRun } from './jobs.js';
import { Time } from './parts/time.js';
import { mayOperate } from './team.js';

/**
 * A grant that an operator may want to stop.
 * @typedef {object} Target
 * @property {string} key
 * @property {string} token
 * @property {string} client
 * @property {boolean} [stoppable]
 * @property {boolean} [job] the key has a job record, so it can be paused
 * @property {Api.Pause} [pause]
 */

const hour = 3600000;

/** @type {[ms: number, label: string][]} */
const pauseLengths = [
  [hour / 4, '15 minutes'],
  [hour, '1 hour'],
  [2 * hour, '2 hours'],
  [6 * hour, '6 hours'],
  [24 * hour, '24 hours'],
  [7 * 24 * hour, '7 days'],
];

/**
 * Opens the dialog for the grant that the page shows at the click. The dialog keeps this grant, so that it
 * can't stop the next one.
 * @param {{of?: Target, small?: boolean, onDone: () => void}} props of: missing while the key is not held
 */
export function StopButton({ of, small = false, onDone }) {
  const [target, setTarget] = useState(/** @type {Target | undefined} */ (undefined));
  const offered = of && mayOperate(of.key);
  const button = html`<button type="button" class=${small ? 'small' : 'danger'} onClick=${() => setTarget(of)}>Stop…</button>`;
  const dialog = target?.stoppable ? StopDialog : CannotStop;
  const close = () => setTarget(undefined);
  return html`${offered && button}${target && html`<${dialog} of=${target} onClose=${close} onDone=${onDone} />`}`;
}

/** @param {{of: Target, onClose: () => void, onDone: () => void}} props */
function StopDialog({ of: { key, token, client, job, pause }, onClose, onDone }) {
  const [pauseMs, setPauseMs] = useState(job && !pause ? hour : 0);
  const says = html`<p>This asks <b><${Name} of=${client} whole /></b> to end its work on ${keyName(key)}.</p>
    <p>The lock stays held until the work has ended, so no second copy overlaps with it.</p>`;
  const without = pause
    ? { label: 'Keep the current pause', means: 'No new run starts until it ends.' }
    : { label: 'No pause', means: 'A machine that waits for the job starts it again at once.' };
  const body = pauseMs ? { key, token, pause_ms: pauseMs } : { key, token };
  return html`<${ActionDialog} title=${job ? 'Stop this run' : 'Stop the holder'} path="/actions/stop" body=${body} says=${says}
    button=${pauseMs ? 'Stop and pause' : 'Stop'} done=${pauseMs ? 'Stop requested. The job is paused.' : 'Stop requested.'}
    onClose=${onClose} onDone=${onDone}>
    ${job && html`<${PauseField} label="Then pause the job for" ms=${pauseMs} without=${without} onChange=${setPauseMs} />`}
  </${ActionDialog}>`;
}

/** @param {{of: Target, onClose: () => void}} props */
function CannotStop({ of: { key, client, job }, onClose }) {
  return html`<${Dialog} title="This holder can't be asked to stop" onClose=${onClose}>
    <div class="says">
      <p><b><${Name} of=${client} whole /></b> did not offer to stop when it acquired the lock.</p>
      <p class="muted">
        Its client is older than 0.3.0, or its program doesn't allow that, or the server's upgrade was not finalized then.
      </p>
      <ul>
        ${job && html`<li>Pause the job first, so that no other machine takes over.</li>`}
        <li>End the process on its host. That is the safe way.</li>
        <li>Or force a release on the page of <${Key} of=${key} whole />. Two copies can then run at once.</li>
      </ul>
    </div>
    <div class="buttons"><button type="button" class="primary" autofocus onClick=${onClose}>Close</button></div>
  </${Dialog}>`;
}

/**
 * @param {object} props
 * @param {string} props.label
 * @param {number} props.ms
 * @param {{label: string, means: string}} [props.without] offers 0
 * @param {(ms: number) => void} props.onChange
 */
function PauseField({ label, ms, without, onChange }) {
  const end = moment(new Date(Date.now() + ms), new Date());
  const choose = (/** @type {Typed} */ event) => onChange(Number(event.currentTarget.value));
  return html`<label class="field">
    ${label}
    <select name="pause" value=${ms} onChange=${choose}>
      ${without && html`<option value="0">${without.label}</option>`}
      ${pauseLengths.map(([length, text]) => html`<option value=${length}>${text}</option>`)}
    </select>
    <small>${ms ? `Until ${end}, all machines skip the job, and it raises no alert.` : without?.means}</small>
  </label>`;
}

/** Pause, or Resume while the job is paused. @param {{of: Api.Job, onDone: () => void}} props */
export function PauseButton({ of: { key, pause }, onDone }) {
  const [open, setOpen] = useState(/** @type {'' | 'pause' | 'resume'} */ (''));
  if (!mayOperate(key)) return null;
  const common = { jobKey: key, onClose: () => setOpen(''), onDone };
  return html`<button type="button" onClick=${() => setOpen(pause ? 'resume' : 'pause')}>${pause ? 'Resume…' : 'Pause…'}</button>
    ${open && html`<${open === 'pause' ? PauseDialog : ResumeDialog} ...${common} />`}`;
}

/** @param {{jobKey: string, onClose: () => void, onDone: () => void}} props */
function PauseDialog({ jobKey: key, onClose, onDone }) {
  const [ms, setMs] = useState(hour);
  const says = html`<p>No new run of ${keyName(key)} starts during the pause. A run that has started goes on.</p>
    <p>After the pause, the job reports a period that it has skipped.</p>`;
  return html`<${ActionDialog} title="Pause job" path="/actions/pause-job" body=${{ key, for_ms: ms }} says=${says}
    button="Pause job" done="Job paused." onClose=${onClose} onDone=${onDone}>
    <${PauseField} label="Pause for" ms=${ms} onChange=${setMs} />
  </${ActionDialog}>`;
}

/** @param {{jobKey: string, onClose: () => void, onDone: () => void}} props */
function ResumeDialog({ jobKey: key, onClose, onDone }) {
  const says = html`<p>${keyName(key)} runs again when a machine asks for it. Skipped runs are not repeated.</p>`;
  return html`<${ActionDialog} title="Resume job" path="/actions/resume-job" body=${{ key }} says=${says} harmless
    button="Resume job" done="Job resumed." onClose=${onClose} onDone=${onDone} />`;
}

/** @param {string} key */
function keyName(key) {
  return html`<${Key} of=${key} whole link=${false} />`;
}

/** Says who asked for a stop. @param {{of?: Api.Stop, pending?: boolean}} props pending: the work has not ended yet */
export function StopNote({ of, pending = false }) {
  if (!of) return null;
  return html`<p class="order stop-note">
    <b>${keyText(of.by)}</b> asked it to stop (<${Time} at=${of.at} />): <q>${keyText(of.reason)}</q>
    ${pending && html`<span class="muted">The lock stays held until the work has ended.</span>`}
  </p>`;
}

/** Says who paused a job. @param {{of?: Api.Pause}} props */
export function PauseNote({ of }) {
  if (!of) return null;
  return html`<p class="order pause-note">
    <b>${keyText(of.by)}</b> paused the job until <${Time} at=${of.until} />: <q>${keyText(of.reason)}</q>
  </p>`;
}

/** Returns the current run of a job as a target. @param {Api.Job} job @returns {Target | undefined} */
export function targetOf(job) {
  const run = currentRun(job);
  if (!run?.token) return undefined;
  return {
    key: job.key,
    token: run.token,
    client: run.client ?? '',
    stoppable: job.stoppable,
    job: true,
    pause: job.pause,
  };
}
