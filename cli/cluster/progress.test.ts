/**
 * Tests how the plugin decides that an edit has rolled out. The result is `unseen` while the status
 * describes an older spec or older sources.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { aPolicy, CANDIDATE, counts, healthy, remembering, STABLE } from '../testing/objects.ts';
import type { Cluster } from './cluster.ts';
import { judgeProgress, readSourceVersions } from './progress.ts';

/** The resourceVersion of each source in the cluster. */
const LIVE_VERSIONS = new Map([['ConfigMap/web-config', '8']]);
const condition = (
  type: 'Ready' | 'Reconciling' | 'Stalled' | 'Protected',
  status: 'True' | 'False' = 'True',
) => ({
  type,
  status,
  reason: 'So',
  message: '',
  lastTransitionTime: '2026-11-02T10:42:00Z',
});
const observed = (resourceVersion: string) => [
  { kind: 'ConfigMap' as const, name: 'web-config', resourceVersion },
];
const policyWith = (status: object) =>
  aPolicy({ ...healthy, observedGeneration: 1, observedSources: observed('8'), ...status });

for (const [status, versions, kind, why] of [
  [
    { conditions: [condition('Ready')] },
    LIVE_VERSIONS,
    'succeeded',
    'all pods run the current sources',
  ],
  [
    { conditions: [condition('Ready')], observedSources: observed('7') },
    LIVE_VERSIONS,
    'unseen',
    'the status describes an older edit',
  ],
  [
    { conditions: [condition('Ready')], observedGeneration: 0 },
    LIVE_VERSIONS,
    'unseen',
    'the status describes an older spec',
  ],
  [
    { conditions: [condition('Ready')] },
    new Map(),
    'succeeded',
    'the status is trusted if the user may not read the source',
  ],
  [
    { conditions: [condition('Ready', 'False'), condition('Stalled')] },
    LIVE_VERSIONS,
    'failed',
    'the policy is stalled',
  ],
  [
    { conditions: [condition('Ready', 'False')], reasons: [{ reason: 'FleetStopped' }] },
    LIVE_VERSIONS,
    'failed',
    'this very change has failed in the fleet',
  ],
  [
    { conditions: [condition('Ready', 'False')], reasons: [{ reason: 'FleetSourceFailed' }] },
    LIVE_VERSIONS,
    'waits',
    'another change has failed in the fleet, and this one may be its fix',
  ],
  [
    { conditions: [condition('Ready', 'False'), condition('Reconciling')] },
    LIVE_VERSIONS,
    'waits',
    'a rollout is in progress',
  ],
  [
    {
      conditions: [
        condition('Ready'),
        { ...condition('Protected', 'False'), reason: 'NoReadinessProbe' },
      ],
    },
    LIVE_VERSIONS,
    'succeeded',
    'a missing readiness probe fails no pipeline',
  ],
  [
    {
      conditions: [condition('Ready'), { ...condition('Protected', 'False'), reason: 'NoPods' }],
    },
    LIVE_VERSIONS,
    'succeeded',
    'a workload at zero replicas fails no pipeline',
  ],
  [
    {
      conditions: [
        condition('Ready'),
        { ...condition('Protected', 'False'), reason: 'WorkloadMissing' },
      ],
    },
    LIVE_VERSIONS,
    'unprotected',
    'the policy finds no workload',
  ],
  [{}, LIVE_VERSIONS, 'waits', 'the status has no conditions yet'],
  [
    { conditions: [condition('Ready')] },
    new Map([...LIVE_VERSIONS, ['Secret/web-tls', '9']]),
    'unseen',
    'the operator has not yet seen a newly created source',
  ],
] as const)
  test(`the progress is "${kind}": ${why}`, () =>
    assert.equal(judgeProgress(policyWith(status), versions).kind, kind));

test('a reload is not green if the operator is too old to give a verdict', () => {
  const pods = { ...counts, applied: 3, confirmed: 0, told: 3 };
  const progress = judgeProgress(
    policyWith({ conditions: [condition('Ready')], pods }),
    LIVE_VERSIONS,
  );
  assert.deepEqual(
    progress.kind === 'succeeded' && progress.verdicts?.map(({ state, next }) => [state, next]),
    [['Unknown', 'upgrade the operator']],
  );
});

test('pods that an undo holds back are not up to date with the sources', () => {
  const status = {
    conditions: [condition('Ready')],
    reasons: [{ reason: 'HeldByUndo', revision: 'r2', text: 'undone by alice' }],
  };
  assert.equal(judgeProgress(policyWith(status), LIVE_VERSIONS).kind, 'failed');
});

const cluster: Cluster = {
  namespace: 'shop',
  kube: { get: async () => ({ metadata: { resourceVersion: '7' } }) } as unknown as Kube,
};

test('a policy without sources uses the discovered ones, so an unobserved edit does not count as done', async () => {
  const observedSources = [{ kind: 'ConfigMap', name: 'web-config', resourceVersion: '6' }];
  const policy = { spec: { sources: [] }, status: { observedSources } } as unknown as ReloadPolicy;
  assert.deepEqual(
    [...(await readSourceVersions(cluster, policy))],
    [['ConfigMap/web-config', '7']],
  );
});

