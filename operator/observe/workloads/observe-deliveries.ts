/**
 * Collects the input for lib/delivery/choose-deliveries.ts. A "delivery" is the way in which an
 * edit of one source reaches the pods, such as Watch or Restart. This file also finds a profile's
 * counters.
 * A workload's "shape" is the part of its pod template that says how it uses its sources.
 */

import type { Profile } from '../../../crds/profile.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sourcesOf, withoutHash } from '../../../crds/source.ts';
import {
  chooseDeliveries,
  type Deliveries,
  type DeliveryInput,
  harmOfReplacing,
  type SourceState,
} from '../../../lib/delivery/choose-deliveries.ts';
import { type ConfigShape, EMPTY_SHAPE } from '../../../lib/delivery/config-shape.ts';
import { canRunTwice } from '../../../lib/delivery/delivery-fields.ts';
import { chooseWithoutHandle } from '../../../lib/delivery/policy-deliveries.ts';
import { profilesOfClass, recognizePrograms } from '../../../lib/delivery/recognize-programs.ts';
import {
  alwaysReplacesPods,
  hasRefusedEdit,
  isGenerated,
  takesNoPods,
} from '../../../lib/inject/claim.ts';
import { lacksMemory } from '../../../lib/inject/sidecar-resources.ts';
import type { Harm } from '../../../lib/model/delivery.ts';
import { readNames } from '../../../lib/model/source-table.ts';
import { findBans } from '../../../lib/policy/binding-bans.ts';
import { withChosenFields } from '../../../lib/policy/chosen-fields.ts';
import { rememberedIn } from '../../../lib/policy/policy-status.ts';
import { isInRollout } from '../../../lib/policy/protection.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { sourceFor } from '../../../lib/sources/names.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import { joinBounds } from '../../../lib/workloads/namespace-limits.ts';
import { isOtherOwner } from '../../../lib/workloads/pod-owner.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { matchesNodeLabels, type Selectable, selects } from '../../../lib/workloads/selector.ts';
import { type WorkloadId, workloadId } from '../../../lib/workloads/workload-id.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { findTooFastSources } from '../../plan/holds/index.ts';
import type { ObserveContext } from '../observe-context.ts';
import { isAlive } from '../pods/selected-pods.ts';
import { type Discovery, listStableSources } from '../sources/discover.ts';

export type DeliveryContext = Pick<
  ObserveContext,
  'workloadOf' | 'shapeOf' | 'classOf' | 'bindingClassIn' | 'deliveryIn' | 'limitRanges'
> & {
  readonly discovery: Pick<Discovery, 'stateOf'>;
  /** The labels of each node. An operator that is limited to some namespaces sees no nodes. */
  readonly nodes: Pick<ObserveContext['nodes'], 'list'>;
};

export type ObservedDeliveries = Deliveries & { readonly canRunTwice: boolean };

type Subject = {
  readonly namespace: string;
  readonly owner: WorkloadId;
  readonly className: string;
  /** The workload's policy, if it has one already. */
  readonly policy: ReloadPolicy | undefined;
};

type Selection = {
  readonly workloads: readonly Workload[];
  readonly pods: readonly Pod[];
  readonly templates: readonly Selectable[];
};

/** Null for a policy that a person wrote: see {@link deliveriesWithoutHandle}. */
export async function deliveriesOfPolicy(
  policy: ReloadPolicy,
  context: DeliveryContext,
): Promise<ObservedDeliveries | null> {
  const {
    targets: { workload },
    mode,
    className = '',
  } = policy.spec;
  if (!isGenerated(policy) || workload === undefined || mode === 'Observe') return null;
  const owner = workloadId(workload.kind, workload.name);
  return await observeDeliveries(
    { namespace: policy.metadata.namespace, owner, className, policy },
    context,
  );
}

/**
 * Chooses the deliveries and the handle of a written policy that has none. The returned policy has
 * that handle. Any other policy has no deliveries here.
 */
