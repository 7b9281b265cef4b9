// How to make a change on the command line. No side effects.
import { userPrefix } from './words.js';

/** @typedef {Api.ConsoleChange['kind'] | 'edit' | 'renew' | 'enable'} Task the last three have no form in the console */
/** @typedef {{says: string, text: string, or?: Step}} Step what to do, a text to copy, and an alternative */

const where = 'BUNDLE stands for your bundle’s directory.';
const caKeys = '--ca-keys with the directory of the CA keys, unless they’re in the bundle.';
const pull = { says: `Fetch the latest changes. ${where}`, text: 'ticketing generate pull BUNDLE' };

/** @param {string} word */
function shellWord(word) {
  return /^[\w.@/][\w.@/-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** @param {string} table */
function receiverExample(table) {
  return `[[${table}]]\nname = "ops"\nformat = "slack"\nurl_file = "webhook-ops"`;
}

/**
 * Returns the steps of a task.
 * @param {Api.Inventory['changed_by']} changedBy @param {Task} task @param {string} name of the client, user or receiver
 * @returns {Step[]}
 */
export function stepsOf(changedBy, task, name) {
  const word = shellWord(name || 'NAME');
  if (changedBy === 'files') return [fileStep(task, word), lastFileStep(task)];

  const { command = 'render BUNDLE', edit, note = '' } = bundleChange(task, word);
  const generate = `ticketing generate ${command}`;
  const edits = edit ? [edit] : [];
  if (changedBy === 'install')
    return [...edits, { says: `Run this, and follow the steps that it prints. ${where}${note}`, text: generate }];

  const hasFurtherSteps = task === 'finish-rotation'; // the programs need the new token before the old one is revoked
  if (hasFurtherSteps) return [pull, { says: 'Run this, and follow the steps that it prints.', text: generate }];
  return [pull, ...edits, { says: `Make the change on all nodes.${note}`, text: `${generate} --apply` }];
}

/**
 * Returns the steps that add a node to a bundle's cluster, or that replace or remove one.
 * @param {Api.Inventory['changed_by']} changedBy @param {string} [leaving] the ID of the node to remove
 * @returns {Step[]}
 */
export function memberStepsOf(changedBy, leaving) {
  const first = changedBy === 'apply' ? [pull] : [];
  const add = 'ticketing generate add-node BUNDLE --id NEW --host HOST';
  const note = `NEW is an ID that the cluster has never used. Add ${caKeys}`;
  const follow = `run this, and follow all steps that it prints.${first.length > 0 ? '' : ` ${where}`}`;
  if (!leaving) return [...first, { says: `To add the node, ${follow} ${note}`, text: add }];

  const id = shellWord(leaving);
  const remove = {
    says: 'To remove it without a replacement, run this instead.',
    text: `ticketing generate remove-node BUNDLE ${id}`,
  };
  return [...first, { says: `To replace the node, ${follow} ${note}`, text: `${add} --replace ${id}`, or: remove }];
}

/** @param {Task} task @param {string} name @returns {{command?: string, edit?: Step, note?: string}} */
function bundleChange(task, name) {
  const edit = (/** @type {string} */ says, text = '') => ({ edit: { says, text } });
  const receiver = `the receiver ${name} in cluster.toml, or the file webhook-url if it has no section there.`;
  return {
    'add-client': { command: `add-client BUNDLE ${name}`, note: ` If clients need certificates, add ${caKeys}` },
    'rotate-token': {
      command: `rotate-token BUNDLE ${name}`,
      note: name.startsWith(userPrefix) ? ` To replace an admin’s operator certificate too, add ${caKeys}` : '',
    },
    'finish-rotation': { command: `rotate-token BUNDLE ${name} --finish` },
    'remove-client': { command: `remove-client BUNDLE ${name}` },
    'add-user': { command: `add-admin BUNDLE ${name} --role viewer` },
    'remove-user': { command: `remove-admin BUNDLE ${name}` },
    'add-receiver': edit(
      'Save the URL in the bundle as webhook-ops, and add this to cluster.toml.',
      receiverExample('settings.webhook.receiver'),
    ),
    'change-receiver': edit(`Edit ${receiver}`),
    'remove-receiver': edit(`Delete ${receiver}`),
    edit: edit('Edit the settings in cluster.toml.'),
    renew: { command: 'renew BUNDLE', note: ` Add ${caKeys}` },
    enable: edit(
      'Add this line at the top of cluster.toml. It isn’t available with Docker Compose.',
      'console_changes = true',
    ),
  }[task];
}

/** @param {Task} task @param {string} name @returns {Step} */
function fileStep(task, name) {
  const step = (/** @type {string} */ says, text = '') => ({ says, text });
  const addToken = (/** @type {string} */ to) =>
    step(
      'Add a token to the file that client_tokens_file names.',
      `printf '\\n%s %s\\n' ${to} "$(openssl rand -hex 24)" >> FILE`,
    );
  const credential = (/** @type {string} */ words) =>
    step(
      'Run this with the file that admin.credentials_file names.',
      `ticketing admin credential ${words} --file FILE`,
    );
  /** @type {Partial<Record<Task, Step>>} */
  const steps = {
    'add-client': addToken(name),
    'rotate-token': addToken(`${name}.new`),
    'finish-rotation': step(`In client_tokens_file, delete the token ${name}, and rename ${name}.new to ${name}.`),
    'remove-client': step(
      `Delete ${name} and any ${name}.new from client_tokens_file or client_tokens. ` +
        'Keep at least one token, because a server without tokens accepts every client.',
    ),
    'add-user': credential(`add ${name} --role viewer`),
    'remove-user': credential(`remove ${name}`),
    'add-receiver': step(
      'Save the URL in a file, and add this to the configuration file.',
      receiverExample('webhook.receiver'),
    ),
    renew: step('Replace the certificate and key files.'),
  };
  return steps[task] ?? step('Edit the server’s configuration file.');
}

/** @param {Task} task @returns {Step} */
function lastFileStep(task) {
  const says = 'Reload the server. In a cluster, repeat both steps on each node.';
  return { says: task === 'edit' ? `${says} A new limit needs a restart.` : says, text: 'ticketing reload' };
}
