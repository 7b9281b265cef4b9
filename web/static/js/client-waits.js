// The waiting that a client has caused, apart from its own.
import { html, Key } from './ui.js';
import { counted } from './contention/text.js';
import { duration, hostOf, keyText, programOf } from './format.js';
import { longWait } from './history/words.js';
import { usePaged } from './parts/paged.js';
import { rangeParams } from './parts/range.js';
import { TimelineChart } from './timeline.js';

/** How often the client's own waits are requested, in ms. */
const interval = 5000;

/** @param {Api.PastEvent[]} events @returns {Api.PastEvent | undefined} */
const longestOf = (events) => events.toSorted((a, b) => b.waited_ms - a.waited_ms)[0];

/**
 * A timeline's pile-ups have the waits of all their clients, so the client's own come from a timeline without pile-ups.
 * @param {{of: import('./timeline.js').Loaded, name: string}} props
 */
export function ClientWaits({ of: timeline, name }) {
  const paged = usePaged(
    '/timeline',
    { client: name, ...rangeParams(timeline.range) },
    timeline.isCurrent ? interval : 0,
  );
  const single = { ...timeline, paged, events: paged.pages.flatMap((page) => page.events) };
  const names = new Set([name, ...single.events.map((event) => event.client).filter(Boolean)]);
  const isCaused = (/** @type {Api.PastEvent} */ { pile_up: pileUp, client, address }) =>
    Boolean(pileUp) && [client, programOf(client), hostOf(address)].some((holder) => names.has(holder));
  const caused = timeline.events.filter(isCaused);
  const worstCaused = longestOf(caused);
  const worstOwn = longestOf(single.events.filter((event) => event.waited_ms >= longWait && !event.standby));
  if (!worstCaused && !worstOwn) return null;

  const waits = caused.reduce((sum, event) => sum + (event.pile_up?.waiters ?? 0), 0);
  const requests = counted(waits, 'request');
  const because = worstOwn?.cause && `, because ${keyText(worstOwn.cause.text)}`;
  const worst = (/** @type {Api.PastEvent} */ event) =>
    html`up to ${duration(event.waited_ms)} for <${Key} of=${event.key} whole />`;
  const culprit =
    worstCaused &&
    html`<div class="caused">
      <p class="conclusion"><b>This client made others wait</b> ${worst(worstCaused)}, in at least ${requests}.</p>
      <${TimelineChart} of=${timeline} only=${isCaused} title="Waits behind this client" />
    </div>`;
  const victim =
    worstOwn &&
    html`<div class="own">
      <p class="conclusion"><b>This client waited</b> ${worst(worstOwn)}${because}.</p>
      <${TimelineChart} of=${single} title="Its own waits" />
    </div>`;
  const isMostlyVictim = (worstOwn?.waited_ms ?? 0) > (worstCaused?.waited_ms ?? 0);
  return html`<section class="card flush client-waits">
    ${isMostlyVictim ? [victim, culprit] : [culprit, victim]}
    ${paged.next && html`<p class="unknown">This covers only the client’s latest requests in the time range.</p>`}
  </section>`;
}
