import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { toPlannerPolicy } from './planned-policy.ts';

const aSpec = (changes: object = {}) =>
  ReloadPolicySpec.parse({
    sources: [{ configMap: { name: 'web' } }],
    targets: { selector: { matchLabels: { app: 'web' } } },
    handle: { http: { port: 8080, path: '/reload' } },
    ...changes,
  });

test('the defaults are no approval, no quiet period, only the errors gate, and a one-hour deadline', () => {
  const { waves, trigger, deadlineMs, onFailure, onNewRevision, gates } = toPlannerPolicy(aSpec());
  const bakes = [
    { upTo: 1, bakeMs: 120_000, minBakeMs: 30_000 },
    { upTo: '25%', bakeMs: 30_000 },
    { upTo: '100%', bakeMs: 30_000 },
  ];
  assert.deepEqual(
    waves,
    bakes.map((bake) => ({ ...bake, approval: false, spread: null })),
  );
  assert.deepEqual(trigger, {
    quietMs: 0,
    maxWaitMs: 30_000,
    minIntervalMs: 0,
    renewalIntervalMs: 600_000,
  });
  assert.deepEqual(
    [deadlineMs, onFailure, onNewRevision, gates],
    [3_600_000, 'Rollback', 'Supersede', [{ kind: 'errors', name: 'errors', dryRun: false }]],
  );
});

test('a policy with several sources has a default quiet period of 2 s', () => {
  const sources = [{ configMap: { name: 'web' } }, { secret: { name: 'tls' } }];
  assert.equal(toPlannerPolicy(aSpec({ sources })).trigger.quietMs, 2_000);
  assert.equal(
    toPlannerPolicy(aSpec({ sources, trigger: { quiet: '0s' } })).trigger.quietMs,
    0,
    'unless the policy says otherwise',
  );
});

test('explicit policy fields reach the planner', () => {
  const { waves, trigger, deadlineMs, onFailure, onNewRevision } = toPlannerPolicy(
    aSpec({
      waves: [
        { upTo: 1, approval: 'Required', spread: 'topology.kubernetes.io/zone', bake: '2m' },
        { upTo: '100%' },
      ],
      trigger: { quiet: '5s', maxWait: '1m', minInterval: '1h' },
      deadline: '10m',
      onFailure: 'Pause',
      onNewRevision: 'Finish',
    }),
  );
  assert.deepEqual(waves[0], {
    upTo: 1,
    bakeMs: 120_000,
    approval: true,
    spread: 'topology.kubernetes.io/zone',
  });
  assert.deepEqual(trigger, {
    quietMs: 5_000,
    maxWaitMs: 60_000,
    minIntervalMs: 3_600_000,
    renewalIntervalMs: 600_000,
  });
  assert.deepEqual([deadlineMs, onFailure, onNewRevision], [600_000, 'Pause', 'Finish']);
});

test('the planner gets the names and bounds of gates, but not how they are measured', () => {
  const prometheus = (query: string) => ({ address: 'http://prometheus:9090', query });
  const gates = {
    metrics: [
      {
        name: 'errors',
        prometheus: prometheus('errors{pod=~"{{canary}}"} - errors{pod=~"{{control}}"}'),
        max: '0.01',
        noData: 'Fail',
      },
      { name: 'up', prometheus: prometheus('up'), min: '1', failures: 3, mode: 'Observe' },
    ],
    http: [{ name: 'config', port: 8080, path: '/health/config' }],
    job: { template: { spec: {} } },
  };
  const bounds = {
    min: null,
    max: null,
    failures: 1,
    noData: 'Pause',
    dryRun: false,
    comparesControl: false,
  };
  assert.deepEqual(toPlannerPolicy(aSpec({ gates })).gates, [
    { kind: 'answers', name: 'config', failures: 3 },
    { ...bounds, kind: 'values', name: 'errors', max: 0.01, noData: 'Fail', comparesControl: true },
    { ...bounds, kind: 'values', name: 'up', min: 1, failures: 3, dryRun: true },
    { kind: 'job', name: 'job' },
    { kind: 'errors', name: 'gates.errors', dryRun: false },
  ]);
});

test('bakes that a person wrote never shrink, even if they are as long as the default ones', () => {
  const releaseBudget = '4m';
  const waves = [{ upTo: 1, bake: '2m' }, { upTo: '25%' }, { upTo: '100%' }];
  const written = toPlannerPolicy(aSpec({ releaseBudget, waves }));
  assert.deepEqual([written.waves[0]?.minBakeMs, written.releaseBudgetMs], [undefined, undefined]);
  assert.equal(toPlannerPolicy(aSpec({ releaseBudget })).releaseBudgetMs, 240_000);
});
