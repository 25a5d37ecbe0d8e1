/** Decides whether a new pod template goes in waves. Otherwise it is left to its controller. */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { SourceFault } from '../../../lib/model/reasons.ts';
import type {
  EarlierTarget,
  PresentSource,
  ReleaseRecord,
  Revision,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { isPinnedTo } from '../pods/state.ts';
import type { Facts, Release } from '../snapshot.ts';
import { awaitsEditUntil, isJustEdited } from './pairing.ts';

/** With these faults we cannot know what the pods should get, so no workload waits for us. */
const OUR_FAULTS: readonly SourceFault[] = [
  'PolicyConflict',
  'RightMissing',
  'PolicyTooLarge',
  'RevisionGone',
];

/** A release that has no decision yet. */
export type NewRelease = Omit<Release, 'stage'>;

/** What is known about the release's workload. */
export type WorkloadPast = {
  readonly pods: readonly TargetPod[];
  /** The workload's last release, if that has not passed. */
  readonly unfinished: ReleaseRecord | undefined;
  /** The earlier target to which the workloads have gone back, if any. */
  readonly undoTarget: EarlierTarget | null;
};

export function needsRollout(facts: Facts, release: NewRelease, past: WorkloadPast): boolean {
  const { source, stable, isLeaving } = facts;
  if (isLeaving) return false;
  // An undo needs us only to bring its content back.
  if (release.template.isBack && past.undoTarget !== null)
    return past.undoTarget.revision !== stable;
  switch (source.kind) {
    case 'unknown':
      return true;
    case 'held':
      return !OUR_FAULTS.includes(source.reason);
    case 'present':
      return needsRolloutWith(source, facts, release, past);
  }
}

function needsRolloutWith(
  source: PresentSource,
  facts: Facts,
  release: NewRelease,
  past: WorkloadPast,
): boolean {
  const { policy, stable, now } = facts;
  if (release.triedWith !== null) {
    // A template that failed is tried again after any edit, unless it then changes nothing.
    const changesNothing = release.isSameSpec && source.revision === stable;
    return !changesNothing || isJustEdited(facts);
  }
  if (now < awaitsEditUntil(release)) return true;

  // A person may need a restart while the sources have a refused edit. Its pods start on stable.
  // After a refused renewal, a restart asks for the new password, which may be valid by now.
  const hasRefusedEdit = isQuarantined(facts, source.revision) && !source.isRenewal;
  if (isRestart(release) && hasRefusedEdit) return false;

  if (hasPendingEdit(source, stable, past.pods)) return true;
  if (hasUnprovedSpec(release, past.unfinished)) return true;
  return policy.releases === 'All' && release.owner.ownPace === undefined;
}

/** `kubectl rollout restart` made the template. */
function isRestart({ template, from, isSameSpec }: NewRelease): boolean {
  return isSameSpec && template.restartedAt !== from.restartedAt;
}

/** The pod spec has not passed its rollout. Another checksum or a restart does not change that. */
function hasUnprovedSpec(
  { owner, template, isSameSpec }: NewRelease,
  unfinished: ReleaseRecord | undefined,
): boolean {
  const tried = owner.templates.find(({ name }) => name === unfinished?.template);
  return !isSameSpec && tried?.spec === template.spec;
}

function hasPendingEdit(
  { revision, hidesEdit }: PresentSource,
  stable: Revision | null,
  pods: readonly TargetPod[],
): boolean {
  if (hidesEdit) return true;
  if (revision === stable) return false;
  // The edit may be of a source that only other workloads read.
  const isUnaffected = (pod: TargetPod) => isPinnedTo(pod, revision) && isPinnedTo(pod, stable);
  return pods.length === 0 || !pods.every(isUnaffected);
}
