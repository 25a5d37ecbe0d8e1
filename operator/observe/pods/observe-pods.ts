/** Converts the selected pods for the planner, and asks it whether they reload or are replaced. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { parseSourceKey } from '../../../crds/source.ts';
import { hasChosenHandle, mayReplacePods, ownedBy } from '../../../lib/inject/claim.ts';
import { HARMS, type Harm } from '../../../lib/model/delivery.ts';
import type { Revision, Situation, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { listRecords } from '../../../lib/model/source-table.ts';
import {
  findSource,
  type RevisionContent,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { mayLeaveNow } from '../../plan/holds/index.ts';
import { addsSidecarsNow } from '../../plan/move/index.ts';
import { isReleased, listUnpassedTemplates } from '../../plan/releases/index.ts';
import type { ObserveContext } from '../observe-context.ts';
import { findHarm, isOnlyPinned } from '../workloads/observe-deliveries.ts';
import { newestTemplates, templateOfPod, type Workloads } from '../workloads/observe-workloads.ts';
import { findHidingLoad } from './hidden-load.ts';
import { withMissingKeys } from './missing-keys.ts';
import { findPodsWithoutSidecar } from './missing-sidecars.ts';
import type { PinnedCopies } from './pinned-copies.ts';
import { createSidecarReader, type SidecarInput } from './reloading-pods.ts';
import {
  findCanaryTemplates,
  type HarmOf,
  isOlderThanEdit,
  leavingPod,
  type PodInput,
  podOfRelease,
  reloadedPod,
  removedPods,
  restartingPod,
  systemPod,
  withOwner,
} from './restarting-pods.ts';
import { addressesIn, budgetsOver, isTargetPod, topologyOf } from './selected-pods.ts';
import { makeRoom } from './small-volumes.ts';
import { isReplacedNow } from './startup-keys.ts';

type ReconcileInput = SidecarInput & {
  readonly workloads: Workloads;
  readonly reading: Reading;
  /** An older policy manages the same pods. */
  readonly hasConflict: boolean;
  readonly isBlockedByPreflight: boolean;
  /** The next edit, if some pods may lack the room for it. */
  readonly largeEdit: RevisionContent | null;
  readonly hasRevoked: boolean;
  readonly copies: PinnedCopies;
};

/**
 * Pods get a revision in one of three ways: their sidecar reloads the app, they are replaced, or
 * they leave the policy by being replaced.
 */
