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
  numberFaults,
  numberOf,
  requestOf,
  withNodes,
  words,
} from '../static/js/deploy/spec.js';
import { extrasOf, withoutExtra } from '../static/js/deploy/extras.js';
import { fieldName, inWords } from '../static/js/deploy/labels.js';
import { shownOf, typedOf, unanswered, withExamples } from '../static/js/deploy/shown.js';

const defaults = () => lean(shownOf(initialSpec()));

test('a link preserves all values of the form', () => {
  const spec = { ...withExamples(defaults()), name: 'läden & <script>', otlp_endpoint: 'http://[::1]:4318/?a=b+c' };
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
  assert.deepEqual(changes(spec, initialSpec()), [
    { field: 'image', value: 'evil/image' },
    { field: 'metrics', value: 'false' },
    { field: 'node[1].sans[0]', value: 'x.example' },
    { field: 'settings.admin.audit_file', value: '/dev/null' },
    { field: 'settings.log_level', value: 'debug' },
  ]);
  assert.deepEqual(changes(initialSpec(), initialSpec()), []);
  assert.deepEqual(changes({ ...initialSpec(), target: '' }, initialSpec()), [{ field: 'target', value: 'empty' }]);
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

test('a smaller cluster sets its nodes aside, and they return before new ones', () => {
  const typed = [{ id: 'a' }, { id: 'd', hosts: ['db'], client_port: 7001 }, { id: 'c' }];
  const [one, aside] = withNodes(typed, [], 1);
  assert.deepEqual(one, [typed[0]]);
  assert.deepEqual(withNodes(one, aside, 5), [[...typed, { id: 'b' }, { id: 'e' }], []]);
  assert.equal(nextId([{ id: 'b', hosts: [] }]), 'a');
});

test('fields and errors are in the words of the form', () => {
  const spec = { ...initialSpec(), settings: { namespace: [{ prefix: 'eu/' }] } };
  for (const [path, name] of [
    ['node[1].raft_port', 'Port for other nodes of node b'],
    ['node[2].hosts[1]', 'Host of node c'],
    ['settings.namespace[0].max_locks', 'Lock quota of namespace eu/'],
    ['settings.admin.oidc.grant[0]', 'grant 1'],
    ['client[1].name', 'Programs that use locks'],
    ['settings.log_level', 'settings.log_level'],
    ['constructor', 'constructor'],
  ]) {
    assert.equal(fieldName(path, spec), name);
  }
  for (const [field, text, want] of [
    ['node[1].raft_port', 'used by node[0].admin_port', 'Used by “Console port” of node a.'],
    ['node[1].hosts', 'same machine as node[0]: use another', 'Same machine as node a: use another.'],
    ['client_tls.mode', 'set client_tls.allow_plaintext = true', 'Turn on “Allow connections without TLS”.'],
    ['node[0].http_port', 'has no effect without http = true', 'Has no effect without “HTTP API for locks”.'],
    ['settings.namespace', 'the total of max_locks is 9', 'The total of “Lock quota” is 9.'],
    ['settings.admin.oidc.issuer', 'or remove [settings.admin.oidc]', 'Or remove “Single sign-on”.'],
    ['settings.namespace', 'lower max_waiters', 'Lower “Waiter quota”.'],
    ['node[0].id', 'invalid ID "node[0].id"', 'Invalid ID "node[0].id".'],
    ['node[0].hosts', 'node.example.com is not in /srv/data_dir', 'node.example.com is not in /srv/data_dir.'],
  ]) {
    assert.equal(inWords({ field, text }, spec), want);
  }
});

test('empty values are removed', () => {
  assert.deepEqual(
    lean({
      name: 'a',
      image: '',
      namespace: undefined,
      metrics: false,
      settings: { max_waiters: undefined },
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

test('the form suggests hosts and console changes by the target, until the user chooses', () => {
  const typed = initialSpec();
  typed.node[1].hosts = ['locks2'];
  const shownAt = (target) => shownOf({ ...typed, target });
  assert.deepEqual(unanswered(shownAt('appliance')), ['node[0].hosts', 'node[2].hosts']);
  assert.deepEqual(unanswered(shownAt('deb')), ['node[0].hosts', 'node[2].hosts']);
  assert.deepEqual(unanswered(shownAt('kubernetes')), []);
  assert.equal(shownAt('appliance').console_changes, true);
  assert.equal(shownAt('deb').console_changes, undefined);

  typed.node[0].address = '10.0.0.11/24';
  typed.node[2].hosts = [];
  typed.console_changes = false;
  assert.deepEqual(
    shownAt('deb').node.map((n) => n.hosts),
    [['10.0.0.11'], ['locks2'], []],
  );
  assert.equal(shownAt('appliance').console_changes, undefined);
});

test('a link shows what its form showed', () => {
  for (const target of ['systemd', 'appliance', 'compose', '']) {
    for (const choice of [undefined, true, false]) {
      const typed = { ...initialSpec(), target, console_changes: choice, gateway: '10.0.0.1', image: 'mine' };
      Object.assign(typed.node[0], { address: '10.0.0.11/24', client_port: 7001 });
      typed.node[1].hosts = [];
      const shown = shownOf(typed);
      assert.deepEqual(changes(shownOf(typedOf(decode(encode(shown)))), shown), []);
    }
  }
});

test('a field for a number takes only whole numbers above 0', () => {
  const wrongFields = (text) => {
    const value = numberOf(text);
    const settings = { max_waiters: value, namespace: [{ max_locks: value }], metrics: { max_job_keys: 0 } };
    return numberFaults({ node: [{ raft_port: value }], settings }).map((f) => f.field);
  };
  for (const text of ['', '7', ' 7001 ']) assert.deepEqual(wrongFields(text), [], text);
  for (const text of ['0', '1.5', '-1', '1e3', 'x', '9'.repeat(30)]) {
    const all = ['node[0].raft_port', 'settings.max_waiters', 'settings.namespace[0].max_locks'];
    assert.deepEqual(wrongFields(text), all, text);
  }
});

test('pasted values are sent without spaces, but key prefixes stay', () => {
  const admin = [{ name: 'eve', role: 'viewer', manages: ['', 'a '] }];
  const { spec } = requestOf({ ...initialSpec(), gateway: '10.0.0.1 ', admin }, '');
  assert.deepEqual(spec, { ...initialSpec(), gateway: '10.0.0.1', admin });
});

test('a link has no part of a password while that is being typed', () => {
  for (const url of ['http://me:hunter2@proxy:3128', 'me:hunter2@proxy']) {
    for (let end = url.indexOf('hunter2') + 1; end <= url.length; end++) {
      const proxy = url.slice(0, end);
      assert.equal(decode(encode({ ...initialSpec(), outbound: { proxy } })).outbound.proxy, undefined, proxy);
    }
  }
});

test('a link has the proxy and the CA, but no password or private key', () => {
  const outbound = { proxy: 'proxy:3128', no_proxy: ['corp'], ca: 'a certificate' };
  assert.deepEqual(decode(encode({ ...initialSpec(), outbound })).outbound, outbound);
  const mistakes = { proxy: 'http://me:hunter2@proxy', ca: 'PRIVATE KEY hunter2' };
  assert.doesNotMatch(JSON.stringify(decode(encode({ ...initialSpec(), outbound: mistakes }))), /hunter2/);
});

test('every value of a link that has no field is found, and can be removed', () => {
  const grant = { group: '', role: 'admin' };
  const plain = { ...initialSpec(), settings: { namespace: [{ prefix: 'a/' }], admin: { oidc: { grant: [grant] } } } };
  assert.deepEqual(extrasOf(plain), []);

  const spec = JSON.parse(JSON.stringify(plain));
  Object.assign(spec, { certificate_days: 1, Image: 'other', 'outbound.proxy': 'proxy', constructor: {} });
  spec.node[1].settings = { log_level: 'debug' };
  spec.settings.namespace[0].Clients = [];
  spec.settings.admin.oidc.grant[0].email = 'eve@example.com';
  const extras = extrasOf(spec);
  assert.deepEqual(
    extras.map(({ field, value }) => `${field} = ${value}`),
    [
      'node[1].settings = {"log_level":"debug"}',
      'settings.namespace[0].Clients = []',
      'settings.admin.oidc.grant[0].email = "eve@example.com"',
      'certificate_days = 1',
      'Image = "other"',
      'outbound.proxy = "proxy"',
      'constructor = {}',
    ],
  );
  assert.deepEqual(extras.reduce(withoutExtra, spec), plain);
});
