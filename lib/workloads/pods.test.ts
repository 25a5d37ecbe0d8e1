/**
 * Tests `stripPod`, which reduces a pod from the API server to the fields that the operator needs.
 * Its second argument is the previous result, from which it carries over the history of starts.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Condition } from '../kube/client.ts';
import { type RawPod, stripPod } from './pods.ts';

const aPod = (
  kind: string,
  name: string,
  labels: Record<string, string>,
  controller = true,
): RawPod => ({
  metadata: {
    name: 'web-1',
    namespace: 'shop',
    uid: 'u',
    resourceVersion: '1',
    labels,
    ownerReferences: [
      { kind: 'Gardener', name: 'g' },
      { kind, name, controller },
    ],
  },
  spec: { nodeName: 'node-1' },
  status: { podIP: '10.0.0.7' },
});

const cases: [
  kind: string,
  name: string,
  labels: Record<string, string>,
  owner: string | null,
  why: string,
][] = [
  [
    'ReplicaSet',
    'web-app-5d9c7b',
    { 'pod-template-hash': '5d9c7b' },
    'Deployment web-app',
    'the ReplicaSet is named after its Deployment',
  ],
  ['ReplicaSet', 'bare', {}, null, 'a standalone ReplicaSet does not roll out'],
  [
    'ReplicaSet',
    'canary-1',
    { 'pod-template-hash': '5d9c7b' },
    null,
    'the name does not end in the template hash',
  ],
  [
    'StatefulSet',
    'db',
    { 'controller-revision-hash': 'db-77' },
    'StatefulSet db',
    'its revision is a label',
  ],
  [
    'DaemonSet',
    'agent',
    { 'controller-revision-hash': '77' },
    'DaemonSet agent',
    'its revision is a label',
  ],
  ['Job', 'once', { 'controller-revision-hash': '77' }, null, 'it never replaces a pod'],
];

for (const [kind, name, labels, owner, why] of cases) {
  test(`a pod of ${kind} ${name} is ${owner === null ? "nobody's" : `of ${owner}`}: ${why}`, () => {
    const pod = stripPod(aPod(kind, name, labels));
    assert.equal(pod.owner?.key ?? null, owner);
    assert.equal(pod.templateHash, owner === null ? null : (Object.values(labels)[0] ?? null));
  });
}

test('a deleted pod has its whole grace period to shut down', () => {
  const { metadata } = aPod('StatefulSet', 'db', {});
  const deletion = { deletionTimestamp: '2026-01-01T00:10:00Z', deletionGracePeriodSeconds: 600 };
  assert.equal(
    stripPod({ metadata: { ...metadata, ...deletion } }).graceEndsAt,
    Date.parse('2026-01-01T00:10:00Z'),
  );
  assert.equal(stripPod({ metadata }).graceEndsAt, undefined);
});

test('an owner that is not the controller is ignored', () =>
  assert.equal(
    stripPod(aPod('StatefulSet', 'db', { 'controller-revision-hash': 'db-77' }, false)).owner,
    null,
  ));

test('the node comes from the spec and the IP from the status, and a new pod has neither', () => {
  const { node, ip } = stripPod(aPod('Job', 'j', {}));
  assert.deepEqual([node, ip], ['node-1', '10.0.0.7']);
  const { metadata } = aPod('Job', 'j', {});
  assert.deepEqual([stripPod({ metadata }).node, stripPod({ metadata }).ip], [null, null]);
});

const at = (minute: number) => `2026-11-24T12:${String(minute).padStart(2, '0')}:00Z`;
const runningFrom = (minute: number) => ({ running: { startedAt: at(minute) } });
const terminatedRunFrom = (minute: number) => ({ terminated: { startedAt: at(minute) } });
const inBackOff = { waiting: { reason: 'CrashLoopBackOff' } };

/** Applies these container statuses in order, and returns the recorded start times in minutes. */
function startsAfter(
  ...statuses: readonly { state: object; lastState?: object }[]
): readonly number[] {
  let pod: ReturnType<typeof stripPod> | undefined;
  for (const states of statuses)
    pod = stripPod(
      {
        ...aPod('Job', 'j', {}),
        status: { containerStatuses: [{ name: 'app', ready: true, ...states }] },
      },
      pod,
    );
  return (pod?.containers[0]?.starts ?? []).map((start) => (start - Date.parse(at(0))) / 60_000);
}

