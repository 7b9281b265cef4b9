// The lists of the Settings page that an admin can edit: client tokens, users and receivers.
import { useState } from '../../vendor/hooks.mjs';
import { html, Badge, Name } from '../ui.js';
import { postSlow, Problem } from '../api.js';
import { day, keyText } from '../format.js';
import { Advice, Menu, Original } from '../parts/controls.js';
import { table } from '../parts/table.js';
import { Time } from '../parts/time.js';
import { refreshHealth, session } from '../state.js';
import {
  connectionsText,
  formatNames,
  newSuffix,
  nodesText,
  prefixText,
  rotatedUser,
  taskNames,
  userPrefix,
} from './words.js';

/** @typedef {Omit<Api.ConsoleChange, 'kind'> & {kind: import('./commands.js').Task}} Request */
/** @typedef {{of: Api.Inventory, open: (request: Request) => void}} Props */

/** @param {{title: string, about: string, add: Request, open: Props['open'], children: Content}} props */
function List({ title, about, add, open, children }) {
  return html`<section class="card flush" aria-label=${title}>
    <header>
      <div><h2>${title}</h2><p class="muted">${about}</p></div>
      <button type="button" onClick=${() => open(add)}>${taskNames[add.kind]}…</button>
    </header>
    ${children}
  </section>`;
}

/** @param {string} label @param {Request} request @param {Props['open']} open */
function rowButton(label, request, open) {
  const tone = request.kind.startsWith('remove') ? 'danger' : '';
  const user = rotatedUser(request);
  const subject = user ? `the token of ${user}` : request.name;
  return html`<button type="button" class="small ${tone}" aria-label="${label} ${subject}"
    onClick=${() => open(request)}>${label}…</button>`;
}

/** @param {string} name @param {Content[]} buttons */
function rowMenu(name, ...buttons) {
  return html`<${Menu} label="Actions for ${name}" small>${buttons}<//>`;
}

/** @param {string} name @param {Content} detail */
function named(name, detail) {
  return html`<b><${Name} of=${name} whole /></b>${detail && html`<small>${detail}</small>`}`;
}

/** @param {string} text */
function remark(text) {
  return html`<p class="remark muted">${text}</p>`;
}

/** Says which activity a list can't know. @param {Api.Inventory} inventory */
function gaps({ since, unanswered }) {
  return html`<p class="remark"><small>
    Activity before the last restart (<${Time} at=${since} />) may be missing.
    ${unanswered && html` <b>The activity on ${nodesText(unanswered)} is unknown.</b>`}
  </small></p>`;
}

/** The nodes keep activity only in memory, so its absence doesn't mean "never". @param {Api.Inventory} inventory */
function noRecord({ unanswered }) {
  return html`<span class="muted">${unanswered ? 'unknown' : 'no record since restart'}</span>`;
}

/** @param {Props & {editable?: boolean}} props editable: only the console can start a rotation over */
export function ClientTokens({ of, open, editable }) {
  const { client_tokens: tokens = [], namespaces = [] } = of;
  const successorOf = (/** @type {Api.InventoryToken} */ { name }) => tokens.find((t) => t.name === name + newSuffix);
  const successors = tokens.map(successorOf);
  /** @param {Api.InventoryToken} token */
  const identity = ({ name }) => {
    const listedIn = namespaces.filter((n) => n.clients?.includes(name));
    return named(name, listedIn.map((n) => prefixText(n.prefix)).join(', '));
  };
  /** @param {Api.InventoryToken} token */
  const seen = ({ connections, last_seen: at }) => {
    if (connections > 0) return html`<${Badge} kind="ok">${connectionsText(connections)}<//>`;
    return at ? html`<${Time} at=${at} />` : noRecord(of);
  };
  /** @param {Api.InventoryToken} token */
  const activity = (token) => {
    const next = successorOf(token);
    return next ? html`<div>Old token: ${seen(token)}</div><div>New token: ${seen(next)}</div>` : seen(token);
  };
  /** @param {Api.InventoryToken} token */
  const buttons = (token) => [
    successorOf(token) && rowButton('Finish rotation', { kind: 'finish-rotation', name: token.name }, open),
    rowMenu(
      token.name,
      (editable || !successorOf(token)) && rowButton('Rotate', { kind: 'rotate-token', name: token.name }, open),
      rowButton('Revoke', { kind: 'remove-client', name: token.name }, open),
    ),
  ];
  const list = table({
    label: 'Client tokens',
    box: false,
    rows: tokens.filter((t) => !successors.includes(t)),
    rowKey: (t) => t.name,
    empty: remark('No client tokens are set, so programs can acquire locks without one.'),
    columns: [
      { name: 'Name', cell: identity },
      { name: 'Last seen', cell: activity },
      { name: 'Actions', kind: 'actions', cell: buttons },
    ],
  });
  const add = { kind: 'add-client', name: '' };
  return html`<${List} title="Client tokens" about="Programs need one to acquire locks" add=${add} open=${open}>
    ${list}${of.client_tokens && gaps(of)}
  <//>`;
}

