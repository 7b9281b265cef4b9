// The texts that the parts of the Settings page share.
import { count, keyText } from '../format.js';

/** @type {Record<string, string>} */
export const formatNames = {
  slack: 'Webhook',
  teams: 'Teams',
  pagerduty: 'PagerDuty',
  alertmanager: 'Alertmanager',
  email: 'Email',
};

/** @type {Record<import('./commands.js').Task, string>} */
export const taskNames = {
  'add-client': 'Add token',
  'rotate-token': 'Rotate token',
  'finish-rotation': 'Finish rotation',
  'remove-client': 'Revoke token',
  'add-user': 'Add user',
  'remove-user': 'Remove user',
  'add-receiver': 'Add receiver',
  'change-receiver': 'Change receiver',
  'remove-receiver': 'Remove receiver',
  edit: 'Change settings',
  renew: 'Renew certificates',
  enable: 'Allow changes in the console',
};

/** During a rotation, this ends the name of the client's new token. */
export const newSuffix = '.new';

/** In a rotation, this starts the name of a user, who may have the same name as a client. */
export const userPrefix = 'admins/';

/** Returns the user whose token a task replaces, or ''. @param {{kind: string, name?: string}} task */
export function rotatedUser({ kind, name = '' }) {
  return kind === 'rotate-token' && name.startsWith(userPrefix) ? name.slice(userPrefix.length) : '';
}

/** @param {{kind: import('./commands.js').Task, name?: string}} task */
export function titleOf({ kind, name }) {
  return name ? `${taskNames[kind]}: ${keyText(rotatedUser({ kind, name }) || name)}` : taskNames[kind];
}

/** @param {string} prefix of a namespace */
export function prefixText(prefix) {
  return keyText(prefix) || 'all other keys';
}

/** @param {string[]} ids */
export function nodesText(ids) {
  return `${ids.length === 1 ? 'node' : 'nodes'} ${new Intl.ListFormat('en').format(ids)}`;
}

/** @param {number} n */
export function connectionsText(n) {
  return `${count(n)} ${n === 1 ? 'connection' : 'connections'}`;
}

/**
 * Splits a line of a change's summary, and puts the JSON of a namespace into words. Other lines stay as they are.
 * @param {string} line
 */
export function partsOf(line) {
  const [word] = line.split(' ');
  const verb = word.toLowerCase();
  const text = line
    .slice(word.length)
    .trim()
    .replace(/^settings\./, '');
  const [, subject, json] = /^(.*?) = (\{.*\})$/.exec(text) ?? [];
  try {
    const shown = Object.entries(JSON.parse(json)).filter(([key]) => key !== 'prefix');
    const details = shown.map(([key, value]) => `${key}: ${[value].flat().join(', ') || 'none'}`);
    return { verb, subject, details: details.join(' · ') };
  } catch {
    return { verb, subject: text, details: '' };
  }
}
