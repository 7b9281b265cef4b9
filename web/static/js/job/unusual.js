// The card that says what was unusual about a job in the page's time range. The list of problems reports further kinds.
import { useEffect } from '../../vendor/hooks.mjs';
import { html, Badge } from '../ui.js';
import { duration, keyText } from '../format.js';
import { counted, time, useFirst } from '../contention/text.js';
import { keyLink } from '../history/list.js';
import { describe } from '../history/words.js';
import { words } from '../jobs.js';
import { OutputOfRun } from '../output.js';
import { useApi } from '../parts/data.js';
import { rangeText } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { runLink, runText, toneOf } from '../runs.js';
import { afterGap, findingsOf, repeatOf, starterOf, startOf, usualDuration, usualRun } from './findings.js';

/** @typedef {import('./findings.js').Run} Run */
/** @typedef {import('./findings.js').Span} Span */
/** @typedef {Span & {label: string, tone: string, content: Content}} Item */
/**
 * @typedef {object} Props
 * @property {Api.Job} of
 * @property {Run[]} runs
 * @property {Api.PastEvent[]} events
 * @property {string} [shownFailure] the token of the failed run that the page already shows
 */

/** How often the admins' actions and a recent failure's other starts are requested, in ms. */
const interval = 15000;

/** How many items the card shows at first, and how many runs each names. */
const firstItems = 6;
const namedRuns = 4;

/** @param {import('./findings.js').Kind} kind */
const hasOutput = (kind) => kind === 'failed' || kind === 'stopped';

/** An old run has a page only if it failed. Others open on the key's page. @param {string} key @param {Run} run */
export function linkToRun(key, { event, token = '', outcome }) {
  return event && toneOf(outcome) !== 'bad' ? keyLink(event) : runLink(key, token);
}

/**
 * Says what became of the job's other starts when a run failed.
 * @param {{of: Run, runs: Run[], job: string}} props
 */
export function Aftermath({ of: failed, runs, job }) {
  if (toneOf(failed.outcome) !== 'bad' || !failed.token) return null;
  return html`<${Repeat} of=${failed} runs=${runs} job=${job} /><${OtherStarts} token=${failed.token} job=${job} />`;
}

/** @param {{token: string, job: string}} props */
function OtherStarts({ token, job }) {
  const { data, reload } = useApi('/run', { key: job, token, other_starts: 1 }, 0);
  const starts = data?.other_starts;
  useEffect(() => {
    if (!starts || starts.final) return;
    const timer = setTimeout(reload, interval);
    return () => clearTimeout(timer);
  }, [starts]);
  return starts?.text && html`<p>${keyText(starts.text)}</p>`;
}

/**
 * Says what followed a period without a start, because a late start uses up the next period.
 * @param {{of: Run, runs: Run[], events: Api.PastEvent[], job: string}} props
 */
function AfterGap({ of: gap, runs, events, job }) {
  const after = afterGap(gap, runs, events);
  if (!after) return null;
  const { run, skip } = after;
  const delay = startOf(run) - Date.parse(gap.period_end ?? '');
  return html`<p>
      The next run started ${delay > 0 && `${duration(delay)} later, `}at${' '}
      <a href=${linkToRun(job, run)}>${time(startOf(run))}</a>, and counted for the period
      until ${time(Date.parse(run.period_end ?? ''))}.
    </p>
    ${skip && html`<p><b>The start at ${time(startOf(skip))} was therefore skipped as already done.</b></p>`}`;
}

/** Names the run that repeated a failed one. @param {{of: Run, runs: Run[], job: string}} props */
function Repeat({ of: failed, runs, job }) {
  const repeat = repeatOf(failed, runs);
  if (!repeat) return null;
  const { run, delay } = repeat;
  return html`<p class="repeat">
    <b>${keyText(run.host ?? '')} ran the job again ${delay ? `${duration(delay)} later` : 'at once'}</b>${', '}
    at <a href=${linkToRun(job, run)}>${time(startOf(run))}</a> (${runText(run)}, ${duration(run.duration_ms)}).
  </p>`;
}

