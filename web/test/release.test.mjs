import assert from 'node:assert/strict';
import { test } from 'node:test';

test('locks that a new leader cannot match to a client token are not counted as released', async (t) => {
  t.mock.timers.enable();
  const addEventListener = () => {};
  Object.assign(globalThis, { location: { hash: '' }, addEventListener, document: { addEventListener } });
  const { repeat } = await import('../static/js/release.js');
  const release = (byClientToken, releasedLater) => {
    const answers = [
      { released: 1, remaining: 2, left_ms: 9000, by_client_token: byClientToken },
      { released: releasedLater, remaining: 0 },
    ];
    return repeat(
      async () => answers.shift(),
      () => {},
    );
  };
  await assert.rejects(release(true, 0), /2 locks may still be held/);
  assert.equal(await release(true, 2), 3);
  assert.equal(await release(false, 0), 3);
});

test('a release is repeated if its first answer is lost, but not if it was certainly refused', async (t) => {
  const { repeat } = await import('../static/js/release.js');
  const { Problem } = await import('../static/js/api.js');
  t.mock.method(globalThis, 'setTimeout', (resolve) => resolve());
  const release = (code, released, byClient) => {
    let requests = 0;
    const step = async () => {
      if (++requests === 1) throw new Problem(502, { code, message: code });
      return { released, remaining: 0 };
    };
    return repeat(step, () => {}, byClient);
  };
  assert.equal(await release('unknown', 1, false), 1);
  assert.equal(await release('unanswered', 2, true), 2);
  await assert.rejects(release('unanswered', 0, true), /may still be held/);
  await assert.rejects(release('no_leader', 1, false), /no_leader/);
});