export async function deliveriesWithoutHandle(
  policy: ReloadPolicy,
  { workloads, pods, templates }: Selection,
  context: DeliveryContext & Pick<ObserveContext, 'policies'>,
) {
  const { namespace, name, uid } = policy.metadata;
  const { className = '', mode } = policy.spec;
  const entry = context.policies.get(`${namespace}/${name}`);
  if (entry?.kind !== 'policy' || !entry.hasNoHandle || isGenerated(policy))
    return { policy: withChosenFields(policy, undefined), deliveries: null, isAlone: false };

  const spec = entry.unchosenSpec ?? entry.policy.spec;
  const inputs: DeliveryInput[] = [];
  for (const workload of mode === 'Observe' ? [] : workloads) {
    const { owner } = workload;
    const found = context.shapeOf(namespace, owner) ?? EMPTY_SHAPE;
    // Another owner's shape comes from its pods, so it may name our copies in place of sources.
    const shape = isOtherOwner(owner) ? { ...found, uses: [] } : found;
    const subject = { namespace, owner, className, policy };
    inputs.push({ ...(await collectInput(subject, workload, shape, context)), tooFast: [] });
  }
  // A generated policy gives way to this one.
  const isAlone = !policiesIn(context.policies.list(namespace))
    .filter((it) => it.metadata.uid !== uid && !isGenerated(it) && !takesNoPods(it))
    .some((other) =>
      (templates[0] ? templates : pods).some((it) => selects(other.spec.targets, it)),
    );
  const stored = policy.status?.memory?.chosen;
  const mayAddSidecar = maySidecarBeChosen(policy, workloads, isAlone);
  const hasPinnedPods = pods.some(isOnlyPinned);
  const deliveries = chooseWithoutHandle(spec, inputs, { mayAddSidecar, hasPinnedPods });
  // Sidecars may have the candidate's files, so they stay under control until the rollout has
  // ended. And a workload that is created again needs the handle for its first pod.
  const kept = isInRollout(policy) || inputs.length === 0 ? stored : undefined;
  const fields = deliveries?.fields.handle ? deliveries.fields : kept;
  return {
    policy: withChosenFields({ ...policy, spec }, fields),
    deliveries: deliveries && { ...deliveries, canRunTwice: false },
    isAlone,
  };
}

function maySidecarBeChosen(
  policy: ReloadPolicy,
  workloads: Selection['workloads'],
  isAlone: boolean,
): boolean {
  if (workloads.some(({ owner }) => isOtherOwner(owner))) return false;
  // A first sidecar may make another source Live, and new pods would then read its refused edit.
  return policy.status?.memory?.chosen !== undefined || (isAlone && !hasRefusedEdit(policy));
}

/** Why we may not replace the workload's pods to add or remove a sidecar, or null. */
export function findHarm(
  { metadata, spec }: ReloadPolicy,
  workload: Workload,
  context: Pick<DeliveryContext, 'shapeOf' | 'classOf'>,
): Harm | null {
  const shape = context.shapeOf(metadata.namespace, workload.owner) ?? EMPTY_SHAPE;
  const profiles = profilesOfClass(context.classOf(spec.className ?? ''));
  const harm = harmOfReplacing(workload, recognizePrograms(shape, profiles));
  if (harm === null) return null;
  const { sources } = chooseDeliveries({ workload, shape, profiles, categories: new Map() });
  return sources.some(({ delivery }) => delivery === 'Restart') ? null : harm;
}

/** Null if the workload is gone. */
export async function observeDeliveries(
  subject: Subject,
  context: DeliveryContext,
): Promise<ObservedDeliveries | null> {
  const workload = context.workloadOf(subject.namespace, subject.owner);
  const shape = context.shapeOf(subject.namespace, subject.owner);
  if (workload === undefined || shape === undefined) return null;
  const deliveries = chooseDeliveries(await collectInput(subject, workload, shape, context));
  return { ...deliveries, canRunTwice: canRunTwice(deliveries, shape) };
}

