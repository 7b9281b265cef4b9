// The sentences below a key's picture about its longest hold: the renewals, and the holder's other locks.
import { useMemo } from '../../vendor/hooks.mjs';
import { html, Name } from '../ui.js';
import { programOf, times } from '../format.js';
import { evidenceLink } from '../state.js';
import { useApi } from '../parts/data.js';
import { meanwhileText } from './meanwhile.js';

/** @typedef {import('./recording.js').Turn} Turn */

/** Shorter holds aren't described, in ms. */
const leastHold = 5000;

/** How many of the holder's events are requested, and how often while the hold lasts, in ms. */
const limit = 500;
const interval = 10000;

/** @param {Turn} turn */
const lengthOf = (turn) => turn.until - turn.decided;

/** @param {{lanes: import('./layout.js').Lane[], state: Api.Key}} props */
export function LongestHold({ lanes, state }) {
  const hold = useMemo(() => {
    const long = lanes.flatMap((lane) => lane.turns).filter((turn) => turn.token && lengthOf(turn) >= leastHold);
    return long.sort((a, b) => lengthOf(b) - lengthOf(a)).at(0);
  }, [lanes]);
  if (!hold) return null;
  const current = state.holders.find(({ token }) => token === hold.token);
  return html`<${Sentences} key=${hold.token} hold=${hold} current=${current} />`;
}

/** @param {{hold: Turn, current?: Api.Row}} props current: its grant, unless it has ended */
function Sentences({ hold, current }) {
  const name = programOf(hold.client);
  const from = useMemo(() => Math.floor(hold.decided), []); // each poll of a current grant can shift it slightly
  const to = current ? undefined : Math.ceil(hold.until);
  const { data } = useApi('/timeline', name ? { client: name, from, to, limit } : null, current ? interval : 0);
  const meanwhile = useMemo(() => meanwhileText(hold, data?.events ?? []), [data]);
  const renewals = hold.reserved ? 0 : ((current ?? hold.end)?.renewals ?? 0);
  if (renewals === 0 && !meanwhile) return null;

  const ending = hold.end?.kind === 'expired' && ' before its lease expired';
  const link = html`<a href=${evidenceLink('/client', { name }, from, hold.until)}>Show its holds</a>`;
  return html`<p class="longest-hold">
    <b>Longest hold:</b> <${Name} of=${hold.client || hold.address} whole />${' '}
    ${renewals > 0 ? `renewed this lock ${times(renewals)}` : 'held this lock'}${ending}. ${meanwhile} ${meanwhile && link}
  </p>`;
}
