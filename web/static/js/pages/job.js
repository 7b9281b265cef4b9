// The page of a job: its state and the reason, what was unusual in the time range, its runs, its settings and its incidents.
import { useState } from '../../vendor/hooks.mjs';
import { html, Key, Title } from '../ui.js';
import { ActionDialog } from '../dialog.js';
import { duration, keyText } from '../format.js';
import { IncidentNote, Incidents } from '../incidents.js';
import {
  ExplainState,
  JobState,
  OnlyWatched,
  ago,
  at,
  currentRuns,
  headline,
  inWords,
  schedule,
  setting,
  until,
} from '../jobs.js';
import { JobName, LabeledKey, withFile } from '../job-label.js';
import { Runs } from '../job/starts.js';
import { OtherStarts, UnusualRuns } from '../job/unusual.js';
import { useKeys } from '../keyboard.js';
import { Machines, SilenceNote } from '../machines.js';
import { OutputOfRun } from '../output.js';
import { Command, Menu, Sentence } from '../parts/controls.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { Problems } from '../problems/list.js';
import { OutageLink, runLink, runText } from '../runs.js';
import { back, currentPage, href } from '../state.js';
import { PauseButton, PauseNote, ResumeButton } from '../pause.js';
import { StopButton, StopNote, targetsOf } from '../stop.js';
import { mayOperate } from '../team.js';

/** @typedef {import('../parts/facts.js').Fact} Fact */

/** How often the range's runs are requested while the job's record stays the same, in ms, and from how many events. */
const historyInterval = 30000;
const mostEvents = 2000;

/** @param {{note?: Content}} props note: shown below the title */
export function JobPage({ note }) {
  const key = currentPage().query.get('key') ?? '';
  const polled = useApi('/job', { key }, 2000);
  useNoFeed();
  useKeys({ Escape: () => back('/jobs') });

  const { data, reload } = polled;
  const head = html`<span class="name"><${JobName} label=${data?.label} name=${key} whole /></span>`;
  const when = (data && withFile(schedule(data), data)) || 'A job and its recent runs';
  const question = html`<${LabeledKey} label=${data?.label} name=${key} />${when}`;
  const [oldest, ...others] = data ? targetsOf(data) : [];
  const failed = data && !data.pause && unresolvedFailure(data)?.token;
  return html`<${Title} title=${keyText(data?.label ?? key)} head=${head} question=${question}>
      ${failed && html`<a class="button primary" href=${runLink(key, failed)}>Show the failed run</a>`}
      <${StopButton} of=${data?.state === 'slow' ? oldest : undefined} others=${others} primary onDone=${reload} />
      ${data && html`<${ResumeButton} of=${data} onDone=${reload} />`}
      <${Menu}>
        <${StopButton} of=${oldest} others=${others} onDone=${reload} />
        ${data && html`<${PauseButton} of=${data} onDone=${reload} />`}
        ${data && !data.watched && html`<a href=${href('/key', { key })}>Show its lock</a>`}
        ${data && mayOperate(key) && html`<${RecordActions} of=${data} onChanged=${reload} />`}
      <//>
    </${Title}>
    ${note}
    ${answered(polled, (job) => html`<${Sections} of=${job} />`)}`;
}

/** @param {{of: Api.Job}} props */
function Sections({ of: job }) {
  const query = { key: job.key, runs: 1, limit: mostEvents, ...rangeParams(pageRange()) };
  const version = job.runs.map((run) => run.token + run.text).join();
  const timeline = useApi('/timeline', query, historyInterval, version);
  const joined = timeline.data?.runs ?? job.runs.map((run) => ({ ...run, has_page: true }));
  const current = currentRuns(job); // their durations grow
  const runs = joined.map((run) => ({ ...run, ...current.find(({ token }) => token === run.token) }));
  return html`<div class="grid aside job-page">
    <${Summary} of=${job} />
    <${UnusualRuns} of=${job} runs=${runs} shownFailure=${unresolvedFailure(job)?.token} />
    <${Problems} lockKey=${job.key} except=${isShownAbove} />
    <div class="stack span-8"><${Runs} of=${job} runs=${runs} timeline=${timeline} /><${Incidents} of=${job} /></div>
    <div class="stack span-4"><${Settings} of=${job} /><${Machines} of=${job} /></div>
  </div>`;
}

