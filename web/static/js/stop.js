// Stopping a holder, and pausing and resuming a job: the buttons, their dialogs, and the notes about both.
import { useState } from '../vendor/hooks.mjs';
import { html, Key, Name } from './ui.js';
import { ActionDialog, Dialog } from './dialog.js';
import { duration, keyText, moment } from './format.js';
import { currentRuns } from './jobs.js';
import { Time } from './parts/time.js';
import { mayOperate } from './team.js';

/**
 * A grant or a watched run that an operator may want to stop.
 * @typedef {object} Target
 * @property {string} key
 * @property {string} token
 * @property {string} client
 * @property {boolean} [stoppable]
 * @property {boolean} [job] the key has a job record, so it can be paused
 * @property {Api.Pause} [pause]
 * @property {boolean} [watched] it holds no lock
 * @property {number} [age] how long a run has lasted, in ms
 */

/** @typedef {Pick<Api.Job, 'key' | 'pause' | 'watched'>} Pausable */

const hour = 3600000;
export const defaultPause = hour;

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
 * Opens the dialog for the grants that the page shows at the click. The dialog keeps these grants, so that it
 * can't stop the next one.
 * @param {object} props
 * @param {Target} [props.of] missing while nothing runs
 * @param {Target[]} [props.others] further runs that the dialog offers
 * @param {boolean} [props.small]
 * @param {() => void} props.onDone
 */
export function StopButton({ of, others = [], small = false, onDone }) {
  const [targets, setTargets] = useState(/** @type {Target[]} */ ([]));
  const offered = of && mayOperate(of.key);
  const open = () => setTargets(of ? [of, ...others] : []);
  const button = html`<button type="button" class=${small ? 'small' : 'danger'} onClick=${open}>Stop…</button>`;
  const stoppable = targets.filter((target) => target.stoppable);
  const close = () => setTargets([]);
  const dialog =
    stoppable.length > 0
      ? html`<${StopDialog} choices=${stoppable} onClose=${close} onDone=${onDone} />`
      : html`<${CannotStop} of=${targets[0]} onClose=${close} />`;
  return html`${offered && button}${targets.length > 0 && dialog}`;
}

/** @param {{choices: Target[], onClose: () => void, onDone: () => void}} props */
function StopDialog({ choices, onClose, onDone }) {
  const [target, setTarget] = useState(choices[0]);
  const { key, token, client, job, pause, watched } = target;
  const [pauseMs, setPauseMs] = useState(job && !pause && !watched ? hour : 0);
  const effect = watched
    ? 'This run uses --watch-only and holds no lock, so no other host takes over. A stop can take up to a minute to reach it.'
    : 'The lock stays held until the work has ended, so no second copy overlaps with it.';
  const says = html`<p>This asks <b><${Name} of=${client} whole /></b> to end its work on ${keyName(key)}.</p><p>${effect}</p>`;
  const body = pauseMs ? { key, token, pause_ms: pauseMs } : { key, token };
  return html`<${ActionDialog} title=${job ? 'Stop this run' : 'Stop the holder'} path="/actions/stop" body=${body} says=${says}
    button=${pauseMs ? 'Stop and pause' : 'Stop'} done=${pauseMs ? 'Stop requested. The job is paused.' : 'Stop requested.'}
    onClose=${onClose} onDone=${onDone}>
    ${choices.length > 1 && html`<${RunField} choices=${choices} chosen=${target} onChange=${setTarget} />`}
    ${
      job &&
      html`<${PauseField} label="Then pause the job for" ms=${pauseMs} watched=${watched}
      without=${withoutPause(target)} onChange=${setPauseMs} />`
    }
  </${ActionDialog}>`;
}

/** Describes the choice to stop without a new pause. @param {Target} target */
function withoutPause({ pause, watched }) {
  const label = pause ? 'Keep the current pause' : 'No pause';
  if (watched) return { label, means: 'The job runs again the next time it is started.' };
  if (pause) return { label, means: 'No new run starts until the pause ends.' };
  return { label, means: 'If another host is waiting for the lock, it starts the job again at once.' };
}

/** @param {{choices: Target[], chosen: Target, onChange: (target: Target) => void}} props */
function RunField({ choices, chosen, onChange }) {
  const choose = (/** @type {Typed} */ event) => onChange(choices[Number(event.currentTarget.value)]);
  return html`<label class="field">
    Run to stop
    <select name="run" value=${choices.indexOf(chosen)} onChange=${choose}>
      ${choices.map(({ client, age = 0 }, i) => html`<option value=${i}>${keyText(client)}, for ${duration(age)}</option>`)}
    </select>
    <small>The other runs continue.</small>
  </label>`;
}

