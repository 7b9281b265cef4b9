// Deploy: creates the bundle of a new cluster from a form.
import { useEffect, useMemo, useRef, useState } from '../../vendor/hooks.mjs';
import { html, Title, Trouble, Badge, Empty, Loading, Name } from '../ui.js';
import { Dialog, ActionDialog, save } from '../dialog.js';
import { get, post, download, Problem } from '../api.js';
import { hasRole, notify, href, thisNode } from '../state.js';
import { useDraft } from '../deploy/draft.js';
import { shownOf, shows } from '../deploy/shown.js';
import { changes, initialSpec, numberFaults, requestOf, unanswered } from '../deploy/spec.js';
import {
  ClusterCard,
  EncryptionCard,
  NamespacesCard,
  NodesCard,
  NotificationsCard,
  PeopleCard,
  RestCard,
} from '../deploy/form.js';
import { ExtrasCard } from '../deploy/extras-card.js';
import { NetworkCard, OutboundCard } from '../deploy/network.js';
import { ProviderCard } from '../deploy/provider.js';
import { Copy, Files, Findings, Picture, Snippets } from '../deploy/preview.js';

/** The delay after the last key press before the form is checked, in ms. */
const pause = 250;

/** @typedef {import('../deploy/spec.js').Spec} Spec */
/** @typedef {ReturnType<typeof requestOf>} BundleRequest */

/**
 * Lets the server check the form, shortly after its last change.
 * @param {BundleRequest} request
 * @param {Api.Fault[]} faults those that the page has found itself, and that would keep the server from reading the form
 * @returns {{preview: Api.Preview | null, problem: Problem | null, checking: boolean}}
 */
function useCheck(request, faults) {
  const [state, setState] = useState({
    preview: /** @type {Api.Preview | null} */ (null),
    problem: /** @type {Problem | null} */ (null),
    of: /** @type {BundleRequest | null} */ (null),
  });
  const newest = useRef(request);
  newest.current = request;
  useEffect(() => {
    if (faults.length > 0) return undefined;
    const timer = setTimeout(async () => {
      try {
        const preview = /** @type {Api.Preview} */ (await post('/deploy/check', request));
        if (newest.current === request) setState({ preview, problem: null, of: request });
      } catch (err) {
        if (!(err instanceof Problem)) throw err;
        if (err.code === 'unanswered') err.hint = 'The form wasn’t checked. Change a field to try again.';
        if (newest.current === request) setState((s) => ({ ...s, problem: /** @type {Problem} */ (err), of: request }));
      }
    }, pause);
    return () => clearTimeout(timer);
  }, [request]);
  if (faults.length > 0) return { preview: { faults, notes: [], toml: '', files: [] }, problem: null, checking: false };
  return { preview: state.preview, problem: state.problem, checking: state.of !== request };
}

/** @param {{alone?: boolean}} props alone: the page runs without a server, so there is no audit log */
export function Deploy({ alone = false }) {
  const [isAppliance, setIsAppliance] = useState(alone ? false : undefined);
  useEffect(() => {
    if (alone) return;
    get('/node', {}).then(
      (node) => setIsAppliance(Boolean(node.appliance)),
      () => setIsAppliance(false), // the form's own request shows the problem
    );
  }, []);
  if (isAppliance === undefined) return html`<${Loading} />`;
  if (!alone && !hasRole('admin')) {
    return html`<${Title} title="Deploy" question="Create the certificates, tokens and configuration of a new cluster"/>
      <div class="banner" role="alert">Only users with the admin role can create keys and tokens here.
        <small>To open this page on your own machine, run <code>ticketing generate --web</code>.</small></div>`;
  }
  const defaults = isAppliance ? { ...initialSpec(), target: 'appliance' } : initialSpec();
  return html`<${Form} alone=${alone} defaults=${defaults} />`;
}

