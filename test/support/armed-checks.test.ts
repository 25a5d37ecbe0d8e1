import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createArmedChecks } from './armed-checks.ts';

test('a check fails its floor if it was armed too rarely, or never', () => {
  const checks = createArmedChecks({ enough: 50, rare: 51, unused: 0 });
  for (const isArmed of [true, false]) {
    assert.equal(checks.count('enough', isArmed), isArmed);
    checks.count('rare', isArmed);
  }
  const failing = [
    'rare: armed 1 of 2 times (50%, floor 51%)',
    'unused: armed 0 of 0 times (0%, floor 0%)',
  ];
  assert.deepEqual(checks.belowFloor(), failing);
  assert.deepEqual(checks.report(), ['enough: armed 1 of 2 times (50%, floor 50%)', ...failing]);
});
