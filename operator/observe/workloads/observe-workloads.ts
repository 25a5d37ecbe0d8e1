/**
 * Observes the workloads of the selected pods. A "template" is one version of a workload's pod
 * template: a ReplicaSet or a ControllerRevision. An `Owner` is a workload as the planner sees it.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { alwaysReplacesPods, boundingPolicy, mayReplacePods } from '../../../lib/inject/claim.ts';
import type { Millis, Owner } from '../../../lib/model/situation.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { renumberAfterAbort } from '../../../lib/workloads/argo-rollouts.ts';
import { lacksPods } from '../../../lib/workloads/kube-events.ts';
import { asLost, type Pod } from '../../../lib/workloads/pods.ts';
import { selects } from '../../../lib/workloads/selector.ts';
import { type Template, templateName } from '../../../lib/workloads/templates.ts';
import {
  distinctOwners,
  ownsPodsDirectly,
  type WorkloadId,
} from '../../../lib/workloads/workload-id.ts';
import { isScaledAway, type Workload } from '../../../lib/workloads/workloads.ts';
import { digestSpecs } from '../../plan/state/index.ts';
import type { ObserveContext } from '../observe-context.ts';
import { selectedPods, whyWithoutSidecar, withOtherWorkloads } from '../pods/selected-pods.ts';
import {
  deliveriesOfPolicy,
  deliveriesWithoutHandle,
  type ObservedDeliveries,
} from './observe-deliveries.ts';
import { observeSuccession, type Succession, withoutLeftovers } from './succession.ts';

/** The pods that a policy selects, and their workloads. */
export type Workloads = {
  /** All selected pods, including terminating and ended ones. */
  readonly selected: readonly Pod[];
  /** The workloads of custom kinds, such as CloneSets. */
  readonly otherWorkloads: readonly string[];
  /**
   * Finds the workload of a selected pod or template by its key, which is the planner's name for
   * it.
   */
  readonly workloadOf: (key: string) => Workload | undefined;
  /** The current and earlier pod templates of the workloads. */
  readonly templates: readonly Template[];
  /** The workloads as the planner sees them. */
  readonly owners: readonly Owner[];
  /** A workload has a change that its controller has not observed yet. */
  readonly isChanging: boolean;
  /** How edits of each source reach the pods. Null if the policy's handle decides that. */
  readonly deliveries: ObservedDeliveries | null;
  /** Whether the workloads were deleted and created again under the same names. */
  readonly succession: Succession;
};

