/** Runs whole reconciles after a person has chosen another way for edits to reach pinned pods. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createApp } from './testing/an-app.ts';

test('a written policy that only observes names the pods that are still pinned', async () => {
  const app = createApp({ isWritten: true, policyFields: { mode: 'Observe' } });
  await app.edit(1, 60);
  assert.equal(app.seen.created, 3, 'no pod is replaced');
  assert.equal(app.status()?.phase, 'Paused');
  assert.match(app.status()?.message ?? '', /no edit reaches .*web-1/);
});

for (const delivery of ['Live', 'web=Live'])
  test(`pods that keep their pin after a switch to ${delivery} are named`, async () => {
    const app = createApp({ others: ['other'] });
    await app.run(10);
    app.annotations['fleetreload.dev/delivery'] = delivery;
    await app.run(30);
    assert.equal(app.seen.created, 3, 'no pod is replaced');
    assert.equal(app.status()?.phase, 'Paused');
    assert.match(app.status()?.message ?? '', /no edit .* still pinned/);
  });
