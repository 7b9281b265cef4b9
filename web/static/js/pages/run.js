// The page of one run: how it ended and why. Notifications link to it.
import { html, Badge, Name, Title } from '../ui.js';
import { duration, keyText } from '../format.js';
import { ExplainState, JobState, OnlyWatched, headline, setting, words } from '../jobs.js';
import { JobName } from '../job-label.js';
import { OtherStarts } from '../job/unusual.js';
import { useKeys } from '../keyboard.js';
import { Output } from '../output.js';
import { Menu } from '../parts/controls.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { Time } from '../parts/time.js';
import { OutageLink, RunClient, runLink, runText, toneOf } from '../runs.js';
import { back, currentPage, href, traceLink } from '../state.js';
import { PauseButton, PauseNote } from '../pause.js';
import { StopButton, StopNote, targetsOf } from '../stop.js';
import { whyLink } from '../timeline.js';
import { JobPage } from './job.js';

/** How often the page asks, in milliseconds. */
const interval = 2000;

export function RunPage() {
  const { query } = currentPage();
  const key = query.get('key') ?? '';
  const token = query.get('token') ?? '';
  const details = useApi('/run', { key, token }, interval);
  const record = useApi('/job', details.data?.job ? { key } : null, interval);
  useNoFeed();
  useKeys({ Escape: () => back('/jobs') });

  if (details.problem?.status === 404) return html`<${JobPage} note=${html`<${UnknownRun} token=${token} />`} />`;

  const job = record.data ?? undefined;
  const target = job && targetsOf(job).find((one) => one.token === token);
  const reload = () => {
    details.reload();
    record.reload();
  };
  const parent = href(details.data?.job === false ? '/key' : '/job', { key });
  const head = html`<a class="name" href=${parent}><${JobName} label=${job?.label} name=${key} whole /></a>`;
  const subtitle = details.data ? html`The run of <${Time} at=${details.data.run.start} />` : 'A run';
  return html`<${Title} title=${`Run of ${keyText(key)}`} head=${head} question=${subtitle}>
      <${StopButton} of=${job?.state === 'slow' ? target : undefined} primary onDone=${reload} />
      <${Menu}>
        <${StopButton} of=${target} onDone=${reload} />
        ${job && html`<${PauseButton} of=${job} onDone=${reload} />`}
      <//>
    </${Title}>
    ${answered(
      details,
      (data) => html`<div class="grid aside">
        <div class="stack span-8">
          <${Verdict} of=${data} job=${job} />
          ${job && html`<${JobNow} of=${job} run=${data.run} />`}
        </div>
        <div class="stack span-4"><${RunFacts} of=${data} /></div>
      </div>`,
    )}`;
}

/** @param {{token: string}} props */
function UnknownRun({ token }) {
  return html`<div class="banner unknown-run" role="status">
    <span>The server has no record of run ${keyText(token)}.</span>
    <small>It keeps only each job’s latest runs and some earlier failures. The job’s current state is shown below.</small>
  </div>`;
}

/** @param {{of: Api.RunDetails, job?: Api.Job}} props */
function Verdict({ of: details, job }) {
  const { run, log_url: logs } = details;
  const running = run.outcome === 'running';
  const limit = job?.warn_after_ms ?? 0;
  const slow = running && limit > 0 && run.duration_ms > limit;
  const state = slow ? 'slow' : run.outcome;

  const toLogs = html`<a class="button ${running ? '' : 'primary'}" href=${logs} target="_blank" rel="noreferrer">
    Open its logs ↗
  </a>`;
  let text = runText({ ...run, text: run.detail ?? run.text });
  if (run.stopped && run.outcome === 'interrupted') text = 'stopped by an admin';
  if (running) text = `running for ${duration(run.duration_ms)}`;
  if (slow) text += `, longer than its limit of ${setting(limit)}`;
  const outcome = text.startsWith(words(state))
    ? html`<b class="kind ${toneOf(state)}">${text}</b>`
    : html`<${Badge} kind=${toneOf(state)}>${words(state)}</${Badge}>${text}`;
  return html`<section class="card verdict">
    <p class="job-states job-verdict">${outcome}${run.watched && html`<${OnlyWatched} />`}</p>
    <${StopNote} of=${run.stopped} pending=${running} watched=${run.watched} />
    ${run.lost_in && html`<p><${OutageLink} of=${run} button /></p>`}
    ${toneOf(run.outcome) === 'bad' && html`<${OtherStarts} key=${run.token} job=${details.key} token=${run.token} />`}
    <${Output} of=${details} />
    ${logs && html`<p>${toLogs}</p>`}
  </section>`;
}

