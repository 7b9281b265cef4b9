// The last step of an action that needs a recent sign-in.
import { useEffect, useRef, useState } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { postSlow, Problem } from '../api.js';
import { ActionDialog } from '../dialog.js';
import { goToProvider, loginFailure, progress } from '../signin/provider.js';
import { notify, session } from '../state.js';

/** Offers a new sign-in to a user of the identity provider. That leaves the page, so forms offer it before any input. */
export function ProviderPrompt() {
  if (!session.value?.identity) return null;
  const { leaving, problem } = progress.value;
  return html`<div class="note">
    <p>Changes need a sign-in from the last five minutes, or an admin token.</p>
    ${loginFailure.value && html`<p class="wrong">${loginFailure.value}</p>`}
    <button type="button" disabled=${leaving} onClick=${() => goToProvider('login')}>Sign in again</button>
    ${problem && html`<p class="wrong" role="alert">${problem.message}.</p>`}
  </div>`;
}

/**
 * An ActionDialog that asks for the admin token if the sign-in is too old. The token goes with the request, because a new session
 * would end the current one, and with it the page that has to show the new secret.
 * @param {Omit<Parameters<typeof ActionDialog>[0], 'send'> &
 *   {isFresh: boolean, read: (response: Response, token: string) => Promise<unknown>}} props
 */
export function Confirm({ isFresh, read, ...action }) {
  const [needsToken, setNeedsToken] = useState(!isFresh);
  const [token, setToken] = useState('');
  const isOpen = useRef(true);
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );
  /** @param {string} path @param {object} body */
  const send = async (path, body) => {
    const entered = token.trim();
    try {
      return await postSlow(path, body, { token: entered, read: (response) => read(response, entered) });
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      if (err.code === 'sign_in_again') setNeedsToken(true);
      if (err.code === 'unanswered' && 'change' in body)
        err.hint += ' To replace a new token that didn’t arrive, rotate it.';
      if (!isOpen.current) notify(`${action.title} failed: ${err.message}. ${err.hint}`, true);
      throw err;
    }
  };
  const proof = html`<${ProviderPrompt} />
    <label class="field">
      Your admin token
      <input type="password" name="token" value=${token} required autofocus
        pattern="[ -~]+" maxlength="256" autocomplete="current-password"
        onInput=${(/** @type {Typed} */ e) => setToken(e.currentTarget.value)} />
      <small>Enter it again to confirm that it’s you.</small>
    </label>`;
  return html`<${ActionDialog} ...${action} send=${send}>${needsToken && proof}<//>`;
}
