/**
 * Recognizes a return to a target that was stable recently. Such a return needs no waves. The table
 * says for how long a target counts as recent after it was left:
 *
 * | A person               | Function         | The previous target | Older targets |
 * | ---------------------- | ---------------- | ------------------- | ------------- |
 * | edits the sources back | `isRevert`       | for a day           | for a day     |
 * | `helm rollback`        | `isRevert`       | for ever            | for a day     |
 * | `kubectl reload undo`  | `wasStable`      | for ever            | for a day     |
 * | `kubectl rollout undo` | `findUndoTarget` | for ever            | for a day     |
 *
 * `state.earlier` has these targets, the latest first: see target-history.ts. A template `isBack`
 * if its workload had it before.
 */

import type { EarlierTarget, Millis, Owner, Revision } from '../../lib/model/situation.ts';
import { cameWithLastEdit } from './releases/pairing.ts';
import type { State } from './rollout.ts';
import { type Facts, hasExpiredCertificate, type Release, type Snapshot } from './snapshot.ts';
import { currentTemplates, digestNames, isSameTarget, targetOf } from './targets.ts';

const DAY_MS: Millis = 24 * 3_600_000;

/**
 * Whether the revision was stable recently, in the pod specs that the workloads have now, and is
 * not stable now. `heldBack` lists releases to disregard: their workloads count with the old spec.
 */
export function wasStable(
  snapshot: Snapshot,
  revision: Revision,
  heldBack: readonly Release[] = [],
): boolean {
  const { state, stable, releases } = snapshot;
  const isStableNow = revision === stable && releases.every(({ isSameSpec }) => isSameSpec);
  if (isStableNow) return false;
  return state.earlier
    .filter((it) => it.revision === revision && isRecent(snapshot, it))
    .some((it) => isSameTarget(it, targetOf(snapshot, revision, heldBack)));
}

/**
 * Whether an edit of the sources is a return to a recent target. Old content that comes with its
 * template counts as a return, as after `helm rollback`. Old content alone counts only for a day.
 * Later it is more likely an ordinary edit, such as a flag that is switched again.
 */
export function isRevert(snapshot: Snapshot, revision: Revision): boolean {
  const { state, releases, now } = snapshot;
  const bringsTemplate = releases.some(({ stage }) => stage !== 'passed');
  const wasLeftWithinDay = state.earlier.some(
    (it) => it.revision === revision && now < it.leftAt + DAY_MS,
  );
  return wasStable(snapshot, revision) && (bringsTemplate || wasLeftWithinDay);
}

/** The target to which `kubectl rollout undo` has taken the workloads. Its content returns, too. */
export function findUndoTarget(facts: Facts): EarlierTarget | null {
  const found = earlierOfTemplates(facts.state, facts.workloads);
  if (found === null || !isRecent(facts, found)) return null;
  const isStillStored = facts.kept.includes(found.revision);
  if (!isStillStored || hasExpiredCertificate(facts, found.revision)) return null;
  return cameBackWithNewContent(facts, found) ? null : found;
}

/** The old template came with an edit to other content than it had. That is an ordinary release. */
function cameBackWithNewContent(facts: Facts, { revision }: EarlierTarget): boolean {
  const { source, workloads } = facts;
  if (source.kind !== 'present' || source.revision === revision) return false;
  return currentTemplates(workloads).some((it) => it.isBack && cameWithLastEdit(facts, it));
}

/**
 * The latest earlier target whose templates the workloads have again. An entry's `templates` is a
 * digest of their names, or null if an edit ended that target in a change of its own.
 */
export function earlierOfTemplates(
  { earlier }: Pick<State, 'earlier'>,
  workloads: readonly Owner[],
): EarlierTarget | null {
  if (!workloads.some(({ templates }) => templates[0]?.isBack)) return null;
  const presentDigest = digestNames(workloads);
  for (const target of earlier) {
    const { templates: digest } = target;
    // Undoing a template must not undo an edit that came alone, so the search stops there.
    const wasEndedByEdit = digest === null;
    if (wasEndedByEdit) return null;
    if (digest === presentDigest) return target;
  }
  return null;
}

/** The previous target was left when the present one became stable. It stays recent for ever. */
function isRecent({ state, now }: Facts, { leftAt }: EarlierTarget): boolean {
  const isPreviousTarget = leftAt >= (state.stable?.since ?? 0);
  return isPreviousTarget || now < leftAt + DAY_MS;
}
