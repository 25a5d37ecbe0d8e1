/**
 * Decides which policies act on a pod, and which sidecar belongs to which policy. Where policies
 * conflict, the oldest wins. A policy either reloads a pod through a sidecar, or replaces the pod
 * by one that is pinned to a fixed copy of the config.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf, sourcesOfPolicy } from '../../crds/source.ts';
import type { Labels, Metadata } from '../kube/client.ts';
import { isUnprotected } from '../model/delivery.ts';
import { judgeLive } from '../model/live-verdict.ts';
import type { LiveVerdict, Traits } from '../model/reason-traits.ts';
import { traitsOf } from '../model/reasons.ts';
import { findSource } from '../sources/content.ts';
import { indexReferences, stableName, stableNameFor } from '../sources/revisions.ts';
import { hasNewChecksums } from '../workloads/checksums.ts';
import {
  GENERATED_LABEL,
  hasOptedIn,
  SIDECAR_CONTAINER,
  sidecarNameFor,
} from '../workloads/pod-marks.ts';
import { isOtherOwner, ownerOf } from '../workloads/pod-owner.ts';
import type { Pod } from '../workloads/pods.ts';
import { type Selectable, selects } from '../workloads/selector.ts';
import { workloadId } from '../workloads/workload-id.ts';

/** Returns the labels and the workload of a pod that is being created. */
export function identify(metadata: Metadata = {}): Selectable {
  const { owner, controller } = ownerOf(metadata);
  return { labels: metadata.labels ?? {}, owner, ...(controller && { controller }) };
}

/** The policies that select the pod, the oldest first. */
export function policiesSelecting(
  pod: Selectable,
  policies: readonly ReloadPolicy[],
): readonly ReloadPolicy[] {
  return policies
    .filter(
      (policy) =>
        policy.metadata.deletionTimestamp === undefined &&
        !takesNoPods(policy) &&
        selects(policy.spec.targets, pod),
    )
    .toSorted((a, b) => (isOlder(a, b) ? -1 : 1));
}

/**
 * The policy that replaces the pod. A pod can be pinned to only one revision, so the oldest wins.
 */
export function replacingPolicy(
  pod: Selectable,
  policies: readonly ReloadPolicy[],
): ReloadPolicy | null {
  return policiesSelecting(pod, policies).find(mayReplacePods) ?? null;
}

/**
 * The one policy that rolls out a workload's new pod templates in waves: the policy that replaces
 * the pods, or else the oldest. Null if that policy is not ready for it, or has turned it off.
 * `isLabelled`: the namespace has our label.
 */
export function boundingPolicy(
  { labels, owner, isTooLarge }: Selectable & { readonly isTooLarge?: true },
  policies: readonly ReloadPolicy[],
  isLabelled: boolean,
): ReloadPolicy | null {
  // Such pods get no pin and no sidecar, so a wave of them would never pass.
  if (isTooLarge) return null;
  const selecting = policiesSelecting({ labels, owner }, policies);
  const policy = selecting.find(mayReplacePods) ?? selecting[0];
  if (policy === undefined || !hasOptedIn(labels, isLabelled)) return null;
  const { spec, status } = policy;
  // No edit can come with this template. A pod that we delay could start on a later edit, and we
  // may not replace that pod.
  const { harm, holds: fences = [] } = status?.memory ?? {};
  const isFenceHarmful = readsLive(policy) && harm !== undefined && fences.length === 0;
  if (isFenceHarmful && spec.releases !== 'All') return null;
  const isTurnedOff = spec.releases === 'None' || spec.mode === 'Leave';
  const hasStable = status?.stableRevision !== undefined;
  const hasConflict = hasReason(policy, 'PolicyConflict');
  return isTurnedOff || !hasStable || hasConflict ? null : policy;
}

/**
 * Whether a controller replaces the pod when it ends. Only then may the pod be pinned: a pod of a
 * Job or a game server would keep its revision for ever. For controllers of other kinds, the
 * policy's status has the answer.
 */
export function isRecreatedByController(
  metadata: Metadata | undefined,
  { status }: ReloadPolicy,
): boolean {
  const { owner, controller } = ownerOf(metadata);
  if (owner !== null) return true;
  if (controller === undefined) return false;
  const { key } = workloadId(controller.kind, controller.name);
  return status?.memory?.otherWorkloads?.includes(key) ?? false;
}

/** The policy replaces pods: for each edit, or for some (`handle.restartOn`). */
export function mayReplacePods(policy: ReloadPolicy): boolean {
  return alwaysReplacesPods(policy) || policy.spec.handle.restartOn !== undefined;
}

/** The policy replaces pods for each edit, so that they need no sidecar. */
export function alwaysReplacesPods({ spec }: ReloadPolicy): boolean {
  return spec.handle.restart !== undefined;
}

/**
 * Whether the policy has begun to leave: its pods are being replaced by pods without a sidecar or a
 * pin. Until then, new pods still get them. Leaving does not begin while a bad edit is in
 * quarantine.
 */
