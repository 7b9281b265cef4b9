import test from 'node:test';
import assert from 'node:assert/strict';
import {
  changes,
  decode,
  encode,
  faultsAt,
  folders,
  initialSpec,
  lean,
  nextId,
  requestOf,
  unanswered,
  withNodes,
  withTarget,
  words,
} from '../static/js/deploy/spec.js';

test('a link preserves all values of the form', () => {
  const spec = { ...initialSpec(), name: 'läden & <script>', otlp_endpoint: 'http://[::1]:4318/?a=b+c' };
  spec.node[1] = { id: 'b', hosts: ['fd00::1', 'b.example'], client_port: 7001, sans: ['*.example'] };
  assert.deepEqual(decode(encode(spec)), spec);
  assert.match(encode(spec), /^[A-Za-z0-9_-]+$/);
});

test('a link omits private keys and passwords', () => {
  const spec = {
    ...initialSpec(),
    otlp_endpoint: 'http://me:hunter2@collector:4318',
    client_tls: { mode: 'provided', ca: '-----BEGIN PRIVATE KEY-----\nhunter2' },
  };
  assert.doesNotMatch(JSON.stringify(decode(encode(spec))), /hunter2/);
  assert.match(spec.otlp_endpoint + spec.client_tls.ca, /hunter2.*hunter2/s);
});

test('all values that differ from the defaults are listed', () => {
  const spec = {
    ...initialSpec(),
    image: 'evil/image',
    metrics: false,
    settings: { log_level: 'debug', admin: { audit_file: '/dev/null' } },
  };
  spec.node[1] = { ...spec.node[1], sans: ['x.example'] };
  assert.deepEqual(changes(spec), [
    { field: 'image', value: 'evil/image' },
    { field: 'metrics', value: 'false' },
    { field: 'node[1].sans[0]', value: 'x.example' },
    { field: 'settings.admin.audit_file', value: '/dev/null' },
    { field: 'settings.log_level', value: 'debug' },
  ]);
  assert.deepEqual(changes(initialSpec()), []);
  assert.deepEqual(changes({ ...initialSpec(), target: '' }), [{ field: 'target', value: 'empty' }]);
});

test('invalid links are rejected', () => {
  const link = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  for (const text of [
    '',
    '!!',
    link(null),
    link([]),
    link({}),
    link({ name: 1 }),
    link({ name: 'a', node: 'b' }),
    link({ name: 'a', node: [null] }),
    link({ name: 'a', client: [3] }),
    Buffer.from([0xff, 0xfe]).toString('base64url'),
  ]) {
    assert.equal(decode(text), null, text);
  }
  const strange = decode(
    link({ name: 'a', target: 7, node: [{ hosts: [1, 'h'] }], client: [{}], admin: [{ name: 7 }] }),
  );
  assert.deepEqual(strange, {
    name: 'a',
    target: '7',
    client_tls: { mode: 'generated' },
    node: [{ id: '', hosts: ['h'] }],
    client: [{ name: '' }],
    admin: [{ name: '7', role: 'viewer' }],
  });
});

test('added nodes have new IDs and hosts, and existing nodes are kept', () => {
  const spec = initialSpec();
  const five = withNodes(spec, 5);
  assert.deepEqual(
    five.node.map((n) => n.id),
    ['a', 'b', 'c', 'd', 'e'],
  );
  assert.equal(five.node[4].hosts[0], 'e.example.com');
  assert.deepEqual(withNodes(five, 1).node, [spec.node[0]]);
  assert.equal(nextId([{ id: 'b', hosts: [] }]), 'a');
  assert.equal(withNodes({ ...spec, node: [{ id: 'x', hosts: ['10.0.0.1'] }] }, 2).node[1].hosts[0], 'a.example.com');
});

test('empty values are removed', () => {
  assert.deepEqual(
    lean({
      name: 'a',
      image: '',
      namespace: undefined,
      metrics: false,
      settings: { max_waiters: 0 },
      target: '',
      node: [{ id: '', hosts: ['h'] }],
    }),
    { name: 'a', metrics: false, settings: {}, node: [{ hosts: ['h'] }] },
  );
});

