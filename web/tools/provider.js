// A real OpenID Connect provider for the browser tests. Any password is right, and the login name chooses the account.
// Usage: node provider.js SETTINGS, where SETTINGS is JSON with the fields below.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';

/**
 * @type {{issuer: string, cert: string, key: string, secret: string, redirects: string[],
 *   accounts: Record<string, Record<string, unknown>>}}
 */
const settings = JSON.parse(process.argv[2]);

// The package has no types, and only this name keeps the type checker from looking for them.
const library = 'oidc-provider';
const { default: Provider } = await import(library);

const provider = new Provider(settings.issuer, {
  clients: [{ client_id: 'ticketing', client_secret: settings.secret, redirect_uris: settings.redirects }],
  pkce: { required: () => true },
  claims: { profile: ['preferred_username'], email: ['email', 'email_verified'], groups: ['groups'] },
  cookies: { keys: ['of a test'] },
  findAccount: (/** @type {unknown} */ _, /** @type {string} */ id) => ({
    accountId: id,
    claims: () => ({ sub: id, ...settings.accounts[id] }),
  }),
});

const answer = provider.callback();
const { hostname, port } = new URL(settings.issuer);
const server = createServer(
  { cert: readFileSync(settings.cert), key: readFileSync(settings.key) },
  (request, response) => {
    response.setHeader('Content-Security-Policy', "style-src 'unsafe-inline'"); // its pages would load a font from the internet
    answer(request, response);
  },
);
server.listen(Number(port), hostname, () => console.log('listening'));