export function isLeaving(policy: ReloadPolicy): boolean {
  return policy.spec.mode === 'Leave' && hasReason(policy, 'Leaving', 'Left');
}

/** Whether the policy has left: no pod has its sidecar or its pin any more. */
export function hasLeft(policy: ReloadPolicy): boolean {
  return policy.spec.mode === 'Leave' && hasReason(policy, 'Left');
}

export function hasReason({ status }: Judged, ...codes: readonly string[]): boolean {
  return status?.reasons?.some(({ reason }) => codes.includes(reason)) ?? false;
}

export function hasReasonOfKind({ status }: Judged, kind: Traits['kind']): boolean {
  return status?.reasons?.some((it) => traitsOf(it)?.kind === kind) ?? false;
}

/**
 * Whether the operator made the policy for a workload. The label has the policy's name, so a
 * person's copy with another name is not generated.
 */
export function isGenerated({ metadata }: Pick<ReloadPolicy, 'metadata'>): boolean {
  return metadata.labels?.[GENERATED_LABEL] === metadata.name;
}

/** Whether the operator has chosen the policy's handle. Nobody has then asked for a sidecar. */
export function hasChosenHandle(policy: ReloadPolicy): boolean {
  return isGenerated(policy) || policy.status?.memory?.chosen !== undefined;
}

/** Whether the operator made the policy for an owner that it knows only by its pods. */
export function isForOtherOwner(policy: ReloadPolicy): boolean {
  const { workload } = policy.spec.targets;
  return isGenerated(policy) && workload !== undefined && isOtherOwner(workload);
}

/** Whether the policy leaves all edits to Kubernetes, because a restart could harm its workload. */
export function readsLive({ spec, status }: ReloadPolicy): boolean {
  return spec.sources.length === 0 && (status?.deliveries ?? []).some(isUnprotected);
}

/** Whether the policy leaves or only observes. New pods then get no sidecar and no pin from it. */
export function takesNoPods(policy: ReloadPolicy): boolean {
  return policy.spec.mode === 'Observe' || isLeaving(policy);
}

export function isOlder({ metadata: a }: ReloadPolicy, { metadata: b }: ReloadPolicy): boolean {
  if (a.uid === b.uid) return false;
  const [createdA, createdB] = [a.creationTimestamp ?? '', b.creationTimestamp ?? ''];
  return createdA < createdB || (createdA === createdB && a.name < b.name);
}

/**
 * Returns a test for whether an older policy has a source, too. It reads each policy at most once,
 * and stops at a match.
 */
export function sharedWithOlder(
  policy: ReloadPolicy,
  policies: readonly ReloadPolicy[],
): (source: Pick<Source, 'kind' | 'name'>) => boolean {
  const unread = policies.filter(
    (other) => other.metadata.deletionTimestamp === undefined && isOlder(other, policy),
  );
  const found = new Set<string>();
  return (source) => {
    const wanted = `${source.kind}/${source.name}`;
    while (!found.has(wanted)) {
      const older = unread.pop();
      if (older === undefined) return false;
      for (const { kind, name } of sourcesOfPolicy(older)) found.add(`${kind}/${name}`);
    }
    return true;
  };
}

/**
 * Returns a function that names the object from which a new sidecar takes its first files, before
 * it is connected. That is `<source>-stable`. If an older policy shares the source, the name also
 * contains this policy's name. A policy writes that object only when it has a stable revision, and
 * may need running pods to get one. Until then, its pods use the older policy's object.
 */
export function createBootstrapNamer(
  policy: ReloadPolicy,
  policies: readonly ReloadPolicy[],
): (source: Pick<Source, 'kind' | 'name'>) => string {
  const hasStable = policy.status?.stableRevision !== undefined;
  if (!hasStable) return ({ name }) => stableName(name);
  const isShared = sharedWithOlder(policy, policies);
  return ({ kind, name }) =>
    isShared({ kind, name }) ? stableNameFor(name, policy.metadata.name) : stableName(name);
}

/** The name of the policy's sidecar container in a pod; null where it has none there. */
type SidecarOf = (pod: Pick<Pod, 'managed' | 'sidecars' | 'refersTo'>) => string | null;

/** Whether a pod has the policy's sidecar or pin. */
export function ownedBy(policy: ReloadPolicy): (pod: Pod) => boolean {
  // The webhook writes the slot annotation only when it pins a pod.
  if (alwaysReplacesPods(policy)) return ({ slot }) => slot !== undefined;
  const sidecar = sidecarOf(policy);
  return (pod) => sidecar(pod) !== null;
}

/**
 * Returns a function that finds the policy's sidecar in a pod.
 *
 * If several policies reload a pod, each sidecar is named after its policy. Otherwise the sidecar
 * has the default name, and belongs to the policy whose `<source>-stable` objects the pod mounts.
 * So a policy that is recreated under another name keeps its pods, and an unrelated policy cannot
 * take them.
 */
