// The folded sections about the network, encryption, notifications and limits.
import { html } from '../ui.js';
import { binder, Check, Choice, Field, ListField, NumberField, Section } from './fields.js';
import { shows } from './shown.js';

/** @typedef {import('./fields.js').Props} Props */

const certificateStart = '-----BEGIN CERTIFICATE-----';

/** It starts open, because most appliances need a gateway. @param {Props} props */
export function NetworkSection({ spec, faults, set }) {
  const bind = binder(spec, '', faults, set);
  const hasStatic = spec.node.some((n) => n.address);
  const unset = hasStatic ? 'none' : 'from DHCP';
  return html`<${Section} title="Network" gist="For all appliances" open>
    <${Field} ...${bind('gateway')} placeholder=${unset} hint="The router in the nodes’ subnet." />
    <${ListField} ...${bind('dns')} placeholder=${unset} hint="IP addresses, separated by commas." />
    <${ListField} ...${bind('search_domains')} placeholder=${unset} hint="Such as corp.example.com." />
    <${ListField} ...${bind('time_servers')} placeholder=${hasStatic ? 'Debian’s' : 'from DHCP, or Debian’s'} />
    <${Field} ...${bind('syslog_server')} placeholder="none" hint="Such as tcp://logs.example.com:514." />
  <//>`;
}

const modes = [
  { value: 'generated', name: 'TLS with generated certificates' },
  { value: 'provided', name: 'TLS with your own certificates' },
  { value: 'off', name: 'No TLS' },
];

/** @param {Props} props */
export function EncryptionSection({ spec, faults, set }) {
  const tls = spec.client_tls;
  const bind = binder(tls, 'client_tls.', faults, (next) => set({ client_tls: next }));
  const ca = html`<${Field} ...${bind('ca')} rows="4" placeholder=${certificateStart}
    hint="Only needed if your clients don’t trust it yet." />`;
  const plaintext = html`<${Check} ...${bind('allow_plaintext')} value=${Boolean(tls.allow_plaintext)}
    hint="Anyone on the network can read, acquire and release locks." />`;
  return html`<${Section} title="Encryption" gist=${modes.find(({ value }) => value === tls.mode)?.name}>
    <div class="whole stack">
      <p class="muted">Connections between nodes are always encrypted.</p>
      <${Choice} ...${bind('mode')} options=${modes} />
      ${shows(spec, 'client_tls.ca') && ca}
      ${shows(spec, 'client_tls.allow_plaintext') && plaintext}
      <${Check} ...${bind('client_certificates')} value=${Boolean(tls.client_certificates)}
        hint="Clients need them in addition to their tokens." />
    </div>
  <//>`;
}

/** @param {{url: string, faults: Api.Fault[], onChange: (url: string) => void}} props */
export function NotificationsSection({ url, faults, onChange }) {
  const field = html`<${Field} at="webhook_url" type="password" value=${url} faults=${faults}
    onChange=${onChange} placeholder="https://hooks.slack.com/services/…"
    hint="The URL is a secret. It is saved in the bundle’s file webhook-url, but not in cluster.toml or in a link." />`;
  const insecure = html`<p>A webhook URL is a secret, so you can enter it only over HTTPS or on localhost.</p>`;
  return html`<${Section} title="Notifications" gist=${url ? 'To a webhook' : 'None'}>
    <p class="whole muted">
      Get alerts about failed jobs, deadlocks and outages. The manual also
      covers <a href="manual/topic/notifications" target="_blank">email, PagerDuty and others</a>.
    </p>
    <div class="whole">${window.isSecureContext ? field : insecure}</div>
  <//>`;
}

/** @param {Props} props */
export function OutboundSection({ spec, faults, set }) {
  const bind = binder(spec.outbound ?? {}, 'outbound.', faults, (outbound) => set({ outbound }));
  return html`<${Section} title="Company proxy and CA" gist="For notifications, single sign-on and traces">
    <${Field} ...${bind('proxy')} placeholder="none" hint="Such as proxy.example.com:3128." />
    <${ListField} ...${bind('no_proxy')} hint="Domains, addresses or subnets." />
    <div class="whole">
      <${Field} ...${bind('ca')} rows="3" placeholder=${certificateStart}
        hint="The nodes trust it only for these services, in addition to the public CAs." />
    </div>
  <//>`;
}

/** @param {Props} props */
export function ContainersSection({ spec, faults, set }) {
  const bind = binder(spec, '', faults, set);
  return html`<${Section} title="Containers" gist=${spec.image || 'The official image'}>
    <${Field} ...${bind('image')} placeholder="the official image" />
    ${shows(spec, 'namespace') && html`<${Field} ...${bind('namespace')} placeholder=${spec.name} />`}
  <//>`;
}

/** @param {Props} props */
export function LimitsSection({ spec, faults, set }) {
  const bind = binder(spec, '', faults, set);
  const bindSetting = binder(spec.settings ?? {}, 'settings.', faults, (settings) => set({ settings }));
  return html`<${Section} title="Limits and telemetry" gist="Waiters, connections, traces and metrics">
    <${NumberField} ...${bindSetting('max_waiters')} placeholder="2048" />
    <${NumberField} ...${bindSetting('max_total_waiters')} placeholder="16384" />
    <${NumberField} ...${bindSetting('max_connections')} placeholder="8192" />
    <div class="whole"><${Field} ...${bind('otlp_endpoint')} placeholder="http://collector:4318" /></div>
    <div class="whole">
      <${Check} ...${bind('metrics')} value=${spec.metrics ?? true} hint="They are protected by their own token."
        onChange=${(/** @type {boolean} */ on) => set({ metrics: on ? undefined : false })} />
    </div>
  <//>`;
}
