// The waiting that a client has caused, apart from its own.
import { html } from './ui.js';
import { hostOf, programOf } from './format.js';
import { longWait } from './history/entry.js';
import { usePaged } from './parts/paged.js';
import { rangeParams } from './parts/range.js';
import { TimelineChart } from './timeline.js';

/** How often the client's own waits are requested, in ms. */
const interval = 5000;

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
  const hasCaused = timeline.events.some(isCaused);
  const hasWaited = single.events.some((event) => event.waited_ms >= longWait && !event.standby);
  if (!hasCaused && !hasWaited) return null;

  const culprit = html`<${TimelineChart} of=${timeline} only=${isCaused} title="Others waited for this client" />`;
  const victim = html`<${TimelineChart} of=${single} title="This client waited" />`;
  return html`<section class="card flush client-waits">
    ${hasCaused && html`<div class="caused">${culprit}</div>`}${hasWaited && html`<div class="own">${victim}</div>`}
    ${paged.next && html`<p class="unknown">This covers only the client’s latest requests in the time range.</p>`}
  </section>`;
}