test('a start that appears in several statuses is recorded once', () =>
  assert.deepEqual(
    startsAfter({ state: runningFrom(1), lastState: {} }, { state: runningFrom(1) }),
    [1],
  ));

test('starts are remembered after they disappear from the status', () =>
  assert.deepEqual(
    startsAfter(
      { state: runningFrom(1) },
      { state: runningFrom(2), lastState: terminatedRunFrom(1) },
      { state: runningFrom(3), lastState: terminatedRunFrom(2) },
      { state: runningFrom(4), lastState: terminatedRunFrom(3) },
    ),
    [1, 2, 3, 4],
  ));

test('a missed start is recovered from lastState', () =>
  assert.deepEqual(
    startsAfter(
      { state: runningFrom(1) },
      { state: runningFrom(3), lastState: terminatedRunFrom(2) },
    ),
    [1, 2, 3],
  ));

test('the last start of a container in back-off is recorded', () =>
  assert.deepEqual(startsAfter({ state: inBackOff, lastState: terminatedRunFrom(2) }), [2]));

test('the start of a terminated container is recorded', () =>
  assert.deepEqual(
    startsAfter({ state: terminatedRunFrom(2), lastState: terminatedRunFrom(1) }),
    [1, 2],
  ));

test('a long crash loop keeps only 101 starts, enough to exceed any restart limit', () => {
  const statuses = Array.from({ length: 150 }, (_, minute) => ({
    state: { running: { startedAt: new Date(minute * 60_000).toISOString() } },
  }));
  assert.equal(startsAfter(...statuses).length, 101);
});

test('starts are recorded per container', () => {
  const containerStatus = (name: string, minute: number) => ({
    name,
    ready: true,
    state: runningFrom(minute),
  });
  const first = stripPod({
    ...aPod('Job', 'j', {}),
    status: { containerStatuses: [containerStatus('app', 1), containerStatus('log', 2)] },
  });
  const next = stripPod(
    {
      ...aPod('Job', 'j', {}),
      status: { containerStatuses: [containerStatus('app', 3), containerStatus('log', 2)] },
    },
    first,
  );
  assert.deepEqual(
    next.containers.map(({ starts }) => starts.length),
    [2, 1],
  );
});

const ended = (minute: number) => ({ terminated: { startedAt: at(0), finishedAt: at(minute) } });
const endings: [
  states: { state: object; lastState?: object },
  minute: number | null,
  why: string,
][] = [
  [{ state: runningFrom(3), lastState: ended(2) }, null, 'it runs again'],
  [{ state: ended(2), lastState: ended(1) }, 2, 'it has just ended'],
  [{ state: inBackOff, lastState: ended(2) }, 2, 'it waits to be started again'],
  [{ state: { waiting: { reason: 'ContainerCreating' } }, lastState: {} }, null, 'it never ran'],
];

for (const [states, minute, why] of endings)
  test(`a container ${minute === null ? 'has not ended' : 'is known to have ended'}: ${why}`, () => {
    const pod = stripPod({
      ...aPod('Job', 'j', {}),
      status: { containerStatuses: [{ name: 'app', ready: true, ...states }] },
    });
    assert.equal(pod.containers[0]?.endedAt, minute === null ? null : Date.parse(at(minute)));
  });

test('unreadySince is the time at which the Ready condition became False', () => {
  const withReady = (status: string) =>
    stripPod({
      ...aPod('Job', 'j', {}),
      status: { conditions: [{ type: 'Ready', status, lastTransitionTime: at(3) }] },
    });
  assert.deepEqual(
    [withReady('False').unreadySince, withReady('True').unreadySince],
    [Date.parse(at(3)), null],
  );
  assert.equal(stripPod({ ...aPod('Job', 'j', {}), status: {} }).unreadySince, null);
});

const nativeSidecar = (name: string) => ({ name, restartPolicy: 'Always' });

