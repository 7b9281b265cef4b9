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
