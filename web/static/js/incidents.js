// The incidents of a job: whether a pager has it now, and when somebody had to act before.
import { html, Badge } from './ui.js';
import { Explain } from './explain.js';
import { keyText } from './format.js';
import { at, roughly, words } from './jobs.js';
import { runLink } from './runs.js';
import { href } from './state.js';

/** @type {Record<string, string>} */
const endings = {
  succeeded: 'ended by a successful run',
  paused: 'ended by a pause',
  forgotten: 'ended when the job was removed',
  cleared: 'ended when the problem cleared',
};

const conflictNote = 'The cause may have been earlier: changing a schedule back also counts as a conflict for a while.';

/** Links a time to its run, if it has one. @param {Api.Job} job @param {string} time @param {string} [token] */
function timeOf(job, time, token) {
  return token ? html`<a href=${runLink(job.key, token)}>${at(job, time)}</a>` : at(job, time);
}

/** Says that the job has an open incident. That can be so in a good state, as during a late run. @param {{of: Api.Job}} props */
export function IncidentNote({ of: job }) {
  const newest = job.incidents?.[0];
  if (!newest || newest.end) return null;
  const since = timeOf(job, newest.since, newest.runs?.[0]?.token);
  const cause = newest.cause !== job.state && `, because the job had the state “${words(newest.cause)}”`;
  return html`<p class="order incident-note">
    <b>An incident is open${cause}.</b>
    <span class="muted">It was opened ${at(job, newest.opened)}, for trouble that began ${since}.</span>
    ${newest.group && html`<span class="muted">This incident affects several jobs: <${Group} of=${newest.group} /></span>`}
  </p>`;
}

/** @param {{of: NonNullable<Api.JobIncident['group']>}} props */
function Group({ of: { text, machine, line } }) {
  if (machine) return html`<a href=${href('/jobs', { machine })}>${keyText(text)}</a>`;
  return line ? html`<a href=${href('/jobs', { line })}>${keyText(text)}</a>` : keyText(text);
}

/** The incidents that have ended. @param {{of: Api.Job}} props */
export function Incidents({ of: job }) {
  if (!job.incidents_since) return null;
  const list = job.incidents?.filter((incident) => incident.end) ?? [];
  return html`<section class="card flush job-incidents">
    <header>
      <h2>Past incidents</h2><span class="muted">${list.length === 0 && 'none '}since ${at(job, job.incidents_since)}</span>
      <${Explain} topic="incidents">Which failures open one<//>
    </header>
    <ol>${list.map((incident) => row(job, incident))}</ol>
  </section>`;
}

/** @param {Api.Job} job @param {Api.JobIncident} incident */
function row(job, { since, opened, end = job.now, ended_by: endedBy = '', cause, runs = [], group }) {
  const length = roughly(Date.parse(end) - Date.parse(since));
  const lines = runs.map(
    ({ start, text, host, token }) =>
      html`<div>${timeOf(job, start, token)}: ${keyText(host ? `${text} (on ${host})` : text)}</div>`,
  );
  return html`<li key=${opened}>
    <div class="when">
      <${Badge}>${words(cause)}</${Badge}>
      <b>${at(job, since)} to ${at(job, end)}</b>
      <span class="muted">${endings[endedBy] ?? endedBy}, after ${length}</span>
    </div>
    ${group && html`<div><${Group} of=${group} /></div>`}
    ${cause === 'conflict' && html`<div class="muted">${conflictNote}</div>`}
    ${lines}
  </li>`;
}
