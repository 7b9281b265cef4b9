import { useRef } from '../../vendor/hooks.mjs';
import { html, Badge, Title, Key, Name, Empty } from '../ui.js';
import { counted } from '../contention/text.js';
import { count, duration, keyText } from '../format.js';
import { changeParams, currentPage, href } from '../state.js';
import { Command, Sentence } from '../parts/controls.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { rangeParams, rangeText } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { table } from '../parts/table.js';
import { Explain } from '../explain.js';
import { JobState, states, words, at, ago, currentRuns, needingAttention, reason, schedule, until } from '../jobs.js';
import { JobName, LabeledKey, withFile } from '../job-label.js';
import { LineParts, StateBar, machineCount } from '../lines.js';
import { MachineActions } from '../machine-actions.js';
import { silence } from '../machines.js';
import { RunLegend, RunStrip } from '../runs.js';
import { mineParameter, onlyMine } from '../team.js';

const pageRows = '50';

/** The server pages only forward. So the parameter after has the cursors of all earlier pages, joined by this. */
const cursorSeparator = '\n';

/** @typedef {{machine: string, line: string}} Subject what the page shows; with neither, all jobs */

export function Jobs() {
  const names = ['q', 'state', 'after', 'machine', 'line'];
  const [q, state, after, machine, line] = names.map((name) => currentPage().query.get(name) ?? '');
  const subject = { machine, line };
  const cursors = after ? after.split(cursorSeparator) : [];
  const query = {
    search: q,
    state,
    after: cursors.at(-1),
    ...subject,
    limit: pageRows,
    ...mineParameter(),
    group: 'line',
  };
  const answer = useApi('/jobs', query, 2000);
  const last = useRef(answer.data); // the filters stay while another list loads
  last.current = answer.data ?? last.current;
  const counts = last.current?.states ?? {};
  const found = last.current?.found_states ?? counts;
  useNoFeed();
  const filters = Object.keys(states)
    .filter((s) => found[s] || s === state)
    .map(
      (s) => html`<button type="button" class="chip ${states[s]}" data-state=${s} key=${s}
        aria-pressed=${s === state} onClick=${() => changeParams({ after: '', state: s === state ? '' : s })}>
        ${count(found[s] ?? 0)} ${words(s)}
      </button>`,
    );
  const content = answered(answer, (list) => {
    const entries = entriesOf(list);
    const nothing = html`<${NoJobs} list=${list} subject=${subject} />`;
    return html`<${AlsoFailed} counts=${list.also_failed} filter=${{ ...subject, q }} />
      <section class="card flush">
        ${entries.length === 0 ? nothing : html`<${JobList} entries=${entries} subject=${subject} filter=${{ q, state }} />`}
      </section>
      <${Pager} filter=${{ ...subject, q, state }} cursors=${cursors} next=${list.next} />`;
  });
  const { data } = answer;
  const page = (after || data?.next) && `, page ${count(cursors.length + 1)}`;
  const hasJobs = Object.values(counts).some(Boolean);
  return html`<${Heading} of=${subject} counts=${counts}>
      ${machine && !line && hasJobs && html`<${MachineActions} key=${machine} machine=${machine} onDone=${answer.reload} />`}
    </${Heading}>
    <div class="toolbar">
      ${filters}${!machine && !line && html`<${FailedRuns} q=${q} />`}
      ${data && data.total > 0 && html`<span class="count">${counted(data.matched, 'job')}${page}</span>`}
    </div>
    ${content}`;
}

/**
 * Leads to the jobs that the filter "failing" leaves out although their last run failed.
 * @param {{counts?: Record<string, number>, filter: Record<string, string>}} props counts: by their state
 */
function AlsoFailed({ counts = {}, filter }) {
  const links = Object.entries(counts).map(([state, n], i) => {
    const label = `${count(n)} ${words(state)} ${n === 1 ? 'job' : 'jobs'}`;
    return html`${i > 0 && ' and '}<a href=${href('/jobs', { ...filter, state })}>${label}</a>`;
  });
  return links.length > 0 && html`<p class="also-failed">The last run also failed for ${links}.</p>`;
}

