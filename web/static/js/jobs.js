// Components that show jobs and their runs.
import { html, Badge } from './ui.js';
import { count, duration, keyText, moment } from './format.js';
import { href } from './state.js';

/** @typedef {{outcome: string, text: string, token?: string, client?: string, host?: string, start: string, end?: string, duration_ms: number, tick?: string, period_end?: string, again?: boolean}} Run */
/** @typedef {{text: string, words: string, zone: string, next_tick?: string, late_after_ms: number, host: string}} Schedule */
/**
 * @typedef {{key: string, state: string, text: string, advice?: string, schedule?: Schedule, conflict?: Schedule, period_ms?: number, zone?: string, done_until?: string, overdue_ms?: number, overdue_at?: string,
 *   last_run?: Run, last_success?: Run, last_failure?: Run, runs: Run[], cooldown_until?: string, now: string}} Job
 */

/** The states, the most urgent first, with their colours. @type {Record<string, string>} */
export const states = {
  impossible: 'bad', overdue: 'bad', late: 'bad', failing: 'bad', missed: 'bad', conflict: 'bad', cut_short: 'warn', running: 'accent', idle: '', succeeded: 'ok', finished: '',
};

/** The outcomes in the legend. All others are failures. @type {Record<string, string>} */
const outcomes = { succeeded: 'ok', failed: 'bad', interrupted: 'bad', missed: 'bad', late: 'bad', cut_short: 'warn', running: 'accent', waiting: '', finished: '', not_asked: '' };

/** How far the clocks of two leaders may differ, in milliseconds. */
const maxClockDifference = 60000;

/** The number of runs in a strip. */
const stripRuns = 20;

/** @param {string} name of a state or an outcome */
export const words = (name) => (name === 'finished' ? 'result unknown' : name.replace('_', ' '));

/** @param {Job} job @param {string} [time] */
export const at = (job, time) => (time ? moment(new Date(time), new Date(job.now)).replace(/^\d+:/, 'today, $&') : '–');

/** Returns the age of a time by the server's clock. @param {Job} job @param {string} [time] */
export function ago(job, time = job.now) {
  const age = Date.parse(job.now) - Date.parse(time);
  return age < -maxClockDifference ? 'in the future' : `${duration(age).replace(/(min) \d+ s$/, '$1')} ago`;
}

/** Returns how long it is until a time, by the server's clock. @param {Job} job @param {string} time */
export const until = (job, time) => `in ${duration(Date.parse(time) - Date.parse(job.now)).replace(/(min) \d+ s$/, '$1')}`;

/** Formats a setting, such as 26 h. @param {number} ms */
export function setting(ms) {
  if (ms % 3600000 === 0) return `${ms / 3600000} h`;
  return ms % 60000 === 0 ? `${ms / 60000} min` : `${ms / 1000} s`;
}

/** @param {Schedule} s */
export const inWords = (s) => keyText(`${s.words}, in ${s.zone}`);

/** @param {Job} job */
export function schedule({ schedule: ticks, period_ms: ms }) {
  if (ticks) return inWords(ticks);
  return ms ? `once per ${{ 60000: 'minute', 3600000: 'hour', 86400000: 'day', 604800000: 'week' }[ms] ?? setting(ms)}` : '';
}

/** Returns what a job's state doesn't say. @param {Job} job */
export const reason = (job) => (job.text === job.state ? '' : keyText(job.text.replace(`${words(job.state)}: `, '')));

/** Returns the mark of a run. A tick without a request is a problem, unlike a period. @param {Run} r */
export const markOf = (r) => (r.outcome === 'not_asked' && r.tick ? 'late' : r.outcome);

/** Says how a run went. @param {Run} r */
export const runText = (r) => keyText(r.again ? `${r.text} (--again)` : r.text);

/** @param {{of: string}} props */
export function JobState({ of }) {
  return html`<${Badge} kind=${states[of]}>${words(of)}</${Badge}>`;
}

/** @param {{of: string}} props */
export function Mark({ of }) {
  return html`<i class="run ${outcomes[of] ?? 'bad'} ${of}"></i>`;
}

/** @param {{of: Job}} props */
export function Runs({ of }) {
  const runs = of.runs.slice(-stripRuns);
  // Formatting thousands of dates would delay the page, so a mark gets its title when it is needed.
  const name = (/** @type {Event} */ e) => [.../** @type {Element} */ (e.currentTarget).children].forEach((mark, i) => {
    const r = runs[i];
    mark.setAttribute('title', `${at(of, r.start)}${r.host ? ` on ${keyText(r.host)}` : ''}: ${runText(r)}`);
  });
  return html`<span class="runs" role="img" onPointerOver=${name} aria-label=${`Runs, oldest first: ${runs.map((r) => words(markOf(r))).join(', ')}`}>${runs.map((r) => Mark({ of: markOf(r) }))}</span>`;
}

export function RunLegend() {
  return html`<footer class="run-legend">${Object.keys(outcomes).map((o) => html`<span><${Mark} of=${o}/>${o === 'failed' ? 'failed or lost' : words(o)}</span>`)}
    <span>Times without a zone are in your browser's time zone.</span></footer>`;
}

/** The card of the overview. @param {{counts?: Record<string, number>}} props */
export function JobsCard({ counts }) {
  return html`<section class="card job-states"><h2>Jobs</h2>
    ${!counts ? html`<span class="muted">none yet</span>` : Object.keys(states).filter((s) => counts[s]).map((s) => html`<a key=${s} href=${href('/jobs', { state: s })}>
      <${Badge} kind=${states[s]}>${count(counts[s])} ${words(s)}</${Badge}></a>`)}
    <a class="more" href="#/jobs">${counts ? 'Show all jobs' : 'How to add one'}</a></section>`;
}
