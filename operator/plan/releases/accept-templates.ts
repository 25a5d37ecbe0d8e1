/**
 * A template that needs no rollout "passes" at once, and becomes a part of the stable target. For
 * example, after `kubectl set image`, stable is the same config with the new image. The target with
 * the old image enters the history, so that `kubectl rollout undo` is recognized.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Revision } from '../../../lib/model/situation.ts';
import {
  historyAfterAdvance,
  historyAfterReturn,
  inServingSpecs,
  isActive,
  isSameTarget,
  liveRevision,
  pendingEdit,
  type Snapshot,
  type State,
  targetOf,
} from '../state/index.ts';
import { isServing } from '../pods/index.ts';
import { hasTwoTemplates } from './find-releases.ts';
import { findJustPassed, refreshRecords } from './release-records.ts';

/** Brings the records, the stable target and its history up to date. Null for no change. */
export function acceptPassedTemplates(snapshot: Snapshot): State | null {
  const { state } = snapshot;
  if (state.stable === null) return null;
  // A template that has just passed gets a record with `isPassed`. That record has the sources'
  // revision, so that a later edit can be distinguished from one that came with the template.
  const records = refreshRecords(snapshot, liveRevision(snapshot.source) ?? state.stable.revision);
  const stable = followServingSpecs(snapshot);

  const hasSameRecords = isDeepStrictEqual(new Set(records), new Set(state.releases));
  if (hasSameRecords && stable?.specs === state.stable.specs) return null;
  return {
    ...state,
    stable,
    earlier: historyAfterPassing(snapshot, state.stable.revision),
    releases: records,
  };
}

/** Between rollouts, a pod spec that came without an edit becomes a part of the stable target. */
export function followServingSpecs(snapshot: Snapshot): State['stable'] {
  const { stable, rollout } = snapshot.state;
  if (stable === null || isActive(rollout)) return stable;
  // While an edit is waiting and no pod serves, the new spec may still belong to that edit.
  if (pendingEdit(snapshot) !== null && !snapshot.pods.some(isServing)) return stable;
  return { ...stable, ...inServingSpecs(snapshot, stable.revision) };
}

/** A new template adds the old target to the history. An undo removes the target that returns. */
function historyAfterPassing(snapshot: Snapshot, stable: Revision): State['earlier'] {
  // If v1 goes to v2 and back while v1 still serves, stable has not moved.
  const moved = findJustPassed(snapshot).filter(hasTwoTemplates);
  if (moved.length === 0) return snapshot.state.earlier;
  const target = targetOf(snapshot, stable);
  return snapshot.state.earlier.some((it) => isSameTarget(it, target))
    ? historyAfterReturn(snapshot, stable)
    : historyAfterAdvance(snapshot, stable, moved);
}