/** The job's state and its failed runs have cards of their own, with the output. @param {Api.ProblemRow} row */
function isShownAbove(row) {
  return row.kind === 'job' && (Boolean(row.concern) || row.code === 'failed_run');
}

/** @param {{of: Api.Job}} props */
function Summary({ of: job }) {
  const steps = job.steps?.map((step) => html`<${Step} of=${step} />`);
  const failure = unresolvedFailure(job);
  const isUnsaid = failure && !headline(job).includes(keyText(failure.detail ?? failure.text));
  const newest = job.runs.at(-1);
  const running = currentRuns(job);
  const [oldest, ...others] = running;
  return html`<section class="card verdict">
    <p class="job-states job-verdict">
      ${!pageRange().since && html`<span class="muted">Now:</span>`}
      <${JobState} of=${job.state} />${job.watched && html`<${OnlyWatched} />`}${headline(job)}
      <${ExplainState} of=${job.state} />
    </p>
    <${IncidentNote} of=${job} />
    ${others.length > 0 && html`<p>${running.length} runs are in progress, the oldest for ${duration(oldest.duration_ms)}.</p>`}
    <${PauseNote} of=${job.pause} />
    ${running.map((run) => html`<${StopNote} of=${run.stopped} pending watched=${run.watched} />`)}
    ${job.caveat && html`<p class="order caveat-note">${job.caveat}</p>`}
    <${SilenceNote} of=${job} />
    ${newest?.lost_in && html`<p><${OutageLink} of=${newest} button /></p>`}
    ${isUnsaid && html`<p><b>Its last run:</b> ${runText(failure)}</p>`}
    ${failure && html`<${OtherStarts} key="starts ${failure.token}" job=${job.key} token=${failure.token} />`}
    ${failure && html`<${OutputOfRun} every=${5000} key=${failure.token} query=${{ key: job.key, token: failure.token }} />`}
    ${steps && html`<ul class="job-advice" aria-label="What to do">${steps}</ul>`}
    <${Facts} of=${runFacts(job)} />
  </section>`;
}

/** Returns the newest run if it has failed. @param {Api.Job} job */
function unresolvedFailure({ last_run: last, last_failure: failure }) {
  return failure?.token && failure.token === last?.token ? failure : undefined;
}

/**
 * A step of the advice, which may end with a command or flags to copy.
 * @param {{of: {text: string, command?: string}}} props
 */
function Step({ of: { text, command } }) {
  return html`<li><${Sentence} text=${text} /> ${command && html`<${Command} text=${keyText(command)} />`}</li>`;
}

/** @param {{of: Api.Job}} props */
function Settings({ of: job }) {
  const noLock = html`none, so it always runs. To run it on only one host, use${' '}
    <code>ticketing crontab wrap --install --lock LINE</code> with its line number in the crontab.`;
  const lock = job.runs.some((run) => run.token && !run.watched)
    ? 'none in its latest run, unlike earlier ones'
    : noLock;
  const facts = [['Lock', job.watched && lock], ...scheduleFacts(job), ...alertFacts(job)];
  return html`<section class="card job-facts">
    <header><h2>Schedule and alerts</h2></header>
    <${Facts} of=${facts} />
  </section>`;
}

/** @param {Api.Job} job @param {string} time */
const soon = (job, time) => `${at(job, time)} (${until(job, time)})`;

/** @param {Api.Job} job @returns {Fact[]} */
function runFacts(job) {
  /** @param {Api.JobRun} [run] */
  const link = (run) => {
    if (!run) return 'none';
    const time = at(job, run.end);
    const details = keyText(`(${ago(job, run.end)}) on ${run.host}`);
    return html`${run.token ? html`<a href=${runLink(job.key, run.token)}>${time}</a>` : time} ${details}`;
  };
  return [
    ['Last success', link(job.last_success)],
    ['Last failure', link(job.last_failure)],
    ['Next run', job.schedule?.next_tick && soon(job, job.schedule.next_tick)],
  ];
}

