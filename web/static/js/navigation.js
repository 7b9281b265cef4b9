// The console's pages, in the sections of the main navigation.
import { useState } from '../vendor/hooks.mjs';
import { html } from './ui.js';
import { changeParams, currentPage, href, notify, replaceParams, route } from './state.js';
import { chosenRange, incidentParams, parseIncident, rangeNames } from './parts/range.js';
import { parseLinked } from './parts/range-input.js';
import './place.js';
import { ClientPage } from './pages/client.js';
import { Clients } from './pages/clients.js';
import { Cluster } from './pages/cluster.js';
import { Deploy } from './pages/deploy.js';
import { History } from './pages/history.js';
import { JobPage } from './pages/job.js';
import { Jobs } from './pages/jobs.js';
import { KeyPage } from './pages/key.js';
import { Keys } from './pages/keys.js';
import { Overview } from './pages/overview.js';
import { ProblemPage } from './pages/problem.js';
import { Requests } from './pages/requests.js';
import { RunPage } from './pages/run.js';
import { Settings } from './pages/settings.js';
import { TracePage } from './pages/trace.js';
import { Traces } from './pages/traces.js';

/**
 * @typedef {object} Page
 * @property {string} path
 * @property {(props: {}) => Content} show
 * @property {string[]} [subject] on the page of one item: the parameters that name the item
 * @property {boolean} [filtered] it can show only the user's namespaces
 * @property {boolean} [searched] the search box can filter it, with the parameter q
 * @property {boolean} [inOutage] it works without a serving node. Other pages show the outage instead
 */

/** @typedef {{name: string, icon: string, pages: Page[]}} Section its link opens the first page */

/** @type {Section[]} */
export const sections = [
  {
    name: 'Overview',
    icon: 'M2 9l6-6 6 6M4 8v6h8V8',
    pages: [
      { path: '/', show: Overview, filtered: true, inOutage: true },
      { path: '/problem', show: ProblemPage, subject: ['id'], inOutage: true },
    ],
  },
  {
    name: 'Requests',
    icon: 'M2 3h12M2 8h7M2 13h3',
    pages: [{ path: '/requests', show: Requests, searched: true, filtered: true }],
  },
  {
    name: 'Keys',
    icon: 'M2 3h12M2 8h12M2 13h12',
    pages: [
      { path: '/keys', show: Keys, searched: true, filtered: true },
      { path: '/key', show: KeyPage, subject: ['key'] },
    ],
  },
  {
    name: 'Jobs',
    icon: 'M2 3h12v11H2zM5 1v3M11 1v3M5.5 9l2 2 3-4',
    pages: [
      { path: '/jobs', show: Jobs, searched: true, filtered: true },
      { path: '/job', show: JobPage, subject: ['key'] },
      { path: '/run', show: RunPage, subject: ['key', 'token'] },
    ],
  },
  {
    name: 'Clients',
    icon: 'M5 2v4M11 2v4M3 6h10v2a5 5 0 01-10 0zM8 13v2',
    pages: [
      { path: '/clients', show: Clients, searched: true, inOutage: true },
      { path: '/client', show: ClientPage, subject: ['name'] },
    ],
  },
  {
    name: 'History',
    icon: 'M8 4.5V8l2.5 1.5M1.5 8a6.5 6.5 0 1013 0 6.5 6.5 0 00-13 0',
    pages: [{ path: '/history', show: History, searched: true, filtered: true, inOutage: true }],
  },
  {
    name: 'Traces',
    icon: 'M2 3h7M5 8h6M9 13h5',
    pages: [
      { path: '/traces', show: Traces, searched: true, filtered: true },
      { path: '/trace', show: TracePage, subject: ['id', 'span'], inOutage: true },
    ],
  },
  {
    name: 'Cluster',
    icon: 'M8 2v4M8 6l-5 6M8 6l5 6M6 2h4M1 12h4M11 12h4',
    pages: [{ path: '/cluster', show: Cluster, inOutage: true }],
  },
  {
    name: 'Settings',
    icon: 'M2 4.5h6M12 4.5h2M8 4.5a2 2 0 104 0 2 2 0 00-4 0M2 11.5h2M8 11.5h6M4 11.5a2 2 0 104 0 2 2 0 00-4 0',
    pages: [{ path: '/settings', show: Settings, inOutage: true }],
  },
  {
    name: 'Deploy',
    icon: 'M8 1.5l6 3v7l-6 3-6-3v-7zM2 4.5l6 3 6-3M8 7.5v7',
    pages: [{ path: '/deploy', show: Deploy, inOutage: true }],
  },
];

/** @typedef {Record<string, string>} Params */

/**
 * The addresses of former pages, which bookmarks and old notifications still have. Each function gets the parameters of the
 * old link, and returns the path and the parameters that show the same now, or null if the link is still valid.
 * @type {Map<string, (params: Params) => [string, Params] | null>}
 */
