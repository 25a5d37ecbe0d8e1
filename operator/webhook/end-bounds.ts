/**
 * Removes the bounds that the leader cannot remove, because it is down or failing. To ignore a
 * bound is not enough: a Deployment's controller writes again only after some change.
 *
 * These and the deletes of end-detached.ts are the webhook's only writes. Anybody can send an
 * admission review, so they follow from a timer, and from what the API server says.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { boundingPolicy, keepsLiveOut } from '../../lib/inject/claim.ts';
import { type Kube, type KubeObject, listInPages, pathIn } from '../../lib/kube/client.ts';
import { BY_NAMESPACE, createQueue, type Queue, type Time } from '../../lib/kube/queue.ts';
import {
  type Fence,
  fencesTemplate,
  findFence,
  hasExpired,
  OUTAGE_AFTER_MS,
} from '../../lib/policy/stored-fences.ts';
import type { Log } from '../../lib/process/process.ts';
import { controllerIn } from '../../lib/workloads/pod-marks.ts';
import {
  BOUND_LABEL,
  parseBound,
  REPLICA_SETS,
  removeBound,
} from '../../lib/workloads/replica-sets.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { endDetachedAtZero, findUnfinishedNamespaces } from './end-detached.ts';
import { findWaitingSet, wouldBeFenced } from './fence-without-leader.ts';
import type { IsFixed } from './fixed-edits.ts';
import { blocksScaleUp, isAtZero, readOwner, readSets } from './read-owner.ts';
import { type AskFailing, isReportedFailing, policyUidIn } from './slots/ask-slot.ts';

type EndBoundsOptions = {
  readonly askFailing: AskFailing;
  readonly isFixed: IsFixed;
  /** Without a namespace, it returns all policies. */
  readonly policies: (namespace?: string) => readonly ReloadPolicy[];
  /** False until the first list of policies has arrived. */
  readonly knowsPolicies: () => boolean;
  /** The namespaces that the webhook serves. Null stands for all. */
  readonly scopes: readonly (string | null)[];
  readonly kube: Pick<Kube, 'get' | 'list' | 'patch' | 'remove'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly now: () => number;
  readonly time?: Time;
};

/** Whether the leader cannot be relied on for a workload. Null stands for sets without a policy. */
type IsFailing = (policy: ReloadPolicy | null, workload: string) => boolean;

const POLL_MS = 5_000;
const LIST_TIMEOUT_MS = 10_000;
const SETS_PER_PAGE = 500;
/** The key of the poll, which writes nothing. All other keys begin with a namespace. */
const POLL = '*';

