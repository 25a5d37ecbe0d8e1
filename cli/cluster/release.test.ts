/** Tests how the progress of a Helm release follows from its workloads and their policies. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { aPolicy, remembering, STABLE } from '../testing/objects.ts';
import { judgeRelease } from './release.ts';

const FINISHED_STATUS = {
  observedGeneration: 2,
  replicas: 1,
  updatedReplicas: 1,
  availableReplicas: 1,
};
const RECORDED_RELEASE = {
  owner: 'Deployment web',
  template: 'web-2',
  from: 'web-1',
  revision: STABLE,
  rollout: 1,
  noWaves: null,
  isPassed: false,
};

function failingPod(hash: string): object {
  const labels = { app: 'web', 'pod-template-hash': hash };
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `web-${hash}`, controller: true },
  ];
  const state = { waiting: { reason: 'ImagePullBackOff' } };
  return {
    metadata: { name: 'web-a', labels, ownerReferences },
    spec: { nodeName: 'node-1', containers: [{ name: 'app' }] },
    status: { phase: 'Pending', containerStatuses: [{ name: 'app', state }] },
  };
}

// `type` and `reason` are the policy's condition. `state` changes the finished Deployment, and
// `template` names its ReplicaSet. One pod always fails: by default, one of the old template web-1.
for (const [type, reason, state, template, expected, why] of [
  [
    'Ready',
    'Succeeded',
    {},
    'web-2',
    'succeeded',
    'the policy and the controller have both finished',
  ],
  ['Ready', 'Succeeded', { observedGeneration: 1 }, 'web-2', 'unseen', 'its controller is behind'],
  ['Ready', 'Succeeded', { replicas: 2 }, 'web-2', 'waits', 'an old pod is left'],
  ['Stalled', 'GateFailed', { replicas: 2 }, 'web-2', 'failed', 'its template has failed'],
  ['Stalled', 'GateFailed', {}, 'web-3', 'unseen', 'only its previous template has failed'],
  ['Stalled', 'PodsFailing', { replicas: 2 }, 'web-2', 'waits', 'failing pods are being replaced'],
  [
    'Stalled',
    'PodsFailing',
    { replicas: 2, failingHash: '2' },
    'web-2',
    'failed',
    'a new pod fails',
  ],
  [
    'Ready',
    'Succeeded',
    { updatedReplicas: 0, paused: true },
    'web-2',
    'unprotected',
    'it is paused',
  ],
] as const)
  test(`a workload with a ${type} policy counts as "${expected}" if ${why}`, async () => {
    const { paused, failingHash, ...status } = { paused: false, failingHash: '1', ...state };
    const conditions = [
      {
        type,
        reason,
        status: 'True' as const,
        message: '',
        lastTransitionTime: '2026-11-02T10:42:00Z',
      },
    ];
    const annotations = { 'meta.helm.sh/release-name': 'shop' };
    const ownerReferences = [{ kind: 'Deployment', name: 'web', uid: 'web', controller: true }];
    const objects: Readonly<Record<string, readonly object[]>> = {
      reloadpolicies: [
        aPolicy({
          observedGeneration: 1,
          conditions,
          ...remembering({ releases: [RECORDED_RELEASE] }),
        }),
      ],
      replicasets: [{ metadata: { name: template, ownerReferences } }],
      pods: [failingPod(failingHash)],
      daemonsets: [{ metadata: { name: 'of-no-release' } }],
      deployments: [
        {
          metadata: { name: 'web', uid: 'web', generation: 2, annotations },
          spec: { paused, template: { metadata: { labels: { app: 'web' } } } },
          status: { ...FINISHED_STATUS, ...status },
        },
      ],
    };
    const list = async (path: string) => ({
      metadata: {},
      items: objects[path.split('/').at(-1) ?? ''] ?? [],
    });
    const kube = { list, get: async () => null } as unknown as Kube;
    const judged = await judgeRelease({ kube, namespace: 'shop' }, 'shop');
    assert.deepEqual(
      judged.map(({ progress }) => progress.kind),
      [expected],
    );
    if (type === 'Ready' && expected === 'waits')
      assert.match(judged[0]?.progress.message ?? '', /available \(web-a: .*image/);
  });
