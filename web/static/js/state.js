// The state that all pages share: session, feed, node and current page.
import { signal, computed } from '../vendor/signals.mjs';
import { Feed, protocol } from './feed.js';
import { get, probeFeed, Problem } from './api.js';
import { isLag, withoutBriefLag } from './members.js';
import { chosenRange, incidentParams, rangeNames } from './parts/range.js';
import { secretProtocol } from './signin/secret.js';

/** @typedef {{user: string, role: string, manages?: string[], identity?: string, via: string, expires_in_ms: number}} Session */

/** @type {import('../vendor/signals.mjs').Signal<Session | null | undefined>} undefined until the first response */
export const session = signal(/** @type {Session | null | undefined} */ (undefined));
export const feedState = signal('connecting');
/** The node that serves this console. In a cluster, most data comes from the leader instead. */
export const thisNode = signal(/** @type {Api.Node | null} */ (null));
/** Whether that node has stopped responding. The feed also ends if only the leader fails. */
export const isNodeLost = signal(false);
/** When the feed was last lost, by performance.now(). */
export const feedLostAt = signal(0);
/** The last response of GET /overview and its time. It comes from the leader, or from this node if there is none. */
export const overview = signal(/** @type {{data: Api.Overview, at: number} | null} */ (null));
/** Why there is no true view of the locks, or ''. */
export const outage = computed(() => overview.value?.data.node.outage ?? '');
/** When the feed last sent data. */
export const lastUpdate = signal(/** @type {Date | null} */ (null));
/** Increases when the feed's rows change. */
export const rows = signal(0);
/** Increases twice a second, to update countdowns. */
export const tick = signal(0);
/** @type {import('../vendor/signals.mjs').Signal<string>} */
export const route = signal(addressedRoute());
export const notice = signal(/** @type {{text: string, bad: boolean} | null} */ (null));
/** Why the server can't provide data. */
export const serverProblem = signal(/** @type {Problem | null} */ (null));
/** How many of the page's requests a busy server has refused at their last attempt. */
export const refusedRequests = signal(0);

/** @type {Set<(event: Api.Event) => void>} */
export const eventListeners = new Set();
/** @type {Set<(n: number, times: import('./feed.js').DropTimes) => void>} */
export const droppedListeners = new Set();

const roles = ['none', 'metrics', 'viewer', 'operator', 'admin'];

/** @param {string} role */
export function hasRole(role) {
  return roles.indexOf(session.value?.role ?? 'none') >= roles.indexOf(role);
}

export const stale = computed(() => feedState.value === 'lost' || feedState.value === 'stopped');

/** How often in a row the feed has failed although the server answered. An election can cause two. */
let feedFailures = 0;

export const feed = new Feed(
  {
    open: () => {
      const at = new URL('api/v1/feed', location.href);
      at.protocol = at.protocol === 'https:' ? 'wss:' : 'ws:';
      return new WebSocket(at, [protocol, secretProtocol()]);
    },
    now: () => performance.now(),
    random: () => Math.random(),
    after: (ms, f) => setTimeout(f, ms),
    cancel: (timer) => clearTimeout(timer),
  },
  {
    changed: () => {
      const opened = feed.state === 'open' && feedState.value !== 'open';
      if (feed.state === 'lost' && feedState.value !== 'lost') feedLostAt.value = performance.now();
      feedState.value = feed.state;
      if (!opened) return;
      feedFailures = 0;
      serverProblem.value = null;
      refreshHealth(); // the leader may have changed
    },
    rows: () => {
      rows.value++;
    },
    event: (event) => eventListeners.forEach((f) => f(event)),
    dropped: (n, times) => droppedListeners.forEach((f) => f(n, times)),
    stats: () => {
      lastUpdate.value = new Date();
    },
    ended: async () => {
      // A closed socket gives no reason. The session may have expired, or the cluster lost its leader.
      try {
        const s = await get('/session');
        session.value = s;
        await get('/admission');
        const problem = ++feedFailures > 2 ? await probeFeed() : null;
        serverProblem.value = feed.state === 'open' ? null : problem;
      } catch (err) {
        feedFailures = 0;
        if (!(err instanceof Problem)) throw err;
        if (err.status === 401) {
          forgetSession();
          return;
        }
        if (err.status) serverProblem.value = err;
        refreshHealth();
      }
    },
  },
);

setInterval(() => {
  if (!document.hidden) tick.value++;
}, 500);

/** The current time on the server's clock, in ms. */
export function serverNow() {
  return performance.now() - feed.offset;
}

/** How often the console polls the server's health, in ms. */
const healthInterval = 2000;

/** How old the overview may be, in ms. A hidden tab doesn't poll, and a request can hang. */
const healthLife = 3 * healthInterval;

const healthFailed = signal(false);

