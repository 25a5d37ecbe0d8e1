import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RawPod, stripPod } from './pods.ts';

const item = (name: string, fields = {}) => ({
  [`k:{"name":"${name}"}`]: { 'f:name': {}, ...fields },
});
const manager = (spec: object) => ({ fieldsV1: { 'f:spec': spec } });
const CREATOR = manager({
  'f:containers': item('app', { 'f:env': item('own') }),
  'f:volumes': item('conf'),
});
const variable = (name: string) => ({ name, valueFrom: { secretKeyRef: { name, key: 'k' } } });

function aPod({ managedFields = [CREATOR], mounts = 'mesh', source = 'mesh', status = {} }) {
  const ourMounts = [
    { name: 'filled', mountPath: '/fleet/volumes/filled' },
    { name: 'stable', mountPath: '/fleet/bootstrap/configmaps/web' },
    { name: 'mesh', mountPath: '/etc/mesh' },
  ];
  const spec = {
    initContainers: [{ name: 'fleet-reload', volumeMounts: ourMounts }],
    containers: [
      { name: 'agent', volumeMounts: [{ name: mounts }], livenessProbe: {} },
      { name: 'app', env: [variable('own'), variable('key')] },
    ],
    volumes: Object.entries({ conf: 'web', stable: 'web-stable', mesh: source }).map(
      ([name, object]) => ({ name, configMap: { name: object } }),
    ),
  };
  return stripPod({ metadata: { managedFields }, spec, status } as unknown as RawPod);
}

const BOTH = ['ConfigMap/mesh', 'Secret/key'];
const COPY = 'mesh-0123456789abcdef';
const setImage = manager({ 'f:containers': { 'k:{"name":"agent"}': { 'f:image': {} } } });
const applied = manager({ 'f:containers': item('agent') });
const CASES: readonly [Parameters<typeof aPod>[0], string[], string[], string][] = [
  [{}, ['agent'], BOTH, 'parts without a manager were added, except ours'],
  [{ managedFields: [] }, [], [], "without managedFields, everything is the app's"],
  [{ managedFields: [setImage, CREATOR] }, ['agent'], BOTH, 'a new image changes nothing'],
  [{ managedFields: [applied, CREATOR] }, [], [], "with two creators, everything is the app's"],
  [{ mounts: 'conf' }, [], BOTH, "a reader of the app's volume is judged"],
  [{ mounts: 'filled' }, [], BOTH, "a reader of the sidecar's files is judged"],
  [{ source: 'web' }, [], ['Secret/key'], "the app's source stays its own in an added volume"],
  [{ source: COPY }, [], [`ConfigMap/${COPY}`, 'Secret/key'], 'a reader of a pin is judged'],
];
for (const [given, containers, sources, why] of CASES)
  test(why, () => {
    const { addedContainers = [], addedSources = [] } = aPod(given);
    assert.deepEqual([addedContainers, addedSources], [containers, sources]);
  });

const lastState = { terminated: { exitCode: 1, message: 'a password' } };

for (const state of ['waiting', 'running'])
  test(`an added container that is ${state} after a crash is not blamed on config, or quoted`, () => {
    const containerStatuses = [
      { name: 'agent', state: { [state]: {} }, lastState },
      { name: 'app' },
    ];
    const { trouble, containers, probes } = aPod({ status: { containerStatuses } });
    assert.deepEqual([trouble?.cause, trouble?.words, probes], ['outside', null, undefined]);
    assert.deepEqual(
      containers.map(({ name }) => name),
      ['app'],
    );
  });

test('a crash of an added container does not hide a crash of the app', () => {
  const containerStatuses = ['agent', 'app'].map((name) => ({ name, state: lastState }));
  assert.equal(aPod({ status: { containerStatuses } }).trouble?.cause, 'ended');
});