for (const [outcome, findings] of [
  ['Succeeded', ['wave 1 passed with higher latency']],
  ['RolledBack', []],
] as const)
  test(`a success has ${findings.length} findings if the last rollout is ${outcome}`, () => {
    const waves = [
      { upTo: '1', pods: 1, openTime: '2026-11-02T10:42:00Z', finding: 'HigherLatency' },
    ];
    const policy = policyWith({ conditions: [condition('Ready')], outcome, waves });
    const progress = judgeProgress(policy, LIVE_VERSIONS);
    assert.deepEqual(progress.kind === 'succeeded' && progress.findings, findings);
  });

const OPENED = { pods: 3, openTime: '2026-11-02T10:42:00Z' };
const CANARY = { ...OPENED, upTo: '1', pods: 1 };
const LAST_WAVE = { ...OPENED, upTo: '100%' };
const ALL_PODS = { ...counts, total: 3, managed: 3, assigned: 3, applied: 3, ready: 3 };
const IN_LAST_BAKE = {
  phase: 'Progressing',
  conditions: [condition('Ready', 'False'), condition('Protected')],
  reasons: [{ reason: 'Watching' }],
  candidateRevision: CANDIDATE,
  sourceRevision: CANDIDATE,
  bakeStartTime: '2026-11-02T10:43:00Z',
  waves: [{ ...CANARY, passTime: '2026-11-02T10:42:40Z' }, LAST_WAVE],
  pods: ALL_PODS,
  ...remembering({ startedBy: { kind: 'Edit' } }),
};

test('an edit in its last bake is delivered, but has not succeeded', () => {
  const policy = policyWith(IN_LAST_BAKE);
  assert.equal(judgeProgress(policy, LIVE_VERSIONS).kind, 'waits');
  assert.equal(judgeProgress(policy, LIVE_VERSIONS, { goal: 'delivered' }).kind, 'delivered');
});

test('an edit is delivered while its last bake waits for a readiness gate', () => {
  const policy = policyWith({ ...IN_LAST_BAKE, reasons: [{ reason: 'AwaitingReadinessGate' }] });
  assert.equal(judgeProgress(policy, LIVE_VERSIONS, { goal: 'delivered' }).kind, 'delivered');
});

for (const [status, kind, why] of [
  [{ waves: [CANARY], pods: { ...ALL_PODS, total: 1 } }, 'waits', 'the only pod is the canary'],
  [{ waves: [LAST_WAVE] }, 'waits', 'the last bake is the only one'],
  [{ bakeStartTime: undefined }, 'waits', 'the last wave is still rolling'],
  [{ pods: { ...ALL_PODS, total: 4, ready: 4 } }, 'waits', 'a replaced pod still serves'],
  [{ pods: { ...ALL_PODS, ready: 2 } }, 'waits', 'a pod is not Ready'],
  [{ pods: { ...ALL_PODS, failing: 1 } }, 'waits', 'a pod is failing'],
  [{ reasons: [{ reason: 'OnePodFailed' }] }, 'waits', 'one pod has failed'],
  [{ reasons: [{ reason: 'Baking' }, { reason: 'Frozen' }] }, 'waits', 'the rollout is held'],
  [{ gates: [{ name: 'a', verdict: 'Unknown', message: '' }] }, 'waits', 'a gate is unknown'],
  [{ sourceRevision: STABLE }, 'waits', 'the sources have other content'],
  [remembering({ startedBy: { kind: 'Renewal' } }), 'waits', 'a renewal may hide the edit'],
  [{ conditions: [condition('Protected', 'False')] }, 'waits', 'some pods are unprotected'],
  [
    { conditions: [condition('Ready')], reasons: [{ reason: 'AwaitingNextStart' }] },
    'waits',
    'pods get it only at their next start',
  ],
  [{ observedSources: observed('7') }, 'unseen', 'the status describes an older edit'],
  [{ conditions: [condition('Stalled')] }, 'failed', 'it has failed'],
] as const)
  test(`an edit is not delivered if ${why}`, () => {
    const policy = policyWith({ ...IN_LAST_BAKE, ...status });
    assert.equal(judgeProgress(policy, LIVE_VERSIONS, { goal: 'delivered' }).kind, kind);
  });

test('an edit that waits for the next pod is not delivered, although the policy is Ready', () => {
  const status = { conditions: [condition('Ready')], reasons: [{ reason: 'AwaitingNextStart' }] };
  const policy = policyWith({ ...IN_LAST_BAKE, ...status });
  assert.equal(judgeProgress(policy, LIVE_VERSIONS, { goal: 'delivered' }).kind, 'waits');
});

const UNDO = {
  sourceRevision: STABLE,
  ...remembering({ startedBy: { kind: 'Undo', by: 'alice', reason: null } }),
};
const ENDED = { ...UNDO, candidateRevision: undefined, reasons: [{ reason: 'HeldByUndo' }] };

for (const [status, kind, why] of [
  [{ ...ENDED, outcome: 'Succeeded' }, 'undone', 'the undo has ended'],
  [UNDO, 'undone', 'all pods are back, and only the last bake is left'],
  [{ ...UNDO, bakeStartTime: undefined }, 'waits', 'pods are still going back'],
  [{ ...ENDED, outcome: 'RolledBack' }, 'failed', 'the undo has failed'],
  [{}, 'failed', 'the rollout is an edit'],
] as const)
  test(`the goal undone gives ${kind} if ${why}`, () => {
    const policy = policyWith({ ...IN_LAST_BAKE, ...status });
    assert.equal(judgeProgress(policy, LIVE_VERSIONS, { goal: 'undone' }).kind, kind);
  });
