/** Compares the label with a policy without a handle, for workloads that hold state (I29). */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RawWorkload, stripWorkload, type WorkloadKind } from '../workloads/workloads.ts';
import { chooseDeliveries, type Deliveries, type DeliveryInput } from './choose-deliveries.ts';
import { readConfigShape } from './config-shape.ts';
import { profilesOfClass } from './recognize-programs.ts';
import { chooseWithoutHandle } from './written-deliveries.ts';

const MOUNTED = { volumeMounts: [{ name: 'files', mountPath: '/etc/app' }] };
const VARIABLES = { envFrom: [{ configMapRef: { name: 'env' } }, { secretRef: { name: 'db' } }] };
const RESTART = { 'fleetreload.dev/delivery': 'Restart' };
const surging = (maxUnavailable: number | string) => ({
  updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable } },
});

function inputOf(kind: WorkloadKind, app: object, spec = {}, annotations = {}): DeliveryInput {
  const volumes = 'volumeMounts' in app ? [{ name: 'files', configMap: { name: 'files' } }] : [];
  const template = { spec: { containers: [{ name: 'app', ...app }], volumes } };
  const raw: RawWorkload = {
    metadata: { name: 'web', uid: 'u', resourceVersion: '1' },
    spec: { replicas: 3, template, ...spec },
    status: { desiredNumberScheduled: 3 },
  };
  return {
    workload: stripWorkload(kind, raw),
    shape: readConfigShape(template, annotations),
    profiles: profilesOfClass(),
    categories: new Map(),
  };
}

const say = (chosen: Deliveries | null) =>
  chosen && [chosen.harm, ...chosen.sources.map(({ delivery }) => delivery)];

for (const [kind, app, spec, harm] of [
  ['StatefulSet', {}, {}, 'StatefulSet'],
  ['StatefulSet', {}, { replicas: 0 }, 'StatefulSet'],
  ['Deployment', { image: 'redis' }, {}, 'HoldsState'],
  ['Rollout', { image: 'redis' }, { strategy: { canary: {} } }, 'HoldsState'],
  ['DaemonSet', { image: 'redis' }, {}, 'HoldsState'],
  ['Deployment', { image: 'memcached' }, {}, 'HoldsState'],
  ['Deployment', { image: 'rabbitmq' }, {}, 'HoldsState'],
  ['Deployment', { image: 'mariadb' }, {}, 'HoldsState'],
  ['DaemonSet', {}, surging(0), 'NoneUnavailable'],
  ['DaemonSet', {}, surging('0%'), 'NoneUnavailable'],
] as const)
  test(`a ${kind} with ${JSON.stringify([app, spec])} is restarted only if it asks`, () => {
    const mounting = inputOf(kind, { ...app, ...MOUNTED }, spec);
    assert.deepEqual(say(chooseDeliveries(mounting)), [harm, 'Watch']);
    assert.deepEqual(say(chooseWithoutHandle([mounting])), [harm, 'Live']);

    for (const choose of [chooseDeliveries, (it: DeliveryInput) => chooseWithoutHandle([it])]) {
      const chooseWith = (annotations: object) =>
        say(choose(inputOf(kind, { ...app, ...VARIABLES }, spec, annotations)));
      assert.deepEqual(chooseWith({}), [harm, 'NextStart', 'Live']);
      for (const asking of [RESTART, { 'reloader.stakater.com/auto': 'true' }])
        assert.deepEqual(chooseWith(asking), [null, 'Restart', 'Restart']);
    }
  });

const withEmptyDir = (mountPath: string) => ({
  spec: {
    initContainers: [{ name: 'init', volumeMounts: [{ name: 'own', mountPath: '/out' }] }],
    containers: [{ name: 'app', ...VARIABLES, volumeMounts: [{ name: 'own', mountPath }] }],
    volumes: [{ name: 'own', emptyDir: {} }],
  },
});

for (const [template, expected] of [
  [withEmptyDir('/var/lib/postgresql/data'), ['DataInEmptyDir', 'NextStart', 'Live']],
  [withEmptyDir('/etc/app'), [null, 'Restart', 'Restart']],
  [
    {
      ...withEmptyDir('/tmp'),
      metadata: { annotations: { 'karpenter.sh/do-not-disrupt': 'true' } },
    },
    ['NotEvictable', 'NextStart', 'Live'],
  ],
] as const)
  test(`the template of an unknown program decides: ${expected[0] ?? 'no state is known'}`, () => {
    const input = { ...inputOf('Deployment', {}, { template }), shape: readConfigShape(template) };
    assert.deepEqual(say(chooseDeliveries(input)), expected);
  });

test('workloads that hold no state need no deliveries', () => {
  const workloads = [inputOf('Deployment', MOUNTED), inputOf('DaemonSet', MOUNTED, surging(1))];
  assert.equal(chooseWithoutHandle(workloads), null);
});

test('beside a StatefulSet that has not asked, no pin keeps the files from a Deployment', () => {
  const workloads = [
    inputOf('Deployment', MOUNTED, {}, RESTART),
    inputOf('StatefulSet', VARIABLES),
  ];
  assert.deepEqual(say(chooseWithoutHandle(workloads)), [
    'StatefulSet',
    'Live',
    'NextStart',
    'Live',
  ]);
});