/** @param {{alone: boolean, defaults: Spec}} props */
function Form({ alone, defaults }) {
  const { draft, update, set, leaveField, reset } = useDraft(defaults);
  const [dialog, setDialog] = useState('');
  const [made, setMade] = useState(false);
  const spec = useMemo(() => shownOf(draft.spec), [draft.spec]);
  const request = useMemo(() => requestOf(spec, draft.webhookURL), [spec, draft.webhookURL]);
  const { preview, problem, checking } = useCheck(request, numberFaults(spec));

  const open = unanswered(spec);
  const isComplete = open.length === 0;
  const faults = (preview?.faults ?? []).filter((f) => !open.includes(f.field));
  const ready = preview !== null && isComplete && faults.length === 0 && !checking && !problem;
  const make = async () => {
    try {
      save(await download('/deploy/bundle', request), `${spec.name}.tar.gz`);
      setMade(true);
    } catch (err) {
      if (!(err instanceof Problem)) throw err;
      notify(`${err.message}. ${err.hint}`, true);
    }
  };
  const completed = /** @type {Spec | undefined} */ (preview?.spec);
  const props = { spec: draft.spec, completed, faults, set };
  const linked = draft.isLinked ? changes(spec, shownOf(defaults)) : [];
  const beside = html`<${Beside} spec=${completed?.node ? completed : spec} preview=${preview} checking=${checking} />`;
  const close = () => setDialog('');
  return html`${linked.length > 0 && html`<${FromLink} changed=${linked} />`}
    <${Title} title="Deploy" question="Create the certificates, tokens and configuration of a new cluster">
      <button type="button" onClick=${() => setDialog('reset')}>Start over…</button>
      <button type="button" onClick=${() => setDialog('toml')} disabled=${!preview?.toml}>Show cluster.toml…</button>
      <button type="button" onClick=${copyLink}>Copy link</button>
      <button type="button" class="primary" disabled=${!ready} onClick=${() => (alone ? make() : setDialog('make'))}>
        Create bundle${alone ? '' : '…'}
      </button>
    </${Title}>
    ${thisNode.value?.clustered && html`<${NewCluster} />`}
    ${draft.cleared.length > 0 && html`<${Cleared} labels=${draft.cleared} onAccept=${() => update({ cleared: [] })} />`}
    ${problem && html`<${Trouble} of=${problem} />`}
    <div class="deploy">
      <form onSubmit=${(/** @type {Event} */ e) => e.preventDefault()} onfocusout=${leaveField}>
        <${ClusterCard} ...${props} />
        <${NodesCard} ...${props} />
        ${shows(spec, 'gateway') && html`<${NetworkCard} ...${props} />`}
        <${EncryptionCard} ...${props} />
        <${PeopleCard} ...${props} />
        <${NotificationsCard} url=${draft.webhookURL} faults=${faults}
          onChange=${(/** @type {string} */ webhookURL) => update({ webhookURL })} />
        <${NamespacesCard} ...${props} />
        <${ProviderCard} ...${props} />
        <${OutboundCard} ...${props} />
        <${RestCard} ...${props} />
        <${ExtrasCard} spec=${draft.spec} onChange=${(/** @type {Spec} */ rest) => update({ spec: rest })} />
      </form>
      ${isComplete ? beside : html`<${Unanswered} />`}
    </div>
    ${
      dialog === 'make' &&
      html`<${MakeDialog} name=${spec.name} request=${request} onClose=${close}
      onDone=${() => setMade(true)} />`
    }
    ${made && html`<${Made} spec=${spec} onClose=${() => setMade(false)} />`}
    ${dialog === 'reset' && html`<${ResetDialog} onReset=${reset} onClose=${close} />`}
    ${dialog === 'toml' && html`<${TomlDialog} toml=${preview?.toml ?? ''} onClose=${close} />`}`;
}

function NewCluster() {
  return html`<div class="banner reminder">
    <div>
      This page creates a new cluster.
      <small>Its bundle has new tokens and certificates, so don’t use it to change the cluster that you’re signed in to.</small>
    </div>
    <a class="button" href=${href('/settings')}>Open Settings</a>
  </div>`;
}

/** @param {{labels: string[], onAccept: () => void}} props */
function Cleared({ labels, onAccept }) {
  return html`<div class="banner reminder cleared" role="alert">
    <div>
      <span class="says">Enter again: ${labels.join(', ')}</span>
      <small>This page doesn’t store anything that may contain a secret, so your input was cleared.</small>
    </div>
    <button type="button" onClick=${onAccept}>Leave empty</button>
  </div>`;
}

/** @param {{onReset: () => void, onClose: () => void}} props */
function ResetDialog({ onReset, onClose }) {
  const confirm = () => {
    onReset();
    onClose();
  };
  return html`<${Dialog} title="Start over" onClose=${onClose}>
    <p>This discards everything that you or a link have entered.</p>
    <div class="buttons">
      <button type="button" onClick=${onClose}>Cancel</button>
      <button type="button" class="primary danger" onClick=${confirm}>Start over</button>
    </div>
  </${Dialog}>`;
}

function copyLink() {
  navigator.clipboard.writeText(location.href).then(
    () => notify('Copied. The link contains the form, but no secrets.'),
    () => notify('Copy failed.', true),
  );
}

