// Requests to the API, with the types of admin/api/openapi.yaml.
import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { get, pathOf, Problem } from '../api.js';
import { feed, feedLostAt, isNodeLost, refusedRequests, serverProblem, stale } from '../state.js';
import { html, Loading, Trouble } from '../ui.js';

/** @typedef {import('../api.js').Query} Query */

/**
 * The state of a polled request.
 * @template Data
 * @typedef {object} Polled
 * @property {Data | null} data null until the first response, and while the server denies access or knows no such item
 * @property {number} at when the response arrived, by performance.now()
 * @property {Problem | null} problem
 * @property {() => void} reload
 */

/** The shortest interval between two requests for the same data, in ms. */
const leastPause = 250;

/**
 * Polls a route while the page is visible.
 * @template {keyof Api.Routes} Route
 * @param {Route} route
 * @param {Query | null} query null sends no request
 * @param {number} every milliseconds; 0 stops after the first response
 * @param {string} [again] a change triggers a request
 * @returns {Polled<Api.Routes[Route]>}
 */
export function useApi(route, query, every, again) {
  const path = query ? pathOf(route, query) : '';
  const [state, setState] = useState({
    data: /** @type {Api.Routes[Route] | null} */ (null),
    at: 0,
    problem: /** @type {Problem | null} */ (null),
    path,
  });
  const run = useRef(/** @type {() => void} */ (() => {}));
  useEffect(() => {
    run.current = () => {};
    if (!query) return;
    let ended = false;
    let timer = 0;
    let asking = false;
    let begun = -leastPause;
    let due = Infinity; // time of the next request
    let missed = false; // a request was triggered during another one
    /** @param {number} pause */
    const askIn = (pause) => {
      const at = performance.now() + pause;
      if (at >= due) return;
      clearTimeout(timer);
      due = at;
      timer = setTimeout(ask, pause);
    };
    const soon = () => {
      if (asking) missed = true;
      else askIn(Math.max(0, begun + leastPause - performance.now()));
    };
    const ask = async () => {
      asking = true;
      due = Infinity;
      missed = false;
      let status = 200;
      begun = performance.now();
      const isHidden = document.hidden;
      try {
        if (!isHidden) {
          const data = await get(route, query);
          if (!ended) setState({ data, at: performance.now(), problem: null, path });
        }
      } catch (err) {
        if (!(err instanceof Problem)) throw err;
        status = err.status;
        const isGone = status === 403 || status === 404; // after other errors, the last response may still be true
        if (!ended) setState((s) => ({ ...s, data: s.path === path && !isGone ? s.data : null, problem: err, path }));
      } finally {
        asking = false;
      }
      if (ended || status === 403) return; // access is denied: don't retry
      if (missed) soon();
      else if (every || status !== 200 || isHidden) askIn(every || 2000);
    };
    run.current = soon;
    ask();
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, [path, every]);
  useEffect(() => {
    if (again !== undefined) run.current();
  }, [again]);
  const current = state.path === path ? state : { data: null, at: 0, problem: null };
  // Many parts of a page are simply left out without their data, so a banner says that something is missing.
  const isRefused = Boolean(current.problem?.isBusy);
  useEffect(() => {
    if (!isRefused) return;
    refusedRequests.value++;
    return () => {
      refusedRequests.value--;
    };
  }, [isRefused]);
  return { data: current.data, at: current.at, problem: current.problem, reload: () => run.current() };
}

/**
 * Shows a response, its error, or that it is loading.
 * @template Data
 * @param {Polled<Data>} polled
 * @param {(data: Data) => Content} show
 */
export function answered(polled, show) {
  return html`<${Answer} of=${polled}>${show}</${Answer}>`;
}

/**
 * @template Data
 * @param {{of: Polled<Data>, children: (data: Data) => Content}} props
 */
function Answer({ of: { data, at, problem }, children: show }) {
  // The header shows connection problems. Show other errors here.
  const isConnectionLost = Boolean(data) && (problem?.status === 0 || stale.value);
  const trouble = problem && !isConnectionLost && !serverProblem.value ? html`<${Trouble} of=${problem} />` : null;
  if (!data) return trouble ?? html`<${Loading} />`;
  const isLive = stale.value && at > feedLostAt.value && !problem && !isNodeLost.value; // it doesn't need the feed
  return html`${trouble}<div class="data ${isLive ? 'still-live' : ''}">${show(data)}</div>`;
}

/** Returns when a response arrived, by Date.now(). @param {number} at by performance.now() */
export function arrival(at) {
  return Date.now() - (performance.now() - at);
}

/** Ends the previous page's subscription to the feed. For pages without live rows or events. */
export function useNoFeed() {
  useEffect(() => feed.subscribe({ query: null, events: false, event_key: '' }), []);
}
