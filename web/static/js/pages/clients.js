// The Clients page lists the programs that use the server, and has tabs for connections and namespaces.
import { html, Title } from '../ui.js';
import { ClientList, Failures } from '../clients.js';
import { Connections, reasonText } from '../connections.js';
import { counted, time } from '../contention/text.js';
import { count, keyText } from '../format.js';
import { Namespaces } from '../namespaces.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { currentPage, href, outage } from '../state.js';

export function Clients() {
  const clients = useApi('/clients', {}, 2000);
  useNoFeed();
  const { query } = currentPage();
  const q = query.get('q') ?? '';
  const programs = answered(clients, (all) => html`<${ClientList} of=${all} q=${q} onChange=${clients.reload} />`);
  const failures = answered(clients, (all) => html`<${Failures} of=${all} q=${q} />`);
  const views = [
    { id: '', name: 'Programs', content: programs },
    { id: 'connections', name: 'Connections', content: html`<${Connections} q=${q} />` },
    { id: 'closed', name: 'Closed', content: html`<${Connections} q=${q} showsClosed />` },
    { id: 'failures', name: 'Failed', content: failures },
    { id: 'namespaces', name: 'Namespaces', content: !outage.value && html`<${Namespaces} q=${q} />` },
  ].filter((view) => view.content);
  const shown = views.find(({ id }) => id === query.get('show')) ?? views[0];
  const links = views.map(
    ({ id, name }) => html`<a href=${href('/clients', { show: id, q })} aria-current=${id === shown.id}>${name}</a>`,
  );
  return html`<${Title} title="Clients" question=${clients.data && totalsText(clients.data)} />
    ${Boolean(clients.data?.failures.length) && html`<${LastFailure} of=${clients.data?.failures} />`}
    <nav class="views" aria-label="Views">${links}</nav>
    ${shown.content}`;
}

/** @param {Api.Clients} clients */
function totalsText({ total, nodes }) {
  const connections = nodes.reduce((sum, node) => sum + node.open, 0);
  const noun = nodes.some((node) => node.error) ? 'known connection' : 'connection';
  return `${counted(total, 'client')} with ${counted(connections, noun)} now`;
}

/** @param {{of: Api.FailedConnections[]}} props */
function LastFailure({ of: failures }) {
  const [last] = failures.toSorted((a, b) => b.to_ms - a.to_ms);
  const alike = failures.filter((failure) => failure.reason === last.reason);
  const [attempts, all] = [alike, failures].map((list) => list.reduce((sum, failure) => sum + failure.count, 0));
  const first = Math.min(...alike.map((failure) => failure.from_ms));
  const who = last.client || last.host;
  return html`<div class="conclusion"><p>
    <a class="late" href=${href('/clients', { show: 'failures' })}>${counted(attempts, 'connection')} failed</a>
    ${` since ${time(first)}, most recently at ${time(last.to_ms)}`}${who && ` from ${keyText(who)}`}: ${reasonText(last.reason)}.
    ${all > attempts && ` ${count(all - attempts)} more failed for other reasons.`}
  </p></div>`;
}
