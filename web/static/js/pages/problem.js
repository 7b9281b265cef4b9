// The page of one problem: its harm and cause, what to do, and the evidence. The server writes the sentences.
import { html, Badge, Empty, Key, Name, Title } from '../ui.js';
import { Actions, Cause } from '../attention.js';
import { clientLink, counted, isOneKey, linkTo, patternLink, programName } from '../contention/text.js';
import { Explain } from '../explain.js';
import { keyText } from '../format.js';
import { useKeys } from '../keyboard.js';
import { OutputText } from '../output.js';
import { Advice, Original, Sentence } from '../parts/controls.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { Shaded } from '../parts/marks.js';
import { chosenRange } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { Time } from '../parts/time.js';
import { ProblemChart } from '../problems/chart.js';
import { adviceOf, isOfJobs, lanesRange, linksOf, shadedTimes, timelineKeys } from '../problems/evidence.js';
import { KeyTimeline } from '../problems/key-timeline.js';
import { NodesThen } from '../problems/nodes.js';
import { PausedJobs, usePausedJobs } from '../problems/paused.js';
import { problemLink } from '../problems/row.js';
import { back, currentPage, evidenceLink, outage, overview, refreshHealth } from '../state.js';
import { chosenTeam, managesKey } from '../team.js';

/** @typedef {{of: Api.ProblemPage}} Props */

/** How often the problem is requested, in ms. */
const interval = 5000;

/** How many keys, and how many of the other programs, the page names. */
const firstKeys = 6;
const firstOthers = 5;

/** How many of a problem's repeats have a link to their own cause. */
const lastRepeats = 6;

function linkedProblem() {
  const { query } = currentPage();
  return { id: query.get('id') ?? '', during: query.get('during') ?? '' };
}

export function ProblemPage() {
  const { id, during } = linkedProblem();
  const [from, to] = during.split('-');
  const concerns = overview.value?.data.attention?.items.length; // an action on this page can end one
  const polled = useApi('/problem', { id, from, to, local: outage.value ? '1' : '' }, interval, `${concerns}`);
  const keys = polled.data ? (polled.data.keys ?? polled.data.row.keys ?? []) : [];
  const paused = usePausedJobs(outage.value ? [] : keys, interval, `${concerns}`);
  useNoFeed();
  useKeys({ Escape: () => back('/') });

  const reload = () => {
    paused.reload();
    polled.reload();
    refreshHealth();
  };
  const pauses = paused.list.length > 0 && html`<${PausedJobs} list=${paused.list} onChanged=${reload} />`;
  const untitled = html`<${Title} title="Problem" />`;
  const isUnknown = polled.problem?.status === 404 || polled.problem?.status === 400;
  if (isUnknown) return html`${untitled}${pauses || html`<${Unknown} from=${Number(from)} to=${Number(to)} />`}`;
  const sections = (/** @type {Api.ProblemPage} */ page) => html`<${Sections} of=${page} pauses=${pauses} />`;
  const isFreshInOutage = outage.value && !polled.problem; // answered would dim it, because the feed is down
  const isPaused = keys.length > 0 && paused.list.length === keys.length;
  return html`${polled.data ? html`<${Heading} of=${polled.data} isPaused=${isPaused} />` : untitled}
    ${polled.data && isFreshInOutage ? sections(polled.data) : answered(polled, sections)}`;
}

/** @param {{from: number, to: number}} props */
function Unknown({ from, to }) {
  return html`<section class="card unknown-problem">
    <${Empty} title="No current or stored problem has this link">
      <p>A warning or an alert has a page only while it lasts. Other problems are kept for up to 30 days.</p>
      <a href=${to >= from ? evidenceLink('/', {}, from, to) : '#/?since=30d'}>Show the problems of that time</a>
    <//>
  </section>`;
}

/** @param {Props & {isPaused: boolean}} props isPaused: all of the problem's keys are paused jobs */
function Heading({ of: { row, times }, isPaused }) {
  const place = row.where && html`: <span class="name"><${Key} of=${row.where} whole link=${false} /></span>`;
  const title = [row.title, keyText(row.where)].filter(Boolean).join(': ');
  const tone = row.severe ? 'bad' : 'warn';
  const state = row.current
    ? html`<${Badge} kind=${row.neutral ? '' : tone}>still happening<//>`
    : !isPaused && html`<${Badge}>over<//>`;
  const pause = isPaused && html` <${Badge} kind="warn">the job is paused<//>`;
  const when = html`${state} <${Period} of=${row} />${times.length > 1 && `, ${counted(times.length, 'time')}`}${pause}`;
  return html`<${Title} title=${title} head=${html`${row.title}${place}`} question=${when} />`;
}

