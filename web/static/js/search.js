// The header's search box, which opens a result or filters the current page.
import { useEffect, useRef, useState } from '../vendor/hooks.mjs';
import { html, Key, Name } from './ui.js';
import { duration } from './format.js';
import { useKeys } from './keyboard.js';
import { currentPlace } from './navigation.js';
import { changeParams, currentPage, href, outage, traceLink } from './state.js';
import { chosenTeam } from './team.js';
import { useApi } from './parts/data.js';
import { guessesIn, looksLikeToken, looseSearches, searchText } from './parts/match.js';
import { chosenRange, presetFor } from './parts/range.js';
import { pageRange } from './parts/range-picker.js';

/** @typedef {NonNullable<Api.Search['results']>[number]} Found */
/** @typedef {{kind: string, link: string, name: Content, note?: Content}} Choice */

/** How long after the last keystroke the server is asked, in ms. */
const typingPause = 150;

const mostResults = 8;

/** The page of each kind of result, and the parameter for its name. */
const targets = {
  key: ['/key', 'key'],
  job: ['/job', 'key'],
  pattern: ['/requests', 'pattern'],
  program: ['/requests', 'program'],
  client: ['/client', 'name'],
};

/**
 * A result opens in the range that the user chose, or else in one that includes its last use.
 * @param {Found} result @param {string} q the text that found it
 */
function linkOf({ kind, name, trace, live, at_ms: used }, q) {
  if (trace?.run) return href('/run', { key: trace.key, token: trace.token ?? '' });
  if (kind === 'trace') return traceLink(name, trace ?? {});

  const [path, parameter] = targets[kind];
  const isChosen = Object.keys(chosenRange(currentPage().query)).length > 0;
  const needsMore = used && !live && !isChosen && used < pageRange().from;
  const key = chosenTeam() && path === '/requests' ? name : ''; // it lifts the team's filter, as any search does
  const found = kind === 'key' && q !== name ? q : '';
  return href(path, { key, [parameter]: name, found, ...(needsMore && { since: presetFor(Date.now() - used) }) });
}

/** @param {Found} found @param {string} q @returns {Choice} */
function choiceOf(found, q) {
  const { kind, name, label, trace, live, at_ms: used } = found;
  const isName = kind === 'program' || kind === 'client';
  const shown = isName ? html`<${Name} of=${name} />` : html`<${Key} of=${trace?.key ?? name} link=${false} />`;
  const hasExactTime = kind === 'key' || kind === 'job';
  const age = used && hasExactTime ? `${duration(Date.now() - used)} ago` : '';
  return {
    kind,
    link: linkOf(found, q),
    name: [shown, label && html`<${Name} of=${label} />`],
    note: live ? 'now' : age,
  };
}

/** Returns the lists that a text can filter, beginning with the current page. @param {string} q @returns {Choice[]} */
function filtersFor(q) {
  const { path, query } = currentPage();
  const here = {
    kind: 'filter',
    name: 'Filter this page',
    link: href(path, { ...Object.fromEntries(query), after: '', match: '', q }),
  };
  const [first, ...others] = [
    currentPlace().page?.searched === true && (path === '/history' || !looksLikeToken(q)) && here,
    path !== '/history' && { kind: 'filter', name: 'Matching events in History', link: href('/history', { q }) },
    path !== '/keys' && { kind: 'filter', name: 'All matching keys', link: href('/keys', { q }) },
  ].filter((choice) => choice !== false);
  return [{ ...first, note: html`<span class="wide"><kbd>Shift</kbd> <kbd>Enter</kbd></span>` }, ...others];
}

/**
 * Searches once the user pauses. If nothing matches, it looks for a name with the text's words, and then for a part of
 * the text that is a known name. It returns what has matched as q. The status explains an empty list.
 * @param {string} text
 * @returns {{q: string, results: Found[], status?: string, isPending?: boolean, hasFailed?: boolean}}
 */