test('native sidecars are tracked, except for ours, and ordinary init containers are not', () => {
  const containerStatus = (name: string) => ({
    name,
    ready: true,
    containerID: `containerd://${name}-id`,
    state: runningFrom(1),
  });
  const pod = stripPod({
    ...aPod('Job', 'j', {}),
    spec: {
      initContainers: [
        {
          ...nativeSidecar('fleet-reload'),
          volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
        },
        { name: 'check' },
        nativeSidecar('proxy'),
        nativeSidecar('mesh'),
      ],
    },
    status: {
      initContainerStatuses: [
        containerStatus('fleet-reload'),
        containerStatus('check'),
        containerStatus('proxy'),
        { name: 'mesh', ready: false, state: {} },
      ],
    },
  });
  assert.deepEqual(pod.nativeSidecars, [
    { name: 'proxy', ready: true, id: 'proxy-id', starts: [Date.parse(at(1))], endedAt: null },
    { name: 'mesh', ready: false, id: null, starts: [], endedAt: null },
  ]);
  assert.deepEqual(pod.containers, []);
  assert.equal('nativeSidecars' in stripPod(aPod('Job', 'j', {})), false);
});

test('a crashing native sidecar has all its starts and its last exit recorded', () => {
  const spec = { initContainers: [nativeSidecar('proxy')] };
  const statuses: readonly { ready: boolean; state: object; lastState?: object }[] = [
    { ready: true, state: runningFrom(1) },
    { ready: true, state: runningFrom(2), lastState: terminatedRunFrom(1) },
    {
      ready: false,
      state: inBackOff,
      lastState: { terminated: { startedAt: at(3), finishedAt: at(4) } },
    },
  ];
  const pod = statuses.reduce<ReturnType<typeof stripPod> | undefined>(
    (before, states) =>
      stripPod(
        {
          ...aPod('Job', 'j', {}),
          spec,
          status: { initContainerStatuses: [{ name: 'proxy', ...states }] },
        },
        before,
      ),
    undefined,
  );
  assert.deepEqual(pod?.nativeSidecars, [
    {
      name: 'proxy',
      ready: false,
      id: null,
      starts: [1, 2, 3].map((minute) => Date.parse(at(minute))),
      endedAt: Date.parse(at(4)),
      lastExit: { at: Date.parse(at(4)), code: 0 },
    },
  ]);
});

const atMinute = (minute: number) => new Date(minute * 60_000).toISOString();

for (const [reason, lostAt] of [
  ['', 300_000],
  ['ReadinessGatesNotReady', undefined],
] as const)
  test(`a pod is lost only if it is unready without a reason: "${reason}"`, () => {
    const conditions = [
      { type: 'Ready', status: 'False', reason, lastTransitionTime: atMinute(5) },
      { type: 'ContainersReady', status: 'True' },
    ];
    const pod = stripPod({ ...aPod('DaemonSet', 'web', {}), status: { conditions } });
    assert.equal(pod.lostAt, lostAt);
  });

test('after a reboot of its node, a pod starts like a new one', () => {
  const withApp = (app: object, conditions: readonly Condition[] = []): RawPod => ({
    ...aPod('DaemonSet', 'web', {}),
    status: { conditions, containerStatuses: [{ name: 'app', restartCount: 2, ...app }] },
  });
  const runningSince = (minute: number) => ({ running: { startedAt: atMinute(minute) } });
  const ended = {
    terminated: {
      exitCode: 255,
      reason: 'Unknown',
      startedAt: atMinute(1),
      finishedAt: atMinute(3),
    },
  };
  const ready = { type: 'Ready', status: 'True', lastTransitionTime: atMinute(2) };
  const before = stripPod(withApp({ state: runningSince(1) }, [ready]));

  assert.equal(stripPod(withApp({ state: ended }), before).trouble?.cause, 'outside');
  const { begunAt, firstReadyAt, containers } = stripPod(
    withApp({ state: runningSince(4), lastState: ended }),
    before,
  );
  assert.deepEqual([begunAt, firstReadyAt], [240_000, undefined]);
  assert.deepEqual([containers[0]?.starts, containers[0]?.lastRunMs], [[240_000], undefined]);
});