/** A link can be hours old, so the page also says how the job is doing by now. @param {{of: Api.Job, run: Api.JobRun}} props */
function JobNow({ of: job, run }) {
  const isSaid = job.last_run?.token === run.token && headline(job) === runText(run);
  return html`<section class="card verdict job-now">
    <header><h2>The job now</h2><a class="more" href=${href('/job', { key: job.key })}>Show all its runs</a></header>
    <p class="job-states">
      <${JobState} of=${job.state} />${!isSaid && headline(job)}<${ExplainState} of=${job.state} />
    </p>
    <${PauseNote} of=${job.pause} />
    <${LastSuccess} of=${job} besides=${run} />
  </section>`;
}

/**
 * Names the machine that took over, or else since when the work has not been done.
 * @param {{of: Api.Job, besides: Api.JobRun}} props
 */
function LastSuccess({ of: { key, last_success: success }, besides: run }) {
  if (!success?.token || success.token === run.token) return null;
  const time = html`<${Time} at=${success.end ?? success.start} />`;
  const where = success.host && ` on ${keyText(success.host)}`;
  return html`<p class="last-success">Last success: <a href=${runLink(key, success.token)}>${time}${where}</a></p>`;
}

/** The kind of History's entry for the locked runs that no release has ended. @type {Record<string, string>} */
const entryKinds = { lost: 'expired', revoked: 'forced' };

/** Returns the link to a run's entry in History, or to its job while it runs. @param {string} key @param {Api.JobRun} run */
function historyLink(key, run) {
  if (run.outcome === 'running') return href('/history', { key });
  const id = run.watched ? `watched-${run.token}-${key}` : `${entryKinds[run.outcome] ?? 'released'}-${run.token}`;
  return href('/history', { id });
}

/** @param {{of: Api.RunDetails}} props */
function RunFacts({ of: { key, run, address, waited_ms: waited, trace_id: trace } }) {
  const hold = { key, token: run.watched ? '' : run.token, at: Date.parse(run.start) };
  const toTrace = trace && html`<a href=${traceLink(trace, hold)} title=${trace}>Show the trace</a>`;
  /** @type {import('../parts/facts.js').Fact[]} */
  const facts = [
    ['Host', run.host && html`<${Name} of=${run.host} whole />`],
    ['Client', html`<${RunClient} of=${run} address=${address} />`],
    ['Address', address && html`<span class="mono">${address}</span>`],
    ['Scheduled for', run.tick && html`<${Time} at=${run.tick} />`],
    ['Lock', run.watched && 'none: it started at once, without a fencing token'],
    ['Waited', !run.watched && waitText(key, run, waited)],
    ['Started', html`<${Time} at=${run.start} />`],
    ['Ended', run.end && html`<${Time} at=${run.end} />`],
    ['Duration', `${duration(run.duration_ms)}${run.end ? '' : ' so far'}`],
    ['Trace', toTrace],
  ];
  return html`<section class="card run-facts">
    <header><h2>This run</h2><a class="more" href=${historyLink(key, run)}>Show it in History</a></header>
    <${Facts} of=${facts} />
  </section>`;
}

/** @param {string} key @param {Api.JobRun} run @param {number} [ms] */
function waitText(key, run, ms) {
  if (ms === undefined) return muted('not known');
  if (ms < 100) return 'less than 100 ms';
  if (ms < 1000) return duration(ms);
  return html`${duration(ms)}<${WaitCause} lock=${key} token=${run.token ?? ''} />`;
}

/** Says why a run waited, if the history still knows. @param {{lock: string, token: string}} props */
function WaitCause({ lock: key, token }) {
  const { data } = useApi('/timeline', { key, id: `granted-${token}` }, 0);
  const cause = data?.events[0]?.cause;
  return html`${cause && `, because ${keyText(cause.text)}.`} <a href=${whyLink(key, token)}>Show the wait</a>`;
}

/** @param {string} text */
function muted(text) {
  return html`<span class="muted">${text}</span>`;
}
