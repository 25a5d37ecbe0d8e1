/** What the leader can tell the webhook about the sources while it cannot write the status. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../lib/kube/errors.ts';
import { createApp } from './testing/an-app.ts';

for (const [paused, isFree] of [
  [false, true],
  [true, false],
] as const)
  test(`the fix of a refused edit is ${isFree ? 'free' : 'held by a pause'}`, async () => {
    const app = createApp({});
    const hasFreeEdit = () => app.context.cache.hasFreeEdit.get('u');
    await app.edit(1, 400, 'bad');
    assert.equal(app.status()?.quarantined?.length, 1);
    assert.equal(hasFreeEdit(), false);

    const denied = new KubeError('denied', { status: 403, reason: 'Forbidden' });
    Object.assign(app.context.kube, { patch: () => Promise.reject(denied) });
    Object.assign(app.spec, { paused });
    await assert.rejects(app.edit(1, 5), /denied/);
    assert.equal(hasFreeEdit(), isFree);
  });
