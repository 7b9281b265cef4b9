// Back returns to the link by which the user left a page. The browser can't do that, because the rows arrive later.

/** @typedef {{link: string, nth: number, top: number}} Place nth: among the links with that address; top: in px */

/** How long a page may take to show the link again, in ms. */
const longestWait = 5000;

/** Until when the link is looked for, by performance.now(). */
let deadline = 0;

/** @param {string} address */
function linksTo(address) {
  return [...(document.getElementById('main')?.querySelectorAll('a') ?? [])].filter((a) => a.href === address);
}

/** @param {MouseEvent} event */
function keepPlace({ target }) {
  const link = target instanceof Element && target.closest('a');
  if (!link || !link.getAttribute('href')?.startsWith('#/')) return;
  const nth = linksTo(link.href).indexOf(link);
  if (nth >= 0) history.replaceState({ place: { link: link.href, nth, top: link.getBoundingClientRect().top } }, '');
}

/** @param {Place} place @param {number} until the deadline, which changes if the place is no longer wanted */
function returnTo(place, until) {
  if (deadline !== until || performance.now() > until) return;
  const link = linksTo(place.link).at(place.nth);
  if (!link) {
    requestAnimationFrame(() => returnTo(place, until));
    return;
  }
  link.focus({ preventScroll: true });
  link.scrollIntoView({ block: 'nearest' }); // a table can scroll by itself
  scrollBy(0, link.getBoundingClientRect().top - place.top);
}

/** Uses a place only once, because the user may leave in another way the next time. */
function takePlace() {
  const place = history.state?.place;
  const until = place ? performance.now() + longestWait : 0;
  deadline = until;
  if (!place) return;
  history.replaceState(null, '');
  requestAnimationFrame(() => returnTo(place, until));
}

addEventListener('click', keepPlace);
addEventListener('hashchange', takePlace);
for (const input of ['keydown', 'pointerdown', 'wheel']) {
  addEventListener(input, () => (deadline = 0), { passive: true });
}
