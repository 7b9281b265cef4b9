// The page of one problem: its harm, its cause and the evidence, and then what to do. The server writes the sentences.
import { html, Badge, Empty, Key, Name, Title } from '../ui.js';
import { Actions, Cause } from '../attention.js';
import { clientLink, counted, linkTo, patternLink, programName } from '../contention/text.js';
import { keyText } from '../format.js';
import { useKeys } from '../keyboard.js';
import { OutputText } from '../output.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { Facts } from '../parts/facts.js';
import { Shaded } from '../parts/marks.js';
import { chosenRange, fixedParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { ProblemChart } from '../problems/chart.js';
import { Comparison } from '../problems/comparison.js';
import { chartRange, lanesRange, shadedTimes, timelineKeys } from '../problems/evidence.js';
import { KeyTimeline } from '../problems/key-timeline.js';
import { Period, problemLink, prose } from '../problems/row.js';
import { back, currentPage, evidenceLink, outage } from '../state.js';

/** @typedef {{of: Api.ProblemPage}} Props */

/** How often the problem is requested, in ms. */
const interval = 5000;

/** How many keys the summary of an overlap names. */
const firstKeys = 5;

const retriesNote = 'A library retries a rejected request, so there can be more attempts than requests.';

function linkedProblem() {
  const { query } = currentPage();
  return { id: query.get('id') ?? '', during: query.get('during') ?? '' };
}

export function ProblemPage() {
  const { id, during } = linkedProblem();
  const [from, to] = during.split('-');
  const polled = useApi('/problem', { id, from, to, local: outage.value ? '1' : '' }, interval);
  const page = useWithAlert(polled.data);
  useNoFeed();
  useKeys({ Escape: () => back('/') });

  const isUnknown = polled.problem?.status === 404 || polled.problem?.status === 400;
  if (isUnknown) return html`<${Title} title="Problem" question="" /><${Unknown} />`;
  return html`${page ? html`<${Heading} of=${page} />` : html`<${Title} title="Problem" question="" />`}
    ${answered(polled, () => html`<${Sections} of=${page} />`)}`;
}

/**
 * Adds what only the list knows about a current problem: its alert and its severity.
 * @param {Api.ProblemPage | null} page
 */
function useWithAlert(page) {
  const rows = useApi('/problems', page?.row.current ? { since: '1h' } : null, interval).data?.rows;
  const listed = rows?.find(({ id }) => id === page?.row.id);
  if (!page?.row.current || !listed) return page;
  return { ...page, row: { ...page.row, concern: listed.concern, severe: listed.severe } };
}

function Unknown() {
  return html`<section class="card unknown-problem">
    <${Empty} title="No stored problem has this link">
      <p>Problems are kept for up to 30 days. Later evidence can also withdraw a problem in its first 15 minutes.</p>
      <a href="#/?since=30d">Show the problems of the last 30 days</a>
    <//>
  </section>`;
}

/** @param {Props} props */
function Heading({ of: { row, times } }) {
  const place = row.where && html`: <span class="name"><${Key} of=${row.where} whole link=${false} /></span>`;
  const title = [row.title, keyText(row.where)].filter(Boolean).join(': ');
  const { id, during } = linkedProblem();
  const tone = row.severe ? 'bad' : 'warn';
  const state = row.current
    ? html`<${Badge} kind=${row.neutral ? '' : tone}>still happening<//>`
    : html`<${Badge}>over<//>`;
  const when = html`${state} <${Period} of=${row} />${times.length > 1 && `, ${counted(times.length, 'time')}`}`;
  return html`<${Title} title=${title} head=${html`${row.title}${place}`} question=${when}>
    ${during && html`<a href=${problemLink({ id, during: '' })}>Show all repeats in 30 days</a>`}
  <//>`;
}

/** The page has the problem's own time, until the user zooms in or out. @param {Props} props */
function Sections({ of: page }) {
  const { row, times, comparison, holds_gone: holdsGone } = page;
  const isZoomed = Object.keys(chosenRange(currentPage().query)).length > 0;
  const range = isZoomed ? pageRange() : chartRange(times);
  const hasEarlierTimes = times.some((time) => time.to < range.from);
  const allTimes = fixedParams(row.from_ms ?? range.from, Math.max(range.to, page.last.to));
  const whole = problemLink(linkedProblem(), allTimes);
  const zoom = isZoomed
    ? html`<a class="more" href=${problemLink(linkedProblem())}>Back to the problem’s time</a>`
    : hasEarlierTimes && html`<a class="more" href=${whole}>Show the earlier times too</a>`;

  const chart = html`<${ProblemChart} of=${page} range=${range}>${zoom}<//>`;
  const keys = holdsGone ? [] : timelineKeys(page);
  const lanes = isZoomed ? range : lanesRange(page.last);
  const timelines = keys.map(
    (key) => html`<${KeyTimeline} key=${key} of=${key} range=${lanes} sharesAxis=${keys.length > 1} />`,
  );
  const leadsWithTimeline = keys.length > 1 || (keys.length === 1 && page.symptom === 'overlap');
  const [first, second] = leadsWithTimeline ? [timelines, chart] : [chart, timelines];
  return html`<div class="problem-page ${isZoomed ? '' : 'own-time'}">
    <${Verdict} of=${page} />
    <${Shaded.Provider} value=${shadedTimes(page)}>
      <div class="figures">
        <div class="first">${first}</div>
        ${comparison && html`<${Comparison} of=${comparison} />`}
      </div>
      ${second}
    <//>
    <div class="pair"><${NextSteps} of=${page} /><${Involved} of=${page} /></div>
    ${page.effects && html`<${Effects} of=${page.effects} />`}
  </div>`;
}

/** @param {Props} props */
function Verdict({ of: { row, harm, cause, symptom, keys = [], holds_gone: holdsGone } }) {
  const namesKeys = symptom === 'overlap' && keys.length > 1; // somebody has to check the data behind each
  const names = keys
    .slice(0, firstKeys)
    .map((key, i) => html`${i > 0 && ', '}<${Key} of=${key} whole link=${false} />`);
  return html`<section class="card verdict ${row.severe ? 'severe' : ''} ${row.neutral ? 'neutral' : ''}">
    <p class="harm">${harm ? prose(harm) : 'This change did no harm.'}</p>
    <p class="why">${prose(cause)}</p>
    ${namesKeys && html`<p class="muted">This affected ${names}${keys.length > firstKeys && ' and more'}.</p>`}
    ${symptom === 'rejected' && html`<p class="muted">${retriesNote}</p>`}
    ${row.output_of && html`<${OutputText} query=${row.output_of} />`}
    ${holdsGone && html`<p class="muted gone">The holds of that time are no longer kept, so the links show less.</p>`}
  </section>`;
}

/** @param {Props} props */
function NextSteps({ of: { row, advice, last, keys = [], pattern, culprit, log_url: logs } }) {
  const { concern } = row;
  /** @type {Record<string, string>} */
  const subject = keys.length === 1 ? { key: keys[0] } : { q: pattern };
  const links = (row.links ?? []).map(({ text, page }) => [text, `#/${page}`]);
  const hasHistory = links.some(([, address]) => address.startsWith('#/history'));
  if (!hasHistory) links.push(['Show the history', evidenceLink('/history', subject, last.from, last.to)]);
  links.push(['Show the traces', evidenceLink('/traces', subject, last.from, last.to)]);
  const logsOf = culprit.client ?? culprit.program;
  const [from, to] = [last.from, last.to].map((time) => html`<code class="quantity">${new Date(time).toJSON()}</code>`);
  return html`<section class="card next-steps">
    <header><h2>What to do</h2></header>
    ${advice && html`<p>${prose(advice)}</p>`}
    ${concern && html`<div><b>Right now</b><${Cause} of=${concern} /></div>`}
    ${logsOf && html`<p class="muted">Read the logs of <${Name} of=${logsOf} whole /> from ${from} to ${to}.</p>`}
    <div class="acts">
      ${concern && html`<${Actions} of=${concern} />`}
      ${links.map(([text, address]) => html`<a class="button" href=${address}>${text}</a>`)}
      ${logs && html`<a class="button" href=${logs} target="_blank" rel="noopener noreferrer">Open the logs</a>`}
    </div>
  </section>`;
}

/** @param {Props} props */
function Involved({ of: { culprit, chain = [], keys = [], clients = [], pattern, times, last } }) {
  /** @param {Content[]} items */
  const list = (items) => items.length > 0 && html`<ul>${items.map((item) => html`<li>${item}</li>`)}</ul>`;
  /** @param {string} key */
  const keyThen = (key) =>
    html`<a href=${evidenceLink('/key', { key }, times[0].from, last.to)}><${Key} of=${key} whole link=${false} /></a>`;
  const { program, client, source } = culprit;
  const waits = chain.map(
    (link) => html`<${Name} of=${link.holder} whole /> waited for <${Key} of=${link.waits_for} whole link=${false} />`,
  );
  const facts = [
    ['Main program', program && html`<a href=${linkTo({ program })}>${programName(program)}</a>`],
    ['Main client', client && clientLink(client)],
    ['Acquired in', source && html`<code>${keyText(source)}</code>`],
    ['Chain of waits', list(waits)],
    ['Pattern', pattern && !keys.includes(pattern) && patternLink({ pattern, namespace: '' })],
    ['Most affected keys', list(keys.map(keyThen))],
    ['Most affected clients', list(clients.map(clientLink))],
  ];
  if (!facts.some(([, value]) => value)) return null;
  return html`<section class="card involved">
    <header><h2>Keys and clients</h2></header>
    <${Facts} of=${facts} />
  </section>`;
}

/** @param {{of: NonNullable<Api.ProblemPage['effects']>}} props */
function Effects({ of: effects }) {
  const paragraphs = effects.map(({ title, where, text }) => {
    const label = title && html`<b>${title}</b> (<${Key} of=${where} whole link=${false} />): `;
    return html`<p>${label}${prose(text)}</p>`;
  });
  return html`<section class="card effects">
    <header><h2>At the same time</h2></header>
    ${paragraphs}
  </section>`;
}
