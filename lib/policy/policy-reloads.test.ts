/**
 * A Reload is the record of one rollout, named `<policy>-<number>`. `lastReloadOf` finds the
 * highest number in use. In the table, `rollout` is the number in the status of the policy.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy, aReload } from '../../operator/report/history/testing/a-shop.ts';
import { lastReloadOf, stripReload } from './policy-reloads.ts';

const lastNumberAmong = (rollout: number | null, ...names: readonly string[]) =>
  lastReloadOf(
    aPolicy(),
    names.map((name) => aReload(name)),
    rollout,
  );

const cases: readonly (readonly [
  why: string,
  last: number,
  rollout: number | null,
  ...names: readonly string[],
])[] = [
  ['there is none', 0, null],
  ['a request has no number', 0, null, 'web-undo-x'],
  ['the highest number counts, in any order', 10, null, 'web-9', 'web-10', 'web-2'],
  ['a recreated policy continues the numbering', 54_321, null, 'web-54320', 'web-54321'],
  ['a recreated policy continues the numbering after adoption', 54_321, 0, 'web-54321'],
  ['a Reload may be ahead of the status, as after a restore', 1_007, 7, 'web-1007'],
  ['a number over 1,000 ahead is ignored', 7, 7, 'web-7', 'web-1008'],
  ['without a status, a number over a million is ignored', 9, null, 'web-9', 'web-1000001'],
];
for (const [why, last, rollout, ...names] of cases) {
  test(`the last Reload of a policy at rollout ${rollout} with ${names.join(', ') || 'none'} is ${last}: ${why}`, () =>
    assert.equal(lastNumberAmong(rollout, ...names), last));
}

test('a request for another policy uses up a rollout number if it has the name of that record', () => {
  const request = aReload('web-8', { policy: 'we' });
  assert.equal(lastReloadOf(aPolicy(), [aReload('web-7'), request], 7), 8);
  assert.equal(
    lastReloadOf(
      aPolicy(),
      [{ ...request, metadata: { ...request.metadata, namespace: 'other' } }],
      7,
    ),
    0,
  );
});

test('stripReload keeps what the history compares, and drops pod details and managed fields', () => {
  const compared = { outcome: 'Succeeded', change: 'c2', awaitsApproval: 2 };
  const { metadata, status } = stripReload({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata: {
      name: 'web-3',
      namespace: 'shop',
      uid: 'a',
      resourceVersion: '1',
      managedFields: [{}],
    },
    spec: { policy: 'web', rollout: 3, revision: '0123456789abcdef', reason: 'a test' },
    status: { ...compared, pods: { applied: ['web-a'], refused: [] } },
  });
  assert.deepEqual([metadata.managedFields, status], [undefined, compared]);
});
