// Comforts for the manual's pages, which also work without them: results while you type, keyboard shortcuts,
// and going straight to a section that has moved.

/** How long after the last keystroke the manual is searched, in ms. */
const typingPause = 150;
/** How long the server may take for a search, in ms. */
const searchTimeout = 10000;

const form = /** @type {HTMLFormElement} */ (document.querySelector('form[role=search]'));
const field = /** @type {HTMLInputElement} */ (form.querySelector('input'));
const live = /** @type {HTMLElement} */ (document.querySelector('.live'));
const status = /** @type {HTMLElement} */ (document.querySelector('[role=status]'));

let timer = 0;
/** Where the reader was before the results covered the page. */
let position = 0;

/** @param {Node} content */
function cover(content) {
  if (live.hidden) position = scrollY;
  live.replaceChildren(content);
  live.hidden = false;
  status.textContent = (live.querySelector('.count') ?? live).textContent;
  scrollTo(0, 0);
}

function uncover() {
  clearTimeout(timer);
  field.value = field.defaultValue;
  if (live.hidden) return;
  live.hidden = true;
  scrollTo(0, position);
}

/** Returns the results from the page that the form would open. @param {string} q */
async function findings(q) {
  const address = `${form.action}?${new URLSearchParams({ q })}`;
  const text = await fetch(address, { signal: AbortSignal.timeout(searchTimeout) }).then(
    (response) => response.text(),
    () => '',
  );
  const page = new DOMParser().parseFromString(text, 'text/html');
  for (const link of page.querySelectorAll('.findings a')) {
    link.setAttribute('href', new URL(link.getAttribute('href') ?? '', address).href);
  }
  return page.querySelector('.findings') ?? new Text("The search failed: the server doesn't respond. Try again.");
}

async function search() {
  const q = field.value;
  const content = await findings(q);
  if (field.value === q) cover(content);
}

field.addEventListener('input', () => {
  clearTimeout(timer);
  if (field.value === '' && field.defaultValue === '') uncover();
  else timer = setTimeout(search, typingPause);
});

// A result on this page loads nothing. Any other keeps the results for the browser's Back button.
addEventListener('click', ({ target }) => {
  const link = target instanceof Element ? target.closest('a') : null;
  if (link?.pathname === location.pathname) uncover();
});

/** Moves the focus between the field and the results. @param {number} by @returns {boolean} whether it has */
function step(by) {
  const results = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('.findings a'));
  const stops = [field, ...[...results].filter((link) => link.offsetParent)];
  const at = stops.findIndex((stop) => stop === document.activeElement);
  if (at >= 0) stops[at + by]?.focus();
  return at >= 0;
}

addEventListener('keydown', (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === 'Escape') {
    uncover();
    field.blur();
  } else if (event.key === '/' && event.target !== field) {
    event.preventDefault();
    field.focus({ preventScroll: true });
    field.select();
  } else if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
    const moved = step(event.key === 'ArrowDown' ? 1 : -1);
    if (moved) event.preventDefault();
  }
});

// The outline is open where it has a column of its own (css/manual.css).
const outline = /** @type {HTMLDetailsElement | null} */ (document.querySelector('.outline details'));
if (outline) outline.open = matchMedia('(min-width: 1280px)').matches;

const contents = /** @type {HTMLElement} */ (document.querySelector('.contents'));
const current = /** @type {HTMLElement | null} */ (contents.querySelector('[aria-current]'));
if (current) contents.scrollTop = current.offsetTop - contents.clientHeight / 2;
