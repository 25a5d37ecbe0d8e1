import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { type Cell, isStatefulSet, replicasOf } from './cells.ts';

const APP = stripTypeScriptTypes(readFileSync(`${import.meta.dirname}/app.ts`, 'utf8'));

/**
 * The ConfigMap and the workload that a pipeline applies for a cell. `value` is the app's config:
 * `old` at first, and then the cell's change. Each workload has Kubernetes' default strategy.
 */
export function manifestsOf(cell: Cell, value: string) {
  const { way, workload } = cell;
  const hash = value === 'old' ? '7c8d9bk4t2' : 'g5h6f2m9t8';
  const name = way === 'kustomize' ? `web-config-${hash}` : 'web-config';
  const selector = { matchLabels: { app: 'web' } };
  const annotations = {
    'prometheus.io/scrape': 'true',
    'prometheus.io/port': '8080',
    ...(way === 'checksum' && { checksum: hash }),
  };
  const container = {
    name: 'web',
    image: 'localhost/node:24',
    command: ['node', '--input-type=module', '-e', APP],
    env: [
      { name: 'VERSION', value: way === 'release' && value !== 'old' ? '2.0' : '1.0' },
      ...(way === 'env' ? [{ name: 'VALUE', value }] : []),
    ],
    resources: { requests: { cpu: '10m' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 2, timeoutSeconds: 3 },
    volumeMounts: [{ name: 'config', mountPath: '/config' }],
  };
  const pod = {
    terminationGracePeriodSeconds: 1,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65532,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container],
    volumes: [{ name: 'config', configMap: { name } }],
  };
  return {
    config: {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data: { value: way === 'env' ? 'old' : value },
    },

    workload: {
      apiVersion: 'apps/v1',
      kind: isStatefulSet(cell) ? 'StatefulSet' : 'Deployment',
      metadata: {
        name: 'web',
        annotations: {
          ...(workload === 'hot' && { 'fleetreload.dev/delivery': 'Watch' }),
          ...(workload === 'auto' && { 'fleetreload.dev/delivery': 'Auto' }),
          ...(workload === 'statefulset' &&
            way === 'edit' && { 'fleetreload.dev/delivery': 'Restart' }),
          // The gate `errors` needs a second pod to compare with.
          ...(workload === 'single' &&
            cell.change === 'errors' && { 'fleetreload.dev/can-run-twice': 'true' }),
        },
      },
      spec: {
        replicas: replicasOf(cell),
        selector,
        template: { metadata: { labels: selector.matchLabels, annotations }, spec: pod },
      },
    },
  };
}
