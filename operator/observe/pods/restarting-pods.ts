/**
 * Converts pods and workloads for the planner, where pods get new config by being replaced. The
 * webhook "pins" such a pod: it points the pod at immutable copies of its sources, and records a
 * `slot` on it. A pod without a slot reads the live objects.
 */

import { MESSAGE_MAX } from '../../../crds/kind.ts';
import { HARMS, type Harm } from '../../../lib/model/delivery.ts';
import type {
  Millis,
  Pin,
  Progress,
  RemovedPod,
  Revision,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { type SourceRecord } from '../../../lib/model/source-table.ts';
import {
  findSource,
  type RevisionContent,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import { indexReferences, type SourceRef } from '../../../lib/sources/revisions.ts';
import { firstLine } from '../../../lib/text/one-line.ts';
import type { Container } from '../../../lib/workloads/containers.ts';
import { hasOptedIn } from '../../../lib/workloads/pod-marks.ts';
import { hasSecret } from '../../../lib/workloads/pod-spec.ts';
import { isAvailable, type Pod } from '../../../lib/workloads/pods.ts';
import { templateName } from '../../../lib/workloads/templates.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { isSince, mayReplaceDespite, RELEASE_STARTUP_MS } from '../../plan/pods/index.ts';
import { listCanaryTemplates } from '../../plan/releases/index.ts';
import { templateOfPod } from '../workloads/observe-workloads.ts';
import { copyOf, type PinnedCopies } from './pinned-copies.ts';

type CanaryTemplates = ReturnType<typeof listCanaryTemplates>;

export type PodInput = Partial<PinnedCopies> & {
  readonly contents: readonly RevisionContent[];
  /** The stable revision, or the sources' revision while there is no stable. */
  readonly stable: Revision | null;
  readonly candidate?: Revision | null;
  readonly canaryTemplates?: CanaryTemplates;
  /** The time of each source's last edit, keyed like `ConfigMap/web`. */
  readonly editedAt: ReadonlyMap<string, Millis>;
  /** The table of sources, as the last reconcile has left it. */
  readonly table?: readonly SourceRecord[];
  /** The namespace has the inject label, so its pods take part by default. */
  readonly isLabelled: boolean;
  readonly workloadOf: (key: string) => Workload | undefined;
  /** The name of the workload's newest template, such as `web-5d9c7b`. */
  readonly newestTemplateOf: (key: string) => string | undefined;
  readonly topologyOf: (pod: Pod) => TargetPod['topology'];
  /** Why no pod is replaced for an edit. */
  readonly harm?: Harm | null;
  readonly isGenerated?: boolean;
  /** The policy has `handle.restart`, so it sends nothing to a sidecar. */
  readonly isRestartOnly?: boolean;
  /** The sources that have become Live because they keep changing. */
  readonly madeLive?: readonly Pick<SourceRef, 'kind' | 'name'>[];
  /** New pods get a live Secret in place of a revoked value. */
  readonly hasRevoked?: boolean;
  /** A pod from before this time counts as unpinned if it reads a Secret live. */
  readonly pinsSecretsSince?: Millis;
  /** Why the API server refused to replace a pod, by pod uid. */
  readonly unreplaced: ReadonlyMap<string, string>;
  readonly now: Millis;
};

/** Why we may not replace the pods of a workload, or null. */
export type HarmOf = (workload: Workload) => Harm | null;

type ReplacedPod = TargetPod & { readonly pin: Pin };

export function findCanaryTemplates(
  progress: Progress | null,
  pods: readonly Pod[],
): CanaryTemplates {
  const releases = pods.map((pod) => ({ owner: pod.owner?.key, template: templateOfPod(pod) }));
  return listCanaryTemplates(progress, releases);
}

/** Converts a pod that gets a new revision by being replaced. */
export function restartingPod(pod: Pod, input: PodInput): ReplacedPod {
  const { unpinnable, readySince, begunAt, startupMs = 0, firstReadyAt = null } = pod;
  const workload = findWorkload(pod, input);
  const readyAt = readySince === undefined ? null : readySince + (workload?.minReadyMs ?? 0);
  const exits = pod.containers.reduce((most, it) => Math.max(most, countExits(it)), 0);
  const fitting = findFittingRevisions(pod, input);
  return {
    uid: pod.uid,
    name: pod.name,
    bornAt: pod.bornAt,
    managed: workload !== undefined && isPinnedOrPinnable(pod, input),
    // Such a pod has its revision from its creation on, so it is never `booting`.
    phase: 'running',
    ready: isAvailable(pod, workload?.minReadyMs ?? 0, input.now),
    unreadySince: pod.unreadySince,
    startedAt: listRestarts(pod),
    endedAt: [],
    ...(pod.probes && { probes: pod.probes }),
    ...(pod.isUnprobed && { isUnprobed: true }),
    topology: input.topologyOf(pod),
    link: { kind: 'connected' },
    running: null,
    asked: null,
    refused: null,
    pin: {
      isPinned: hasAllPins(pod, input),
      ...(hasLeftoverPin(pod, input) && { isLeftover: true }),
      ...(needsUnpin(pod, input) && { needsUnpin: true }),
      unpinnable: unpinnable === undefined ? null : firstLine(unpinnable, MESSAGE_MAX),
      ...fitting,
      ...(isOlderThanEdit(pod, input) && { mayBeOlder: true }),
      ...(hasUnprovedEdit(pod, input) && { hasUnprovedEdit: true }),
      // The clock of its node may be behind: no container starts before its pod is made.
      begunAt: begunAt === undefined ? null : Math.max(begunAt, pod.bornAt),
      ...(exits > 0 && { exits }),
      startupMs,
      firstReadyAt,
      readyAt,
      blocked: workload === undefined ? null : whyBlocked(pod, workload, fitting.on, input),
      unreplaced: input.unreplaced.get(pod.uid) ?? null,
      trouble: convertTrouble(pod),
    },
  };
}

function hasAllPins(pod: Pod, input: PodInput): boolean {
  return (pod.slot !== undefined && !lacksSecretPin(pod, input)) || readsNoSource(pod, input);
}

function convertTrouble(pod: Pod): Pin['trouble'] {
  const { trouble } = pod;
  if (trouble === undefined) return null;
  const { cause, isUnschedulable = false } = trouble;
  return { cause, message: sayTrouble(trouble, pod), isUnschedulable };
}

function findFittingRevisions(pod: Pod, input: PodInput) {
  const on = podRevisions(pod, input);
  const onCopies = pod.keysRead ? podRevisions(withAllKeysRead(pod), input) : on;
  return {
    on,
    ...(onCopies !== null && onCopies.length !== on?.length && { onCopies }),
    ...(pod.hasUnpinnedSecret && { partlyOn: findRevisionsOfCopies(pod, input) }),
  };
}

function findRevisionsOfCopies(
  { refersTo = [] }: Pod,
  { contents }: PodInput,
): readonly Revision[] {
  const { pinsOf } = indexReferences(refersTo);
  const matchesPod = (source: SourceContent) => pinsOf(source).every((it) => it === copyOf(source));
  return contents.filter(({ sources }) => sources.every(matchesPod)).map(({ name }) => name);
}

function withAllKeysRead(pod: Pod): Pod {
  const { keysRead: _, ...reader } = pod;
  return reader;
}

function findWorkload({ owner }: Pod, { workloadOf }: PodInput): Workload | undefined {
  return owner === null ? undefined : workloadOf(owner.key);
}

function lacksSecretPin({ hasUnpinnedSecret, bornAt }: Pod, input: PodInput): boolean {
  return hasUnpinnedSecret === true && bornAt < (input.pinsSecretsSince ?? 0);
}

function isPinnedOrPinnable({ slot, unpinnable, labels }: Pod, { isLabelled }: PodInput): boolean {
  if (slot !== undefined) return true;
  return unpinnable === undefined && hasOptedIn(labels, isLabelled);
}

function countExits({ starts, endedAt, lastRunMs }: Container): number {
  // `starts` misses a start in the same second as another. `lastRunMs` proves two restarts.
  const restarts = Math.max(starts.length - 1, lastRunMs === undefined ? 0 : 2);
  return restarts + (endedAt === null ? 0 : 1);
}

/** Until the pod is first Ready, the init containers that it waits for count like the app's. */
function listRestarts({
  containers,
  initializing,
  nativeSidecars = [],
  addedContainers = [],
  firstReadyAt,
}: Pod): readonly Millis[] {
  const awaited = initializing ? [initializing] : nativeSidecars.filter(({ ready }) => !ready);
  const counted = firstReadyAt === undefined ? [...awaited, ...containers] : containers;
  return counted
    .filter(({ name }) => !addedContainers.includes(name))
    .flatMap(({ starts }) => starts.slice(1));
}

/**
 * `running`: the revision that the pod's sidecar reported, or undefined. `startedAt`: the start of
 * the rollout.
 */
type Reloaded = {
  readonly hasSidecar: boolean;
  readonly running: Revision | undefined;
  readonly startedAt: Millis | null;
};

/** Converts a pod of a policy with `handle.restartOn`, while the policy replaces its pods. */
export function reloadedPod(
  pod: Pod,
  { hasSidecar, running, startedAt }: Reloaded,
  input: PodInput,
): ReplacedPod {
  // `keysRead` lacks the files that a sidecar delivers.
  const converted = restartingPod(hasSidecar ? withAllKeysRead(pod) : pod, input);
  const { pin } = converted;
  // A new pod without a sidecar missed the webhook, and stays managed. An older pod, or one that
  // the webhook left out, is unmanaged.
  const isLeftOut =
    pod.leftOut !== undefined || startedAt === null || !isSince(pod.bornAt, startedAt);
  if (!hasSidecar) return { ...converted, managed: converted.managed && !isLeftOut };
  const isStarting = pod.phase !== 'Running';
  const pinnedRevisions = pod.slot === undefined ? null : pin.on;
  // A running pod that has not reported to this leader may have reloaded since its creation. An
  // unknown revision is no reason to replace it.
  const assumedRevisions = isStarting || pinnedRevisions?.length ? pinnedRevisions : null;
  return {
    ...converted,
    managed: findWorkload(pod, input) !== undefined,
    pin: {
      ...pin,
      sidecar: isStarting ? 'starting' : 'running',
      on: running === undefined ? assumedRevisions : [running],
    },
  };
}

/**
 * Converts a pod of a release (a new pod template) under a policy that reloads. The pod starts with
 * the candidate instead of reloading it, and counts as pinned if it has the sidecar. The same holds
 * while `mode: Pin` adds the sidecars.
 */
export function podOfRelease(pod: Pod, reloaded: Reloaded, input: PodInput): ReplacedPod {
  const { pin, ...converted } = reloadedPod(pod, reloaded, input);
  const startupMs = Math.max(pin.startupMs, RELEASE_STARTUP_MS);
  const isPinned = reloaded.hasSidecar;
  return { ...converted, pin: { ...pin, isPinned, mayBeOlder: false, startupMs } };
}

/**
 * Converts a pod of a policy that leaves. The pod is `managed` while it has the policy's sidecar or
 * pin.
 */
export function leavingPod(pod: Pod, managed: boolean, input: PodInput): TargetPod {
  const converted = restartingPod(pod, input);
  const workload = findWorkload(pod, input);
  const whyCannotLeave =
    workload === undefined
      ? 'no controller recreates it: delete the pod yourself'
      : saySidecarInTemplate(workload);
  // Whatever such a pod reads equals stable, and no webhook is expected to pin its successor.
  const pin = {
    ...converted.pin,
    on: null,
    isPinned: true,
    unpinnable: null,
    blocked: whyCannotLeave ?? converted.pin.blocked,
  };
  return { ...converted, managed, pin };
}

/** Adds the pod's workload, its template, its number in a StatefulSet, and whether it is lost. */
export function withOwner(converted: TargetPod, pod: Pod): TargetPod {
  const ordinal =
    pod.owner?.kind === 'StatefulSet' ? (ordinalIn(pod.name) ?? undefined) : undefined;
  return {
    ...converted,
    owner: pod.owner?.key,
    template: templateOfPod(pod),
    ordinal,
    ...(pod.lostAt !== undefined && { isLost: true }),
  };
}

/**
 * The pods that are not targets any more, and still matter. `runningOf`: the revision that a pod's
 * sidecar reported.
 */
export function removedPods(
  selected: readonly Pod[],
  runningOf: (pod: Pod) => Revision | undefined,
  input: PodInput,
): readonly RemovedPod[] {
  return selected.flatMap((pod): readonly RemovedPod[] => {
    const { uid, name, bornAt, slot } = pod;
    const state = removalState(pod);
    if (state === null) return [];
    const running = runningOf(pod);
    const on = running === undefined ? revisionsAtCreation(pod, input) : [running];
    const unreplaced = input.unreplaced.get(uid);
    return [
      {
        uid,
        name,
        bornAt,
        template: templateOfPod(pod),
        state,
        on,
        ...(unreplaced !== undefined && { unreplaced }),
        ...(slot === undefined && !pod.managed && { isUnpinned: true as const }),
      },
    ];
  });
}

/** The revisions that fit the pod's pins. A pod without pins counts as stable. */
function revisionsAtCreation(pod: Pod, input: PodInput): readonly Revision[] {
  const reader = pod.managed ? withAllKeysRead(pod) : pod;
  const pinned = pod.slot === undefined ? null : podRevisions(reader, input);
  return pinned ?? [input.stable ?? ''];
}

function removalState(pod: Pod): RemovedPod['state'] | null {
  const { phase, terminating, isDetached, isEvicted, readySince } = pod;
  if (isEvicted) return 'evicted';
  const isLeaving = terminating || isDetached;
  if (phase === 'ended' || !isLeaving) return null;
  if (readySince !== undefined) return 'serving';
  return terminating ? null : 'unready';
}

/**
 * Converts a pod in kube-system or in the operator's namespace. The webhook is not called there,
 * and the operator may not replace pods there.
 */
export function systemPod(pod: Pod, input: PodInput): TargetPod {
  const unpinnable = `pods of namespace ${pod.namespace} are never replaced: use a handle that reloads, or mode: Observe`;
  return { ...restartingPod({ ...pod, unpinnable }, input), managed: false };
}

/**
 * The webhook has nothing to pin in such a pod, as after a release that removed the last source.
 */
function readsNoSource({ refersTo = [] }: Pod, { contents }: PodInput): boolean {
  const { isLive } = indexReferences(refersTo);
  return contents.length > 0 && !contents.some(({ sources }) => sources.some(isLive));
}

/**
 * An app's last output may quote its Secrets, so it is left out for a pod with Secrets. With the
 * cause `outside`, the text is not from the app.
 */
function sayTrouble({ cause, message, words }: NonNullable<Pod['trouble']>, pod: Pod): string {
  return words === null || (cause !== 'outside' && hasSecret(pod))
    ? message
    : `${message}: ${words}`;
}

/**
 * The revisions that have the pod's content, in the keys that it reads. A source that the pod reads
 * live counts with its content in stable. Null if the pod has no pin and stable is unknown.
 */
function podRevisions(
  { refersTo = [], keysRead, slot, hasLiveSecret }: Pod,
  input: PodInput,
): readonly Revision[] | null {
  const { contents, stable, hasRevoked } = input;
  // We do not know which value this pod has read. It is replaced once its successor can get a copy.
  if (hasLiveSecret && !hasRevoked) return [];
  const stableSources = contents.find(({ name }) => name === stable)?.sources ?? [];
  if (slot === undefined && stableSources.length === 0) return null;
  const { isLive, pinsOf, hasStable } = indexReferences(refersTo);
  // The sidecar of an earlier handle still provides the source, and no edit reaches it.
  const isLeftToSidecar = (source: SourceContent) =>
    input.isRestartOnly && hasStable(source) && pinsOf(source).length === 0;
  const matchesPod = (source: SourceContent) => {
    const fits = (copy: string) =>
      copy === copyOf(source) ||
      (keysRead !== undefined && input.readsSame?.(keysRead, copy, source) === true);
    // If stable does not have this source, the live object counts for every revision.
    const inStable =
      isLive(source) || isLeftToSidecar(source) ? findSource(stableSources, source) : undefined;
    return (inStable === undefined || fits(copyOf(inStable))) && pinsOf(source).every(fits);
  };
  return contents.filter(({ sources }) => sources.every(matchesPod)).map(({ name }) => name);
}

/**
 * The pod reads a live object that was edited after the pod started. A pinned pod can do so if the
 * object was added to the policy later.
 */
export function isOlderThanEdit({ refersTo = [], begunAt }: Pod, { editedAt }: PodInput): boolean {
  return begunAt !== undefined && refersTo.some((ref) => begunAt < (editedAt.get(ref) ?? 0));
}

function hasUnprovedEdit(pod: Pod, input: PodInput): boolean {
  const { refersTo = [], begunAt = Infinity } = pod;
  return (
    !hasAllPins(pod, input) &&
    (input.table ?? []).some(({ source, versions = [] }) => {
      const { verdict = 'stable' } = versions.findLast(({ since }) => since <= begunAt) ?? {};
      return verdict !== 'stable' && verdict !== 'revoked' && refersTo.includes(source);
    })
  );
}

/** The pod got its pin or its sidecar before its workload began to read its sources live. */
function hasLeftoverPin(
  { uid, slot, managed }: Pod,
  { isGenerated, contents, stable, lackingLiveEdit, pinnedInObserve }: PodInput,
): boolean {
  if (lackingLiveEdit?.has(uid) || pinnedInObserve?.has(uid)) return true;
  const isOurs = slot !== undefined || managed;
  if (!isGenerated || !isOurs) return false;
  return contents.find(({ name }) => name === stable)?.sources.length === 0;
}

function needsUnpin({ refersTo = [] }: Pod, { madeLive = [], harm }: PodInput): boolean {
  return harm == null && madeLive.some((it) => indexReferences(refersTo).pinsOf(it).length > 0);
}

function saySidecarInTemplate({ hasSidecar, owner }: Workload): string | null {
  return hasSidecar ? `${owner.key} has the sidecar in its own template: remove it there` : null;
}

/** With `handle.restart`, no edit would reach a successor that has the same sidecar again. */
function keepsItsSidecar(pod: Pod, workload: Workload, input: PodInput): boolean {
  if (!input.isRestartOnly || !workload.hasSidecar) return false;
  const { hasStable } = indexReferences(pod.refersTo ?? []);
  return input.contents.some(({ sources }) => sources.some(hasStable));
}

function isInTrouble({ readySince, trouble, lostAt }: Pod): boolean {
  return readySince === undefined && trouble !== undefined && lostAt === undefined;
}

/** Why the operator must not replace the pod, or null if it may. */
function whyBlocked(pod: Pod, workload: Workload, on: Pin['on'], input: PodInput): string | null {
  const { harm, newestTemplateOf, canaryTemplates, candidate, stable } = input;
  if (keepsItsSidecar(pod, workload, input)) return saySidecarInTemplate(workload);
  if (harm == null) return sayPendingRelease(pod, workload, newestTemplateOf);
  const hasNewTemplate = templateOfPod(pod) !== newestTemplateOf(workload.owner.key);
  const isCrashing = isInTrouble(pod);
  const lacksRevision = pod.slot !== undefined && on?.includes(candidate ?? stable ?? '') === false;
  const hasOutdatedPin = lacksRevision || input.lackingLiveEdit?.has(pod.uid) === true;
  // After the restart, a pod may only go back from failed content. A later edit asks for nothing.
  const release = canaryTemplates?.get(templateOfPod(pod) ?? '');
  const runsFailedContent = release?.hasFailed === true && on?.includes(stable ?? '') === false;
  const isCanaryOfRelease =
    workload.wanted > 1 && (release?.isComplete === false || runsFailedContent);
  const hasLocalData = workload.localData !== undefined;
  const facts = { isCrashing, hasOutdatedPin, hasLocalData, hasNewTemplate, isCanaryOfRelease };
  if (mayReplaceDespite(harm, facts)) return sayPendingRelease(pod, workload, newestTemplateOf);
  return `that could harm ${workload.owner.key}: ${HARMS[harm]}. Delete the pod when it is safe`;
}

/**
 * Says that the pod's successor would have another template, or returns null. This applies only if
 * the controller does not update old pods by itself.
 */
function sayPendingRelease(
  { name, owner, templateHash }: Pod,
  { keepsPods }: Workload,
  newestTemplateOf: PodInput['newestTemplateOf'],
): string | null {
  if (keepsPods === undefined || owner === null || templateHash === null) return null;
  const { updateRevision, currentRevision, partition } = keepsPods;
  const isBelowPartition = (ordinalIn(name) ?? 0) < partition;
  const next = isBelowPartition
    ? currentRevision
    : (updateRevision ?? newestTemplateOf(owner.key) ?? null);
  return next === null || next === templateName(owner, templateHash)
    ? null
    : `it would come back on ${next}: ${owner.key} has a release that is yet to be rolled out`;
}

function ordinalIn(name: string): number | null {
  const ordinal = /-([0-9]{1,8})$/.exec(name)?.[1];
  return ordinal === undefined ? null : Number(ordinal);
}
