// Deploy: creates the bundle of a new cluster from a form.
import { useEffect, useMemo, useRef, useState } from '../../vendor/hooks.mjs';
import { html, Title, Trouble, Loading, Name } from '../ui.js';
import { Dialog, ActionDialog, save } from '../dialog.js';
import { post, download, Problem } from '../api.js';
import { hasRole, notify, href, thisNode } from '../state.js';
import { Command, Copy, Menu, Warning } from '../parts/controls.js';
import { ClientsSection, NamespacesSection, UsersSection } from '../deploy/access.js';
import { useDraft } from '../deploy/draft.js';
import { ExtrasSection } from '../deploy/extras-card.js';
import { binder, Field, reveal } from '../deploy/fields.js';
import { fieldName, inWords } from '../deploy/labels.js';
import { HostsCard, NodesSection, TargetCard } from '../deploy/nodes.js';
import * as options from '../deploy/options.js';
import { Preview } from '../deploy/preview.js';
import { ProviderSection } from '../deploy/provider.js';
import { shownOf, shows, unanswered, withExamples } from '../deploy/shown.js';
import { changes, initialSpec, numberFaults, requestOf } from '../deploy/spec.js';
import { Summary } from '../deploy/summary.js';

const question = 'Set up a new cluster';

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
  if (!alone && !thisNode.value) return html`<${Loading} />`;
  if (!alone && !hasRole('admin')) {
    return html`<${Title} title="Deploy" question=${question} />
      <${Warning} tone="info" says="Only users with the admin role can create keys and tokens here." open>
        <p>To open this page on your own machine, run:</p><${Command} text="ticketing generate --web" />
      <//>`;
  }
  const defaults = thisNode.value?.appliance ? { ...initialSpec(), target: 'appliance' } : initialSpec();
  return html`<${Form} alone=${alone} defaults=${defaults} />`;
}

/** Opens the sections with some fields, whenever that list changes. @param {{field: string}[]} list */
function useRevealed(list) {
  const paths = list.map(({ field }) => field);
  useEffect(() => paths.forEach(reveal), [paths.join()]);
}

/** @param {{alone: boolean, defaults: Spec}} props */
function Form({ alone, defaults }) {
  const { draft, update, set, leaveField, reset } = useDraft(defaults);
  const [dialog, setDialog] = useState('');
  const [made, setMade] = useState(false);
  const spec = useMemo(() => shownOf(draft.spec), [draft.spec]);
  const request = useMemo(() => requestOf(withExamples(spec), draft.webhookURL), [spec, draft.webhookURL]);
  const { preview, problem, checking } = useCheck(request, numberFaults(spec));

  const missing = unanswered(spec);
  const faults = (preview?.faults ?? []).filter(({ field }) => !missing.some((path) => field.startsWith(path)));
  const linked = draft.isLinked ? changes(spec, shownOf(defaults)) : [];
  useRevealed(faults);
  useRevealed(linked);

  const ready = preview !== null && missing.length === 0 && faults.length === 0 && !checking && !problem;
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
  const worded = faults.map((fault) => ({ ...fault, text: inWords(fault, spec) }));
  const props = { spec: draft.spec, aside: draft.aside ?? {}, completed, faults: worded, set };
  const close = () => setDialog('');
  return html`<${Title} title="Deploy" question=${question}>
      <${Menu}>
        <button type="button" onClick=${() => setDialog('toml')} disabled=${!preview?.toml}>Show cluster.toml…</button>
        <button type="button" onClick=${copyLink}>Copy link</button>
        <button type="button" onClick=${() => setDialog('reset')}>Start over…</button>
      <//>
    </${Title}>
    ${linked.length > 0 && html`<${FromLink} changed=${linked} spec=${spec} />`}
    ${thisNode.value?.clustered && html`<${NewCluster} />`}
    <${Cleared} labels=${draft.cleared} onAccept=${() => update({ cleared: [] })} />
    ${problem && html`<${Trouble} of=${problem} />`}
    <form class="deploy" onSubmit=${(/** @type {Event} */ e) => e.preventDefault()} onfocusout=${leaveField}>
      <div class="stack questions">
        <${TargetCard} ...${props} />
        <${HostsCard} ...${props} />
        <section class="card flush step">
          <header><h2>Anything else?</h2><span class="muted">The defaults suit most clusters.</span></header>
          ${shows(spec, 'gateway') && html`<${options.NetworkSection} ...${props} />`}
          <${ClientsSection} ...${props} />
          <${UsersSection} ...${props} />
          <${options.NotificationsSection} url=${draft.webhookURL} faults=${worded}
            onChange=${(/** @type {string} */ webhookURL) => update({ webhookURL })} />
          <${options.EncryptionSection} ...${props} />
          <${NodesSection} ...${props} />
          ${shows(spec, 'image') && html`<${options.ContainersSection} ...${props} />`}
          <${NamespacesSection} ...${props} />
          <${ProviderSection} ...${props} />
          <${options.OutboundSection} ...${props} />
          <${options.LimitsSection} ...${props} />
          <${ExtrasSection} spec=${draft.spec} onChange=${(/** @type {Spec} */ rest) => update({ spec: rest })} />
        </section>
      </div>
      <${Summary} spec=${completed?.node && missing.length === 0 ? completed : spec} faults=${faults}
        notes=${preview?.notes ?? []} missing=${missing} checking=${checking}>
        <${Field} ...${binder(draft.spec, '', worded, set)('name')} />
        <button type="button" class="primary" disabled=${!ready} onClick=${() => (alone ? make() : setDialog('make'))}>
          Create bundle${alone ? '' : '…'}
        </button>
        <small class="muted">You get each node’s configuration, certificates and tokens, with a guide.</small>
      <//>
      <${Preview} files=${preview?.files ?? []} />
    </form>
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
  return html`<${Warning} tone="info" says="Your current cluster won’t change.">
    <p>
      A bundle has new tokens and certificates, so don’t use it for the cluster that you’re signed in to.
      To change that one, open <a href=${href('/settings')}>Settings</a>.
    </p>
  <//>`;
}

