// The page for a browser without a session: the identity provider, if there is one, and the form for a token or code.
import { useState, useEffect } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { get, Problem, signIn } from '../api.js';
import { Explain } from '../explain.js';
import { Command, Warning } from '../parts/controls.js';
import { currentPage, loadSession, route } from '../state.js';
import { keepWantedPage } from '../signin/link.js';
import { NoGrant } from '../signin/no-grant.js';
import { goToProvider, progress, signInAutomatically, stopAutomaticSignIn } from '../signin/provider.js';
import { readSecret } from '../signin/secret.js';

/** How long the page waits before it asks an unreachable server again, in ms. */
const retryTime = 2000;

/** Returns the sign-in methods. If a provider is known, it starts the automatic sign-in. Otherwise, the issuer is ''. */
function useOffer() {
  const [offer, setOffer] = useState({ issuer: '', wantsCode: false });
  const [failures, setFailures] = useState(0);
  useEffect(() => {
    let shown = true;
    const received = (/** @type {{issuer: string, screen_code?: boolean}} */ provider) => {
      if (!shown) return;
      setOffer({ issuer: provider.issuer, wantsCode: Boolean(provider.screen_code) });
      if (provider.issuer) signInAutomatically();
    };
    const failed = (/** @type {Problem} */ problem) => {
      const isTemporary = problem.status === 0 || problem.status >= 500;
      if (isTemporary) setTimeout(() => shown && setFailures(failures + 1), retryTime);
    };
    get('/session/provider').then(received, failed);
    return () => {
      shown = false;
    };
  }, [failures]);
  return offer;
}

/** @param {{of: Problem}} props */
function Wrong({ of }) {
  return html`<p class="wrong" role="alert">${of.message}. <span class="muted">${of.hint}</span></p>`;
}

/** @param {{issuer: string}} props */
function ProviderButton({ issuer }) {
  const { leaving, problem } = progress.value;
  const { hostname } = new URL(issuer);
  return html`<button type="button" class="primary provider" disabled=${leaving} onClick=${() => goToProvider('')}>
      ${leaving ? 'Signing in' : 'Sign in'} with ${hostname}${leaving && '…'}
    </button>
    ${problem && html`<${Wrong} of=${problem} />`}
    <p class="or">or</p>`;
}

/** @param {{isSecond: boolean, wantsCode: boolean}} props isSecond: the provider is the first choice */
function CredentialForm({ isSecond, wantsCode }) {
  const [token, setToken] = useState('');
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    try {
      await signIn('/session', { token: token.trim() });
      if (isSecond) stopAutomaticSignIn();
      if (currentPage().path === '/signin') location.hash = '#/';
      await loadSession();
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      setProblem(err);
    }
  };
  const kind = wantsCode
    ? { type: 'text', class: 'mono', autocomplete: 'one-time-code', placeholder: 'XXXX-XXXX', spellcheck: false }
    : { type: 'password', autocomplete: 'current-password' };
  const where = wantsCode
    ? 'The code is on the appliance’s screen. To see it, open the virtual machine in your hypervisor.'
    : html`It is in <code>admins/NAME/admin-token</code>, in the directory that <code>ticketing generate</code> created.`;
  return html`<form onSubmit=${submit}>
    <label class="field">${wantsCode ? 'Sign-in code' : 'Admin token'}
      <input ...${kind} name="token" value=${token} autofocus maxlength="256"
        onInput=${(/** @type {Typed} */ event) => setToken(event.currentTarget.value)} />
      <small>${where}</small>
    </label>
    ${problem && html`<${Wrong} of=${problem} />`}
    <button type="submit" class=${isSecond ? '' : 'primary'} disabled=${token.trim() === ''}>
      ${isSecond ? 'Sign in with the token' : 'Sign in'}
    </button>
  </form>`;
}

export function SignIn() {
  const { issuer, wantsCode } = useOffer();
  useEffect(() => {
    document.title = 'Sign in · Ticketing';
  }, []);
  useEffect(() => {
    if (route.value === '/' || currentPage().path.startsWith('/signin')) return;
    keepWantedPage(route.value);
    return () => keepWantedPage();
  }, [route.value]);
  const brand = html`<div class="brand"><img src="icon.svg" alt="" />Ticketing</div>`;
  const help = html`<p class="muted">
    <${Explain} topic="sign-in">Help with signing in</${Explain}> · <a class="explain" href="manual/">Manual</a>
  </p>`;
  const { sent } = progress.value;
  if (sent) return html`<main class="signin explains" id="main">${brand}<${NoGrant} sent=${sent} />${help}</main>`;

  const isLinkUsed = currentPage().path === '/signin';
  const hasEnded = readSecret() !== ''; // a sign-out removes the secret
  const notice = isLinkUsed
    ? html`<${Warning} says="This sign-in link has expired or was already used." />`
    : hasEnded && html`<${Warning} tone="info" says="Your session has ended. Sign in again to continue." />`;
  const aboutLinks = html`<div class="about-links">
    <p class="muted">If the server has no admin tokens, get a one-time sign-in link on its host:</p>
    <${Command} text="ticketing admin link" />
  </div>`;
  return html`<main class="signin" id="main">
    ${brand} ${notice && html`<div role="alert">${notice}</div>`}
    <div class="card">
      <h1>Sign in</h1>
      ${issuer && html`<${ProviderButton} issuer=${issuer} />`}
      <${CredentialForm} isSecond=${issuer !== ''} wantsCode=${wantsCode} />
    </div>
    ${(isLinkUsed || (!issuer && !wantsCode)) && aboutLinks} ${help}
  </main>`;
}
