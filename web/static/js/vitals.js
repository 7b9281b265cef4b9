// Each node's version, disk and certificate, on the page Cluster.
import { html, Badge } from './ui.js';
import { counted, span } from './contention/text.js';
import { bytes, day, duration } from './format.js';

/** @typedef {import('./parts/data.js').Polled<Api.NodeList>} Nodes */
/** @typedef {import('./parts/table.js').Column<{id: string}>} Column */

const dayLength = 86400000;

/** @param {string} text */
const muted = (text) => html`<span class="muted">${text}</span>`;

/**
 * Returns the columns for a table of nodes.
 * @param {Nodes} nodes
 * @param {boolean} [hasDisk]
 */
export function vitalColumns({ data, problem }, hasDisk = false) {
  const current = problem ? [] : data?.nodes;
  /** @type {(name: string, show: (node: Api.NodeVitals) => Content, help?: string) => Column} */
  const column = (name, show, help) => ({
    name,
    help,
    cell: ({ id }) => {
      const node = current?.find((each) => each.id === id) ?? { id };
      return html`<div class="muted detail label">${name}</div>${show(node) ?? muted(current ? 'unknown' : '…')}`;
    },
  });
  return [
    column('Version', (node) => node.version),
    hasDisk && column('Disk latency now', latency, 'The mean time of a write to the log in the last minute'),
    hasDisk && column('Free space', freeSpace, 'In the data directory'),
    column('Certificate expiry', expiry, 'Of the certificate or CA that must be renewed first'),
  ];
}

/** @param {Api.NodeVitals} node */
function latency({ writes }) {
  if (!writes) return null;
  if (writes.count === 0) return muted('no recent writes');
  const mean = span(writes.mean_ms);
  return html`${writes.slow ? html`<${Badge} kind="warn">${mean}<//>` : mean}
    <div class="muted detail">up to ${span(writes.longest_ms)}</div>`;
}

/** @param {Api.NodeVitals} node */
function freeSpace({ space }) {
  if (!space) return null;
  const free = bytes(space.free_bytes);
  return space.low ? html`<${Badge} kind="warn">${free}<//>` : free;
}

/** @param {Api.NodeVitals} node */
function expiry({ certificate }) {
  if (!certificate) return null;
  const { state, use = '', expires_ms: at = 0 } = certificate;
  if (state === 'none') return muted('no certificate');

  const left = at - Date.now();
  const remaining = left < 2 * dayLength ? duration(left) : counted(Math.floor(left / dayLength), 'day');
  const text = state === 'expired' ? 'expired' : `in ${remaining}`;
  const badge = html`<${Badge} kind=${state === 'ending' ? 'warn' : 'bad'}>${text}<//>`;
  return html`${state === 'valid' ? text : badge}
    <div class="muted detail">${day(new Date(at), true)}${use.endsWith('_ca') && ' (CA)'}</div>`;
}

/** Says why figures are unknown. @param {{of: Nodes}} props */
export function UnknownVitals({ of: { data, problem } }) {
  if (problem) return html`<p class="unknown">The nodes’ figures are unknown: ${problem.message}.</p>`;
  const failed = data?.nodes.filter((node) => node.error) ?? [];
  return failed.map(
    ({ id, error }) => html`<p class="unknown">Figures of node ${id} are unknown, because ${error}.</p>`,
  );
}
