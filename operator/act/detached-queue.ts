/**
 * Makes sure that no detached pod is left behind. A detached pod is one that restart.ts took out of
 * its ReplicaSet, so that it keeps serving until its successor is Ready. No ReplicaSet will delete
 * such a pod, so the leader tracks it in this queue, independently of any policy.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason, hasReasonOfKind, isLeaving, replacingPolicy } from '../../lib/inject/claim.ts';
import { findByName, type Kube, PODS, pathIn, pathOf } from '../../lib/kube/client.ts';
import { createQueue, SLOW_TURNS, type Time } from '../../lib/kube/queue.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import { DETACHED_PREFIX, TEMPLATE_HASH } from '../../lib/workloads/pod-marks.ts';
import { isAvailable, type Pod } from '../../lib/workloads/pods.ts';
import { selects } from '../../lib/workloads/selector.ts';
import { isAlive, isTargetPod } from '../observe/pods/selected-pods.ts';
import { templateOfPod } from '../observe/workloads/observe-workloads.ts';
import { fateOfDetached } from '../plan/move/index.ts';
import type { ActContext } from './act-context.ts';
import { asController, deletePod, returnToReplicaSet, tryTo } from './restart.ts';

/**
 * Makes the Deployment itself the pod's controller. A pod without a controller would block
 * `kubectl drain`, and keep a cluster autoscaler from removing its node.
 */
export async function adopt(
  { namespace, name, uid, owner, templateHash, hasOtherOwners }: Pod,
  ownerUid: string,
  kube: Kube,
): Promise<void> {
  const path = '/metadata/ownerReferences';
  // Without owners, there is no list to append to.
  const createList = [
    { op: 'test', path, value: null },
    { op: 'add', path, value: [] },
  ];
  const patch = [
    { op: 'test', path: '/metadata/uid', value: uid },
    // The pod may have been given back to its ReplicaSet in the meantime.
    {
      op: 'test',
      path: `/metadata/labels/${TEMPLATE_HASH}`,
      value: `${DETACHED_PREFIX}${templateHash}`,
    },
    ...(hasOtherOwners ? [] : createList),
    { op: 'add', path: `${path}/-`, value: asController(owner, ownerUid) },
  ];
  await kube.patch(pathOf(PODS, { namespace, name }), patch, 'json');
}

const POLL_MS = 10_000;
/** A policy whose reconciles have failed for this long loses its detached pods to this queue. */
export const TAKE_OVER_MS = 30_000;

/**
 * Gives each detached pod a controller, and polls the pod until it is gone. Normally the reconcile
 * of its policy deletes or reattaches the pod. This queue does that instead if the policy was
 * deleted, has changed its handle or selector, conflicts with an older policy, or cannot reconcile.
 */
export function createDetached(context: ActContext, time?: Time) {
  const { pods, log, lead } = context;
  const queue = createQueue({
    workers: 1,
    slowTurns: SLOW_TURNS,
    time,
    work: async (key) => {
      const pod = pods.get(key);
      if (pod === undefined || !isActiveDetached(pod) || !lead.isLeading()) return;
      await settleDetached(pod, context);
      queue.addAfter(key, POLL_MS);
    },
    onError: (pod, error, retryMs) =>
      log.warn(
        { pod, message: String(error), retryInMs: Math.round(retryMs) },
        'a pod without its ReplicaSet could not be deleted yet',
      ),
  });
  /** Queues a pod by its `namespace/name`. */
  const touch = (key: string) =>
    queue.addAfter(key, adopterUid(pods.get(key), context) === undefined ? POLL_MS : 0);
  for (const pod of pods.list()) if (isActiveDetached(pod)) touch(`${pod.namespace}/${pod.name}`);
  return { touch, stop: queue.stop };
}

/**
 * Gives the pod a controller if it has none. Otherwise deletes or reattaches it, unless a policy
 * will do that.
 */
