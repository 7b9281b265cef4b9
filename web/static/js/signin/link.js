// The end of a sign-in with the one-time link.
import { adoptSecret } from '../api.js';
import { currentPage, replaceParams, route } from '../state.js';
import { readSecret } from './secret.js';

/** Takes the session's secret out of the address to which the link has led. Call it before the session is loaded. */
export async function returnFromLink() {
  const { path, query } = currentPage();
  if (path !== '/signin') return;
  replaceParams('/signin', {});
  // A used link brings no secret, but its first use may have signed in this browser.
  const isSignedIn = await adoptSecret(query.get('secret') ?? readSecret());
  if (!isSignedIn) return;
  history.replaceState(null, '', location.pathname);
  route.value = '/';
}
