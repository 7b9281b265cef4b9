// The end of a sign-in with the one-time link.
import { adoptSecret } from '../api.js';
import { currentPage, replaceParams, route } from '../state.js';
import { readSecret } from './secret.js';

/** How long after the sign-in form was opened the link leads to the form's page, in ms. */
const wantedTime = 15 * 60000;

/** The link usually opens in another tab, so the page is in localStorage. A proxy may serve several consoles. */
const wantedKey = () => `ticketing-wanted ${new URL('.', location.href).pathname}`;

/** Notes the page that waits behind the sign-in form. @param {string} [page] none once it is no longer wanted */
export function keepWantedPage(page) {
  try {
    if (page) localStorage.setItem(wantedKey(), JSON.stringify({ page, at: Date.now() }));
    else localStorage.removeItem(wantedKey());
  } catch {
    /* the link leads to Overview */
  }
}

/** @returns {string} */
function wantedPage() {
  try {
    const { page, at } = JSON.parse(localStorage.getItem(wantedKey()) ?? '{}');
    return Date.now() - at < wantedTime ? page : '/';
  } catch {
    return '/';
  }
}

/** Takes the session's secret out of the address to which the link has led. Call it before the session is loaded. */
export async function returnFromLink() {
  const { path, query } = currentPage();
  if (path !== '/signin') return;
  replaceParams('/signin', {});
  // A used link brings no secret, but its first use may have signed in this browser.
  const isSignedIn = await adoptSecret(query.get('secret') ?? readSecret());
  if (!isSignedIn) return;
  const page = wantedPage();
  keepWantedPage();
  history.replaceState(null, '', page === '/' ? location.pathname : `${location.pathname}#${page}`);
  route.value = page;
}