export function sidecarOf({ metadata, spec }: Pick<ReloadPolicy, 'metadata' | 'spec'>): SidecarOf {
  const namedSidecar = sidecarNameFor(metadata.name);
  /** The pods of a template share their list of references, so one answer serves them all. */
  let last: { readonly refersTo: Pod['refersTo']; readonly isOurs: boolean } | undefined;
  return ({ managed: hasUnnamedSidecar, sidecars, refersTo }) => {
    if (sidecars?.includes(namedSidecar)) return namedSidecar;
    if (!hasUnnamedSidecar) return null;
    if (last === undefined || last.refersTo !== refersTo)
      last = { refersTo, isOurs: claimsUnnamedSidecar(spec, refersTo) };
    return last.isOurs ? SIDECAR_CONTAINER : null;
  };
}

function claimsUnnamedSidecar(spec: ReloadPolicy['spec'], refersTo: Pod['refersTo'] = []): boolean {
  const stableReferences = refersTo.filter((ref) => ref.endsWith('-stable'));
  // A sidecar that was written by hand may have no source to start on.
  if (stableReferences.length === 0) return true;
  return sourcesOf(spec.sources).some(indexReferences(stableReferences).hasStable);
}

/**
 * Returns why the older policy keeps this policy from these pods. Returns null if both can share
 * the pods. They conflict if both replace a pod, if both need the same volume, or if both claim the
 * same sidecar.
 */
export function conflictWith(
  older: ReloadPolicy,
  policy: ReloadPolicy,
  pods: readonly Pod[],
): string | null {
  const olderName = older.metadata.name;
  if (older.metadata.deletionTimestamp !== undefined || takesNoPods(older)) return null;
  const sharedPods = pods.filter((pod) => selects(older.spec.targets, pod));
  const [first] = sharedPods;
  if (first === undefined) return null;
  const effect = 'This policy rolls out nothing';
  if (alwaysReplacesPods(older) && alwaysReplacesPods(policy))
    return `conflict: pod ${first.name} is replaced by the older policy ${olderName}, which rolls out the sources of both. ${effect}`;
  if (mayReplacePods(older) && mayReplacePods(policy))
    return `conflict: pod ${first.name} is replaced by the older policy ${olderName} too. ${effect}`;

  const [sidecarOfOlder, sidecarOfPolicy] = [sidecarOf(older), sidecarOf(policy)];
  const sources = sourcesOf(policy.spec.sources);
  const sharedSources = sourcesOf(older.spec.sources).filter((it) => findSource(sources, it));
  for (const pod of sharedPods) {
    const container = alwaysReplacesPods(policy) ? null : sidecarOfPolicy(pod);
    const sharesSidecar =
      container !== null && !alwaysReplacesPods(older) && container === sidecarOfOlder(pod);
    // A policy with its own sidecar has its own volumes too.
    const hasOwnSidecar = container !== null && !sharesSidecar;
    const source = hasOwnSidecar ? undefined : sharedSources.find(isUsedBy(pod));
    if (source !== undefined)
      return `conflict: pod ${pod.name} has ${source.kind} ${source.name} in a volume that belongs to the older policy ${olderName}. ${effect}`;
    if (sharesSidecar)
      return `conflict: pod ${pod.name} has one sidecar, and it belongs to the older policy ${olderName}: recreate the pod. ${effect}`;
  }
  return null;
}

/** The pod reads the source, or has a sidecar that fills a volume with it. */
function isUsedBy({ refersTo = [] }: Pod): (source: Source) => boolean {
  const { isLive, hasStable } = indexReferences(refersTo);
  return (source) => isLive(source) || hasStable(source);
}

type Judged = Pick<ReloadPolicy, 'status'>;

/** A person may have removed the memory. The public status then still shows a refusal. */
function readLiveVerdict({ status = {} }: Judged): LiveVerdict {
  if (status.memory === undefined) return judgeLive(status);
  return status.memory.progress?.edit?.verdict ?? 'free';
}

/** The sources have content that was refused, or stopped by the fleet. No pod should read it. */
export function hasRefusedEdit(policy: Judged): boolean {
  return readLiveVerdict(policy) === 'refused';
}

/**
 * The sources have refused or held content. No new pod gets it while the leader is away. But the
 * pod's `annotations` may show that a later edit has replaced the refused one.
 */
export function keepsLiveOut(policy: Judged, annotations?: Labels): boolean {
  return readLiveVerdict(policy) !== 'free' && !hasNewChecksums(annotations, policy.status?.memory);
}

/** The sources have content that is neither stable nor refused: it rolls out, or it waits. */
export function hasUnfinishedEdit(policy: ReloadPolicy): boolean {
  const { stableRevision, sourceRevision = stableRevision } = policy.status ?? {};
  const isEdited = stableRevision !== undefined && sourceRevision !== stableRevision;
  return isEdited && !hasRefusedEdit(policy);
}
