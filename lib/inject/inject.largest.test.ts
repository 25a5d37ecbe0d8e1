/**
 * Tests injection and pinning with the largest pods that the API server accepts. Anybody who can
 * create a pod controls this input, so it must not stall the webhook.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sourcesOf } from '../../crds/source.ts';
import { patchOf } from '../../operator/webhook/admission-review.ts';
import type { PodManifest } from '../workloads/pod-spec.ts';
import { createBootstrapNamer } from './claim.ts';
import { contestedIn } from './contested-volumes.ts';
import { filledBy, filledVolumesIn, withMountPoints } from './filled-volumes.ts';
import { pinPod } from './pin.ts';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS } from './testing/shapes.ts';

/** The request size limit of the API server: 3 MiB. */
const MAX_POD_BYTES = 3 << 20;
const policy = aPolicy({
  sources: [{ configMap: { name: 'web' } }],
  handle: { http: { port: 8080, path: '/' } },
});

/** Returns as many items as fit into the largest pod. */
function fill<T>(createItem: (i: number) => T): T[] {
  return Array.from(
    { length: Math.floor(MAX_POD_BYTES / (JSON.stringify(createItem(99_999)).length + 1)) },
    (_, i) => createItem(i),
  );
}

const conf = { name: 'conf', configMap: { name: 'web' } };
const confMount = { name: 'conf', mountPath: '/a' };
const app = { name: 'app', volumeMounts: [confMount] };

const pods: Readonly<Record<string, PodManifest['spec']>> = {
  'mounts inside a volume': {
    containers: [
      {
        name: 'app',
        volumeMounts: [confMount, ...fill((i) => ({ name: 'x', mountPath: `/a/${i}` }))],
      },
    ],
    volumes: [conf],
  },
  'mounts inside each other': {
    containers: [
      {
        name: 'app',
        volumeMounts: [
          confMount,
          ...Array.from({ length: 1700 }, (_, i) => ({
            name: 'conf',
            mountPath: `/a${'/b'.repeat(i)}`,
          })),
        ],
      },
    ],
    volumes: [conf],
  },
  'one mount of many folders': {
    containers: [
      {
        name: 'app',
        volumeMounts: [confMount, { name: 'x', mountPath: `/a${'/b'.repeat(MAX_POD_BYTES / 2)}` }],
      },
    ],
    volumes: [conf],
  },
  'mounts of the volume itself': {
    containers: [
      { name: 'app', volumeMounts: fill((i) => ({ name: 'conf', mountPath: `/${i}` })) },
    ],
    volumes: [conf],
  },
  containers: {
    containers: fill((i) => ({ name: `${i}`, volumeMounts: [confMount] })),
    volumes: [conf],
  },
  'volumes of the source': {
    containers: [app],
    volumes: [conf, ...fill((i) => ({ name: `${i}`, configMap: { name: 'web' } }))],
  },
  'volumes of the source, each with a mount': {
    containers: [
      {
        name: 'app',
        volumeMounts: fill((i) => ({ name: `${i}`, mountPath: `/${i}` })).slice(0, 35_000),
      },
    ],
    volumes: fill((i) => ({ name: `${i}`, configMap: { name: 'web' } })).slice(0, 35_000),
  },
  'times that one volume shows the source': {
    containers: [app],
    volumes: [
      { name: 'conf', projected: { sources: fill(() => ({ configMap: { name: 'web' } })) } },
    ],
  },
  'items, and as many mounts beside them': {
    containers: [
      {
        name: 'app',
        volumeMounts: [
          confMount,
          ...fill((i) => ({ name: 'x', mountPath: `/a/m${i}` })).slice(0, 40_000),
        ],
      },
    ],
    volumes: [
      {
        name: 'conf',
        configMap: {
          name: 'web',
          items: fill((i) => ({ key: 'k', path: `${i}` })).slice(0, 40_000),
        },
      },
    ],
  },
  variables: {
    containers: [
      {
        ...app,
        env: fill((i) => ({
          name: `${i}`,
          valueFrom: { configMapKeyRef: { name: 'x', key: 'k' } },
        })),
      },
    ],
    volumes: [conf],
  },
  ports: {
    containers: [{ ...app, ports: fill((i) => ({ containerPort: i % 65_536 })) }],
    volumes: [conf],
  },
  'volumes that a sidecar is said to fill': {
    initContainers: [
      {
        name: 'fleet-reload',
        volumeMounts: fill((i) => ({ name: `${i}`, mountPath: `/fleet/${i}` })).slice(0, 4_500),
        env: [
          {
            name: 'FLEETRELOAD_VOLUMES',
            value: JSON.stringify(fill((i) => ({ name: `${i}`, sources: [] })).slice(0, 4_500)),
          },
        ],
      },
    ],
    containers: [app],
    volumes: [conf],
  },
};

// No time is measured: a quadratic algorithm would take minutes on any of these pods.
for (const [filler, spec] of Object.entries(pods)) {
  test(`injection is fast for a 3 MiB pod filled with ${filler}`, () => {
    const pod = { metadata: { labels: { app: 'web' } }, spec };
    const injection = inject(pod, [policy], OPTIONS);
    if (injection.kind === 'injected') patchOf(pod, injection.pod);
    else
      assert.match(
        injection.message,
        /^the pod's volumes and mounts are \d+ KiB of JSON, and the limit is 256/,
      );
  });
}

