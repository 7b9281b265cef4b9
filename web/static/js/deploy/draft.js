// Keeps the form while its tab is open. The address has what the form shows, and sessionStorage has all typed values.
// Secrets are only in memory, so they survive a visit to another page, but not a reload or the end of the session.
import { useLayoutEffect } from '../../vendor/hooks.mjs';
import { signal } from '../../vendor/signals.mjs';
import { changeParams, currentPage, notify, route, session } from '../state.js';
import { labelOf } from './labels.js';
import { shownOf, typedOf } from './shown.js';
import { changes, decode, encode, filledRiskyFields, specOf, withoutSecrets } from './spec.js';

/** @typedef {import('./spec.js').Spec} Spec */

/** @typedef {Record<string, unknown>} Aside what a button took out of the form, and can bring back */

/**
 * @typedef {object} Draft
 * @property {Spec} spec the typed values, including those of hidden fields
 * @property {string} webhookURL
 * @property {Aside} [aside] it may contain a secret, so it is only in memory
 * @property {string[]} cleared the labels of the fields that have lost a secret, and are still empty
 * @property {boolean} isLinked whether the values began as those of a link
 * @property {string} address the parameter spec that the form wrote last. Any other comes from a link
 */

/** A proxy may serve several consoles under different paths. */
const storageKey = `ticketing-deploy ${location.pathname}`;

const current = signal(readStored());

session.subscribe((now) => {
  const draft = current.peek();
  if (now === null && draft) current.value = storable(draft, focusedField());
});

addEventListener('pagehide', () => {
  const draft = current.peek();
  if (draft) store(storable(draft)); // the user has finished typing
});

/** Returns the path of the field that the user is typing in. It stays the same during a visit to another window. */
function focusedField() {
  return document.activeElement?.getAttribute('name') ?? undefined;
}

/** @returns {Draft | null} */
function readStored() {
  try {
    const draft = JSON.parse(sessionStorage.getItem(storageKey) ?? '');
    return specOf(draft.spec) && draft;
  } catch {
    return null;
  }
}

/** @param {Draft} draft */
function keep(draft) {
  current.value = draft;
  store(storable(draft, focusedField()));
}

/** @param {Draft} draft without secrets */
function store(draft) {
  try {
    sessionStorage.setItem(storageKey, JSON.stringify(draft));
  } catch {
    // After a reload, the address fills in the form.
  }
}

/** Returns the labels of the filled fields that can contain a secret. @param {Draft} draft */
function filled({ spec, webhookURL }) {
  return [...(webhookURL ? [labelOf('webhook_url')] : []), ...filledRiskyFields(spec)];
}

/**
 * Returns the draft without its secrets, and with a note of each.
 * @param {Draft} draft @param {string} [unfinished] as in withoutSecrets @returns {Draft}
 */
function storable(draft, unfinished) {
  const safe = { ...draft, spec: withoutSecrets(draft.spec, unfinished), webhookURL: '', aside: {} };
  const kept = filled(safe);
  const lost = filled(draft).filter((label) => !kept.includes(label));
  return { ...safe, cleared: [...draft.cleared, ...lost] };
}

/** @param {Draft} draft @param {Partial<Draft>} change @returns {Draft} */
function changed(draft, change) {
  const next = { ...draft, ...change };
  const refilled = filled(next);
  return { ...next, cleared: next.cleared.filter((label) => !refilled.includes(label)) };
}

/**
 * Returns the draft with the values of a link. A secret was meant for another cluster, so it is cleared.
 * @param {Draft} draft @param {string} link @param {Spec} defaults
 */
function followLink(draft, link, defaults) {
  const linked = decode(link);
  if (!linked) {
    notify('The link is invalid, so it didn’t change the form.', true);
    return draft;
  }
  const spec = typedOf(linked);
  const isLinked = changes(shownOf(spec), shownOf(defaults)).length > 0;
  return changed(storable(draft), { spec, isLinked });
}

/** Follows a link in the address, and then puts the form there. @param {Draft} before @param {Spec} defaults */
function syncAddress(before, defaults) {
  const given = currentPage().query.get('spec');
  const draft = given && given !== before.address ? followLink(before, given, defaults) : before;
  const address = encode(withoutSecrets(shownOf(draft.spec), focusedField()));
  if (draft !== before || address !== before.address) keep({ ...draft, address });
  if (address !== given) changeParams({ spec: address });
}

/**
 * Returns the draft, and the functions that change it.
 * @param {Spec} defaults
 */
export function useDraft(defaults) {
  /** @type {Draft} */
  const empty = { spec: defaults, webhookURL: '', aside: {}, cleared: [], isLinked: false, address: '' };
  const latest = () => current.peek() ?? empty;
  useLayoutEffect(() => syncAddress(latest(), defaults), [current.value, route.value]);

  const update = (/** @type {Partial<Draft>} */ change) => keep(changed(latest(), change));
  return {
    draft: latest(),
    update,
    /** @param {Partial<Spec>} fields @param {Aside} [aside] */
    set: (fields, aside) => update({ spec: { ...latest().spec, ...fields }, aside: { ...latest().aside, ...aside } }),
    leaveField: () => update({}), // stores what was withheld while the field had the focus
    reset: () => update({ ...empty, address: latest().address }),
  };
}
