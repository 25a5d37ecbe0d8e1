/** The README's namespace: the label, an ordinary Helm chart, and clients that send orders. */

import assert from 'node:assert/strict';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { KubeObject } from '../../../lib/kube/client.ts';
import { isReady, type Pod } from '../../support/containers.ts';
import { HANG_TIMEOUT, kubectl, onCluster } from '../../support/kubectl.ts';
import { ask } from '../../support/starting-workload.ts';
import type { Stage } from '../../support/story.ts';
import { makeUnlabelled } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

type Service = KubeObject & { readonly spec: { readonly clusterIP: string } };

const CHART = `${import.meta.dirname}/chart`;
/**
 * 20 orders a second over five pods is 4 per pod, the rate at which
 * `make suite NAME=simulate ONLY=judge` tests the gate.
 */
const ORDER_INTERVAL_MS = 50;

/** Resolves when all four pods are protected. */
export async function createShop(stage: Stage) {
  const { namespace, cluster } = stage;
  const helm = (...args: readonly string[]) => onCluster('helm', ...args, '-n', namespace);
  await makeUnlabelled(namespace);
  await helm('install', 'web', CHART, '--wait', `--timeout=${HANG_TIMEOUT}`);
  // The gate reads the first minute of a stable pod's log, so the pods get orders from their start.
  const orders = await sendOrders(stage);

  const policies = await cluster.follow<ReloadPolicy>(
    `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies`,
  );
  const status = () => policies.get(`${namespace}/deployment-web`)?.status ?? {};
  await kubectl(['label', 'namespace', namespace, 'fleetreload.dev/protect=true']);
  await until('the Deployment has a policy', () => status().stableRevision !== undefined);
  await kubectl(['rollout', 'restart', 'deployment', '-n', namespace]);
  await kubectl([
    'rollout',
    'status',
    'deployment/web',
    '-n',
    namespace,
    `--timeout=${HANG_TIMEOUT}`,
  ]);
  const isProtected = () => {
    const { pods, phase } = status();
    return pods?.protected === 4 && pods.total === 4 && phase === 'Healthy';
  };
  await until('all pods are protected', isProtected);

  const everyPod = new Map<string, Pod>();
  const pods = await cluster.follow<Pod>(`/api/v1/namespaces/${namespace}/pods`, (pod) =>
    everyPod.set(pod.metadata.uid, pod),
  );
  const firstChecksum = checksumOf(pods.list()[0]);
  return {
    status,
    helm,
    upgrade: (value: string) => helm('upgrade', 'web', CHART, '--set', value),
    readyPods: () => pods.list().filter(isReady),
    /** All pods that were ever created with another config than the first, also deleted ones. */
    upgradedPods: () => [...everyPod.values()].filter((pod) => checksumOf(pod) !== firstChecksum),
    orders,
  };
}

/** Sends orders to the Service until the story ends. `answers` grows by each answer. */
async function sendOrders({ namespace, cluster, t }: Stage) {
  const service = await cluster.kube.get<Service>(`/api/v1/namespaces/${namespace}/services/web`);
  assert.ok(service);
  const answers: string[] = [];
  const order = async () => answers.push(await ask(`http://${service.spec.clusterIP}/orders`));
  const orders = { answers, isPaused: false };
  const timer = setInterval(() => orders.isPaused || void order(), ORDER_INTERVAL_MS);
  t.after(() => clearInterval(timer));
  return orders;
}

function checksumOf(pod: Pod | undefined): string | undefined {
  return pod?.metadata.annotations?.['checksum/config'];
}
