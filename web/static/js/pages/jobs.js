import { useEffect, useRef } from '../../vendor/hooks.mjs';
import { html, Title, Key, Name, Answer, Empty, usePoll } from '../ui.js';
import { count, duration, keyText } from '../format.js';
import { feed, currentPage, href, replaceParams } from '../state.js';
import { JobState, states, words, at, ago, reason, schedule, until } from '../jobs.js';
import { RunLegend, RunStrip } from '../runs.js';
import { mineParameter, onlyMine } from '../team.js';
import { zoneName } from '../zone.js';

const pageRows = '50';

export function Jobs() {
  const [q, state, after] = ['q', 'state', 'after'].map((name) => currentPage().query.get(name) ?? '');
  const answer = usePoll(
    `/jobs?${new URLSearchParams({ q, state, after, limit: pageRows, ...mineParameter() })}`,
    2000,
  );
  const counts = useRef(/** @type {Record<string, number>} */ ({})); // the filters stay while another list loads
  counts.current = answer.data?.states ?? counts.current;
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  return html`<${Title} title="Jobs" question="Did it run, where, and did it succeed?"/>
    <div class="toolbar"><input type="search" aria-label="Search jobs" placeholder="Search jobs" value=${q} maxlength="128"
      onInput=${(/** @type {InputEvent} */ e) => replaceParams('/jobs', { q: /** @type {HTMLInputElement} */ (e.target).value, state })}/>
      ${Object.keys(states)
        .filter((s) => counts.current[s] || s === state)
        .map(
          (s) => html`<button type="button" class="small" key=${s} aria-pressed=${s === state ? 'true' : 'false'}
        onClick=${() => replaceParams('/jobs', { q, state: s === state ? '' : s })}>${count(counts.current[s] ?? 0)} ${words(s)}</button>`,
        )}
      ${answer.data?.total > 0 && html`<span class="count">${count(answer.data.rows.length)} of ${count(answer.data.matched)}</span>`}</div>
    <${Answer} of=${answer}>${(
      /** @type {{rows: Api.Job[], total: number, next: string}} */ d,
    ) => html`<section class="card flush">
      ${
        d.rows.length === 0
          ? html`<${NoJobs} total=${d.total}/>`
          : html`<div class="scroll" tabindex="0"><table class="jobs">
        <thead><tr><th scope="col">Job</th><th scope="col">State</th><th scope="col" class="wide">Last success</th>
          ${hasTicks(d.rows) && html`<th scope="col" class="wide">Next tick</th>`}<th scope="col" class="wider">Last run on</th>
          <th scope="col" class="num wider">Duration</th><th scope="col" class="num wider">Recent runs</th></tr></thead>
        <tbody>${d.rows.map((j) => html`<${Row} key=${j.key} of=${j} ticks=${hasTicks(d.rows)}/>`)}</tbody></table></div>
        <${RunLegend} runs=${d.rows.flatMap((j) => j.runs)}>A bar's height is its run's duration. Times without a zone are in ${zoneName()}.</${RunLegend}>`
      }</section>
      <div class="toolbar below">${after && html`<a class="button" href=${href('/jobs', { q, state })}>First page</a>`}
        ${d.next && html`<a class="button" href=${href('/jobs', { q, state, after: d.next })}>Next page</a>`}</div>`}</${Answer}>`;
}

/** @param {Api.Job[]} rows */
const hasTicks = (rows) => rows.some((j) => j.schedule);

/** @param {{of: Api.Job, ticks: boolean}} props */
function Row({ of: j, ticks }) {
  const next = j.schedule?.next_tick;
  const { last_run: run, last_success: success } = j;
  return html`<tr class="row" data-job=${j.key}>
    <td class="of-key"><a href=${href('/job', { key: j.key })}><${Key} of=${j.key} link=${false}/></a>
      <div class="job-note">${schedule(j)}</div><div class="job-note job-reason">${reason(j)}</div>
      <div class="narrow early">${run && `${at(j, run.start)} on ${keyText(run.host ?? '')}, ${duration(run.duration_ms)}`}<${RunStrip} of=${j}/></div></td>
    <td><${JobState} of=${j.state}/></td>
    <td class="wide">${success ? html`${ago(j, success.end)}<div class="job-note">${at(j, success.end)}</div>` : html`<span class="muted">none</span>`}</td>
    ${ticks && html`<td class="wide">${next ? html`${until(j, next)}<div class="job-note">${at(j, next)}</div>` : '–'}</td>`}
    <td class="wider of-name">${run ? html`<${Name} of=${run.host ?? ''} title=${keyText(run.client ?? '')}/><div class="job-note">${at(j, run.start)}</div>` : '–'}</td>
    <td class="num wider">${run ? duration(run.duration_ms) : '–'}</td>
    <td class="wider"><${RunStrip} of=${j}/></td></tr>`;
}

/** @param {{total: number}} props */
function NoJobs({ total }) {
  if (total > 0) return html`<${Empty} title="No job matches"><a href="#/jobs">Show all jobs</a></${Empty}>`;
  return html`<${Empty} title=${onlyMine() ? 'No jobs in your namespaces' : 'No jobs yet'}>
    <p>A key becomes a job when it runs with --schedule, --once-per, --cooldown, --overdue, --warn-after or --alert-after:</p>
    <code class="command">ticketing run nightly-report --schedule '0 2 * * *' -- ./report.sh</code></${Empty}>`;
}
