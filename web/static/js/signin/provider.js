// The sign-in through an identity provider: the way there, and the way back to the page that the user wanted.
import { signal } from '../../vendor/signals.mjs';
import { post, Problem, signIn } from '../api.js';
import { loadSession, notify, route, session } from '../state.js';
import { maySignInAutomatically, recentAutomatic } from './automatic.js';

/** @typedef {import('./automatic.js').Trip} Trip */

/** Why the last sign-in has not succeeded, or that the browser is on its way to the provider. */
export const progress = signal(/** @type {{leaving?: boolean, problem?: Problem, sent?: Api.Claims}} */ ({}));

/** Why signing in again has not allowed changes, or ''. Unlike progress, it outlasts the loading of the session. */
export const loginFailure = signal('');

// The Back button can show this page again as it was left.
addEventListener('pageshow', (event) => {
  if (event.persisted) progress.value = {};
});

// An earlier failure says nothing about the time after a session.
session.subscribe((current) => {
  if (current) progress.value = {};
});

const tripKey = 'ticketing-signin';

/** @returns {Trip | null} null if the browser has no storage */
function readTrip() {
  try {
    return { page: '', unfinished: false, automatic: [], ...JSON.parse(sessionStorage.getItem(tripKey) ?? '{}') };
  } catch {
    return null;
  }
}

/** @param {Partial<Trip>} change */
function changeTrip(change) {
  try {
    sessionStorage.setItem(tripKey, JSON.stringify({ ...readTrip(), ...change }));
  } catch {
    // The sign-in then needs a click, and ends at the overview.
  }
}

// The choice is a cookie, so that it applies to all nodes on one host. Cookies ignore ports, unlike localStorage.
// It is not strict, because it must be readable in a page that the provider or a notification has opened.
const choiceCookie = 'ticketing.automatic=';
const choiceSeconds = 365 * 24 * 3600;

function readChoice() {
  const cookie = document.cookie.split('; ').find((text) => text.startsWith(choiceCookie));
  return cookie?.slice(choiceCookie.length) ?? '';
}

/** @param {'on' | 'off'} choice */
function choose(choice) {
  document.cookie = `${choiceCookie}${choice}; path=/; max-age=${choiceSeconds}; samesite=lax`;
}

/** Keeps all tabs from signing in by themselves, until the user chooses the provider again. */
export function stopAutomaticSignIn() {
  if (readChoice()) choose('off');
}

const invitation = '?sign-in';
const invited = location.search === invitation;

/**
 * Returns the link to a page on another node. For a user of the provider, that console signs in by itself.
 * @param {string} address of the node's console @param {string} [page]
 */
export function consoleLink(address, page = '/') {
  return `//${address}/${session.value?.identity ? invitation : ''}#${page}`;
}

/** Replaces the address, so that the tab keeps neither the provider's answer nor an invitation. @param {string} page */
function showPage(page) {
  const address = new URL(location.href);
  address.search = '';
  address.hash = page; // whatever it is, it can't lead out of the console
  history.replaceState(null, '', address);
  route.value = location.hash.slice(1) || '/';
}

/** Goes to the provider. @param {'' | 'silent' | 'another' | 'login'} prompt */
export async function goToProvider(prompt) {
  progress.value = { leaving: true };
  try {
    const started = await post('/session/provider/start', { console: new URL('.', location.href).href, prompt });
    const { url } = /** @type {{url: string}} */ (started);
    if (prompt === 'silent') {
      // Another tab may have signed in by now. A new session would end its one, and the tabs would take turns.
      await loadSession();
      if (session.value) return;
    }
    changeTrip({ page: route.value === '/signin' ? '' : location.hash, unfinished: true, prompt });
    location.assign(url);
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    progress.value = { problem };
  }
}

/** Signs in without any input, unless the user has signed out or the tab is in a loop. */
export function signInAutomatically() {
  const trip = readTrip();
  const now = Date.now();
  const hasFailed = progress.value.problem || progress.value.sent;
  if (hasFailed || !trip || !maySignInAutomatically({ choice: readChoice(), invited, trip, now })) return;
  changeTrip({ automatic: [...recentAutomatic(trip, now), now] });
  goToProvider('silent');
}

const callback = '#/callback?';

/** Finishes a sign-in if the browser comes from the provider. Call it before the session is loaded. */
export async function returnFromProvider() {
  if (invited) showPage(location.hash);
  if (!location.hash.startsWith(callback)) return;

  const answer = location.hash.slice(callback.length);
  showPage(readTrip()?.page ?? '');
  try {
    const finished = await signIn('/session/provider/finish', { answer });
    const { outcome, sent, fresh } = /** @type {Api.SignInOutcome} */ (finished);
    progress.value = { sent };
    if (outcome !== 'signed_in') return;
    changeTrip({ unfinished: false });
    choose('on');
    if (!fresh) reportFailedLogin('Your identity provider didn’t confirm a recent sign-in');
  } catch (problem) {
    if (!(problem instanceof Problem)) throw problem;
    progress.value = { problem };
    reportFailedLogin(`Signing in again didn’t work (${problem.message})`);
  }
}

/** Tells a user who went to the provider in order to make a change why that didn't help. @param {string} reason */
function reportFailedLogin(reason) {
  if (readTrip()?.prompt !== 'login') return;
  loginFailure.value = `${reason}. To confirm a change, enter an admin token in its last step.`;
  notify(loginFailure.value, true);
}
