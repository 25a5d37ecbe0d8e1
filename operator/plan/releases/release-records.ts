/**
 * Keeps a record of each release (a workload's new pod template) in the policy's status, until the
 * pods of older templates are gone. The record says which rollout tried the template, and whether
 * it has passed. The cluster alone could not tell that to the next reconcile.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Progress, ReleaseRecord, Revision } from '../../../lib/model/situation.ts';
import { findUndoTarget, historyAfterAdvance, historyAfterReturn } from '../earlier-targets.ts';
import { isServing } from '../pods/state.ts';
import { type ActiveRollout, isActive, NO_ROLLOUT, type State } from '../rollout.ts';
import { type Facts, pendingEdit, type Release, type Snapshot } from '../snapshot.ts';
import { inServingSpecs } from '../targets.ts';
import { hasTwoTemplates } from './find-releases.ts';

/** Further workloads wait until the rollout has ended. A Reload has room for as many templates. */
export const MAX_RELEASES = 50;

/**
 * Records templates that need no rollout, and forgets releases that are over. Such a template
 * becomes a part of the stable target, and the one before it enters the history. Null for no change.
 */
export function recordPassed(snapshot: Snapshot): State | null {
  const { state, releases, source } = snapshot;
  if (state.stable === null) return null;
  const recordOf = ({ owner }: Release) => state.releases.find((it) => it.owner === owner.name);
  const followed = releases.slice(0, MAX_RELEASES);
  const passing = followed.filter((it) => hasJustPassed(it, recordOf(it)));
  const revision = source.kind === 'present' ? source.revision : state.stable.revision;
  const records = followed.flatMap((it) => {
    if (!passing.includes(it)) return recordOf(it) ?? [];
    return { ...toRecord(it, revision, NO_ROLLOUT), isPassed: true };
  });

  const stable = followServingSpecs(snapshot);
  const hasSameRecords = isDeepStrictEqual(new Set(records), new Set(state.releases));
  if (hasSameRecords && stable?.specs === state.stable.specs) return null;
  const earlier = historyAfterPassing(snapshot, state.stable.revision, passing);
  return { ...state, stable, earlier, releases: records };
}

/** Between rollouts, a pod spec that came without an edit becomes a part of the stable target. */
export function followServingSpecs(snapshot: Snapshot): State['stable'] {
  const { stable, rollout } = snapshot.state;
  if (stable === null || isActive(rollout)) return stable;
  // Before a pod is Ready, the spec may still belong to the edit that is waiting.
  if (pendingEdit(snapshot) !== null && !snapshot.pods.some(isServing)) return stable;
  return { ...stable, ...inServingSpecs(snapshot, stable.revision) };
}

function hasJustPassed({ stage, template }: Release, record: ReleaseRecord | undefined): boolean {
  const isRecorded = record?.template === template.name && record.isPassed;
  return stage === 'passed' && !isRecorded;
}

function historyAfterPassing(
  snapshot: Snapshot,
  stable: Revision,
  passing: readonly Release[],
): State['earlier'] {
  const moved = passing.filter(hasTwoTemplates);
  if (moved.length === 0) return snapshot.state.earlier;
  const isUndo = findUndoTarget(snapshot) !== null;
  return isUndo
    ? historyAfterReturn(snapshot, stable)
    : historyAfterAdvance(snapshot, stable, moved);
}

/** Returns the records after the releases have joined the rollout. */
export function recordOpened(
  records: readonly ReleaseRecord[],
  { candidate, number }: ActiveRollout,
  releases: readonly Release[],
): readonly ReleaseRecord[] {
  const opened = releases.map((it) => toRecord(it, candidate.revision, number));
  // Passed records make room here. `recordPassed` writes those again that are still needed.
  const others = records.filter(
    ({ owner, isPassed }) => !isPassed && !opened.some((it) => it.owner === owner),
  );
  return [...others, ...opened].slice(0, MAX_RELEASES);
}

/** The records of the templates that the present rollout brings. */
export function recordsOfRollout({ state, rollout }: Facts): readonly ReleaseRecord[] {
  return state.releases.filter((it) => it.rollout === rollout.number);
}

function toRecord(
  { owner, template, from, noWaves }: Release,
  revision: Revision,
  rollout: number,
): ReleaseRecord {
  return {
    owner: owner.name,
    template: template.name,
    from: from.name,
    revision,
    rollout,
    noWaves,
    isPassed: false,
  };
}

/** Whether the rollout that runs brings that template. */
export function isReleased(progress: Progress | null, template: string | undefined): boolean {
  return (
    progress?.candidate != null &&
    progress.releases.some((it) => it.template === template && it.rollout === progress.rollout)
  );
}