/** The returned `policy` has the handle that suits the workloads, if its author wrote none. */
export async function observeWorkloads(
  policy: ReloadPolicy,
  context: ObserveContext,
): Promise<Workloads & { readonly policy: ReloadPolicy }> {
  const { namespace } = policy.metadata;
  const generated = await deliveriesOfPolicy(policy, context);
  const findWorkload = (owner: WorkloadId) => context.workloadOf(namespace, owner);
  // When a node stops answering, Kubernetes marks only its Ready pods. So the node's own state is
  // used to mark all its pods as lost.
  const matching = selectedPods(policy, context.pods.list(namespace)).map((pod) =>
    asLost(pod, context.nodes.lostAt(pod.node ?? '')),
  );
  const found = mayReplacePods(policy)
    ? await withOtherWorkloads(matching, context.scales)
    : { pods: matching, workloads: new Map<string, Workload>() };

  const withPods = distinctOwners(found.pods);
  const hasOwnerWithPods = ({ owner }: Template) => owner !== null && withPods.has(owner.key);
  // A workload that has no pod yet is known by the labels that its pods will have.
  const isSelected = (it: Template) => hasOwnerWithPods(it) || selects(policy.spec.targets, it);
  // Orphaned templates are included, so that their pods do not count as leftovers of a deleted
  // workload.
  const related = context
    .templatesOf(namespace)
    .filter((it) => it.owner === null || isSelected(it));
  const present = withoutLeftovers({ pods: found.pods, templates: related }, findWorkload);
  const templates = followAborts(present.templates.filter(isSelected), findWorkload);
  const withTemplates = distinctOwners(templates);

  const stuck = new Map<string, Workload>();
  for (const { key, workload, pods } of findShortOfPods(withTemplates, present.pods, findWorkload))
    stuck.set(key, await context.refusals.withStuckReason(workload, pods));
  const workloadOf = (key: string) => {
    const owner = withPods.get(key) ?? withTemplates.get(key);
    if (owner === undefined) return undefined;
    return found.workloads.get(key) ?? stuck.get(key) ?? findWorkload(owner);
  };

  const owners = observeOwners(present.pods, templates, {
    workloadOf,
    isBounded: createBoundTest(policy, context),
    isLeftOut: (pod) => whyWithoutSidecar(policy, pod) !== null,
    now: context.now(),
  });
  const workloads = owners.flatMap(({ name }) => workloadOf(name) ?? []);
  const selection = { workloads, pods: present.pods, templates };
  const written = await deliveriesWithoutHandle(policy, selection, context);
  const deliveries = generated ?? written.deliveries;
  const isChanging = owners.some(({ name }) => workloadOf(name)?.isChanging === true);
  const specs = digestSpecs(owners);
  // A policy that now replaces pods may still have pods with the sidecar of an earlier delivery.
  // See `asUnpinnedPods`.
  const hasIdleSidecars =
    (generated !== null || written.isAlone) && alwaysReplacesPods(written.policy);
  return {
    policy: written.policy,
    selected: hasIdleSidecars ? asUnpinnedPods(present.pods, templates) : present.pods,
    otherWorkloads: [...found.workloads.keys()],
    workloadOf,
    templates,
    owners: deliveries?.canRunTwice ? owners.map((it) => ({ ...it, canRunTwice: true })) : owners,
    isChanging,
    deliveries,
    succession: observeSuccession(policy, { pods: present.pods, templates, specs }, findWorkload),
  };
}

function followAborts(
  templates: readonly Template[],
  findWorkload: (owner: WorkloadId) => Workload | undefined,
): readonly Template[] {
  return [...Map.groupBy(templates, ({ owner }) => owner?.key).values()].flatMap((own) => {
    const owner = own[0]?.owner;
    return owner ? renumberAfterAbort(own, findWorkload(owner)?.promotion) : own;
  });
}

/**
 * Yields each workload that lacks pods, with the pods that it has. The API server may be refusing
 * the others.
 */
function* findShortOfPods(
  owners: ReadonlyMap<string, WorkloadId>,
  allPods: readonly Pod[],
  findWorkload: (owner: WorkloadId) => Workload | undefined,
) {
  const podsByOwner = Map.groupBy(allPods, ({ owner }) => owner?.key);
  for (const [key, owner] of owners) {
    const workload = findWorkload(owner);
    const pods = (podsByOwner.get(key) ?? []).filter(({ phase }) => phase !== 'ended');
    if (workload !== undefined && lacksPods(workload, pods)) yield { key, workload, pods };
  }
}

/**
 * Several policies may select a workload, but only one rolls out its new templates in waves.
 * Returns a test of whether this policy is that one.
 */
function createBoundTest(
  { metadata: { namespace, uid } }: ReloadPolicy,
  context: ObserveContext,
): OwnerInput['isBounded'] {
  const policies = policiesIn(context.policies.list(namespace)).map((it) =>
    context.cache.newest(it),
  );
  return (newest) => {
    const bounding = boundingPolicy(newest, policies, context.isLabelled(namespace));
    return bounding?.metadata.uid === uid;
  };
}

/**
 * After a change from Watch to Restart, running pods still have the sidecar. They count as pods
 * without a pin: they run stable, and the next edit replaces them. So the returned copy of such a
 * pod has no slot, and refers to the live sources of its template instead of our copies.
 */
function asUnpinnedPods(pods: readonly Pod[], templates: readonly Template[]): readonly Pod[] {
  return pods.map((pod) => {
    if (!pod.managed) return pod;
    const usages = templates.find(({ name }) => name === templateOfPod(pod))?.usages;
    if (usages === undefined) return pod;
    const { slot: _, keysRead: _keys, ...unpinned } = pod;
    return { ...unpinned, refersTo: Object.keys(usages) };
  });
}

