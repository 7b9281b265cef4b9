// The folded sections about who may do what: clients, users and namespaces.
import { html } from '../ui.js';
import { binder, Check, Choice, Field, itemFields, ListField, NumberField, Section, Wrong } from './fields.js';
import { allowsChanges, shows } from './shown.js';

/** @typedef {import('./fields.js').Props} Props */
/** @typedef {import('./spec.js').Rules} Rules */

export const roleOptions = ['viewer', 'operator', 'admin'].map((value) => ({ value, name: value }));

/** @param {Props} props */
export function ClientsSection({ spec, completed, faults, set }) {
  const bind = binder(spec, '', faults, set);
  const names = spec.client.map((c) => c.name);
  const setNames = (/** @type {string[]} */ list) => set({ client: list.map((name) => ({ name })) });
  return html`<${Section} title="Clients" gist=${names.join(', ')}>
    <div class="whole">
      <${ListField} ...${bind('client')} value=${names} onChange=${setNames} placeholder="web, batch"
        hint="Each gets its own client token. The console shows these names." />
    </div>
    <div class="whole">
      <${Check} ...${bind('http')} value=${spec.http ?? (completed && Boolean(completed.http))}
        hint="The libraries for Python, Java and Node.js need it." />
    </div>
  <//>`;
}

/** @param {Props} props */
export function UsersSection(props) {
  const { spec, faults, set } = props;
  const users = itemFields(props, {
    at: 'admin',
    noun: 'user',
    list: spec.admin,
    least: 1,
    fresh: { name: '', role: 'viewer' },
    nameOf: (user) => user.name,
    replace: (admin, removed) => set({ admin }, removed),
    fields: (user, at, replace) => {
      const bind = binder(user, at, faults, replace);
      return html`<${Field} ...${bind('name')} />
        <${Choice} ...${bind('role')} options=${roleOptions} />
        <${Manages} ...${bind('manages')} role=${user.role} spec=${spec} />`;
    },
  });
  const editing = html`<div class="whole">
    <${Check} ...${binder(spec, '', faults, set)('console_changes')} value=${allowsChanges(spec)}
      hint="They can then add and remove clients, users and receivers on the Settings page." />
  </div>`;
  return html`<${Section} title="Console users" at="admin" gist=${spec.admin.map((user) => user.name).join(', ')}>
    <${Wrong} of="admin" faults=${faults} />
    ${users}
    ${shows(spec, 'console_changes') && editing}
  <//>`;
}

/**
 * The namespaces that a user manages. One that is gone stays listed with its error, until it is unchecked.
 * @param {import('./fields.js').FieldProps<string[]> & {role: string, spec: Props['spec']}} props
 */
export function Manages({ value: manages = [], at, faults, onChange, role, spec }) {
  const namespaces = role === 'admin' ? [] : (spec.settings?.namespace ?? []); // an admin may operate all of them
  const prefixes = [...new Set([...namespaces.map((n) => n.prefix), ...manages])];
  const boxes = prefixes.map((prefix) => {
    const others = manages.filter((other) => other !== prefix);
    const toggle = (/** @type {boolean} */ on) => onChange(on ? [...others, prefix] : others);
    return html`<${Check} key=${prefix} at="${at}.${prefix}" label="Manages ${prefix || 'all other keys'}"
      value=${manages.includes(prefix)} onChange=${toggle} />`;
  });
  return boxes.length > 0 && html`<div class="manages whole">${boxes}<${Wrong} of=${at} faults=${faults} /></div>`;
}

const audiences = [
  { value: 'listed', name: 'Listed clients' },
  { value: 'all', name: 'All but observers' },
];

/** @param {Props} props */
export function NamespacesSection(props) {
  const { spec, faults, aside, set } = props;
  const list = spec.settings?.namespace ?? [];
  const unlisted = spec.client.find((c) => !list.some((n) => n.clients?.includes(c.name)))?.name;
  const namespaces = itemFields(props, {
    at: 'settings.namespace',
    noun: 'namespace',
    list,
    fresh: unlisted ? { prefix: `${unlisted}/`, clients: [unlisted] } : { prefix: '' },
    nameOf: (rules) => rules.prefix || 'for all other keys',
    replace: (namespace, removed) => set({ settings: { ...spec.settings, namespace } }, removed),
    fields: (/** @type {Rules} */ rules, at, replace) => {
      const bind = binder(rules, at, faults, replace);
      const listName = `clients of ${rules.prefix}`;
      const earlier = /** @type {string[]} */ (aside[listName] ?? []);
      const setAudience = (/** @type {string} */ audience) =>
        replace({ ...rules, clients: audience === 'all' ? undefined : earlier }, { [listName]: rules.clients });
      return html`<${Field} ...${bind('prefix')} placeholder="all other keys" />
        <${Choice} label="Who may acquire" at="${at}audience" value=${rules.clients ? 'listed' : 'all'}
          options=${audiences} onChange=${setAudience} />
        ${rules.clients && html`<${ListField} ...${bind('clients')} placeholder="no clients" />`}
        <${ListField} ...${bind('observers')} hint="They only see who holds a lock." />
        <${NumberField} ...${bind('max_locks')} placeholder="no quota" />
        <${NumberField} ...${bind('max_waiters')} placeholder="no quota" />`;
    },
  });
  const gist = list.map((rules) => rules.prefix || 'all other keys').join(', ') || 'Every client can use every key';
  return html`<${Section} title="Namespaces" at="settings.namespace" gist=${gist}>
    <p class="whole muted">A namespace gives a team its own keys and quotas.</p>
    <${Wrong} of="settings.namespace" faults=${faults} />
    ${namespaces}
  <//>`;
}
