// The chart of a key's timeline: holders, waits and number of grants.
import { html } from './ui.js';
import { axisLabels, clock, count, duration, keyText, programOf, whoText } from './format.js';
import { resultOf } from './outcome.js';
import { cooldowns, gaps, lanes, ticks } from './past.js';
import { Scrub } from './parts/scrub.js';

/** @typedef {import('./past.js').Entry} Entry */

/** The maximum number of lanes for waits, and for grants that overlap. */
const waitLanes = 6;
const holdLanes = 8;
/** The height of a lane of grants, in px. */
const holdHeight = 24;

/** @typedef {Api.Minute} Minute */

/**
 * @param {{list: Entry[], of: Api.Timeline, now: number, lockKey: string, chosen: Entry | null,
 *   onChoose: (e: Entry) => void}} props
 */
export function Picture({ list, of, now, lockKey, chosen, onChoose }) {
  // If the server started recently, show a shorter range.
  const range = Math.min(
    of.from_ms,
    Math.max(of.complete_since_ms * 1.05, 60000, ...list.map((e) => (now - e.at) * 1.05)),
  );
  const from = now - range;
  const x = (/** @type {number} */ at) => `${Math.max(0, Math.min(100, (100 * (at - from)) / range))}%`;
  const across = (/** @type {number} */ a, /** @type {number} */ b) => ({
    left: x(a),
    width: `calc(${x(b)} - ${x(a)})`,
  });
  const grants = list.filter((e) => e.key && (e.until || e.kind === 'held'));
  // The API lists only some grants of a busy key. These are the minutes with more grants than listed.
  const counted = of.minutes.filter(
    (m) => m.granted > grants.filter((e) => e.at >= now - m.ago_ms && e.at < now - m.ago_ms + 60000).length,
  );
  const waits = lanes(
    list.filter((e) => e.key && e.waited > 0),
    waitLanes,
  );
  const outages = (of.outages ?? []).filter((o) => o.to_ms > from);
  const sharing = lanes(
    grants.filter((e) => e.slots),
    holdLanes,
    (e) => [e.at, e.until ?? now],
  );
  const laneOf = new Map(
    sharing.placed.map((p) => [p.entry, { top: `${p.lane * holdHeight}px`, height: `${holdHeight - 1}px` }]),
  );
  const explained = (/** @type {{from: number, to: number}} */ gap) =>
    outages.some((o) => o.from_ms <= now - gap.from && now - gap.to <= o.to_ms);
  const drawn = grants.filter((e) => !e.slots || laneOf.has(e)),
    cooling = cooldowns(list),
    unknown = gaps(of).filter((g) => g.to < range && !explained(g));
  const marks = ticks(from + range / 15, now - range / 15, innerWidth < 760 ? 3 : 6),
    labels = axisLabels(marks);
  const leaders = list.filter((e) => e.kind === 'leader');
  const legend = [
    ...drawn.map((e) => (resultOf(e).tone ? [resultOf(e).tone, resultOf(e).name] : ['', 'held'])),
    ...cooling.map(() => ['cooling', 'cooling down']),
    ...counted.map(() => ['counted', 'grants, only counted']),
    ...waits.placed.map(({ entry }) => [
      `wait ${waitTone(entry)}`,
      waitTone(entry) ? `waited, ${entry.kind}` : 'waited',
    ]),
    ...outages.map(() => ['down', 'outage']),
    ...unknown.map(() => ['unknown', 'not known']),
    ...leaders.map(() => ['leader', 'new leader']),
  ];

  const coolingMarks = cooling.map((c) => {
    const hasRoom = Math.min(c.to, now) - c.from > range / 6;
    return html`<i key=${`cooling ${c.entry.id}`} class="cooling" data-mark style=${across(c.from, c.to)}
      onClick=${() => onChoose(c.entry)} title="Cooling down for ${duration(c.to - c.from)}">${hasRoom && 'cooling down'}</i>`;
  });
  const holdMarks = drawn.map((e) => {
    const until = e.until ?? now;
    const { tone, name } = resultOf(e);
    const text = until - e.at > range / 15 && keyText(programOf(e.client) || e.address);
    return html`<i key=${e.id} data-mark class="${tone} ${e === chosen ? 'chosen' : ''}"
      style=${{ ...across(e.at, until), ...laneOf.get(e) }} onClick=${() => onChoose(e)}
      title="${whoText(e)}: held for ${duration(until - e.at)}, ${name}">${text}</i>`;
  });
  const waitMarks = waits.placed.map(
    ({ entry: e, lane }) => html`<i key=${e.id} data-mark class="${waitTone(e)} ${e === chosen ? 'chosen' : ''}"
      style=${{ ...across(e.at - e.waited, e.at), top: `${lane * 10}px` }} onClick=${() => onChoose(e)}
      title=${waitText(e)}></i>`,
  );
  const leaderMarks = leaders.map(
    (e) =>
      html`<i class="leader" style=${{ left: x(e.at) }} title="New leader at ${clock(new Date(e.at))}: ${e.text}"></i>`,
  );

  const listedWaits = waits.placed.length + waits.hidden;
  const summary = `${count(grants.length)} holders and ${count(listedWaits)} listed waits since ${clock(new Date(from))}`;
  const timeAt = (/** @type {number} */ part) => from + part * range;
  return html`<${Scrub} class="lanes" label="Timeline" timeAt=${timeAt} query=${{ key: lockKey }}>
      <div class="past" role="img" aria-label=${summary}>
        <span>Held</span>
        <div class="lane holds" style=${{ height: `${Math.max(1, sharing.count) * holdHeight}px` }}>
          <${Bars} of=${counted} range=${range} most=${1} value=${() => 1} />${coolingMarks}${holdMarks}
        </div>
        <span>Waited</span>
        <div class="lane waits" style=${{ height: `${Math.max(1, waits.count) * 10}px` }}>${waitMarks}</div>
        <${Minutes} name="Longest wait" of=${of.minutes} range=${range} value=${(/** @type {Minute} */ m) => m.max_wait_ms}
          text=${duration} />
        <${Minutes} name="Grants" of=${of.minutes} range=${range} value=${(/** @type {Minute} */ m) => m.granted}
          text=${(/** @type {number} */ n) => `${count(n)} a minute`} />
        <div class="over">
          ${unknown.map((g) => html`<i class="unknown" style=${across(now - g.from, now - g.to)} title="Not known"></i>`)}
          ${outages.map((o) => html`<i class="down" style=${across(o.from_ms, o.to_ms)}></i>`)}
          ${leaderMarks}
        </div>
        <div class="axis">${marks.map((at, i) => html`<span style=${{ left: x(at) }}>${labels[i]}</span>`)}</div>
      </div>
    </${Scrub}>
    <${Legend} of=${legend} hidden=${sharing.hidden + waits.hidden} />`;
}

