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

const failureNote =
  'Not every failed or missed run opens an incident. For example, a job that runs every minute or two may fail once without one.';
const silenceNote = 'Without --schedule or --overdue, no incident is opened if the job stops running.';
const conflictNote = 'The cause may have been earlier: changing a schedule back also counts as a conflict for a while.';

/** Says that the job has an open incident. That can be so in a good state, as during a late run. @param {{of: Api.Job}} props */
export function IncidentNote({ of: job }) {
  const newest = job.incidents?.[0];
  if (!newest || newest.end) return null;
  return html`<p class="order incident-note">
    <b>An incident is open: ${words(newest.cause)} since ${at(job, newest.since)}.</b>
    ${newest.group && html`<span class="muted">This incident affects several jobs: <${Group} of=${newest.group} /></span>`}
  </p>`;
}

/** @param {{of: NonNullable<Api.JobIncident['group']>}} props */
function Group({ of: { text, machine, line } }) {
  if (machine) return html`<a href=${href('/jobs', { machine })}>${keyText(text)}</a>`;
  return line ? html`<a href=${href('/jobs', { line })}>${keyText(text)}</a>` : keyText(text);
}

/** The list of incidents, with what it can't show. A leader of 0.4.0 sends none. @param {{of: Api.Job}} props */
export function Incidents({ of: job }) {
  if (!job.incidents_since) return null;
  const list = job.incidents ?? [];
  const since = at(job, job.incidents_since);
  const noticesSilence = job.schedule || job.overdue_ms;
  return html`<section class="card flush job-incidents">
    <header><h2>Incidents</h2><span class="muted">${list.length > 0 ? 'opened' : 'none opened'} since ${since}</span></header>
    <ol>${list.map((incident) => row(job, incident))}</ol>
    <p>${failureNote} ${!noticesSilence && silenceNote} <${Explain} topic="incidents">All exceptions</${Explain}></p>
  </section>`;
}

/** @param {Api.Job} job @param {Api.JobIncident} incident */
function row(job, { since, opened, end, ended_by: endedBy = '', cause, runs = [], group }) {
  const length = roughly(Date.parse(end ?? job.now) - Date.parse(since));
  const lines = runs.map(({ start, text, host, token }) => {
    const time = token ? html`<a href=${runLink(job.key, token)}>${at(job, start)}</a>` : at(job, start);
    return html`<div>${time}: ${keyText(host ? `${text} (on ${host})` : text)}</div>`;
  });
  return html`<li key=${opened}>
    <div class="when">
      <${Badge} kind=${end ? '' : 'bad'}>${words(cause)}</${Badge}>
      <b>${end ? `${at(job, since)} to ${at(job, end)}` : `since ${at(job, since)}`}</b>
      <span class="muted">${end ? `${endings[endedBy] ?? endedBy}, after ${length}` : `still open, for ${length}`}</span>
    </div>
    ${group && html`<div><${Group} of=${group} /></div>`}
    ${end && cause === 'conflict' && html`<div class="muted">${conflictNote}</div>`}
    ${lines}
  </li>`;
}
