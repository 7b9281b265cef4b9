// Contention: the requests for each key pattern, what has changed, and who made whom wait.
import { html, Empty, Key, Title } from '../ui.js';
import { currentPage } from '../state.js';
import { mineParameter } from '../team.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { rangeParams } from '../parts/range.js';
import { pageRange } from '../parts/range-picker.js';
import { Changes } from '../contention/changes.js';
import { Charts } from '../contention/chart.js';
import { Blockers, BusiestKeys } from '../contention/details.js';
import { RequestRows } from '../contention/rows.js';
import { linkTo, programName } from '../contention/text.js';
import { Waiting } from '../contention/waiting.js';

const hour = 3600000;

export function Contention() {
  useNoFeed();
  const range = pageRange();
  const asked = currentPage().query.get('pattern') ?? '';
  const program = asked && (currentPage().query.get('program') ?? '');
  const pause = range.to - range.from <= hour ? 5000 : 30000;
  const every = range.to > Date.now() - hour ? pause : 0;
  const query = { ...rangeParams(range), ...mineParameter(), trim: '1' };
  const requests = useApi('/contention/requests', { ...query, pattern: asked, program }, every);
  const pattern = requests.data?.pattern ?? asked;
  const waiting = useApi('/contention', query, every);

  const olderLeader = requests.problem?.status === 404;
  const counts = olderLeader
    ? html`<${Unknown}>The leader’s version of Ticketing doesn’t count requests.<//>`
    : answered(requests, (report) => html`<${Requests} of=${report} pattern=${pattern} program=${program} />`);
  const isLoaded = requests.data || requests.problem; // or the next card would jump
  return html`<${Title} title="Contention" question="How each program uses its locks" />
    <div class="stack contention">
      ${pattern && html`<${Path} pattern=${pattern} program=${program} />`}
      ${counts}
      ${isLoaded && waiting.data && html`<${Waiting} of=${waiting.data} pattern=${pattern} />`}
    </div>`;
}

/** @param {{children: Content}} props */
function Unknown({ children }) {
  return html`<section class="card">
    <${Empty} title="Nothing is known about this time’s requests"><p>${children}</p><//>
  </section>`;
}

/** @param {{pattern: string, program: string}} props */
function Path({ pattern, program }) {
  const name = html`<${Key} of=${pattern} link=${false} whole />`;
  const separator = html`<span class="muted" aria-hidden="true">›</span>`;
  return html`<nav class="selection" aria-label="Selection">
    <a href=${linkTo({})}>All keys</a>${separator}
    ${program ? html`<a href=${linkTo({ pattern })}>${name}</a>${separator}<b>${programName(program)}</b>` : html`<b>${name}</b>`}
  </nav>`;
}

/** @param {{of: Api.Requests, pattern: string, program: string}} props */
function Requests({ of: report, pattern, program }) {
  if (report.counted_ms === 0 && report.total.requests === 0) {
    return html`<${Unknown}>No leader counted them, or its counts are gone.<//>`;
  }
  return html`<${Charts} of=${report} selection=${{ pattern, program }} />
    <${Changes} of=${report} pattern=${pattern} />
    <${RequestRows} of=${report} byClient=${pattern !== ''} />
    ${pattern && html`<div class="pair"><${BusiestKeys} of=${report.keys} /><${Blockers} of=${report.blockers} /></div>`}`;
}
