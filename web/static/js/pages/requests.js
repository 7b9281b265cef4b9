// Requests: how each program's lock requests went, and who made whom wait.
import { html, Empty, Key, Title } from '../ui.js';
import { count, triesText } from '../format.js';
import { currentPage, href } from '../state.js';
import { mineParameter } from '../team.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { fixedParams, parseIncident, rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { errorsIn, HoldsCard, useHolds } from '../holds/card.js';
import { NoLocks } from '../locks.js';
import { Problems } from '../problems/list.js';
import { Charts } from '../contention/chart.js';
import { busiestKeys } from '../contention/busiest.js';
import { Blockers, BusiestKeys } from '../contention/details.js';
import { ClientRows, Patterns, Programs } from '../contention/programs.js';
import { counted, isOneKey, linkTo, patternLink, period, programName } from '../contention/text.js';
import { Waiting } from '../contention/waiting.js';

/** @typedef {{pattern: string, program: string}} Selection */

const hour = 3600000;

const noRequests = 'No request was counted in this time';

export function Requests() {
  useNoFeed();
  const range = pageRange();
  const [asked, program, q] = ['pattern', 'program', 'q'].map((name) => currentPage().query.get(name) ?? '');
  const pause = range.to - range.from <= hour ? 5000 : 30000;
  const every = range.to > Date.now() - hour ? pause : 0;
  const query = { ...rangeParams(range), ...mineParameter(), trim: '1' };
  const requests = useApi('/contention/requests', { ...query, pattern: asked, program }, every);
  const report = requests.data;
  const pattern = report?.pattern ?? asked;
  const waiting = useApi('/contention', { ...query, pattern }, every);
  const subject = pattern || program ? { ...mineParameter(), match: pattern, program } : null;
  const holds = useHolds(subject);

  const counts = answered(
    requests,
    (all) => html`<${Counts} of=${all} holds=${holds} pattern=${pattern} program=${program} q=${q} />`,
  );
  const isLoaded = report || requests.problem; // or the last card would jump
  const causes = isLoaded && waiting.data && { of: waiting.data, pattern, program, clients: report?.clients ?? [] };
  return html`<${Title} title="Requests" />
    <div class="stack contention">
      ${(pattern || program) && html`<${Path} pattern=${pattern} program=${program} />`}
      <div class="conclusion">
        ${report && html`<${Outcomes} of=${report} errors=${errorsIn(holds.data)} /><${Coverage} of=${report} asked=${asked} />`}
      </div>
      ${counts}
      ${causes && html`<${Waiting} ...${causes} total=${report?.total} />`}
      ${waiting.problem && !waiting.data && html`<p class="muted">The leader couldn’t say who caused the waiting.</p>`}
    </div>`;
}

/** @param {{children: Content}} props */
function Unknown({ children }) {
  return html`<section class="card">
    <${Empty} title="Nothing is known about this time’s requests"><p>${children}</p><//>
  </section>`;
}

/** @param {Selection} props */
function Path({ pattern, program }) {
  const keys = html`<${Key} of=${pattern} link=${isOneKey(pattern)} whole />`;
  const separator = html`<span class="muted" aria-hidden="true">›</span>`;
  const both = html`<a href=${linkTo({ program })}>${programName(program)}</a>${separator}
    ${isOneKey(pattern) ? keys : html`<a href=${linkTo({ pattern })}>${keys}</a>`}`;
  const { from, to } = pageRange();
  const holds = isOneKey(pattern)
    ? href('/key', { key: pattern })
    : href('/keys', { q: pattern, ...fixedParams(from, to) });
  const one = html`<b>${pattern ? keys : programName(program)}</b>`;
  return html`<nav class="selection" aria-label="Selection">
    <a href=${linkTo({})}>All requests</a>${separator}${pattern && program ? both : one}
    ${pattern && html`<a class="more" href=${holds}>Show the holds</a>`}
  </nav>`;
}

