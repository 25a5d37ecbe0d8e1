/** Runs whole reconciles while the watch of pods is interrupted. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SEES_ALL } from '../observe/testing/all-rights.ts';
import { createApp } from './testing/an-app.ts';

test('no bake passes while the watch of pods is interrupted', async () => {
  const app = createApp({});
  await app.edit(1, 15);
  const { created } = app.seen;
  assert.equal(created, 4, 'three pods and the canary');

  Object.assign(app.context, { sees: { ...SEES_ALL, isCurrent: () => false } });
  await app.run(600);
  assert.equal(app.seen.created, created);

  Object.assign(app.context, { sees: SEES_ALL });
  await app.run(600);
  assert.equal(app.status()?.outcome, 'Succeeded');
});
