// The namespaces that the user manages: what the user may do in them, and the filter that shows only them.
import { signal } from '../vendor/signals.mjs';
import { html, Key } from './ui.js';
import { isManaged, isPartlyManaged } from './namespace.js';
import { currentPage, hasRole, overview, replaceParams, session } from './state.js';

/** The leader says which namespaces count. A leader that doesn't know teams says nothing, and would refuse their actions. */
const team = () => overview.value?.data.team;

/** Whether the user manages namespaces, but the console doesn't know yet which keys they have. */
export function awaitsTeam() {
  return Boolean(session.value?.manages) && !overview.value;
}

/** @param {string} key */
export function managesKey(key) {
  const namespaces = team();
  return namespaces !== undefined && isManaged(namespaces, key);
}

/** Whether the user may stop, pause, reset, forget and release. @param {string} key */
export function mayOperate(key) {
  return hasRole('admin') || managesKey(key);
}

/** Whether the user may release some of the locks with a prefix. @param {string} prefix */
export function mayReleaseIn(prefix) {
  const namespaces = team();
  return hasRole('admin') || (namespaces !== undefined && isPartlyManaged(namespaces, prefix));
}

const storageName = 'ticketing-all-namespaces';

/** The choice lasts as long as the tab, so a new console opens with the user's namespaces. */
function storedChoice() {
  try {
    return sessionStorage.getItem(storageName) === 'true';
  } catch {
    return false;
  }
}

const showsAll = signal(storedChoice());

/** @param {boolean} all */
function choose(all) {
  showsAll.value = all;
  try {
    sessionStorage.setItem(storageName, String(all));
  } catch {
    // The choice lasts until the page is loaded again.
  }
}

/** The parameters of a search or a link that name keys. Such a page is never filtered, so it finds other teams' keys too. */
const keyParams = ['q', 'key', 'prefix', 'machine', 'line'];

function namesKeys() {
  const { query } = currentPage();
  return keyParams.some((name) => query.get(name));
}

/** Shows the user's namespaces. That ends a search, and returns to the first page of a list. */
function chooseMine() {
  const { path, query } = currentPage();
  for (const name of [...keyParams, 'after']) query.delete(name);
  replaceParams(path, Object.fromEntries(query));
  choose(false);
}

/** Returns the user's part of the overview, unless the user has chosen to see everything. */
export function chosenTeam() {
  const mine = team();
  return mine?.manages.length && !showsAll.value ? mine : undefined;
}

/** Whether the current page lists only the keys of the user's namespaces. */
export function onlyMine() {
  return chosenTeam() !== undefined && !namesKeys();
}

/** Returns the API's parameter for onlyMine. */
export function mineParameter() {
  return /** @type {Record<string, string>} */ (onlyMine() ? { mine: '1' } : {});
}

/** @param {string[]} prefixes */
function names(prefixes) {
  return prefixes.map((prefix) =>
    prefix ? html`<${Key} of=${prefix} whole link=${false} />` : html`<span>keys outside all other namespaces</span>`,
  );
}

/** The switch between the user's namespaces and all, above each page that it filters. */
export function TeamFilter() {
  const existing = team()?.manages;
  if (!existing) return null;
  const unknown = session.value?.manages?.filter((prefix) => !existing.includes(prefix)) ?? [];
  const searching = namesKeys();
  const mine = onlyMine();
  const choice = html`<div class="segment" role="group" aria-label="Namespaces to show">
      <button type="button" aria-pressed=${mine} onClick=${chooseMine}>My namespaces</button>
      <button type="button" aria-pressed=${!mine} onClick=${() => choose(true)}>All</button>
    </div>
    <p><span class="muted">${searching && 'A search covers all namespaces. '}You manage</span>${names(existing)}</p>`;
  return html`<section class="team-filter" aria-label="Your namespaces">
    ${existing.length > 0 && choice}
    ${unknown.length > 0 && html`<p><span class="late">No such namespace:</span>${names(unknown)}</p>`}
  </section>`;
}
