// Pausing and resuming a job: the buttons, their dialogs, and the note about a pause.
import { useState } from '../vendor/hooks.mjs';
import { html, Key } from './ui.js';
import { ActionDialog } from './dialog.js';
import { keyText, moment } from './format.js';
import { Time } from './parts/time.js';
import { mayOperate } from './team.js';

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
 * @param {object} props
 * @param {string} props.label
 * @param {number} props.ms
 * @param {boolean} [props.watched] a pause skips no run of the job
 * @param {string} [props.effect] replaces the text about one job
 * @param {string} [props.instead] replaces the whole explanation
 * @param {{label: string, means: string}} [props.without] offers 0
 * @param {(ms: number) => void} props.onChange
 */
export function PauseField({ label, ms, watched, effect, instead, without, onChange }) {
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
    <small>${instead ?? (ms ? `Until ${end}, ${effect ?? onOneJob}` : without?.means)}</small>
  </label>`;
}

/** Reports whether a pause outlasts one that would begin now. @param {Api.Pause | undefined} pause @param {number} ms */
export function outlasts(pause, ms) {
  return pause !== undefined && Date.parse(pause.until) > Date.now() + ms;
}

/** Returns a text such as "until 14:00, by bob: “legal hold”". @param {Api.Pause} pause */
export function pauseText({ until, by, reason }) {
  return `until ${moment(new Date(until), new Date())}, by ${keyText(by)}: “${keyText(reason)}”`;
}

/** Returns the message about a longer pause that has stayed, or ''. @param {Api.Done} answer */
export function keptText({ kept_pause: kept }) {
  return kept ? `The job keeps its longer pause ${pauseText(kept)}.` : '';
}

/**
 * Warns of longer pauses, and offers to shorten them.
 * @param {{warning: string, label: string, checked: boolean, onChange: (checked: boolean) => void}} props
 */
export function ShortenField({ warning, label, checked, onChange }) {
  return html`<p class="order longer-pause" role="status">${warning}</p>
    <label class="check">
      <input type="checkbox" name="shorten" checked=${checked} onChange=${() => onChange(!checked)} />
      ${label}
    </label>`;
}

/** Pause, or Resume and Change pause while the job is paused. @param {{of: Pausable, onDone: () => void}} props */
export function PauseButton({ of, onDone }) {
  const [open, setOpen] = useState(/** @type {'' | 'pause' | 'resume'} */ (''));
  if (!mayOperate(of.key)) return null;
  const dialog = open === 'pause' ? PauseDialog : ResumeDialog;
  return html`${of.pause && html`<button type="button" onClick=${() => setOpen('resume')}>Resume…</button>`}
    <button type="button" onClick=${() => setOpen('pause')}>${of.pause ? 'Change pause…' : 'Pause…'}</button>
    ${open && html`<${dialog} of=${of} onClose=${() => setOpen('')} onDone=${onDone} />`}`;
}

/** Resume as a page's next step. @param {{of: Pausable, onDone: () => void}} props */
export function ResumeButton({ of, onDone }) {
  const [isOpen, setOpen] = useState(false);
  const isOffered = of.pause && mayOperate(of.key);
  return html`${isOffered && html`<button type="button" class="primary" onClick=${() => setOpen(true)}>Resume…</button>`}
    ${isOpen && html`<${ResumeDialog} of=${of} onClose=${() => setOpen(false)} onDone=${onDone} />`}`;
}

/** @typedef {{of: Pausable, onClose: () => void, onDone: () => void}} PauseProps */

/** @param {PauseProps} props */
function PauseDialog({ of: { key, pause, watched }, onClose, onDone }) {
  const [agreed, setAgreed] = useState(''); // the end of the pause that the user has agreed to shorten
  const [ms, setMs] = useState(defaultPause);
  const skips = html`<p>No new run of ${keyName(key)} starts during the pause. A run that has already started continues.</p>
    <p>If a scheduled run is skipped, the job shows as missed or late after the pause.</p>`;
  const stillRuns = html`<p>${keyName(key)} uses --watch-only, so <b>it still runs during the pause</b>. Only its alerts stop.</p>
    <p>To keep it from running, disable its crontab entry, or remove <code>--watch-only</code> from the entry.</p>`;
  const says = watched ? stillRuns : skips;
  const longer = outlasts(pause, ms) ? pause : undefined;
  const shortens = longer?.until === agreed;
  const choice =
    longer &&
    html`<${ShortenField} warning=${`The job is already paused for longer: ${pauseText(longer)}.`}
      label="Shorten that pause" checked=${shortens}
      onChange=${(/** @type {boolean} */ checked) => setAgreed(checked ? longer.until : '')} />`;
  const body = shortens ? { key, for_ms: ms, shorten: agreed } : { key, for_ms: ms };
  const done = (/** @type {Api.Done} */ answer) =>
    keptText(answer) || (watched ? 'Alerts paused. The job still runs.' : 'Job paused.');
  const futile = longer && !shortens ? 'This changes nothing, unless you shorten the current pause.' : undefined;
  return html`<${ActionDialog} title="Pause job" path="/actions/pause-job" body=${body} says=${says}
    button="Pause job" done=${done} onClose=${onClose} onDone=${onDone}>
    <${PauseField} label="Pause for" ms=${ms} watched=${watched} instead=${futile} onChange=${setMs} />
    ${choice}
  </${ActionDialog}>`;
}

/** @param {PauseProps} props */
function ResumeDialog({ of: { key, pause, watched }, onClose, onDone }) {
  const effect = watched
    ? 'can trigger alerts again. It uses --watch-only, so it kept running during the pause.'
    : 'runs again the next time a host starts it. Skipped runs are not repeated.';
  const says = html`<p>${keyName(key)} ${effect}</p><${PauseNote} of=${pause} />`;
  return html`<${ActionDialog} title="Resume job" path="/actions/resume-job" body=${{ key }} says=${says} harmless
    button="Resume job" done="Job resumed." onClose=${onClose} onDone=${onDone} />`;
}

/** @param {string} key */
export function keyName(key) {
  return html`<${Key} of=${key} whole link=${false} />`;
}

/** Says who paused a job. @param {{of?: Api.Pause}} props */
export function PauseNote({ of }) {
  if (!of) return null;
  return html`<p class="order pause-note">
    <b>${keyText(of.by)}</b> paused the job until <${Time} at=${of.until} />: <q>${keyText(of.reason)}</q>
  </p>`;
}
