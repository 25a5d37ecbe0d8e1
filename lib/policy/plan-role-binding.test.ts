import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { GENERATED_LABEL } from '../workloads/pod-marks.ts';
import { findStillLeaving } from './plan-role-binding.ts';

const aPolicy = (more: object) =>
  ({ metadata: { name: 'web' }, spec: {}, ...more }) as ReloadPolicy;
const LEAVE = { spec: { mode: 'Leave' } };
const GENERATED = { metadata: { name: 'web', labels: { [GENERATED_LABEL]: 'web' } } };
const POD = { name: 'web-1', phase: 'Running', managed: false } as const;

for (const [policies, pods, expected, why] of [
  [[], [{ ...POD, slot: 'a' }], 'pod/web-1', 'a pinned pod'],
  [[], [{ ...POD, managed: true }], 'pod/web-1', 'a pod with our sidecar'],
  [[GENERATED], [], 'reloadpolicy/web', 'a generated policy, which is about to leave'],
  [[LEAVE], [], 'reloadpolicy/web', 'a policy that has not deleted its copies yet'],
  [
    [{ ...LEAVE, status: { reasons: [{ reason: 'Left' }] } }],
    [POD],
    null,
    'a policy that has left',
  ],
  [[{ spec: { mode: 'Observe' } }], [POD], null, 'a policy that only observes'],
  [[{}], [POD], null, 'a written policy whose pods have no pin'],
  [[], [{ ...POD, slot: 'a', phase: 'ended' }], null, 'a pinned pod that has ended'],
] as const)
  test(`without the label, the right to Secrets ${expected ? 'stays for' : 'ends despite'} ${why}`, () => {
    assert.equal(findStillLeaving(policies.map(aPolicy), pods), expected);
  });
