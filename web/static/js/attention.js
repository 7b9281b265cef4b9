// The cause and the actions of a current problem, on its page and in the banner of a deadlock.
import { html, Badge, Key } from './ui.js';
import { Explain } from './explain.js';
import { keyText } from './format.js';
import { groupByHint } from './members.js';
import { Advice, Command, Menu, Original, Sentence } from './parts/controls.js';
import { PauseButton } from './pause.js';
import { refreshHealth } from './state.js';
import { StopButton } from './stop.js';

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

/** Says what is wrong and what to do. @param {{list: Api.Notice[], said?: Api.Notice}} props said: it stands above */
export function Explained({ list, said }) {
  /** @param {Api.Notice} notice */
  const says = (notice) => html`${notice !== said && html`<b class="says"><${Sentence} text=${wordsOf(notice)} /></b>`}
    <${Original} text=${notice.detail} />`;
  return groupByHint(list).map((notices) => {
    const [{ hint, advice, topic }] = notices;
    return html`<div>${notices.map(says)}<${Advice} text=${hint} steps=${advice} /><${Explain} topic=${topic} /></div>`;
  });
}

/** An older leader sends no summary. @param {Api.Notice} notice */
export const wordsOf = ({ summary, message }) => summary ?? message;

/** @param {{of: Api.Concern}} props */
export function Cause({ of: item }) {
  const { lines, commands = [] } = item;
  const sources = item.sources?.map(
    (s) => html`<p>${keyText(s.client)} acquired "${keyText(s.key)}" in <code>${keyText(s.source)}</code></p>`,
  );
  const remedies = commands
    .slice(1) // the first link shows the same details
    .map(({ text, command }) => html`<div class="hint remedy">${text}<${Command} text=${keyText(command)} /></div>`);
  return html`<div class="concern-cause"><${Explained} list=${lines} />${sources}${remedies}</div>`;
}

/** @param {{of: Api.Concern}} props */
export function Actions({ of: { stop, pause } }) {
  return html`<${Menu}>
    <${StopButton} of=${stop} onDone=${refreshHealth} />
    ${pause && html`<${PauseButton} of=${pause} onDone=${refreshHealth} />`}
  <//>`;
}
