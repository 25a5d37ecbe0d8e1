/**
 * Decides when a policy with `mode: Leave` begins to replace its pods. Their successors read the
 * live objects, so leaving must not bring them an edit that was refused, or that waves could test.
 */

import { isQuarantined } from '../../lib/model/progress.ts';
import type { Progress, Revision } from '../../lib/model/situation.ts';
import { causeOf } from './causes.ts';

export type LeaveFacts = {
  readonly progress: Progress | null;
  /** The sources' revision, or null if they cannot be read. */
  readonly live: Revision | null;
  readonly isHeldByPreflight: boolean;
  /** Some pod still has our pin or sidecar. */
  readonly hasManagedPods: boolean;
  /** The namespace has opted in, so new pods can be pinned. */
  readonly isLabelled: boolean;
};

export function mayLeaveNow(facts: LeaveFacts): boolean {
  if (!facts.hasManagedPods || isLiveStable(facts)) return true;
  // An edit is pending. It rolls out in its own waves first.
  if (facts.isLabelled) return false;
  // Without the label, new pods get no pins. So the pods get the edit by leaving.
  return !isLiveRefused(facts);
}

/** The sources have stable, and no other rollout is moving the pods. */
function isLiveStable({ progress, live }: LeaveFacts): boolean {
  if (live === null || progress?.stable !== live) return false;
  return progress.candidate === null || causeOf(progress).restart?.leaves === true;
}

/** Sources that cannot be read count as refused. */
function isLiveRefused({ progress, live, isHeldByPreflight }: LeaveFacts): boolean {
  if (isHeldByPreflight || live === null) return true;
  if (progress === null) return false;
  // A restart keeps the content, so its failure says nothing against the sources.
  const isEdit = progress.candidate !== progress.stable;
  const awaitsDecision = isEdit && progress.failed !== null;
  return awaitsDecision || isQuarantined(progress, live);
}
