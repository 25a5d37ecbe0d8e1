/**
 * Replaces pods so that they start with new config. A pod is deleted, evicted, or "detached": it is
 * taken out of its ReplicaSet, serves until its successor is Ready, and is deleted then, as in a
 * rolling update.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { MAX_WATCH_LAG_MS } from '../../lib/kube/cache.ts';
import {
  findByName,
  type Kube,
  type KubeObject,
  PODS,
  pathIn,
  pathOf,
} from '../../lib/kube/client.ts';
import { isKube, KubeError } from '../../lib/kube/errors.ts';
import type { CallOptions } from '../../lib/kube/transport.ts';
import type { Millis, Plan, Restarts } from '../../lib/model/situation.ts';
import { messageForUser } from '../../lib/workloads/jobs.ts';
import { DETACHED_PREFIX, SAFE_TO_EVICT, TEMPLATE_HASH } from '../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { matches } from '../../lib/workloads/selector.ts';
import { ownsPodsDirectly } from '../../lib/workloads/workload-id.ts';
import type { Observed } from '../observe/observe.ts';
import { choosePins, listUnwatchedSecrets } from '../webhook/apply-reads.ts';
import type { ActContext } from './act-context.ts';

/** The delay before a failed replacement is retried. No watch reports when it would be admitted. */
const RETRY_MS: Millis = 5_000;

/**
 * A new leader normally sees the previous leader's changes within milliseconds. New pods wait at
 * most this long for that.
 */
const CATCH_UP_MS: Millis = 1_000;

/** Whether the webhook should delay a new pod: the slots that we offer it are about to change. */
function isAboutToChange(
  situation: Observed['situation'],
  { candidate, reasons }: Plan['progress'],
): boolean {
  const isBriefWait = ({ reason }: (typeof reasons)[number]) =>
    reason === 'JustBegun' || reason === 'PreflightRunning';
  // With `harm`, we replace no serving pods. A pod that started now would miss the waiting edit
  // until its next start.
  if (situation.harm !== undefined && reasons.some(isBriefWait)) return true;
  const isCatchingUp = !situation.isCaughtUp && situation.now < situation.leaderSince + CATCH_UP_MS;
  return candidate !== null && isCatchingUp;
}

/**
 * Tells the webhook which revisions new pods start with, and how many of them may start on the
 * candidate (the slots).
 */
function offerSlots(
  observed: Observed,
  { progress, isRenewalStopped }: Pick<Plan, 'progress' | 'isRenewalStopped'>,
  { slots, startsOn }: Restarts,
  context: Pick<ActContext, 'slots'>,
): void {
  const { policy, contents, selected, references, names, revoked } = observed;
  const { situation, templates, succession, withoutCopy } = observed;
  const contentOf = (name: string | null) => {
    const content = contents.find((it) => it.name === name);
    if (content === undefined) return null;
    const stored = content.sources.filter((source) => !withoutCopy?.has(source));
    const sources = isRenewalStopped ? choosePins(policy, stored).sources : stored;
    return { revision: content.name, sources };
  };
  // A StatefulSet or DaemonSet does not report a refused pod in its status.
  const hasOwnSlots = startsOn.values().some((rule) => typeof rule === 'number');
  const mayRefuse = hasOwnSlots || situation.workloads.some(({ stuck }) => stuck !== null);
  const { uid } = policy.metadata;
  context.slots.offer(uid, {
    stable: contentOf(progress.stable),
    candidate: contentOf(progress.candidate),
    names,
    ...(situation.revoked && { revoked }),
    ...(hidesRotations(situation.source) && { liveSecrets: listUnwatchedSecrets(policy) }),
    ...(policy.status?.memory?.chosen && { needsSidecar: true }),
    freeSlots: slots,
    ...(mayRefuse && { refusingAt: situation.now }),
    ...(isAboutToChange(situation, progress) && { isEarly: true }),
    seen: listSlots(selected),
    known: references,
    controllers: succession.controllers,
    templates: new Map(
      templates.map((template) => [template.name, startsOn.get(template.name) ?? 'waves']),
    ),
  });
}

/** The sources cannot be read, so nobody would notice that a Secret has changed. */
function hidesRotations(source: Observed['situation']['source']): boolean {
  return source.kind === 'blocked' && ['SourceMissing', 'SourceTooLarge'].includes(source.reason);
}

function listSlots(pods: readonly Pod[]): ReadonlySet<string> {
  return new Set(pods.flatMap(({ slot }) => slot ?? []));
}

