import assert from 'node:assert/strict';
import { test } from 'node:test';
import { covers, type RawBudget, stripBudget } from './namespace-limits.ts';

const budget = (changes: Partial<RawBudget>): RawBudget => ({
  metadata: { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', generation: 2 },
  ...changes,
});

const cases: [status: RawBudget['status'], left: number, why: string][] = [
  [{ disruptionsAllowed: 3, observedGeneration: 2 }, 3, 'the status is current'],
  [{ disruptionsAllowed: 3, observedGeneration: 1 }, 0, 'the status is for an older generation'],
  [{ observedGeneration: 2 }, 0, 'no disruptions are allowed'],
  [undefined, 0, 'there is no status yet'],
];
for (const [status, left, why] of cases) {
  test(`a budget with status ${JSON.stringify(status)} leaves ${left}: ${why}`, () =>
    assert.equal(stripBudget(budget({ ...(status && { status }) })).left, left));
}

test('a missing selector covers no pods, an empty one covers all, and any other covers its matches', () => {
  const coversWeb = (spec: RawBudget['spec']) =>
    covers(stripBudget(budget({ ...(spec && { spec }) })), { app: 'web' });
  assert.deepEqual(
    [
      coversWeb(undefined),
      coversWeb({}),
      coversWeb({ selector: null }),
      coversWeb({ selector: {} }),
    ],
    [false, false, false, true],
  );
  assert.deepEqual(
    [
      coversWeb({ selector: { matchLabels: { app: 'web' } } }),
      coversWeb({ selector: { matchLabels: { app: 'db' } } }),
    ],
    [true, false],
  );
});