/** @param {{filter: Record<string, string>, cursors: string[], next: string}} props */
function Pager({ filter, cursors, next }) {
  /** @param {string} text @param {string[]} list */
  const link = (text, list) =>
    html`<a class="button" href=${href('/jobs', { ...filter, after: list.join(cursorSeparator) })}>${text}</a>`;
  return html`<div class="toolbar below">
    ${cursors.length > 1 && link('First page', [])}
    ${cursors.length > 0 && link('Previous page', cursors.slice(0, -1))}
    ${next && link('Next page', [...cursors, next])}
  </div>`;
}

/** @param {Api.Jobs} list @returns {Api.JobEntry[]} */
function entriesOf(list) {
  return list.entries ?? list.rows.map((job) => ({ job }));
}

/** @param {Record<string, number>} counts by state */
function conclusion(counts) {
  const isCalm = Object.keys(counts).every((name) => states[name] !== 'bad' || counts[name] === 0);
  const hasJobs = Object.values(counts).some(Boolean);
  if (counts.paused > 0) return `${counted(counts.paused, 'job')} paused`;
  return hasJobs && isCalm && 'No job is failing or late now';
}

/** The list has the current states, so this says what went wrong in the time range. @param {{q: string}} props */
function FailedRuns({ q }) {
  const range = pageRange();
  const query = { kind: 'failure', search: q, limit: 1, ...rangeParams(range), ...mineParameter() };
  const failed = useApi('/activity', query, 10000).data?.counts.failure;
  if (!failed) return null;
  return html`<a href=${href('/history', { kind: 'failure', q })}>
    ${count(failed)} failed ${failed === 1 ? 'run' : 'runs'} ${range.since ? 'in' : 'from'} ${rangeText(range, Date.now())}
  </a>`;
}

/** @param {{of: Subject, counts: Record<string, number>, children?: Content}} props children: the actions */
function Heading({ of: { machine, line }, counts, children }) {
  if (!machine && !line)
    return html`<${Title} title="Jobs" question=${needingAttention()?.text ?? conclusion(counts)}>
      <${Explain} topic="job-states">What the states mean</${Explain}>
    </${Title}>`;
  const name = line ? html`<${Key} of=${line} whole link=${false} />` : html`<${Name} of=${machine} whole />`;
  const head = html`<a class="crumb" href=${href('/jobs')}>Jobs</a> ${name}`;
  const question = line ? 'This crontab entry on each host' : 'The jobs on this host';
  return html`<${Title} title=${`Jobs of ${keyText(line || machine)}`} head=${head} question=${question}>${children}</${Title}>`;
}

/** @param {{entries: Api.JobEntry[], subject: Subject, filter: {q: string, state: string}}} props */
export function JobList({ entries, subject, filter }) {
  const singles = entries.filter((e) => !e.line).map((e) => e.job);
  const hasTicks = entries.some((e) => e.job.schedule);
  const list = table({
    label: 'Jobs',
    box: { class: 'jobs' },
    rows: entries,
    rowKey: (e) => (e.line ? `line ${e.line.name}` : e.job.key),
    keyAttribute: 'data-job',
    columns: [
      { name: 'Job', kind: 'key', cell: (e) => (e.line ? lineSummary(e.job, e.line, filter) : summary(e)) },
      { name: 'State', cell: (e) => state(e, subject) },
      { name: 'Last success', from: 'tablet', cell: lastSuccess },
      hasTicks && {
        name: 'Next run',
        from: 'desktop',
        cell: (e) => (e.line?.schedules_differ ? 'varies' : nextTick(e.job)),
      },
      { name: 'Last run', kind: 'name', from: 'desktop', cell: lastRunCell },
      { name: 'Recent runs', kind: 'num', from: 'tablet', cell: recentRuns },
    ],
  });
  return html`${list}<${RunLegend} runs=${singles.flatMap((j) => j.runs)} />`;
}

/** @param {Api.JobEntry} entry */
function recentRuns({ job, line }) {
  return line ? html`<${StateBar} of=${line} />` : html`<${RunStrip} of=${job} />`;
}

/** @param {Api.JobEntry} entry */
function summary(entry) {
  const j = entry.job;
  const run = j.last_run;
  const host = run && toMachine(entry, run.host ?? '', keyText(run.host ?? ''));
  const lastRun = run && html`<span class="narrow early">last on ${host}</span>`;
  return html`<a href=${href('/job', { key: j.key })}><${JobName} label=${j.label} name=${j.key} /></a>
    <${LabeledKey} label=${j.label} name=${j.key} />
    <div class="job-note job-reason"><${Sentence} text=${reason(j)} /></div>
    <div class="job-note job-silence">${silence(j)}</div>
    <div class="job-note job-usual">
      <span class=${reason(j) && 'wider'}>${withFile(schedule(j), j)}</span>${lastRun}
    </div>`;
}

