// The Clients page lists the programs that use the server, and has tabs for connections and namespaces.
import { html, Name, Title } from '../ui.js';
import { leastUnusual } from '../client-groups.js';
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
  const hasOlderLeader = clients.problem?.status === 404;
  const programs = answered(clients, (all) => html`<${ClientList} of=${all} q=${q} onChange=${clients.reload} />`);
  const failures = answered(clients, (all) => html`<${Failures} of=${all} q=${q} />`);
  const views = [
    { id: '', name: 'Programs', content: !hasOlderLeader && programs },
    { id: 'connections', name: 'Connections', content: html`<${Connections} q=${q} />` },
    { id: 'closed', name: 'Closed', content: html`<${Connections} q=${q} showsClosed />` },
    { id: 'failures', name: 'Failed', content: !hasOlderLeader && failures },
    { id: 'namespaces', name: 'Namespaces', content: !outage.value && html`<${Namespaces} q=${q} />` },
  ].filter((view) => view.content);
  const shown = views.find(({ id }) => id === query.get('show')) ?? views[0];
  const links = views.map(
    ({ id, name }) => html`<a href=${href('/clients', { show: id, q })} aria-current=${id === shown.id}>${name}</a>`,
  );
  return html`<${Title} title="Clients" question="Who is connected now" />
    ${clients.data && html`<${Conclusion} of=${clients.data} />`}
    <nav class="views" aria-label="Views">${links}</nav>
    ${shown.content}`;
}

/** @param {{of: Api.Clients}} props */
function Conclusion({ of: { clients, total, failures, nodes } }) {
  const programs = new Set(clients.map((client) => client.program || client.name));
  const connections = nodes.reduce((sum, node) => sum + node.open, 0);
  const noun = nodes.some((node) => node.error) ? 'known connection' : 'connection';
  const knowsPrograms = clients.some((client) => client.program); // a leader before 0.8.0 names none
  const ofPrograms = ` of ${total > clients.length ? 'at least ' : ''}${counted(programs.size, 'program')}`;
  const size = html`<b>${counted(total, 'client')}</b>${knowsPrograms && ofPrograms}
    ${total === 1 ? ' has ' : ' have '}${counted(connections, noun)}${nodes.length > 1 && ' to all nodes together'}.`;
  return html`<div class="conclusion">
    ${failures.length > 0 && html`<${LastFailure} of=${failures} />`}
    <p>
      ${total > 0 && size}
      ${largest(clients, 'locks', (client) => client.held?.count ?? 0)}
      ${largest(clients, 'waiters', (client) => client.waiting?.count ?? 0)}
      ${largest(clients, 'connections', (client) => client.connections)}
    </p>
  </div>`;
}

/**
 * Names the client that has the most of something, if that is a lot.
 * @param {Api.ClientRow[]} clients @param {string} what @param {(client: Api.ClientRow) => number} use
 */
function largest(clients, what, use) {
  const [top] = clients.toSorted((a, b) => use(b) - use(a));
  if (!top || use(top) < leastUnusual) return null;
  const name = html`<a href=${href('/client', { name: top.name })}><${Name} of=${top.name} whole /></a>`;
  return html` ${name} has the most ${what} (${count(use(top))}).`;
}

/** @param {{of: Api.FailedConnections[]}} props */
function LastFailure({ of: failures }) {
  const [last] = failures.toSorted((a, b) => b.to_ms - a.to_ms);
  const alike = failures.filter((failure) => failure.reason === last.reason);
  const [attempts, all] = [alike, failures].map((list) => list.reduce((sum, failure) => sum + failure.count, 0));
  const first = Math.min(...alike.map((failure) => failure.from_ms));
  const who = last.client || last.host;
  return html`<p>
    <a class="late" href=${href('/clients', { show: 'failures' })}>${counted(attempts, 'connection')} failed</a>
    ${` since ${time(first)}, most recently at ${time(last.to_ms)}`}${who && ` from ${keyText(who)}`}: ${reasonText(last.reason)}.
    ${all > attempts && ` ${count(all - attempts)} more failed for other reasons.`}
  </p>`;
}
