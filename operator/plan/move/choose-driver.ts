/**
 * Chooses between reloading and replacing, for an app that can reload. operator/observe/ calls this
 * before the plan is made. Such an app's pods are replaced in these cases:
 * - `handle.restartOn.auto` has found that a reload is not enough: see steps/auto-restart.ts.
 * - `handle.restartOn` lists a "startup key", such as the app's port, and that key is edited.
 * - `mode: Pin` asks to give the sidecar to pods that are older than the policy.
 * - An edit has more keys than the volumes of the pods' sidecars can take.
 * - The requests of the sidecars hide load from an autoscaler that is newer than the pods.
 */

import { findEvidence, replacesOpenWave } from '../../../lib/model/progress.ts';
import type { Progress, Revision } from '../../../lib/model/situation.ts';
import { isActive, loadState } from '../state/index.ts';

type RevisionsInUse = {
  /**
   * Reduces a revision's startup keys to one value. Two revisions have the same value if they
   * differ only in keys that the app can reload. Undefined for an unknown revision.
   */
  readonly startOf: (revision: Revision) => string | undefined;
  readonly progress: Pick<Progress, 'stable' | 'candidate'> | null;
  /** The revisions that pods run. */
  readonly running: readonly Revision[];
  /** A detached pod waits for its successor. */
  readonly hasDetached: boolean;
  /** A pod was pinned under an earlier delivery, and has no sidecar that could reload it. */
  readonly hasOldPins?: boolean;
};

/**
 * With `handle.restartOn`, pods are replaced while the revisions in use differ in a key that apps
 * read only at startup. Otherwise they reload.
 */
export function replacesNow({
  startOf,
  progress,
  running,
  hasDetached,
  hasOldPins,
}: RevisionsInUse): boolean {
  if (hasOldPins) return true;
  // A replacement is under way, and only the replace driver can finish it.
  if (hasDetached) return true;
  const inUse = [...new Set([progress?.stable, progress?.candidate, ...running])];
  // An unknown revision has its own name as its value, so it differs from all others.
  const startupValues = inUse
    .filter((revision) => revision != null)
    .map((revision) => startOf(revision) ?? revision);
  return new Set(startupValues).size > 1;
}

/** For `restartOn.auto`, beside the keys that it remembers. `running` are the pods' revisions. */
export function replacesForAuto(progress: Progress, running: readonly Revision[]): boolean {
  const { stable, candidate, earlier } = progress;
  const needsRestart = (revision: Revision | null) =>
    findEvidence(progress, revision)?.needsRestart;
  // The way back to an earlier revision needs a restart if an edit since then did.
  const history = [stable, ...earlier.map(({ revision }) => revision)];
  const isBeyondRestart = (revision: Revision) =>
    history.includes(revision)
      ? history.slice(0, history.indexOf(revision)).some(needsRestart)
      : needsRestart(revision);
  const others = [candidate ?? [], running].flat().filter((revision) => revision !== stable);
  return replacesOpenWave(progress) || others.some(isBeyondRestart);
}

/** The driver was chosen for the progress before the plan, and may not fit the one after it. */
export function mayChangeDriver(before: Progress | null, after: Progress): boolean {
  const { stable = null, candidate = null } = before ?? {};
  const leavesReplacedWave =
    before !== null && replacesOpenWave(before) && !replacesOpenWave(after);
  return after.stable !== stable || after.candidate !== candidate || leavesReplacedWave;
}

type SidecarNeed = {
  readonly progress: Progress | null;
  /** A pod's successor would get the sidecar that `mode: Pin` asks for, or the room for an edit. */
  readonly isWanted: boolean;
  /** Pods are being replaced for a startup key. */
  readonly isReplacing: boolean;
  readonly hasAnySidecar: boolean;
};

/** Whether pods are replaced now, so that their successors get the sidecar. */
export function addsSidecarsNow({
  progress,
  isWanted,
  isReplacing,
  hasAnySidecar,
}: SidecarNeed): boolean {
  // A new sidecar starts on stable, so none is added before the first stable revision.
  if (progress?.stable == null) return false;
  const { rollout } = loadState(progress);
  if (!isActive(rollout)) return isWanted && !isReplacing && rollout.kind === 'Idle';
  // Only the replace driver can finish this restart, or abort it.
  if (rollout.startedBy?.kind === 'Pin') return true;
  // An edit goes first. It needs one sidecar for its canary, or it would wait for ever.
  return isWanted && !hasAnySidecar;
}
