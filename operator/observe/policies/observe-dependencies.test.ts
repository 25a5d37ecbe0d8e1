/** The policy `replicas` is releasing a new password. Each case changes the policy `master`. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { observeDependencies } from './observe-dependencies.ts';

const revisions = ['r1', 'r2'].map((name) => ({
  name,
  sources: [{ kind: 'Secret', name: 'password', digest: name }],
}));
const ROLLING = { stableRevision: 'r1', candidateRevision: 'r2' };

const aPolicy = (name: string, status: object) => ({
  metadata: { name, namespace: 'shop', uid: name },
  spec: { targets: { selector: { matchLabels: { app: name } } } },
  status: { ...status, revisions },
});

type Master = { status?: object; pods?: object[]; wanted?: number };

function observe({ status = ROLLING, pods = [{}], wanted = 1 }: Master) {
  const policies = [aPolicy('replicas', ROLLING), aPolicy('master', status)];
  const pod = { labels: { app: 'master' }, phase: 'Running', owner: {}, bornAt: 5, containers: [] };
  const context = {
    policies: { list: () => policies.map((policy) => ({ kind: 'policy', policy })) },
    pods: { list: () => pods.map((changes) => ({ ...pod, ...changes })) },
    workloadOf: () => ({ wanted }),
  };
  const progress = { stable: 'r1', candidate: 'r2', releases: [{ isPassed: false }] };
  return observeDependencies(policies[0] as never, progress as never, context as never);
}

const AWAY = { name: 'master', readyAt: null, hasCrashed: false };
const OLD_POD = { bornAt: 0, firstReadyAt: 1 };
const DONE = { stableRevision: 'r2' };

const cases: [Master, expected: object[], why: string][] = [
  [{ pods: [{ ...OLD_POD, terminating: true }] }, [AWAY], 'is away while its old pod is ending'],
  [{ pods: [] }, [AWAY], 'is away between two pods'],
  [{ pods: [OLD_POD, {}] }, [AWAY], 'is away while only its old pod is serving'],
  [
    { status: DONE, pods: [{ firstReadyAt: 9 }] },
    [{ ...AWAY, readyAt: 9 }],
    'still counts after its rollout',
  ],
  [
    { pods: [{ containers: [{ starts: [6, 7] }] }] },
    [{ ...AWAY, hasCrashed: true }],
    'has crashed if it has restarted',
  ],
  [{ status: { stableRevision: 'r1' } }, [], 'without the edit is no dependency'],
  [{ status: DONE, pods: [] }, [], 'that is scaled to zero is no dependency'],
  [{ wanted: 2 }, [], 'with two replicas is no dependency'],
];

for (const [master, expected, why] of cases)
  test(`a master ${why}`, () => assert.deepEqual(observe(master), expected));