/** @param {{labels: string[], onAccept: () => void}} props */
function Cleared({ labels, onAccept }) {
  if (labels.length === 0) return null;
  return html`<div class="cleared" role="alert">
    <${Warning} says="Enter again: ${labels.join(', ')}" open>
      <p>This page doesn’t store anything that may contain a secret, so your input was cleared.</p>
      <button type="button" class="small" onClick=${onAccept}>Leave empty</button>
    <//>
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

/** @type {Record<string, string>} */
const switchWords = { true: 'on', false: 'off' };

/** @param {{changed: ReturnType<typeof changes>, spec: Spec}} props */
function FromLink({ changed, spec }) {
  const rows = changed.map(({ field, value }) => {
    const shown = Object.hasOwn(switchWords, value) ? switchWords[value] : value;
    return html`<li><${Name} of=${fieldName(field, spec)} whole />: <b><${Name} of=${shown} whole /></b></li>`;
  });
  return html`<div class="from-link" role="alert">
    <${Warning} says="A link filled in this form. Check its values before you create the bundle.">
      <p>These differ from the defaults, and their sections are open:</p><ul>${rows}</ul>
    <//>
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
    <p>This file contains the form, except for the webhook URL. To create the bundle, save it and run:</p>
    <${Command} text="ticketing generate render cluster.toml" />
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
      <p>
        ${saved} Unpack it, attach each ISO file below to its appliance as a CD, and restart the appliances.
        Then sign in with the admin token in <code>${token}</code>.
      </p>
    </${TextDialog}>`;
  }

  const commands = `tar -xzf ${name}.tar.gz\nticketing generate verify ${name}\nless ${name}/README.md`;
  return html`<${TextDialog} title="Bundle created" label="Commands" text=${commands} onClose=${onClose}>
    <p>${saved} To install the cluster, unpack the file and follow its README.md:</p>
  </${TextDialog}>`;
}

/** A text to copy. @param {{title: string, label: string, text: string, onClose: () => void, children: Content}} props */
function TextDialog({ title, label, text, onClose, children }) {
  return html`<${Dialog} title=${title} onClose=${onClose}>
    ${children}
    <pre class="raw" tabindex="0" aria-label=${label}>${text}</pre>
    <div class="buttons"><${Copy} text=${text} /><button type="button" class="primary" onClick=${onClose}>Close</button></div>
  </${Dialog}>`;
}
