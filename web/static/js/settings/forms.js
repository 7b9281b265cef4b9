// The fields of a new client or user, and of a receiver.
import { useRef } from '../../vendor/hooks.mjs';
import { html } from '../ui.js';
import { binder, Check, Choice, Field, ListField } from '../deploy/fields.js';
import { formatNames, prefixText } from './words.js';

/**
 * @typedef {object} Props
 * @property {Api.ConsoleChange} change
 * @property {(fields: Partial<Api.ConsoleChange>) => void} set
 * @property {string[]} prefixes of all namespaces
 */

/** @param {Props} props */
export function ClientFields(props) {
  const bind = binder(props.change, '', [], props.set);
  return html`<${Field} label="Name" ...${bind('name')} placeholder="billing" hint="The application that will use the token." />
    <${Prefixes} ...${props} legend="Allow it in these namespaces" />`;
}

const roles = [
  { value: 'viewer', name: 'viewer: sees locks and jobs' },
  { value: 'operator', name: 'operator: also sees job output and the audit log' },
  { value: 'admin', name: 'admin: can change everything' },
];

/** @param {Props} props */
export function UserFields(props) {
  const { change, set } = props;
  const canManage = change.role !== 'admin';
  return html`<${Field} label="Name" ...${binder(change, '', [], set)('name')} hint="The audit log shows this name." />
    <${Choice} label="Role" at="role" value=${change.role} options=${roles}
      onChange=${(/** @type {Api.ConsoleChange['role']} */ role) => set({ role })} />
    ${canManage && html`<${Prefixes} ...${props} legend="Let the user stop jobs and release locks in" />`}`;
}

const formatChoices = { ...formatNames, slack: 'Webhook: Slack, Mattermost or your own program' };
const formats = Object.entries(formatChoices).map(([value, name]) => ({ value, name }));

/** The secret of each format. @type {Record<string, {member: 'url' | 'routing_key', label: string, placeholder?: string}>} */
const secrets = {
  slack: { member: 'url', label: 'Webhook URL', placeholder: 'https://…' },
  teams: { member: 'url', label: 'Workflow URL' },
  pagerduty: { member: 'routing_key', label: 'Integration key' },
  alertmanager: { member: 'url', label: 'URL', placeholder: 'https://HOST:9093' },
  email: { member: 'url', label: 'Mail server URL', placeholder: 'smtp://HOST:25 or smtps://USER:PASSWORD@HOST' },
};

/** @param {Props} props */
export function ReceiverFields(props) {
  const { change, set, prefixes } = props;
  const bind = binder(change, '', [], set);
  const isNew = change.kind === 'add-receiver';
  const { member, ...secret } = secrets[change.format ?? 'slack'];
  const hint = isNew
    ? 'This is a secret, so the console won’t show it again.'
    : 'Leave it empty to keep the stored one, unless you change the type or the addresses.';
  const typed = useRef(/** @type {Record<string, object>} */ ({})); // by type: a secret is for one service
  const setFormat = (/** @type {NonNullable<Api.ConsoleChange['format']>} */ format) => {
    const { url, routing_key: key, to, from } = change;
    typed.current[change.format ?? ''] = { url, routing_key: key, to, from };
    set({ format, url: '', routing_key: '', to: [], from: '', ...typed.current[format] });
  };
  const addresses = html`<${ListField} label="To" ...${bind('to')} placeholder="ops@example.com" />
    <${Field} label="From (optional)" ...${bind('from')} />`;
  const endpoint = html`<${Field} label="Events URL (optional)" ...${bind('url')}
    hint="Only for an account outside the US region. Enter it again whenever you enter a new key." />`;
  const withOtherKeys = prefixes.length > 0 || change.namespaces ? [...new Set([...prefixes, ''])] : [];
  return html`${isNew && html`<${Field} label="Name" ...${bind('name')} placeholder="ops" />`}
    <${Choice} label="Type" at="format" value=${change.format} options=${formats} onChange=${setFormat} />
    <${Field} ...${secret} ...${bind(member)} type="password" hint=${hint} />
    ${change.format === 'email' && addresses}
    ${change.format === 'pagerduty' && endpoint}
    <${Prefixes} ...${props} prefixes=${withOtherKeys} legend="Send only alerts about jobs in"
      hint="Choose none to send all alerts." />`;
}

/** @param {Props & {legend: string, hint?: string}} props */
function Prefixes({ change: { namespaces = [] }, set, prefixes, legend, hint }) {
  if (prefixes.length === 0) return null;
  const boxes = prefixes.map((prefix) => {
    const others = namespaces.filter((chosen) => chosen !== prefix);
    return html`<${Check} at="namespace" label=${prefixText(prefix)} value=${namespaces.includes(prefix)}
      onChange=${(/** @type {boolean} */ on) => set({ namespaces: on ? [...others, prefix] : others })} />`;
  });
  return html`<fieldset class="choices">
    <legend>${legend}</legend>${boxes}${hint && html`<small class="muted">${hint}</small>`}
  </fieldset>`;
}
