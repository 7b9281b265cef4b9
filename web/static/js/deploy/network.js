// The network settings that all nodes of a cluster share.
import { html } from '../ui.js';
import { binder, Field, ListField } from './form.js';

/** @param {import('./form.js').Props} props */
export function NetworkCard({ spec, faults, set }) {
  const bind = binder(spec, '', faults, set);
  const hasStatic = spec.node.some((n) => n.address);
  const unset = hasStatic ? 'none' : 'from DHCP';
  return html`<section class="card">
    <header><h2>Network</h2><span class="muted">for all appliances</span></header>
    <div class="form">
      <${Field} label="Gateway" ...${bind('gateway')} placeholder=${unset} hint="the router in the nodes’ subnet" />
      <${ListField} label="DNS servers" ...${bind('dns')} placeholder=${unset} hint="IP addresses, separated by commas" />
      <${ListField} label="Search domains" ...${bind('search_domains')} placeholder=${unset} hint="such as corp.example.com" />
      <${ListField} label="Time servers" ...${bind('time_servers')}
        placeholder=${hasStatic ? 'Debian’s, on the internet' : 'from DHCP, or else Debian’s'} />
      <${Field} label="Syslog server" ...${bind('syslog_server')} placeholder="none" hint="such as tcp://logs.example.com:514" />
    </div>
  </section>`;
}

/** @param {import('./form.js').Props} props */
export function OutboundCard({ spec, faults, set }) {
  const outbound = spec.outbound ?? {};
  const bind = binder(outbound, 'outbound.', faults, (fields) => set({ outbound: { ...outbound, ...fields } }));
  return html`<section class="card">
    <header><h2>Company proxy and CA</h2><span class="muted">for notifications, single sign-on and traces</span></header>
    <div class="form">
      <${Field} label="Proxy" ...${bind('proxy')} placeholder="none" hint="such as proxy.example.com:3128" />
      <${ListField} label="No proxy for" ...${bind('no_proxy')} hint="domains, addresses or subnets" />
      <div class="whole">
        <${Field} label="Company CA certificate" ...${bind('ca')} rows=${3} placeholder="-----BEGIN CERTIFICATE-----"
          hint="The nodes trust it only for these services, in addition to the public CAs." />
      </div>
    </div>
  </section>`;
}
