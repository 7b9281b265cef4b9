// How the state, the schedule and the times of a job are shown.
import { html, Badge } from './ui.js';
import { Explain } from './explain.js';
import { count, duration, keyText, moment } from './format.js';
import { href, overview } from './state.js';
import { chosenTeam } from './team.js';

/** The states, the most urgent first, with their colours. @type {Record<string, string>} */
export const states = {
  impossible: 'bad',
  overdue: 'bad',
  late: 'bad',
  failing: 'bad',
  missed: 'bad',
  conflict: 'bad',
  slow: 'bad',
  paused: 'warn',
  cut_short: 'warn',
  running: 'accent',
  idle: '',
  succeeded: 'ok',
  finished: '',
};

/** How far the clocks of two leaders may differ, in milliseconds. */
const maxClockDifference = 60000;

/** @type {Record<number, string>} */
const periodNames = { 60000: 'minute', 3600000: 'hour', 86400000: 'day', 604800000: 'week' };

/** @type {Record<string, string>} */
const plainNames = { finished: 'result unknown', not_asked: 'not started' };

/** @param {string} name of a state or an outcome */
export function words(name) {
  return plainNames[name] ?? name.replace('_', ' ');
}

/** Formats a time of a job, with its day. @param {Api.Job} job @param {string} [time] */
export function at(job, time) {
  return time ? moment(new Date(time), new Date(job.now)).replace(/^\d+:/, 'today, $&') : '–';
}

/** Formats a duration, and leaves out the seconds after minutes. @param {number} ms */
export function roughly(ms) {
  return duration(ms).replace(/(min) \d+ s$/, '$1');
}

/** Returns the age of a time by the server's clock. @param {Api.Job} job @param {string} [time] */
export function ago(job, time = job.now) {
  const age = Date.parse(job.now) - Date.parse(time);
  return age < -maxClockDifference ? 'in the future' : `${roughly(age)} ago`;
}

/** Returns how long it is until a time, by the server's clock. @param {Api.Job} job @param {string} time */
export function until(job, time) {
  return `in ${roughly(Date.parse(time) - Date.parse(job.now))}`;
}

/** Formats a setting, such as 26 h. @param {number} ms */
export function setting(ms) {
  if (ms % 3600000 === 0) return `${ms / 3600000} h`;
  if (ms % 60000 === 0 && ms < 2 * 3600000) return `${ms / 60000} min`;
  return ms % 1000 === 0 && ms < 120000 ? `${ms / 1000} s` : duration(ms);
}

/** @param {Api.JobSchedule} schedule */
export function inWords(schedule) {
  return keyText(`${schedule.words}, in ${schedule.zone}`);
}

/** Says when a job runs. @param {Api.Job} job */
export function schedule({ schedule: ticks, period_ms: ms }) {
  if (ticks) return inWords(ticks);
  return ms ? `once per ${periodNames[ms] ?? setting(ms)}` : '';
}

/** Returns what a job's state doesn't say. @param {Api.Job} job */
export function reason(job) {
  if (job.text === job.state) return '';
  return keyText(job.state === 'paused' ? job.text : (job.detail ?? job.text));
}

/** Is like reason, for pages that have a note about the pause. @param {Api.Job} job */
export function headline(job) {
  if (job.state !== 'paused') return reason(job);
  if (job.watched) return 'it triggers no alerts, but still runs, because it uses --watch-only';
  return currentRuns(job).length > 0 ? 'its current run goes on, and new ones are skipped' : 'its runs are skipped';
}

/** Returns the runs that have not ended, oldest first. Watched runs can overlap. @param {Api.Job} job */
export function currentRuns(job) {
  return job.runs.filter((run) => run.outcome === 'running');
}

/** Marks a job or a run with --watch-only. */
export function OnlyWatched() {
  return html`<${Badge} title="This job uses --watch-only, so it runs without a lock">only watched</${Badge}>`;
}

/** @param {{of: string}} props */
export function JobState({ of }) {
  return html`<${Badge} kind=${states[of]}>${words(of)}</${Badge}>`;
}

/** The link to a state's section of the manual. @param {{of: string}} props */
export function ExplainState({ of }) {
  return html`<${Explain} topic="state-${of}">What “${words(of)}” means</${Explain}>`;
}

/** The one count of the header, Overview and Jobs: the jobs that are in a bad state or have an open incident. */
export function needingAttention() {
  const team = chosenTeam();
  const causes = (team ?? overview.value?.data)?.attention?.causes;
  const alerts = team ? team.alerts : overview.value?.data.health.jobs;
  const n = causes ? causes.jobs + causes.others : alerts?.alerting;
  if (!n) return undefined;
  const text = n === 1 ? '1 job needs attention' : `${count(n)} jobs need attention`;
  return { text, tone: causes?.incidents === 0 ? 'warn' : 'bad' };
}

/** The card of the overview. @param {{counts?: Api.JobCounts}} props */
export function JobsCard({ counts = {} }) {
  const links = Object.keys(states)
    .filter((state) => counts[state])
    .map(
      (state) => html`<a key=${state} href=${href('/jobs', { state })}>
        <${Badge} kind=${states[state]}>${count(counts[state] ?? 0)} ${words(state)}</${Badge}>
      </a>`,
    );
  return html`<section class="card job-states">
    <h2>${needingAttention()?.text ?? 'Jobs'}</h2>
    ${links.length > 0 ? links : html`<span class="muted">none yet</span>`}
    <a class="more" href=${href('/jobs')}>${links.length > 0 ? 'Show all jobs' : 'How to add one'}</a>
  </section>`;
}
