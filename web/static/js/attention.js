// The cause and the actions of a current problem, on its page and in the banner of a deadlock.
import { html, Badge, Key } from './ui.js';
import { Help } from './explain.js';
import { count, keyText } from './format.js';
import { groupByHint } from './members.js';
import { PauseButton } from './pause.js';
import { refreshHealth } from './state.js';
import { StopButton } from './stop.js';

/** Returns a text such as "3 open incidents, for 511 jobs", or ''. @param {Api.Attention} attention */
export function incidentSummary({ causes }) {
  if (!causes?.incidents) return '';
  const open = causes.incidents === 1 ? '1 open incident' : `${count(causes.incidents)} open incidents`;
  return `${open}, for ${causes.jobs === 1 ? '1 job' : `${count(causes.jobs)} jobs`}`;
}

/** @param {{list: Api.Concern[]}} props */
export function Concerns({ list }) {
  const items = list.map((item) => {
    const { kind, label, severe, key, links = [] } = item;
    return html`<li key="${kind} ${links[0]?.page ?? item.lines[0].hint}" data-kind=${kind}>
      <div class="what">
        <${Badge} kind=${severe ? 'bad' : 'warn'}>${label}</${Badge}>
        <b>${item.headline ? keyText(item.headline) : key && html`<${Key} of=${key} whole link=${false} />`}</b>
      </div>
      <${Cause} of=${item} />
      <div class="acts">
        ${links.map(({ text, page }) => html`<a class="button" href="#/${page}">${text}</a>`)}<${Actions} of=${item} />
      </div>
    </li>`;
  });
  return html`<ul class="concerns">${items}</ul>`;
}

/** @param {{of: Api.Concern}} props */
export function Cause({ of: item }) {
  const { lines, commands = [] } = item;
  const texts = groupByHint(lines).map(
    ({ messages, hint, topic }) => html`<p>
      ${messages.map((message, i) => html`<span>${keyText(message)}${i === 0 && html`<${Help} topic=${topic} />`}</span>`)}
      ${hint && html`<small>${keyText(hint)}</small>`}
    </p>`,
  );
  const sources = item.sources?.map(
    (s) => html`<small>${keyText(s.client)} acquired "${keyText(s.key)}" in <code>${keyText(s.source)}</code></small>`,
  );
  const remedies = commands
    .slice(1) // the first link shows the same details
    .map(({ text, command }) => html`<small>${text} <code>${keyText(command)}</code></small>`);
  return html`<div class="concern-cause">
    ${texts}${sources && html`<p>${sources}</p>`}${remedies.length > 0 && html`<p class="remedies">${remedies}</p>`}
  </div>`;
}

/** @param {{of: Api.Concern}} props */
export function Actions({ of: { stop, pause } }) {
  return html`<${StopButton} of=${stop} onDone=${refreshHealth} />
    ${pause && html`<${PauseButton} of=${pause} onDone=${refreshHealth} />`}`;
}
