/**
 * A Deployment with the uid `old` was deleted, and created again at time 100 with the uid `new`. It
 * counts as a new workload only if it has taken over nothing from the old one.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { GENERATED_LABEL } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { observeSuccession, withoutLeftovers } from './succession.ts';

const owner = workloadId('Deployment', 'web');
const workload = { owner, uid: 'new', createdAt: 100, wanted: 1 } as Workload;
const oldSet = { owner, ownerUid: 'old', podControllerUid: 'set-1', createdAt: 10 } as Template;
const newSet = { ...oldSet, ownerUid: 'new', podControllerUid: 'set-2', createdAt: 100 };
const oldPod = { owner, controllerUid: 'set-1', bornAt: 10, phase: 'Running' } as Pod;
const newPod: Pod = { ...oldPod, controllerUid: 'set-2', bornAt: 100, phase: 'Pending' };

const aPolicy = (rememberedUid: string, metadata = {}) =>
  ({
    metadata: { name: 'web', ...metadata },
    status: { memory: { workloads: { uids: [rememberedUid], specs: 'a' } } },
  }) as unknown as ReloadPolicy;

function observe(pods: readonly Pod[], templates: readonly Template[], policy = aPolicy('old')) {
  const present = withoutLeftovers({ pods, templates }, () => workload);
  return observeSuccession(policy, { ...present, specs: 'b' }, () => workload);
}

// `remembered` is the uid of the workload to which stable belongs after the reconcile.
for (const [pods, templates, isNew, remembered, why] of [
  [[], [newSet], true, 'old', 'it has no pod yet'],
  [[oldPod], [oldSet, newSet], true, 'old', 'the old ReplicaSet is not collected yet'],
  [[oldPod], [newSet], true, 'old', 'the old pod is not collected yet'],
  [[newPod], [newSet], true, 'new', 'its first pod waits for config'],
  [[], [], false, 'old', 'it may still adopt a template'],
  [[], [{ ...oldSet, ownerUid: 'new' }], false, 'new', 'it has adopted a template'],
  [[{ ...oldPod, controllerUid: 'set-2' }], [newSet], false, 'new', 'it has adopted a pod'],
  [[{ ...newPod, slot: 's' }], [newSet], false, 'new', 'a pod is pinned already'],
  [[{ ...oldPod, bornAt: 200 }], [newSet], false, 'new', 'a younger pod has an unseen template'],
] as const)
  test(`a workload with another uid is ${isNew ? 'new' : 'not new'} if ${why}`, () => {
    const found = observe(pods, templates);
    assert.deepEqual(found.newWorkload, isNew ? { specs: 'b', formerSpecs: 'a' } : undefined);
    assert.deepEqual(found.remembered?.uids, [remembered]);
  });

test('a workload that has lost all its pods is not new', () => {
  const { newWorkload, controllers } = observe([], [newSet], aPolicy('new'));
  assert.deepEqual([newWorkload, controllers], [undefined, new Set(['set-2'])]);
});

test('the generated policy of a deleted workload does not apply to its replacement', () => {
  const metadata = { labels: { [GENERATED_LABEL]: 'web' }, ownerReferences: [{ uid: 'old' }] };
  const { newWorkload, controllers } = observe([], [newSet], aPolicy('old', metadata));
  assert.deepEqual([newWorkload, controllers], [undefined, new Set()]);
});
