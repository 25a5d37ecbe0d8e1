import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PolicySnapshot } from './policy-metrics.ts';
import { createMetrics, createWebhookMetrics } from './registry.ts';

test('the reload metrics have namespace, policy and reason labels', async () => {
  const metrics = createMetrics();
  metrics.reloaded('shop', 'web', 'Confirmed', 40);
  metrics.reloaded('shop', 'web', 'refused', null);
  const text = await metrics.registry.metrics();
  assert.match(text, /reload_total\{namespace="shop",policy="web",reason="Confirmed"\} 1/);
  assert.match(text, /reload_success_total\{namespace="shop",policy="web",reason="Confirmed"\} 1/);
  assert.match(text, /reload_failure_total\{namespace="shop",policy="web",reason="refused"\} 1/);
  assert.match(text, /reload_duration_seconds_count\{namespace="shop",policy="web"\} 1/);
});

test('a policy has one current_config_version and one fleetreload_policy_phase, and nothing at all when it is gone', async () => {
  const metrics = createMetrics();
  const series = async () =>
    (await metrics.registry.metrics()).split('\n').filter((line) => line.includes('policy="web"'));
  const seriesNamed = async (name: string) =>
    (await series()).filter((line) => line.startsWith(name));
  metrics.setPolicy(
    'shop',
    'web',
    aSnapshot({ stable: 'r1', phase: 'Progressing', reason: 'Baking' }),
  );
  metrics.setPolicy(
    'shop',
    'web',
    aSnapshot({ stable: 'r2', phase: 'Healthy', outcome: 'Succeeded' }),
  );
  assert.deepEqual(await seriesNamed('current_config_version'), [
    'current_config_version{namespace="shop",policy="web",version="r2"} 1',
  ]);
  assert.deepEqual(await seriesNamed('fleetreload_policy_phase'), [
    'fleetreload_policy_phase{namespace="shop",policy="web",phase="Healthy",outcome="Succeeded"} 1',
  ]);
  assert.deepEqual(await seriesNamed('fleetreload_policy_reason'), [
    'fleetreload_policy_reason{namespace="shop",policy="web",reason="UpToDate"} 1',
  ]);

  metrics.reloaded('shop', 'web', 'Confirmed', 40);
  metrics.reloaded('shop', 'web', 'refused', null);
  metrics.rolledOut('shop', 'web', 'Succeeded');
  for (const refused of [null, 'too late'])
    metrics.acknowledged('shop', 'web', { ...PAUSE, refused });
  metrics.setPolicy(
    'shop',
    'web',
    aSnapshot({ gates: [{ gate: 'errors', kind: 'unknown', message: '' }] }),
  );
  // The leadership is lost and regained. Counters keep their values.
  metrics.forget();
  metrics.setPolicy(
    'shop',
    'web',
    aSnapshot({ gates: [{ gate: 'latency', kind: 'pass', message: '' }] }),
  );
  metrics.setPolicy('shop', 'other', aSnapshot());
  metrics.gone('shop', 'web');
  assert.deepEqual(await series(), []);
  assert.match(
    await metrics.registry.metrics(),
    /fleetreload_config_revisions_running\{namespace="shop",policy="other"\} 1/,
  );
});

test('deleting a policy does not scan the series of other policies', () => {
  const metrics = createMetrics();
  metrics.setPolicy('shop', 'web', aSnapshot());
  // `get` returns all series of a metric. It is missing from prom-client's types.
  const all = metrics.registry.getMetricsAsArray() as unknown as { get: () => unknown }[];
  for (const metric of all) metric.get = () => assert.fail('all series were asked for');
  metrics.gone('shop', 'web');
});

test('a former leader clears its gauges and keeps its counters', async () => {
  const metrics = createMetrics();
  metrics.setPolicy('shop', 'web', aSnapshot({ skewedSince: 1 }));
  metrics.queue(() => 3);
  metrics.rolledOut('shop', 'web', 'RolledBack');
  assert.match(await metrics.registry.metrics(), /^fleetreload_queue_depth 3$/m);
  metrics.forget();
  const text = await metrics.registry.metrics();
  assert.match(text, /^fleetreload_queue_depth 0$/m);
  assert.deepEqual(
    [...text.matchAll(/^(\w+)\{.*policy="web".*\} [1-9]/gm)].map(([, name]) => name),
    ['fleetreload_rollouts_total'],
  );
});

test('the skew grows while pods are on different revisions, and is 0 when they are on one', async () => {
  let now = 60_000;
  const metrics = createMetrics(() => now);
  const skew = async () =>
    /^fleetreload_config_skew_seconds\{.*\} (\d+)$/m.exec(await metrics.registry.metrics())?.[1];
  metrics.setPolicy('shop', 'web', aSnapshot({ skewedSince: 50_000 }));
  assert.equal(await skew(), '10');
  now += 5000;
  assert.equal(await skew(), '15');
  metrics.setPolicy('shop', 'web', aSnapshot());
  assert.equal(await skew(), '0');
});