/** @param {{of: Api.Requests, errors: number}} props errors: the holds that ended with one */
function Outcomes({ of: report, errors }) {
  const { total } = report;
  if (total.requests + total.expired === 0) return null;

  const hasGaps = report.gaps.some((gap) => gap.to > report.known_since);
  const range = pageRange();
  const isWider = !range.since && (report.from < range.from || report.to > range.to);
  const granted = total.granted > 1 && total.granted === total.requests ? 'all' : count(total.granted);
  const others = [
    total.timeouts > 0 && html`<b>${count(total.timeouts)} timed out</b>`,
    total.rejected > 0 && html`<b>${count(total.rejected)} rejected</b>`,
    total.failed_tries > 0 && triesText(total.failed_tries),
    total.cancelled > 0 && `${count(total.cancelled)} cancelled`,
    total.skipped > 0 && `${count(total.skipped)} skipped`,
  ].filter(Boolean);
  const listed = others.map((part) => html`, <span class="quantity">${part}</span>`);
  return html`<p>
    ${counted(total.requests, 'request')}: ${granted} granted${listed}.
    ${total.expired > 0 && html` <b class="quantity">${counted(total.expired, 'lock')} expired.</b>`}
    ${errors > 0 && html` <b>${counted(errors, 'hold')} ended with an error</b> in the holder’s own code.`}
    ${isWider && html` <span class="muted">Requests are counted from ${period(report)}.</span>`}
    ${hasGaps && html` <span class="muted">A part of this time is unknown.</span>`}
  </p>`;
}

/** Says so if the figures aren't about exactly the keys that were asked for. @param {{of: Api.Requests, asked: string}} props */
function Coverage({ of: { pattern = '', wider = [] }, asked }) {
  if (pattern && pattern !== asked) {
    return html`<p class="muted"><${Key} of=${asked} whole /> isn’t counted separately, so this is its whole pattern.</p>`;
  }
  if (wider.length === 0) return null;
  const links = wider.map((other, i) => html`${i > 0 && ', '}${patternLink({ pattern: other, namespace: '' })}`);
  return html`<p class="muted">Matching keys may be counted under ${links}, which these figures leave out.</p>`;
}

/**
 * Compares the clients during the shaded incident, if there is one, because the time around it would hide a slow client.
 * @param {Selection & {of: Api.Requests, q: string}} props
 */
function Clients({ of: report, pattern, program, q }) {
  const incident = parseIncident(currentPage().query);
  const isInRange = incident && report.from < incident.from && incident.from < Math.min(incident.to, report.to);
  const query = isInRange ? { ...fixedParams(incident.from, incident.to), ...mineParameter(), pattern, program } : null;
  const during = useApi('/contention/requests', query, 0).data;
  if (!isInRange || !during?.total.requests) return html`<${ClientRows} of=${report} q=${q} />`;
  return html`<${ClientRows} of=${during} q=${q} title="Clients during the incident" />`;
}

/** @param {Selection & {of: Api.Requests, holds: ReturnType<typeof useHolds>, q: string}} props */
function Counts({ of: report, holds, pattern, program, q }) {
  const hasSelection = pattern || program;
  const problems = hasSelection && html`<${Problems} only="locks" pattern=${pattern} program=${program} />`;
  const usage = html`<${HoldsCard} of=${holds} by=${program ? 'pattern' : 'program'} />`;
  if (report.counted_ms === 0 && report.total.requests === 0) {
    return html`${problems}${usage}<${Unknown}>No leader counted them, or its counts are gone.<//>`;
  }
  const charts = html`<${Charts} of=${report} />`;
  if (report.programs.length === 0) {
    const none =
      hasSelection || !pageRange().since
        ? html`<${Empty} title=${noRequests} />`
        : html`<${NoLocks} title=${noRequests} />`;
    return html`${problems}${usage}${!report.wider?.length && html`<section class="card">${none}</section>`}`;
  }
  const programs = html`<${Programs} of=${report} pattern=${pattern} q=${q} />`;
  if (!hasSelection) return html`${charts}${programs}`;
  const keys = busiestKeys(report.keys, holds.data).filter(
    ({ key }) => !report.rows.some((row) => row.pattern === key),
  );
  return html`${charts}${problems}${usage}
    ${pattern ? programs : html`<${Patterns} of=${report} program=${program} q=${q} />`}
    <${Clients} of=${report} pattern=${pattern} program=${program} q=${q} />
    <div class="pair"><${BusiestKeys} of=${keys} /><${Blockers} of=${report.blockers} /></div>`;
}
