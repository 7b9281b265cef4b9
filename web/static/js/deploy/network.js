// The network settings that all appliances of a cluster share.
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