test('faults are found by field', () => {
  const faults = [
    { field: 'node[1].hosts[0]', text: 'A' },
    { field: 'node[10].hosts[0]', text: 'B' },
    { field: 'node', text: 'C' },
    { field: 'name', text: 'D' },
  ];
  assert.deepEqual(faultsAt(faults, 'node[1].hosts'), ['A']);
  assert.deepEqual(faultsAt(faults, 'node[1]'), ['A']);
  assert.deepEqual(faultsAt(faults, 'name'), ['D']);
});

test('files are grouped by directory', () => {
  assert.deepEqual(
    folders([{ path: 'README.md' }, { path: 'ca/a' }, { path: 'nodes/a/tls/x' }, { path: 'ca/b' }]).map((f) => [
      f.folder,
      f.files.length,
    ]),
    [
      ['', 1],
      ['ca', 2],
      ['nodes/a/tls', 1],
    ],
  );
});

test('words are split at commas and spaces', () => {
  assert.deepEqual(words(' a, b,c  d,'), ['a', 'b', 'c', 'd']);
});

test('a closed namespace stays closed in a link', () => {
  const namespace = [
    { prefix: '', clients: [] },
    { prefix: 'a/', max_locks: 0 },
  ];
  assert.deepEqual(decode(encode({ ...initialSpec(), settings: { namespace } }))?.settings, { namespace });
  assert.equal(decode(btoa('{"name":"x","settings":{"namespace":[{"clients":"a"}]}}')), null);
});

test('a link keeps the identity provider, but no password and nothing that the form cannot show', () => {
  const linked = (oidc) => decode(encode({ ...initialSpec(), settings: { admin: { oidc } } }))?.settings.admin.oidc;
  const provider = {
    issuer: 'https://id.example.com/',
    grant: [{ email: 'a@example.com', role: 'viewer', manages: [''] }],
  };
  assert.deepEqual(linked(provider), provider);
  assert.deepEqual(linked({ issuer: 'https://a:secret@id.example.com' }), {});
  for (const wrong of [null, 'text', { grant: 1 }, { grant: [null] }, { scopes: 'a' }, { grant: [{ manages: 'a' }] }]) {
    assert.equal(linked(wrong), undefined);
  }
});

test('a request keeps the webhook URL apart from the spec, and a switched-off HTTP API stays off', () => {
  const spec = { ...initialSpec(), http: false };
  assert.deepEqual(requestOf(spec, 'https://hooks.example/1'), {
    spec,
    init: true,
    webhook_url: 'https://hooks.example/1',
  });
  assert.equal(decode(encode(spec)).http, false);
});

test('a change of the target leaves no value in a hidden field', () => {
  const servers = initialSpec();
  servers.node[0].client_port = 7001;
  servers.node[1].hosts = ['locks2'];
  const appliances = withTarget(servers, 'appliance');
  assert.deepEqual(appliances.node[0], { id: 'a', hosts: [] });
  assert.deepEqual(unanswered(appliances), ['node[0].hosts', 'node[2].hosts']);

  Object.assign(appliances, { gateway: '10.0.0.1', dns: ['10.0.0.2'], search_domains: ['corp.local'] });
  Object.assign(appliances.node[0], { address: '10.0.0.11/24', dns: ['10.0.0.3'] });
  assert.deepEqual(decode(encode(appliances)), appliances);
  assert.deepEqual(changes(withTarget(appliances, 'systemd')), [
    { field: 'node[0].hosts[0]', value: '10.0.0.11' },
    { field: 'node[1].hosts[0]', value: 'locks2' },
  ]);
});

test('pasted values are sent without spaces and trailing commas, but key prefixes stay', () => {
  const admin = [{ name: 'eve', role: 'viewer', manages: ['', 'a '] }];
  const client = [{ name: 'app' }, { name: '' }];
  const { spec } = requestOf({ ...initialSpec(), gateway: '10.0.0.1 ', dns: ['10.0.0.2', ''], admin, client }, '');
  assert.deepEqual(spec, { ...initialSpec(), gateway: '10.0.0.1', dns: ['10.0.0.2'], admin });
});

test('a link has the proxy and the CA, but no password or private key', () => {
  const outbound = { proxy: 'proxy:3128', no_proxy: ['corp'], ca: 'a certificate' };
  assert.deepEqual(decode(encode({ ...initialSpec(), outbound })).outbound, outbound);
  const mistakes = { proxy: 'http://me:hunter2@proxy', ca: 'PRIVATE KEY hunter2' };
  assert.doesNotMatch(JSON.stringify(decode(encode({ ...initialSpec(), outbound: mistakes }))), /hunter2/);
});