/** The plan was not recorded, so the last offer stays, with at most the plan's slots. */
export function limitSlots(
  uid: string,
  { situation, selected }: Pick<Observed, 'situation' | 'selected'>,
  { progress, restarts }: Plan,
  { slots }: Pick<ActContext, 'slots'>,
): void {
  const recorded = situation.progress;
  const isSameWave = progress.rollout === recorded?.rollout && progress.wave === recorded.wave;
  const freeSlots = isSameWave ? (restarts?.slots ?? 0) : 0;
  slots.limit(uid, { freeSlots, seen: listSlots(selected) });
}

/**
 * Offers the slots, and then replaces pods. Running it twice has no further effect. Returns when to
 * retry if a pod could not be replaced, or null.
 */
export async function restart(
  observed: Observed,
  planned: Pick<Plan, 'progress' | 'isRenewalStopped'>,
  restarts: Restarts,
  context: ActContext,
): Promise<Millis | null> {
  offerSlots(observed, planned, restarts, context);
  const { policy, selected } = observed;
  const refused = new Map<string, string>();
  const due = withoutOutdated(observed, restarts.replace, context);
  const replace = due.length > 0 && (await hasLostWebhook(observed, context)) ? [] : due;
  let isDone = replace.length === restarts.replace.length;
  for (const step of listSteps(observed, { ...restarts, replace }, context)) {
    const pod = selected.find(({ uid }) => uid === step.uid);
    if (!context.lead.isLeading()) return null;
    if (pod === undefined) continue;
    const result = await tryTo(step.what, pod, policy, () => step.run(pod), context);
    if (result.kind !== 'done') isDone = false;
    else if (pod.owner !== null && ownsPodsDirectly(pod.owner))
      context.cache.justReplaced.set(pod.uid, true, context.now() + MAX_WATCH_LAG_MS);
    if (result.kind === 'refused') refused.set(step.uid, result.message);
  }
  context.cache.unreplaced.set(policy.metadata.uid, refused);
  return isDone ? null : context.now() + RETRY_MS;
}

/**
 * The plan counts on the webhook to pin the successors, but the webhook does not answer. The
 * planner learns that from the leader's next polls, and then decides which pods may still go.
 */
async function hasLostWebhook({ situation }: Observed, { webhook }: ActContext): Promise<boolean> {
  if (situation.isWebhookAway || situation.isLeaving) return false;
  return !(await webhook.isAnswering());
}

/** The pods that we have already deleted, and that the watch still shows as they were. */
export function findUnseenDeletes(
  { selected }: Observed,
  { cache }: Pick<ActContext, 'cache'>,
): readonly Pod[] {
  return selected.filter(({ uid, terminating }) => !terminating && cache.justReplaced.get(uid));
}

/** The plan has counted on a pod that is gone, so the other pods of its workload stay for now. */
function withoutOutdated(
  observed: Observed,
  replace: Restarts['replace'],
  context: ActContext,
): Restarts['replace'] {
  const unseen = new Set(replace.length === 0 ? [] : findUnseenDeletes(observed, context));
  if (unseen.size === 0) return replace;
  const owners = new Set([...unseen].map(({ owner }) => owner?.key));
  const staying = new Set<string>();
  for (const pod of observed.selected)
    if (owners.has(pod.owner?.key) && !unseen.has(pod)) staying.add(pod.uid);
  return replace.filter(({ uid }) => !staying.has(uid));
}

/**
 * The planned operations on pods, in the order in which they run. `what` is for the log.
 *
 * Pods that are already detached are deleted before further pods are detached, and the watch
 * reports the changes in that order. Otherwise a reconcile could see two detached pods, and delete
 * the second because the successor of the first is Ready.
 */
function listSteps(
  observed: Observed,
  { replace, deleteDetached, deleteOrReattach, evictDetached, reattach }: Restarts,
  context: ActContext,
) {
  const { kube } = context;
  const remove = (pod: Pod) => deletePod(pod, kube);
  const giveBack = (pod: Pod) => returnToReplicaSet(pod, context);
  const removeOrGiveBack = (pod: Pod) => remove(pod).catch(() => giveBack(pod));
  const evict = (pod: Pod) => evictOrDelete(pod, context);
  const ways = {
    detach: (pod: Pod) => detachPod(pod, kube, guardAgainstAdoption(pod, context)),
    evict: (pod: Pod) =>
      evictOrDelete(pod, context, () => checkOwnerUnchanged(pod, observed, kube)),
    delete: remove,
  };
  return [
    ...deleteDetached.map((uid) => ({ uid, what: 'delete detached', run: remove })),
    ...deleteOrReattach.map((uid) => ({ uid, what: 'delete or give back', run: removeOrGiveBack })),
    ...evictDetached.map((uid) => ({ uid, what: 'evict detached', run: evict })),
    ...replace.map(({ uid, way }) => ({ uid, what: way, run: ways[way] })),
    ...reattach.map((uid) => ({ uid, what: 'give back', run: giveBack })),
  ];
}

