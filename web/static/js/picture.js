// The chart of a key's timeline: holders, waits and number of grants.
import { html } from './ui.js';
import { clock, count, duration, keyText, whoText } from './format.js';
import { cooldowns, gaps, lanes, longWait, ticks } from './past.js';

/** @typedef {import('./past.js').Entry} Entry */

/** The maximum number of lanes for waits. */
const waitLanes = 6;

/** @typedef {{ago_ms: number, granted: number, max_wait_ms: number}} Minute */

/**
 * @param {{list: Entry[], of: {from_ms: number, complete_since_ms: number, minutes: Minute[]}, now: number, chosen: Entry | null, onChoose: (e: Entry) => void}} props
 */
export function Picture({ list, of, now, chosen, onChoose }) {
  // If the server started recently, show a shorter range.
  const range = Math.min(of.from_ms, Math.max(of.complete_since_ms * 1.05, of.from_ms / 15));
  const from = now - range;
  const x = (/** @type {number} */ at) => `${Math.max(0, Math.min(100, (100 * (at - from)) / range))}%`;
  const across = (/** @type {number} */ a, /** @type {number} */ b) => ({ left: x(a), width: `calc(${x(b)} - ${x(a)})` });
  const grants = list.filter((e) => e.key && (e.until || e.kind === 'held'));
  // The API lists only some grants of a busy key. These are the minutes with more grants than listed.
  const counted = of.minutes.filter((m) => m.granted > grants.filter((e) => e.at >= now - m.ago_ms && e.at < now - m.ago_ms + 60000).length);
  const waits = lanes(list.filter((e) => e.waited >= longWait), waitLanes);
  return html`<div class="past" role="img" aria-label=${`${count(grants.length)} holders and ${count(waits.placed.length + waits.hidden)} waits of a second or more since ${clock(new Date(from))}`}>
    <span>Held</span><div class="lane holds"><${Bars} of=${counted} range=${range} most=${1} value=${() => 1}/>${cooldowns(list).map((c) => html`<i key=${`cooling ${c.entry.id}`} class="cooling" style=${across(c.from, c.to)} onClick=${() => onChoose(c.entry)}
      title=${`Cooling down for ${duration(c.to - c.from)}`}>${Math.min(c.to, now) - c.from > range / 6 && 'cooling down'}</i>`)}${grants.map((e) => html`<i key=${e.id} class=${`${e.kind} ${e === chosen ? 'chosen' : ''}`} style=${across(e.at, e.until ?? now)} onClick=${() => onChoose(e)}
      title=${`${whoText(e)}: held for ${duration((e.until ?? now) - e.at)}, ${e.kind}`}>${(e.until ?? now) - e.at > range / 12 && keyText(e.client || e.address)}</i>`)}</div>
    <span>Waited</span><div class="lane waits" style=${{ height: `${Math.max(1, waits.count) * 10}px` }}>${waits.placed.map(({ entry: e, lane }) => html`<i key=${e.id} class=${`${e.until || e.kind === 'held' ? '' : e.kind} ${e === chosen ? 'chosen' : ''}`}
      style=${{ ...across(e.at - e.waited, e.at), top: `${lane * 10}px` }} onClick=${() => onChoose(e)} title=${`${whoText(e)}: waited ${duration(e.waited)}${e.holder ? ` for ${e.holder.cooling ? 'the cooldown' : whoText(e.holder)}` : ''}`}></i>`)}</div>
    <${Minutes} name="Longest wait" of=${of.minutes} range=${range} value=${(/** @type {Minute} */ m) => m.max_wait_ms} text=${duration}/>
    <${Minutes} name="Grants" of=${of.minutes} range=${range} value=${(/** @type {Minute} */ m) => m.granted} text=${(/** @type {number} */ n) => `${count(n)} a minute`}/>
    <div class="over">${gaps(of).map((g) => html`<i class="unknown" style=${across(now - g.from, now - g.to)} title="Not known"></i>`)}
      ${list.filter((e) => e.kind === 'leader').map((e) => html`<i class="leader" style=${{ left: x(e.at) }} title=${`New leader at ${clock(new Date(e.at))}: ${e.text}`}></i>`)}</div>
    <div class="axis">${ticks(from + range / 30, now - range / 30, 6).map((at) => html`<span style=${{ left: x(at) }}>${clock(new Date(at)).slice(0, 5)}</span>`)}</div>
  </div>`;
}

/** Values per minute as bars, with the highest value as text. @param {{name: string, of: Minute[], range: number, value: (m: Minute) => number, text: (n: number) => string}} props */
function Minutes({ name, of, range, value, text }) {
  const most = Math.max(0, ...of.map(value));
  if (most === 0) return null;
  return html`<span>${name}</span><div class="lane"><${Bars} ...${{ of, range, most, value }}/><b>up to ${text(most)}</b></div>`;
}

/** @param {{of: Minute[], range: number, most: number, value: (m: Minute) => number}} props */
function Bars({ of, range, most, value }) {
  return html`<svg viewBox="0 0 ${range} ${most}" preserveAspectRatio="none"><path d=${of.map((m) => `M${range - m.ago_ms} ${most}v${-value(m)}h60000V${most}`).join('')}/></svg>`;
}
