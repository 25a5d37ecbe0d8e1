import assert from 'node:assert/strict';
import { test } from 'node:test';
import { observedEdits } from './observed-edits.ts';

const at = '2026-11-02T10:44:00Z';

test('of an observed edit is said what it did, as far as that is known', () => {
  const edits = [
    { revision: 'r1', at, first: true, pods: 0, ready: 0 },
    { revision: 'r2', at, pods: 1, ready: 0 },
    { revision: 'r3', at, pods: 2, ready: 2 },
    { revision: 'r4', at, pods: 1, ready: 0, wave: 1, message: 'web-1 failed on r4' },
    { revision: 'r5', at, pods: 1, ready: 0 },
  ];
  const lines = observedEdits(edits, Date.parse(at) + 60_000)
    .trim()
    .split('\n');
  assert.deepEqual(
    lines.slice(1).map((line) => line.split(/ {3,}/).at(-1)?.trim()),
    [
      'its pods are starting',
      'web-1 failed on r4',
      'pods that started on it got Ready',
      'not known: the next edit came before its pods got Ready',
      'no edit: observing began',
    ],
  );
});