export async function deletePod({ namespace, name, uid }: Pod, kube: Kube): Promise<void> {
  await kube.remove(pathOf(PODS, { namespace, name }), { preconditions: { uid } });
}

/**
 * Changes the label by which the ReplicaSet selects the pod, so that the ReplicaSet creates a
 * successor. Services and PodDisruptionBudgets still select the pod.
 *
 * Unless `controller` is given, the owner reference is left for the ReplicaSet to remove. The
 * ReplicaSet may be deleting this very pod, and then waits to observe that deletion. It would miss
 * the deletion of a pod with another owner, and create or delete no pods for at least five minutes.
 */
export async function detachPod(
  { namespace, name, uid, owner, templateHash, controllerUid, hasUsersSafeToEvict }: Pod,
  kube: Kube,
  controller: object | null = null,
): Promise<void> {
  const labels = { [TEMPLATE_HASH]: `${DETACHED_PREFIX}${templateHash}` };
  const metadata = {
    uid,
    // A detached pod names its Deployment by this field. A restore from a backup drops it.
    ...(owner && { generateName: `${owner.name}-${templateHash}-` }),
    labels,
    ...(controller && { ownerReferences: [...dropOwners(controllerUid), controller] }),
    ...(!hasUsersSafeToEvict && { annotations: { [SAFE_TO_EVICT]: 'true' } }),
  };
  await kube.patch(pathOf(PODS, { namespace, name }), { metadata }, 'strategic');
}

/**
 * Returns an owner reference to the Deployment if the pod must not be an orphan even briefly, or
 * else null. A DaemonSet with a matching selector would adopt the orphan, and delete its own pod on
 * that node. That is worse than the rare stall of a ReplicaSet that `detachPod` describes.
 */
function guardAgainstAdoption(
  { namespace, owner, labels }: Pod,
  { templatesOf, workloadOf }: ActContext,
): object | null {
  const mayBeAdopted = templatesOf(namespace).some((template) => {
    if (template.owner?.kind !== 'DaemonSet') return false;
    const matchLabels = workloadOf(namespace, template.owner)?.matchLabels;
    return matchLabels !== undefined && matches({ matchLabels }, labels);
  });
  const uid = mayBeAdopted && owner ? workloadOf(namespace, owner)?.uid : undefined;
  return uid === undefined ? null : asController(owner, uid);
}

/**
 * The entries of a strategic merge patch that remove these owner references, and keep all others.
 */
function dropOwners(...uids: readonly (string | undefined)[]): readonly object[] {
  return [...new Set(uids)].flatMap((uid) => (uid === undefined ? [] : { $patch: 'delete', uid }));
}

export function asController(deployment: Pod['owner'], uid: string): object {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    name: deployment?.name,
    uid,
    controller: true,
  };
}

/**
 * Throws a Conflict if the pod's StatefulSet or DaemonSet has changed since the plan was made.
 * Where the webhook holds no template, as after the label was removed, the controller may be
 * deleting another pod already. Our watch would show that too late, so this asks the API server.
 */
async function checkOwnerUnchanged(
  { namespace, owner }: Pod,
  { situation }: Observed,
  kube: Kube,
): Promise<void> {
  const planned = situation.workloads.find(({ name }) => name === owner?.key);
  if (owner === null || planned?.ownPace !== 'Unbounded' || planned.generation === undefined)
    return;
  // The operator may list workloads, but not get them.
  const resource = { apiVersion: 'apps/v1', plural: `${owner.kind.toLowerCase()}s` };
  const live = await findByName<KubeObject>(kube, pathIn(resource, namespace), owner.name);
  if (live?.metadata.generation !== planned.generation)
    throw new KubeError(`${owner.key} has just changed`, { status: 409, reason: 'Conflict' });
}

/** A PodDisruptionBudget counts a deleted pod well within this time. */
const BUDGET_LAG_MS: Millis = 3_000;

