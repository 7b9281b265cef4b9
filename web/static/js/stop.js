// Stopping a holder or a run: the button, its dialog, and the note about a stop.
import { useState } from '../vendor/hooks.mjs';
import { html, Key, Name } from './ui.js';
import { get, Problem } from './api.js';
import { ActionDialog, Dialog } from './dialog.js';
import { duration, keyText } from './format.js';
import { currentRuns } from './jobs.js';
import { Time } from './parts/time.js';
import { defaultPause, keptText, keyName, PauseField } from './pause.js';
import { notify } from './state.js';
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

/** How long the console follows a run that was asked to stop, and how often it looks, in ms. */
const followTime = 90000,
  followInterval = 1000;

/** The outcomes of a run that has ended by itself. One that acts on a stop reports that it was interrupted. */
const ownEndings = new Map([
  ['succeeded', 'succeeded'],
  ['cut_short', 'succeeded'],
  ['failed', 'failed'],
]);

/**
 * Opens the dialog for the grants that the page shows at the click. The dialog keeps these grants, so that it
 * can't stop the next one.
 * @param {object} props
 * @param {Target} [props.of] missing while nothing runs
 * @param {Target[]} [props.others] further runs that the dialog offers
 * @param {boolean} [props.primary] it is the page's next step
 * @param {() => void} props.onDone
 */
export function StopButton({ of, others = [], primary = false, onDone }) {
  const [targets, setTargets] = useState(/** @type {Target[]} */ ([]));
  const offered = of && mayOperate(of.key);
  const open = () => setTargets(of ? [of, ...others] : []);
  const button = html`<button type="button" class=${primary ? 'primary' : 'danger'} onClick=${open}>Stop…</button>`;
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
  const [pauseMs, setPauseMs] = useState(job && !pause && !watched ? defaultPause : 0);
  const effect = watched
    ? 'This run uses --watch-only and holds no lock, so no other host takes over. A stop can take up to a minute to reach it.'
    : 'The lock stays held until the work has ended, so no second copy overlaps with it.';
  const says = html`<p>This asks <b><${Name} of=${client} whole /></b> to end its work on ${keyName(key)}.</p><p>${effect}</p>`;
  const body = pauseMs ? { key, token, pause_ms: pauseMs } : { key, token };
  const requested = pauseMs ? 'Stop requested. The job is paused.' : 'Stop requested.';
  const done = (/** @type {Api.Done} */ answer) =>
    answer.kept_pause ? `Stop requested. ${keptText(answer)}` : requested;
  const follow = () => {
    onDone();
    if (job) reportLateStop(target);
  };
  return html`<${ActionDialog} title=${job ? 'Stop this run' : 'Stop the holder'} path="/actions/stop" body=${body} says=${says}
    button=${pauseMs ? 'Stop and pause' : 'Stop'} done=${done} onClose=${onClose} onDone=${follow}>
    ${choices.length > 1 && html`<${RunField} choices=${choices} chosen=${target} onChange=${setTarget} />`}
    ${
      job &&
      html`<${PauseField} label="Then pause the job for" ms=${pauseMs} watched=${watched}
      without=${withoutPause(target)} onChange=${setPauseMs} />`
    }
  </${ActionDialog}>`;
}

/** Follows a run that was asked to stop, and says so if it ends by itself first. @param {Target} target */
async function reportLateStop({ key, token }) {
  const began = performance.now();
  while (performance.now() - began < followTime) {
    await new Promise((resolve) => setTimeout(resolve, followInterval));
    try {
      const job = await get('/job', { key });
      const outcome = job.runs?.find((run) => run.token === token)?.outcome ?? '';
      const ending = ownEndings.get(outcome);
      if (ending) notify(`The stop came too late: ${keyText(key)} ran to its end, and ${ending}.`, true);
      if (outcome !== 'running') return;
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      if ([401, 403, 404].includes(err.status)) return;
    }
  }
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

/** Returns the current runs of a job as targets, oldest first. @param {Api.Job} job @returns {Target[]} */
export function targetsOf(job) {
  return currentRuns(job).map(({ token = '', client = '', watched, duration_ms: age }) => {
    // The job says this only of its last run. The server explains if it can't stop another.
    const stoppable = job.stoppable || token !== job.last_run?.token;
    return { key: job.key, token, client, stoppable, job: true, pause: job.pause, watched, age };
  });
}
