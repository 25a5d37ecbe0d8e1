/**
 * Tests what the planner learns about a policy's pods: their containers' state, their topology and
 * their PodDisruptionBudgets.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import type { Container } from '../../../lib/workloads/containers.ts';
import { SIDECAR_CONTAINER } from '../../../lib/workloads/pod-marks.ts';
import { type Pod, type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import {
  budgetsOver,
  countJobPods,
  isTargetPod,
  sidecarPod,
  topologyOf,
  whyLeftOut,
} from './selected-pods.ts';

const runningContainer = (name: string, ...starts: number[]): Container => ({
  name,
  ready: true,
  id: `${name}-id`,
  starts,
  endedAt: null,
});
const app = runningContainer('app', 10);
const crashedProxy: Container = {
  name: 'proxy',
  ready: false,
  id: null,
  starts: [5, 20],
  endedAt: 30,
};

/** The state of a pod whose policy signals the container `signalled`. */
const targetPodIn = (nativeSidecars: readonly Container[], signalled?: string) => {
  const pod = {
    uid: 'u',
    name: 'web-1',
    phase: 'Running',
    unreadySince: nativeSidecars.every(({ ready }) => ready) ? null : 30,
    containers: [app],
    nativeSidecars,
  } as unknown as Pod;
  const { ready, startedAt, endedAt } = sidecarPod(
    pod,
    true,
    undefined,
    {},
    () => undefined,
    signalled,
  );
  return { ready, startedAt, endedAt };
};
const appAlone = { ready: false, startedAt: [10], endedAt: [] };

for (const [nativeSidecars, signalled, expected, why] of [
  [
    [crashedProxy],
    'proxy',
    { ready: false, startedAt: [10, 5, 20], endedAt: [30] },
    'a signalled native sidecar counts as part of the app',
  ],
  [[crashedProxy], 'app', appAlone, 'only the readiness of other native sidecars counts'],
  [[crashedProxy], undefined, appAlone, 'only the readiness of native sidecars counts'],
  [
    [runningContainer('proxy', 5)],
    'proxy',
    { ready: true, startedAt: [10, 5], endedAt: [] },
    'a running native sidecar leaves the pod Ready',
  ],
] as const)
  test(`${signalled ?? 'no container'} is signalled: ${why}`, () =>
    assert.deepEqual(targetPodIn(nativeSidecars, signalled), expected));

const GATE = 'example.com/healthy';

for (const [unready, expected] of [
  [GATE, { ready: false, unreadyPart: `readiness gate ${GATE}` }],
  ['proxy', { ready: false, unreadyPart: 'container proxy' }],
  ['app', { ready: false, unreadyPart: undefined }],
  [SIDECAR_CONTAINER, { ready: true, unreadyPart: undefined }],
] as const)
  test(`a pod that reloads is ${expected.ready ? '' : 'not '}ready if only ${unready} fails`, () => {
    const statusOf = (name: string) => ({ name, ready: name !== unready });
    const volumeMounts = [{ name: 'state', mountPath: '/fleet/state' }];
    const pod = stripPod({
      metadata: { name: 'web-1', uid: 'u', resourceVersion: '1' },
      spec: {
        readinessGates: [{ conditionType: GATE }],
        initContainers: [
          { name: SIDECAR_CONTAINER, restartPolicy: 'Always', volumeMounts },
          { name: 'proxy', restartPolicy: 'Always' },
        ],
        containers: [{ name: 'app' }],
      },
      status: {
        phase: 'Running',
        conditions: [
          { type: 'Ready', status: 'False', lastTransitionTime: '2026-01-01T00:00:00Z' },
          { type: GATE, status: unready === GATE ? 'False' : 'True' },
        ],
        initContainerStatuses: [statusOf(SIDECAR_CONTAINER), statusOf('proxy')],
        containerStatuses: [statusOf('app')],
      },
    });
    const { ready, unreadyPart } = sidecarPod(pod, true, undefined, {}, () => undefined, undefined);
    assert.deepEqual({ ready, unreadyPart }, expected);
  });

const aPod = (spec: RawPod['spec'], annotations: Record<string, string> = {}): Pod =>
  stripPod({
    metadata: { name: 'web-1', uid: 'u', resourceVersion: '1', annotations },
    ...(spec && { spec }),
    status: { phase: 'Running' },
  });

for (const [restartPolicy, isTarget, why] of [
  ['Always', true, 'it keeps running and can reload'],
  ['OnFailure', false, 'it runs to completion'],
  ['Never', false, 'it runs to completion'],
] as const)
  test(`a pod with restartPolicy ${restartPolicy} is ${isTarget ? 'a target' : 'not a target'}: ${why}`, () => {
    const pod = aPod({ restartPolicy });
    assert.equal(isTargetPod(pod), isTarget);
    assert.equal(countJobPods([pod]), isTarget ? 0 : 1);
  });