/** @param {{of: Api.ProblemRow}} props */
function Period({ of: { from_ms: from, to_ms: to = 0, current } }) {
  if (!from) return null;
  if (current) return html`First seen at <${Time} at=${from} />`;
  if (to - from < 1000) return html`At <${Time} at=${from} />`;
  return html`From <${Time} at=${from} /> to <${Time} at=${to} />`;
}

/** The page has the problem's own time, until the user zooms in or out. @param {Props & {pauses: Content}} props */
function Sections({ of: page, pauses }) {
  const { row, nodes } = page;
  const isZoomed = Object.keys(chosenRange(currentPage().query)).length > 0;
  const zoom = isZoomed ? pageRange() : undefined;
  const time = page.explained;
  const keys = page.holds_gone ? [] : timelineKeys(page);
  const timelines = keys.map(
    (key) =>
      html`<${KeyTimeline} key=${key} of=${key} range=${zoom ?? lanesRange(time)} sharesAxis=${keys.length > 1} />`,
  );
  return html`<div class="problem-page ${isZoomed ? '' : 'own-time'} ${row.concern ? 'with-concern' : ''}">
    <${Verdict} of=${page} />
    ${pauses}
    <${NextSteps} of=${page} />
    ${isZoomed && html`<a class="unzoom" href=${problemLink(linkedProblem())}>Back to the problem’s time</a>`}
    <${Shaded.Provider} value=${shadedTimes(page)}>
      ${nodes && html`<${NodesThen} of=${nodes} />`}
      ${!outage.value && html`${timelines}<${ProblemChart} of=${page} time=${time} zoom=${zoom} />`}
    <//>
    <div class="pair"><${Involved} of=${page} /><${SameTime} of=${page} /></div>
  </div>`;
}

/** @param {Props} props */
function Verdict({ of: { row, harm, cause, present = [], times, holds_gone: holdsGone } }) {
  const repeats = times.slice(-lastRepeats).map(({ from, to }) => {
    return html` <a href=${problemLink({ id: row.id, during: `${from}-${to + 1}` })}><${Time} at=${from} /></a>`;
  });
  const label = times.length > lastRepeats ? 'The last times' : 'Each time';
  const rightNow = cause && html`<b>Right now: </b>`;
  const [first, ...rest] = [harm, cause].filter(Boolean);
  return html`<section class="card verdict ${row.severe ? 'severe' : ''} ${row.neutral ? 'neutral' : ''}">
    <p class="harm"><${Sentence} text=${first} /></p>
    ${rest.map((text) => html`<p class="why"><${Sentence} text=${text} /></p>`)}
    ${present.map((text, i) => html`<p class="present">${i === 0 && rightNow}<${Sentence} text=${text} /></p>`)}
    <${Original} text=${row.concern?.lines.flatMap((line) => line.detail ?? []).join('\n')} />
    ${times.length > 1 && html`<p class="repeats muted">${label}:${repeats}</p>`}
    ${row.output_of && !outage.value && html`<${OutputText} query=${row.output_of} />`}
    ${holdsGone && html`<p class="muted gone">The holds of that time are no longer kept, so the links show less.</p>`}
  </section>`;
}

/** @param {Props} props */
function NextSteps({ of: page }) {
  const { row, keys = [], pattern, logs, log_url: logURL } = page;
  const { concern } = row;
  const { from, to } = page.explained;
  /** @type {Record<string, string>} */
  const subject = keys.length === 1 ? { key: keys[0] } : { q: pattern };
  const isOfKeys = Boolean(subject.key ?? subject.q) && !outage.value;
  const links = linksOf(page).map(({ text, page }) => [text, `#/${page}`]);
  const hasHistory = links.some(([, address]) => address.startsWith('#/history'));
  if (isOfKeys && !hasHistory) links.push(['Show the history', evidenceLink('/history', subject, from, to)]);
  const traces = { ...subject, order: page.symptom === 'wait' ? 'slowest' : '' }; // long waits aren't failures
  if (isOfKeys && !isOfJobs(row)) links.push(['Show the traces', evidenceLink('/traces', traces, from, to)]);
  const texts = adviceOf(page).map(({ hint, advice }) => html`<${Advice} text=${hint} steps=${advice} />`);
  const hasRepeats = linkedProblem().during && row.from_ms;
  if (hasRepeats) links.push(['Show all repeats', problemLink({ id: linkedProblem().id, during: '' })]);
  const [main, ...further] = links;
  return html`<section class="card next-steps">
    <header><h2>What to do</h2><${Explain} topic=${concern?.lines[0].topic} /></header>
    ${texts}
    ${concern && html`<${Cause} of=${{ ...concern, lines: [] }} />`}
    ${logs && html`<${Logs} of=${logs} />`}
    <div class="acts">
      ${main && html`<a class="button primary" href=${main[1]}>${main[0]}</a>`}
      ${concern && html`<${Actions} of=${concern} />`}
      ${logURL && html`<a href=${logURL} target="_blank" rel="noopener noreferrer">Open the logs</a>`}
      ${further.map(([text, address]) => html`<a href=${address}>${text}</a>`)}
    </div>
  </section>`;
}

