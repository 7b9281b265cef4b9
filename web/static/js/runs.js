// The runs of a job as marks and bars. The height of a bar is the duration of its run.
import { html, Name, Who } from './ui.js';
import { duration, keyText } from './format.js';
import { at, setting, words } from './jobs.js';
import { incidentParams } from './parts/range.js';
import { scales } from './parts/scale.js';
import { Scrub } from './parts/scrub.js';
import { href } from './state.js';

/** The colours of the marks. All other outcomes are failures. @type {Record<string, string>} */
const tones = {
  succeeded: 'ok',
  failed: 'bad',
  cut_short: 'warn',
  running: 'accent',
  finished: '',
  missed: 'bad',
  late: 'bad',
  paused: 'warn',
  waiting: 'accent',
  not_asked: '',
  overlapped: '',
  skipped: '',
};

/** The number of runs in a strip. */
const stripRuns = 20;

/**
 * Returns the mark of a run. A tick without a request is a problem, unlike a period.
 * @param {Api.JobRun} run
 * @returns {string}
 */
export function markOf(run) {
  return run.outcome === 'not_asked' && run.tick ? 'late' : run.outcome;
}

/** @param {string} mark */
export function toneOf(mark) {
  return tones[mark] ?? 'bad';
}

/** Says how a run went. @param {Api.JobRun} run */
export function runText(run) {
  return keyText(run.again ? `${run.text} (--again)` : run.text);
}

/**
 * The client of a run. A client's page shows only locks, so a watched run doesn't link to it.
 * @param {{of: Api.JobRun, address?: string}} props
 */
export function RunClient({ of: { client, watched }, address }) {
  return watched && client ? html`<${Name} of=${client} />` : html`<${Who} of=${{ client, address }} brief />`;
}

/** The link to the outage that the text of a run names. @param {{of?: Api.JobRun, button?: boolean}} props */
export function OutageLink({ of, button = false }) {
  if (!of?.lost_in) return null;
  return html`<a class=${button ? 'button' : 'to-outage'} href=${href('/history', { id: of.lost_in.id })}>Show the outage</a>`;
}

/** @param {string} key @param {string} token */
export function runLink(key, token) {
  return href('/run', { key, token });
}

/** @param {Api.Job} job @param {Api.JobRun} run */
function runTitle(job, run) {
  const where = run.token ? ` on ${keyText(run.host ?? '')}, ${duration(run.duration_ms)}` : '';
  return `${at(job, run.start)}${where}: ${runText(run)}`;
}

/** @param {Api.JobRun[]} runs */
function longest(runs) {
  return Math.max(1, ...runs.map((run) => run.duration_ms));
}

/** Returns the classes of a mark. One without a run is a dot, so that it has no height to read. @param {string} mark */
function classesOf(mark) {
  const nothingRan = ['missed', 'late', 'paused', 'waiting', 'not_asked', 'overlapped', 'skipped'].includes(mark);
  return `run ${toneOf(mark)} ${mark} ${nothingRan ? 'dot' : ''}`;
}

/** @param {Api.JobRun} run @param {number} scale the duration of a bar with the full height */
function bar(run, scale) {
  const style = run.token ? { height: `${(100 * run.duration_ms) / scale}%` } : undefined;
  return html`<i class=${classesOf(markOf(run))} style=${style}></i>`;
}

/** @param {{of: string}} props */
export function Mark({ of }) {
  return html`<i class=${classesOf(of)}></i>`;
}

/** The recent runs in a row of a list. @param {{of: Api.Job}} props */
export function RunStrip({ of: job }) {
  const runs = job.runs.slice(-stripRuns);
  if (runs.length === 0) return null;
  const scale = longest(runs);
  // Formatting thousands of dates would delay the page, so a mark gets its title when it is needed.
  const addTitles = (/** @type {Event & {currentTarget: Element}} */ event) => {
    [...event.currentTarget.children].forEach((mark, i) => mark.setAttribute('title', runTitle(job, runs[i])));
  };
  const label = `Runs, oldest first: ${runs.map((run) => words(markOf(run))).join(', ')}`;
  return html`<span class="runs" role="img" onPointerOver=${addTitles} aria-label=${label}>
    ${runs.map((run) => bar(run, scale))}
  </span>`;
}

/** Explains the marks that some runs have. @param {{runs: Api.JobRun[], children?: Content}} props */
export function RunLegend({ runs, children }) {
  const used = new Set(runs.map(markOf).map((mark) => (mark in tones ? mark : 'failed')));
  const entries = Object.keys(tones)
    .filter((mark) => used.has(mark))
    .map((mark) => html`<span><${Mark} of=${mark} />${mark === 'failed' ? 'no success' : words(mark)}</span>`);
  return html`<footer class="run-legend">${entries}<span class="more">${children}</span></footer>`;
}

/** A chart of the durations of a job's runs. @param {{of: Api.Job, runs: Api.JobRun[]}} props */
export function Durations({ of: job, runs }) {
  const { warn_after_ms: slowAfter = 0 } = job;
  // A limit far above all runs would flatten their bars, so it is left out.
  const showsLimit = slowAfter > 0 && slowAfter <= 3.5 * longest(runs);
  const { top: scale, label } = scales.duration(Math.max(longest(runs), showsLimit ? slowAfter : 0));
  const places = runs.length;
  const timeAt = (/** @type {number} */ part) => {
    const index = Math.round(part * places - 0.5);
    return Date.parse(runs[Math.max(0, Math.min(runs.length - 1, index))].start);
  };

  const bars = runs.map(
    (run) => html`<div style=${{ width: `${100 / places}%` }} title=${runTitle(job, run)}>${bar(run, scale)}</div>`,
  );
  const limit = html`<div class="slow-line" style=${{ bottom: `${(100 * slowAfter) / scale}%` }}>
    <span>slow after ${setting(slowAfter)}</span>
  </div>`;
  /** @param {number} from @param {number} to */
  const showHistory = (from, to) => {
    const range = to > from ? incidentParams('/history', from, to) : { at: String(from) };
    location.hash = href('/history', { key: job.key, ...range });
  };
  return html`<${Scrub} class="durations" label="Durations" timeAt=${timeAt} steps=${places} uneven onChoose=${showHistory}>
    <div class="scale" aria-hidden="true">
      ${[label(scale), label(scale / 2), 0].map((v) => html`<span>${v}</span>`)}
    </div>
    <div class="bars" aria-hidden="true">${bars}${showsLimit && limit}</div>
    <div class="ends">${runs.length > 1 && `${at(job, runs[0].start)} to `}${at(job, runs[runs.length - 1].start)}</div>
  </${Scrub}>`;
}
