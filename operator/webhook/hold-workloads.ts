/**
 * Keeps a workload's own controller from rolling a new template out beyond the open wave.
 * - A Deployment's controller resizes ReplicaSets. The webhook keeps each size within the set's
 *   bound, and bounds a new set at 0. A bound is a label on the ReplicaSet: a maximum size for the
 *   roles `candidate` and `refused`, and a minimum for `stable` and `rest` (between rollouts).
 * - A StatefulSet's or DaemonSet's controller deletes pods. The webhook refuses the delete of a
 *   Ready pod if the operator's leader says so.
 *
 * Only the leader can advance a rollout. So while no leader answers (`away`), nothing new is held,
 * and the holds of a moving rollout end after ten minutes. If the leader cannot read a policy's
 * state, nothing new is held for that policy either, but its existing holds stay.
 */

import { z } from 'zod';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { boundingPolicy, hasReason, identify } from '../../lib/inject/claim.ts';
import { type Kube, pathIn, findTrueCondition } from '../../lib/kube/client.ts';
import { createQueue, type Time } from '../../lib/kube/queue.ts';
import {
  BOUND_LABEL,
  boundedSize,
  formatBound,
  isFloor,
  REPLICA_SETS,
  removeBound,
  staysHeld,
  UNATTENDED_MS,
} from '../../lib/kube/replica-sets.ts';
import { type RawTemplate, stripTemplate, type Template } from '../../lib/kube/templates.ts';
import { createExpiring } from '../../lib/limits/limiters.ts';
import type { Log } from '../../lib/process/process.ts';
import type { Bound } from '../../lib/model/situation.ts';
import { buildResponse, patchOf, type ReviewReply } from './admission-review.ts';
import { parseJson } from '../../lib/text/json.ts';
import type { AskHold } from './slots/ask-slot.ts';
import type { RawPod } from '../../lib/kube/pods.ts';
import { ownsPodsDirectly } from '../../lib/kube/workload-id.ts';
import { isMisplaced, readGeneration } from './read-owner.ts';
import { REFUSED_ANNOTATION } from '../../lib/kube/pod-marks.ts';

type HoldingOptions = {
  readonly askHold: AskHold;
  readonly policies: (namespace: string) => readonly ReloadPolicy[];
  /** The namespaces that the webhook serves. Null stands for all. */
  readonly scopes: readonly (string | null)[];
  readonly kube: Pick<Kube, 'get' | 'list' | 'patch'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly now: () => number;
  readonly time?: Time;
};

const Reviewed = z
  .looseObject({ metadata: z.looseObject({ name: z.string().max(253) }) })
  .nullish();
const Review = z.object({
  request: z.object({
    uid: z.string().min(1).max(128),
    resource: z.object({ resource: z.enum(['replicasets', 'pods']) }),
    namespace: z.string().min(1).max(63),
    dryRun: z.boolean().optional(),
    object: Reviewed,
    oldObject: Reviewed,
  }),
});
type Request = z.output<typeof Review>['request'];

const POLL_MS = 10_000;
const REQUEST_OPTIONS = { timeoutMs: 2_000 };
const GENERATION_CACHE = { max: 10_000, ttlMs: 7 * 24 * 3_600_000 };

