/**
 * Runs the twelve most diverse pods of real charts. A policy that asks for restarts, and names no
 * sources, must deliver an edit of every source that they read.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import {
  allContainers,
  type Container,
  type PodManifest as PodTemplate,
  type Referring,
  referencesIn,
  type Volume,
} from '../../../lib/workloads/pod-spec.ts';
import type { Shape } from '../../node-only/coverage/coverage.ts';
import { mostDifferent } from '../../node-only/coverage/most-different.ts';
import { linesOf, type Pod } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';
import { story } from '../../support/story.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const all = JSON.parse(
  readFileSync('test/node-only/coverage/pods.json', 'utf8'),
) as readonly Shape[];
const SHAPES = mostDifferent(
  all.filter(({ kind }) => kind !== 'Job' && kind !== 'CronJob'),
  12,
);
/** Other stories keep the node busy. */
const BUSY_MS = 180_000;
const REPLICAS = 2;
/** Many charts need to run as root. */
const MAY_BE_ROOT = ['--overwrite', 'pod-security.kubernetes.io/enforce=privileged'];

describe('pods of real charts start on each edit', { concurrency: 2 }, () => {
  for (const shape of SHAPES)
    story(
      `${shape.id}, a ${shape.kind} that reads ${referencesIn(shape.pod.spec as Referring).join(', ')}`,
      async ({ namespace, cluster }) => {
        const template = runnable(shape.pod);
        const apps = template.spec.containers.map(({ name }) => name);
        const expectedLines = (version: string) =>
          template.spec.containers.map((container) =>
            readBy(container, template).map((source) => `${source}@${version}`),
          );
        assert.notDeepEqual(expectedLines('v1').flat(), []);
        await makeAnew(namespace);
        await kubectl(['label', 'namespace', namespace, ...MAY_BE_ROOT]);
        await podsAreLetIn(namespace);
        const pods = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`);
        const policies = await cluster.follow<ReloadPolicy>(
          `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
        );
        const loggedLines = () =>
          pods
            .list()
            .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
            .map((pod) => apps.map((app) => linesOf(pod, app)));
        const assertAllRead = async (version: string) => {
          const expected = Array(shape.kind === 'DaemonSet' ? 1 : REPLICAS).fill(
            expectedLines(version),
          );
          await until(
            `all pods read ${version}`,
            () => isDeepStrictEqual(loggedLines(), expected),
            BUSY_MS,
          ).catch(() => undefined);
          assert.deepEqual(loggedLines(), expected);
        };

        await apply(
          namespace,
          ...sourcesOf(shape.pod, 'v1'),
          POLICY,
          workloadOf(shape.kind, template),
        );
        await assertAllRead('v1');
        const isAdopted = () => policies.get(`${namespace}/web`)?.status?.phase === 'Healthy';
        await until('its config is adopted', isAdopted, BUSY_MS);
        await apply(namespace, ...sourcesOf(shape.pod, 'v2'));
        await assertAllRead('v2');
      },
    );
});

type RunnablePod = PodTemplate & {
  readonly spec: { readonly terminationGracePeriodSeconds: number };
};

const POLICY = {
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata: { name: 'web' },
  spec: {
    targets: { selector: { matchLabels: { app: 'web' } } },
    handle: { restart: {} },
    waves: [
      { upTo: 1, bake: '1s' },
      { upTo: '100%', bake: '0s' },
    ],
  },
};

async function apply(namespace: string, ...items: readonly object[]): Promise<void> {
  await kubectl(
    ['apply', '-n', namespace, '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
}

/**
 * The chart's pod with its programs replaced. Each container prints its variables and files, and
 * keeps running.
 */
function runnable({ spec }: PodTemplate): RunnablePod {
  const volumes = [...(spec.volumes ?? []), ...claimedIn(spec)];
  const withReaderScript = (container: Container, exitsAfterReading: boolean) => {
    const { ports: _, resources: __, ...kept } = container;
    const paths = (kept.volumeMounts ?? []).map(({ mountPath }) => mountPath).join(' ');
    const files = paths === '' ? '' : `find -L ${paths} -type f -exec cat {} +;`;
    const script = `{ env; ${files} } | grep -ohE '(ConfigMap|Secret)/[a-z0-9.-]+@v[0-9]+' | sort -u; ${exitsAfterReading ? 'true' : 'exec sleep 100000'}`;
    return { ...kept, image: 'localhost/busybox:1', command: ['sh', '-c', script] };
  };
  return {
    metadata: { labels: { app: 'web' } },
    spec: {
      ...spec,
      terminationGracePeriodSeconds: 1,
      // runAsNonRoot needs a numeric user, which the charts' real images provide.
      securityContext: { runAsUser: 65532, ...spec.securityContext },
      ...(spec.initContainers && {
        initContainers: spec.initContainers.map((it) =>
          withReaderScript(it, it.restartPolicy !== 'Always'),
        ),
      }),
      containers: spec.containers.map((it) => withReaderScript(it, false)),
      volumes,
    },
  };
}

/** Volumes for a StatefulSet's claims, which its pod template mounts but does not define. */
function claimedIn(spec: PodTemplate['spec']): readonly Volume[] {
  const mounted = allContainers({ spec }).flatMap(({ volumeMounts = [] }) =>
    volumeMounts.map(({ name }) => name),
  );
  const missing = new Set(mounted).difference(
    new Set((spec.volumes ?? []).map(({ name }) => name)),
  );
  return [...missing].map((name) => ({ name, emptyDir: {} }));
}

function workloadOf(kind: string, template: PodTemplate): object {
  const spec = {
    selector: { matchLabels: { app: 'web' } },
    template,
    ...(kind !== 'DaemonSet' && { replicas: REPLICAS }),
    ...(kind === 'StatefulSet' && { serviceName: 'web' }),
  };
  return { apiVersion: 'apps/v1', kind, metadata: { name: 'web' }, spec };
}

/** The sources that the container reads, such as `ConfigMap/config-1`, in order. */
function readBy(container: Container, { spec }: PodTemplate): readonly string[] {
  const mounted = new Set(container.volumeMounts?.map(({ name }) => name));
  return referencesIn({
    containers: [container],
    volumes: spec.volumes?.filter(({ name }) => mounted.has(name)),
  } as Referring);
}

/**
 * Builds each ConfigMap and Secret that the pod refers to, with every key that the pod names. Each
 * value names its source and version, such as `ConfigMap/config-1@v2`.
 */
function sourcesOf(pod: PodTemplate, version: string): readonly object[] {
  const keys = new Set(
    [...JSON.stringify(pod).matchAll(/"(?:key|subPath)":"([^"/]+)/g)]
      .map(([, key = '']) => key)
      .concat('ANY'),
  );
  return referencesIn(pod.spec as Referring).map((source) => {
    const [kind, name] = source.split('/');
    const data = Object.fromEntries([...keys].map((key) => [key, `${source}@${version}\n`]));
    return {
      apiVersion: 'v1',
      kind,
      metadata: { name },
      ...(kind === 'Secret' ? { stringData: data } : { data }),
    };
  });
}
