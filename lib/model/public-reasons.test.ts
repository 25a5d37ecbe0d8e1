import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PUBLIC_REASONS } from './public-reasons.ts';
import { FINDINGS } from './public-status.ts';
import { listReasons } from './reasons.ts';

test('each detail code belongs to exactly one public reason', () => {
  const all = new Set([...listReasons().map(({ code }) => code), ...FINDINGS, 'Protected']);
  const grouped = Object.values(PUBLIC_REASONS).flatMap(({ codes }): readonly string[] => codes);
  assert.deepEqual(grouped.toSorted(), [...all].toSorted());
});
