import { useEffect, useState } from '../../vendor/hooks.mjs';
import { html, Title, Key, Who, Answer, usePoll } from '../ui.js';
import { ActionDialog } from '../dialog.js';
import { duration, keyText } from '../format.js';
import { useKeys } from '../keyboard.js';
import { feed, back, currentPage, hasRole, href } from '../state.js';
import { JobState, Mark, at, ago, reason, schedule, setting } from '../jobs.js';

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
    says: html`<p>${name} <b>can then run again in this period</b>, or in another time zone. This doesn't start it, and doesn't end a cooldown.</p>`,
  };
  const forget = {
    title: 'Forget job', path: '/actions/forget-job', button: 'Forget job', done: 'Job forgotten.', onDone: () => { location.hash = '#/jobs'; },
    says: html`<p>This removes the runs of ${name}, and it is no longer reported as overdue. <b>If a machine still starts it, it can run again in this period.</b></p>`,
  };
  return html`<${Title} title=${keyText(key)} head=${html`<span class="name">${name}</span>`} question="A job and its recent runs">
      <a class="button" href=${href('/key', { key })}>Show its lock</a>
      ${answer.data && hasRole('admin') && html`${answer.data.period_ms && html`<button type="button" onClick=${() => setDialog(reset)}>Reset…</button>`}
        <button type="button" class="danger" onClick=${() => setDialog(forget)}>Forget…</button>`}</${Title}>
    <${Answer} of=${answer}>${(/** @type {Job} */ j) => html`<div class="grid"><${Facts} of=${j}/><${RunTable} of=${j}/></div>`}</${Answer}>
    ${dialog && html`<${ActionDialog} ...${dialog} body=${{ key }} onClose=${() => setDialog(null)}/>`}`;
}

/** @param {{of: Job}} props */
function Facts({ of: j }) {
  /** @param {import('../jobs.js').Run} [r] */
  const ended = (r) => (r ? keyText(`${at(j, r.end)} (${ago(j, r.end)}) on ${r.host}${r.outcome === 'succeeded' ? '' : `: ${r.text}`}`) : 'none');
  return html`<section class="card"><p class="job-states job-verdict"><${JobState} of=${j.state}/>${reason(j)}</p>
    <dl class="facts"><dt>Last success</dt><dd>${ended(j.last_success)}</dd><dt>Last failure</dt><dd>${ended(j.last_failure)}</dd>
      ${j.period_ms && html`<dt>Period</dt><dd>${schedule(j)}, in ${keyText(j.zone ?? 'the zone of its next run')}</dd>`}
      ${Date.parse(j.done_until ?? '') > Date.parse(j.now) && html`<dt>Next run</dt><dd>skipped until ${at(j, j.done_until)}</dd>`}
      ${j.cooldown_until && html`<dt>Cooldown</dt><dd>no run starts before ${at(j, j.cooldown_until)} (${duration(Date.parse(j.cooldown_until) - Date.parse(j.now))} left)</dd>`}
      <dt>Overdue</dt><dd>${j.overdue_ms ? `from ${at(j, j.overdue_at)}, after ${setting(j.overdue_ms)} without a success` : html`not watched: run it with <code>--overdue</code> to learn when it stops running`}</dd></dl></section>`;
}

/** @param {{of: Job}} props */
function RunTable({ of: j }) {
  return html`<section class="card flush"><header><h2>Recent runs</h2><span class="muted">newest first, in your browser's time zone</span></header>
    <div class="scroll" tabindex="0"><table class="job-runs">
      <thead><tr><th scope="col">Started</th><th scope="col">Outcome</th><th scope="col" class="wider">Client</th><th scope="col" class="num wider">Duration</th>
        ${j.period_ms && html`<th scope="col" class="num wide">Period ends</th>`}</tr></thead>
      <tbody>${[...j.runs].reverse().map((r) => html`<tr class="row"><td>${at(j, r.start)}</td>
        <td class="prose"><${Mark} of=${r.outcome}/>${keyText(r.text)}${r.token && html`<div class="narrow early">on ${keyText(r.host ?? '')}, ${duration(r.duration_ms)}</div>`}</td>
        <td class="wider of-name"><${Who} of=${r}/></td><td class="num wider">${r.token ? duration(r.duration_ms) : '–'}</td>
        ${j.period_ms && html`<td class="num wide">${at(j, r.period_end)}</td>`}</tr>`)}</tbody></table></div></section>`;
}
