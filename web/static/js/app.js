// The console: navigation, status bar and the current page.
import { render } from '../vendor/preact.mjs';
import { useEffect, useState } from '../vendor/hooks.mjs';
import '../vendor/signals.mjs';
import { html, Badge, Title } from './ui.js';
import { Dialog } from './dialog.js';
import { clock, count, duration } from './format.js';
import { Notices, Outage } from './health.js';
import { session, feed, feedState, lastUpdate, thisNode, overview, outage, stale, serverProblem, notice, currentPage, href, loadSession } from './state.js';
import { signOut } from './api.js';
import { onHelp } from './keyboard.js';
import { Overview } from './pages/overview.js';
import { Jobs } from './pages/jobs.js';
import { JobPage } from './pages/job.js';
import { Keys } from './pages/keys.js';
import { KeyPage } from './pages/key.js';
import { Live } from './pages/live.js';
import { Admission } from './pages/admission.js';
import { Namespaces } from './pages/namespaces.js';
import { Connections } from './pages/connections.js';
import { ClientPage } from './pages/client.js';
import { Cluster } from './pages/cluster.js';
import { Traces } from './pages/traces.js';
import { Audit } from './pages/audit.js';
import { Deploy } from './pages/deploy.js';
import { SignIn } from './pages/signin.js';

const pages = [
  { path: '/', name: 'Overview', page: Overview, icon: 'M2 9l6-6 6 6M4 8v6h8V8' },
  { path: '/jobs', name: 'Jobs', page: Jobs, icon: 'M2 3h12v11H2zM5 1v3M11 1v3M5.5 9l2 2 3-4' },
  { path: '/keys', name: 'Keys', page: Keys, icon: 'M2 3h12M2 8h12M2 13h12' },
  { path: '/live', name: 'Live', page: Live, icon: 'M1 8h3l2-5 4 10 2-5h3' },
  { path: '/namespaces', name: 'Namespaces', page: Namespaces, icon: 'M2 2h12v12H2zM7 2v12M7 8h7' },
  { path: '/admission', name: 'Admission', page: Admission, icon: 'M3 14V4a2 2 0 012-2h6a2 2 0 012 2v10M1 14h14M10 8v1' },
  { path: '/connections', name: 'Connections', page: Connections, icon: 'M5 2v4M11 2v4M3 6h10v2a5 5 0 01-10 0zM8 13v2' },
  { path: '/cluster', name: 'Cluster', page: Cluster, icon: 'M8 2v4M8 6l-5 6M8 6l5 6M6 2h4M1 12h4M11 12h4' },
  { path: '/traces', name: 'Traces', page: Traces, icon: 'M1 3h8M4 8h8M9 13h6' },
  { path: '/audit', name: 'Audit', page: Audit, icon: 'M3 1h7l3 3v11H3zM6 7h5M6 10h5' },
  { path: '/deploy', name: 'Deploy', page: Deploy, icon: 'M8 10V2M5 5l3-3 3 3M2 10v4h12v-4' },
];

/** Detail pages for the items that another page lists. @type {Record<string, {page: any, of: string}>} */
const detailPages = { '/job': { page: JobPage, of: '/jobs' }, '/key': { page: KeyPage, of: '/keys' }, '/client': { page: ClientPage, of: '/connections' } };

/** The pages that work without a serving node. All others show the outage instead. */
const alwaysShown = ['/', '/connections', '/cluster', '/traces', '/audit', '/deploy'];

/** How many pages the navigation of a phone always shows. The others are below "More". */
const tabPages = 4;

function Rail() {
  const { path } = currentPage();
  const at = detailPages[path]?.of ?? path;
  const [open, setOpen] = useState(false);
  const further = pages.slice(tabPages);
  return html`<nav class="rail ${open ? 'open' : ''}" aria-label="Pages"><a class="brand" href="#/"><img src="icon.svg" alt=""/>Ticketing</a>
    ${pages.map((p) => html`<a class="page ${further.includes(p) ? 'further' : ''}" key=${p.path} href=${href(p.path)} aria-current=${p.path === at ? 'page' : undefined} onClick=${() => setOpen(false)}>
      <svg viewBox="0 0 16 16" fill="none" stroke="currentColor" stroke-width="1.5" stroke-linecap="round" stroke-linejoin="round" aria-hidden="true"><path d=${p.icon}/></svg>${p.name}</a>`)}
    <button type="button" class="menu ${further.some((p) => p.path === at) ? 'current' : ''}" aria-expanded=${open ? 'true' : 'false'} onClick=${() => setOpen(!open)}>
      <svg viewBox="0 0 16 16" fill="none" stroke="currentColor" stroke-width="1.5" stroke-linecap="round" aria-hidden="true"><path d=${open ? 'M3 6l5 5 5-5' : 'M3 10l5-5 5 5'}/></svg>${open ? 'Less' : 'More'}</button>
    <div class="rest"><span class="muted" title=${`Signed in via ${session.value?.via}`}>${session.value?.user} · ${session.value?.role}</span>
      <div><${ThemeButton}/> ${session.value?.via === 'session' && html`<button type="button" class="quiet small" onClick=${leave}>Sign out</button>`}</div></div></nav>`;
}

async function leave() {
  await signOut();
  feed.stop();
  session.value = null;
}

const system = matchMedia('(prefers-color-scheme: dark)');

