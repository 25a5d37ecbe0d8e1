/**
 * Keeps a workload's own controller from rolling a new template out beyond the open wave.
 * - A Deployment's controller resizes ReplicaSets. The webhook keeps each size within the set's
 *   bound, and bounds a new set at 0. A bound is a label on the ReplicaSet: a maximum size for the
 *   roles `candidate` and `refused`, and a minimum for `stable` and `rest` (between rollouts).
 * - A StatefulSet's or DaemonSet's controller deletes pods. The webhook refuses the delete of a
 *   Ready pod if the operator's leader says so.
 *
 * Only the leader can advance a rollout. So while it is down, or fails to reconcile a policy,
 * the policy's stored fences decide, and only fence-without-leader.ts fences anything new. A review
 * never causes a write: end-bounds.ts removes the bounds whose fence has ended.
 */

import { z } from 'zod';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { boundingPolicy, hasReason, identify, keepsLiveOut } from '../../lib/inject/claim.ts';
import { findTrueCondition, type Kube } from '../../lib/kube/client.ts';
import type { Bound } from '../../lib/model/situation.ts';
import {
  fencesTemplate,
  findFence,
  hasExpired,
  mayBeRestored,
} from '../../lib/policy/stored-fences.ts';
import { parseJson } from '../../lib/text/json.ts';
import { controllerUid, REFUSED_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import type { RawPod } from '../../lib/workloads/pods.ts';
import {
  BOUND_LABEL,
  boundedSize,
  formatBound,
  isFloor,
} from '../../lib/workloads/replica-sets.ts';
import {
  type RawTemplate,
  stripTemplate,
  type Template,
  templateOf,
} from '../../lib/workloads/templates.ts';
import { ownsPodsDirectly, type WorkloadId } from '../../lib/workloads/workload-id.ts';
import { buildResponse, patchOf, type ReviewReply } from './admission-review.ts';
import { FENCE_ADVICE, findWaitingSet, isSettled, wouldBeFenced } from './fence-without-leader.ts';
import type { IsFixed } from './fixed-edits.ts';
import {
  blocksScaleUp,
  isAtZero,
  type OwnedPod,
  readOwner,
  readReplacingOwner,
  readSets,
} from './read-owner.ts';
import { type AskFailing, type AskFence, isReportedFailing } from './slots/ask-slot.ts';

type FencingOptions = {
  readonly askFence: AskFence;
  readonly askFailing: AskFailing;
  readonly isFixed: IsFixed;
  readonly policies: (namespace: string) => readonly ReloadPolicy[];
  readonly kube: Pick<Kube, 'get' | 'list'>;
  readonly now: () => number;
};

/** What `readOwner` leaves of a review's second. After a timeout, end-bounds.ts decides. */
const LIST_TIMEOUT_MS = 250;

const Reviewed = z
  .looseObject({ metadata: z.looseObject({ name: z.string().max(253) }) })
  .nullish();
const Review = z.object({
  request: z.object({
    uid: z.string().min(1).max(128),
    resource: z.object({ resource: z.enum(['replicasets', 'pods']) }),
    namespace: z.string().min(1).max(63),
    object: Reviewed,
    oldObject: Reviewed,
  }),
});
type Request = z.output<typeof Review>['request'];
type OwnedSet = Template & { readonly owner: WorkloadId };

/**
 * `answer` handles the body of an AdmissionReview. It rejects if it cannot decide, and the API
 * server then allows the write.
 */
export function createFencing(options: FencingOptions) {
  const { refuseDelete, refuseShielded } = createDeleteGuard(options);
  const boundSet = createSetBounder(options);
  return { answer, answerShield };

  /**
   * Handles the delete of a pod that the operator has annotated because its workload's
   * new template failed. This webhook fails closed: without an answer, the delete is refused.
   */
  async function answerShield(body: string): Promise<ReviewReply> {
    const request = Review.safeParse(parseJson(body)).data?.request;
    if (request?.resource.resource !== 'pods')
      return { status: 400, body: 'no review of a deleted pod' };
    return { status: 200, body: buildResponse(request, [], null, await refuseShielded(request)) };
  }

  /** `isHurried`: the leader must answer at once, and not wait for a reconcile. See serve.ts. */
  async function answer(body: string, isHurried = false): Promise<ReviewReply> {
    const request = Review.safeParse(parseJson(body)).data?.request;
    if (request === undefined)
      return { status: 400, body: 'no review of a ReplicaSet or of a deleted pod' };
    const response =
      request.resource.resource === 'pods'
        ? buildResponse(request, [], null, await refuseDelete(request, isHurried))
        : buildResponse(request, patchOf(request.object ?? {}, await boundSet(request)), null);
    return { status: 200, body: response };
  }
}

/** Keeps a StatefulSet or DaemonSet from deleting pods ahead of their wave. */
function createDeleteGuard({ askFence, askFailing, isFixed, policies, kube, now }: FencingOptions) {
  return { refuseDelete, refuseShielded };

  /**
   * Returns why a shielded pod may not be deleted, or null. A pod is shielded from a failed
   * template until its workload gets the next one: see act/shield-pods.ts.
   */
  async function refuseShielded(request: Request): Promise<string | null> {
    const pod = findFenceablePod(request);
    if (pod?.refusedGeneration === undefined) return null;
    if (pod.policy === null) return await refuseRestored(pod);
    const refusal = `the new pod template failed its rollout: see ${formatGetCommand(pod.policy)}`;
    const workload = await readReplacingOwner(kube, pod);
    if (workload === 'none') return null;
    if (workload === 'unknown') return refusal;
    const isUnchanged = String(workload.generation) === pod.refusedGeneration;
    return isUnchanged || fencesTemplate(pod.fence, workload.template, now()) ? refusal : null;
  }

  /** The controller would replace restored pods before their policy has a status again. */
  async function refuseRestored(pod: OwnedPod): Promise<string | null> {
    const workload = await readReplacingOwner(kube, pod);
    if (typeof workload === 'string' || !mayBeRestored(workload, now())) return null;
    const isLeaderAway = (await askFailing()) === 'away';
    return isLeaderAway
      ? null
      : 'this pod was restored with a failed template, and waits for its policy';
  }

  /** Only a Ready pod of a StatefulSet or DaemonSet can be fenced. */
  function findFenceablePod({ namespace, oldObject }: Request) {
    const { metadata, spec, status: podStatus } = oldObject as unknown as RawPod;
    // The API server may review one delete twice. The pod is terminating by the second time.
    if (metadata.deletionTimestamp !== undefined) return null;
    const pod = identify(metadata);
    const { owner } = pod;
    const isReady = findTrueCondition('Ready', podStatus?.conditions) !== undefined;
    if (!isReady || owner === null || !ownsPodsDirectly(owner)) return null;
    const policy = boundingPolicy(pod, policies(namespace), /* isLabelled */ true);
    const refusedGeneration = metadata.annotations?.[REFUSED_ANNOTATION];
    return {
      namespace,
      name: metadata.name,
      node: spec?.nodeName,
      template: templateOf(metadata),
      owner,
      ownerUid: controllerUid(metadata.ownerReferences),
      policy,
      fence: policy === null ? undefined : findFence(policy, owner.key),
      refusedGeneration,
    };
  }

  /** Returns why the pod's controller may not delete it, or null. */
  async function refuseDelete(request: Request, isHurried: boolean): Promise<string | null> {
    const pod = findFenceablePod(request);
    if (pod?.policy == null) return null;
    const { policy, fence } = pod;
    const hasFence = fence !== undefined && !hasExpired(fence, now());
    const mayFenceNext = keepsLiveOut(policy) && isSettled(policy, pod.template);
    // Each question may wait for a leader, and a review has no time for two in a row.
    const [leaderFences, failing] = await Promise.all([
      hasExpired(fence, now()) ? 'away' : askAboutPod(policy, pod.name, isHurried),
      mayFenceNext ? askFailing() : null,
    ]);
    if (!(leaderFences === 'away' ? hasFence || mayFenceNext : leaderFences)) return null;
    const workload = await readReplacingOwner(kube, pod);
    if (workload === 'none') return null;
    const refusal = `this pod waits for its wave: see ${formatGetCommand(policy)}`;
    if (leaderFences === true) return refusal;
    if (workload === 'unknown' || workload.template === fence?.template)
      return hasFence ? refusal : null;
    const isFenced = failing === 'away' && (await wouldBeFenced(policy, { workload }, isFixed));
    return isFenced ? FENCE_ADVICE : null;
  }

  /** Whether the leader fences the pod. `away`: no leader answers, or it cannot decide. */
  async function askAboutPod(policy: ReloadPolicy, pod: string, isHurried: boolean) {
    if (hasReason(policy, 'StateUnreadable')) return 'away';
    return await askFence({ policy: policy.metadata.uid, pod, ...(isHurried && { isHurried }) });
  }
}

/** Keeps the ReplicaSets of a Deployment within their bounds. */
function createSetBounder({ askFailing, isFixed, policies, kube, now }: FencingOptions) {
  return boundSet;

  /** Returns the ReplicaSet with the label and the size that it may have. */
  async function boundSet({ namespace, object, oldObject }: Request): Promise<object> {
    const raw = object as unknown as RawTemplate;
    const set = stripTemplate(raw);
    const { size = 0, desired = 0 } = set;
    const before = oldObject == null ? null : stripTemplate(oldObject as unknown as RawTemplate);
    const sizeWithin = (bound: Bound) => boundedSize(bound, size, desired, before?.size ?? 0);
    const withBound = (bound: Bound | null) => {
      const { [BOUND_LABEL]: _, ...others } = raw.metadata.labels ?? {};
      const labels = bound === null ? others : { ...others, [BOUND_LABEL]: formatBound(bound) };
      const replicas = bound === null ? size : sizeWithin(bound);
      return { ...raw, metadata: { ...raw.metadata, labels }, spec: { ...raw.spec, replicas } };
    };
    const { owner } = set;
    if (owner?.kind !== 'Deployment') return raw;
    const policy = boundingPolicy(set, policies(namespace), /* isLabelled */ true);
    if (policy === null) return withBound(null);
    // `number` is the Deployment's revision of this set. It rises when the Deployment gets a new
    // template, or goes back to an old one. Revision 1 is not fenced: it replaces no earlier
    // template.
    const isNewTemplate = set.number > (before?.number ?? 1);
    if (isNewTemplate) {
      const isFenced = await fencesNewTemplate(policy, { ...set, owner }, before);
      if (isFenced) return withBound(boundOfNewTemplate(set, before));
      // After an undo, the floor at rest still has to keep the pods if the next template is fenced.
      return set.bound?.role === 'rest' ? raw : withBound(null);
    }
    if (set.bound === undefined) return raw;
    const allowedSize = sizeWithin(set.bound);
    if (allowedSize === size) return raw;
    return withBound((await isEnforced(policy, { ...set, owner }, allowedSize)) ? set.bound : null);
  }

  /** Without a leader, a return to a template that was not capped is never fenced. */
  async function fencesNewTemplate(
    policy: ReloadPolicy,
    set: OwnedSet,
    before: Template | null,
  ): Promise<boolean> {
    const failing = await askFailing();
    if (failing !== 'away') return isReconciledBy(failing, policy, set.owner);
    const isUntried = before === null || (before.bound !== undefined && !isFloor(before.bound));
    if (!isUntried || !keepsLiveOut(policy)) return false;
    const { namespace } = policy.metadata;
    const workload = await readOwner(kube, { namespace, owner: set.owner });
    if (typeof workload === 'string') return false;
    return await wouldBeFenced(policy, { workload, name: set.name }, isFixed);
  }

  /** The controller would take old pods away for a set that may not grow. */
  async function hasWaitingSet(policy: ReloadPolicy, owner: WorkloadId): Promise<boolean> {
    if (!keepsLiveOut(policy)) return false;
    const deployment = await readOwner(kube, { namespace: policy.metadata.namespace, owner });
    if (typeof deployment === 'string') return false;
    return (await findWaitingSet(kube, deployment, LIST_TIMEOUT_MS)) !== null;
  }

  /**
   * Whether to keep the set's bound when its controller asks for a size outside it. While the
   * policy is not reconciled, the bound is dropped between rollouts (the role `rest`), and if it
   * would leave the Deployment without any pods. A moving rollout must not block a scale-up either.
   */
  async function isEnforced(
    policy: ReloadPolicy,
    { size = 0, desired = 0, bound, owner }: OwnedSet,
    allowedSize: number,
  ): Promise<boolean> {
    const fence = findFence(policy, owner.key);
    if (hasExpired(fence, now())) return false;
    if (bound?.role === 'rest')
      return (await isReconciled(policy, owner)) || (await hasWaitingSet(policy, owner));
    // If no other set has pods, the controller gives all replicas to this one.
    const isCappedBelowAll = allowedSize < desired && size >= desired;
    const isMoving = fence?.expiresAt != null;
    const mayEnd = isCappedBelowAll && (isMoving || allowedSize <= 0);
    if (!mayEnd || (await isReconciled(policy, owner))) return true;
    const deployment = await readOwner(kube, { namespace: policy.metadata.namespace, owner });
    if (deployment === 'gone') return false;
    if (deployment === 'unknown') return true;
    if (!isMoving) return !(await isAtZero(kube, deployment, LIST_TIMEOUT_MS));
    const sets = await readSets(kube, deployment, LIST_TIMEOUT_MS);
    return sets === 'unknown' || !blocksScaleUp(sets, deployment.wanted);
  }

  async function isReconciled(policy: ReloadPolicy, owner: WorkloadId): Promise<boolean> {
    const failing = await askFailing();
    return failing !== 'away' && isReconciledBy(failing, policy, owner);
  }
}

/**
 * Whether the leader is reconciling the workload with success. The status says whether it can read
 * the state: during an upgrade, the leader can read state that this webhook cannot.
 */
function isReconciledBy(failing: ReadonlySet<string>, policy: ReloadPolicy, owner: WorkloadId) {
  if (hasReason(policy, 'StateUnreadable')) return false;
  return !isReportedFailing(failing, policy.metadata.uid, owner.key);
}

function boundOfNewTemplate({ bound }: Template, before: Template | null): Bound {
  // An undo makes the stable set the newest again. It keeps its floor, and must be able to grow.
  return bound && isFloor(bound) ? bound : { role: 'candidate', pods: before?.size ?? 0 };
}

function formatGetCommand({ metadata }: ReloadPolicy): string {
  return `kubectl reload get ${metadata.name} -n ${metadata.namespace}`;
}