export function endBounds(options: EndBoundsOptions): Pick<Queue, 'stop'> {
  const { askFailing, isFixed, policies, knowsPolicies, scopes, kube, log, now, time } = options;
  let leaderSeenAt = now();
  const isOutage = () => now() >= leaderSeenAt + OUTAGE_AFTER_MS;
  /** The newest task of each key. The next poll repeats a task that has failed. */
  const tasks = new Map<string, () => Promise<void>>();
  const queue: Queue = createQueue({
    ...BY_NAMESPACE,
    time,
    work: async (key) => {
      if (key === POLL) {
        if (knowsPolicies()) await poll();
        return queue.addAfter(POLL, POLL_MS);
      }
      const task = tasks.get(key);
      tasks.delete(key);
      await task?.().catch(warn);
    },
    onError: (_, error) => warn(error),
  });
  queue.addAfter(POLL, POLL_MS);
  return queue;

  function schedule(key: string, task: () => Promise<void>): void {
    tasks.set(key, task);
    queue.add(key);
  }

  async function poll(): Promise<void> {
    const failing = await askFailing();
    // A queued task was decided by the previous poll. The leader may have come back since.
    tasks.clear();
    if (failing !== 'away') leaderSeenAt = now();
    if (isOutage()) {
      // Thousands of sets may be at rest. Without a leader, their next review drops the floor.
      const inRollout = `${BOUND_LABEL},${BOUND_LABEL}!=rest.0`;
      for (const scope of scopes) await sweep(scope, inRollout, () => true).catch(warn);
      for (const namespace of findUnfinishedNamespaces(policies()))
        schedule(`${namespace}/detached`, () => endDetachedAtZero(namespace, options));
      return;
    }
    const reported = failing === 'away' ? new Set<string>() : failing;
    const isFailing: IsFailing = (policy, workload) => {
      if (policy === null) return false;
      const isReported = isReportedFailing(reported, policy.metadata.uid, workload);
      return isReported || hasExpired(findFence(policy, workload), now());
    };
    const reportedUids = new Set([...reported].map(policyUidIn));
    const hasFailingWorkload = ({ metadata, status }: ReloadPolicy) =>
      reportedUids.has(metadata.uid) ||
      (status?.memory?.holds ?? []).some((it) => hasExpired(it, now()));
    const namespaces = policies()
      .filter(hasFailingWorkload)
      .map(({ metadata }) => metadata.namespace);
    for (const namespace of new Set(namespaces))
      await sweep(namespace, BOUND_LABEL, isFailing).catch(warn);
  }

  async function sweep(
    scope: string | null,
    labelSelector: string,
    isFailing: IsFailing,
  ): Promise<void> {
    const path = pathIn(REPLICA_SETS, scope);
    const call = { timeoutMs: LIST_TIMEOUT_MS, metadataOnly: true, query: { labelSelector } };
    const bounded: BoundedSet[] = [];
    for await (const { items } of listInPages<KubeObject>(kube, path, SETS_PER_PAGE, call))
      bounded.push(...items.map((raw) => describeSet(raw, policies)));
    for (const [namespace, sets] of Map.groupBy(bounded, (set) => set.namespace))
      schedule(`${namespace}/bounds`, () => removeBounds(sets, isFailing));
  }

  async function removeBounds(bounded: readonly BoundedSet[], isFailing: IsFailing): Promise<void> {
    for (const sets of Map.groupBy(bounded, (set) => set.owner.key).values()) {
      if (await staysBounded(sets, isFailing)) continue;
      for (const set of sets) {
        const fields = { namespace: set.namespace, replicaSet: set.name };
        log.info(fields, 'the operator is down or failing: the Deployment goes on without waves');
        // A refusal for one set does not stop the others.
        await removeBound(kube, set).catch(warn);
      }
    }
  }

  /** `sets` belong to one Deployment. */
  async function staysBounded(sets: readonly BoundedSet[], isFailing: IsFailing): Promise<boolean> {
    const [first] = sets;
    if (first === undefined) return true;
    const [policy = null] = sets.flatMap((set) => set.policy ?? []);
    if (!isFailing(policy, first.owner.key)) return true;
    if (policy === null) return false;
    const fence = findFence(policy, first.owner.key);
    const hasRefused = sets.some(({ isRefused }) => isRefused);
    if ((fence !== undefined || hasRefused) && (await isStillFenced(first, fence))) return true;
    return isOutage() && keepsLiveOut(policy) && (await awaitsFix(policy, first));
  }

  /** The Deployment has got its template in this outage, and fence-workloads.ts has capped it. */
  async function awaitsFix(policy: ReloadPolicy, set: BoundedSet): Promise<boolean> {
    const workload = await readOwner(kube, set);
    if (typeof workload === 'string') return workload === 'unknown';
    if (workload.template === findFence(policy, set.owner.key)?.template) return false;
    const name = await findWaitingSet(kube, workload, LIST_TIMEOUT_MS);
    return name !== null && (await wouldBeFenced(policy, { workload, name }, isFixed));
  }

  /**
   * Without a stored fence, as after an upgrade or a lost status, a `refused` bound stands for it.
   */
  async function isStillFenced(set: BoundedSet, fence: Fence | undefined): Promise<boolean> {
    const deployment = await readOwner(kube, set);
    if (deployment === 'unknown') return !hasExpired(fence, now());
    if (deployment === 'gone') return false;
    // After a scale from zero, only the leader could raise the stable set.
    if (deployment.wanted > 0 && (await isAtZero(kube, deployment, LIST_TIMEOUT_MS))) return false;
    if (fence !== undefined && !fencesTemplate(fence, deployment.template, now())) return false;
    // No other scale-up may spread a template that has failed, or waits for a person.
    if (fence?.expiresAt === null) return true;
    const sets = await readSets(kube, deployment, LIST_TIMEOUT_MS);
    if (sets === 'unknown') return true;
    if (fence !== undefined) return !blocksScaleUp(sets, deployment.wanted);
    return sets.some(
      ({ bound, digest }) => bound?.role === 'refused' && digest === deployment.template,
    );
  }

  function warn(error: unknown): void {
    log.warn({ message: String(error) }, 'a bound or a detached pod could not be removed yet');
  }
}

type BoundedSet = ReturnType<typeof describeSet>;

/** A ReplicaSet has the labels of its pods. They may take a megabyte, so they are not kept. */
function describeSet({ metadata }: KubeObject, policies: EndBoundsOptions['policies']) {
  const { namespace = '', name, labels = {}, ownerReferences = [] } = metadata;
  const owner = workloadId('Deployment', controllerIn(ownerReferences)?.name ?? '');
  const set = { namespace, name, owner };
  const policy = boundingPolicy({ ...set, labels }, policies(namespace), /* isLabelled */ true);
  return { ...set, policy, isRefused: parseBound(labels[BOUND_LABEL])?.role === 'refused' };
}