test('a gate verdict is counted when it changes, and again in the next bake', async () => {
  const metrics = createMetrics();
  const gate = (kind: 'wait' | 'fail') =>
    aSnapshot({ gates: [{ gate: 'errors', kind, message: '' }] });
  for (const it of [gate('wait'), gate('wait'), gate('fail'), aSnapshot(), gate('fail')])
    metrics.setPolicy('shop', 'web', it);
  const counts = [
    ...(await metrics.registry.metrics()).matchAll(
      /^fleetreload_gate_verdicts_total\{.*gate="errors",verdict="(\w+)"\} (\d)/gm,
    ),
  ];
  assert.deepEqual(
    counts.map(([, verdict, count]) => [verdict, count]),
    [
      ['wait', '1'],
      ['fail', '2'],
    ],
  );
});

test('the outcome counters of a new policy start at 0, so that the first outcome shows as an increase', async () => {
  const metrics = createMetrics();
  metrics.setPolicy('shop', 'web', aSnapshot());
  assert.match(
    await metrics.registry.metrics(),
    /fleetreload_rollouts_total\{namespace="shop",policy="web",outcome="RolledBack"\} 0/,
  );
});

test('reports of a higher epoch are counted by frame type', async () => {
  const metrics = createMetrics();
  metrics.counters.outranked('hello');
  metrics.counters.outranked('ack');
  assert.match(
    await metrics.registry.metrics(),
    /fleetreload_link_outranked_total\{by="hello"\} 1\n.*by="ack"\} 1/,
  );
});

test('each watch reports its last contact with the API server and whether it is failing', async () => {
  const metrics = createMetrics();
  const health = {
    lastResponseAt: 1_700_000_000_000,
    failing: null,
    relists: 2,
    reconnects: 9,
    stalls: 0,
    garbled: 0,
  };
  metrics.watches({
    pods: { health: () => health },
    secrets: {
      health: () => ({ ...health, lastResponseAt: null, failing: 'the connection was reset' }),
    },
  });
  await metrics.registry.metrics();
  const text = await metrics.registry.metrics();
  assert.match(
    text,
    /fleetreload_watch_last_response_timestamp_seconds\{resource="pods"\} 1700000000\n/,
  );
  assert.doesNotMatch(
    text,
    /fleetreload_watch_last_response_timestamp_seconds\{resource="secrets"\}/,
  );
  assert.match(text, /fleetreload_watch_failing\{resource="pods"\} 0\n.*"secrets"\} 1\n/);
  assert.match(text, /fleetreload_watch_relists_total\{resource="pods"\} 2\n/);
});

test('pod reviews are timed and counted by result', async () => {
  const metrics = createWebhookMetrics();
  metrics.reviewed('injected', 3);
  metrics.reviewed('refused', 0.2);
  const text = await metrics.registry.metrics();
  assert.match(text, /fleetreload_injections_total\{result="injected"\} 1\n.*result="refused"\} 1/);
  assert.match(text, /fleetreload_injection_duration_seconds_bucket\{le="0.0005"\} 1\n/);
  assert.match(text, /fleetreload_injection_duration_seconds_bucket\{le="0.005"\} 2\n/);
});

const PAUSE = { verb: 'pause', by: 'alice', reason: null, wave: null, at: 1000 } as const;

function aSnapshot(overrides: Partial<PolicySnapshot> = {}): PolicySnapshot {
  const pods = {
    total: 3,
    managed: 3,
    connected: 3,
    assigned: 3,
    applied: 3,
    confirmed: 3,
    refused: 0,
    ready: 3,
  };
  const rest = {
    stable: 'r1',
    phase: 'Healthy',
    reason: 'UpToDate',
    outcome: null,
    revisionsRunning: 1,
    skewedSince: null,
    lastStepAt: 1000,
    edits: [],
    findings: {},
    isRefusalLive: false,
    fleet: undefined,
  } as const;
  return { ...rest, pods, gates: [], ...overrides };
}

test('a repeatedly renamed gate keeps series for only its last 32 names', async () => {
  const metrics = createMetrics();
  for (let i = 0; i < 100; i++)
    metrics.setPolicy(
      'shop',
      'web',
      aSnapshot({ gates: [{ gate: `name-${i}`, kind: 'wait', message: '' }] }),
    );
  const names = [
    ...(await metrics.registry.metrics()).matchAll(
      /^fleetreload_gate_verdicts_total\{.*gate="([\w-]+)"/gm,
    ),
  ].map(([, name]) => name);
  assert.deepEqual([names.length, names[0], names.at(-1)], [32, 'name-68', 'name-99']);
});
