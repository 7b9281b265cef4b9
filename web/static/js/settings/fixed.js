// The cards of the Settings page whose content only commands can change.
import { html, Badge } from '../ui.js';
import { count, day } from '../format.js';
import { Facts } from '../parts/facts.js';
import { thisNode } from '../state.js';
import { prefixText } from './words.js';

/** @typedef {import('./lists.js').Props} Props */

/** @param {{title: string, button?: string, onClick: () => void, children: Content}} props */
export function SideCard({ title, button, onClick, children }) {
  const action = html`<button type="button" class="small quiet" onClick=${onClick}>${button}</button>`;
  return html`<section class="card" aria-label=${title}>
    <header><h2>${title}</h2>${button && action}</header>
    ${children}
  </section>`;
}

/** @param {Props} props */
export function Namespaces({ of: { namespaces }, open }) {
  const rows = namespaces?.map((n) => html`<li><b>${prefixText(n.prefix)}</b><small>${rulesText(n)}</small></li>`);
  return html`<${SideCard} title="Namespaces" button="Change…" onClick=${() => open({ kind: 'edit', name: '' })}>
    ${rows ? html`<ul>${rows}</ul>` : html`<p class="muted">There are none, so every client can use every key.</p>`}
  <//>`;
}

/** @param {Api.InventoryNamespace} namespace */
function rulesText({ clients = ['all clients'], observers, max_locks: locks, max_waiters: waiters }) {
  const parts = [
    clients.length > 0 ? `for ${clients.join(', ')}` : 'closed to all clients',
    observers && `observed by ${observers.join(', ')}`,
    locks && `lock quota ${count(locks)}`,
    waiters && `waiter quota ${count(waiters)}`,
  ];
  return parts.filter(Boolean).join(' · ');
}

/** @type {Record<string, string>} */
const limitNames = {
  max_waiters: 'Waiters per key',
  max_total_waiters: 'Waiters in total',
  max_connections: 'TCP connections',
  'http.max_connections': 'HTTP connections',
};

/** @param {Props} props */
export function Limits({ of: { limits = [] }, open }) {
  const facts = limits.map(({ setting, value }) => [
    html`<span title=${setting}>${limitNames[setting]}</span>`,
    count(value),
  ]);
  return html`<${SideCard} title="Limits" button="Change…" onClick=${() => open({ kind: 'edit', name: '' })}>
    <${Facts} of=${facts} />
  <//>`;
}

/** @type {Record<string, string>} */
const certificateNames = {
  client_listener: 'Client port',
  client_listener_ca: 'Client port’s CA',
  cluster: 'Cluster port',
  cluster_ca: 'Cluster CA',
  admin: 'Console',
  admin_ca: 'Console’s CA',
  client_ca: 'Clients’ CA',
};

/** @param {Props} props */
export function Certificates({ of: { certificates }, open }) {
  const facts = certificates?.map((c) => [certificateNames[c.use], validity(c)]);
  const title = thisNode.value?.clustered ? `Certificates of node ${thisNode.value.id}` : 'Certificates';
  return html`<${SideCard} title=${title} button=${facts && 'Renew…'} onClick=${() => open({ kind: 'renew', name: '' })}>
    ${facts ? html`<${Facts} of=${facts} />` : html`<p class="muted">This server doesn’t use TLS.</p>`}
  <//>`;
}

/** @param {Api.InventoryCertificate} certificate */
function validity({ expires, due }) {
  const end = new Date(expires);
  if (end < new Date()) return html`<${Badge} kind="bad">expired ${day(end, true)}<//>`;
  const text = `until ${day(end, true)}`;
  return due ? html`<${Badge} kind="warn">${text}<//>` : text;
}
