import { useRef } from '../../vendor/hooks.mjs';
import { html, Title, Key, Name, Empty } from '../ui.js';
import { count, duration, keyText } from '../format.js';
import { currentPage, href, replaceParams } from '../state.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { table } from '../parts/table.js';
import { Explain } from '../explain.js';
import { JobState, states, words, at, ago, currentRuns, reason, schedule, until } from '../jobs.js';
import { silence } from '../machines.js';
import { RunLegend, RunStrip } from '../runs.js';
import { mineParameter, onlyMine } from '../team.js';
import { zoneName } from '../zone.js';

const pageRows = '50';

export function Jobs() {
  const [q, state, after] = ['q', 'state', 'after'].map((name) => currentPage().query.get(name) ?? '');
  const answer = useApi('/jobs', { q, state, after, limit: pageRows, ...mineParameter() }, 2000);
  const counts = useRef(/** @type {Record<string, number>} */ ({})); // the filters stay while another list loads
  counts.current = answer.data?.states ?? counts.current;
  useNoFeed();
  const filters = Object.keys(states)
    .filter((s) => counts.current[s] || s === state)
    .map(
      (s) => html`<button type="button" class="small" key=${s} aria-pressed=${s === state ? 'true' : 'false'}
        onClick=${() => replaceParams('/jobs', { q, state: s === state ? '' : s })}>
        ${count(counts.current[s] ?? 0)} ${words(s)}
      </button>`,
    );
  const content = answered(
    answer,
    ({ rows, total, next }) => html`<section class="card flush">
        ${rows.length === 0 ? html`<${NoJobs} total=${total} />` : html`<${List} rows=${rows} />`}
      </section>
      <div class="toolbar below">
        ${after && html`<a class="button" href=${href('/jobs', { q, state })}>First page</a>`}
        ${next && html`<a class="button" href=${href('/jobs', { q, state, after: next })}>Next page</a>`}
      </div>`,
  );
  const { data } = answer;
  return html`<${Title} title="Jobs" question="Did it run, where, and did it succeed?">
      <${Explain} topic="job-states">What the states mean</${Explain}>
    </${Title}>
    <div class="toolbar">
      <input type="search" aria-label="Search jobs" placeholder="Search jobs" value=${q} maxlength="128"
        onInput=${(/** @type {Typed} */ e) => replaceParams('/jobs', { q: e.currentTarget.value, state })} />
      ${filters}
      ${data && data.total > 0 && html`<span class="count">${count(data.rows.length)} of ${count(data.matched)}</span>`}
    </div>
    ${content}`;
}

/** @param {{rows: Api.Job[]}} props */
function List({ rows }) {
  const hasTicks = rows.some((j) => j.schedule);
  const list = table({
    label: 'Jobs',
    box: { class: 'jobs' },
    rows,
    rowKey: (j) => j.key,
    keyAttribute: 'data-job',
    columns: [
      { name: 'Job', kind: 'key', cell: summary },
      { name: 'State', cell: state },
      { name: 'Last success', from: 'tablet', cell: lastSuccess },
      hasTicks && { name: 'Next tick', from: 'tablet', cell: nextTick },
      { name: 'Last run on', kind: 'name', from: 'desktop', cell: lastHost },
      {
        name: 'Duration',
        kind: 'num',
        from: 'desktop',
        cell: (j) => (j.last_run ? duration(j.last_run.duration_ms) : '–'),
      },
      { name: 'Recent runs', kind: 'num', from: 'desktop', cell: (j) => html`<${RunStrip} of=${j} />` },
    ],
  });
  return html`${list}
    <${RunLegend} runs=${rows.flatMap((j) => j.runs)}>
      A bar's height is its run's duration. Times without a zone are in ${zoneName()}.
    </${RunLegend}>`;
}

/** @param {Api.Job} j */
function summary(j) {
  const run = j.last_run;
  const lastRun = run && `${at(j, run.start)} on ${keyText(run.host ?? '')}, ${duration(run.duration_ms)}`;
  return html`<a href=${href('/job', { key: j.key })}><${Key} of=${j.key} link=${false} /></a>
    <div class="job-note">${schedule(j)}</div>
    <div class="job-note job-reason">${reason(j)}</div>
    <div class="job-note job-silence">${silence(j)}</div>
    <div class="narrow early">${lastRun}<${RunStrip} of=${j} /></div>`;
}

/** @param {Api.Job} j */
function state(j) {
  const running = currentRuns(j).length;
  return html`<${JobState} of=${j.state} />
    ${j.watched && html`<div class="job-note job-mode">only watched</div>`}
    ${running > 1 && html`<div class="job-note job-mode">${running} runs at once</div>`}`;
}

/** @param {Api.Job} j */
function lastSuccess(j) {
  if (!j.last_success) return html`<span class="muted">none</span>`;
  return html`${ago(j, j.last_success.end)}<div class="job-note">${at(j, j.last_success.end)}</div>`;
}

/** @param {Api.Job} j */
function nextTick(j) {
  const next = j.schedule?.next_tick;
  return next ? html`${until(j, next)}<div class="job-note">${at(j, next)}</div>` : '–';
}

/** @param {Api.Job} j */
function lastHost(j) {
  if (!j.last_run) return '–';
  const { host = '', client = '', start } = j.last_run;
  return html`<${Name} of=${host} title=${keyText(client)} /><div class="job-note">${at(j, start)}</div>`;
}

/** @param {{total: number}} props */
function NoJobs({ total }) {
  if (total > 0) return html`<${Empty} title="No job matches"><a href="#/jobs">Show all jobs</a></${Empty}>`;
  return html`<${Empty} title=${onlyMine() ? 'No jobs in your namespaces' : 'No jobs yet'}>
    <p>Watch the jobs of a crontab. They run as before:</p>
    ${command('crontab -l | ticketing crontab wrap --declare | crontab -')}
    <p>Or watch one command:</p>
    ${command("ticketing run report --watch-only --schedule '0 2 * * *' -- ./report.sh")}
    <p>Without <code>--watch-only</code>, it runs on one machine per tick.</p></${Empty}>`;
}

/** Shows a command that breaks only between its words. @param {string} text */
function command(text) {
  return html`<code class="command">${text.split(' ').map((word) => html`<span class="word">${word}</span>${' '}`)}</code>`;
}
