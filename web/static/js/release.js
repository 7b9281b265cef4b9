// An admin's release of one lock, or of all locks of a client or a prefix after a preview.
import { useEffect, useRef, useState } from '../vendor/hooks.mjs';
import { html, Key, Name, Loading, Trouble } from './ui.js';
import { ActionDialog, Dialog } from './dialog.js';
import { post, Problem } from './api.js';
import { count, duration, keyText, whoText } from './format.js';
import { notify, tick } from './state.js';
import { useApi } from './parts/data.js';

/** @typedef {{prefix: string} | {client: string}} Selection */

/** How many clients and prefixes a preview lists. */
const listed = 4;

/** @param {number} n */
const locks = (n) => `${count(n)} lock${n === 1 ? '' : 's'}`;

/** How long a release that has begun is repeated without an answer from a leader, and the pause in between, in ms. */
const failoverTime = 30000,
  retryTime = 500;
/** How long a release waits for holders, in ms. After a failover, a holder may renew the longest lease once more. */
const releaseTime = 2 * 250000 + failoverTime;
/** The codes of a request that may have taken effect, and of all that no leader has answered. */
const unknownCodes = ['unknown', 'unanswered'],
  outageCodes = [...unknownCodes, 'unavailable', 'no_leader'];

/**
 * Sends a release once, and returns its progress. isRepeat says that an earlier request may have taken effect.
 * @typedef {(path: string, body: object, isRepeat: boolean) => Promise<Api.ReleasedAll>} Step
 */

/** @type {Step} */
async function releaseOneStep(path, body, isRepeat) {
  try {
    await post(path, body);
  } catch (err) {
    if (!(err instanceof Problem)) throw err;
    if (err.code === 'still_held') return { released: 0, remaining: 1, left_ms: err.leftMs };
    const endedBetweenRequests = err.code === 'stale_token' && isRepeat;
    if (!endedBetweenRequests) throw err;
  }
  return { released: 1, remaining: 0 };
}

/** @type {Step} */
const releaseAllStep = async (path, body) => /** @type {Api.ReleasedAll} */ (await post(path, body));

/**
 * Repeats a release until no lock remains, also through a failover, and returns the number of released locks.
 * @param {(isRepeat: boolean) => Promise<Api.ReleasedAll>} step
 * @param {(leftMs: number) => void} onWait
 * @param {boolean} [byClient] the locks are selected by their client, which a new leader may not recognize
 */
export async function repeat(step, onWait, byClient = false) {
  const began = performance.now();
  let released = 0;
  let remaining = 0;
  let unconfirmed = 0;
  let byClientToken = false;
  let answered = -Infinity; // the last sign that the release may be in progress
  let firstWasLost = false;
  while (performance.now() - began < releaseTime) {
    try {
      const progress = await step(answered > -Infinity);
      const missing = Math.max(0, remaining - progress.remaining - progress.released);
      released += progress.released;
      if (byClientToken) unconfirmed += missing;
      else released += missing; // they have ended between two requests
      remaining = progress.remaining;
      byClientToken = progress.by_client_token ?? false;
      if (remaining === 0 && unconfirmed > 0) throw lostTrack(locks(unconfirmed));
      if (remaining === 0 && progress.reserved) throw reservationsStay(released, progress.reserved);
      if (remaining === 0 && released === 0 && firstWasLost && byClient) throw lostTrack('the locks');
      if (remaining === 0) return released;
      answered = performance.now();
      onWait(progress.left_ms ?? 0);
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      if (answered === -Infinity && unknownCodes.includes(err.code)) {
        firstWasLost = true;
        answered = performance.now();
      }
      if (!outageCodes.includes(err.code) || performance.now() - answered > failoverTime) throw err;
      await new Promise((resolve) => setTimeout(resolve, retryTime));
    }
  }
  throw new Problem(409, { code: 'still_held', message: 'a holder has not stopped yet', hint: 'Repeat the release.' });
}