/** Whether the overview still shows the present. */
export function isOverviewCurrent() {
  tick.value;
  const age = performance.now() - (overview.value?.at ?? -Infinity);
  return age < healthLife && !healthFailed.value;
}

/** How long the console's node may take to describe itself before it counts as lost, in ms. */
const nodeTimeout = 5000;

async function refreshNode() {
  const timer = setTimeout(() => (isNodeLost.value = true), nodeTimeout);
  try {
    thisNode.value = await get('/node');
    isNodeLost.value = false;
  } catch (err) {
    isNodeLost.value = err instanceof Problem && err.status === 0;
    throw err;
  } finally {
    clearTimeout(timer);
  }
}

/** When all nodes were last seen with the same revision, by performance.now(). */
let agreedAt = -Infinity;

export async function refreshHealth() {
  if (!session.value) return;
  try {
    await refreshNode();
    const data = await get('/overview');
    if (!data.health.warnings?.some(isLag)) agreedAt = performance.now();
    data.health = withoutBriefLag(data.health, performance.now() - agreedAt);
    const resumed = outage.value && !data.node.outage;
    overview.value = { data, at: performance.now() };
    healthFailed.value = false;
    if (resumed && feed.state !== 'open' && session.value) feed.start(); // its next attempt can be 15 s away
  } catch (err) {
    healthFailed.value = true;
    // The page shows a lost connection. Behind a load balancer, a request can notice the session's end before the feed does.
    if (err instanceof Problem && err.status === 401) forgetSession();
  }
}
setInterval(() => {
  if (!document.hidden) refreshHealth();
}, healthInterval);

export function forgetSession() {
  feed.stop();
  session.value = null;
}

export async function loadSession() {
  try {
    overview.value = null; // it has the namespaces of the previous user
    session.value = await get('/session');
    refreshHealth();
    feed.start();
  } catch (err) {
    if (!(err instanceof Problem)) throw err;
    if (err.status === 401 || err.status === 403) session.value = null;
    else setTimeout(loadSession, 2000);
  }
}

/** @param {string} text @param {boolean} [bad] */
export function notify(text, bad = false) {
  const said = { text, bad };
  notice.value = said;
  setTimeout(() => {
    if (notice.value === said) notice.value = null;
  }, 6000);
}

/** Returns the route in the address bar. After a navigation, `route` lags behind it until the hashchange event. */
function addressedRoute() {
  return location.hash.slice(1) || '/';
}

let moved = false; // whether the user has changed the page in this tab
addEventListener('hashchange', () => {
  moved = true;
  route.value = addressedRoute();
});

/** Goes back in the history, or to a page of the console if the user came from outside. @param {string} otherwise */
export function back(otherwise) {
  if (moved) history.back();
  else location.hash = href(otherwise);
}

/** Returns the path and the query of the current page. */
export function currentPage() {
  const [path, query] = route.value.split('?');
  return { path, query: new URLSearchParams(query ?? '') };
}

/**
 * Returns the link to a page. Empty parameters are omitted. A link that names no time keeps the range that the user chose.
 * @param {string} path @param {Record<string, string>} [query]
 */
export function href(path, query = {}) {
  if (rangeNames.some((name) => name in query)) return address(path, query);
  const current = currentPage().query;
  return address(path, { ...query, ...chosenRange(current), incident: current.get('incident') ?? '' });
}

/**
 * Returns the link that opens a page at the time of an incident, and shades that time in its charts.
 * @param {string} path @param {Record<string, string>} query @param {number} from Unix milliseconds @param {number} [to]
 */
export function evidenceLink(path, query, from, to = from) {
  return address(path, { ...query, ...incidentParams(path, from, to) });
}

/**
 * Returns the link to a trace. What it says about the request lets the page show the hold once the trace is gone.
 * @param {string} id @param {{span?: string, key?: string, token?: string, at?: number}} request at: Unix milliseconds
 */
export function traceLink(id, { span = '', key = '', token = '', at }) {
  return href('/trace', { id, span, key, token, time: at ? String(Math.round(at)) : '' });
}

/** @param {string} path @param {Record<string, string>} query */
function address(path, query) {
  const text = new URLSearchParams(Object.entries(query).filter(([, v]) => v !== '')).toString();
  return `#${path}${text ? `?${text}` : ''}`;
}

/**
 * Changes the page's parameters without a new entry in the history.
 * @param {string} path @param {Record<string, string>} query
 */
export function replaceParams(path, query) {
  history.replaceState(null, '', address(path, query));
  route.value = addressedRoute();
}

/** Changes some parameters of the current page. An empty one is removed. @param {Record<string, string>} changes */
export function changeParams(changes) {
  const isLeaving = route.value !== addressedRoute();
  if (isLeaving) return;
  const { path, query } = currentPage();
  replaceParams(path, { ...Object.fromEntries(query), ...changes });
}
