// The part of the Cluster page that manages an appliance. It works without a leader.
import { html, Empty } from './ui.js';
import { bytes, moment } from './format.js';
import { Menu } from './parts/controls.js';
import { answered, useApi } from './parts/data.js';
import { table } from './parts/table.js';

/** @param {{id?: string, onAct: (action: import('./dialog.js').Action) => void}} props id: of the node; none without a bundle */
export function Appliance({ id, onAct }) {
  const answer = useApi('/backups', {}, 30000);
  const whenFirst = id
    ? 'The first one is saved a few minutes after the cluster has started.'
    : 'They begin when the appliance is configured from a bundle.';
  const list = answered(answer, ({ backups }) =>
    table({
      label: 'Daily backups',
      rows: backups,
      rowKey: (b) => b.id,
      empty: html`<${Empty} title="No daily backups yet"><p>${whenFirst}</p></${Empty}>`,
      columns: [
        { name: 'Daily backup', cell: (b) => b.id },
        { name: 'Saved', cell: (b) => moment(new Date(b.saved), new Date()) },
        { name: 'Size', kind: 'num', from: 'tablet', cell: (b) => bytes(b.bytes) },
        {
          name: 'Actions',
          kind: 'actions',
          cell: (b) =>
            html`<button type="button" class="small quiet" onClick=${() => onAct(download(b))}>Download…</button>`,
        },
      ],
    }),
  );
  return html`<section class="card flush appliance">
    <header>
      <h2>${id ? `Appliance of node ${id}` : 'This appliance'}</h2>
      <span>
        <button type="button" onClick=${() => onAct(update(id))}>Update appliance…</button>
        <${Menu} label="More actions for the appliance" small>
          <button type="button" onClick=${() => onAct(support(id))}>Support archive…</button>
          ${id && html`<button type="button" onClick=${() => onAct(configure(id))}>Configure appliance…</button>`}
          <button type="button" class="danger" onClick=${() => onAct(restart(id))}>Restart…</button>
        <//>
      </span>
    </header>
    ${list}
  </section>`;
}

/** @param {string} id */
const configure = (id) => ({
  title: `Configure the appliance of node ${id}`,
  path: '/actions/configure-appliance',
  body: {},
  button: 'Apply',
  upload: {
    label: `nodes/${id}/appliance.iso of the bundle`,
    offset: 32808,
    magic: 'TICKETING ',
    wrong: 'not the appliance.iso of a bundle',
  },
  done: (/** @type {Api.Configured} */ r) =>
    (r.changed.length || r.need_install ? 'Configuration applied.' : 'The node already has this configuration.') +
    (r.need_install
      ? ` To finish, attach the ISO to the machine and restart it, which installs ${r.need_install.join(', ')}.`
      : '') +
    (r.need_restart.length ? ` Restart the machine to apply ${r.need_restart.join(', ')}.` : ''),
  says: html`<p>
      The node validates the file, and applies its client tokens, admin tokens, certificates, time servers and syslog server
      without a restart. Locks stay held.
    </p>
    <p><b>Client tokens and admin tokens that are not in the file stop working.</b> Repeat this in the console of each node.</p>`,
});
/** @param {string} [id] */
const update = (id) => ({
  title: id ? `Update the appliance of node ${id}` : 'Update this appliance',
  path: '/actions/install-update',
  body: {},
  button: 'Update and restart',
  done: 'The appliance is installing the update, and will then restart.',
  upload: { label: 'Signed update file', offset: 0, magic: 'manifest.sig', wrong: 'not an update of the appliance' },
  says: html`<p>
    The appliance verifies the file, installs it and restarts. If the new version doesn't start, it returns to this one.
    ${id && ' Before it restarts, it waits until all other nodes are healthy.'}
  </p>`,
});
/** @param {string} [id] */
const restart = (id) => ({
  title: id ? `Restart the appliance of node ${id}` : 'Restart this appliance',
  path: '/actions/restart-appliance',
  body: {},
  button: 'Restart',
  done: 'Restart requested.',
  says: html`<p>This console is unavailable until the machine is back.</p>
    <p>
      In a cluster, the appliance first waits up to 10 minutes until all other nodes are healthy and none is restarting.
      Locks stay held.
      A single appliance restarts at once, and can’t grant or renew locks until it’s back.
    </p>`,
});
/** @param {string} [id] */
const support = (id) => ({
  title: id ? `Download a support archive of node ${id}` : 'Download a support archive',
  path: '/actions/download-support',
  body: {},
  button: 'Download archive',
  done: 'Support archive downloaded.',
  file: `ticketing-support-${id || 'trial'}.tar.gz`,
  harmless: true,
  says: html`<p>The archive has this appliance’s status, settings, logs and metrics, without tokens or private keys.</p>
    <p>It names your locks, clients, users and hosts, so look through it before you send it to anyone.</p>`,
});
/** @param {{id: string, saved: string}} b */
const download = (b) => ({
  title: 'Download a backup',
  path: '/actions/download-backup',
  body: { id: b.id },
  button: 'Download backup',
  done: 'Backup downloaded.',
  harmless: true,
  file: `locks-${b.saved.slice(0, 10)}.snapshot`,
  says: html`<p>
    The file contains the locks of ${b.saved.slice(0, 10)} with their holders.
    To restore it into a new cluster, use <code>ticketing snapshot restore</code>.
  </p>`,
});
