/** Our sidecar must not keep the pods of another owner down. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { exemptedBy } from '../../../lib/inject/eligibility.ts';
import type { Exemption } from '../../../lib/model/starts.ts';
import { type Pod, type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import { aCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from '../../plan/steps/index.ts';
import { observeStarts } from './observe-starts.ts';

const NAME = 'pods-of-cluster-db';
const POLICY = ReloadPolicy.parse({
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata: {
    name: NAME,
    namespace: 'shop',
    uid: 'u',
    resourceVersion: '1',
    labels: { 'fleetreload.dev/generated': NAME },
  },
  spec: {
    targets: { workload: { kind: 'Cluster.example.com', name: 'db' } },
    sources: [{ configMap: { name: 'db' } }],
    handle: { fileWatch: {} },
  },
});
const policyWith = (exemptions: readonly Exemption[]) => ({
  ...POLICY,
  status: { memory: { exemptions } },
});

function aPod(phase: string, state: object, name = 'fleet-reload'): Pod {
  return stripPod({
    metadata: { name: 'db-0', uid: 'p', resourceVersion: '1' },
    spec: {
      initContainers: [
        { name: 'fleet-reload', volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }] },
      ],
    },
    status: { phase, initContainerStatuses: [{ name, ready: false, state }] },
  } as RawPod);
}

function exempt(selected: readonly Pod[], before: readonly Exemption[] = []) {
  const now = (before[0]?.at ?? 1_000_000) + 5_000;
  const workloads = { selected, templates: [], workloadOf: () => undefined };
  const context = { isLabelled: () => true, now: () => now };
  const starts = observeStarts(policyWith(before), workloads, context);
  return plan({ ...aCluster(1).situation(), starts, now }).exempted;
}

for (const [state, fault] of [
  [{ waiting: { reason: 'ImagePullBackOff' } }, 'cannot be pulled'],
  [{ terminated: { exitCode: 1 } }, 'crashes'],
] as const) {
  test(`if the sidecar ${fault}, the pod is deleted, and its successor gets none`, () => {
    const pods = [aPod('Pending', state)];
    const { exemptions } = exempt(pods);
    assert.equal(exempt(pods, exemptions).remove[0]?.name, 'db-0');
    const withoutPods = policyWith(exempt([], exemptions).exemptions);
    const why = exemptedBy(withoutPods, { spec: { containers: [] } }, 'sidecar');
    assert.match(why ?? '', /container fleet-reload.*delete this pod/);
  });

  test(`a running pod stays if its sidecar ${fault}`, () => {
    const { exemptions } = exempt([aPod('Pending', state)]);
    assert.deepEqual(exempt([aPod('Running', state)], exemptions).remove, []);
  });

  test(`the sidecar is not blamed if the owner's init container ${fault}`, () => {
    assert.deepEqual(exempt([aPod('Pending', state, 'restore')]).exemptions, []);
  });
}