/** @param {Api.Job} example @param {Api.JobLine} line @param {{q: string, state: string}} filter */
function lineSummary(example, line, filter) {
  const name = html`<${JobName} label=${example.label} name=${line.name} />`;
  return html`<a href=${href('/jobs', { line: line.name, ...filter })}>${name}</a>
    <${LabeledKey} label=${example.label} name=${line.name} />
    <${LineParts} of=${line} example=${example} />`;
}

/** @param {Api.JobEntry} entry @param {Subject} subject */
function state({ job: j, line, incident, machine }, subject) {
  const running = line ? 0 : currentRuns(j).length;
  const isHidden = incident && states[j.state] !== 'bad';
  const isShared = subject.machine && machine !== subject.machine;
  const failure = j.last_failure;
  const hasJustRecovered = !line && j.state === 'succeeded' && failure?.token && failure.token === j.runs.at(-2)?.token;
  const recovery = `after a failure on ${failure?.host}`;
  return html`<${JobState} of=${j.state} />
    ${hasJustRecovered && html`<div class="job-note job-mode"><${Sentence} text=${recovery} /></div>`}
    ${isHidden && html`<div class="job-incident"><${Badge} kind="bad">open incident</${Badge}></div>`}
    ${j.watched && html`<div class="job-note job-mode">only watched</div>`}
    ${isShared && html`<div class="job-note job-mode">${j.watched ? 'shared' : 'with the lock'}</div>`}
    ${running > 1 && html`<div class="job-note job-mode">${running} runs at once</div>`}
    <div class="narrow">${recentRuns({ job: j, line })}</div>`;
}

/** @param {Api.JobEntry} entry */
function lastSuccess({ job, line }) {
  const end = line ? line.last_success : job.last_success?.end;
  if (!end) return html`<span class="muted">none</span>`;
  return html`<span title=${at(job, end)}>${ago(job, end)}</span>`;
}

/** @param {Api.Job} j */
function nextTick(j) {
  const next = j.schedule?.next_tick;
  return next ? html`<span title=${at(j, next)}>${until(j, next)}</span>` : '–';
}

/** @param {Api.JobEntry} entry */
function lastRunCell(entry) {
  const { job: j, line } = entry;
  if (line) return html`<a href=${href('/jobs', { line: line.name })}>${machineCount(line.machines)}</a>`;
  if (!j.last_run) return '–';
  const { host = '', client = '', start, outcome, duration_ms: ms } = j.last_run;
  const name = html`<${Name} of=${host} title=${keyText(client)} />`;
  const length = outcome === 'running' ? 'still running' : `took ${duration(ms)}`;
  return html`<span title=${at(j, start)}>${ago(j, start)}</span>
    <div class="job-note who">${toMachine(entry, host, name)}${length}</div>`;
}

/** Links to a machine, unless it was forgotten. @param {Api.JobEntry} entry @param {string} host @param {Content} name */
function toMachine({ job, machine }, host, name) {
  const isListed = host === machine || job.machines?.some((m) => m.host === host);
  return isListed ? html`<a class="to-machine" href=${href('/jobs', { machine: host })}>${name}</a>` : name;
}

/** @param {{list: Api.Jobs, subject: Subject}} props */
function NoJobs({ list, subject: { machine, line } }) {
  const all = html`<a href=${href('/jobs')}>Show all jobs</a>`;
  const isUnknown = !Object.values(list.states).some(Boolean);
  if (machine && isUnknown)
    return html`<${Empty} title="This host has no jobs"><p>It was forgotten, or has another name.</p>${all}</${Empty}>`;
  if (list.total > 0 || line) return html`<${Empty} title="No job matches">${all}</${Empty}>`;
  return html`<${Empty} title=${onlyMine() ? 'No jobs in your namespaces' : 'No jobs yet'}>
    <p>To monitor the jobs in your crontab without changing how they run:</p>
    <${Command} text="ticketing crontab wrap --install" />
    <p>Or to monitor a single command:</p>
    <${Command} text="ticketing run report --watch-only --schedule '0 2 * * *' -- ./report.sh" />
    <p>Without <code>--watch-only</code>, each scheduled run happens on only one host.</p></${Empty}>`;
}
