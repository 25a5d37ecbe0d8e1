/**
 * An nginx workload that knows nothing of Fleet Reload, for stories in which the pods come first.
 */

import assert from 'node:assert/strict';
import { isReady, type Pod, SOME_CPU } from './containers.ts';
import { plugin } from './plugin.ts';
import { configOf, createShop, POD_SECURITY, workloadOf } from './shop.ts';
import { ask } from './starting-workload.ts';
import type { Stage } from './story.ts';
import { HANG_MS, PROBE_TIMEOUT_SECONDS } from './until.ts';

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

/** `container` has more fields for nginx, and `more` for the workload's spec. */
export type Shape = {
  readonly kind?: string;
  readonly annotations?: object;
  readonly container?: object;
  /** Replaces the pod's securityContext. */
  readonly securityContext?: object;
  readonly more?: object;
};

function nginxWorkload({
  kind = 'Deployment',
  annotations = {},
  container,
  securityContext,
  more,
}: Shape) {
  const nginx = {
    name: 'nginx',
    image: 'localhost/nginx:1',
    resources: SOME_CPU,
    readinessProbe: {
      httpGet: { path: '/healthz', port: 8080 },
      periodSeconds: 1,
      timeoutSeconds: PROBE_TIMEOUT_SECONDS,
    },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'config', mountPath: '/etc/nginx/conf.d' },
      { name: 'tmp', mountPath: '/tmp' },
    ],
  };
  const spec = {
    terminationGracePeriodSeconds: 1,
    securityContext: securityContext ?? { ...POD_SECURITY, runAsUser: 101 },
    containers: [{ ...nginx, ...container }],
    volumes: [
      { name: 'config', configMap: { name: 'web-config' } },
      { name: 'tmp', emptyDir: {} },
    ],
  };
  const template = { metadata: { labels: { app: 'shop' } }, spec };
  return workloadOf('web', { kind, replicas: REPLICAS, annotations, more: { template, ...more } });
}

/** Resolves when all pods serve `v1`, in a namespace without our label. */
export async function createPlainNginx(stage: Stage, shape: Shape = {}) {
  const { namespace, cluster } = stage;
  const shop = await createShop(stage);
  await shop.apply(nginxConfig('v1'), nginxWorkload(shape));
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
    /** Runs a `kubectl reload …` command, and asserts how few pods were Ready meanwhile. */
    runCommand: async (command: string, fewestReady = REPLICAS) => {
      const ready = new Map(shop.pods().map((pod) => [pod.metadata.uid, isReady(pod)]));
      let fewest = REPLICAS;
      let isRunning = true;
      await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`, (pod) => {
        ready.set(pod.metadata.uid, isReady(pod));
        if (isRunning) fewest = Math.min(fewest, [...ready.values()].filter(Boolean).length);
      });
      const ended = await plugin(command.split(' ').slice(2), { maxMs: 2 * HANG_MS });
      isRunning = false;
      assert.equal(fewest, fewestReady, 'the fewest Ready pods');
      return ended;
    },
  };
}

export function hasSidecar({ status }: Pod): boolean {
  return status?.initContainerStatuses?.some(({ name }) => name === 'fleet-reload') ?? false;
}
