import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { createRefusalGuard } from './refused-pods.ts';
import type { AskFailing } from './slots/ask-slot.ts';

const POLICY = ReloadPolicy.parse({
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata: {
    name: 'db',
    namespace: 'shop',
    uid: 'u',
    resourceVersion: '1',
    labels: { 'fleetreload.dev/generated': 'db' },
  },
  spec: { targets: { workload: { kind: 'Cluster.example.com', name: 'db' } } },
});
const INJECTED = { kind: 'injected', policy: 'db', pod: { spec: { containers: [] } } } as const;

const CASES: readonly (readonly [AskFailing, string, string])[] = [
  [() => Promise.resolve(new Set()), 'refused', 'works'],
  [() => Promise.resolve('away'), 'injected', 'is away'],
  [() => Promise.resolve(new Set(['u'])), 'injected', 'cannot reconcile the policy'],
  [() => new Promise(() => {}), 'injected', 'does not answer'],
];

for (const [askFailing, expected, leader] of CASES)
  test(`if the policy stands still and the leader ${leader}, the sidecar is ${expected}`, async () => {
    let now = 0;
    const guard = createRefusalGuard(() => now, askFailing);
    assert.deepEqual(await guard([INJECTED], [POLICY]), [INJECTED]);
    now = 60_000;
    const [second] = await guard([INJECTED], [POLICY]);
    assert.equal(second?.kind, expected);
  });
