import assert from 'node:assert/strict';
import { test } from 'node:test';
import { armed } from './promises/floors.ts';
import { Broken } from './promises/judge.ts';
import { shrink } from './shrink.ts';
import { retell } from './story.ts';

const LINES = ['create', 'edit good-0', 'join pod-1', 'rest', 'rest'];

test('the replays of shrinking do not count towards the floors, and later stories do', async () => {
  const story = await retell(LINES, false);
  const before = armed.report();
  await shrink({ ...story, failure: new Broken('a promise', 'a fact') }, 60_000);
  assert.deepEqual(armed.report(), before);
  await retell(LINES, false);
  assert.notDeepEqual(armed.report(), before);
});