async function settleDetached(pod: Pod, context: ActContext): Promise<void> {
  const policy = replacingPolicy(pod, policiesIn(context.policies.list(pod.namespace)));
  const attempt = (what: string, run: () => Promise<void>) =>
    tryTo(what, pod, policy, run, context);
  const ownerUid = adopterUid(pod, context);
  if (ownerUid !== undefined) {
    const adopted = await attempt('adopt', () => adopt(pod, ownerUid, context.kube));
    if (adopted.kind === 'done') return;
  }
  if (isReplacedByPolicy(pod, context)) return;
  const action = await nextAction(pod, context);
  if (action === 'wait') return;
  if (action === 'delete') {
    const deleted = await attempt(action, () => deletePod(pod, context.kube));
    // If only our deletes are refused, the ReplicaSet can still delete its surplus pod.
    if (deleted.kind !== 'refused' || !hasReplicaSet(pod, context)) return;
  }
  await attempt('give back', () => returnToReplicaSet(pod, context));
}

function hasReplicaSet(pod: Pod, { templatesOf }: ActContext): boolean {
  return templatesOf(pod.namespace).some(({ name }) => name === templateOfPod(pod));
}

/** The uid of the Deployment that is yet to become the pod's controller. */
function adopterUid(pod: Pod | undefined, { workloadOf }: ActContext): string | undefined {
  if (!pod?.isOrphan || pod.owner === null) return undefined;
  return workloadOf(pod.namespace, pod.owner)?.uid;
}

function isActiveDetached(pod: Pod): boolean {
  return pod.isDetached === true && isAlive(pod);
}

/** Whether a policy's reconcile will delete or reattach this detached pod. */
function isReplacedByPolicy(pod: Pod, context: ActContext): boolean {
  if (pod.owner === null || context.isOff(pod.namespace)) return false;
  // No rollout needs a pod at zero replicas, so the pod does not wait for one.
  if (context.workloadOf(pod.namespace, pod.owner)?.wanted === 0) return false;
  const entries = context.policies.list(pod.namespace);
  const readable = policiesIn(
    entries.filter((it) => it.kind === 'policy' && it.stateFault === undefined),
  );
  const canReconcile = (policy: ReloadPolicy) =>
    readable.includes(policy) && !keepsFailing(policy, context);
  const all = policiesIn(entries);
  const isRestarting = (policy: ReloadPolicy) =>
    isLeaving(policy) || hasReasonOfKind(policy, 'restart');
  const restarting = all.filter((it) => isRestarting(it) && selects(it.spec.targets, pod));
  if (restarting.some(canReconcile)) return true;
  const policy = replacingPolicy(pod, all);
  return policy !== null && canReconcile(policy) && !hasReason(policy, 'PolicyConflict');
}

function keepsFailing({ metadata }: ReloadPolicy, { cache, now }: ActContext): boolean {
  return now() >= (cache.failingSince.get(metadata.uid) ?? Infinity) + TAKE_OVER_MS;
}

/**
 * Asks the planner what to do with a detached pod that no policy handles. If its Deployment is
 * gone, the pod is deleted.
 */
async function nextAction(
  { namespace, owner, templateHash }: Pod,
  { kube, pods, workloadOf, now }: ActContext,
) {
  // The pod was restored from a backup. Its ReplicaSet knows it by its label.
  if (owner === null) return 'give back';
  const workload = workloadOf(namespace, owner);
  if (workload === undefined) {
    // The cache also lacks the Deployment if we may not list Deployments, so ask the API server.
    // Without that permission this request throws, and the pod stays.
    const deployments = pathIn({ apiVersion: 'apps/v1', plural: 'deployments' }, namespace);
    return (await findByName(kube, deployments, owner.name)) === undefined ? 'delete' : 'wait';
  }
  const attachedPods = pods
    .list(namespace)
    .filter((pod) => pod.owner?.key === owner.key && isTargetPod(pod));
  const attached = attachedPods.map((pod) => ({
    isReady: isAvailable(pod, workload.minReadyMs, now()),
    hasSameTemplate: pod.templateHash === templateHash,
  }));
  return fateOfDetached(workload.wanted, attached);
}
