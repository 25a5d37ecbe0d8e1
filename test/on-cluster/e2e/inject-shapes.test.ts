/**
 * Runs pods of many shapes twice: once with the injected sidecar, and once as an unmanaged twin
 * whose volumes the kubelet fills. Both apps must see the same files, before and after an edit. The
 * exceptions are subPath mounts, which only we update, and the group bits of private files.
 */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { before, describe } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { shapes } from '../../../lib/inject/testing/shapes.ts';
import type { Cluster } from '../../support/cluster.ts';
import { linesOf, type Pod } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';
import { asked, readsOnce, runnable, toldIn, twin } from '../../support/shape-pods.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

/** Other stories keep the node busy. */
const BUSY_MS = 180_000;
/** How often the test annotates a twin. Each annotation makes the kubelet sync the pod. */
const SYNC_INTERVAL_MS = 3_000;

/**
 * By container name, one line `path mode[:group] key` for each file. The file's content is
 * `<key> of <version>`.
 */
type Reads = Readonly<Record<string, readonly string[]>>;

/** The expected files for the shapes in `lib/inject/golden`. */
const SHAPES: Readonly<
  Record<
    string,
    {
      readonly reads: Reads;
      readonly addedByEdit?: Reads;
      /** Files mounted with subPath, which the kubelet never updates. */
      readonly subPathFiles?: readonly string[];
      /** The namespace enforces the Pod Security level `restricted`. */
      readonly isRestricted?: true;
    }
  >
> = {
  alone: {
    reads: {
      nginx: [
        '/etc/nginx/conf.d/default.conf 644 default.conf',
        '/etc/nginx/conf.d/shared/types/mime.types 644 mime.types',
      ],
    },
    subPathFiles: ['/etc/nginx/default.conf 644 default.conf'],
  },
  items: {
    isRestricted: true,
    reads: {
      nginx: [
        '/etc/nginx/conf.d/default.conf 440:2000 default.conf',
        '/etc/nginx/conf.d/shared/run.sh 540:2000 run.sh',
        '/etc/nginx/conf.d/shared/types/mime.types 644:2000 mime.types',
      ],
    },
  },
  projected: {
    reads: {
      nginx: [
        '/etc/nginx/conf.d/default.conf 440:101 default.conf',
        '/etc/nginx/conf.d/mime.types 440:101 mime.types',
        '/etc/nginx/conf.d/run.sh 440:101 run.sh',
        '/etc/nginx/conf.d/tls/tls.crt 440:101 tls.crt',
        '/etc/nginx/conf.d/tls/tls.key 440:101 tls.key',
      ],
    },
  },
  'several-containers': {
    reads: {
      exporter: allKeysIn('/conf', '644:2000'),
      nginx: allKeysIn('/etc/nginx/conf.d', '644:2000'),
      log: [],
    },
  },
  'init-container': {
    reads: { check: allKeysIn('/etc/nginx/conf.d'), nginx: allKeysIn('/etc/nginx/conf.d') },
  },
  'own-native-sidecar': { reads: { proxy: allKeysIn('/etc/nginx/conf.d'), app: [] } },
  'http-of-root': { reads: { app: allKeysIn('/etc/app', '400') } },
  'other-user': { reads: { app: allKeysIn('/etc/app'), exporter: allKeysIn('/conf') } },
  'same-name': {
    reads: { app: ['/etc/conf/app.conf 644 app.conf', '/etc/tls/password 644 password'] },
  },
  'shown-twice': {
    reads: { app: [...allKeysIn('/etc/whole'), '/etc/part/app.conf 644 default.conf'] },
  },
  'nested-mount': {
    reads: {
      nginx: [
        ...allKeysIn('/etc/nginx/conf.d'),
        '/etc/nginx/conf.d/tls/tls.crt 644 tls.crt',
        '/etc/nginx/conf.d/tls/tls.key 644 tls.key',
      ],
    },
  },
  absent: {
    reads: { app: allKeysIn('/etc/app') },
    addedByEdit: { app: ['/etc/extra/key 644 key'] },
  },
  'file-watch': { reads: { app: allKeysIn('/etc/app') } },
};

/** The lines for all keys of the ConfigMap web-config. */
function allKeysIn(folder: string, mode = '644'): readonly string[] {
  return ['default.conf', 'mime.types', 'run.sh'].map((key) => `${folder}/${key} ${mode} ${key}`);
}

before(() =>
  assert.equal(
    readFileSync('/proc/sys/fs/protected_symlinks', 'utf8').trim(),
    '1',
    'the node is one as distributions ship them',
  ),
);

const GOLDEN = shapes().filter(({ name }) => name in SHAPES);

describe('an app reads what it would read without us, before and after an edit', {
  concurrency: 2,
}, () => {
  for (const shape of GOLDEN)
    story(`${shape.name}: ${shape.why}`, async ({ namespace, cluster }) => {
      const {
        reads = {},
        addedByEdit = {},
        subPathFiles = [],
        isRestricted = false,
      } = SHAPES[shape.name] ?? {};
      const pod = runnable(shape);
      await makeNamespace(cluster, namespace, isRestricted);
      await edit(namespace, 'v1');
      await adopt(cluster, namespace, shape.policy.spec);
      const pair = await makePair(cluster, namespace, shape.name, pod);

      for (const [container, lines] of Object.entries(reads))
        await assertBothSee(cluster, pair, 'v1', container, lines, subPathFiles);
      await edit(namespace, 'v2');
      for (const [container, lines] of Object.entries(reads))
        if (!readsOnce(pod, container))
          await assertBothSee(
            cluster,
            pair,
            'v2',
            container,
            [...lines, ...(addedByEdit[container] ?? [])],
            subPathFiles,
          );
      const reloadedContainer = toldIn(shape);
      if (reloadedContainer !== null)
        await until(
          `${reloadedContainer} of ${shape.name} is told`,
          () => linesOf(pair.ours, reloadedContainer).includes('told'),
          BUSY_MS,
        );
    });
});

