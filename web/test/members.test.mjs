import test from 'node:test';
import assert from 'node:assert/strict';
import { otherConsoles, spareText, clusterHealth, groupByHint, withoutBriefLag } from '../static/js/members.js';

const member = (id, more = {}) => ({ id, role: 'voter', health: 'healthy', health_for_ms: 1000, reason: '', ...more });
const leader = member('n1', { role: 'leader' });

test('number of tolerated failures', () => {
  const of = (...others) => {
    const s = clusterHealth({ quorum: 2, members: [leader, ...others] });
    return [spareText(s.spare), ...s.ill.map((m) => m.id)];
  };
  assert.deepEqual(of(member('n2'), member('n3')), ['tolerates 1 failure']);
  assert.deepEqual(of(member('n2'), member('n3', { health: 'unreachable' })), ['no fault tolerance', 'n3']);
  assert.deepEqual(of(member('n2', { health: 'behind' }), member('n3', { health: 'out_of_service' })), [
    'no quorum',
    'n2',
    'n3',
  ]);
  // A nonvoter doesn't affect the quorum, but is reported if it is unhealthy.
  assert.deepEqual(of(member('n2'), member('n3', { role: 'nonvoter', health: 'behind' })), [
    'no fault tolerance',
    'n3',
  ]);
});

test('links to other consoles omit the lost and unreachable ones', () => {
  const at = (id, more) => member(id, { admin: `${id}:5280`, ...more });
  const members = [
    at('n1'),
    at('n2'),
    at('n3', { health: 'unreachable' }),
    at('n4', { health: 'out_of_service' }),
    at('n5', { admin: '' }),
  ];
  assert.deepEqual(
    otherConsoles(members, 'n1').map((m) => m.id),
    ['n2', 'n4'],
  );
});

test('problems with the same hint are grouped', () => {
  const [leader, n2, n3] = [{ hint: 'Wait.' }, { hint: 'Start it.', id: 2 }, { hint: 'Start it.', id: 3 }];
  assert.deepEqual(groupByHint([n2, leader, n3]), [[n2, n3], [leader]]);
});

test('a node is reported as behind only once a change has had time to reach it', () => {
  const [behind, other] = [{ kind: 'behind' }, { kind: 'restart_due' }];
  assert.equal(withoutBriefLag({ warnings: [behind] }, 2000).warnings, undefined);
  assert.deepEqual(withoutBriefLag({ warnings: [behind, other] }, 2000).warnings, [other]);
  assert.deepEqual(withoutBriefLag({ warnings: [behind] }, 10000).warnings, [behind]);
});
