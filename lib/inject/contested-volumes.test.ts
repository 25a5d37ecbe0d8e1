/**
 * Tests pods that several policies select. A sidecar "fills" a volume by writing the config files
 * into it, and no two sidecars may fill the same volume.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { type Injection, injectEach } from './inject.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

/** nginx behind haproxy in one pod, each with a config and a user of its own. */
const POD: PodManifest = parse(`
metadata: { labels: { app: web } }
spec:
  containers:
    - name: nginx
      securityContext: { runAsUser: 101 }
      volumeMounts: [{ name: web, mountPath: /etc/nginx/conf.d }]
    - name: haproxy
      securityContext: { runAsUser: 99 }
      volumeMounts: [{ name: proxy, mountPath: /etc/haproxy }]
  volumes:
    - { name: web, configMap: { name: web-config } }
    - { name: proxy, configMap: { name: proxy-config } }
`);

const policyCreatedOn = (name: string, day: number, spec: object) =>
  aPolicy(spec, { name, uid: name, creationTimestamp: `2026-01-0${day}T00:00:00Z` });
const signalHandle = (container: string) => ({
  signal: { signal: 'SIGHUP', process: container, container },
});
const configMaps = (...names: string[]) => names.map((name) => ({ configMap: { name } }));
const web = policyCreatedOn('web', 1, {
  sources: configMaps('web-config'),
  handle: signalHandle('nginx'),
});
const proxy = policyCreatedOn('proxy', 2, {
  sources: configMaps('proxy-config'),
  handle: signalHandle('haproxy'),
});

const podIn = (injections: readonly Injection[]): PodManifest => {
  const last = injections.findLast((it) => it.kind === 'injected');
  assert.ok(last?.kind === 'injected', JSON.stringify(injections));
  return last.pod;
};
const sidecarsIn = ({ spec }: PodManifest) =>
  (spec.initContainers ?? []).map(({ name, securityContext, env = [] }) => ({
    name,
    user: securityContext?.runAsUser,
    fills: JSON.parse(env.find((it) => it.name === 'FLEETRELOAD_VOLUMES')?.value ?? '[]').map(
      (it: { name: string }) => it.name,
    ),
  }));

test('two apps in a pod each get a sidecar that runs as their user and fills their volumes', () => {
  const injections = injectEach(POD, [proxy, web], OPTIONS);
  assert.deepEqual(
    injections.map((it) => [it.kind, it.kind !== 'none' && it.policy]),
    [
      ['injected', 'web'],
      ['injected', 'proxy'],
    ],
  );
  const pod = podIn(injections);
  assert.deepEqual(sidecarsIn(pod), [
    { name: 'fleet-reload-for-proxy', user: 99, fills: ['proxy'] },
    { name: 'fleet-reload-for-web', user: 101, fills: ['web'] },
  ]);
  const names = (pod.spec.volumes ?? []).map(({ name }) => name);
  assert.equal(new Set(names).size, names.length, `each volume once: ${names.join()}`);
  const mounted = new Set(
    (pod.spec.initContainers ?? []).flatMap(({ volumeMounts = [] }) =>
      volumeMounts.map(({ name }) => name),
    ),
  );
  assert.deepEqual(
    [...mounted].filter((name) => !names.includes(name)),
    [],
    'every mounted volume exists',
  );
  assert.deepEqual(podIn(injectEach(pod, [proxy, web], OPTIONS)), pod, 'injection is idempotent');
});

test('an injected pod keeps its sidecar and gets a second one for a new policy', () => {
  const before = podIn(injectEach(POD, [web], OPTIONS));
  assert.deepEqual(
    sidecarsIn(before).map(({ name }) => name),
    ['fleet-reload'],
  );
  assert.deepEqual(
    sidecarsIn(podIn(injectEach(before, [proxy, web], OPTIONS))).map(({ name, fills }) => [
      name,
      fills,
    ]),
    [
      ['fleet-reload-for-proxy', ['proxy']],
      ['fleet-reload', ['web']],
    ],
  );
});

test('a pod with a reload policy and a restart policy gets one sidecar, which leaves the restart sources alone', () => {
  const restarts = policyCreatedOn('all', 1, {
    sources: configMaps('proxy-config'),
    handle: { restart: {} },
  });
  const pod = podIn(injectEach(POD, [restarts, web], OPTIONS));
  assert.deepEqual(sidecarsIn(pod), [{ name: 'fleet-reload', user: 101, fills: ['web'] }]);
  assert.ok(pod.spec.volumes?.some((volume) => volume.configMap?.name === 'proxy-config'));
});

/**
 * Both apps use the certificate: nginx mounts the volume `tls`, and haproxy `proxyVolume`.
 */
const podWithCertificate = (proxyVolume: string): PodManifest => ({
  ...POD,
  spec: {
    containers: POD.spec.containers.map((it) => ({
      ...it,
      volumeMounts: [
        ...(it.volumeMounts ?? []),
        { name: it.name === 'nginx' ? 'tls' : proxyVolume, mountPath: '/tls' },
      ],
    })),
    volumes: [
      ...(POD.spec.volumes ?? []),
      ...[...new Set(['tls', proxyVolume])].map((name) => ({ name, configMap: { name: 'cert' } })),
    ],
  },
});

for (const [handles, how] of [
  [[signalHandle('nginx'), signalHandle('haproxy')], 'each names its container'],
  [
    [{ http: { port: 80, path: '/' } }, { http: { port: 81, path: '/' } }],
    'each has another source, which its app mounts',
  ],
] as const)
  test(`two apps with one certificate: each sidecar fills the volume that only its app mounts, where ${how}`, () => {
    const policies = [
      policyCreatedOn('web', 1, { sources: configMaps('web-config', 'cert'), handle: handles[0] }),
      policyCreatedOn('proxy', 2, {
        sources: configMaps('proxy-config', 'cert'),
        handle: handles[1],
      }),
    ];
    assert.deepEqual(
      sidecarsIn(podIn(injectEach(podWithCertificate('tls-of-proxy'), policies, OPTIONS))).map(
        ({ fills }) => fills,
      ),
      [
        ['proxy', 'tls-of-proxy'],
        ['web', 'tls'],
      ],
    );
  });

test('if two policies claim one volume, the older one gets it and the newer one is refused', () => {
  const policies = [
    policyCreatedOn('web', 1, {
      sources: configMaps('web-config', 'cert'),
      handle: signalHandle('nginx'),
    }),
    policyCreatedOn('proxy', 2, {
      sources: configMaps('proxy-config', 'cert'),
      handle: signalHandle('haproxy'),
    }),
  ];
  const [first, second] = injectEach(podWithCertificate('tls'), policies, OPTIONS);
  assert.equal(first.kind, 'injected');
  assert.deepEqual(second, {
    kind: 'refused',
    policy: 'proxy',
    message:
      'volume tls shows ConfigMap cert, which belongs to policy web in this pod: give each app a volume of its own for it, or let one policy have the sources of both',
  });
});
