import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownerOf } from './pod-owner.ts';
import { type RawWorkload, stripWorkload } from './workloads.ts';

const aWorkload = (spec: object) =>
  ({ metadata: { name: 'web' }, spec, status: { currentRevision: 'web-1' } }) as RawWorkload;

for (const [kind, type, pace] of [
  ['Deployment', 'Recreate', 'Recreate'],
  ['Deployment', 'InPlace', 'UnknownStrategy'],
  ['StatefulSet', undefined, undefined],
  ['StatefulSet', 'OnDelete', undefined],
  ['StatefulSet', 'Recreate', 'UnknownStrategy'],
  ['DaemonSet', 'RollingUpdate', undefined],
  ['DaemonSet', 'InPlace', 'UnknownStrategy'],
] as const)
  test(`a ${kind} with the strategy ${type} has the pace ${pace}`, () => {
    const field = kind === 'Deployment' ? 'strategy' : 'updateStrategy';
    assert.equal(stripWorkload(kind, aWorkload({ [field]: { type } })).ownPace, pace);
  });

test("a StatefulSet's maxUnavailable is rounded down, to at least one pod", () => {
  const read = (maxUnavailable?: number | string) => {
    const spec = { replicas: 5, updateStrategy: { rollingUpdate: { maxUnavailable } } };
    return stripWorkload('StatefulSet', aWorkload(spec)).unavailable;
  };
  assert.deepEqual([undefined, 3, '50%', '10%'].map(read), [1, 3, 2, 1]);
});

test('a StatefulSet keeps its old template only if a rolling update has no settings', () => {
  const read = (updateStrategy: object) =>
    stripWorkload('StatefulSet', aWorkload({ updateStrategy })).currentRevision;
  assert.equal(read({ type: 'RollingUpdate' }), 'web-1');
  assert.equal(read({ type: 'RollingUpdate', rollingUpdate: { partition: 0 } }), undefined);
  assert.equal(read({ type: 'OnDelete' }), undefined);
});

test("a StatefulSet of another API group is not mistaken for Kubernetes' own", () => {
  const controller = { apiVersion: 'apps.kruise.io/v1beta1', kind: 'StatefulSet', name: 'web' };
  const ownerReferences = [{ ...controller, uid: 'u1', controller: true }];
  const found = ownerOf({ labels: { 'controller-revision-hash': 'web-1' }, ownerReferences });
  assert.deepEqual(found, { owner: null, templateHash: null, controller });
});
