// The console: navigation, header and the current page.
import { render } from '../vendor/preact.mjs';
import { useEffect, useState } from '../vendor/hooks.mjs';
import '../vendor/signals.mjs';
import { html, Loading, Title, Toasts } from './ui.js';
import { Dialog } from './dialog.js';
import { Announcer, NodeFacts, Strip } from './header.js';
import { BusyNotice, Notices, Outage } from './health.js';
import { session, feedState, outage, stale, currentPage, loadSession, forgetSession, notify } from './state.js';
import { Problem, signOut } from './api.js';
import { onHelp } from './keyboard.js';
import { Rail, currentPlace } from './navigation.js';
import { PageFilter } from './search.js';
import { TeamFilter, awaitsTeam } from './team.js';
import { OutcomeDialog, unreadOutcome } from './settings/change.js';
import { returnFromLink } from './signin/link.js';
import { returnFromProvider, stopAutomaticSignIn } from './signin/provider.js';
import { SignIn } from './pages/signin.js';

/** Who is signed in, and the choices that this browser remembers. */
function Account() {
  const { user, role, identity, via } = session.value ?? {};
  const signOutButton = html`<button type="button" class="quiet small" onClick=${leave}>Sign out</button>`;
  const who = user === role ? user : `${user} (${role})`;
  return html`<span class="muted" title=${`Signed in via ${identity ?? via}`}>${who}</span>
    <div><${ThemeButton} /> ${via === 'session' && signOutButton}</div>`;
}

async function leave() {
  stopAutomaticSignIn(); // first, because other tabs may notice the end of the session before this one
  try {
    await signOut();
  } catch (err) {
    if (!(err instanceof Problem)) throw err;
    const hadEnded = err.status === 401;
    if (!hadEnded) return notify(`Sign-out failed: ${err.message}. You may still be signed in, so try again.`, true);
  }
  forgetSession();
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
    try {
      localStorage.setItem('ticketing-theme', chosen);
    } catch {
      /* the choice lasts until the page is closed */
    }
    setTheme(chosen);
  };
  return html`<button type="button" class="quiet small" onClick=${next}>${dark ? 'Light' : 'Dark'} theme</button>`;
}

function Help({ onClose = () => {} }) {
  const keys = [
    ['/', 'Search. Enter opens the best result, and Shift+Enter filters the page'],
    ['t', 'Choose the time range'],
    ['j  k', 'Next and previous row'],
    ['Enter', 'Open the selected row'],
    ['←  →', 'In a chart: choose a time, or a range with Shift. Enter zooms in'],
    ['←  →  ↑  ↓', 'In a key’s chart: select a wait or a hold. Enter opens its trace, and z zooms in'],
    ['p', 'In History, Traces and a key’s page: pause or resume live updates'],
    ['Esc', 'Go back, or close'],
    ['?', 'Show this help'],
  ];
  const list = keys.map(([names, says]) => {
    const caps = names.split('  ').map((name) => html`<kbd>${name}</kbd> `);
    return html`<dt>${caps}</dt><dd>${says}</dd>`;
  });
  return html`<${Dialog} title="Keyboard shortcuts" onClose=${onClose}>
    <dl class="facts">${list}</dl>
    <div class="buttons"><button type="button" class="primary" onClick=${onClose}>Close</button></div>
  </${Dialog}>`;
}

function Page() {
  const { section, page } = currentPlace();
  if (!page)
    return html`<div class="card"><div class="empty"><h2>Page not found</h2><a href="#/">Go to the overview</a></div></div>`;
  if (outage.value && !page.inOutage) return html`<${Title} title=${section?.name} question=""/><${Outage}/>`;
  if (awaitsTeam()) return html`<${Loading}/>`;
  // Each item gets a new component, so that no state is left from the previous one.
  const subject = page.subject?.map((name) => currentPage().query.get(name));
  return html`${page.filtered && html`<${TeamFilter}/>`}${page.searched && html`<${PageFilter}/>`}
    <${page.show} key=${`${page.path} ${subject}`}/>`;
}

/** @param {Event} event */
function skipToContent(event) {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

function App() {
  const [help, setHelp] = useState(false);
  useEffect(() => {
    onHelp(() => setHelp(true));
    returnFromLink().then(returnFromProvider).then(loadSession);
  }, []);
  if (session.value === undefined) return html`<div class="loading" role="status">Connecting to the server…</div>`;
  if (session.value === null) return html`<${SignIn}/>`;
  return html`<div class="frame ${stale.value ? 'stale' : ''}" data-feed=${feedState.value}>
    <a class="skip" href="#main" onClick=${skipToContent}>Skip to content</a>
    <${Rail}><${NodeFacts}/><${Account}/></${Rail}><${Strip}/>
    <main id="main" tabindex="-1">
      <${Notices}/>
      <${BusyNotice}/>
      <${Page}/></main>
    <${Announcer}/>
    <${Toasts} />
    ${help && html`<${Help} onClose=${() => setHelp(false)}/>`}
  </div>`;
}

function Outcome() {
  return unreadOutcome.value && html`<${OutcomeDialog} ...${unreadOutcome.value}/>`;
}

render(html`<${App}/><${Outcome}/>`, /** @type {HTMLElement} */ (document.getElementById('app')));
