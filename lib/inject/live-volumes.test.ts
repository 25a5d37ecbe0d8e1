/** What a new pod of a generated policy may start on if the operator does not answer. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { GENERATED_LABEL } from '../workloads/pod-marks.ts';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

const SOURCES = [
  { kind: 'ConfigMap', name: 'web', digest: 'a' },
  { kind: 'Secret', name: 'db', digest: 'b' },
];
const MEMORY = { templates: ['web-1'], progress: { live: 'free' } };
const ON_TRIAL = {
  stableRevision: 'r1',
  sourceRevision: 'r2',
  revisions: [{ name: 'r1', sources: SOURCES }],
  pods: { connected: 3 },
  memory: MEMORY,
};
const withProgress = (progress: object) => ({ memory: { ...MEMORY, progress } });

for (const [status, template, live, why] of [
  [{}, 'web-1', 'refused', 'an edit is on trial'],
  [{ sourceRevision: 'r1' }, 'web-1', 'usable', 'they are stable'],
  [{}, 'web-2', 'usable', 'a new template may need the edit'],
  [withProgress({ releases: [{ template: 'web-1' }] }), 'web-1', 'usable', 'it is in the release'],
  [{ pods: { connected: 0 } }, 'web-1', 'usable', 'no sidecar reaches the operator'],
  [
    { pods: { connected: 0 }, ...withProgress({ canaries: ['u'] }) },
    'web-1',
    'refused',
    'the canary has yet to report to a new leader',
  ],
  [{ reasons: [{ reason: 'AwaitingNextStart' }] }, 'web-1', 'usable', 'the edit waits for it'],
] as const)
  test(`a new pod's live sources are ${live} if ${why}`, () => {
    assert.equal(readEnv(status, template).get('FLEETRELOAD_LIVE'), live);
  });

for (const [memory, usable, what] of [
  [{}, undefined, 'with an edit on trial stays out'],
  [{ uneditedSecrets: ['db'] }, 'secrets/db', 'without an edit is read live'],
  [{ revoked: [{ name: 'db', digest: 'b' }] }, 'secrets/db', 'with a revoked value is read live'],
] as const)
  test(`a Secret ${what}`, () => {
    const env = readEnv({ memory: { ...MEMORY, ...memory } }, 'web-1');
    assert.equal(env.get('FLEETRELOAD_LIVE_EXCEPT'), usable);
  });

function readEnv(changes: object, template: string) {
  const sources = [{ configMap: { name: 'web' } }, { secret: { name: 'db' } }];
  const labels = { [GENERATED_LABEL]: 'web' };
  const policy = aPolicy({ sources, handle: { fileWatch: {} } }, { labels });
  const status = { ...ON_TRIAL, ...changes } as unknown as ReloadPolicyStatus;
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', uid: 'u', controller: true };
  const volumeMounts = ['web', 'db'].map((name) => ({ name, mountPath: `/${name}` }));
  const pod: PodManifest = {
    metadata: { labels: { app: 'web' }, ownerReferences: [{ ...owner, name: template }] },
    spec: {
      containers: [{ name: 'app', volumeMounts }],
      volumes: [
        { name: 'web', configMap: { name: 'web' } },
        { name: 'db', secret: { secretName: 'db' } },
      ],
    },
  };
  const injection = inject(pod, [{ ...policy, status }], OPTIONS);
  assert.equal(injection.kind, 'injected', JSON.stringify(injection));
  const env = injection.pod.spec.initContainers?.flatMap((it) => it.env ?? []) ?? [];
  return new Map(env.map(({ name, value }) => [name, value]));
}
