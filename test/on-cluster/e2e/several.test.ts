/**
 * Two apps in one pod, each with its own config and policy. All objects are applied together with
 * the policies last, as Helm does.
 */

import assert from 'node:assert/strict';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Store } from '../../../lib/kube/reflector.ts';
import { isReady, linesOf, type Pod, SOME_CPU } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { ask } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const APPS = { web: { port: 8080, user: 101 }, proxy: { port: 8081, user: 102 } } as const;
type App = keyof typeof APPS;
const NAMES: readonly App[] = ['web', 'proxy'];

type Apps = {
  readonly namespace: string;
  readonly pods: Store<Pod>;
  readonly policies: Store<ReloadPolicy>;
};

story(
  'each app reloads only for its own edits, and a bad edit of one does not affect the other',
  async ({ namespace, cluster }) => {
    await makeAnew(namespace);
    const pods = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`);
    const policies = await cluster.follow<ReloadPolicy>(
      `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
    );
    const apps = { namespace, pods, policies };
    await apply(
      apps,
      ...NAMES.map((app) => configOf(app, 'v1')),
      deployment(),
      ...NAMES.map(policyOf),
    );
    await until(
      'two pods are Ready',
      () => pods.list().length === 2 && pods.list().every(isReady),
      60_000,
    );
    for (const { metadata, status } of pods.list())
      assert.deepEqual(
        status?.initContainerStatuses?.map(({ name }) => name).toSorted(),
        ['fleet-reload-for-proxy', 'fleet-reload-for-web'],
        metadata.name,
      );
    await waitUntilServing(apps, 'web v1,proxy v1');
    for (const app of NAMES)
      await waitForStatus(
        apps,
        app,
        ({ phase, pods }) => phase === 'Healthy' && pods?.connected === 2,
      );

    await apply(apps, configOf('web', 'v2'));
    await waitUntilServing(apps, 'web v2,proxy v1');
    await apply(apps, configOf('proxy', 'v2'));
    await waitUntilServing(apps, 'web v2,proxy v2');
    for (const app of NAMES)
      await waitForStatus(apps, app, ({ phase, rollout }) => phase === 'Healthy' && rollout === 1);
    assert.deepEqual(countSignals(apps), { web: [1, 1], proxy: [1, 1] });

    await apply(apps, configOf('proxy', 'bad', 'keepalive_timeot 65;'));
    await waitForStatus(
      apps,
      'proxy',
      ({ rollout, outcome }) => rollout === 2 && outcome === 'RolledBack',
    );
    await waitUntilServing(apps, 'web v2,proxy v2');
    assert.deepEqual(countSignals(apps).web, [1, 1]);
  },
);

async function apply({ namespace }: Apps, ...items: readonly object[]): Promise<void> {
  await kubectl(
    ['apply', '-n', namespace, '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
}

async function waitUntilServing({ pods }: Apps, expected: string): Promise<void> {
  const answers = () =>
    Promise.all(
      pods.list().map(async ({ status }) => {
        const responses = await Promise.all(
          NAMES.map((app) => ask(`http://${status?.podIP}:${APPS[app].port}/`)),
        );
        return responses.join();
      }),
    );
  await until(
    `both pods serve ${expected}`,
    async () => (await answers()).every((it) => it === expected),
    60_000,
  );
}

async function waitForStatus(
  { namespace, policies }: Apps,
  app: App,
  holds: (status: NonNullable<ReloadPolicy['status']>) => boolean,
): Promise<void> {
  const status = () => policies.get(`${namespace}/${app}`)?.status ?? {};
  await until(`policy ${app} stands so`, () => holds(status()), 60_000).catch((error: unknown) => {
    throw new Error(`${String(error)}: ${JSON.stringify(status(), null, 1)}`);
  });
}

/** How often each pod's app was signalled. */
function countSignals({ pods }: Apps): Readonly<Record<App, readonly number[]>> {
  const signals = (app: App) =>
    pods
      .list()
      .map(
        (pod) =>
          linesOf(pod, app).filter((line) => line.includes('signal 1 (SIGHUP) received')).length,
      );
  return { web: signals('web'), proxy: signals('proxy') };
}

function configOf(app: App, version: string, more = ''): object {
  const conf = `server { listen ${APPS[app].port}; ${more} location / { return 200 "${app} ${version}"; } }`;
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${app}-config` },
    data: { 'default.conf': conf },
  };
}

function policyOf(app: App): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: app },
    spec: {
      sources: [{ configMap: { name: `${app}-config` } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: {
        signal: { signal: 'SIGHUP', container: app, process: 'nginx' },
        verify: { workers: 'Renewed' },
        timeout: '5s',
      },
      waves: [
        { upTo: 1, bake: '1s' },
        { upTo: '100%', bake: '1s' },
      ],
    },
  };
}

function deployment(): object {
  const containers = NAMES.map((app) => ({
    name: app,
    image: 'localhost/nginx:1',
    securityContext: {
      runAsUser: APPS[app].user,
      runAsGroup: APPS[app].user,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
    },
    resources: SOME_CPU,
    readinessProbe: { tcpSocket: { port: APPS[app].port }, periodSeconds: 1 },
    volumeMounts: [
      { name: app, mountPath: '/etc/nginx/conf.d' },
      { name: `${app}-tmp`, mountPath: '/tmp' },
    ],
  }));
  const volumes = NAMES.flatMap((app) => [
    { name: app, configMap: { name: `${app}-config` } },
    { name: `${app}-tmp`, emptyDir: {} },
  ]);
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: {
      replicas: 2,
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: {
          terminationGracePeriodSeconds: 1,
          securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
          containers,
          volumes,
        },
      },
    },
  };
}