/** An injected pod, and an unmanaged twin whose volumes the kubelet fills. */
type Pair = { readonly ours: Pod; readonly unmanaged: Pod };

async function makePair(
  cluster: Cluster,
  namespace: string,
  name: string,
  pod: ReturnType<typeof runnable>,
): Promise<Pair> {
  const make = (body: object, query = {}) =>
    cluster.kube.create<Pod>(`/api/v1/namespaces/${namespace}/pods`, body, { query });
  const managedPod = asked(pod, name);
  await until(
    `pods of ${namespace} are injected`,
    async () => hasSidecar(await make(managedPod, { dryRun: 'All' })),
    BUSY_MS,
  );
  const pair = { ours: await make(managedPod), unmanaged: await make(twin(pod, `${name}-twin`)) };
  assert.deepEqual([hasSidecar(pair.ours), hasSidecar(pair.unmanaged)], [true, false]);
  return pair;
}

/**
 * Asserts that both pods see the expected files. Annotating the twin makes the kubelet sync it at
 * once instead of within a minute.
 */
async function assertBothSee(
  cluster: Cluster,
  { ours, unmanaged }: Pair,
  version: string,
  container: string,
  lines: readonly string[],
  subPathFiles: readonly string[],
): Promise<void> {
  const expectedLines = (subPathVersion: string) =>
    [
      ...lines.map((line) => `${line} of ${version}`),
      ...subPathFiles.map((line) => `${line} of ${subPathVersion}`),
    ].toSorted();
  const expected = {
    ours: expectedLines(version).map(withoutGroup),
    unmanaged: expectedLines('v1'),
  };
  const shown = () => ({
    ours: seenBy(ours, container)?.map(withoutGroup) ?? null,
    unmanaged: seenBy(unmanaged, container),
  });
  const areShown = () => isDeepStrictEqual(shown(), expected);
  let nextSyncAt = 0;
  const poll = async () => {
    if (areShown()) return true;
    // Changing the twin before it has started would delay it.
    if (shown().unmanaged !== null && performance.now() >= nextSyncAt) {
      nextSyncAt = performance.now() + SYNC_INTERVAL_MS;
      await cluster.kube.patch(
        pathOf(unmanaged),
        { metadata: { annotations: { look: randomUUID() } } },
        'merge',
      );
    }
    await sleep(500);
    return areShown();
  };
  await until(`both show ${version}`, poll, 120_000).catch(() => undefined);
  assert.deepEqual(shown(), expected, `${container} in ${version}`);
}

/**
 * Ignores the group bits of private files. Ours may be stricter than the kubelet's, because
 * PostgreSQL rejects its own key if the group can read it.
 */
function withoutGroup(line: string): string {
  return line.replace(/ (\d)\d0:/, ' $1-0:');
}

function pathOf({ metadata: { namespace, name } }: Pod): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`;
}

async function makeNamespace(
  cluster: Cluster,
  namespace: string,
  isRestricted: boolean,
): Promise<void> {
  await kubectl(['delete', 'namespace', namespace, '--ignore-not-found', '--timeout=120s']);
  const labels = {
    'fleetreload.dev/protect': 'manual',
    'pod-security.kubernetes.io/enforce': isRestricted ? 'restricted' : 'privileged',
  };
  await cluster.kube.create('/api/v1/namespaces', {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: namespace, labels },
  });
  await podsAreLetIn(namespace);
}

/** Applies the sources that the shapes mount. The Secret web-extra exists only after v1. */
async function edit(namespace: string, version: string): Promise<void> {
  const data = (...keys: readonly string[]) =>
    Object.fromEntries(keys.map((key) => [key, `${key} of ${version}`]));
  const configMap = (name: string, ...keys: readonly string[]) => ({
    kind: 'ConfigMap',
    metadata: { name },
    data: data(...keys),
  });
  const secret = (name: string, ...keys: readonly string[]) => ({
    kind: 'Secret',
    metadata: { name },
    stringData: data(...keys),
  });
  const items = [
    configMap('web-config', 'default.conf', 'mime.types', 'run.sh'),
    secret('web-tls', 'tls.crt', 'tls.key'),
    configMap('web', 'app.conf'),
    secret('web', 'password'),
    ...(version === 'v1' ? [] : [secret('web-extra', 'key')]),
  ].map((item) => ({ apiVersion: 'v1', ...item }));
  await kubectl(
    ['apply', '-n', namespace, '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
}

async function adopt(
  cluster: Cluster,
  namespace: string,
  spec: ReloadPolicy['spec'],
): Promise<void> {
  const policies = `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`;
  await cluster.kube.create(policies, {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web' },
    spec,
  });
  const isAdopted = async () =>
    (await cluster.kube.get<ReloadPolicy>(`${policies}/web`))?.status?.stableRevision !== undefined;
  await until(`the sources of ${namespace} are adopted`, isAdopted, BUSY_MS);
}

function hasSidecar(pod: object): boolean {
  const { spec } = pod as {
    readonly spec: { readonly initContainers?: readonly { readonly name: string }[] };
  };
  return (spec.initContainers ?? []).some(({ name }) => name === 'fleet-reload');
}

/** The last file listing that the container logged. */
function seenBy(pod: Pod, container: string): readonly string[] | null {
  const line = linesOf(pod, container).findLast((each) => each.startsWith('saw '));
  return line === undefined ? null : (JSON.parse(line.slice(4)) as string[]);
}
