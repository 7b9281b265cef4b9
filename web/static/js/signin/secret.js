// The second half of a session. The cookie alone opens nothing, because browsers send it to every port of the host.
// localStorage is separate for each port, and shared by its tabs.

/** For a browser that allows no storage. The session then lasts until the page is closed. */
let unstored = '';

/** A proxy may serve several consoles under different paths. */
const storageKey = () => `ticketing-session ${new URL('.', location.href).pathname}`;

/** Returns the secret, or ''. Another tab may change it at any time. */
export function readSecret() {
  try {
    return localStorage.getItem(storageKey()) ?? unstored;
  } catch {
    return unstored;
  }
}

/** @param {string} secret empty after a sign-out */
export function keepSecret(secret) {
  try {
    localStorage.setItem(storageKey(), secret);
  } catch {
    unstored = secret;
  }
}

/** Returns the subprotocol that carries the secret of a WebSocket, which can't have a header. */
export function secretProtocol() {
  return `ticketing.session.${readSecret()}`;
}
