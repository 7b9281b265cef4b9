// Who uses the server: the programs, their connections, and the namespaces with their quotas.
import { html, Title } from '../ui.js';
import { ClientList, Failures } from '../clients.js';
import { Connections, useAllNodes } from '../connections.js';
import { Namespaces } from '../namespaces.js';
import { answered, useApi, useNoFeed } from '../parts/data.js';
import { changeParams, currentPage, outage } from '../state.js';

export function Clients() {
  const clients = useApi('/clients', {}, 2000);
  const connections = useAllNodes('/connections', {}, 4000);
  useNoFeed();
  const q = currentPage().query.get('q') ?? '';
  const hasOlderLeader = clients.problem?.status === 404;
  const summary = answered(clients, (all) => html`<${ClientList} of=${all} q=${q} /><${Failures} of=${all} q=${q} />`);
  // A list that arrived later would push away the part that a link leads to.
  const settled = [clients, connections].every(({ data, problem }) => data ?? problem);
  const question = hasOlderLeader ? 'The leader’s connections' : 'Connections, locks and waits on all nodes';
  return html`<${Title} title="Clients" question=${question} />
    <div class="toolbar">
      <input type="search" aria-label="Filter connections" placeholder="Filter by client, address or reason" value=${q}
        maxlength="128" onInput=${(/** @type {Typed} */ e) => changeParams({ q: e.currentTarget.value })} />
    </div>
    ${!hasOlderLeader && summary}
    <${Connections} of=${connections} q=${q} />
    ${settled && !outage.value && html`<${Namespaces} />`}`;
}
