// Pausing, resuming and forgetting the jobs of one machine. Like the command, it requests the action for each job.
import { useState } from '../vendor/hooks.mjs';
import { html, Name } from './ui.js';
import { post, Problem } from './api.js';
import { ActionDialog } from './dialog.js';
import { count, keyText } from './format.js';
import { Menu } from './parts/controls.js';
import { useApi } from './parts/data.js';
import { defaultPause, outlasts, PauseField, pauseText, ShortenField } from './pause.js';
import { mayOperate } from './team.js';

/** The largest page of jobs. */
const pageRows = '500';
/** The codes of errors after which the action can succeed for other jobs. */
const errorsOfOneJob = ['forbidden', 'not_found', 'rejected'];

/** @typedef {'pause' | 'resume' | 'forget'} Verb */
/** @typedef {import('./pause.js').Pausable} Pausable */

/** Which of a machine's jobs each action changes. @type {Record<Verb, (entry: Api.JobEntry, machine: string) => boolean>} */
const selects = {
  pause: isOwn,
  resume: (entry, machine) => isOwn(entry, machine) && entry.job.pause !== undefined,
  forget: () => true,
};

/** @param {Api.JobEntry} entry @param {string} machine */
function isOwn(entry, machine) {
  return Boolean(entry.own) && entry.machine === machine;
}

/** @param {number} n */
function jobs(n) {
  return `${count(n)} ${n === 1 ? 'job' : 'jobs'}`;
}

/** @param {string} machine */
function queryOf(machine) {
  return { machine, group: 'line', sort: 'key', limit: pageRows };
}

/** Returns the jobs of a list that the user's action changes. @param {Api.Jobs | null} list @param {Verb} verb */
function selected(list, verb) {
  return (list?.entries ?? []).filter(
    (entry) => mayOperate(entry.job.key) && selects[verb](entry, list?.machine ?? ''),
  );
}

/** The buttons of a machine's page. They ignore its search and its pages. @param {{machine: string, onDone: () => void}} props */
export function MachineActions({ machine, onDone }) {
  const all = useApi('/jobs', queryOf(machine), 5000);
  const [open, setOpen] = useState(/** @type {{verb: Verb, entries: Api.JobEntry[]} | null} */ (null));
  if (all.data?.next)
    return html`<span class="muted">Too many jobs to change here. Use <code>ticketing jobs --machine HOST</code></span>`;

  /** The dialog keeps the jobs of the click. @param {Verb} verb @param {string} label */
  const button = (verb, label) => {
    const entries = selected(all.data, verb);
    const kind = verb === 'forget' ? 'danger' : '';
    return (
      entries.length > 0 &&
      html`<button type="button" class=${kind} onClick=${() => setOpen({ verb, entries })}>${label}</button>`
    );
  };
  const close = () => {
    setOpen(null);
    all.reload();
    onDone();
  };
  return html`${button('pause', 'Pause…')}${button('resume', 'Resume…')}<${Menu}>${button('forget', 'Forget…')}<//>
    ${open && html`<${MachineDialog} machine=${machine} ...${open} onClose=${close} />`}`;
}

/** @param {{machine: string, verb: Verb, entries: Api.JobEntry[], onClose: () => void}} props */
function MachineDialog({ machine, verb, entries, onClose }) {
  const [ms, setMs] = useState(defaultPause);
  const [shortens, setShortens] = useState(false);
  const [progress] = useState(() => ({ left: new Set(entries.map((entry) => entry.job)), kept: [] }));
  const name = html`<b><${Name} of=${machine} whole /></b>`;
  const own = entries.filter((entry) => isOwn(entry, machine)).length;
  const send = sendEach.bind(null, progress, shortens);
  const common = { path: `/actions/${verb}-job`, body: { machine }, send, onClose };

  if (verb === 'pause') {
    const says = html`<p>This silences alerts for the ${jobs(own)} that only ${name} runs, with --watch-only.${' '}
      <b>They still run.</b></p>
      <p>Jobs that use a lock, or that other hosts also run, are not paused.</p>`;
    const longer = entries.map((entry) => entry.job).filter((job) => outlasts(job.pause, ms));
    const choice =
      longer.length > 0 &&
      html`<${ShortenField} warning=${`Already paused for longer: ${pausedJobs(longer)}.`}
        label="Shorten longer pauses too" checked=${shortens} onChange=${setShortens} />`;
    const done = () =>
      progress.kept.length > 0
        ? `Alerts paused. The jobs still run. Longer pauses stay: ${pausedJobs(progress.kept)}.`
        : 'Alerts paused. The jobs still run.';
    return html`<${ActionDialog} ...${common} title="Pause host" body=${{ machine, for_ms: ms }} says=${says}
      button=${`Pause ${jobs(own)}`} done=${done}>
      <${PauseField} label="Pause for" ms=${ms} effect="these jobs trigger no alerts." onChange=${setMs} />
      ${choice}
    </${ActionDialog}>`;
  }
  if (verb === 'resume') {
    const says = html`<p>${jobs(own)} of ${name} can trigger alerts again, no matter who paused them.</p>`;
    return html`<${ActionDialog} ...${common} title="Resume host" says=${says} harmless
      button=${`Resume ${jobs(own)}`} done="Jobs resumed." />`;
  }
  const kept = entries.length - own;
  const removed = html`<p>This removes the records of the ${jobs(own)} that only ${name} runs, with --watch-only.${' '}
    Running and paused jobs are removed too.</p>`;
  const others = html`<p>${name} has ${jobs(kept)} with a lock or shared with other hosts. Such a job keeps its
    history and its schedule, but the server no longer expects this host to start it.</p>`;
  const says = html`${own > 0 && removed}${kept > 0 && others}
    <p><b>If the host still starts these jobs, they will reappear.</b></p>`;
  return html`<${ActionDialog} ...${common} title="Forget host" says=${says}
    button="Forget host" done="Host forgotten." />`;
}

/** Describes the pause of the first job, and counts the others. @param {Pausable[]} list */
function pausedJobs([{ key, pause }, ...others]) {
  const first = pause ? `${keyText(key)}, ${pauseText(pause)}` : keyText(key);
  return others.length > 0 ? `${first}, and ${count(others.length)} more` : first;
}

/**
 * Requests an action for each job, and removes those that are done, so that a second try repeats none. It throws a Problem.
 * @param {{left: Set<Pausable>, kept: Pausable[]}} progress kept: the jobs whose longer pause has stayed
 * @param {boolean} shortens the pauses that the dialog knows of
 * @param {string} path @param {object} body
 */
async function sendEach({ left, kept }, shortens, path, body) {
  let failure;
  for (const job of [...left]) {
    const { key } = job;
    const shorten = shortens ? job.pause?.until : undefined;
    try {
      const answer = /** @type {Api.Done} */ (await post(path, { ...body, key, shorten }));
      if (answer.kept_pause) kept.push({ key, pause: answer.kept_pause });
      left.delete(job);
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      failure = { key, err };
      if (!errorsOfOneJob.includes(err.code)) break;
    }
  }
  if (!failure) return;
  const { key, err } = failure;
  const message = `${jobs(left.size)} not done. ${keyText(key)}: ${err.message}`;
  throw new Problem(err.status, { code: err.code, message, hint: 'Any other jobs were changed.' });
}
