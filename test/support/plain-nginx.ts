/** An nginx Deployment that knows nothing of Fleet Reload, for stories in which the pods come first. */

import assert from 'node:assert/strict';
import { isReady, type Pod, SOME_CPU } from './containers.ts';
import { plugin } from './plugin.ts';
import { configOf, createShop, POD_SECURITY, workloadOf } from './shop.ts';
import { ask } from './starting-fleet.ts';
import type { Stage } from './story.ts';
import { HANG_MS } from './until.ts';

export const REPLICAS = 3;

/** `/orders` answers the version. `healthz` and `orders` are the HTTP statuses of these paths. */
function nginxConfig(version: string, { healthz = 200, orders = 200 } = {}) {
  const server = `server {
    listen 8080;
    access_log off;
    location = /healthz { return ${healthz}; }
    location = /orders { return ${orders} "${version}"; }
  }`;
  return { ...configOf('web-config', version), data: { 'default.conf': server } };
}

function nginxDeployment(annotations: object, env: readonly object[]) {
  const nginx = {
    name: 'nginx',
    image: 'localhost/nginx:1',
    env,
    resources: SOME_CPU,
    readinessProbe: {
      httpGet: { path: '/healthz', port: 8080 },
      periodSeconds: 1,
      timeoutSeconds: 60,
    },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'config', mountPath: '/etc/nginx/conf.d' },
      { name: 'tmp', mountPath: '/tmp' },
    ],
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    securityContext: { ...POD_SECURITY, runAsUser: 101 },
    containers: [nginx],
    volumes: [
      { name: 'config', configMap: { name: 'web-config' } },
      { name: 'tmp', emptyDir: {} },
    ],
  };
  const template = { metadata: { labels: { app: 'shop' } }, spec };
  return workloadOf('web', { replicas: REPLICAS, annotations, more: { template } });
}

/** Resolves when all pods serve `v1`, in a namespace without our label. */
export async function createPlainNginx(
  stage: Stage,
  { annotations = {}, env = [] as object[] } = {},
) {
  const { namespace, cluster } = stage;
  const shop = await createShop(stage);
  await shop.apply(nginxConfig('v1'), nginxDeployment(annotations, env));
  await shop.isWhole(REPLICAS);
  const versionOf = ({ status }: Pod) => ask(`http://${status?.podIP}:8080/orders`);
  return {
    ...shop,
    edit: (...config: Parameters<typeof nginxConfig>) => shop.apply(nginxConfig(...config)),
    allServe: (version: string) =>
      shop.wait(`all pods serve ${version}`, async () => {
        const versions = await Promise.all(shop.pods().map(versionOf));
        return versions.length === REPLICAS && versions.every((it) => it === version);
      }),
    /** Runs a `kubectl reload …` command, and asserts that no Ready pod is missing meanwhile. */
    withoutOutage: async (command: string) => {
      const ready = new Map(shop.pods().map((pod) => [pod.metadata.uid, isReady(pod)]));
      let fewest = REPLICAS;
      let isRunning = true;
      await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`, (pod) => {
        ready.set(pod.metadata.uid, isReady(pod));
        if (isRunning) fewest = Math.min(fewest, [...ready.values()].filter(Boolean).length);
      });
      const ended = await plugin(command.split(' ').slice(2), { maxMs: HANG_MS });
      isRunning = false;
      assert.equal(fewest, REPLICAS, 'each old pod serves until its successor is Ready');
      return ended;
    },
  };
}

export function hasSidecar({ status }: Pod): boolean {
  return status?.initContainerStatuses?.some(({ name }) => name === 'fleet-reload') ?? false;
}
