/** Manifests for the soak tests. The workloads run ./app.ts. */

import { readFileSync } from 'node:fs';
import { kubectl } from '../../support/kubectl.ts';

type App = {
  readonly name: string;
  readonly kind?: 'Deployment' | 'StatefulSet';
  readonly replicas: number;
  /** The ConfigMap that it reads. */
  readonly config?: string;
  /** A URL without which it is not Ready. */
  readonly database?: string;
};

/** Builds a ConfigMap. The default is the one that all apps read. */
export const editOf = (text: string, name = 'shared') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { text },
});

export async function apply(namespace: string, ...items: readonly object[]): Promise<void> {
  await kubectl(
    ['apply', '-n', namespace, '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
}

/** A policy that restarts one pod first, and then all others. */
export function policyOf(name: string): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name },
    spec: {
      sources: [{ configMap: { name: 'shared' } }],
      targets: { selector: { matchLabels: { app: name } } },
      handle: { restart: {} },
      waves: [
        { upTo: 1, bake: '5s' },
        { upTo: '100%', bake: '5s' },
      ],
    },
  };
}

export function workloadOf({
  name,
  kind = 'Deployment',
  replicas,
  config = 'shared',
  database,
}: App): object {
  const labels = { app: name };
  const script = readFileSync(`${import.meta.dirname}/app.ts`, 'utf8');
  const container = {
    name: 'app',
    image: 'localhost/node:24',
    command: ['node', '--input-type=module-typescript', '-e', script],
    ...(database !== undefined && { env: [{ name: 'DATABASE', value: database }] }),
    readinessProbe: {
      httpGet: { path: '/', port: 8080 },
      periodSeconds: 2,
      timeoutSeconds: 2,
      failureThreshold: 2,
    },
    volumeMounts: [{ name: 'config', mountPath: '/config' }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const spec = {
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 3,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65532,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container],
    volumes: [{ name: 'config', configMap: { name: config } }],
  };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels }, spec },
      ...(kind === 'StatefulSet' && { serviceName: name }),
    },
  };
}
