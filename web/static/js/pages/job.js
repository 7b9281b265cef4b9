import { useEffect, useState } from '../../vendor/hooks.mjs';
import { html, Title, Key, Who, Answer, usePoll } from '../ui.js';
import { ActionDialog } from '../dialog.js';
import { duration, keyText } from '../format.js';
import { useKeys } from '../keyboard.js';
import { feed, back, currentPage, hasRole, href } from '../state.js';
import { JobState, Mark, at, ago, inWords, markOf, reason, runText, schedule, setting, until } from '../jobs.js';

/** @typedef {import('../jobs.js').Job} Job */

export function JobPage() {
  const key = currentPage().query.get('key') ?? '';
  const answer = usePoll(`/job?${new URLSearchParams({ key })}`, 2000);
  const [dialog, setDialog] = useState(/** @type {object | null} */ (null));
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
  useKeys({ Escape: () => back('/jobs') });
  const name = html`<${Key} of=${key} whole link=${false}/>`;
  const reset = {
    title: 'Reset job', path: '/actions/reset-job', button: 'Reset job', done: 'Job reset.', onDone: answer.reload,
    says: html`<p>${name} <b>can then run again in this period</b>, or in another time zone. This doesn't start it, and doesn't end a cooldown.</p>
      <p>It also ends a conflict, and removes the times in the future that a wrong clock has stored.</p>`,
  };
  const forget = {
    title: 'Forget job', path: '/actions/forget-job', button: 'Forget job', done: 'Job forgotten.', onDone: () => { location.hash = '#/jobs'; },
    says: html`<p>This removes the runs and the schedule of ${name}, and it is no longer reported as late or overdue. <b>If a machine still starts it, it can run again in this period.</b></p>`,
  };
  return html`<${Title} title=${keyText(key)} head=${html`<span class="name">${name}</span>`} question="A job and its recent runs">
      <a class="button" href=${href('/key', { key })}>Show its lock</a>
      ${answer.data && hasRole('admin') && html`${canReset(answer.data) && html`<button type="button" onClick=${() => setDialog(reset)}>Reset…</button>`}
        <button type="button" class="danger" onClick=${() => setDialog(forget)}>Forget…</button>`}</${Title}>
    <${Answer} of=${answer}>${(/** @type {Job} */ j) => html`<div class="grid"><${Facts} of=${j}/><${RunTable} of=${j}/></div>`}</${Answer}>
    ${dialog && html`<${ActionDialog} ...${dialog} body=${{ key }} onClose=${() => setDialog(null)}/>`}`;
}

/** @param {Job} j */
const canReset = (j) => Boolean(j.period_ms || j.schedule) || j.state === 'impossible';

/** @param {{of: Job}} props */
function ScheduleFacts({ of: j }) {
  const { schedule: s, conflict } = j;
  if (!s) return null;
  /** @param {import('../jobs.js').Schedule} one */
  const described = (one) => html`${inWords(one)} <code class="job-cron">${keyText(one.text)}</code>${conflict && ` on ${keyText(one.host)}`}`;
  return html`<dt>Schedule</dt><dd>${described(s)}</dd>
    ${conflict && html`<dt>In conflict with</dt><dd>${described(conflict)}</dd>`}
    ${s.next_tick && html`<dt>Next tick</dt><dd>${at(j, s.next_tick)} (${until(j, s.next_tick)})</dd>`}
    <dt>Late</dt><dd>if no machine asks within ${setting(s.late_after_ms)} of a tick, or by the next one</dd>`;
}

/** A step of the advice, which may end with a command or flags to copy. @param {{of: string}} props */
function Step({ of }) {
  const [text, command] = of.split(/(?<=:) (?=ticketing |--)/);
  return html`<li>${keyText(text)} ${command && html`<code>${keyText(command)}</code>`}</li>`;
}

/** @param {{of: Job}} props */
function Facts({ of: j }) {
  /** @param {import('../jobs.js').Run} [r] */
  const ended = (r) => (r ? keyText(`${at(j, r.end)} (${ago(j, r.end)}) on ${r.host}${r.outcome === 'succeeded' ? '' : `: ${r.text}`}`) : 'none');
  const skips = Date.parse(j.done_until ?? '') > Date.parse(j.schedule?.next_tick ?? j.now);
  return html`<section class="card"><p class="job-states job-verdict"><${JobState} of=${j.state}/>${reason(j)}</p>
    ${j.advice && html`<ul class="job-advice" aria-label="What to do">${j.advice.split('\n').map((step) => html`<${Step} of=${step}/>`)}</ul>`}
    <dl class="facts"><dt>Last success</dt><dd>${ended(j.last_success)}</dd><dt>Last failure</dt><dd>${ended(j.last_failure)}</dd>
      <${ScheduleFacts} of=${j}/>
      ${j.period_ms && html`<dt>Period</dt><dd>${schedule(j)}, in ${keyText(j.zone ?? 'the zone of its next run')}</dd>`}
      ${skips && html`<dt>Next run</dt><dd>skipped until ${at(j, j.done_until)}</dd>`}
      ${j.cooldown_until && html`<dt>Cooldown</dt><dd>no run starts before ${at(j, j.cooldown_until)} (${duration(Date.parse(j.cooldown_until) - Date.parse(j.now))} left)</dd>`}
      ${j.overdue_ms && html`<dt>Overdue</dt><dd>from ${at(j, j.overdue_at)}, after ${setting(j.overdue_ms)} without a success</dd>`}
      ${!j.overdue_ms && !j.schedule && html`<dt>Overdue</dt><dd>not watched: run it with <code>--schedule</code> or <code>--overdue</code> to learn when it stops running</dd>`}</dl></section>`;
}

/** @param {{of: Job}} props */
function RunTable({ of: j }) {
  const hasPeriods = Boolean(j.period_ms || j.schedule);
  return html`<section class="card flush"><header><h2>Recent runs</h2><span class="muted">newest first, in your browser's time zone</span></header>
    <div class="scroll" tabindex="0"><table class="job-runs">
      <thead><tr><th scope="col">Started</th><th scope="col">Outcome</th><th scope="col" class="wider">Client</th><th scope="col" class="num wider">Duration</th>
        ${hasPeriods && html`<th scope="col" class="num wide">${j.schedule ? 'Tick' : 'Period ends'}</th>`}</tr></thead>
      <tbody>${[...j.runs].reverse().map((r) => html`<tr class="row"><td>${at(j, r.start)}</td>
        <td class="prose"><${Mark} of=${markOf(r)}/>${runText(r)}${r.token && html`<div class="narrow early">on ${keyText(r.host ?? '')}, ${duration(r.duration_ms)}</div>`}</td>
        <td class="wider of-name"><${Who} of=${r}/></td><td class="num wider">${r.token ? duration(r.duration_ms) : '–'}</td>
        ${hasPeriods && html`<td class="num wide">${at(j, j.schedule ? r.tick : r.period_end)}</td>`}</tr>`)}</tbody></table></div></section>`;
}