/** `answer` handles the body of an AdmissionReview. It rejects if it cannot decide, and the API server then allows the write. */
export function createHolding({ askHold, policies, scopes, kube, log, now, time }: HoldingOptions) {
  let leaderSeenAt = now();
  /**
   * The generation of each workload when the leader last refused to delete one of its pods. The
   * refusal does not apply to later generations, which may scale the workload or fix it.
   */
  const heldGenerations = createExpiring<number | undefined>(GENERATION_CACHE.max, now);
  const isLeaderLongGone = () => now() >= leaderSeenAt + UNATTENDED_MS;
  const queue = createQueue({
    workers: 1,
    time,
    work: async (key) => {
      if (!(await hasLeader()) && isLeaderLongGone())
        for (const scope of scopes) await endOldBounds(scope);
      queue.addAfter(key, POLL_MS);
    },
    onError: (_, error) =>
      log.warn({ message: String(error) }, 'the bound of a ReplicaSet could not be removed yet'),
  });
  queue.addAfter('leader', POLL_MS);
  return { answer, answerShield, stop: queue.stop };

  /**
   * Handles `/shield`: the delete of a pod that the operator has annotated because its workload's
   * new template failed. This webhook fails closed: without an answer, the delete is refused.
   */
  async function answerShield(body: string): Promise<ReviewReply> {
    const request = Review.safeParse(parseJson(body)).data?.request;
    if (request?.resource.resource !== 'pods')
      return { status: 400, body: 'no review of a deleted pod' };
    return { status: 200, body: buildResponse(request, [], null, await refuseShielded(request)) };
  }

  /**
   * Returns why the pod may not be deleted, or null. The annotation applies to one generation of
   * the workload, because a later generation may scale it or fix the template.
   */
  async function refuseShielded(request: Request): Promise<string | null> {
    const pod = findHoldablePod(request);
    if (pod?.refusedGeneration === undefined) return null;
    const [generation, mustLeave] = await Promise.all([
      readGeneration(kube, pod),
      isMisplaced(kube, pod),
    ]);
    const hasChanged = generation !== undefined && String(generation) !== pod.refusedGeneration;
    if (hasChanged || mustLeave) return null;
    return `the new pod template failed its rollout: see ${formatGetCommand(pod.policy)}`;
  }

  /** Only a Ready pod of a StatefulSet or DaemonSet with a policy can be held. */
  function findHoldablePod({ namespace, oldObject }: Request) {
    const { metadata, spec, status } = oldObject as unknown as RawPod;
    // The API server may review one delete twice. The pod is terminating by the second time.
    if (metadata.deletionTimestamp !== undefined) return null;
    const pod = identify(metadata);
    const { owner } = pod;
    const isReady = findTrueCondition('Ready', status?.conditions) !== undefined;
    if (!isReady || owner === null || !ownsPodsDirectly(owner)) return null;
    const policy = boundingPolicy(pod, policies(namespace), /* isLabelled */ true);
    if (policy === null) return null;
    const refusedGeneration = metadata.annotations?.[REFUSED_ANNOTATION];
    return {
      namespace,
      name: metadata.name,
      node: spec?.nodeName,
      owner,
      policy,
      refusedGeneration,
    };
  }

  /** `isHurried`: the leader must answer at once, and not wait for a reconcile. See serve.ts. */
  async function answer(body: string, isHurried = false): Promise<ReviewReply> {
    const request = Review.safeParse(parseJson(body)).data?.request;
    if (request === undefined)
      return { status: 400, body: 'no review of a ReplicaSet or of a deleted pod' };
    if (request.resource.resource === 'pods')
      return {
        status: 200,
        body: buildResponse(request, [], null, await refuseDelete(request, isHurried)),
      };
    return {
      status: 200,
      body: buildResponse(request, patchOf(request.object ?? {}, await boundSet(request)), null),
    };
  }

  /** Returns the ReplicaSet with the label and the size that it may have. */
  async function boundSet({ namespace, object, oldObject, dryRun }: Request): Promise<object> {
    const raw = object as unknown as RawTemplate;
    const set = stripTemplate(raw);
    const { size = 0, desired = 0 } = set;
    const before = oldObject == null ? null : stripTemplate(oldObject as unknown as RawTemplate);
    const sizeWithin = (bound: Bound) => boundedSize(bound, size, desired, before?.size ?? 0);
    const withBound = (bound: Bound | null) => {
      const { [BOUND_LABEL]: _, ...labels } = raw.metadata.labels ?? {};
      return {
        ...raw,
        metadata: {
          ...raw.metadata,
          labels: bound === null ? labels : { ...labels, [BOUND_LABEL]: formatBound(bound) },
        },
        spec: { ...raw.spec, replicas: bound === null ? size : sizeWithin(bound) },
      };
    };
    if (set.owner?.kind !== 'Deployment') return raw;
    const policy = boundingPolicy(set, policies(namespace), /* isLabelled */ true);
    if (policy === null) return withBound(null);
    // `number` is the Deployment's revision of this set. It rises when the Deployment gets a new
    // template, or goes back to an old one. Revision 1 is not held: it replaces no earlier
    // template.
    const isNewTemplate = set.number > (before?.number ?? 1);
    if (isNewTemplate)
      return withBound(await boundOfNewTemplate(policy, set, before, dryRun === true));
    if (set.bound === undefined) return raw;
    const allowedSize = sizeWithin(set.bound);
    if (allowedSize === size) return raw;
    return withBound((await isEnforced(policy, set, allowedSize)) ? set.bound : null);
  }

  /** Without a leader the set gets no bound, and the other sets of its Deployment lose theirs. */
  async function boundOfNewTemplate(
    policy: ReloadPolicy,
    set: Template,
    before: Template | null,
    isDryRun: boolean,
  ): Promise<Bound | null> {
    if (await isManagedByLeader(policy)) {
      // An undo makes the stable set the newest again. It keeps its floor, and must be able to grow.
      if (set.bound && isFloor(set.bound)) return set.bound;
      return { role: 'candidate', pods: before?.size ?? 0 };
    }
    if (!isDryRun)
      for (const sibling of await listSiblings(policy.metadata.namespace, set))
        await removeBound(kube, sibling);
    return null;
  }

  /**
   * Whether to keep the set's bound when its controller asks for a size outside it. With a leader,
   * the bound is always kept. Without one, it is dropped between rollouts (the role `rest`), and if
   * it would leave the Deployment without any pods.
   */
  async function isEnforced(
    policy: ReloadPolicy,
    set: Template,
    allowedSize: number,
  ): Promise<boolean> {
    const { size = 0, desired = 0 } = set;
    const isAtRest = set.bound?.role === 'rest';
    // After a scale from zero, the controller writes only to the newest set.
    const mayBlockAllPods = allowedSize <= 0 && size >= desired;
    const needsLeader = isAtRest || mayBlockAllPods;
    if (!needsLeader || (await isManagedByLeader(policy))) return true;
    if (isAtRest) return false;
    return (await listSiblings(policy.metadata.namespace, set)).some((it) => it.size !== 0);
  }

  async function listSiblings(namespace: string, set: Template): Promise<readonly Template[]> {
    const bounded = await listBounded(namespace);
    return bounded.filter(({ owner, name }) => owner?.key === set.owner?.key && name !== set.name);
  }

  /**
   * Returns why the pod's controller may not delete it, or null. The leader decides.
   * Without a leader, its last refusal stands for as long as the workload's generation is the same.
   */
  async function refuseDelete(request: Request, isHurried: boolean): Promise<string | null> {
    const pod = findHoldablePod(request);
    if (pod === null) return null;
    const { policy } = pod;
    const key = `${pod.namespace}/${pod.owner.key}`;
    const isHeld = await askAboutPod(policy, pod.name, isHurried);
    if (isHeld === false) {
      // An entry that expires at once erases the last refusal.
      heldGenerations.set(key, undefined, now());
      return null;
    }
    const hasHoldEnded = isHeld === 'away' && isLeaderLongGone() && !staysHeld(policy);
    if (hasHoldEnded) return null;
    // The generation is remembered for a later time without a leader. If it cannot be read in time,
    // the leader's refusal still applies to this request.
    const [generation, mustLeave] = await Promise.all([
      readGeneration(kube, pod),
      isHeld === 'away' ? isMisplaced(kube, pod) : Promise.resolve(false),
    ]);
    if (mustLeave) return null;
    // A downgrade can make the state unreadable. It also restarts the webhook, which forgets its
    // refusals, so an unfinished rollout is presumed to be held.
    const isPresumedHeld = heldGenerations.get(key) === undefined && isStoppedInRollout(policy);
    if (generation !== undefined && (isHeld === true || isPresumedHeld))
      heldGenerations.set(key, generation, now() + GENERATION_CACHE.ttlMs);
    // Without the leader's answer, the pod is held only if its workload is unchanged since the last
    // refusal, which includes the one presumed above.
    if (isHeld !== true && !wasHeldAt(key, generation)) return null;
    return `this pod waits for its wave: see ${formatGetCommand(policy)}`;
  }

  /** Whether the leader holds the pod. `away`: no leader answers, or it cannot read its state. */
  async function askAboutPod(policy: ReloadPolicy, pod: string, isHurried: boolean) {
    if (hasReason(policy, 'StateUnreadable')) return 'away';
    return await askHold({ policy: policy.metadata.uid, pod, ...(isHurried && { isHurried }) });
  }

  function wasHeldAt(key: string, generation: number | undefined): boolean {
    return generation !== undefined && heldGenerations.get(key) === generation;
  }

  /**
   * Whether there is a leader, and it can read the policy's state. We rely on the status for that:
   * during an upgrade, the leader can read state that this webhook cannot.
   */
  async function isManagedByLeader(policy: ReloadPolicy): Promise<boolean> {
    return !hasReason(policy, 'StateUnreadable') && (await hasLeader());
  }

  async function hasLeader(): Promise<boolean> {
    if ((await askHold({ policy: '', pod: null })) === 'away') return false;
    leaderSeenAt = now();
    return true;
  }

  async function listBounded(namespace: string | null): Promise<readonly Template[]> {
    const { items } = await kube.list<RawTemplate>(pathIn(REPLICA_SETS, namespace), {
      ...REQUEST_OPTIONS,
      query: { labelSelector: BOUND_LABEL },
    });
    return items.map((it) => stripTemplate(it));
  }

  /** Removes bounds after a long time without a leader, except for failed or paused rollouts. */
  async function endOldBounds(scope: string | null): Promise<void> {
    const setsByDeployment = Map.groupBy(
      await listBounded(scope),
      ({ namespace, owner }) => `${namespace}/${owner?.key}`,
    );
    for (const sets of setsByDeployment.values())
      for (const set of sets) {
        const policy = boundingPolicy(set, policies(set.namespace), true);
        if (policy !== null && staysHeld(policy, sets)) continue;
        await removeBound(kube, set);
        log.info(
          { namespace: set.namespace, replicaSet: set.name },
          'the operator has no leader: the Deployment goes on without waves',
        );
      }
  }
}

/** The state became unreadable while a rollout was running, or after it had failed. */
function isStoppedInRollout(policy: ReloadPolicy): boolean {
  const { candidateRevision, phase } = policy.status ?? {};
  const isUnfinished = candidateRevision !== undefined || phase === 'Degraded';
  return isUnfinished && hasReason(policy, 'StateUnreadable');
}

function formatGetCommand({ metadata }: ReloadPolicy): string {
  return `kubectl reload get ${metadata.name} -n ${metadata.namespace}`;
}