/** @param {string} subject the locks that the leader has stopped reporting, without having seen them end */
const lostTrack = (subject) =>
  new Problem(409, {
    code: 'unconfirmed',
    message: `${subject} may still be held`,
    hint:
      'The leader can’t match every lock to the client token, for example after a failover. ' +
      'Check the list of locks, and release what remains by its holder’s name or by its key.',
  });

/** @param {number} released @param {number} reserved */
const reservationsStay = (released, reserved) =>
  new Problem(409, {
    code: 'rejected',
    message: `released ${locks(released)}, but not ${locks(reserved)} with a reservation`,
    hint: 'Make sure that their work has stopped, and then release them at once.',
  });

/**
 * The dialog of a release. If it is closed early, the release goes on, and a notice gives the result.
 * @param {Omit<import('./dialog.js').Action<number>, 'send'> & {step: Step, atOnce?: boolean, onClose: () => void,
 *   onDone: () => void}} props With atOnce, the release doesn't wait for a holder.
 */
function ReleaseDialog({ step, atOnce = false, onClose, ...action }) {
  const [now, setNow] = useState(atOnce);
  const [freeAt, setFreeAt] = useState(0);
  const isOpen = useRef(true);
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );
  /** @param {string} path @param {object} body */
  const send = async (path, body) => {
    try {
      return await repeat(
        (isRepeat) => step(`${path}?now=${Number(now)}`, body, isRepeat),
        (leftMs) => setFreeAt(now ? 0 : performance.now() + leftMs),
        'client' in body,
      );
    } catch (err) {
      if (!isOpen.current && err instanceof Problem) notify(`The release is not confirmed: ${err.message}.`, true);
      throw err;
    } finally {
      setFreeAt(0);
    }
  };
  const close = () => isOpen.current && onClose();
  const choice = html`<label class="check">
      <input type="checkbox" name="now" checked=${now} disabled=${atOnce} onChange=${() => setNow(!now)} />
      Release at once, without waiting
    </label>
    ${now && html`<p class="wrong">Make sure that the work has stopped, or two clients can work at the same time.</p>`}`;
  return html`<${ActionDialog} ...${action} send=${send} cancel=${freeAt ? 'Close' : 'Cancel'} onClose=${close}>
    ${freeAt ? html`<${Waiting} until=${freeAt} />` : choice}
  </${ActionDialog}>`;
}

/** @param {{until: number}} props by performance.now() */
function Waiting({ until }) {
  tick.value;
  const left = duration(Math.max(0, until - performance.now()));
  return html`<p role="timer" aria-live="off">
    <b>Waiting up to ${left} for the work to stop.</b> Renewals are refused, even if you close this dialog.
  </p>`;
}

/** @param {{of: Api.Row, onClose: () => void, onDone: () => void}} props of: the grant */
export function ReleaseOne({ of: grant, onClose, onDone }) {
  const { key, token } = grant;
  const canStop = grant.stoppable && !grant.stop;
  const effect = grant.reserved
    ? `It is reserved for another ${duration(grant.expires_in_ms)}. A reservation has no process that could be told ` +
      'to stop, so the server can only release it at once.'
    : 'The server refuses its next renewal, and frees the lock when the holder has stopped or its lease of ' +
      `${duration(grant.lease_ms)} has run out.`;
  const says = html`<p><${Key} of=${key} whole link=${false} /></p>
    <p><b>${whoText(grant)}</b> holds this lock with fencing token <code>${token}</code>. ${effect}</p>
    ${canStop && html`<p><b>Try Stop first:</b> it gives this holder time to clean up.</p>`}
    <p class="muted">Other holders and later ones keep their locks.</p>`;
  return html`<${ReleaseDialog} title="Force release" path="/actions/force-release" body=${{ key, token }} says=${says}
    typed=${keyText(key)} typedName="key" button="Release lock" done="Lock released." step=${releaseOneStep}
    atOnce=${grant.reserved} onClose=${onClose} onDone=${onDone} />`;
}