/** @param {import('./findings.js').Finding} finding @param {Props} props @returns {Item} */
function itemOfRuns({ kind, runs, from, to }, { of: { key }, runs: all, events }) {
  const last = runs[runs.length - 1];
  const usual = usualDuration(all);
  const lengths = runs.map((run) => run.duration_ms);
  const took = [...new Set([Math.min(...lengths), Math.max(...lengths)].map(duration))].join(' to ');
  const hosts = new Set(runs.map((run) => keyText(run.host ?? '')));
  const where = hosts.size > namedRuns ? counted(hosts.size, 'host') : [...hosts].join(', ');
  const facts = ` on ${where}, for ${took}.${usual === undefined ? '' : ` A successful run usually takes ${duration(usual)}.`}`;
  const starts = runs.slice(-namedRuns).map((run, i) => {
    const start = time(startOf(run));
    return html`${i > 0 && ', '}${run.token ? html`<a href=${linkToRun(key, run)}>${start}</a>` : start}`;
  });
  const isEmptyPeriod = last.outcome === 'not_asked' && !last.tick;
  const number = runs.reduce((sum, run) => sum + (run.periods ?? 1), 0);
  const headings = {
    stopped: last.outcome === 'cut_short' ? 'left child processes behind, which were stopped' : runText(last),
    slow: `took longer than the job’s current limit (${runText(last)})`,
    other: keyText(`by ${starterOf(last)} instead of the usual ${starterOf(usualRun(all) ?? {})}`),
  };
  const heading = kind === 'failed' || kind === 'skipped' || kind === 'exit code' ? runText(last) : headings[kind];
  const content = html`<b>${counted(number, 'run')}${last.outcome === 'not_asked' && ':'} ${heading}</b>
    ${!last.periods && html`<p>${runs.length > namedRuns ? 'Most recently at' : 'At'} ${starts}${last.token ? facts : '.'}</p>`}
    ${isEmptyPeriod && html`<${AfterGap} of=${last} runs=${all} events=${events} job=${key} />`}
    <${Aftermath} of=${last} runs=${all} job=${key} />
    ${hasOutput(kind) && html`<${OutputOfRun} query=${{ key, token: last.token }} every=${0} />`}`;
  const label = kind === 'stopped' ? words(last.outcome) : kind;
  return { from, to, label, tone: kind === 'failed' ? 'bad' : 'warn', content };
}

/**
 * A pause lasts until its time is over, or until the next pause or resume.
 * @param {Api.ActivityEntry[]} entries the newest first
 */
function itemsOfActions(entries) {
  const done = entries.filter(({ action }) => action?.outcome === 'done');
  return done.map((entry, i) => {
    const { at_ms: from, action } = entry;
    const next = done.slice(0, i).findLast((later) => later.action?.name === 'resume-job' || later.action?.pause_ms);
    const to = Math.min(from + (action?.pause_ms ?? 0), next?.at_ms ?? Infinity);
    const [sentence, detail] = describe(entry);
    const label = action?.name === 'pause-job' ? 'paused' : 'admin';
    return { from, to, label, tone: 'warn', content: html`<b>${sentence}</b><p>${detail}</p>` };
  });
}

/** @param {Props} props */
export function UnusualRuns(props) {
  const { of: job, runs, shownFailure } = props;
  const range = pageRange();
  const span = { from: range.from, to: range.since ? Infinity : range.to };
  // A pause can have begun long before the range.
  const actions = useApi('/activity', { key: job.key, kind: 'action', since: '30d' }, interval, job.pause?.until ?? '');
  const isShown = (/** @type {import('./findings.js').Finding} */ finding) =>
    hasOutput(finding.kind) && finding.runs.some(({ token }) => token === shownFailure);
  const findings = findingsOf(runs, span, job.warn_after_ms).filter((finding) => !isShown(finding));
  const all = [
    ...findings.map((finding) => itemOfRuns(finding, props)),
    ...itemsOfActions(actions.data?.entries ?? []),
  ].filter(({ from, to }) => from <= span.to && to >= span.from);
  const [items, more] = useFirst(all, firstItems);
  if (all.length === 0) return null;

  const rows = items.map(
    ({ label, tone, content, from, to }) => html`<li key="${label} ${from}">
      <${Badge} kind=${tone}>${label}<//>
      <div>${content}</div>
      <span class="muted">${[...new Set([time(from), time(to)])].join(' to ')}</span>
    </li>`,
  );
  return html`<section class="card flush job-unusual">
    <header>
      <h2>Unusual runs</h2>
      <span class="muted">${rangeText(range, Date.now())}</span>
    </header>
    <ol>${rows}</ol>${more}
  </section>`;
}