// If the webhook cannot add the sidecar, it annotates the pod with `<policy>: <reason>`.
for (const [annotation, expected, why] of [
  ['web: it has hostPID', 'it has hostPID', 'the reason from the webhook is returned'],
  ['old: it has hostPID', null, 'a reason for another policy is ignored'],
  [
    'web: \u001b[31mred',
    '\\u{1b}[31mred',
    'the text is escaped, because any pod author can set it',
  ],
] as const)
  test(`left-out annotation ${JSON.stringify(annotation)}: ${why}`, () => {
    const pods = new Map([['u', aPod({}, { 'fleetreload.dev/left-out': annotation })]]);
    const policy = { metadata: { name: 'web' } } as ReloadPolicy;
    assert.equal(whyLeftOut({ uid: 'u' } as TargetPod, { policy, pods }), expected);
  });

const ZONE = 'topology.kubernetes.io/zone';
const HOST = 'kubernetes.io/hostname';
const labelsOf = (node: string) => ({ 'node-1': { [ZONE]: 'eu-1', [HOST]: 'other' } })[node];

const cases: [node: string | null, topology: Record<string, string>, why: string][] = [
  [
    'node-1',
    { [ZONE]: 'eu-1', [HOST]: 'node-1' },
    'the host is the node name, regardless of the label',
  ],
  [
    'node-2',
    { [ZONE]: '', [HOST]: 'node-2' },
    'an unknown node or a missing label gives an empty value',
  ],
  [null, { [ZONE]: '', [HOST]: '' }, 'an unscheduled pod has empty values'],
];
for (const [node, topology, why] of cases) {
  test(`topology of a pod on ${node}: ${why}`, () =>
    assert.deepEqual(topologyOf({ node } as Pod, [ZONE, HOST], labelsOf), topology));
}

test('the topology is empty if no wave is spread', () =>
  assert.deepEqual(topologyOf({ node: 'node-1' } as Pod, [], labelsOf), {}));

const pod = (uid: string, app: string) => ({ uid, labels: { app } }) as unknown as Pod;
const budget = (name: string, app: string, left: number) => ({
  name,
  namespace: 'shop',
  selector: { matchLabels: { app } },
  left,
});

test('a budget lists the pods that it covers, and is dropped if it covers none', () => {
  const allPods = [pod('a', 'web'), pod('b', 'web'), pod('c', 'db')];
  assert.deepEqual(budgetsOver(allPods, [budget('web', 'web', 1), budget('other', 'api', 0)]), [
    { name: 'web', left: 1, uids: new Set(['a', 'b']) },
  ]);
});

test('each container that has run has one first start', () => {
  const containers = [app, crashedProxy, { ...crashedProxy, starts: [] }];
  const pod = { uid: 'u', name: 'web-1', phase: 'Running', containers } as unknown as Pod;
  assert.equal(sidecarPod(pod, true, undefined, {}, () => undefined, undefined).firstStarts, 2);
});

for (const [exitAt, restartAt, proof, why] of [
  [5_000, 20_000, 'Booted', 'it was down then'],
  [10_000, 20_000, 'Delivered', 'it exited in that second'],
  [5_000, 6_000, 'Delivered', 'it was running again'],
] as const)
  test(`an app that watches its files has the proof ${proof} if ${why}`, () => {
    const restarted = { ...app, starts: [10, restartAt], lastExit: { at: exitAt, code: 1 } };
    const pod = { containers: [restarted] } as unknown as Pod;
    const report = { link: { kind: 'connected' }, running: { at: 10_500, proof: 'Delivered' } };
    const { running } = sidecarPod(pod, true, report as never, {}, () => 'r2', undefined);
    assert.equal(running?.proof, proof);
  });

for (const [resizedAt, expected, why] of [
  [30, { at: 30, proof: 'Booted' }, 'an app that restarts for a resize has booted on its files'],
  [15, { at: 20, proof: 'Confirmed' }, 'a resize before the reload changes nothing'],
] as const)
  test(why, () => {
    const pod = { unreadySince: null, containers: [{ ...app, resizedAt }] } as unknown as Pod;
    const report = { running: { at: 20, proof: 'Confirmed' } } as Parameters<typeof sidecarPod>[2];
    const { running } = sidecarPod(pod, true, report, {}, () => 'r2', undefined);
    assert.deepEqual(running, { revision: 'r2', ...expected });
  });
