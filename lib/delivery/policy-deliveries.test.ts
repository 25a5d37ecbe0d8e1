/** Compares the label with a policy without a handle, also for workloads that hold state (I29). */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sources, toSourceSpec } from '../../crds/source.ts';
import { type RawWorkload, stripWorkload, type WorkloadKind } from '../workloads/workloads.ts';
import { chooseDeliveries, type Deliveries, type DeliveryInput } from './choose-deliveries.ts';
import { readConfigShape } from './config-shape.ts';
import { chooseWithoutHandle } from './policy-deliveries.ts';
import { profilesOfClass } from './recognize-programs.ts';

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

const withoutHandle = (...inputs: readonly DeliveryInput[]) =>
  chooseWithoutHandle({ sources: [] }, inputs);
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
    assert.deepEqual(say(withoutHandle(mounting)), [harm, 'Watch']);

    for (const choose of [chooseDeliveries, withoutHandle]) {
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
  assert.equal(withoutHandle(...workloads), null);
});

test('beside a StatefulSet that has not asked, no pin keeps the files from a Deployment', () => {
  const workloads = [
    inputOf('Deployment', MOUNTED, {}, RESTART),
    inputOf('StatefulSet', VARIABLES),
  ];
  assert.deepEqual(say(withoutHandle(...workloads)), ['StatefulSet', 'Live', 'NextStart', 'Live']);
});

const AUTO = { 'fleetreload.dev/delivery': 'Auto' };
const WATCHING = { sources: [{ configMap: { name: 'files' } }], handle: { fileWatch: {} } };
const stateful = inputOf('StatefulSet', MOUNTED);
const stateless = inputOf('Deployment', MOUNTED);
const withShape = (input: DeliveryInput, fields: Partial<DeliveryInput['shape']>) => ({
  ...input,
  shape: { ...input.shape, ...fields },
});
const renamed = (input: DeliveryInput, source: string) =>
  withShape(input, { uses: input.shape.uses.map((use) => ({ ...use, source })) });

test('a StatefulSet gets the sidecar, and its pinned pods stay replaceable', () => {
  assert.deepEqual(withoutHandle(stateful)?.fields, WATCHING);
  const { fields } =
    chooseWithoutHandle({ sources: [] }, [stateful], { hasPinnedPods: true }) ?? {};
  assert.deepEqual(fields?.handle, { fileWatch: {}, restartOn: { variables: true } });
});

for (const [where, input] of [
  ['workload', inputOf('Deployment', MOUNTED, {}, AUTO)],
  ['namespace', { ...stateless, namespaceDelivery: 'Auto' }],
] as const)
  test(`Auto on the ${where} chooses restartOn.auto, but not beside pods that hold state`, () => {
    const handle = { fileWatch: {}, restartOn: { auto: true, variables: true } };
    assert.deepEqual(withoutHandle(input)?.fields, { ...WATCHING, handle });
    assert.deepEqual(withoutHandle(input, stateful)?.fields, WATCHING);
  });

const prometheus = inputOf('StatefulSet', {
  image: 'prom/prometheus',
  args: ['--config.file=/etc/app/prometheus.yml', '--web.enable-lifecycle'],
  ...MOUNTED,
});
for (const [inputs, expected, why] of [
  [[stateful, stateless], ['StatefulSet', 'Watch'], 'both can watch'],
  [[prometheus, prometheus], ['StatefulSet', 'Reload'], 'both have one endpoint'],
  [[prometheus, stateful], ['StatefulSet', 'Live'], 'only one has the endpoint'],
  [
    [stateful, withShape(stateful, { sidecarObstacle: 'SidecarHostPid' })],
    ['StatefulSet', 'Live'],
    'one can have no sidecar',
  ],
  [[inputOf('Deployment', MOUNTED, {}, AUTO), stateless], null, 'only one has Auto'],
  [
    [inputOf('StatefulSet', MOUNTED, {}, RESTART), stateless],
    [null, 'Restart'],
    'each allows restarts',
  ],
  [
    [stateful, inputOf('StatefulSet', MOUNTED, {}, RESTART)],
    ['StatefulSet', 'Watch'],
    'only one allows restarts',
  ],
  [
    [
      renamed(stateful, 'ConfigMap/files-7c8d9bk4t2'),
      renamed(stateful, 'ConfigMap/files-2t4kb9d8c7'),
    ],
    ['StatefulSet', 'Live', 'Live'],
    'each has its own content under one name',
  ],
] as const)
  test(`two workloads get ${expected?.[1] ?? 'handle.restart'} if ${why}`, () => {
    const chosen = withoutHandle(...inputs);
    assert.deepEqual(say(chosen), expected);
    assert.equal(chosen?.fields.handle !== undefined, /Watch|Reload/.test(String(expected)));
  });

test('a policy that lists sources chooses only for those that are not live', () => {
  const uses = ['files', 'live', 'unlisted'].flatMap(
    (name) => renamed(stateful, `ConfigMap/${name}`).shape.uses,
  );
  const sources = Sources.parse([...WATCHING.sources, { configMap: { name: 'live', live: true } }]);
  const input = withShape(stateful, { uses });
  assert.deepEqual(chooseWithoutHandle({ sources }, [input])?.fields, WATCHING);
  const banned = chooseWithoutHandle({ sources }, [{ ...input, liveBan: 'it is binding' }]);
  assert.deepEqual(say(banned), ['StatefulSet', 'Watch', 'Watch']);
});

for (const [category, isListed, expected] of [
  ['renewed', false, 'Restart'],
  ['certificate', true, 'Restart'],
  ['certificate', false, 'Live'],
  ['bundle', false, 'Live'],
] as const)
  test(`beside Auto, a mounted ${category} Secret is ${expected} if it is ${isListed ? '' : 'not '}listed`, () => {
    const uses = [...stateless.shape.uses, ...renamed(stateless, 'Secret/keys').shape.uses];
    const categories = new Map([['Secret/keys', category]]);
    const input = { ...withShape(stateless, { uses }), categories, namespaceDelivery: 'Auto' };
    const sources = Sources.parse(isListed ? uses.map((it) => toSourceSpec(it.source)) : []);
    assert.deepEqual(say(chooseWithoutHandle({ sources }, [input])), [null, 'Watch', expected]);
  });

test('pods that can have no sidecar are still replaced, if that is safe', () => {
  const watching = inputOf('Deployment', MOUNTED, {}, { 'fleetreload.dev/delivery': 'Watch' });
  assert.equal(withoutHandle(withShape(watching, { sidecarObstacle: 'SidecarHostPid' })), null);
});
