// Who uses the server: the connections, and the namespaces with their quotas.
import { html, Title } from '../ui.js';
import { Connections } from '../connections.js';
import { Namespaces } from '../namespaces.js';
import { useApi, useNoFeed } from '../parts/data.js';
import { outage } from '../state.js';

export function Clients() {
  const connections = useApi('/connections', {}, 2000);
  useNoFeed();
  const settled = connections.data ?? connections.problem; // or the list would push away the part that a link leads to
  return html`<${Title} title="Clients" question="Open a client to see its locks and waits" />
    <${Connections} of=${connections} />
    ${settled && !outage.value && html`<${Namespaces} />`}`;
}
