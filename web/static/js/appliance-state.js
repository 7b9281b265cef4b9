// Shows the trial notice and each appliance's state to users of all roles.
import { html, Badge } from './ui.js';
import { bytes, clock, day } from './format.js';
import { Command, Original } from './parts/controls.js';
import { answered, useApi } from './parts/data.js';
import { table } from './parts/table.js';
import { hasRole, thisNode } from './state.js';

/** With fewer free bytes than this, an update may not fit. */
const lowSpace = 512 * 2 ** 20;

/** Whether this is an appliance without a bundle. A bundle makes a cluster even of one node. */
export function isTrial() {
  return Boolean(thisNode.value?.appliance && !thisNode.value.clustered);
}

export function Trial() {
  if (!isTrial()) return null;
  return html`<section class="banner trial" aria-label="Trial">
    <div>
      <b>This appliance is a trial.</b>
      <small>
        Its clients share one client token, and their connections aren’t encrypted.
        For production, create an ISO file on the Deploy page, attach it to this machine, and restart it.
      </small>
      ${hasRole('admin') && html`<${TrialToken} />`}
    </div>
    <a class="button" href="#/deploy">Set up for production</a>
  </section>`;
}

function TrialToken() {
  return answered(useApi('/trial-token', {}, 0), ({ token }) => {
    const command = `TICKETING_TOKEN=${token} ticketing run order-42 --addr ${location.hostname}:5225 -- sleep 20`;
    return html`<small>Client token</small>
      <${Command} text=${token} />
      <small>To try a lock, build the ticketing command on your Linux computer, and run this:</small>
      <${Command} text=${command} />`;
  });
}

export function Appliances() {
  const answer = useApi('/appliances', {}, 5000);
  const content = answered(answer, ({ appliances }) => {
    const list = table({
      label: 'Appliances',
      rows: appliances,
      rowKey: (a) => a.id,
      columns: [
        appliances[0].id !== '' && { name: 'Node', cell: (a) => html`<b>${a.id}</b>` },
        { name: 'Version', title: (a) => a.build, cell: version },
        { name: 'Built', from: 'tablet', cell: built },
        { name: 'Free disk', cell: freeSpace },
        { name: 'Clock', cell: clockState },
      ],
    });
    const notes = notesOn(appliances).map((text) => html`<div>${text}</div>`);
    return html`${list}${notes.length > 0 && html`<div class="remarks">${notes}</div>`}`;
  });
  return html`<section class="card flush appliances"><header><h2>Appliances</h2></header>${content}</section>`;
}

const unknown = () => html`<span class="muted">unknown</span>`;

/** @param {Api.ApplianceState} a */
function version(a) {
  const date = a.built && html`<div class="narrow">${day(new Date(a.built), true)}</div>`;
  return html`${a.version?.split('+')[0] ?? unknown()}${date}`;
}

/** @param {Api.ApplianceState} a */
function built(a) {
  if (!a.built) return unknown();
  const at = new Date(a.built);
  return `${day(at, true)}, ${clock(at).slice(0, 5)}`;
}

/** @param {Api.ApplianceState} a */
const isLow = (a) => (a.free_bytes ?? Infinity) < lowSpace;

/** @param {Api.ApplianceState} a */
function freeSpace(a) {
  if (a.free_bytes === undefined || !a.disk_bytes) return unknown();
  const free = isLow(a) ? html`<${Badge} kind="warn">${bytes(a.free_bytes)}</${Badge}>` : bytes(a.free_bytes);
  return html`${free} <span class="wide muted">of ${bytes(a.disk_bytes)}</span>`;
}

/** @param {Api.ApplianceState} a */
function clockState(a) {
  if (!a.clock) return unknown();
  return a.clock === 'synchronized' ? 'in sync' : html`<${Badge} kind="warn">not in sync</${Badge}>`;
}

/** Explains what is unknown or needs attention. @param {Api.ApplianceState[]} list */
function notesOn(list) {
  const notes = [];
  for (const { id, error, update, restart } of list) {
    if (error) notes.push(`The state of node ${id} is unknown, because ${error}.`);
    const who = id ? `Node ${id}` : 'The appliance';
    if (update) notes.push(updateText(who, update));
    if (restart === 'waiting') notes.push(`${who} is waiting for its turn to restart.`);
    if (restart === 'failed')
      notes.push(`${who} didn’t get its turn to restart. It needs healthy nodes that have a majority without it.`);
  }
  if (list.some(isLow)) notes.push('Disk space is low. Enlarge the virtual disk, and restart the machine.');
  if (list.some((a) => a.clock === 'unsynchronized')) {
    notes.push('A clock stays out of sync until it reaches a time server. You can name your own in the bundle.');
  }
  return notes;
}

/** @param {string} who @param {NonNullable<Api.ApplianceState['update']>} update */
function updateText(who, { state, build, error }) {
  return {
    installing: `${who} is installing an update.`,
    waiting: `${who} has installed build ${build}, which starts with the next restart.`,
    failed: html`${who} could not install the update.<${Original} text=${error} label="Reason" />`,
    fell_back: `${who} returned to its previous build, because ${build} didn’t start.`,
  }[state];
}