/** @param {{of: Target, onClose: () => void}} props */
function CannotStop({ of: { key, client, job }, onClose }) {
  return html`<${Dialog} title="This holder can't be asked to stop" onClose=${onClose}>
    <div class="says">
      <p><b><${Name} of=${client} whole /></b> acquired the lock without support for stop requests.</p>
      <p class="muted">
        Either its program doesn't accept them, or it acquired the lock before the cluster's feature level rose.
      </p>
      <ul>
        ${job && html`<li>Pause the job first, so that no other host takes over.</li>`}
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
 * @param {boolean} [props.watched] a pause skips no run of the job
 * @param {string} [props.effect] replaces the text about one job
 * @param {{label: string, means: string}} [props.without] offers 0
 * @param {(ms: number) => void} props.onChange
 */
export function PauseField({ label, ms, watched, effect, without, onChange }) {
  const end = moment(new Date(Date.now() + ms), new Date());
  const onOneJob = watched
    ? 'the job triggers no alerts. It still runs.'
    : 'all hosts skip the job, and it triggers no alerts.';
  const choose = (/** @type {Typed} */ event) => onChange(Number(event.currentTarget.value));
  return html`<label class="field">
    ${label}
    <select name="pause" value=${ms} onChange=${choose}>
      ${without && html`<option value="0">${without.label}</option>`}
      ${pauseLengths.map(([length, text]) => html`<option value=${length}>${text}</option>`)}
    </select>
    <small>${ms ? `Until ${end}, ${effect ?? onOneJob}` : without?.means}</small>
  </label>`;
}

/** Pause, or Resume while the job is paused. @param {{of: Pausable, onDone: () => void}} props */
export function PauseButton({ of: { key, pause, watched }, onDone }) {
  const [open, setOpen] = useState(/** @type {'' | 'pause' | 'resume'} */ (''));
  if (!mayOperate(key)) return null;
  const common = { jobKey: key, watched, onClose: () => setOpen(''), onDone };
  return html`<button type="button" onClick=${() => setOpen(pause ? 'resume' : 'pause')}>${pause ? 'Resume…' : 'Pause…'}</button>
    ${open && html`<${open === 'pause' ? PauseDialog : ResumeDialog} ...${common} />`}`;
}

/** @typedef {{jobKey: string, watched?: boolean, onClose: () => void, onDone: () => void}} PauseProps */

/** @param {PauseProps} props */
function PauseDialog({ jobKey: key, watched, onClose, onDone }) {
  const [ms, setMs] = useState(defaultPause);
  const skips = html`<p>No new run of ${keyName(key)} starts during the pause. A run that has already started continues.</p>
    <p>If a scheduled run is skipped, the job shows as missed or late after the pause.</p>`;
  const stillRuns = html`<p>${keyName(key)} uses --watch-only, so <b>it still runs during the pause</b>. Only its alerts stop.</p>
    <p>To keep it from running, disable its crontab entry, or remove <code>--watch-only</code> from the entry.</p>`;
  const says = watched ? stillRuns : skips;
  return html`<${ActionDialog} title="Pause job" path="/actions/pause-job" body=${{ key, for_ms: ms }} says=${says}
    button="Pause job" done=${watched ? 'Alerts paused. The job still runs.' : 'Job paused.'} onClose=${onClose} onDone=${onDone}>
    <${PauseField} label="Pause for" ms=${ms} watched=${watched} onChange=${setMs} />
  </${ActionDialog}>`;
}

/** @param {PauseProps} props */
function ResumeDialog({ jobKey: key, watched, onClose, onDone }) {
  const effect = watched
    ? 'can trigger alerts again. It uses --watch-only, so it kept running during the pause.'
    : 'runs again the next time a host starts it. Skipped runs are not repeated.';
  const says = html`<p>${keyName(key)} ${effect}</p>`;
  return html`<${ActionDialog} title="Resume job" path="/actions/resume-job" body=${{ key }} says=${says} harmless
    button="Resume job" done="Job resumed." onClose=${onClose} onDone=${onDone} />`;
}

/** @param {string} key */
function keyName(key) {
  return html`<${Key} of=${key} whole link=${false} />`;
}

/**
 * Says who asked for a stop.
 * @param {{of?: Api.Stop, pending?: boolean, watched?: boolean}} props pending: the work has not ended yet
 */
export function StopNote({ of, pending = false, watched = false }) {
  if (!of) return null;
  const meanwhile = watched ? 'The run has not ended yet.' : 'The lock stays held until the work has ended.';
  return html`<p class="order stop-note">
    <b>${keyText(of.by)}</b> asked it to stop (<${Time} at=${of.at} />): <q>${keyText(of.reason)}</q>
    ${pending && html`<span class="muted">${meanwhile}</span>`}
  </p>`;
}

/** Says who paused a job. @param {{of?: Api.Pause}} props */
export function PauseNote({ of }) {
  if (!of) return null;
  return html`<p class="order pause-note">
    <b>${keyText(of.by)}</b> paused the job until <${Time} at=${of.until} />: <q>${keyText(of.reason)}</q>
  </p>`;
}

/** Returns the current runs of a job as targets, oldest first. @param {Api.Job} job @returns {Target[]} */
export function targetsOf(job) {
  return currentRuns(job).map(({ token = '', client = '', watched, duration_ms: age }) => {
    // The job says this only of its last run. The server explains if it can't stop another.
    const stoppable = job.stoppable || token !== job.last_run?.token;
    return { key: job.key, token, client, stoppable, job: true, pause: job.pause, watched, age };
  });
}
