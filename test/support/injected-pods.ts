/** Helpers for tests in which the webhook injects the sidecar. */

import type { Pod } from './containers.ts';
import { kubectl } from './kubectl.ts';
import { nginxKind } from './nginx-kind.ts';
import { plainKind } from './plain-kind.ts';
import type { Kind, TestApp } from './test-app.ts';

export const CONFIGURATION = 'mutatingwebhookconfigurations.admissionregistration.k8s.io';

/** The secret paths of the webhook's entries. The first is for new pods. */
export async function readWebhookPaths(): Promise<readonly string[]> {
  const paths = 'jsonpath={.webhooks[*].clientConfig.service.path}';
  return (await kubectl(['get', CONFIGURATION, 'fleet-reload', '-o', paths])).split(' ');
}

/** nginx pods that get their sidecar from the webhook. */
export function injectedKind(replicas: number): Kind {
  const waves = [
    { upTo: 1, bake: '2s' },
    { upTo: '100%', bake: '0s' },
  ];
  return plainKind(nginxKind({ replicas, waves, maxUnavailable: 2 }));
}

/** Creates a pod in a dry run, and returns whether it got the sidecar. */
export async function isInjected(testApp: TestApp): Promise<boolean> {
  const made = await testApp.cluster.kube.create<Pod>(
    `/api/v1/namespaces/${testApp.namespace}/pods`,
    JSON.parse(aPod('tried')),
    {
      query: { dryRun: 'All' },
    },
  );
  return hasSidecar(made);
}

export function hasSidecar(pod: object): boolean {
  const { spec } = pod as {
    readonly spec: { readonly initContainers?: readonly { readonly name: string }[] };
  };
  return (spec.initContainers ?? []).some(({ name }) => name === 'fleet-reload');
}

/** The message of the policy's Protected condition. */
export function messageOf(testApp: TestApp): string {
  return testApp.status().conditions?.find(({ type }) => type === 'Protected')?.message ?? '';
}

/**
 * The JSON manifest of a standalone nginx pod that the policy selects. `mount` adds fields to its
 * config mount.
 */
export function aPod(name: string, mount: object = {}): string {
  const locked = {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
  };
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { app: 'web' } },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 101,
        runAsGroup: 101,
        fsGroup: 101,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          name: 'nginx',
          image: 'localhost/nginx:1',
          securityContext: locked,
          volumeMounts: [
            { name: 'web-config', mountPath: '/etc/nginx/conf.d', ...mount },
            { name: 'tmp', mountPath: '/tmp' },
          ],
        },
      ],
      volumes: [
        { name: 'web-config', configMap: { name: 'web-config' } },
        { name: 'tmp', emptyDir: {} },
      ],
    },
  });
}