/** @param {{of: NonNullable<Api.ProblemPage['logs']>}} props */
function Logs({ of: { of: name, from, to } }) {
  return html`<div class="logs">
    <p>Read the logs of <${Name} of=${name} whole /> from <${Time} at=${from} /> to <${Time} at=${to} />.</p>
    <${Original} label="Exact times" text="${new Date(from).toJSON()} to ${new Date(to).toJSON()}" />
  </div>`;
}

/** @param {Api.Culprit} culprit */
function culpritLink({ program, client }) {
  const whole = program && html`<a href=${linkTo({ program })}>${client ? 'whole program' : programName(program)}</a>`;
  return client ? html`${clientLink(client)}${whole && html` (${whole})`}` : whole;
}

/** Links to the names that the heading and the buttons don't lead to. @param {Props} props */
function Involved({ of: { row, culprit, also = [], keys = [], clients = [], pattern, times, last } }) {
  /** @param {Content[]} items */
  const list = (items) => items.length > 0 && html`<ul>${items.map((item) => html`<li>${item}</li>`)}</ul>`;
  /** @param {string} key */
  const keyThen = (key) =>
    html`<a href=${evidenceLink('/key', { key }, times[0].from, last.to)}><${Key} of=${key} whole link=${false} /></a>`;
  const others = also.map((other) => html`${culpritLink(other)}: ${counted(other.n ?? 0, row.unit ?? 'time')}`);
  const shownKeys = row.severe ? keys : keys.slice(0, firstKeys); // somebody has to check the data behind each
  const isOneJob = row.kind === 'job' && keys.length <= 1;
  const facts = [
    [culprit.client ? 'Main client' : 'Main program', !isOneJob && culpritLink(culprit)],
    ['Acquired in', !row.concern?.sources && culprit.source && html`<code>${keyText(culprit.source)}</code>`],
    ['Other culprits', list(others)],
    ['Affected clients', list(clients.filter((name) => name !== culprit.client).map(clientLink))],
    ['Pattern', pattern !== row.where && !isOneKey(pattern) && patternLink({ pattern, namespace: '' })],
    [
      shownKeys.length < keys.length ? 'Most affected keys' : 'Affected keys',
      keys.some((key) => key !== row.where) && list(shownKeys.map(keyThen)),
    ],
  ];
  if (!facts.some(([, value]) => value)) return null;
  return html`<section class="card involved">
    <header><h2>Keys and clients</h2></header>
    <${Facts} of=${facts} />
  </section>`;
}

/** The problem's other effects, and the other programs that had trouble. @param {Props} props */
function SameTime({ of: page }) {
  const { effects = [], others = [] } = page;
  const overviewThen = evidenceLink('/', {}, page.explained.from, page.explained.to);
  const place = (/** @type {string} */ where) => html`<${Key} of=${where} whole link=${false} />`;
  const own = effects.map(
    ({ title, where, text }) =>
      html`<p>${title && html`<b>${title}</b> (${place(where)}): `}<${Sentence} text=${text} /></p>`,
  );
  const shown = others.filter(({ key }) => !chosenTeam() || managesKey(key));
  const foreign = shown.slice(0, firstOthers).map(({ id, program, title, where, from, to }) => {
    const link = html`<a href=${problemLink({ id, during: `${from}-${to + 1}` })}>${title}</a>`;
    return html`<p class="other">
      <b><${Name} of=${program} whole /></b>: ${link} on ${place(where)}, from <${Time} at=${from} />
    </p>`;
  });
  if (own.length + foreign.length === 0) return null;
  return html`<section class="card effects">
    <header><h2>At the same time</h2></header>
    ${own}${foreign}
    ${shown.length > firstOthers && html`<a href=${overviewThen}>Show all problems of that time</a>`}
  </section>`;
}
