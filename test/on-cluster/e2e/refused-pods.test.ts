/**
 * The ServiceAccount may mount the app's Secret but not our copy, so the API server refuses each
 * pinned pod.
 */

import assert from 'node:assert/strict';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { isReady, type Pod } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { story } from '../../support/story.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const manifests = (kind: string) => `
apiVersion: v1
kind: ServiceAccount
metadata: { name: strict, annotations: { kubernetes.io/enforce-mountable-secrets: "true" } }
secrets: [{ name: web }]
---
apiVersion: apps/v1
kind: ${kind}
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      serviceAccountName: strict
      terminationGracePeriodSeconds: 1
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: app
          image: localhost/node:24
          command: [node, -e, "setInterval(() => {}, 1000)"]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes: [{ name: config, secret: { secretName: web } }]
`;
const POLICY = `
apiVersion: v1
kind: Secret
metadata: { name: web }
stringData: { text: one }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web }
spec: { sources: [{ secret: { name: web } }], targets: { selector: { matchLabels: { app: web } } }, handle: { restart: {} } }
`;

for (const kind of ['Deployment', 'StatefulSet'])
  story(
    `a ${kind} whose pods are refused with a pin gets them without one, and the policy says why`,
    async ({ namespace, cluster }) => {
      await makeAnew(namespace);
      const pods = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`);
      const policies = await cluster.follow<ReloadPolicy>(
        `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
      );
      const status = () => policies.get(`${namespace}/web`)?.status;
      await kubectl(['apply', '-n', namespace, '-f', '-'], POLICY);
      await until(
        'the policy has a stable revision',
        () => status()?.stableRevision !== undefined,
        60_000,
      );
      await kubectl(['apply', '-n', namespace, '-f', '-'], manifests(kind));
      await until('two pods are Ready', () => pods.list().filter(isReady).length === 2, 240_000);
      const ready = () => status()?.conditions?.find(({ type }) => type === 'Ready');
      await until(
        'the policy says so',
        () => ready()?.reason === 'Unmanaged' && status()?.reasons?.[0]?.reason === 'Unmanaged',
        60_000,
      );
      assert.match(
        ready()?.message ?? '',
        /with the pin the pod was refused: volume with secret\.secretName/,
      );
    },
  );
