// The current problems, with their causes and actions. The server writes and orders the items.
import { html, Badge, Key, Loading } from './ui.js';
import { isTrial } from './appliance-state.js';
import { Help } from './explain.js';
import { count, keyText } from './format.js';
import { groupByHint } from './members.js';
import { Time } from './parts/time.js';
import { beginsLate, wasQuiet } from './recent.js';
import { isOverviewCurrent, overview, refreshHealth, stale } from './state.js';
import { PauseButton, StopButton } from './stop.js';
import { chosenTeam } from './team.js';

/** How many incidents are shown before the rest is folded. The server lets locked jobs, groups and watched jobs take turns. */
const shownIncidents = 9;

/** The kinds of the items that are about jobs. */
const kindsOfJobs = ['job', 'line', 'machine', 'machines', 'victims'];

/**
 * The top of Overview. It says that nothing is wrong only if current answers say so about the present and the last minutes.
 * @param {{recent: import('./recent.js').PolledRecent}} props
 */
export function Attention({ recent }) {
  if (!overview.value) return html`<${Loading} />`;
  const { attention } = chosenTeam() ?? overview.value.data;
  const current = isOverviewCurrent(); // also in an outage, in which the feed is stale
  if (attention?.items.length) {
    return html`<section class="card flush attention ${current ? '' : 'old'}" aria-labelledby="attention">
      <header>
        <h2 id="attention">What is wrong</h2>
        <span class="muted">${current ? incidentSummary(attention) : 'out of date'}</span>
      </header>
      <${Items} of=${attention} />
    </section>`;
  }
  if (attention?.all_clear && current && !stale.value) {
    if (isTrial()) return null; // it would contradict the warning above
    if (!recent.data || !wasQuiet(recent)) return null;
    const where = chosenTeam() ? ' in your namespaces' : '';
    const limited = html`<span>No problems${where} since <${Time} at=${recent.data.from_ms} />, when the records begin.</span>`;
    const says = beginsLate(recent.data) ? limited : attention.all_clear;
    return html`<p class="card all-clear"><${Badge} kind="ok">ok</${Badge}>${says}</p>`;
  }
  const why = attention ? 'The leader is not responding.' : 'The leader runs an older version.';
  return html`<p class="card not-known"><${Badge}>not known</${Badge}>Problems can't be listed now. ${why}</p>`;
}

/** Returns a text such as "3 open incidents, for 511 jobs", or ''. @param {Api.Attention} attention */
export function incidentSummary({ causes }) {
  if (!causes?.incidents) return '';
  const open = causes.incidents === 1 ? '1 open incident' : `${count(causes.incidents)} open incidents`;
  return `${open}, for ${causes.jobs === 1 ? '1 job' : `${count(causes.jobs)} jobs`}`;
}

/** Lists the items, and folds the incidents that would hide the others. @param {{of: Api.Attention}} props */
function Items({ of: { items, causes } }) {
  const folded = items.filter(({ incident }) => incident).slice(shownIncidents);
  const shown = items.filter((item) => !folded.includes(item));
  const further = html`<details class="further">
    <summary>${folded.length === 1 ? '1 more incident' : `${count(folded.length)} more incidents`}</summary>
    <${Concerns} list=${folded} />
  </details>`;
  return html`<${Concerns} list=${shown} knowsIncidents=${Boolean(causes)} />${folded.length > 0 && further}`;
}

/** @param {{list: Api.Concern[], knowsIncidents?: boolean}} props A leader of 0.4.0 doesn't know what a pager has. */
export function Concerns({ list, knowsIncidents = false }) {
  const items = list.map((item) => {
    const unpaged = knowsIncidents && kindsOfJobs.includes(item.kind) && !item.severe;
    return html`<${Concern} key=${identity(item)} of=${item} unpaged=${unpaged} />`;
  });
  return html`<ul class="concerns">${items}</ul>`;
}

/** Stays the same while an item's figures change, so that its open dialog does too. @param {Api.Concern} item */
function identity({ kind, key, incident, label, links, lines }) {
  const state = kindsOfJobs.includes(kind) ? label : lines[0].hint;
  return `${kind} ${key ?? incident?.id ?? `${links?.[0].page} ${state}`}`;
}

/** @param {{of: Api.Concern, unpaged: boolean}} props */
function Concern({ of: item, unpaged }) {
  const { kind, label, severe, key, lines, links = [], stop, pause, headline, commands = [], incident } = item;
  const texts = groupByHint(lines).map(
    ({ messages, hint, topic }) => html`<p>
      ${messages.map((message, i) => html`<span>${keyText(message)}${i === 0 && html`<${Help} topic=${topic} />`}</span>`)}
      ${hint && html`<small>${keyText(hint)}</small>`}
    </p>`,
  );
  const sources = item.sources?.map(
    (s) => html`<small>${keyText(s.client)} acquired "${keyText(s.key)}" in <code>${keyText(s.source)}</code></small>`,
  );
  const name = key && html`<b><${Key} of=${key} whole link=${false} /></b>`;
  const remedies = commands
    .slice(1) // the first link shows the same details
    .map(({ text, command }) => html`<small>${text} <code>${keyText(command)}</code></small>`);
  return html`<li data-kind=${kind} class=${unpaged ? 'unpaged' : ''}>
    <div class="what">
      <${Badge} kind=${severe ? 'bad' : 'warn'}>${label}</${Badge}>
      ${headline ? html`<b class="headline">${keyText(headline)}</b>` : name}
      ${incident && html`<span class="muted">since <${Time} at=${incident.since} /></span>`}
      ${unpaged && html`<span class="muted">no incident has been opened yet</span>`}
    </div>
    <div class="cause">
      ${texts}${sources && html`<p>${sources}</p>`}${remedies.length > 0 && html`<p class="remedies">${remedies}</p>`}
    </div>
    <div class="acts">
      ${links.map(({ text, page }) => html`<a class="button" href="#/${page}">${text}</a>`)}
      <${StopButton} of=${stop} onDone=${refreshHealth} />
      ${pause && html`<${PauseButton} of=${pause} onDone=${refreshHealth} />`}
    </div>
  </li>`;
}