/** @param {Entry} e */
function waitText(e) {
  const text = `${whoText(e)}: waited ${duration(e.waited)}`;
  if (!e.holder) return text;
  return `${text} for ${e.holder.cooling ? 'the cooldown' : whoText(e.holder)}`;
}

/** Returns the colour of a wait, which only failed acquires have. @param {Entry} e */
const waitTone = (e) => (e.token ? '' : resultOf(e).tone);

/**
 * Explains each colour of the picture once.
 * @param {{of: string[][], hidden: number}} props of: class and meaning of each mark
 */
function Legend({ of, hidden }) {
  const classes = [...new Set(of.map(([css]) => css))].sort();
  const items = classes.map((css) => {
    const meanings = new Set(of.filter(([other]) => other === css).map(([, meaning]) => meaning));
    return html`<li><i class=${css}></i>${[...meanings].sort().join(' or ')}</li>`;
  });
  return html`<ul class="legend" aria-label="Legend">
    ${items}${hidden > 0 && html`<li>${count(hidden)} more in the table</li>`}
  </ul>`;
}

/**
 * Values per minute as bars, with the highest value as text.
 * @param {{name: string, of: Minute[], range: number, value: (m: Minute) => number, text: (n: number) => string}} props
 */
function Minutes({ name, of, range, value, text }) {
  const most = Math.max(0, ...of.map(value));
  if (most === 0) return null;
  return html`<span>${name}</span>
    <div class="lane"><${Bars} ...${{ of, range, most, value }} /><b>up to ${text(most)}</b></div>`;
}

/** @param {{of: Minute[], range: number, most: number, value: (m: Minute) => number}} props */
function Bars({ of, range, most, value }) {
  const width = Math.max(60000, range / 500);
  const path = of.map((m) => `M${range - m.ago_ms} ${most}v${-value(m)}h${width}V${most}`).join('');
  return html`<svg viewBox="0 0 ${range} ${most}" preserveAspectRatio="none"><path d=${path} /></svg>`;
}
