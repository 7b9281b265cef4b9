// The card with a job's runs that the server marks as unusual, and the admins' actions, in the page's time range.
import { useRef } from '../../vendor/hooks.mjs';
import { html, Badge } from '../ui.js';
import { keyText, times } from '../format.js';
import { useFirst } from '../contention/text.js';
import { Story } from '../history/list.js';
import { at, words } from '../jobs.js';
import { OutputOfRun } from '../output.js';
import { Sentence } from '../parts/controls.js';
import { useApi } from '../parts/data.js';
import { rangeText } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { markOf, toneOf } from '../runs.js';
import { isIn, StartTime } from './starts.js';

/** How often the admins' actions and a failure's other starts are requested, in ms. */
const interval = 15000;

/** How many items the card shows at first. */
const firstItems = 6;

/** Says what became of the job's other starts when a run failed. @param {{job: string, token: string}} props */
export function OtherStarts({ job, token }) {
  const isFinal = useRef(false);
  const starts = useApi('/run', { key: job, token, other_starts: 1 }, isFinal.current ? 0 : interval).data
    ?.other_starts;
  isFinal.current = Boolean(starts?.final);
  return starts?.text && html`<p><${Sentence} text=${starts.text} /></p>`;
}

/** Runs with the same heading share an item. @param {Api.Job} job @param {Api.JobRun[]} runs the oldest first */
function itemOfRuns(job, runs) {
  const last = runs[runs.length - 1];
  const { token = '', host, unusual = '' } = last;
  const tone = toneOf(markOf(last));
  const hasDetails = last.has_page && (tone === 'bad' || last.outcome === 'cut_short');
  const hosts = new Set(runs.map((run) => run.host));
  const where = hosts.size > 1 ? `${hosts.size} hosts` : keyText(host ?? '');
  const when = html`${runs.length > 1 && 'last '}<${StartTime} job=${job} run=${last} />`;
  const content = html`<b><${Sentence} text=${unusual} /></b>
    <span class="muted">${runs.length > 1 && ` · ${times(runs.length)}`}${host && ` · ${where}`}</span>
    ${hasDetails && html`<${OtherStarts} key=${token} job=${job.key} token=${token} />`}
    ${hasDetails && html`<${OutputOfRun} query=${{ key: job.key, token }} every=${0} />`}`;
  const label = tone === 'ok' || last.outcome === 'running' ? 'slow' : words(markOf(last));
  return { id: unusual, when, label, tone: tone === 'bad' ? tone : 'warn', content };
}

/** @param {Api.Job} job @param {Api.ActivityEntry} entry */
function itemOfAction(job, entry) {
  const when = at(job, new Date(entry.at_ms).toJSON());
  return { id: entry.event.id, when, label: 'action', tone: 'accent', content: html`<${Story} of=${entry} />` };
}

/** @param {{of: Api.Job, runs: Api.JobRun[], shownFailure?: string}} props shownFailure: a token; the page shows that run */
export function UnusualRuns({ of: job, runs, shownFailure }) {
  const range = pageRange();
  // A pause can have begun long before the range.
  const query = { key: job.key, kind: 'action', since: '30d' };
  const actions = useApi('/activity', query, interval, job.pause?.until ?? '').data?.entries ?? [];
  const isListed = (/** @type {Api.ActivityEntry} */ { at_ms: from, action, event }, /** @type {number} */ i) => {
    const end = Math.min(event.words?.until_ms ?? from, actions[i - 1]?.at_ms ?? Infinity);
    return action?.outcome === 'done' && end >= range.from && (range.since !== '' || from <= range.to);
  };
  const unusual = runs.filter((run) => run.unusual && isIn(run, range));
  const groups = [...new Set(unusual.map((run) => run.unusual))].map((text) =>
    unusual.filter((run) => run.unusual === text),
  );
  const isNew = (/** @type {Api.JobRun[]} */ group) =>
    !shownFailure || group.every((run) => run.token !== shownFailure);
  const all = [
    ...groups.filter(isNew).map((group) => itemOfRuns(job, group)),
    ...actions.filter(isListed).map((entry) => itemOfAction(job, entry)),
  ];
  const [items, more] = useFirst(all, firstItems);
  if (all.length === 0) return null;

  const rows = items.map(
    ({ label, tone, content, id, when }) => html`<li key=${id}>
      <${Badge} kind=${tone}>${label}<//>
      <div>${content}</div>
      <span class="muted">${when}</span>
    </li>`,
  );
  return html`<section class="card flush job-unusual">
    <header><h2>Unusual runs</h2><span class="muted">${rangeText(range, Date.now())}</span></header>
    <ol>${rows}</ol>${more}
  </section>`;
}