/**
 * Removes a pod, and respects its PodDisruptionBudgets. The pod stays if `lastCheck` throws.
 * In a namespace that has lost our label, we may delete a pinned pod, but not evict it. There, a
 * dry-run eviction checks the budgets before the delete. A dry run reserves nothing, so the
 * namespace's next pod waits until the budgets have counted this one.
 */
export async function evictOrDelete(
  pod: Pod,
  { kube, isLabelled, cache, now }: Pick<ActContext, 'kube' | 'isLabelled' | 'cache' | 'now'>,
  lastCheck?: () => Promise<void>,
): Promise<void> {
  if (isLabelled(pod.namespace)) {
    await lastCheck?.();
    return await evictPod(pod, kube);
  }
  const { uncountedDeletes } = cache;
  if (uncountedDeletes.get(pod.namespace))
    throw new KubeError('the disruption budgets may not have counted the previous pod yet', {
      status: 429,
      reason: 'TooManyRequests',
    });
  uncountedDeletes.set(pod.namespace, true, Infinity);
  let pauseMs = 0;
  try {
    await evictPod(pod, kube, { query: { dryRun: 'All' } });
    await lastCheck?.();
    pauseMs = BUDGET_LAG_MS;
    await deletePod(pod, kube);
  } finally {
    uncountedDeletes.set(pod.namespace, pauseMs > 0, now() + pauseMs);
  }
}

async function evictPod(
  { namespace, name, uid }: Pod,
  kube: Kube,
  options?: CallOptions,
): Promise<void> {
  const body = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  };
  await kube.create(pathOf(PODS, { namespace, name, subresource: 'eviction' }), body, options);
}

/**
 * `not yet`: the pod is gone, another one has its name, or a PodDisruptionBudget forbids it now.
 * `refused`: a person has to fix something.
 */
type OperationResult =
  | { readonly kind: 'done' | 'not yet' }
  | { readonly kind: 'refused'; readonly message: string };

/**
 * Runs one operation on a pod, and logs the result. A refusal is returned, so that other pods are
 * still replaced. Throws if the API server does not answer.
 */
export async function tryTo(
  what: string,
  { namespace, name }: Pod,
  policy: ReloadPolicy | null,
  run: () => Promise<void>,
  { log }: Pick<ActContext, 'log'>,
): Promise<OperationResult> {
  const fields = { namespace, policy: policy?.metadata.name, pod: name, what };
  try {
    await run();
    if (what !== 'adopt') log.info(fields, 'pod is being replaced');
    return { kind: 'done' };
  } catch (error) {
    if (!(error instanceof KubeError) || error.status === null) throw error;
    const message = messageForUser(error);
    log.info({ ...fields, message }, 'pod could not be replaced yet');
    const isTransient = isKube(error, 'NotFound', 'Conflict', 'TooManyRequests');
    return isTransient ? { kind: 'not yet' } : { kind: 'refused', message };
  }
}

/**
 * Gives the pod its old label back, so that its ReplicaSet owns it again. The ReplicaSet then
 * deletes one pod, and prefers one that is not Ready.
 */
export async function returnToReplicaSet(
  { namespace, name, uid, owner, templateHash, controllerUid, hasUsersSafeToEvict }: Pod,
  { kube, workloadOf }: Pick<ActContext, 'kube' | 'workloadOf'>,
): Promise<void> {
  // The cached pod may not show yet that its Deployment has become its controller.
  const deploymentUid = owner === null ? undefined : workloadOf(namespace, owner)?.uid;
  const annotations = !hasUsersSafeToEvict && { annotations: { [SAFE_TO_EVICT]: null } };
  const metadata = {
    uid,
    labels: { [TEMPLATE_HASH]: templateHash },
    ownerReferences: dropOwners(controllerUid, deploymentUid),
    ...annotations,
  };
  await kube.patch(pathOf(PODS, { namespace, name }), { metadata }, 'strategic');
}

/**
 * Deletes pods that fail to start, so that their workload creates new ones. An exemption lets the
 * new pods start without our sidecar or pin: see plan/move/exemptions.ts. Call this after the
 * status is written, because the webhook reads the exemptions from it.
 */
export async function removeFailed(
  { policy, selected }: Observed,
  { remove }: Plan['exempted'],
  context: ActContext,
): Promise<void> {
  for (const { uid } of remove) {
    const pod = selected.find((it) => it.uid === uid);
    if (pod !== undefined && context.lead.isLeading())
      await tryTo('delete', pod, policy, () => deletePod(pod, context.kube), context);
  }
}