export function observePods(reconcileInput: ReconcileInput, context: ObserveContext) {
  const { policy, progress, workloads, contents, hasConflict } = reconcileInput;
  const { namespace } = policy.metadata;
  const { restart } = policy.spec.handle;
  const { selected } = workloads;
  const pods = hasConflict ? [] : withMissingKeys(selected.filter(isTargetPod), contents);
  const addresses = addressesIn(pods, policy);
  const input = buildPodInput(reconcileInput, context);
  const sidecars = createSidecarReader(reconcileInput, addresses, input.topologyOf, context);
  const { runningOf } = sidecars;

  const isOurs = ownedBy(policy);
  const isLeaving = isLeavingNow(reconcileInput, pods, context);
  const isObserving = policy.spec.mode === 'Observe';

  const hasOldPins = needsReplacedPins(policy, pods, input, addresses.size > 0);
  const { isReplacing, isReplacingNext } = judgeRestartOn(
    reconcileInput,
    pods,
    runningOf,
    hasOldPins,
  );
  const isSystemNamespace = ['kube-system', context.namespace].includes(namespace);
  const harmOf = createHarmLookup(policy, context);
  const missing = findPodsWithoutSidecar(policy, isSystemNamespace ? [] : pods, input, harmOf);
  // An edit of a startup key gets new pods anyway.
  const largeEdit = isReplacingNext ? null : reconcileInput.largeEdit;
  const harmOfRestart = isSystemNamespace ? (): Harm => 'OtherOwner' : harmOf;
  const room = makeRoom(largeEdit, policy, pods, input, harmOfRestart);
  const isPinMode = policy.spec.mode === 'Pin';
  const withOwnSidecar = pods.filter(({ uid }) => addresses.has(uid));
  const load = findHidingLoad(withOwnSidecar, input, harmOfRestart, context);
  const misfits = room.replaced.union(load.replaced);
  const renewed = isPinMode ? missing.awaitingSidecar.union(misfits) : misfits;
  const hasAnySidecar = addresses.size > 0;
  const { isAddingSidecars, situation: ofPinMode } = judgePinMode(reconcileInput, renewed, {
    isReplacing,
    hasOldPins,
    hasAnySidecar,
    isScaled: load.isScaled,
  });
  const replacesForContent = restart !== undefined || isReplacing;
  const usesReplacement = isObserving || isLeaving || replacesForContent || isAddingSidecars;
  /**
   * The first case that fits decides: observed, in a system namespace, leaving, getting its
   * sidecar, replaced, part of a release, or else reloaded.
   */
  const convertPod = (pod: Pod): TargetPod => {
    // Pods need no label to be observed.
    if (isObserving) return { ...restartingPod(pod, input), managed: true };
    if (usesReplacement && isSystemNamespace) return systemPod(pod, input);
    if (isLeaving) return leavingPod(pod, isOurs(pod), withLeavingHarm(policy, pod, input, harmOf));
    if (hasOldPin(policy, pod) && !isAddingSidecars)
      return { ...restartingPod(pod, input), ...(!usesReplacement && { managed: false }) };
    const hasSidecar = addresses.has(pod.uid);
    const reloaded = () => ({
      hasSidecar,
      running: runningOf(pod),
      startedAt: progress?.startedAt ?? null,
    });
    if (isAddingSidecars) {
      const isAwaiting = renewed.has(pod.uid);
      const { pin, ...converted } = podOfRelease(pod, reloaded(), input);
      const isPinned = hasSidecar && !isAwaiting;
      const mayBeOlder = isAwaiting && isOlderThanEdit(pod, input);
      const managed = hasSidecar || isAwaiting;
      return { ...converted, pin: { ...pin, isPinned, mayBeOlder }, managed };
    }
    if (isReplacing) return reloadedPod(pod, reloaded(), input);
    if (usesReplacement) return restartingPod(pod, input);
    if (isReleased(progress, templateOfPod(pod))) return podOfRelease(pod, reloaded(), input);
    return sidecars.convert(pod);
  };
  const asSeen = pods.map(convertPod);
  const convertedPods = isReplacing ? sidecars.withLoads(asSeen, pods) : asSeen;
  return {
    /** The link address of the policy's sidecar, by pod uid. */
    addresses,
    /** The policy has `restartOn`, and this rollout replaces its pods. */
    isReplacing,
    roomFault: room.fault,
    ...missing,
    isAddingSidecars,
    situation: {
      pods: pods.map((pod, i) => {
        const converted = withOwner(convertedPods[i] as TargetPod, pod);
        if (pod.uid === progress?.started?.trial?.uid && isReplaceable(pod, input, harmOfRestart))
          return { ...converted, isReplaceable: true };
        // While sidecars are added, a pod without one is judged like a pod without a pin.
        const followsKubelet = readsLive(policy, pod) && !(isAddingSidecars && converted.managed);
        return followsKubelet ? { ...converted, readsLive: true } : converted;
      }),
      removed: hasConflict ? [] : removedPods(selected, sidecars.runningOfRemoved, input),
      budgets: usesReplacement ? budgetsOver(pods, context.budgets.list(namespace)) : [],
      driver: usesReplacement ? 'replace' : 'reload',
      workloads: hasConflict ? [] : workloads.owners,
      ...(isReplacingNext && { isReplacingNext }),
      ...(isLeaving && { isLeaving }),
      ...ofPinMode,
      ...(input.isGenerated && { isGenerated: true }),
      ...(input.harm && { harm: input.harm }),
      ...(isObserving && { isObserving }),
    } satisfies Partial<Situation>,
  };
}

/** Asks once for each workload. */
function createHarmLookup(policy: ReloadPolicy, context: ObserveContext): HarmOf {
  const harms = new Map<string, Harm | null>();
  return (workload) => {
    const { key } = workload.owner;
    if (!harms.has(key)) harms.set(key, findHarm(policy, workload, context));
    return harms.get(key) ?? null;
  };
}

function isReplaceable(pod: Pod, input: PodInput, harmOf: HarmOf) {
  const workload = pod.owner === null ? undefined : input.workloadOf(pod.owner.key);
  if (workload === undefined || (input.harm ?? harmOf(workload)) !== null) return false;
  return restartingPod(pod, input).pin.blocked === null;
}

