import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inject, type Injection } from './inject.ts';
import type { PodManifest } from '../kube/pod-spec.ts';
import { filledBy, withMountPoints } from './filled-volumes.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

const mountPoints = (...mounts: readonly (readonly [name: string, mountPath: string])[]) => {
  const volumeMounts = mounts.map(([name, mountPath]) => ({ name, mountPath }));
  const pod = { spec: { containers: [{ name: 'app', volumeMounts }] } };
  return withMountPoints([{ name: 'conf', sources: [] }], pod)[0]?.mountPoints;
};

for (const [mounts, expected, why] of [
  [[['tls', '/etc/tls']], undefined, 'beside it is not inside'],
  [[['tls', '/etc/app-tls']], undefined, 'nor is a folder whose name begins alike'],
  [[['tls', '/etc/app/tls/']], ['tls'], 'a slash at the end is none'],
  [[['cache', '/etc/app/var/cache']], ['var/cache'], 'the folders between are made, too'],
  [
    [
      ['tls', '/etc/app/tls'],
      ['keys', '/etc/app/tls/keys'],
    ],
    ['tls'],
    'what is mounted inside another one is for that one',
  ],
  [
    [
      ['conf', '/srv'],
      ['b', '/srv/b'],
      ['a', '/etc/app/a'],
    ],
    ['a', 'b'],
    'it may be mounted twice',
  ],
  [[['all', '/etc']], undefined, 'what it is inside of itself is no matter'],
] as const) {
  test(`${mounts.map(([name, at]) => `${name} at ${at}`).join(', ')} beside conf at /etc/app/: ${why}`, () =>
    assert.deepEqual(mountPoints(['conf', '/etc/app/'], ...mounts), expected));
}

test('whoever mounts it counts, be it an init container', () => {
  const volumeMounts = [
    { name: 'conf', mountPath: '/etc/app' },
    { name: 'tls', mountPath: '/etc/app/tls' },
  ];
  const pod = {
    spec: { initContainers: [{ name: 'check', volumeMounts }], containers: [{ name: 'app' }] },
  };
  assert.deepEqual(withMountPoints([{ name: 'conf', sources: [] }], pod)[0]?.mountPoints, ['tls']);
});

test('what others mount inside since is made room for, too, and nothing else of the sidecar changes', () => {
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
  const [now] = podIn(inject(added, [policy], OPTIONS)).spec.initContainers ?? [];
  const filled = (container = before) =>
    container?.env?.find(({ name }) => name === 'FLEETRELOAD_VOLUMES')?.value ?? '';
  assert.deepEqual(JSON.parse(filled(now)), [
    { ...JSON.parse(filled())[0], mountPoints: ['certs'] },
  ]);
  assert.deepEqual({ ...now, env: [] }, { ...before, env: [] });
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
    'the sidecar has the user of the only container, also where its image alone says it',
  ],
  [0o644, { fsGroup: 999, users: [999] }, 0o644, 'a file for everybody stays one'],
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
