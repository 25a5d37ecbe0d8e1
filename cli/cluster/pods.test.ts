/** Tests how the plugin finds a pod's revision: from its pin, or from the log of its sidecar. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { Problem } from '../../lib/text/problem.ts';
import { aPolicy, CANDIDATE, rolling, STABLE } from '../testing/objects.ts';
import { observePods } from './pods.ts';
import { parseSidecarLog } from './sidecar-log.ts';

const sources = (digest: string) => [{ kind: 'ConfigMap' as const, name: 'web', digest }];
const [OLD, NEW] = ['0'.repeat(16), '1'.repeat(16)];
const status = {
  ...rolling,
  revisions: [
    { name: STABLE, sources: sources(OLD) },
    { name: CANDIDATE, sources: sources(NEW) },
  ],
};

function aPod(name: string, configMap: string, annotations: Readonly<Record<string, string>> = {}) {
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web-5d9c7b', uid: '1', controller: true },
  ];
  return {
    metadata: {
      name,
      namespace: 'shop',
      uid: name,
      labels: { app: 'web', 'pod-template-hash': '5d9c7b' },
      annotations,
      ownerReferences,
    },
    spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: configMap } }] }] },
    status: { phase: 'Running' },
  };
}

test('each pod that restarts in waves is shown with its pinned revision', async () => {
  const slot = { 'fleetreload.dev/slot': 'a' };
  const pods = [
    aPod('web-1', `web-${NEW}`, slot),
    aPod('web-2', `web-${OLD}`, slot),
    aPod('web-3', 'web'),
  ];
  const kube = { list: async () => ({ metadata: {}, items: pods }) } as unknown as Kube;
  const policy = aPolicy(status, 'web', { sources: [], handle: { restart: {} } });
  const targetPods = await observePods({ kube, namespace: 'shop' } as never, policy);
  assert.deepEqual(
    targetPods.map(({ name, managed, report }) => [
      name,
      managed,
      !(report instanceof Problem) && report?.running,
    ]),
    [
      ['web-1', true, { revision: CANDIDATE, proof: 'Booted' }],
      ['web-2', true, { revision: STABLE, proof: 'Booted' }],
      ['web-3', true, { revision: '', proof: 'reads the live objects' }],
    ],
  );
});

test('a leftover pin or sidecar is not shown as the empty revision, or as live', async () => {
  const withSidecar = aPod('web-2', 'web');
  const sidecar = { name: 'fleet-reload', volumeMounts: [{ mountPath: '/fleet/config' }] };
  Object.assign(withSidecar.spec, { initContainers: [sidecar] });
  const items = [aPod('web-1', `web-${OLD}`, { 'fleetreload.dev/slot': 'a' }), withSidecar];
  const kube = { list: async () => ({ metadata: {}, items }) } as unknown as Kube;
  const live = { stableRevision: STABLE, revisions: [{ name: STABLE, sources: [] }] };
  const policy = aPolicy(live, 'web', { sources: [], handle: { restart: {} } });
  const pods = await observePods({ kube, namespace: 'shop' } as never, policy);
  assert.deepEqual(
    pods.map(({ report }) => !(report instanceof Problem) && report?.running),
    [
      { revision: '', proof: 'Booted' },
      { revision: '', proof: 'has a leftover sidecar' },
    ],
  );
});

for (const [state, failure, why] of [
  [
    { waiting: { reason: 'CrashLoopBackOff' } },
    'container app ended with exit code 1',
    'it crashes',
  ],
  [
    { waiting: { reason: 'ImagePullBackOff' } },
    undefined,
    'the config is not the cause of a missing image',
  ],
] as const)
  test(`a pod that is not Ready has ${failure ? 'a' : 'no'} failure: ${why}`, async () => {
    const containerStatuses = [
      {
        name: 'app',
        state,
        lastState: { terminated: { exitCode: 1, message: 'password=hunter2' } },
      },
    ];
    const pod = { ...aPod('web-1', `web-${NEW}`), status: { phase: 'Running', containerStatuses } };
    const kube = { list: async () => ({ metadata: {}, items: [pod] }) } as unknown as Kube;
    const [observed] = await observePods(
      { kube, namespace: 'shop' },
      aPolicy(status, 'web', { handle: { restart: {} } }),
    );
    assert.equal(observed?.failure, failure);
  });

const log = (...lines: readonly object[]) =>
  lines.map((line) => `${JSON.stringify(line)}\n`).join('');
const ASSIGNED = {
  ts: '2026-11-02T10:43:00.250Z',
  event: 'Assigned',
  revision: 'r2',
  attempt: '7.1',
};
const REFUSED = {
  event: 'Refused',
  revision: 'r2',
  attempt: '7.1',
  message: 'nginx kept its workers',
};
const ROLLED_BACK = [
  { ts: '2026-11-02T10:43:05.000Z', event: 'Assigned', revision: 'r1', attempt: '7.r1' },
  { event: 'Applied', revision: 'r1', attempt: '7.r1', proof: 'Confirmed' },
];

test('a pod that refused a revision and rolled back shows both stable and the refusal', () => {
  const report = parseSidecarLog(log(ASSIGNED, REFUSED, ...ROLLED_BACK));
  assert.deepEqual(report.running, { revision: 'r1', proof: 'Confirmed' });
  assert.deepEqual(report.refused, {
    attempt: '7.1',
    revision: 'r2',
    message: 'nginx kept its workers',
  });
  assert.equal(report.isAcknowledged, true);
});

test('an assignment is unacknowledged until the pod answers', () => {
  assert.equal(parseSidecarLog(log(...ROLLED_BACK, ASSIGNED)).isAcknowledged, false);
});

test('a repeated assignment stays acknowledged', () => {
  const report = parseSidecarLog(
    log(ASSIGNED, REFUSED, { ...ASSIGNED, ts: '2026-11-02T11:00:00.000Z' }),
  );
  assert.deepEqual([report.isAcknowledged, report.assignment?.at], [true, Date.parse(ASSIGNED.ts)]);
});

test('a connection error is cleared when the sidecar reconnects', () => {
  const trouble = { event: 'Disconnected', msg: 'not connected to the operator: ECONNREFUSED' };
  assert.equal(parseSidecarLog(log(trouble)).trouble, trouble.msg);
  assert.equal(parseSidecarLog(log(trouble, { event: 'Connected' })).trouble, null);
});

test('partial lines, invalid JSON and unrelated events are ignored', () => {
  assert.equal(parseSidecarLog(log({ ...ASSIGNED, event: 'Forgotten' })).assignment, null);
  assert.equal(
    parseSidecarLog(`led","revision":"r9"}\nSegmentation fault\n42\n${log(...ROLLED_BACK)}`).running
      ?.revision,
    'r1',
  );
});