function useResults(text) {
  const [asked, ask] = useState({ text: '', guess: 0 });
  useEffect(() => {
    const timer = setTimeout(() => ask({ text, guess: 0 }), typingPause);
    return () => clearTimeout(timer);
  }, [text]);
  const loose = looseSearches(asked.text);
  const texts = [searchText(asked.text), ...loose, ...guessesIn(asked.text)];
  const isLoose = asked.guess > 0 && asked.guess <= loose.length;
  const q = texts[asked.guess];
  const { data, problem } = useApi('/search', q && !outage.value ? { q, limit: mostResults } : null, 0);
  /** The server also offers a pattern itself, which the user hasn't typed here. @param {Found} found */
  const fits = ({ kind, name }) => (isLoose ? kind !== 'pattern' || name !== q : asked.guess === 0 || name === q);
  const results = data?.results?.filter(fits) ?? [];
  const triesNext = data && results.length === 0 && asked.guess + 1 < texts.length;
  useEffect(() => {
    if (triesNext) ask((last) => (last === asked ? { ...asked, guess: asked.guess + 1 } : last));
  }, [triesNext, asked]);

  const none = { q: searchText(text), results: [] };
  if (outage.value) return { ...none, status: 'Only History can be searched during an outage.' };
  const isAsked = asked.text === text;
  if (isAsked && problem) return { ...none, status: `The search failed: ${problem.message}.`, hasFailed: true };
  if (!isAsked || !data || triesNext) return { ...none, status: 'Searching…', isPending: true };
  if (results.length > 0) return { q: isLoose ? loose[loose.length - 1] : q, results };
  if (looksLikeToken(none.q))
    return { ...none, status: 'If this is a fencing token, History finds it if its lock was lost or its work failed.' };
  return { ...none, status: 'No known name matches. The server may have forgotten older ones.' };
}

export function SearchBox() {
  const field = useRef(/** @type {HTMLInputElement | null} */ (null));
  const [text, setText] = useState('');
  const [hasFocus, setFocus] = useState(false);
  const [selected, select] = useState(0);
  const [isSubmitted, setSubmitted] = useState(false); // Enter can come before the results
  const { q, results, status, isPending, hasFailed } = useResults(text);
  const filters = filtersFor(q);
  const choices = [...results.map((found) => choiceOf(found, q)), ...filters];
  const isOpen = hasFocus && q !== '';
  useKeys({ '/': () => field.current?.focus() });

  /** @param {string} typed */
  const edit = (typed) => {
    setText(typed);
    select(0);
    setSubmitted(false);
  };
  /** @param {Choice} choice */
  const open = ({ link }) => {
    edit('');
    location.hash = link;
    document.getElementById('main')?.focus({ preventScroll: true });
  };
  useEffect(() => {
    if (!isSubmitted || isPending) return;
    if (hasFailed) setSubmitted(false);
    else open(choices[selected] ?? choices[0]);
  }, [isSubmitted, isPending]);

  /** @param {KeyboardEvent} event */
  const type = (event) => {
    if (!q || event.isComposing) return;
    if (event.key === 'Escape') edit('');
    if (event.key === 'Enter' && event.shiftKey) open(filters[0]);
    if (event.key === 'Enter' && !event.shiftKey) setSubmitted(true);
    const move = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!move) return;
    event.preventDefault();
    select((selected + move + choices.length) % choices.length);
  };
  const options = choices.map(
    (choice, i) => html`<li id="result-${i}" role="option" aria-selected=${i === selected && !isPending}
      data-kind=${choice.kind} onClick=${() => open(choice)}>
      <small>${choice.kind}</small><span class="who">${choice.name}</span><small>${choice.note}</small>
    </li>`,
  );
  const keepFocus = (/** @type {Event} */ event) => event.preventDefault();
  return html`<div class="search" role="search">
    <input id="search" type="search" role="combobox" ref=${field} value=${text} maxlength="1000" spellcheck=${false}
      autocomplete="off" autocapitalize="off" aria-label="Search" placeholder="Search keys, programs, jobs or a trace ID"
      aria-expanded=${isOpen} aria-controls="results" aria-activedescendant=${isOpen ? `result-${selected}` : undefined}
      onInput=${(/** @type {Typed} */ event) => edit(event.currentTarget.value)} onKeyDown=${type}
      onFocus=${() => setFocus(true)} onBlur=${() => setFocus(false)} />
    <div class="results" hidden=${!isOpen} onMouseDown=${keepFocus}>
      <p class="muted" role="status">${isOpen && results.length === 0 && status}</p>
      <ul id="results" role="listbox" aria-label="Results">${isOpen && options}</ul>
    </div>
  </div>`;
}

/** Names the text that filters the current page. */
export function PageFilter() {
  const q = currentPage().query.get('q');
  if (!q) return null;
  return html`<p class="page-filter">
    <span class="muted">Filtered by</span>
    <button type="button" class="small" aria-pressed="true" title="Remove this filter"
      onClick=${() => changeParams({ q: '', after: '' })}><${Name} of=${q} />✕</button>
  </p>`;
}
