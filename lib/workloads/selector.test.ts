import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matches, type Selector, selects } from './selector.ts';
import { type WorkloadId, workloadId } from './workload-id.ts';

const pod = { app: 'web', tier: 'front' };
const cases: [selector: Selector, holds: boolean, why: string][] = [
  [{ matchLabels: { app: 'web' } }, true, 'the label is there'],
  [{ matchLabels: { app: 'web', tier: 'back' } }, false, 'every label must hold'],
  [
    { matchExpressions: [{ key: 'tier', operator: 'In', values: ['front', 'back'] }] },
    true,
    'In: the value is listed',
  ],
  [
    { matchExpressions: [{ key: 'zone', operator: 'In', values: ['a'] }] },
    false,
    'In: a missing label is in no list',
  ],
  [
    { matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['front'] }] },
    false,
    'NotIn: the value is listed',
  ],
  [
    { matchExpressions: [{ key: 'zone', operator: 'NotIn', values: ['a'] }] },
    true,
    'NotIn: a missing label is not in the list',
  ],
  [
    { matchExpressions: [{ key: 'tier', operator: 'Exists' }] },
    true,
    'Exists: the label is present',
  ],
  [
    { matchExpressions: [{ key: 'tier', operator: 'DoesNotExist' }] },
    false,
    'DoesNotExist: the label is present',
  ],
  [
    { matchLabels: { app: 'web' }, matchExpressions: [{ key: 'zone', operator: 'Exists' }] },
    false,
    'labels and expressions together',
  ],
];

for (const [selector, holds, why] of cases) {
  test(`${JSON.stringify(selector)} ${holds ? 'selects' : 'does not select'} the pod: ${why}`, () =>
    assert.equal(matches(selector, pod), holds));
}

test('targets.workload selects the pods of that kind and name, whatever their labels are', () => {
  const owners = [
    workloadId('Deployment', 'web'),
    workloadId('StatefulSet', 'web'),
    workloadId('Deployment', 'my-web'),
    null,
  ];
  const isSelected = (owner: WorkloadId | null) =>
    selects({ workload: { kind: 'Deployment', name: 'web' } }, { labels: { app: 'web' }, owner });
  assert.deepEqual(owners.filter(isSelected), [workloadId('Deployment', 'web')]);
});