function ThemeButton() {
  const [theme, setTheme] = useState(document.documentElement.dataset.theme ?? '');
  const [night, setNight] = useState(system.matches);
  useEffect(() => {
    const changed = () => setNight(system.matches); // the system may switch in the evening
    system.addEventListener('change', changed);
    return () => system.removeEventListener('change', changed);
  }, []);
  const dark = theme ? theme === 'dark' : night;
  const next = () => {
    const chosen = dark ? 'light' : 'dark';
    document.documentElement.dataset.theme = chosen;
    try { localStorage.setItem('ticketing-theme', chosen); } catch { /* the choice lasts until the page is closed */ }
    setTheme(chosen);
  };
  return html`<button type="button" class="quiet small" onClick=${next}>${dark ? 'Light' : 'Dark'} theme</button>`;
}

/** @type {Record<string, ['ok' | 'warn' | 'bad', string]>} */
const states = { healthy: ['ok', 'healthy'], degraded: ['warn', 'needs attention'], unavailable: ['bad', 'unavailable'] };

function Strip() {
  const node = thisNode.value;
  const found = overview.value?.data.health;
  const state = found && states[found.warnings && found.state === 'healthy' ? 'degraded' : found.state];
  let health = html`<${Badge}>connecting</${Badge}>`;
  if (serverProblem.value?.code === 'no_leader') health = html`<${Badge} kind="bad">no leader</${Badge}>`;
  else if (serverProblem.value && thisNode.value?.ready === false) health = html`<${Badge} kind="bad">out of service</${Badge}>`;
  else if (stale.value) health = html`<${Badge} kind="bad">${lastUpdate.value ? `stale since ${clock(lastUpdate.value)}` : 'disconnected'}</${Badge}>`;
  else if (state) health = html`<${Badge} kind=${state[0]}>${state[1]}</${Badge}>`;
  return html`<header class="strip"><dl><dt class="wide">Health</dt><dd>${health}</dd></dl>
    ${node && html`${node.clustered && html`<dl><dt>Leader</dt><dd>${(serverProblem.value?.code !== 'no_leader' && node.leader.id) || html`<${Badge} kind="bad">none</${Badge}>`}</dd></dl>
      <dl title="The node that serves this console. The data comes from the leader."><dt>This node</dt><dd>${node.id}${node.draining ? html` <${Badge} kind="warn">draining</${Badge}>` : ''}</dd></dl>`}
    ${!node.clustered && html`<dl><dt>Server</dt><dd>single, ${node.durable ? 'locks on disk' : 'locks in memory'}</dd></dl>`}
    <dl class="wider"><dt>${node.clustered ? `Uptime of ${node.id}` : 'Uptime'}</dt><dd>${duration(node.uptime_ms)}</dd></dl>`}
    <dl class="last"><dt>Updated</dt><dd>${lastUpdate.value ? clock(lastUpdate.value) : '–'}</dd></dl></header>`;
}

/** Announces the state to screen readers every few seconds. */
function Announcer() {
  const [text, setText] = useState('');
  useEffect(() => {
    const timer = setInterval(() => {
      const o = overview.value?.data;
      if (outage.value) setText(outage.value);
      else if (stale.value) setText('Connection lost. The data shown is out of date.');
      else setText(o ? `${states[o.health.state][1]}, ${count(o.locks.held)} locks held, ${count(o.locks.waiters)} waiters` : '');
    }, 5000);
    return () => clearInterval(timer);
  }, []);
  return html`<div class="sr-only" aria-live="polite">${text}</div>`;
}

function Help({ onClose = () => {} }) {
  const keys = [['/', 'Search'], ['j  k', 'Next and previous row'], ['Enter', 'Open the selected row'], ['p', 'Pause live events'], ['Esc', 'Go back, or close'], ['?', 'Show this help']];
  return html`<${Dialog} title="Keyboard shortcuts" onClose=${onClose}><dl class="facts">${keys.map(([k, says]) => html`<dt>${k.split('  ').map((one) => html`<kbd>${one}</kbd> `)}</dt><dd>${says}</dd>`)}</dl>
    <div class="buttons"><button type="button" class="primary" onClick=${onClose}>Close</button></div></${Dialog}>`;
}

function Page() {
  const { path, query } = currentPage();
  const page = detailPages[path]?.page ?? pages.find((p) => p.path === path)?.page;
  if (!page) return html`<div class="card"><div class="empty"><h2>Page not found</h2><a href="#/">Go to the overview</a></div></div>`;
  if (outage.value && !alwaysShown.includes(path)) {
    const name = pages.find((p) => p.path === (detailPages[path]?.of ?? path))?.name;
    return html`<${Title} title=${name} question=""/><${Outage}/>`;
  }
  // Each key and client gets a new component, so that no state is left from the previous one.
  return html`<${page} key=${detailPages[path] ? `${path} ${query.get('key') ?? query.get('name')}` : path}/>`;
}

function App() {
  const [help, setHelp] = useState(false);
  useEffect(() => {
    onHelp(() => setHelp(true));
    loadSession();
  }, []);
  if (session.value === undefined) return html`<div class="loading" role="status">Connecting to the server…</div>`;
  if (session.value === null) return html`<${SignIn}/>`;
  return html`<div class="frame ${stale.value ? 'stale' : ''}" data-feed=${feedState.value}>
    <a class="skip" href="#main" onClick=${(/** @type {Event} */ e) => { e.preventDefault(); document.getElementById('main')?.focus(); }}>Skip to content</a>
    <${Rail}/><${Strip}/>
    <main id="main" tabindex="-1">
      <${Notices}/>
      <${Page}/></main>
    <${Announcer}/>
    <div class="toasts" role="status">${notice.value && html`<div class="toast ${notice.value.bad ? 'bad' : ''}">${notice.value.text}</div>`}</div>
    ${help && html`<${Help} onClose=${() => setHelp(false)}/>`}
  </div>`;
}

render(html`<${App}/>`, /** @type {HTMLElement} */ (document.getElementById('app')));
