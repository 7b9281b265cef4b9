// What each node did around the time of a problem.
import { html } from '../ui.js';
import { period, time } from '../contention/text.js';
import { across, Marks } from '../parts/marks.js';

const stateNames = { leader: 'leader', down: 'down', stalled: 'stood still' };

/** @param {{of: NonNullable<Api.ProblemPage['nodes']>}} props */
export function NodesThen({ of: { from, to, lanes } }) {
  const rows = lanes.map(({ node, states }) => {
    const bars = states.map((each) => {
      const name = stateNames[each.state];
      const label = `${name} from ${period(each)}`;
      const style = across({ from, to }, each.from, each.to);
      return html`<i class=${each.state} role="img" aria-label=${label} title=${label} style=${style}>${name}</i>`;
    });
    return html`<b>${node || 'Server'}</b><div class="lane">${bars}</div>`;
  });
  return html`<section class="card nodes-then">
    <header><h2>The nodes at that time</h2></header>
    <div class="lanes-of-nodes">${rows}<div class="marks"><${Marks} from=${from} to=${to} /></div></div>
    <div class="times muted detail">${[from, (from + to) / 2, to].map((at) => html`<span>${time(at)}</span>`)}</div>
  </section>`;
}
