// What went wrong in the last 15 minutes, on the page Overview. The server writes, groups and orders the facts.
import { html } from './ui.js';
import { duration, keyText } from './format.js';
import { useApi } from './parts/data.js';
import { Time } from './parts/time.js';
import { href, outage } from './state.js';
import { mineParameter } from './team.js';

/** @typedef {import('./parts/data.js').Polled<Api.Recent>} PolledRecent */

/** How often the facts are requested, in ms. */
const interval = 5000;

/** Polls the facts. Without a leader, this node's copy answers. */
export function useRecent() {
  return useApi('/recent', { ...mineParameter(), local: outage.value ? '1' : '' }, interval);
}

/** Whether the server has confirmed that nothing happened in the time of its records. @param {PolledRecent} recent */
export function wasQuiet({ data, problem }) {
  return !problem && data?.facts.length === 0 && data.gaps.length === 0;
}

/** Whether the server's records begin within the last 15 minutes. @param {Api.Recent} recent */
export function beginsLate({ from_ms: from, to_ms: to }) {
  return to - from < 15 * 60000;
}

/** @param {{of: PolledRecent}} props */
export function Recent({ of: recent }) {
  const { data, problem } = recent;
  if (wasQuiet(recent) || (!data && !problem)) return null;
  const why = problem?.status === 404 ? 'The leader runs an older version' : 'The leader is not responding';
  const facts = data?.facts.map((fact) => html`<${Fact} of=${fact} now=${data.to_ms} />`) ?? [];
  const begin =
    data && beginsLate(data) && html`<span class="muted">The records begin at <${Time} at=${data.from_ms} />.</span>`;
  return html`<section class="card flush recent" aria-labelledby="recent">
    <header>
      <h2 id="recent">The last 15 minutes</h2>${begin}
      <a class="more" href=${href('/history', { since: '24h' })}>Show earlier events</a>
    </header>
    ${facts.length > 0 && html`<ol>${facts}</ol>`}
    ${data && html`<${Gaps} of=${data.gaps} />`}
    ${problem && html`<p class="unknown">${why}, so recent problems may be missing.</p>`}
  </section>`;
}

/** @param {{of: Api.Fact, now: number}} props */
function Fact({ of: { kind, severe, from_ms: from, to_ms: to, headline, detail, link }, now }) {
  const lasted = to - from >= 1000;
  const lines = detail.split('\n').map((line) => html`<p>${keyText(line)}</p>`);
  const minutes = Math.floor((now - to) / 60000);
  const ago = minutes < 1 ? 'in the last minute' : `${minutes} min ago`;
  return html`<li data-kind=${kind} class=${severe ? 'severe' : ''}>
    <div class="when" title=${lasted ? duration(to - from) : undefined}>
      <span><${Time} at=${from} />${lasted && html`–<${Time} at=${to} />`}</span><small>${ago}</small>
    </div>
    <div class="fact"><b>${keyText(headline)}</b>${lines}</div>
    <a href="#/${link.page}">${link.text}</a>
  </li>`;
}

/** @param {{of: Api.RecordGap[]}} props */
export function Gaps({ of: gaps }) {
  return gaps.map(
    ({ from_ms: from, to_ms: to, text }) =>
      html`<p class="unknown"><b>Not known</b> from <${Time} at=${from} /> to <${Time} at=${to} />. ${text}</p>`,
  );
}
