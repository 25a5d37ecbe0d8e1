/**
 * The rules for workloads whose serving pods we do not replace, because a restart would do harm. A
 * new pod appears only when a person or Kubernetes causes it. A person who deletes a pod expects
 * its successor to have the latest edit, as it would without us. So each new pod starts on the
 * candidate, whatever the wave. With the delivery NextStart, that is the only way in which an edit
 * arrives.
 *
 * `harm` says why a restart would do harm, such as the strategy OnDelete. It is undefined if we may
 * replace pods.
 */

import type { Harm } from '../../../lib/model/delivery.ts';
import type { Reason, TargetPod } from '../../../lib/model/situation.ts';
import { firstNamesOf } from '../../../lib/model/words.ts';
import { type ActiveSnapshot, currentRestart, type Facts, type Snapshot } from '../state/index.ts';
import { hasLostReadiness, isCrashing } from './pod-health.ts';
import { runsCandidate } from './pod-revision.ts';
import { reloadsInPlace } from './state.ts';

/** Edits reach only new pods. */
export function isNextStart({ harm, replacesPods, isLeaving }: Facts): boolean {
  return harm !== undefined && replacesPods && !isLeaving;
}

/** The reason for a wave whose `waiting` pods all need a person to delete them. Otherwise null. */
export function sayNextStart(
  snapshot: ActiveSnapshot,
  waiting: readonly TargetPod[],
): Reason | null {
  const { rollout, candidate } = snapshot;
  const isRestart = currentRestart(rollout) !== null;
  if (!isNextStart(snapshot) || isRestart || waiting.length === 0) return null;
  // `blocked` says why we must not replace the pod.
  const needsPerson = (pod: TargetPod) => pod.pin?.blocked != null && !runsCandidate(pod, snapshot);
  if (!waiting.every(needsPerson)) return null;
  return { reason: 'AwaitingNextStart', revision: candidate, names: firstNamesOf(waiting) };
}

/**
 * Whether an unready pod may only be waiting for a person, as a sealed Vault does. That is assumed
 * with OnDelete, unless the pod has crashed, or has been Ready on its present revision.
 */
export function mayAwaitPerson(snapshot: Snapshot, pod: TargetPod): boolean {
  const hasCrashed = isCrashing(pod) || pod.endedAt.length > 0;
  if (snapshot.harm !== 'OnDelete' || hasCrashed) return false;
  if (!reloadsInPlace(pod)) return !hasLostReadiness(pod);
  const wasUnreadyBeforeReload = (pod.unreadySince ?? 0) <= (pod.running?.at ?? 0);
  return wasUnreadyBeforeReload;
}

/**
 * Whether we may replace a pod despite the harm. `pin.blocked` carries the answer to the plan.
 * - A new template is the owner's own request for a restart. Its canary may go back, too.
 * - A crashing pod may still have data in its volumes. It goes only if its pin keeps a fix from it.
 *   Without a pin, its next container gets the fix.
 * - A crashing pod with data in an emptyDir stays, because deleting the pod deletes that data.
 */
export function mayReplaceDespite(
  harm: Harm,
  pod: Readonly<
    Record<
      'isCrashing' | 'hasOutdatedPin' | 'hasLocalData' | 'hasNewTemplate' | 'isCanaryOfRelease',
      boolean
    >
  >,
): boolean {
  if (pod.isCrashing && pod.hasOutdatedPin && !pod.hasLocalData) return true;
  return (pod.hasNewTemplate || pod.isCanaryOfRelease) && harm !== 'OnDelete';
}
