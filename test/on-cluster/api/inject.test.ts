/**
 * A real API server must accept every injected pod. Injection must keep a pod within the
 * `restricted` Pod Security level.
 */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { inject } from '../../../lib/inject/testing/inject-all.ts';
import { OPTIONS, type Shape, shapes } from '../../../lib/inject/testing/shapes.ts';
import type { PodManifest } from '../../../lib/workloads/pod-spec.ts';
import { anApiUser, eventually } from '../../support/api-user.ts';
import { letsNoRootIn } from '../../support/pod-security.ts';

const { run, kubectl, namespace, leave } = await anApiUser();
after(leave);
// A controller creates the default ServiceAccount a moment after the namespace.
await eventually(() => kubectl(['get', 'serviceaccount', 'default']));

const INJECTED = shapes().flatMap((shape) =>
  shape.answer.kind === 'injected' ? [{ ...shape, injected: shape.answer.pod }] : [],
);
const ADMITTED_PODS = await admitted(INJECTED.map(({ injected }) => injected));

test('the fixture pods are valid before injection', async () => {
  const pods = await admitted(shapes().map(({ pod }) => pod));
  assert.equal(pods.length, shapes().length);
});

for (const [i, pod] of ADMITTED_PODS.entries()) {
  const { name, policy } = INJECTED[i] as Shape;
  test(`${name}: injecting the admitted pod again changes nothing, and the sidecar has no API token`, () => {
    assert.deepEqual(inject(pod, [policy], OPTIONS), { kind: 'injected', policy: 'web', pod });
    const mounts = pod.spec.initContainers?.[0]?.volumeMounts ?? [];
    assert.deepEqual(
      mounts.filter((mount) => mount.name.startsWith('kube-api-access')),
      [],
    );
  });
}

test('a pod that PodSecurity "restricted" lets in is let in with the sidecar, too', async () => {
  await kubectl(['label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted']);
  // The admission plugin reads the label from a cache.
  await eventually(() => letsNoRootIn(namespace));
  const { stdout } = await run(
    ['create', '--dry-run=server', '-o', 'name', '-f', '-'],
    listOf(INJECTED.map(({ pod }) => pod)),
  );
  const names = stdout.trim().split('\n');
  assert.deepEqual(names, [
    'pod/http-of-the-pods-user',
    'pod/items',
    'pod/nginx',
    'pod/restricted-by-container',
  ]);
  const same = INJECTED.filter(({ name }) => names.includes(`pod/${name}`)).map(
    ({ injected }) => injected,
  );
  assert.equal(await kubectl(['create', '-o', 'name', '-f', '-'], listOf(same)), stdout);
});

/** Returns the pods after the API server's defaulting and admission, using a dry run. */
async function admitted(pods: readonly PodManifest[]): Promise<readonly PodManifest[]> {
  const answer = await kubectl(
    ['create', '--dry-run=server', '-o', 'yaml', '-f', '-'],
    listOf(pods),
  );
  return parseAllDocuments(answer).map((document) => document.toJS() as PodManifest);
}

function listOf(pods: readonly PodManifest[]): string {
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'List',
    items: pods.map((pod) => ({ apiVersion: 'v1', kind: 'Pod', ...pod })),
  });
}
