/**
 * A checker pod validates an edit with the app's own image, and runs without our sidecars. These
 * tests check that `withoutSidecars` undoes an injection.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { shownBy } from '../inject/filled-volumes.ts';
import { shapes } from '../inject/testing/shapes.ts';
import { allContainers, type PodManifest, type Referring, referencesIn } from '../kube/pod-spec.ts';
import { withoutSidecars } from './checker-pod.ts';

for (const { name, pod, answer } of shapes()) {
  if (answer.kind !== 'injected') continue;
  test(`${name}: removing the sidecars restores the original mounts`, () => {
    assert.deepEqual(
      describeMounts(removeSidecars(answer.pod)),
      describeMounts(removeSidecars(pod)),
    );
  });
}

test('a hand-written sidecar is removed too, and its volume mounts the ConfigMap again', () => {
  const [deployment] = parseAllDocuments(readFileSync('examples/nginx/4-web.yaml', 'utf8'), {
    merge: true,
  });
  const pod = removeSidecars(deployment?.toJS().spec.template);
  assert.deepEqual(
    allContainers(pod).map(({ name }) => name),
    ['nginx'],
  );
  const [config] = pod.spec.containers[0]?.volumeMounts ?? [];
  assert.deepEqual(config, { name: 'web-config', mountPath: '/etc/nginx/conf.d', readOnly: true });
  assert.deepEqual(
    referencesIn({
      volumes: pod.spec.volumes?.filter(({ name }) => name === 'web-config'),
    } as Referring),
    ['ConfigMap/web-config'],
  );
});

test('withoutSidecars returns null if a sidecar does not declare its volumes', () => {
  const sidecar = {
    name: 'fleet-reload',
    volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
  };
  assert.equal(
    withoutSidecars({ spec: { initContainers: [sidecar], containers: [{ name: 'app' }] } }),
    null,
  );
});

test('optional sources of a hand-written sidecar stay optional', () => {
  const sidecar = {
    name: 'fleet-reload',
    env: [{ name: 'FLEETRELOAD_OPTIONAL', value: 'secrets/extra' }],
    volumeMounts: [{ name: 'extra', mountPath: '/fleet/volumes/secrets/extra' }],
  };
  const volumes = [{ name: 'extra', emptyDir: {} }];
  assert.deepEqual(
    removeSidecars({ spec: { initContainers: [sidecar], containers: [{ name: 'app' }], volumes } })
      .spec.volumes,
    [
      {
        name: 'extra',
        projected: { defaultMode: 0o644, sources: [{ secret: { name: 'extra', optional: true } }] },
      },
    ],
  );
});

function removeSidecars(pod: PodManifest): PodManifest {
  return withoutSidecars(pod) ?? assert.fail('a sidecar does not say what it fills');
}

/** The mounts of each container, with the objects and keys behind them. */
function describeMounts(pod: PodManifest): object {
  const volumes = new Map((pod.spec.volumes ?? []).map((volume) => [volume.name, volume]));
  return allContainers(pod).map(({ name, volumeMounts = [] }) => ({
    name,
    mounts: volumeMounts.map(({ name, mountPath, subPath = '' }) => {
      const volume = volumes.get(name);
      const shown =
        volume === undefined
          ? []
          : shownBy(volume).map((it) => it && { kind: it.kind, name: it.name, items: pathsOf(it) });
      return { mountPath, subPath: posix.normalize(subPath), shown };
    }),
  }));
}

function pathsOf({
  items = [],
}: {
  readonly items?: readonly { readonly key: string; readonly path: string }[] | undefined;
}): object {
  return items.map(({ key, path }) => [key, path]);
}