/** The name of the pod's ReplicaSet or ControllerRevision, if it has one. */
export function templateOfPod({
  owner,
  templateHash,
}: Pick<Pod, 'owner' | 'templateHash'>): string | undefined {
  return owner === null || templateHash === null ? undefined : templateName(owner, templateHash);
}

/** `isBounded`: whether this policy rolls out the workload's newest template in waves. */
type OwnerInput = Pick<Workloads, 'workloadOf'> & {
  readonly isBounded: (newest: Template) => boolean;
  /** The webhook has refused the pod this policy's sidecar. */
  readonly isLeftOut?: (pod: Pod) => boolean;
  readonly now: Millis;
};

/**
 * Describes the workloads of the pods and of the templates. `selected` includes terminating and
 * detached pods.
 */
export function observeOwners(
  selected: readonly Pod[],
  allTemplates: readonly Template[],
  { workloadOf, isBounded, isLeftOut = () => false, now }: OwnerInput,
): readonly Owner[] {
  const podsByOwner = Map.groupBy(selected, ({ owner }) => owner?.key);
  const templatesByOwner = Map.groupBy(allTemplates, ({ owner }) => owner?.key);
  const owners = new Map([
    ...distinctOwners(selected),
    ...[...distinctOwners(allTemplates)].filter(([key]) => workloadOf(key) !== undefined),
  ]);
  return [...owners].map(([name, owner]): Owner => {
    const pods = (podsByOwner.get(name) ?? []).filter(({ phase }) => phase !== 'ended');
    const active = pods.filter(({ terminating }) => !terminating);
    const detached = active
      .filter(({ isDetached }) => isDetached)
      .toSorted((a, b) => a.bornAt - b.bornAt);
    const workload = workloadOf(name);
    const {
      wanted = 0,
      surge = 0,
      unavailable = 0,
      firstOrdinal = 0,
      stuck = null,
      keepsPods,
      ownPace,
      surgesOnNodes,
      isPaused,
      createdAt,
      isOrdered,
      currentRevision,
    } = workload ?? {};
    // A workload that leaves old pods running does not roll its templates out.
    const rollsOutTemplates = workload !== undefined && !keepsPods;
    const ownTemplates = rollsOutTemplates ? (templatesByOwner.get(name) ?? []) : [];
    const templates = ownTemplates.toSorted((a, b) => b.number - a.number);
    const [newest] = templates;
    const isUnbounded = newest !== undefined && !isBounded(newest);
    const pace = ownPace ?? judgeNewPods(active, newest, isLeftOut);
    // These pods are about to go, so they cannot stand in for a missing one.
    const isLeaving = (pod: Pod) =>
      pod.isDetached ||
      (owner.kind === 'StatefulSet' && isScaledAway(pod.name, firstOrdinal, wanted));
    const staying = active.filter((pod) => !isLeaving(pod));
    const withPods = new Set(pods.map(templateOfPod));
    return {
      name,
      kind: owner.kind,
      templates: templates.map((template) => ({
        ...template,
        hasPods: withPods.has(template.name),
      })),
      ownPace: isUnbounded ? 'Unbounded' : pace,
      surgesOnNodes,
      wanted,
      surge,
      unavailable,
      firstOrdinal,
      isPaused,
      isOrdered,
      ...describeOldTemplate(currentRevision, newest, active),
      ...(workload === undefined && { isUnseen: true }),
      ...(workload?.generation !== undefined && { generation: workload.generation }),
      ...(createdAt !== undefined && { createdAt }),
      ...readAnnotations(workload),
      missing: Math.max(0, wanted - staying.length),
      detached: detached.map(({ uid }) => uid),
      detachedReady: detached.filter(({ readySince }) => readySince !== undefined).length,
      stuck: stuck ?? whyBlockedByTermination(owner, pods, now),
      ...describeArgoRollout(workload, templates, staying),
      ...describeLosses(workload, pods),
    };
  });
}

/** A wave would wait in vain for pods without the sidecar, and the release would never end. */
function judgeNewPods(
  active: readonly Pod[],
  newest: Template | undefined,
  isLeftOut: (pod: Pod) => boolean,
): 'LeftOut' | undefined {
  const newPods = active.filter((pod) => templateOfPod(pod) === newest?.name);
  return newPods.length > 0 && newPods.every(isLeftOut) ? 'LeftOut' : undefined;
}

