/**
 * Polls the policy and the pods of one test case of the matrix (a cell: see cells.ts). Each poll
 * also sends requests to /orders, so that the gate `errors` has traffic to judge.
 */

import { get } from 'node:http';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { ask } from '../../support/starting-workload.ts';
import type { Stage } from '../../support/story.ts';
import { type Cell, isStatefulSet, replicasOf } from './cells.ts';

const ORDERS_PER_POLL = 3;

export type Seen = Awaited<ReturnType<typeof observe>>;
type Answer = Awaited<ReturnType<typeof askPod>>;
type State = { readonly running?: object; readonly terminated?: { readonly message?: string } };
type AppPod = {
  readonly metadata: { readonly uid: string; readonly deletionTimestamp?: string };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly { ready: boolean; state: State; lastState: State }[];
  };
};

/** Reads the status first, and then asks the pods: what the status claims must be true by then. */
export async function observe({ namespace, cluster: { kube } }: Stage, cell: Cell) {
  const name = isStatefulSet(cell) ? 'statefulset-web' : 'deployment-web';
  const policy = await kube.get<ReloadPolicy>(
    `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloadpolicies/${name}`,
  );
  const { status = {}, metadata } = policy ?? {};
  const pods = await askPods(async () => {
    const { items } = await kube.list<AppPod>(`/api/v1/namespaces/${namespace}/pods`);
    return items.filter((pod) => pod.metadata.deletionTimestamp === undefined);
  });
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  return {
    status,
    pods,
    replicas: replicasOf(cell),
    isReady: status.observedGeneration === metadata?.generation && ready?.status === 'True',
  };
}

/**
 * Lists the pods, and asks each one. If a Ready pod was deleted in between, the list is stale: it
 * may not show yet that the successor is Ready. The pods are then listed and asked again.
 */
async function askPods(list: () => Promise<readonly AppPod[]>): Promise<readonly Answer[]> {
  const answers = await Promise.all((await list()).map(askPod));
  const silent = answers.filter(({ isReady, serves }) => isReady && !serves);
  if (silent.length === 0) return answers;
  const remaining = new Set((await list()).map(({ metadata }) => metadata.uid));
  return silent.some(({ uid }) => remaining.has(uid)) ? answers : await askPods(list);
}

/** `config` is what the app runs, or ran when it ended. */
async function askPod({
  metadata: { uid },
  status: { podIP, containerStatuses: [app] = [] },
}: AppPod) {
  const isReady = app?.ready === true;
  const answer = app?.state.running ? await ask(`http://${podIP}:8080/`) : 'failed: not running';
  if (answer.startsWith('failed:'))
    return {
      uid,
      isReady,
      answer,
      serves: false,
      config: (app?.state.terminated ?? app?.lastState.terminated)?.message,
    };
  for (let i = 0; i < ORDERS_PER_POLL; i++) sendOrder(`http://${podIP}:8080/orders`);
  return { uid, isReady, answer, serves: isReady, config: answer };
}

export function allServe({ pods, replicas }: Seen, value: string): boolean {
  return pods.length === replicas && pods.every(({ serves, config }) => serves && config === value);
}

/** Unlike `ask`, this reuses connections: all cells together send hundreds of orders a second. */
function sendOrder(url: string): void {
  const request = get(url, { timeout: 2_000 }, (response) => response.resume());
  request.on('timeout', () => request.destroy());
  request.on('error', () => {});
}
