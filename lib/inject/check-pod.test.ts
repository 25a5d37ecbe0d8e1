import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { findPodFault } from './check-pod.ts';
import { shapes } from './testing/shapes.ts';

const APP = { name: 'app' };
const MOUNT = { name: 'v', mountPath: '/a' };
const mounting = (...volumeMounts: unknown[]) => ({ containers: [{ ...APP, volumeMounts }] });
const check = (spec: object) =>
  findPodFault({ spec: { containers: [APP], ...spec } } as PodManifest);

for (const [what, spec, fault] of [
  ['two volumes of one name', { volumes: [{ name: 'v' }, { name: 'v' }] }, /two volumes/],
  ["an init container with the app's name", { initContainers: [APP] }, /two containers/],
  ['two mounts at one path', mounting(MOUNT, MOUNT), /two mounts/],
  ['a name of 64 characters', { volumes: [{ name: 'v'.repeat(64) }] }, /at most 63/],
  ['a container without a name', { containers: [{}] }, /no name/],
  ['a mount without a path', mounting({ name: 'v' }), /no path/],
  ['a text in place of its volumes', { volumes: 'v' }, /not a list/],
  ['null in place of a mount', mounting(null), /not a list/],
  ['a number in place of items', { volumes: [{ name: 'v', secret: { items: 1 } }] }, /not a list/],
] as const)
  test(`a pod with ${what} is not valid`, () => assert.match(check(spec) ?? '', fault));

for (const [what, spec] of [
  ['one volume at two paths', mounting(MOUNT, { ...MOUNT, mountPath: '/b' })],
  [
    'one path in two containers',
    { ...mounting(MOUNT), initContainers: [{ name: 'init', volumeMounts: [MOUNT] }] },
  ],
  ['a repeated variable', { containers: [{ ...APP, env: [{ name: 'A' }, { name: 'A' }] }] }],
  ['an empty projected volume', { volumes: [{ name: 'v', projected: { sources: null } }] }],
] as const)
  test(`a pod with ${what} passes`, () => assert.equal(check(spec), null));

test('a pod that has got the sidecar passes, so that a repeated review can see it', () => {
  for (const { name, answer } of shapes())
    if (answer.kind === 'injected') assert.equal(findPodFault(answer.pod), null, name);
});