const formerPages = new Map();
formerPages.set('/contention', (params) => ['/requests', params]);
formerPages.set('/key', ({ last, ...params }) =>
  last ? ['/key', { since: last.replace('10s', '1m'), ...params }] : null,
);
formerPages.set('/keys', ({ match, q = '', ...params }) =>
  match === 'prefix' ? ['/keys', { ...params, q: `${q}*` }] : null,
);
formerPages.set('/connections', (params) => ['/clients', { ...params, show: 'connections' }]);
formerPages.set('/namespaces', (params) => ['/clients', { ...params, show: 'namespaces' }]);
formerPages.set('/admission', (params) => ['/cluster', { ...params, show: 'limits' }]);
formerPages.set('/audit', (params) => ['/history', { since: '30d', ...params, kind: 'action' }]);
formerPages.set('/live', ({ kind = '', ...params }) => ['/history', { ...params, kind: 'live', result: kind }]);
formerPages.set('/traces', ({ outcome, ...params }) => {
  if (params.id) return ['/trace', params];
  return outcome ? ['/traces', { ...params, result: outcome }] : null;
});
formerPages.set('/history', ({ kind, key = '', prefix = '', q = '', slowest = '', result = '', live = '' }) =>
  kind === 'trace' ? ['/traces', { key, prefix, q, slowest, result, live }] : null,
);

/** Replaces a former address before any page sees it. The browser's history keeps only the new one. */
function followOldLink() {
  const { path, query } = currentPage();
  const successor = formerPages.get(path)?.(Object.fromEntries(query));
  if (successor) replaceParams(...successor);
}
route.subscribe(followOldLink);

/** Moves the range of a link such as /?from=…&to=…#/history behind the #, where the pages look for it. */
function adoptOuterRange() {
  const address = new URL(location.href);
  const outer = [...address.searchParams].filter(([name]) => rangeNames.includes(name));
  if (outer.length === 0) return;
  outer.forEach(([name]) => address.searchParams.delete(name));
  history.replaceState(null, '', address);
  const hasOwnRange = rangeNames.some((name) => currentPage().query.has(name));
  if (!hasOwnRange) changeParams(Object.fromEntries(outer));
}
adoptOuterRange();

/** Rewrites the times of a handwritten link in the console's own form, or says why it can't. */
function readLinkedRange() {
  const { params, reason } = parseLinked(currentPage().query, Date.now());
  if (reason) notify(`The link’s time range was ignored. ${reason}`, true);
  if (params || reason) changeParams({ since: '', from: '', to: '', at: '', ...params });
}
route.subscribe(readLinkedRange);

/** Gives a link that names only an incident the range around it. */
function frameIncident() {
  const { path, query } = currentPage();
  const incident = parseIncident(query);
  const hasRange = Object.keys(chosenRange(query)).length > 0;
  if (incident && !hasRange) changeParams(incidentParams(path, incident.from, incident.to));
}
route.subscribe(frameIncident);

/** How many sections the navigation of a phone always shows. The others are below "More". */
const phoneSections = 4;

/** Returns the current page and its section. Both are undefined for an unknown address. */
export function currentPlace() {
  const { path } = currentPage();
  const section = sections.find(({ pages }) => pages.some((page) => page.path === path));
  return { section, page: section?.pages.find((page) => page.path === path) };
}

/** @param {{path: string}} props */
function Icon({ path }) {
  return html`<svg viewBox="0 0 16 16" fill="none" stroke="currentColor" stroke-width="1.5" stroke-linecap="round"
    stroke-linejoin="round" aria-hidden="true"><path d=${path} /></svg>`;
}

const bookIcon =
  'M8 4v10M8 4C6.5 2.7 4 2.4 1.5 2.8v10C4 12.4 6.5 12.7 8 14c1.5-1.3 4-1.6 6.5-1.2v-10C12 2.4 9.5 2.7 8 4';

/** The main navigation. @param {{children: Content}} props children: shown at its end */
export function Rail({ children }) {
  const [open, setOpen] = useState(false);
  const current = currentPlace().section;
  const further = sections.slice(phoneSections);
  const links = sections.map(
    (section) => html`<a class="page ${further.includes(section) ? 'further' : ''}" href=${href(section.pages[0].path)}
      aria-current=${section === current ? 'page' : undefined} onClick=${() => setOpen(false)}>
      <${Icon} path=${section.icon} />${section.name}
    </a>`,
  );
  const currentIsFurther = further.some((section) => section === current);
  return html`<nav class="rail ${open ? 'open' : ''}" aria-label="Pages">
    <a class="brand" href="#/"><img src="icon.svg" alt="" />Ticketing</a>
    ${links}
    <a class="page further" href="manual/"><${Icon} path=${bookIcon} />Manual</a>
    <button type="button" class="menu ${currentIsFurther ? 'current' : ''}" aria-expanded=${open} onClick=${() => setOpen(!open)}>
      <${Icon} path=${open ? 'M3 6l5 5 5-5' : 'M3 10l5-5 5 5'} />${open ? 'Less' : 'More'}
    </button>
    <div class="rest">${children}</div>
  </nav>`;
}
