import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { Cluster } from './cluster.ts';
import { aPolicy, counts, healthy } from '../testing/objects.ts';
import { judgeProgress, readSourceVersions } from './progress.ts';

const SEEN = new Map([['ConfigMap/web-config', '8']]);
const condition = (
  type: 'Ready' | 'Reconciling' | 'Stalled',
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
const at = (status: object) =>
  aPolicy({ ...healthy, observedGeneration: 1, observedSources: observed('8'), ...status });

for (const [status, versions, kind, message] of [
  [{ conditions: [condition('Ready')] }, SEEN, 'succeeded', 'the whole fleet is on the sources'],
  [
    { conditions: [condition('Ready')], observedSources: observed('7') },
    SEEN,
    'unseen',
    'what was said of an older edit is not believed',
  ],
  [
    { conditions: [condition('Ready')], observedGeneration: 0 },
    SEEN,
    'unseen',
    'nor what was said of an older spec',
  ],
  [
    { conditions: [condition('Ready')] },
    new Map(),
    'succeeded',
    'a source that may not be read is left to the operator',
  ],
  [
    { conditions: [condition('Ready', 'False'), condition('Stalled')] },
    SEEN,
    'failed',
    'a person must look: to wait on helps nobody',
  ],
  [
    { conditions: [condition('Ready', 'False'), condition('Reconciling')] },
    SEEN,
    'waits',
    'it is under way',
  ],
  [{}, SEEN, 'waits', 'nobody has said anything yet'],
  [
    { conditions: [condition('Ready')] },
    new Map([...SEEN, ['Secret/web-tls', '9']]),
    'unseen',
    'a source that came since, such as an optional one, is an edit that nobody has seen',
  ],
] as const)
  test(`${kind}: ${message}`, () => assert.equal(judgeProgress(at(status), versions).kind, kind));

const applied = { ...counts, applied: 3, confirmed: 0 };

test('apps that were told and proved nothing are counted, unless a gate asks them', () => {
  const ready = {
    ...healthy,
    observedGeneration: 1,
    observedSources: observed('8'),
    conditions: [condition('Ready')],
    pods: applied,
  };
  const unproved = (spec: object) => {
    const progress = judgeProgress(aPolicy(ready, 'web', spec), SEEN);
    return progress.kind === 'succeeded' ? progress.unproved : progress.kind;
  };
  assert.equal(unproved({}), '3 told, 0 proved: set handle.verify');
  assert.equal(unproved({ handle: { restart: {} } }), null);
  assert.equal(
    unproved({ handle: { signal: { process: 'nginx' }, verify: { workers: 'Renewed' } } }),
    null,
  );
  assert.equal(
    unproved({ gates: { http: [{ name: 'up', port: 80, path: '/', expect: { matches: 'ok' } }] } }),
    null,
  );
});

test('a fleet that an undo holds back does not run what the sources say', () => {
  const status = {
    conditions: [condition('Ready')],
    reasons: [{ reason: 'HeldByUndo', revision: 'r2', text: 'undone by alice' }],
  };
  assert.equal(judgeProgress(at(status), SEEN).kind, 'failed');
});

const cluster: Cluster = {
  namespace: 'shop',
  kube: { get: async () => ({ metadata: { resourceVersion: '7' } }) } as unknown as Kube,
};

test('of a policy that names no sources, those are looked at that the operator has found: else an edit that nobody has seen yet would pass for done', async () => {
  const observedSources = [{ kind: 'ConfigMap', name: 'web-config', resourceVersion: '6' }];
  const policy = { spec: { sources: [] }, status: { observedSources } } as unknown as ReloadPolicy;
  assert.deepEqual(
    [...(await readSourceVersions(cluster, policy))],
    [['ConfigMap/web-config', '7']],
  );
});
