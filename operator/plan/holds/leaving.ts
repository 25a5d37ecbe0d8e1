/**
 * Decides when a policy with `mode: Leave` begins to replace its pods. Their successors read the
 * live objects, so they get whatever the sources contain. Leaving therefore waits if the sources
 * have an edit that was refused, or one that can still be tested in a rollout of its own.
 * operator/observe/pods/observe-pods.ts calls this before the plan is made.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Progress, Revision } from '../../../lib/model/situation.ts';

export type LeaveFacts = {
  readonly progress: Progress | null;
  /** The sources' revision, or null if they cannot be read. */
  readonly live: Revision | null;
  readonly isBlockedByPreflight: boolean;
  /** Some pod still has our pin or sidecar. */
  readonly hasManagedPods: boolean;
  /** The namespace has opted in, so new pods can be pinned. */
  readonly isLabelled: boolean;
};

export function mayLeaveNow(facts: LeaveFacts): boolean {
  if (!facts.hasManagedPods || isLiveStable(facts)) return true;
  // An edit is pending. While new pods can be pinned, that edit rolls out in its own waves first.
  if (facts.isLabelled) return false;
  // Without the label there can be no such waves. Leaving brings the edit, unless it was refused.
  return !isLiveRefused(facts);
}

/** The sources have the stable revision, and no rollout is active except the one that leaves. */
function isLiveStable({ progress, live }: LeaveFacts): boolean {
  if (live === null || progress?.stable !== live) return false;
  return progress.candidate === null || progress.startedBy?.kind === 'Leave';
}

/** The sources' content has failed preflight or a rollout, awaits preflight, or cannot be read. */
function isLiveRefused({ progress, live, isBlockedByPreflight }: LeaveFacts): boolean {
  if (isBlockedByPreflight || live === null) return true;
  if (progress === null) return false;
  // A restart has stable as its candidate, so its failure says nothing against the sources.
  const isRestart = progress.candidate === progress.stable;
  // With `onFailure: Pause`, a candidate that failed is not in quarantine yet.
  const isPausedOnFailedEdit = !isRestart && progress.failed !== null;
  return isPausedOnFailedEdit || isQuarantined(progress, live);
}