/** Argo Rollouts may run two full sets. A pod of one cannot stand in for a pod of the other. */
function describeArgoRollout(
  workload: Workload | undefined,
  templates: readonly Template[],
  pods: readonly Pod[],
): Partial<Owner> {
  if (workload?.promotion === undefined) return {};
  const { promotion, wanted } = workload;
  const inSets = templates.reduce((sum, { size = 0 }) => sum + size, 0);
  return { promotion, missing: Math.max(0, Math.max(wanted, inSets) - pods.length) };
}

/**
 * Counts as Kubernetes does for `status.currentReplicas`. That field lags behind the pods that we
 * see.
 */
function describeOldTemplate(
  name: string | undefined,
  newest: Template | undefined,
  active: readonly Pod[],
): Pick<Owner, 'oldTemplate'> {
  if (name === undefined || name === newest?.name) return {};
  return { oldTemplate: { name, pods: active.filter((it) => templateOfPod(it) === name).length } };
}

/** The fields that change if pods are on nodes that do not answer. */
function describeLosses(workload: Workload | undefined, pods: readonly Pod[]): Partial<Owner> {
  const lost = pods.filter(({ lostAt }) => lostAt !== undefined);
  if (lost.length === 0) return {};
  const lastLossAt = lost.reduce((last, { lostAt = 0 }) => Math.max(last, lostAt), 0);
  const lostNodes = new Set(lost.map(({ node }) => node)).size;
  if (workload?.owner.kind !== 'DaemonSet') return { lastLossAt, lostNodes };

  // Exclude lost nodes from `wanted`. The DaemonSet usually does so itself, and reports their pods
  // as `misscheduled`. But it still counts these nodes if it tolerates every taint.
  const stillCounted = Math.max(0, lost.length - (workload.misscheduled ?? 0));
  const wanted = Math.max(0, workload.wanted - stillCounted);
  const present = pods.filter((pod) => pod.lostAt === undefined && !pod.terminating);
  return {
    lastLossAt,
    lostNodes,
    wanted,
    missing: Math.max(0, wanted - present.length),
    stranded: lost.filter(({ terminating }) => terminating).length,
  };
}

/** A healthy kubelet removes a pod within this time after the end of its grace period. */
const TERMINATION_MS: Millis = 60_000;

/**
 * Returns a message if a terminating pod blocks its successor, as in a StatefulSet or a DaemonSet.
 * If its node is down, the pod stays until a person deletes the pod or the node.
 */
function whyBlockedByTermination(
  owner: WorkloadId,
  pods: readonly Pod[],
  now: Millis,
): string | null {
  if (!ownsPodsDirectly(owner)) return null;
  // A DaemonSet wants no successor on a lost node.
  const blocking = pods.filter(({ lostAt }) => owner.kind !== 'DaemonSet' || lostAt === undefined);
  const pod = blocking.find(
    (it) => it.terminating && now >= (it.graceEndsAt ?? now) + TERMINATION_MS,
  );
  return pod === undefined
    ? null
    : `${pod.name} was deleted, and is still there. If its node is gone, delete the pod with --force`;
}

/** Maps the key of each owner to its template with the highest number. */
export function newestTemplates(
  templates: readonly Template[],
): ReadonlyMap<string | undefined, Template> {
  return new Map(
    templates
      .toSorted((a, b) => a.number - b.number)
      .map((template) => [template.owner?.key, template]),
  );
}

/** A workload's pods are moving to its newest template, or wait for that. */
export function isChangingTemplate({ templates: [newest, ...older] }: Owner): boolean {
  if (newest === undefined) return false;
  const isBoundByRollout = (newest.bound?.role ?? 'rest') !== 'rest';
  return isBoundByRollout || older.some(({ hasPods }) => hasPods);
}

/** What people have allowed by annotations of the workload. */
function readAnnotations(
  workload: Workload | undefined,
): Pick<Owner, 'canRunTwice' | 'restartsOnStable'> {
  const { canRunTwice, restartsOnStable } = workload ?? {};
  return { ...(canRunTwice && { canRunTwice }), ...(restartsOnStable && { restartsOnStable }) };
}
