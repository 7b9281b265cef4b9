// The folded section about the sign-in through an identity provider.
import { html } from '../ui.js';
import { Manages, roleOptions } from './access.js';
import { binder, Check, Choice, Field, itemFields, ListField, Section, Wrong } from './fields.js';
import { conditionOf, conditions, providerOf, withProvider } from './spec.js';

/** @typedef {import('./spec.js').Grant} Grant */
/** @typedef {import('./spec.js').Provider} Provider */
/** @typedef {import('./fields.js').Props} Props */

const at = 'settings.admin.oidc';

const words = {
  group: { name: 'A group or app role', example: 'billing-oncall' },
  email: { name: 'A verified email address', example: 'alice@example.com' },
  domain: { name: 'A Google Workspace', example: 'example.com' },
  subject: { name: 'A subject', example: 'the user’s ID at the provider' },
};
const conditionOptions = conditions.map((value) => ({ value, name: words[value].name }));

/** @type {Grant} */
const freshGrant = { group: '', role: 'viewer' };

/** @param {Props} props @param {Provider} provider */
function providerFields(props, provider) {
  const { spec, faults, set } = props;
  const bind = binder(provider, `${at}.`, faults, (next) => set(withProvider(spec, next)));
  const grants = itemFields(props, {
    at: `${at}.grant`,
    noun: 'grant',
    list: provider.grant ?? [],
    fresh: freshGrant,
    nameOf: (grant) => grant[conditionOf(grant)] ?? '',
    replace: (grant, removed) => set(withProvider(spec, { ...provider, grant }), removed),
    fields: (grant, prefix, replace) => {
      const bindGrant = binder(grant, prefix, faults, replace);
      const condition = conditionOf(grant);
      const { role, manages } = grant;
      return html`<${Choice} label="Applies to" at="${prefix}condition" value=${condition} options=${conditionOptions}
          onChange=${(/** @type {string} */ chosen) => replace({ [chosen]: grant[condition] ?? '', role, manages })} />
        <${Field} ...${bindGrant(condition)} placeholder=${words[condition].example} />
        <${Choice} ...${bindGrant('role')} options=${roleOptions} />
        <${Manages} ...${bindGrant('manages')} role=${role} spec=${spec} />`;
    },
  });
  return html`<${Field} ...${bind('issuer')} placeholder="https://id.example.com" hint="As the provider writes it." />
    <${Field} ...${bind('client_id')} placeholder="ticketing" />
    <${Field} ...${bind('groups_claim')} placeholder="groups" />
    <${ListField} ...${bind('scopes')} placeholder="profile, email" />
    <p class="whole muted">
      At the provider, register <code>signin/callback</code> below each address of the console.
      Write the client secret into the bundle’s file <code>oidc-secret</code>, and a private CA
      into <code>oidc-ca.pem</code>. Then render the bundle again.
    </p>
    <${Wrong} of="${at}.grant" faults=${faults} />
    ${grants}`;
}

/** @param {Props} props */
export function ProviderSection(props) {
  const { spec, faults, aside, set } = props;
  const provider = providerOf(spec);
  const earlier = /** @type {Provider} */ (aside[at] ?? { grant: [freshGrant] });
  const turn = (/** @type {boolean} */ on) => set(withProvider(spec, on ? earlier : undefined), { [at]: provider });
  return html`<${Section} title="Single sign-on" gist=${provider ? 'On' : 'Off'}>
    <div class="whole">
      <${Check} at=${at} label="Sign in with the company’s account" value=${Boolean(provider)} faults=${faults}
        onChange=${turn} hint="Through an OpenID Connect provider. Admin tokens still work, for emergencies." />
    </div>
    ${provider && providerFields(props, provider)}
  <//>`;
}