/** A policy that only reloads has not asked for restarts, so harm blocks its leave. */
function withLeavingHarm(
  policy: ReloadPolicy,
  { owner }: Pod,
  input: PodInput,
  harmOf: HarmOf,
): PodInput {
  const workload = owner === null ? undefined : input.workloadOf(owner.key);
  if (workload === undefined || mayReplacePods(policy)) return input;
  return { ...input, harm: input.harm ?? harmOf(workload) };
}

/**
 * With `restartOn`, pods reload for most edits, and are replaced only if a key that the app reads
 * at startup differs. `isReplacingNext`: they reload now, but the present content of the sources
 * will replace them.
 */
function judgeRestartOn(
  reconcileInput: ReconcileInput,
  pods: readonly Pod[],
  runningOf: (pod: Pod) => Revision | undefined,
  hasOldPins: boolean,
) {
  const { policy, progress, workloads, reading, contents } = reconcileInput;
  if (hasFailedCanary(reconcileInput, pods, runningOf))
    return { isReplacing: true, isReplacingNext: false };
  const { restartOn } = policy.spec.handle;
  if (restartOn === undefined) return { isReplacing: false, isReplacingNext: false };

  const input = {
    contents: hasChosenHandle(policy) ? withCommonSources(contents) : contents,
    progress,
    selected: workloads.selected,
    auto: reconcileInput.planned.auto,
  };
  const running = [...new Set(pods.map(runningOf))].filter((it) => it !== undefined);
  const isReplacing = isReplacedNow(restartOn, { ...input, running, hasOldPins });
  if (isReplacing || reading.kind !== 'present') return { isReplacing, isReplacingNext: false };

  const withNextRevision = { ...input, running: [...running, reading.revision.name] };
  return { isReplacing, isReplacingNext: isReplacedNow(restartOn, withNextRevision) };
}

/**
 * A canary of a failed release still runs the content that it started with. If only the harm has
 * chosen Watch, the app may never read the old files, so the canary goes back by being replaced. A
 * crashing canary reads them at its next start.
 */
function hasFailedCanary(
  { progress, workloads }: ReconcileInput,
  pods: readonly Pod[],
  runningOf: (pod: Pod) => Revision | undefined,
): boolean {
  const { deliveries, owners } = workloads;
  if (progress === null || progress.candidate !== null || deliveries === null) return false;
  const mayBeUnread = deliveries.sources.some(
    ({ delivery, reason }) => delivery === 'Watch' && reason in HARMS,
  );
  const canReplaceCanary = deliveries.harm !== 'OnDelete' && (owners[0]?.wanted ?? 0) > 1;
  if (!mayBeUnread || !canReplaceCanary) return false;
  const unpassed = listUnpassedTemplates(progress);
  return pods
    .filter((pod) => pod.trouble === undefined && unpassed.includes(templateOfPod(pod) ?? ''))
    .some((pod) => (runningOf(pod) ?? progress.stable) !== progress.stable);
}

/**
 * Applies `mode: Pin`, and fits the sidecars to a large edit or an autoscaler in the same way.
 * `isAddingSidecars`: the `renewed` pods are replaced now, so that their successors' sidecars fit.
 */
function judgePinMode(
  { policy: { spec }, progress, largeEdit }: ReconcileInput,
  renewed: ReadonlySet<Uid>,
  pods: Readonly<Record<'isReplacing' | 'hasOldPins' | 'hasAnySidecar' | 'isScaled', boolean>>,
) {
  const isPinMode = spec.mode === 'Pin';
  const usesPins = spec.handle.restart !== undefined;
  const wantsSidecars = renewed.size > 0;
  // Old pins make the next edit replace pods. They must not keep `pin` from doing so now.
  const isReplacing = pods.isReplacing && !pods.hasOldPins;
  const isAddingSidecars =
    !usesPins && addsSidecarsNow({ ...pods, isReplacing, progress, isWanted: wantsSidecars });
  const isWanted = isPinMode || largeEdit !== null || pods.isScaled;
  const isPinning = usesPins ? isPinMode : isAddingSidecars && isWanted;
  return {
    isAddingSidecars,
    situation: { ...(isPinning && { isPinning }), ...(wantsSidecars && { wantsSidecars }) },
  };
}

