/**
 * Tests how `kubectl reload doctor` checks a policy. A finding with `unknown` reports a problem,
 * but does not count as a failed check.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { AnnotatedObject } from '../migrate/migrate.ts';
import { aPolicy, counts, healthy, rolling } from '../testing/objects.ts';
import { checkPolicy, checkProcessOne, findOtherRestarts } from './checks.ts';

const VERIFIED = { handle: { signal: { process: 'nginx' }, verify: { workers: 'Renewed' } } };
const allPods = { ...counts, total: 4 };
const unprotected = (reason: string, message: string) => [
  {
    type: 'Protected' as const,
    status: 'False' as const,
    reason,
    message,
    lastTransitionTime: '2026-11-02T10:42:00Z',
  },
];

for (const [status, expected, expectedUnknown, why] of [
  [{ ...healthy, pods: allPods }, null, undefined, 'the policy is idle'],
  [{ ...rolling, pods: allPods }, null, undefined, 'a rollout is in progress'],
  [{}, /^it has not been reconciled yet$/, true, 'the policy has not been reconciled yet'],
  [
    { ...healthy, phase: 'Degraded', message: 'web-1 refused it' },
    /^it is Degraded, web-1 refused it: for details, run kubectl reload get web$/,
    undefined,
    'a rollout has failed',
  ],
  [
    { ...healthy, phase: 'Paused', message: 'ConfigMap web-config is not there' },
    /^it is Paused, ConfigMap web-config is not there/,
    true,
    'the policy is paused, which may be intended',
  ],
  [
    { ...healthy, conditions: unprotected('NoPods', 'the selector matches no pod') },
    /^it is not protected: the selector matches no pod$/,
    true,
    'the policy protects no pods',
  ],
  [
    {
      ...healthy,
      phase: 'Paused',
      reasons: [{ reason: 'Unmanaged' }],
      conditions: unprotected('Unmanaged', 'web-1 takes no part'),
    },
    /^it is not protected: web-1 takes no part$/,
    true,
    'an unmanaged pod that also pauses the policy is reported once',
  ],
  [
    { ...healthy, pods: { ...allPods, connected: 2 } },
    /^2 of 4 sidecars are not connected: to list them, run kubectl reload get web$/,
    true,
    'some sidecars are disconnected',
  ],
] as const satisfies readonly (readonly [
  status: ReloadPolicyStatus,
  problem: RegExp | null,
  isUnknown: true | undefined,
  why: string,
])[])
  test(`doctor reports whether a policy is healthy: ${why}`, () => {
    const { title, problem, unknown: isUnknown } = checkPolicy(aPolicy(status, 'web', VERIFIED));
    assert.equal(title, expected === null ? `policy web is ${status?.phase}` : 'policy web');
    if (expected === null) assert.equal(problem, null);
    else assert.match(problem ?? '', expected);
    assert.equal(isUnknown, expectedUnknown);
  });

test('doctor does not tick a policy whose reloads nothing confirms', () => {
  const gates = { http: [{ name: 'orders', port: 80, path: '/orders' }] };
  const { problem, unknown } = checkPolicy(aPolicy(healthy, 'web', { gates }));
  assert.deepEqual(
    [problem, unknown],
    [
      'nothing confirms a reload: set handle.verify, or set handle.restartOn.auto if the pods are safe to replace',
      true,
    ],
  );
});

test('doctor does not tick a policy whose status is about an older spec', () => {
  const policy = aPolicy({ ...healthy, observedGeneration: 1 }, 'web', VERIFIED);
  const { problem } = checkPolicy({ ...policy, metadata: { ...policy.metadata, generation: 2 } });
  assert.equal(problem, 'its status describes an older spec');
});

const workload = (
  labels: Readonly<Record<string, string>>,
  annotations: Readonly<Record<string, string>>,
): AnnotatedObject => ({
  kind: 'Deployment',
  metadata: { name: 'web', annotations },
  spec: { template: { metadata: { labels } } },
});
/** Wave is another tool that restarts pods after an edit. It is unrelated to a rollout's waves. */
const WAVE_ANNOTATIONS = { 'wave.pusher.com/update-on-config-change': 'true' };

test('doctor names a workload that another tool also restarts, and suggests a fix', () => {
  const { matchLabels = {} } = aPolicy({}).spec.targets.selector ?? {};
  assert.match(
    findOtherRestarts([aPolicy({})], [workload(matchLabels, WAVE_ANNOTATIONS)]) ?? '',
    /^wave restarts those of Deployment web: remove its annotations/,
  );
  assert.equal(findOtherRestarts([aPolicy({})], [workload(matchLabels, {})]), null);
  assert.equal(
    findOtherRestarts([aPolicy({})], [workload({ app: 'other' }, WAVE_ANNOTATIONS)]),
    null,
  );
});

test("Reloader's annotation is accepted under the label, where it selects the delivery", () => {
  const written = aPolicy({});
  const { metadata, spec } = written;
  const labels = { [GENERATED_LABEL]: metadata.name };
  const generated = { ...written, metadata: { ...metadata, labels } };
  const annotations = { 'configmap.reloader.stakater.com/reload': 'web' };
  const objects = [workload(spec.targets.selector?.matchLabels ?? {}, annotations)];
  assert.match(findOtherRestarts([written], objects) ?? '', /^Stakater Reloader restarts/);
  assert.equal(findOtherRestarts([generated], objects), null);
});

test('doctor warns once of a hook that names process 1 in several pods', async () => {
  const lifecycle = { preStop: { exec: { command: ['kill', '1'] } } };
  const pods = ['web', 'web', 'other'].map((app, i) => ({
    metadata: { name: `pod-${i}`, labels: { app } },
    spec: { containers: [{ name: app, lifecycle }] },
  }));
  const objects: Record<string, readonly object[]> = { pods, reloadpolicies: [aPolicy(healthy)] };
  const list = async (path: string) => ({
    metadata: {},
    items: objects[path.split('/').at(-1) ?? ''] ?? [],
  });
  const cluster = {
    namespace: 'shop',
    kube: { list, get: async () => null },
  } as unknown as Cluster;
  const [finding, ...more] = await checkProcessOne(cluster, undefined);
  assert.match(finding?.problem ?? '', /^in pods of web, the preStop hook of container web names/);
  assert.deepEqual(more, []);
  assert.deepEqual(await checkProcessOne(cluster, 'pod-2'), []);
});