/** @param {{changed: ReturnType<typeof changes>}} props */
function FromLink({ changed }) {
  return html`<section class="card from-link" role="alert">
    <b>A link filled in this form</b>
    <p>Check everything that differs from the defaults before you create the bundle:</p>
    <ul class="findings">
      ${changed.map((c) => html`<li><code><${Name} of=${c.field} whole /></code> <${Name} of=${c.value} whole /></li>`)}
    </ul>
  </section>`;
}

/** Takes the place of the preview until each appliance has an address. */
function Unanswered() {
  return html`<div class="beside">
    <section class="card">
      <${Empty} title="Enter an address for each node">
        <p>You get a bundle with one ISO file for each appliance. Attach it to the virtual machine, and restart that machine.</p>
      </${Empty}>
    </section>
  </div>`;
}

/** The preview beside the form. @param {{spec: Spec, preview: Api.Preview | null, checking: boolean}} props */
function Beside({ spec, preview, checking }) {
  const files = preview?.files ?? [];
  return html`<div class="beside">
    <section class="card">
      <header><h2>Overview</h2><span class="more">${checking && html`<${Badge}>checking</${Badge}>`}</span></header>
      <${Picture} spec=${spec} />
      <div aria-live="polite">${preview && html`<${Findings} faults=${preview.faults} notes=${preview.notes} />`}</div>
    </section>
    <section class="card">
      <header>
        <h2>Files</h2>
        <span class="muted">${files.length > 0 && `${files.length} files; secrets are created with the bundle`}</span>
      </header>
      ${preview ? html`<${Files} files=${files} />` : checking && html`<${Loading} />`}
    </section>
    ${preview && html`<${Snippets} files=${files} spec=${spec} />`}
  </div>`;
}

/** @param {{name: string, request: BundleRequest, onClose: () => void, onDone: () => void}} props */
function MakeDialog({ name, request, onClose, onDone }) {
  const says = html`<p>
    This creates new keys, certificates and tokens for the cluster <b>${name}</b> and sends them to this
    browser. <b>The server keeps no copy.</b>
  </p>`;
  return html`<${ActionDialog} title="Create bundle" path="/deploy/bundle" body=${request} says=${says}
    button="Create bundle" done="Bundle created. Store it as you store passwords." file="${name}.tar.gz"
    onClose=${onClose} onDone=${onDone} />`;
}

/** @param {{toml: string, onClose: () => void}} props */
function TomlDialog({ toml, onClose }) {
  return html`<${TextDialog} title="cluster.toml" label="cluster.toml" text=${toml} onClose=${onClose}>
    This file contains the form, except for the webhook URL, which is a secret.
    To create the bundle on the command line, save the file and run <code>ticketing generate render cluster.toml</code>.
  </${TextDialog}>`;
}

/** @param {{spec: Spec, onClose: () => void}} props */
function Made({ spec: { name, target, node, admin, client_tls: tls }, onClose }) {
  const saved = html`Your browser saves <b>${name}.tar.gz</b>. It contains every key and token of the cluster:
    store it as you store passwords.`;
  const hasCompleteISOs = target === 'appliance' && tls.mode !== 'provided';
  if (hasCompleteISOs) {
    const files = node.map((n) => `${name}/nodes/${n.id}/appliance.iso`).join('\n');
    const token = `${name}/admins/${admin.find((user) => user.role === 'admin')?.name}/admin-token`;
    return html`<${TextDialog} title="Bundle created" label="ISO files" text=${files} onClose=${onClose}>
      ${saved} Unpack it, attach each ISO file below to its appliance as a CD, and restart the appliances.
      Then sign in with the admin token in <code>${token}</code>.
    </${TextDialog}>`;
  }

  const commands = `tar -xzf ${name}.tar.gz\nticketing generate verify ${name}\nless ${name}/README.md`;
  return html`<${TextDialog} title="Bundle created" label="Commands" text=${commands} onClose=${onClose}>
    ${saved} To install the cluster, unpack the file and follow its README.md:
  </${TextDialog}>`;
}

/** A text to copy. @param {{title: string, label: string, text: string, onClose: () => void, children: Content}} props */
function TextDialog({ title, label, text, onClose, children }) {
  return html`<${Dialog} title=${title} onClose=${onClose}>
    <p>${children}</p>
    <pre class="raw" tabindex="0" aria-label=${label}>${text}</pre>
    <div class="buttons"><${Copy} text=${text} /><button type="button" class="primary" onClick=${onClose}>Close</button></div>
  </${Dialog}>`;
}