/** @param {Api.Job} job @returns {Fact[]} */
function scheduleFacts(job) {
  const { schedule: ticks, conflict, done_until: done, cooldown_until: cooldown } = job;
  const cron = (/** @type {string} */ text) => html`<code class="job-cron">${keyText(text)}</code>`;
  /** @param {Api.JobSchedule} one */
  const described = (one) =>
    html`${inWords(one)}${conflict && `, on ${keyText(one.host)}`}${one.text.split('; ').map(cron)}`;
  const isDone = done && Date.parse(done) > Date.parse(ticks?.next_tick ?? job.now);
  return [
    ['Schedule', ticks && described(ticks)],
    ['In conflict with', conflict && described(conflict)],
    ['Period', job.period_ms && `${schedule(job)}, in ${zoneText(job.zone)}`],
    ['Due again', isDone && !job.watched && soon(job, done)],
    ['Cooldown', cooldown && !job.watched && `no run starts before ${soon(job, cooldown)}`],
  ];
}

/** Returns the name of a period's zone, without the offsets that follow it. @param {string} [zone] */
function zoneText(zone) {
  if (!zone) return 'the zone of its next run';
  const [name] = zone.split(/ |\/(?=[+-]\d)/);
  return keyText(/^[+-]/.test(name) ? `UTC${name}` : name.replace('Etc/UTC', 'UTC'));
}

/** @param {Api.Job} job @returns {Fact[]} */
function alertFacts(job) {
  const { schedule: ticks, warn_after_ms: slowAfter, overdue_ms: overdue, alert_after: periods } = job;
  const unnoticed = html`it stops running. Add <code>--schedule</code> or <code>--overdue</code> to get one.`;
  return [
    ['Slow if', slowAfter && `a run lasts longer than ${setting(slowAfter)}`],
    [
      'Late if',
      ticks && `no host starts it within ${setting(ticks.late_after_ms)} of its scheduled time, or by the next one`,
    ],
    ['Overdue if', overdue && `no run succeeds for ${setting(overdue)}, that is by ${at(job, job.overdue_at)}`],
    ['Alerts after', periods && `${periods} scheduled runs in a row without a success`],
    ['No alert if', !overdue && !ticks && unnoticed],
  ];
}

/**
 * Reset and Forget. The server rejects both during a run, and Forget during a pause.
 * @param {{of: Api.Job, onChanged: () => void}} props
 */
function RecordActions({ of: job, onChanged }) {
  const [dialog, setDialog] = useState(/** @type {object | null} */ (null));
  const name = html`<${Key} of=${job.key} whole link=${false} />`;
  const repeats = html`<p>${name} <b>can then run again, even if it has just succeeded</b>. It can also switch time zones.</p>
    <p>This doesn't start it, and doesn't end a cooldown.</p>`;
  const staysWatched = html`<p>The current scheduled run of ${name} then no longer counts as done.</p>
    <p>This doesn't change when it runs, because it uses --watch-only.</p>`;
  const reset = {
    title: 'Reset job',
    path: '/actions/reset-job',
    button: 'Reset job',
    done: 'Job reset.',
    onDone: onChanged,
    says: html`${job.watched ? staysWatched : repeats}
      <p>It also ends a conflict, and removes the times in the future that a wrong clock has stored.</p>`,
  };
  const declared = html`<p>The job is still in a crontab. Remove its entry, or it will reappear
    the next time that crontab is sent to the server.</p>`;
  const forget = {
    title: 'Forget job',
    path: '/actions/forget-job',
    button: 'Forget job',
    done: 'Job forgotten.',
    onDone: () => location.assign('#/jobs'),
    says: html`<p>This removes the runs and the schedule of ${name}, and it is no longer reported as late or overdue.</p>
      <p><b>If a host still starts it, ${job.watched ? 'it gets a new record' : 'it can repeat a run that has succeeded'}.</b></p>
      ${job.machines?.some((machine) => machine.declared_in) && declared}`,
  };
  const canReset = Boolean(job.period_ms || job.schedule) || job.state === 'impossible';
  const running = currentRuns(job).length > 0;
  const obstacle = running || job.pause !== undefined;
  return html`${canReset && html`<button type="button" disabled=${running} onClick=${() => setDialog(reset)}>Reset…</button>`}
    <button type="button" class="danger" disabled=${obstacle} onClick=${() => setDialog(forget)}>Forget…</button>
    ${obstacle && html`<small class="muted">Not available while ${running ? 'running' : 'paused'}</small>`}
    ${dialog && html`<${ActionDialog} ...${dialog} body=${{ key: job.key }} onClose=${() => setDialog(null)} />`}`;
}