/** A button with its dialog. @param {{of: Selection, onDone: () => void}} props */
export function ReleaseAllButton({ of, onDone }) {
  const [open, setOpen] = useState(false);
  return html`<button type="button" class="danger" onClick=${() => setOpen(true)}>Release all…</button>
    ${open && html`<${ReleaseAll} of=${of} onClose=${() => setOpen(false)} onDone=${onDone}/>`}`;
}

const title = 'Release all locks';

/**
 * The preview is loaded only once, so that the operator confirms what the dialog shows.
 * @param {{of: Selection, onClose: () => void, onDone: () => void}} props
 */
export function ReleaseAll({ of, onClose, onDone }) {
  const { data, problem } = useApi('/release-preview', of, 0);
  if (!data?.total) {
    const content = data ? html`<${NoLocks} of=${of} preview=${data} />` : html`<${Loading} />`;
    return html`<${Dialog} title=${title} onClose=${onClose}>
      ${problem ? html`<${Trouble} of=${problem} />` : content}
      <div class="buttons"><button type="button" onClick=${onClose}>Close</button></div>
    </${Dialog}>`;
  }

  const { total, excluded = 0, renewed, reserved = 0 } = data;
  const says = html`<p>This releases <b>${locks(total)}</b> ${which(of)}. Locks granted after this preview are not released.</p>
    ${excluded > 0 && html`<p>Outside your namespaces, ${locks(excluded)} ${excluded === 1 ? 'stays' : 'stay'}.</p>`}
    <dl class="facts">
      <${Parts} name="Clients" list=${data.clients} total=${total} />
      <${Parts} name="Prefixes" list=${data.prefixes} total=${total} />
    </dl>
    ${renewed > 0 && html`<p class="wrong">Holders have renewed ${count(renewed)} of them, and are probably still working.</p>`}
    ${reserved > 0 && html`<p>Of these, ${locks(reserved)} with a reservation can only be released at once.</p>`}
    <p>The server refuses further renewals, and frees each lock when its holder has stopped or its lease has run out.</p>`;
  const done = (/** @type {number} */ released) => `Released ${locks(released)}.`;
  return html`<${ReleaseDialog} title=${title} path="/actions/release-all" body=${{ ...of, up_to_token: data.up_to_token }}
    says=${says} typed=${String(total)} typedName=${`number ${total}`} button=${`Release ${locks(total)}`} done=${done}
    step=${releaseAllStep} onClose=${onClose} onDone=${onDone} />`;
}

/** Returns the words that follow "locks". @param {Selection} selection */
function which(selection) {
  if ('prefix' in selection) return html`with the prefix <${Key} of=${selection.prefix} whole link=${false} />`;
  return html`of <b><${Name} of=${selection.client} whole /></b>`;
}

/** @param {{of: Selection, preview: Api.ReleasePreview}} props */
function NoLocks({ of, preview }) {
  if (preview.excluded) return html`<p>No locks ${which(of)} are in your namespaces.</p>`;
  const advice = 'prefix' in of && html` To end cooldowns, use <code>ticketing locks release-all --cooldowns</code>.`;
  return html`<p>No locks ${which(of)} are held.${advice}</p>`;
}

/** @param {{name: string, list: Api.UsagePart[], total: number}} props */
function Parts({ name, list, total }) {
  const shown = list.slice(0, listed);
  const rest = shown.reduce((n, p) => n - p.count, total);
  return html`<dt>${name}</dt>
    <dd>
      ${shown.map((p) => html`<div><bdi>${keyText(p.name)}</bdi> <span class="muted">${locks(p.count)}</span></div>`)}
      ${rest > 0 && html`<div class="muted">others: ${locks(rest)}</div>`}
    </dd>`;
}
