import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createListWait } from './await-lists.ts';

test('a list of Secrets that keeps failing holds a namespace for one minute after each outage', () => {
  let now = 0;
  const awaitsLists = createListWait(() => now);
  const askAt = (seconds: number, ...stale: string[]) => {
    now = 1000 * seconds;
    return awaitsLists('shop', stale);
  };
  assert.deepEqual(
    [askAt(0, 'configmaps', 'secrets'), askAt(600, 'configmaps'), askAt(610, 'secrets')],
    [true, true, true],
  );
  assert.deepEqual([askAt(669, 'secrets'), askAt(670, 'secrets')], [true, false]);
  assert.deepEqual([askAt(700), askAt(800, 'secrets')], [false, true]);
});