async function collectInput(
  { namespace, className, policy }: Subject,
  workload: Workload,
  shape: ConfigShape,
  context: DeliveryContext,
): Promise<DeliveryInput> {
  const followed = sourcesOf(policy?.spec.sources ?? []).map(keyOfSource);
  const inStable = listStableSources(policy);
  const names = readNames(policy?.status);
  const liveBan = findBans(namespace, context).live;
  const sourceStates = new Map<string, SourceState>();
  for (const { source } of shape.uses) {
    const isInStable = inStable.has(sourceFor(names, source)) || inStable.has(withoutHash(source));
    const state = await context.discovery.stateOf(source, workload, isInStable);
    // A source keeps its delivery while it is deleted and created again. The policy lists it
    // without the hash that kustomize appends to its name.
    const isAwaited = state === 'missing' && followed.includes(withoutHash(source));
    // Otherwise an editor could make a stable Secret Live, by creating it again with the TLS type.
    const staysConfig = state === 'certificate' && isInStable && liveBan !== null;
    if (!isAwaited) sourceStates.set(source, staysConfig ? 'config' : state);
  }

  const profiles = profilesOfClass(context.classOf(className));
  const wanted = expectedPods(workload, policy, context);
  return {
    workload: { ...workload, wanted },
    shape,
    profiles,
    categories: sourceStates,
    liveBan,
    namespaceDelivery: context.deliveryIn(namespace),
    lacksMemory: lacksMemory(joinBounds(context.limitRanges.list(namespace))),
    hasSidecarFailed: policy?.status?.memory?.hasSidecarFailed,
    tooFast: policy === undefined ? [] : listTooFast(policy),
  };
}

/** The sources that were made Live earlier, and those that the planner finds too fast now. */
function listTooFast(policy: ReloadPolicy): readonly string[] {
  const { deliveries = [], candidateRevision } = policy.status ?? {};
  const found = findTooFastSources({
    backlog: rememberedIn(policy.status).backlog,
    hasCandidate: candidateRevision !== undefined,
    mayReplacePods: alwaysReplacesPods(policy) || policy.spec.handle.restartOn?.auto === true,
  });
  return deliveries
    .filter(
      (it) =>
        ['KeepsChanging', 'TooFastForAuto'].includes(it.reason) || found.includes(keyOfSource(it)),
    )
    .map(keyOfSource);
}

/** The number of pods for which deliveries are chosen, even if the workload now wants none. */
function expectedPods(
  { wanted, nodes: selectors = [] }: Workload,
  policy: ReloadPolicy | undefined,
  { nodes }: DeliveryContext,
): number {
  if (wanted > 0) return wanted;

  // A DaemonSet creates its first pods before its status says how many it wants.
  const fitting = nodes
    .list()
    .filter((labels) => selectors.some((it) => matchesNodeLabels(it, labels)));
  if (fitting.length > 0) return fitting.length;

  // A single-pod workload that is scaled to zero for maintenance keeps its delivery.
  const harm = policy?.status?.memory?.harm;
  const hadOnePod = harm === 'OnlyPodStops' || harm === 'OnlyPodHoldsState';
  return hadOnePod ? 1 : 0;
}

/** The pod has a pin and no sidecar, so it gets an edit only by being replaced. */
export function isOnlyPinned(pod: Pod): boolean {
  return pod.slot !== undefined && !pod.managed && isAlive(pod);
}

/** The counters that a profile names for a program of the workload. */
export function findCounters(
  { metadata, spec }: ReloadPolicy,
  owner: WorkloadId | null | undefined,
  context: Pick<DeliveryContext, 'shapeOf' | 'classOf'>,
): Profile['counters'] {
  const shape = owner && context.shapeOf(metadata.namespace, owner);
  if (!shape) return undefined;
  const programs = recognizePrograms(shape, profilesOfClass(context.classOf(spec.className ?? '')));
  return programs.find(({ profile }) => profile.counters)?.profile.counters;
}
