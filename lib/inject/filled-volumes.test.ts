/**
 * Tests the volumes that the sidecar fills with config files: their file modes, and their mount
 * points. A mount point is a path inside such a volume at which the pod mounts another volume.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { filledBy, withMountPoints } from './filled-volumes.ts';
import type { Injection } from './inject.ts';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

const mountPoints = (...mounts: readonly (readonly [name: string, mountPath: string])[]) => {
  const volumeMounts = mounts.map(([name, mountPath]) => ({ name, mountPath }));
  const pod = { spec: { containers: [{ name: 'app', volumeMounts }] } };
  return withMountPoints([{ name: 'conf', sources: [] }], pod)[0]?.mountPoints;
};

for (const [mounts, expected, why] of [
  [[['tls', '/etc/tls']], undefined, 'a sibling folder needs no mount point'],
  [[['tls', '/etc/app-tls']], undefined, 'a folder with the same prefix needs no mount point'],
  [[['tls', '/etc/app/tls/']], ['tls'], 'a trailing slash is ignored'],
  [[['cache', '/etc/app/var/cache']], ['var/cache'], 'intermediate folders are included'],
  [
    [
      ['tls', '/etc/app/tls'],
      ['keys', '/etc/app/tls/keys'],
    ],
    ['tls'],
    'a nested mount belongs to its closest parent',
  ],
  [
    [
      ['conf', '/srv'],
      ['b', '/srv/b'],
      ['a', '/etc/app/a'],
    ],
    ['a', 'b'],
    'a volume that is mounted twice gets the mount points of both',
  ],
  [[['all', '/etc']], undefined, 'a parent mount is ignored'],
] as const) {
  test(`${mounts.map(([name, at]) => `${name} at ${at}`).join(', ')} beside conf at /etc/app/: ${why}`, () =>
    assert.deepEqual(mountPoints(['conf', '/etc/app/'], ...mounts), expected));
}

test('mounts of init containers also need mount points', () => {
  const volumeMounts = [
    { name: 'conf', mountPath: '/etc/app' },
    { name: 'tls', mountPath: '/etc/app/tls' },
  ];
  const pod = {
    spec: { initContainers: [{ name: 'check', volumeMounts }], containers: [{ name: 'app' }] },
  };
  assert.deepEqual(withMountPoints([{ name: 'conf', sources: [] }], pod)[0]?.mountPoints, ['tls']);
});

test('a mount added after injection gets a mount point, and the sidecar is otherwise unchanged', () => {
  const policy = aPolicy({
    sources: [{ configMap: { name: 'web' } }],
    handle: { http: { port: 8080, path: '/' } },
  });
  const conf = { name: 'conf', mountPath: '/etc/app' };
  const given: PodManifest = {
    metadata: { labels: { app: 'web' } },
    spec: {
      containers: [{ name: 'app', volumeMounts: [conf] }],
      volumes: [{ name: 'conf', configMap: { name: 'web' } }],
    },
  };
  const injected = podIn(inject(given, [policy], OPTIONS));
  const mesh = {
    name: 'mesh',
    volumeMounts: [conf, { name: 'certs', mountPath: '/etc/app/certs' }],
  };
  const added = {
    ...injected,
    spec: { ...injected.spec, containers: [...injected.spec.containers, mesh] },
  };
  const [before] = injected.spec.initContainers ?? [];
  const [after] = podIn(inject(added, [policy], OPTIONS)).spec.initContainers ?? [];
  const volumeListOf = (container = before) =>
    container?.env?.find(({ name }) => name === 'FLEETRELOAD_VOLUMES')?.value ?? '';
  assert.deepEqual(JSON.parse(volumeListOf(after)), [
    { ...JSON.parse(volumeListOf(before))[0], mountPoints: ['certs'] },
  ]);
  assert.deepEqual({ ...after, env: [] }, { ...before, env: [] });
});

function podIn(injection: Injection): PodManifest {
  assert.ok(injection.kind === 'injected');
  return injection.pod;
}

/** The mode of the file that a sidecar of user 999 writes for a volume. */
const modeFor = (
  defaultMode: number,
  {
    fsGroup,
    users,
  }: { readonly fsGroup?: number; readonly users: readonly (number | undefined)[] },
) => {
  const volumeMounts = [{ name: 'tls', mountPath: '/tls' }];
  const containers = users.map((runAsUser, i) => ({
    name: `c${i}`,
    volumeMounts,
    securityContext: { runAsUser },
  }));
  const pod: PodManifest = {
    spec: {
      ...(fsGroup !== undefined && { securityContext: { fsGroup } }),
      containers,
      volumes: [{ name: 'tls', secret: { secretName: 'tls', defaultMode } }],
    },
  };
  return filledBy([{ kind: 'Secret', name: 'tls', keys: null, optional: false }], pod, 999)[0]
    ?.sources[0]?.mode;
};

for (const [defaultMode, pod, expected, why] of [
  [
    0o640,
    { fsGroup: 999, users: [999] },
    0o600,
    'PostgreSQL takes a key of its own user only if nobody else may read it',
  ],
  [
    0o400,
    { fsGroup: 999, users: [999] },
    0o400,
    'the kubelet would let the group read it, and no group needs it here',
  ],
  [0o640, { users: [999] }, 0o600, 'without an fsGroup as well'],
  [
    0o640,
    { users: [undefined] },
    0o600,
    'the sidecar runs as the user of the only container, even if only the image sets it',
  ],
  [0o644, { fsGroup: 999, users: [999] }, 0o644, 'a world-readable file stays world-readable'],
  [0o400, { fsGroup: 999, users: [999, 101] }, 0o440, 'another user reads it by the group'],
  [
    0o400,
    { fsGroup: 999, users: [999, undefined] },
    0o440,
    'another container may run as another user',
  ],
] as const) {
  const readers = pod.users.map((user) => user ?? 'its image says').join(' and ');
  const group = 'fsGroup' in pod ? ` in group ${pod.fsGroup}` : '';
  test(`a file of mode ${defaultMode.toString(8)} for user ${readers}${group} is written with ${expected.toString(8)}: ${why}`, () =>
    assert.equal(modeFor(defaultMode, pod)?.toString(8), expected.toString(8)));
}
