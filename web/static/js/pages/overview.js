// The first page: the load, the problems, the locks and the jobs.
import { html, Title } from '../ui.js';
import { AdmissionState, useAdmission } from '../admission.js';
import { Trial } from '../appliance-state.js';
import { Help } from '../explain.js';
import { duration } from '../format.js';
import { Outage } from '../health.js';
import { JobsCard } from '../jobs.js';
import { Locks } from '../locks.js';
import { Charts } from '../overview/charts.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Time } from '../parts/time.js';
import { ProblemList, useProblems } from '../problems/list.js';
import { SettingsReminders } from '../settings/reminders.js';
import { outage, overview } from '../state.js';
import { chosenTeam, mineParameter } from '../team.js';
import { Upgrade } from './cluster.js';
import { JobList } from './jobs.js';

/** How many jobs an installation that only runs jobs sees here, and how often they are requested, in ms. */
const shownJobs = 8;
const jobsInterval = 5000;

export function Overview() {
  useNoFeed();
  const problems = useProblems({ requests: '1' });
  const admission = useAdmission();
  const list = problems.data;
  const requests = list?.only_jobs || outage.value ? undefined : list?.requests;
  const jobs = html`<${Jobs} key="jobs" listed=${list?.only_jobs} />`;
  const locks = html`<${Locks} key="locks" />`;
  const cards = list?.only_jobs ? [jobs, locks] : [locks, jobs];
  return html`<div class="overview">
    <${Title} title="Overview">${admission && html`<${AdmissionState} of=${admission} />`}<//>
    <${Trial} />
    ${requests && html`<${Charts} of=${list} requests=${requests} at=${problems.at} />`}
    <${ProblemList} of=${problems} />
    <${Upgrade} />
    <${SettingsReminders} />
    ${outage.value ? html`<${Outage} />` : cards}
    <div class="precautions"><${Notifies} /><${LastBackup} /></div>
  </div>`;
}

/** Counts the jobs by state. @param {{listed?: boolean}} props listed: also shows the most urgent ones */
function Jobs({ listed }) {
  const query = { group: 'line', limit: shownJobs, ...mineParameter() };
  const jobs = useApi('/jobs', listed ? query : null, jobsInterval);
  const list = (/** @type {Api.Jobs} */ { entries = [] }) =>
    html`<div class="card flush"><${JobList} entries=${entries} subject=${{}} filter=${{}} /></div>`;
  if (!overview.value) return null;
  return html`<${JobsCard} counts=${(chosenTeam() ?? overview.value.data).jobs} />
    ${listed && answered(jobs, list)}`;
}

/** Says who learns of a problem without looking at this page. */
function Notifies() {
  const shown = chosenTeam() ?? overview.value?.data;
  if (!shown?.notifies) return null;
  const says = shown.has_receivers
    ? `Notifications go to ${shown.notifies}`
    : `No notifications are set up${chosenTeam() ? ' for your namespaces' : ''}`;
  return html`<p class="notifies muted">${says}.<${Help} topic="notifications" /></p>`;
}

/** Shows the age of the last backup. A team sees only its own jobs and locks here. */
function LastBackup() {
  const backup = overview.value?.data.backup;
  if (!backup || chosenTeam()) return null;
  const { stored_at: stored, unconfirmed_at: attempt } = backup;
  const last = stored
    ? html`The last backup was stored ${duration(backup.age_ms ?? 0)} ago (<${Time} at=${stored} />).`
    : 'No backup is known.';
  const incomplete = backup.records_lost && ' It doesn’t contain the records from before the data loss.';
  const failed = attempt && html` An attempt (<${Time} at=${attempt} />) was not stored, or is still running.`;
  return html`<p class="last-backup muted">${last}${incomplete}${failed}<${Help} topic="backups" /></p>`;
}
