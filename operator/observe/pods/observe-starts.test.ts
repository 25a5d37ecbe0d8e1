/** Our sidecar must not keep pods down (I34). */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { exemptedBy } from '../../../lib/inject/eligibility.ts';
import type { Exemption } from '../../../lib/model/starts.ts';
import { type Pod, type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import { templateName } from '../../../lib/workloads/templates.ts';
import { stripWorkload } from '../../../lib/workloads/workloads.ts';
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
    status: { phase, initContainerStatuses: [{ name, ready: false, state, restartCount: 2 }] },
  } as RawPod);
}

function exempt(selected: readonly Pod[], before: readonly Exemption[] = []) {
  const now = (before[0]?.at ?? 1_000_000) + 5_000;
  const workloads = { selected, templates: [], workloadOf: () => undefined };
  const context = {
    isLabelled: () => true,
    now: () => now,
    shapeOf: () => undefined,
    classOf: () => undefined,
  };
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

const NOW = Date.parse('2026-11-02T10:00:00Z');
const OOM = { terminated: { exitCode: 137, reason: 'OOMKilled' } };

type Fault = {
  readonly state?: object;
  readonly restartCount?: number;
  readonly unreadySeconds?: number;
  readonly phase?: string;
  readonly kind?: 'Deployment' | 'StatefulSet';
  readonly spec?: object;
};

/** Plans twice for a Ready pod and one whose sidecar fails. Returns the deletions. */
function removeFor({ state = OOM, restartCount = 2, unreadySeconds = 30, ...given }: Fault) {
  const { phase = 'Pending', kind = 'Deployment', spec = {} } = given;
  const metadata = { name: 'db', uid: 'w', resourceVersion: '1' };
  const workload = stripWorkload(kind, { metadata, spec: { replicas: 2, ...spec } });
  const { owner } = workload;
  const lastTransitionTime = new Date(NOW - unreadySeconds * 1000).toISOString();
  const podOf = (name: string, isReady: boolean, sidecar: object): Pod => {
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime }];
    const pod = stripPod({
      metadata: { ...metadata, name, uid: name },
      spec: {
        initContainers: [
          { name: 'fleet-reload', volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }] },
        ],
      },
      status: { phase, conditions, initContainerStatuses: [{ name: 'fleet-reload', ...sidecar }] },
    } as RawPod);
    return { ...pod, owner, templateHash: 'a' };
  };
  const selected = [podOf('db-0', true, {}), podOf('db-1', false, { state, restartCount })];
  const templates = [{ owner, name: templateName(owner, 'a'), labels: {}, revision: 1 }];
  const workloads = { selected, templates, workloadOf: () => workload } as never;
  const decide = (exemptions: readonly Exemption[], now: number) => {
    const targets = { workload: { kind, name: 'db' } };
    const policy = { ...policyWith(exemptions), spec: { ...POLICY.spec, targets } };
    const lookups = { shapeOf: () => undefined, classOf: () => undefined };
    const context = { isLabelled: () => true, now: () => now, ...lookups };
    const starts = observeStarts(policy, workloads, context);
    return plan({ ...aCluster(1).situation(), starts, now }).exempted;
  };
  const { exemptions } = decide([], NOW);
  if (exemptions.length === 0) return null;
  return decide(exemptions, NOW + 2_000).remove.map(({ name }) => name);
}

const RECREATE = { replicas: 1, strategy: { type: 'Recreate' } };
const volumeMounts = [{ name: 'data', mountPath: '/data' }];
const template = {
  spec: { containers: [{ name: 'db', volumeMounts }], volumes: [{ name: 'data' }] },
};

for (const [fault, removed, title] of [
  [{}, ['db-1'], 'a sidecar that keeps crashing is left out, even if it runs in another pod'],
  [{ state: { terminated: { exitCode: 255 } } }, ['db-1'], 'so is one of another architecture'],
  [
    { state: { waiting: { reason: 'CreateContainerError' } }, restartCount: 0 },
    ['db-1'],
    'so is one that cannot be created',
  ],
  [{ state: { terminated: { exitCode: 0 } } }, ['db-1'], 'so is one that ends without an error'],
  [
    {
      state: {
        terminated: {
          ...OOM.terminated,
          startedAt: '2026-11-01T10:00:00Z',
          finishedAt: '2026-11-02T09:59:00Z',
        },
      },
    },
    null,
    'one crash after a long run is not enough',
  ],
  [{ restartCount: 1 }, null, 'two crashes are not enough'],
  [{ unreadySeconds: 29, phase: 'Running' }, null, 'a short outage is not enough'],
  [{ phase: 'Running' }, ['db-1'], 'a pod is replaced if its sidecar fails after the start'],
  [{ phase: 'Running', spec: RECREATE }, ['db-1'], 'so is an only pod, which is down already'],
  [{ phase: 'Running', spec: { ...RECREATE, template } }, [], 'a pod that has data stays'],
  [{ phase: 'Running', kind: 'StatefulSet' }, [], "a StatefulSet's running pod stays"],
  [{ kind: 'StatefulSet' }, ['db-1'], 'a pod whose app has not started has no state to lose'],
] as const)
  test(title, () => assert.deepEqual(removeFor(fault), removed));
