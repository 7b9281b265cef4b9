// What changed and when. Each entry narrows the page to its time and its pattern.
import { html, Key } from '../ui.js';
import { fixedParams } from '../parts/range.js';
import { linkTo, period, programName, time, useFirst } from './text.js';

/** How many entries the list shows at first. */
const firstEntries = 12;

/** The server lists at most this many changes. */
const maxChanges = 60;

/** @type {Partial<Record<Api.RequestChange['kind'], string>>} */
const tones = { expired: 'bad', rate: '' };

/**
 * Groups the changes of one pattern that began at about the same time, because they are probably one incident.
 * @param {Api.RequestChange[]} changes
 * @param {number} step milliseconds
 */
function grouped(changes, step) {
  /** @type {Api.RequestChange[][]} */
  const groups = [];
  for (const change of changes) {
    const isNear = (/** @type {Api.RequestChange} */ other) =>
      other.pattern === change.pattern &&
      Math.max(other.from - change.from, Math.abs(other.to - change.to)) <= 2 * step;
    const group = groups.find(([first]) => isNear(first));
    if (group) group.push(change);
    else groups.push([change]);
  }
  return groups;
}

/** @param {{of: Api.RequestChange}} props */
function Sentence({ of: { kind, text, pattern, program, client, key, holder } }) {
  const who = program && html`<b>${programName(program)}</b>${': '}`;
  const affected = client && client !== program && html`${' This mostly affected '}<b>${programName(client)}</b>.`;
  const where = key && key !== pattern && html`${' Key: '}<${Key} of=${key} whole />.`;
  const behind = holder && html`${' Held by '}<b>${programName(holder)}</b>.`;
  const hint = kind === 'commit' && ' Check the nodes’ disks, CPU and network.';
  return html`<p class=${tones[kind] ?? 'warn'}>${who}${text}${affected}${where}${behind}${hint}</p>`;
}

/** @param {{of: Api.RequestChange[]}} props */
function Entry({ of: changes }) {
  const { pattern } = changes[0];
  const from = Math.min(...changes.map((change) => change.from));
  const to = Math.max(...changes.map((change) => change.to));
  const when = changes.every((change) => change.ongoing) ? `Since ${time(from)}` : period({ from, to });
  return html`<li>
    <a href=${linkTo({ pattern, ...fixedParams(from, to) })}>
      <span>${when}</span>${pattern ? html`<${Key} of=${pattern} link=${false} whole />` : html`<span>All keys</span>`}
    </a>
    <div>${changes.map((change) => html`<${Sentence} of=${change} />`)}</div>
  </li>`;
}

/** @param {{of: Api.Requests, pattern: string}} props */
export function Changes({ of: report, pattern }) {
  const changes = report.changes.filter((change) => !pattern || !change.pattern || change.pattern === pattern);
  const [entries, more] = useFirst(grouped(changes, report.step_ms), firstEntries);
  const isCoarse = report.step_ms > 60000;
  const none = isCoarse
    ? 'No large change was found. A shorter range also shows brief ones.'
    : 'No large change was found.';
  return html`<section class="card flush changed">
    <header>
      <h2>What changed</h2><span class="muted">${entries.length > 0 ? 'Click an entry to see only that time' : none}</span>
    </header>
    ${entries.length > 0 && html`<ul>${entries.map((entry) => html`<${Entry} of=${entry} />`)}</ul>`}
    ${more ?? (report.changes.length >= maxChanges && html`<footer class="muted">A shorter range may show more.</footer>`)}
  </section>`;
}
