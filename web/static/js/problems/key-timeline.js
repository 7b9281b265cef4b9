// The picture of one key's locks on a problem's page. It has no live events, because a page can follow only one key.
import { useMemo } from '../../vendor/hooks.mjs';
import { html, Key } from '../ui.js';
import { LanesCard } from '../lanes/card.js';
import { serverTime } from '../lanes/record.js';
import { Recording } from '../lanes/recording.js';
import { useApi } from '../parts/data.js';
import { usePaged } from '../parts/paged.js';
import { rangeParams } from '../parts/range.js';

/** How often the key is requested while the range reaches the present, in ms. */
const interval = 3000;

/** @param {{of: string, range: import('../parts/range.js').Range, sharesAxis: boolean}} props */
export function KeyTimeline({ of: key, range, sharesAxis }) {
  const every = range.since || range.to > serverTime() ? interval : 0;
  const state = useApi('/key', { key }, every).data;
  const paged = usePaged('/timeline', { key, group: '1', ...rangeParams(range) }, every);
  const recording = useMemo(() => new Recording(key), [key]);
  useMemo(() => state && recording.addState(state, state.now_ms ?? serverTime()), [state]);
  const title = html`Locks of <${Key} of=${key} whole link=${false} />`;
  return html`<${LanesCard} title=${title} recording=${recording} state=${state} timeline=${{ range, paged }}
    startsFitted=${!sharesAxis} />`;
}
