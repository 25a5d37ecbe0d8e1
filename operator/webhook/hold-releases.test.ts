import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../test/support/until.ts';
import { turnedClock } from '../link/testing/turned-clock.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { PodManifest } from '../../lib/inject/pod-spec.ts';
import { freeWhileNobodyLeads, createHolding } from './hold-releases.ts';

const isLed = () => false;
const failed = { owner: 'Deployment web', template: 'web-bad1', spec: 'v2', state: 'Failed', since: '2026-12-22T09:00:00.000Z' } as const;
const canary: ReloadPolicy = { ...aPolicy({ releases: 'Canary' }), status: { releases: [failed] } };

function aPod(template: string, kind = 'ReplicaSet', nodeName?: string): PodManifest {
  const { matchLabels = {} } = canary.spec.targets.selector ?? {};
  const metadata = { labels: matchLabels, ownerReferences: [{ kind, name: template, controller: true }] };
  return { metadata, spec: { containers: [], nodeName } };
}

test('a new pod waits where the leader says so; if it does not answer, where the status says so', async () => {
  const leads = createHolding(async () => true, isLed);
  const away = createHolding(async () => 'away', isLed);
  assert.equal(await leads(aPod('web-new1'), [canary]), true);
  assert.equal(await away(aPod('web-new1'), [canary]), false);
  assert.equal(await away(aPod('web-bad1'), [canary]), true);
  const proving: ReloadPolicy = { ...canary, status: { releases: [{ ...failed, state: 'Proving' }] } };
  assert.equal(await away(aPod('web-bad1'), [proving]), true);
  const alone = createHolding(
    async () => 'away',
    () => true,
  );
  assert.deepEqual([await alone(aPod('web-bad1'), [canary]), await alone(aPod('web-bad1'), [proving])], [true, false]);
});

test('no pod waits without releases: Canary, of a DaemonSet, or where its template names the node', async () => {
  const holds = createHolding(async () => true, isLed);
  assert.equal(await holds(aPod('web-new1'), [aPolicy({})]), false);
  assert.equal(await holds(aPod('web-new1'), [aPolicy({ releases: 'None' })]), false);
  assert.equal(await holds(aPod('web-new1'), [aPolicy({ releases: 'Canary', mode: 'Observe' })]), false);
  assert.equal(await holds(aPod('web', 'DaemonSet'), [canary]), false);
  assert.equal(await holds(aPod('web-new1', 'ReplicaSet', 'node-1'), [canary]), false);
});

test('if nobody has led for two minutes, pods that wait are deleted, but for those of a release that failed', async () => {
  let now = 0;
  let hasLeader = true;
  let policies: readonly ReloadPolicy[] = [canary];
  const removed: unknown[] = [];
  const timers: (() => void)[] = [];
  const { stop, nobodyLeads } = freeWhileNobodyLeads({
    askHold: async () => (hasLeader ? false : 'away'),
    policies: () => policies,
    kube: { remove: async (path, _, options) => removed.push([path, options?.query?.['labelSelector']]) > 0 },
    clock: { now: () => now, after: (_, run) => (timers.push(run), () => void timers.splice(0)) },
    log: { info: () => {}, warn: () => {} },
  });
  const pass = async (seconds: number) => {
    for (let i = 0; i < seconds; i += 10) {
      now += 10_000;
      timers.shift()?.();
      while (timers.length === 0) await new Promise(setImmediate);
    }
  };
  await pass(300);
  hasLeader = false;
  await pass(120);
  assert.deepEqual(removed, []);
  await pass(10);
  const path = `/api/v1/namespaces/${canary.metadata.namespace}/pods`;
  assert.ok(nobodyLeads());
  assert.deepEqual(removed, [[path, 'fleetreload.dev/held,pod-template-hash notin (bad1)']]);
  policies = [];
  await pass(10);
  assert.deepEqual(removed.at(-1), [path, 'fleetreload.dev/held'], 'the policy was deleted meanwhile');
  hasLeader = true;
  await pass(10);
  assert.equal(removed.length, 2);
  stop();
});

test('a namespace whose pods cannot be deleted does not keep those of the next one waiting', async (t) => {
  const clock = turnedClock();
  const asked = new Set<string>();
  const { stop } = freeWhileNobodyLeads({
    askHold: async () => 'away',
    policies: () => ['first', 'next'].map((namespace) => ({ ...canary, metadata: { ...canary.metadata, namespace } })),
    kube: { remove: (path) => (asked.add(path), Promise.reject(new Error('denied'))) },
    clock,
    log: { info: () => {}, warn: () => {} },
  });
  t.after(stop);
  await until('both namespaces are tried', () => (clock.turn(10_000), asked.size === 2));
  assert.deepEqual([...asked], ['/api/v1/namespaces/first/pods', '/api/v1/namespaces/next/pods']);
});
