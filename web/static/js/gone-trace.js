// Leads from a trace that the server no longer has to its hold, which the journal keeps for much longer.
import { useEffect, useState } from '../vendor/hooks.mjs';
import { html, Loading, Trouble } from './ui.js';
import { get, Problem } from './api.js';
import { currentPage, evidenceLink } from './state.js';
import { incidentOf } from './history/entry.js';

/** Returns the end of a hold, or its grant if it has no end. @param {string} token */
async function findHold(token) {
  for (const kind of ['released', 'expired', 'forced', 'granted']) {
    const { events } = await get('/timeline', { id: `${kind}-${token}` });
    if (events.length > 0) return events[0];
  }
  return undefined;
}

/** Returns the link to what is left of a trace, or ''. @param {Record<string, string>} link the parameters from traceLink */
async function findSubstitute({ id: trace, key, token, time }) {
  const known = key ? { key, token } : (await get('/search', { q: trace })).traces?.[0];
  if (!known) return '';
  const hold = known.token ? await findHold(known.token) : undefined;
  if (hold) return evidenceLink('/key', { key: hold.key, id: hold.id, trace }, ...incidentOf(hold));

  const at = Number(time) || (await get('/activity', { q: trace, since: '30d' })).entries[0]?.at_ms;
  return at ? evidenceLink('/key', { key: known.key, trace }, at) : '';
}

/** @param {{problem: Problem}} props problem: shown if nothing is left */
export function GoneTrace({ problem }) {
  const [failure, fail] = useState(/** @type {Problem | null} */ (null));
  useEffect(() => {
    const page = location.hash;
    /** @param {string} link */
    const follow = (link) => {
      if (location.hash !== page) return; // the user has moved on
      if (link) location.replace(link);
      else fail(problem);
    };
    findSubstitute(Object.fromEntries(currentPage().query)).then(follow, (err) => {
      if (!(err instanceof Problem)) throw err;
      fail(err.isBusy ? err : problem);
    });
  }, []);
  return failure ? html`<${Trouble} of=${failure} />` : html`<${Loading} />`;
}
