import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { connect, policiesAt } from '../../../lib/kube/client.ts';
import { createCluster } from '../../support/cluster.ts';
import type { Pod } from '../../support/containers.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { installOperator, USUAL_LEASE } from '../../support/operator.ts';
import { createTestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

/**
 * Another namespace with one policy and one real pod. Its edits must reach the pod during an
 * attack.
 */
export type Neighbour = {
  /** Edits the source. Resolves with the ms until the pod served the edit. */
  readonly edit: () => Promise<number>;
  /**
   * Measures the API server alone, in ms. Makes three writes to a ConfigMap that no policy uses,
   * because an edit also needs three writes to reach a pod.
   */
  readonly writeWithoutUs: () => Promise<number>;
  readonly close: () => Promise<void>;
};

const NAMESPACE = 'neighbour';
const KIND = nodeKind({
  replicas: 1,
  waves: '[{ upTo: 100%, bake: 0s }]',
  maxUnavailable: 1,
  reloadMs: 0,
  source: 'ConfigMap',
  // With a probe, each edit would bake for 8 s, and most edits would come after a short attack.
  isProbed: false,
});

/** The neighbour in the cluster whose kubeconfig is named by that variable. */
export async function findNeighbour(variable: string): Promise<Neighbour> {
  const kubeconfig = process.env[variable];
  assert.ok(kubeconfig, `${variable} is not set: run attacks by make suite NAME=attack`);
  const kube = await connect({ version: 'e2e', kubeconfig });
  const at = `/api/v1/namespaces/${NAMESPACE}`;
  const [pod] = (await kube.list<Pod>(`${at}/pods`)).items;
  const edit = async () => {
    const version = randomUUID();
    const startedAt = performance.now();
    await kube.patch(`${at}/configmaps/web-config`, KIND.source(appConfig(version), {}), 'merge');
    await until(
      "the neighbour's pod serves its edit",
      async () => (await KIND.serves(pod?.status?.podIP ?? '')) === version,
      60_000,
    );
    const tookMs = performance.now() - startedAt;
    // An edit that arrives during the previous rollout waits five seconds, even without an attack.
    const policy = () => kube.get<ReloadPolicy>(policiesAt(NAMESPACE, 'web'));
    await until(
      "the neighbour's rollout has ended",
      async () => (await policy())?.status?.phase === 'Healthy',
      60_000,
    );
    return tookMs;
  };
  const writeWithoutUs = async () => {
    const startedAt = performance.now();
    for (let write = 0; write < 3; write++)
      await kube.patch(`${at}/configmaps/plain`, { data: { a: randomUUID() } }, 'merge');
    return performance.now() - startedAt;
  };
  await kube.patch(
    `${at}/configmaps/plain`,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'plain' } },
    'apply',
  );
  return { edit, writeWithoutUs, close: () => kube.close() };
}

// As a program: installs the operator and the neighbour, once for all attacks.
if (import.meta.main) {
  const cluster = await createCluster();
  const operator = await installOperator(cluster, USUAL_LEASE);
  const testApp = await createTestApp(NAMESPACE, KIND, cluster, operator);
  await testApp.serves('v1');
  await cluster.close();
}