test('finding contested volumes is fast for a 3 MiB pod filled with sidecars', () => {
  const initContainers = fill((i) => ({
    name: `fleet-reload-for-x${i}`,
    volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
  }));
  const pod = {
    metadata: { labels: { app: 'web' } },
    spec: { initContainers, containers: [app], volumes: [conf] },
  };
  const other = { ...policy, metadata: { ...policy.metadata, name: 'other', uid: 'other' } };
  assert.equal(contestedIn(pod, [policy, other])(other).lost.size, 1);
});

test('mount points are found in one pass over the mounts', () => {
  const inside = fill((i) => ({ name: `${i}`, mountPath: `/a/${i}` }));
  const pod = { spec: { containers: [{ name: 'app', volumeMounts: [confMount, ...inside] }] } };
  assert.equal(
    withMountPoints([{ name: 'conf', sources: [] }], pod)[0]?.mountPoints?.length,
    inside.length,
  );
});

test('a pod is injected despite a thousand other policies with the largest selectors', () => {
  const values = Array.from({ length: 64 }, (_, i) => `w${i}`);
  const matchExpressions = Array.from({ length: 16 }, () => ({
    key: 'app',
    operator: 'NotIn',
    values,
  }));
  const spec = {
    sources: [{ configMap: { name: 'web' } }],
    handle: { http: { port: 8080, path: '/' } },
  };
  const largestSelector = {
    matchExpressions: [...matchExpressions.slice(1), { key: 'app', operator: 'In', values }],
  };
  const others = Array.from({ length: 1000 }, (_, i) =>
    aPolicy({ ...spec, targets: { selector: largestSelector } }, { name: `${i}`, uid: `${i}` }),
  );
  const pod = {
    metadata: { labels: { app: 'web' } },
    spec: { containers: [app], volumes: [conf] },
  };
  assert.partialDeepStrictEqual(inject(pod, [...others, policy], OPTIONS), {
    kind: 'injected',
    policy: 'web',
  });
});

test('a pod is refused if its volume list does not fit into an environment variable', () => {
  const items = Array.from({ length: 2000 }, (_, i) => ({
    key: `${i}.conf`,
    path: `${'long/'.repeat(8)}${i}.conf`,
  }));
  const volumes = [{ name: 'conf', configMap: { name: 'web', items } }];
  assert.deepEqual(
    inject(
      { metadata: { labels: { app: 'web' } }, spec: { containers: [app], volumes } },
      [policy],
      OPTIONS,
    ),
    {
      kind: 'refused',
      policy: 'web',
      message:
        "the sidecar's list of the pod's volumes is 153 KiB, and an environment variable holds at most 127 KiB: mount whole folders, without items",
    },
  );
});

test('an oversized volume list is not parsed', (t) => {
  const parse = t.mock.method(JSON, 'parse');
  assert.equal(filledVolumesIn(JSON.stringify(fill(() => ({})))), null);
  assert.equal(parse.mock.callCount(), 0);
});

test('the readers of a thousand volumes are found in one pass over the containers', () => {
  let reads = 0;
  const containers = Array.from({ length: 100 }, (_, i) => ({
    name: `${i}`,
    get volumeMounts() {
      reads += 1;
      return [confMount];
    },
  }));
  const volumes = Array.from({ length: 1_000 }, (_, i) => ({ ...conf, name: `${i}` }));
  assert.equal(
    filledBy(sourcesOf(policy.spec.sources), { spec: { containers, volumes } }, 1).length,
    1_000,
  );
  assert.equal(reads, 100);
});

test('the sources of older policies are read once, however many sources the policy has', () => {
  let reads = 0;
  const older = {
    ...policy,
    metadata: { ...policy.metadata, name: 'a', uid: 'a' },
    get spec() {
      reads += 1;
      return policy.spec;
    },
  };
  const nameOf = createBootstrapNamer({ ...policy, status: { stableRevision: 'r1' } }, [older]);
  for (const name of ['web', 'other', 'third']) nameOf({ kind: 'ConfigMap', name });
  assert.equal(reads, 1);
});

test('a pod with 50,000 references is pinned to 64 sources with long names of dashes', () => {
  const sources = Array.from({ length: 64 }, (_, i) => ({
    kind: 'ConfigMap' as const,
    name: `a${'-'.repeat(195)}b${i}`,
    digest: 'f'.repeat(16),
  }));
  const envFrom = [...Array(50_000).fill('x-0123456789abcdef'), sources[0]?.name].map(
    (name: string) => ({ configMapRef: { name } }),
  );
  const pod = pinPod(
    { spec: { containers: [{ name: 'app', envFrom }] } },
    { revision: 'r1', slot: 'p', sources },
  );
  assert.equal(
    pod?.spec.containers[0]?.envFrom?.at(-1)?.configMapRef?.name,
    `${sources[0]?.name}-${'f'.repeat(16)}`,
  );
});