/** @param {Props} props */
export function Users({ of: { users = [], changed_by: changedBy }, open }) {
  /** @param {Api.InventoryUser} user */
  const buttons = (user) => {
    if (user.grant) return rowMenu(user.name, rowButton('Change', { kind: 'edit', name: user.name }, open));
    return rowMenu(
      user.name,
      changedBy !== 'files' && rowButton('Rotate', { kind: 'rotate-token', name: userPrefix + user.name }, open),
      !isMe(user) && rowButton('Remove', { kind: 'remove-user', name: user.name }, open),
    );
  };
  /** @param {Api.InventoryUser} user */
  const rights = ({ role, manages }) => html`<${Badge}>${role}<//>
    ${manages && html`<small>manages ${manages.map(prefixText).join(', ')}</small>`}`;
  const list = table({
    label: 'Users',
    box: false,
    rows: users,
    empty: remark('No users are set up. Only the one-time link signs you in.'),
    columns: [
      { name: 'Name', cell: (u) => named(isMe(u) ? `${u.name} (you)` : u.name, signInText(u)) },
      { name: 'Role', cell: rights },
      { name: 'Actions', kind: 'actions', cell: buttons },
    ],
  });
  const add = { kind: 'add-user', name: '', role: 'viewer' };
  return html`<${List} title="Users" about="Who can sign in to this console" add=${add} open=${open}>${list}<//>`;
}

/** @param {Api.InventoryUser} user */
function isMe({ name, grant }) {
  return !grant && name === session.value?.user && !session.value.identity;
}

/** @param {Api.InventoryUser} user */
function signInText({ grant, expires }) {
  if (grant) return `single sign-on, by ${grant}`;
  return expires && `valid until ${day(new Date(expires), true)}`;
}

/** @typedef {{receiver: string, busy?: boolean, error?: string, answer?: string, advice?: string}} Test */

/** @param {string} receiver @returns {Promise<Test>} */
async function sendTest(receiver) {
  try {
    const answer = await postSlow('/actions/test-receiver', { receiver, reason: 'test from the Settings page' });
    return /** @type {{results: Test[]}} */ (answer).results[0];
  } catch (err) {
    if (!(err instanceof Problem)) throw err;
    return { receiver, error: err.message, advice: err.hint };
  }
}

/** @param {Test} test */
function testResult({ receiver, busy, error, answer, advice }) {
  if (busy) return html`<p class="remark">Sending a test to ${receiver}…</p>`;
  if (!error)
    return html`<p class="remark"><${Badge} kind="ok">Test delivered<//> The receiver ${receiver} accepted it.</p>`;
  return html`<div class="remark">
    <p><${Badge} kind="bad">Test failed<//> The receiver ${receiver} didn’t accept it.</p>
    <${Advice} text=${advice} />
    <${Original} text=${[error, answer].filter(Boolean).join('\n')} />
  </div>`;
}

/** @param {Props & {reload: () => void}} props */
export function Receivers({ of, open, reload }) {
  const [tested, setTested] = useState(/** @type {Test | null} */ (null));
  /** @param {string} receiver */
  const test = async (receiver) => {
    setTested({ receiver, busy: true });
    setTested(await sendTest(receiver));
    reload();
    refreshHealth();
  };
  /** A test's result says nothing about the changed receiver. @param {Request} request */
  const edit = (request) => {
    setTested(null);
    open(request);
  };
  /** @param {Api.InventoryReceiver} receiver */
  const delivery = ({ last_delivery: last }) => {
    if (!last) return noRecord(of);
    const what = last.test ? 'test ' : '';
    const failure = html`<${Badge} kind="bad">${what}failed<//><${Original} text=${last.error} />`;
    return html`<${Time} at=${last.at} /> ${last.error ? failure : html`<${Badge} kind="ok">${what}delivered<//>`}`;
  };
  /** @param {Api.InventoryReceiver} receiver */
  const buttons = ({ name, format, namespaces, to, from }) => {
    const change = /** @type {Request} */ ({ kind: 'change-receiver', name, format, namespaces, to, from });
    const remove = rowButton('Remove', { kind: 'remove-receiver', name }, edit);
    return html`<button type="button" class="small" aria-label="Send test to ${name}" disabled=${tested?.busy}
      onClick=${() => test(name)}>Send test</button>
      ${format && rowMenu(name, rowButton('Change', change, edit), remove)}`;
  };
  const list = table({
    label: 'Receivers',
    box: false,
    rows: of.receivers ?? [],
    rowKey: (r) => r.name,
    empty: remark('No notifications are set up. You can send them to Slack, Teams, PagerDuty, email or a webhook.'),
    columns: [
      { name: 'Name', cell: (r) => named(r.name, destinationText(r)) },
      { name: 'Last delivery', cell: delivery },
      { name: 'Actions', kind: 'actions', cell: buttons },
    ],
  });
  const add = { kind: 'add-receiver', name: '', format: 'slack' };
  return html`<${List} title="Receivers" about="Where notifications are sent" add=${add} open=${open}>
    ${list}<div role="status">${tested && testResult(tested)}</div>${of.receivers && gaps(of)}
  <//>`;
}

/** @param {Api.InventoryReceiver} receiver */
function destinationText({ format, to, namespaces }) {
  if (!format) return 'for an outside monitor';
  const recipients = to ? ` to ${to.map(keyText).join(', ')}` : '';
  return `${formatNames[format]}${recipients} · ${namespaces?.map(prefixText).join(', ') ?? 'all alerts'}`;
}
