import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stillHeld } from './still-held.ts';
import { aPolicy, rolling } from '../testing/objects.ts';

test('an approval of a rollout that a person paused says that it is still paused, and by whom', () => {
  const paused = { reason: 'RolloutPaused', by: 'admin', text: '' };
  assert.equal(stillHeld(aPolicy({ ...rolling, reasons: [paused] })), 'paused by admin');
  assert.equal(stillHeld(aPolicy({ ...rolling, reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }] })), null);
});
