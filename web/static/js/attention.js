// The current problems, with their causes and actions. The server writes and orders the items.
import { html, Badge, Key, Loading } from './ui.js';
import { Explain } from './explain.js';
import { keyText } from './format.js';
import { groupByHint } from './members.js';
import { isOverviewCurrent, overview, refreshHealth, stale } from './state.js';
import { PauseButton, StopButton } from './stop.js';
import { chosenTeam } from './team.js';

/** The top of Overview. It says that nothing is wrong only if a current answer does. */
export function Attention() {
  if (!overview.value) return html`<${Loading} />`;
  const { attention } = chosenTeam() ?? overview.value.data;
  const current = isOverviewCurrent(); // also in an outage, in which the feed is stale
  if (attention?.items.length) {
    return html`<section class="card flush attention ${current ? '' : 'old'}" aria-labelledby="attention">
      <header><h2 id="attention">What is wrong</h2>${!current && html`<span class="muted">out of date</span>`}</header>
      <${Concerns} list=${attention.items} />
    </section>`;
  }
  if (attention?.all_clear && current && !stale.value) {
    return html`<p class="card all-clear"><${Badge} kind="ok">ok</${Badge}>${attention.all_clear}</p>`;
  }
  const why = attention ? 'There is no current answer from the leader.' : 'The leader runs an older version.';
  return html`<p class="card not-known"><${Badge}>not known</${Badge}>Problems can't be listed now. ${why}</p>`;
}

/** @param {{list: Api.Concern[]}} props */
export function Concerns({ list }) {
  return html`<ul class="concerns">${list.map((item) => html`<${Concern} key=${identity(item)} of=${item} />`)}</ul>`;
}

/** Stays the same while an item's figures change, so that its open dialog does too. @param {Api.Concern} item */
function identity({ kind, key, links, lines }) {
  return `${kind} ${key ?? `${links?.[0].page} ${lines[0].hint}`}`;
}

/** @param {{of: Api.Concern}} props */
function Concern({ of: { kind, label, severe, key, lines, links = [], stop, pause } }) {
  const texts = groupByHint(lines).map(
    ({ messages, hint, topic }) => html`<p>
      ${messages.map((message) => html`<span>${keyText(message)}</span>`)}
      ${(hint || topic) && html`<small>${keyText(hint)} <${Explain} topic=${topic} /></small>`}
    </p>`,
  );
  return html`<li data-kind=${kind}>
    <div class="what">
      <${Badge} kind=${severe ? 'bad' : 'warn'}>${label}</${Badge}>
      ${key && html`<b><${Key} of=${key} whole link=${false} /></b>`}
    </div>
    <div class="cause">${texts}</div>
    <div class="acts">
      ${links.map(({ text, page }) => html`<a class="button" href="#/${page}">${text}</a>`)}
      <${StopButton} of=${stop} onDone=${refreshHealth} />
      ${pause && html`<${PauseButton} of=${pause} onDone=${refreshHealth} />`}
    </div>
  </li>`;
}