/** The policy reloads its pods by now, but this pod is pinned and has no sidecar. */
function hasOldPin(policy: ReloadPolicy, pod: Pod): boolean {
  return hasChosenHandle(policy) && policy.spec.handle.restartOn !== undefined && isOnlyPinned(pod);
}

/** A pinned pod that only a person may replace must not keep edits from pods with a sidecar. */
function needsReplacedPins(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  input: PodInput,
  hasAnySidecar: boolean,
): boolean {
  const maySkip = input.harm != null && hasAnySidecar;
  return pods
    .filter((pod) => hasOldPin(policy, pod))
    .some((pod) => !maySkip || restartingPod(pod, input).pin.blocked === null);
}

/** The pod should reload, but has neither a sidecar nor a pin. So it reads the sources directly. */
function readsLive(policy: ReloadPolicy, pod: Pod): boolean {
  const shouldReload = hasChosenHandle(policy) && policy.spec.handle.restart === undefined;
  return shouldReload && !pod.managed && pod.slot === undefined;
}

/**
 * Whether the time has come to act on `mode: Leave`, which takes our pins and sidecars out of the
 * pods.
 */
function isLeavingNow(
  { policy, reading, progress, isBlockedByPreflight }: ReconcileInput,
  pods: readonly Pod[],
  context: Pick<ObserveContext, 'isLabelled'>,
): boolean {
  if (policy.spec.mode !== 'Leave') return false;
  return mayLeaveNow({
    progress,
    live: reading.kind === 'present' ? reading.revision.name : null,
    isBlockedByPreflight,
    hasManagedPods: pods.some(ownedBy(policy)),
    isLabelled: context.isLabelled(policy.metadata.namespace),
  });
}

/** Collects what the conversion of every pod needs. */
function buildPodInput(
  { policy, progress, workloads, reading, contents, now, hasRevoked, copies }: ReconcileInput,
  context: ObserveContext,
): PodInput {
  const { uid, namespace } = policy.metadata;
  const { templates, workloadOf } = workloads;
  const spreadKeys = [...new Set(policy.spec.waves.flatMap(({ spread }) => spread ?? []))];
  const newest = newestTemplates(templates);
  const harm = workloads.deliveries?.harm ?? null;
  const isLiveStable = progress?.candidate == null && reading.kind === 'present';
  const stableSources = contents.find(({ name }) => name === progress?.stable)?.sources;
  const madeLive = (workloads.deliveries?.sources ?? [])
    .filter(({ reason }) => reason === 'KeepsChanging')
    .map(({ source }) => parseSourceKey(source))
    // While stable still has the source, a pod's successor would get a copy again.
    .filter((source) => !findSource(stableSources, source));
  return {
    ...copies,
    contents,
    candidate: progress?.candidate ?? null,
    ...(harm !== null && { canaryTemplates: findCanaryTemplates(progress, workloads.selected) }),
    isLabelled: context.isLabelled(namespace),
    stable: progress?.stable ?? (isLiveStable ? reading.revision.name : null),
    editedAt: reading.kind === 'present' ? reading.editedAt : new Map(),
    table: listRecords(policy.status),
    workloadOf,
    newestTemplateOf: (owner) => newest.get(owner)?.name,
    topologyOf: (pod) => topologyOf(pod, spreadKeys, context.nodes.get),
    harm,
    isGenerated: hasChosenHandle(policy),
    isRestartOnly: policy.spec.handle.restart !== undefined,
    madeLive,
    hasRevoked,
    // An unpinned pod that is made during a rollout would hold that rollout, as a sign that the
    // webhook is away. And while a source is missing, a successor would get no pin either.
    ...(reading.kind === 'present' && {
      pinsSecretsSince: progress?.candidate == null ? Infinity : (progress.startedAt ?? 0),
    }),
    unreplaced: context.cache.unreplaced.get(uid) ?? new Map<string, string>(),
    now,
  };
}

/** A source that joins or leaves a generated policy is not an edit, and must replace no pod. */
function withCommonSources(contents: readonly RevisionContent[]): readonly RevisionContent[] {
  const isInAll = (source: SourceContent) => contents.every((it) => findSource(it.sources, source));
  return contents.map((it) => ({ ...it, sources: it.sources.filter(isInAll) }));
}
