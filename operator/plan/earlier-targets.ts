/**
 * Recognizes a return to a target that was stable before. Such a return needs no waves.
 *
 * | A person               | Function         | The last target counts | Older ones count |
 * | ---------------------- | ---------------- | ---------------------- | ---------------- |
 * | edits the sources back | `isRevert`       | for a day              | for a day        |
 * | `helm rollback`        | `isRevert`       | for ever               | for a day        |
 * | `kubectl reload undo`  | `wasStable`      | for ever               | for a day        |
 * | `kubectl rollout undo` | `findUndoTarget` | for ever               | for a day        |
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
 * not stable now. The workloads of `heldBack` count with their old templates.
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
 * Whether the sources go back without waves. After a day, old content alone is more likely an
 * ordinary edit, such as a flag that is switched again. With its template it is still a
 * rollback.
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

/** An old template may come together with an edit. That is a release like any other. */
function cameBackWithNewContent(facts: Facts, { revision }: EarlierTarget): boolean {
  const { source, workloads } = facts;
  if (source.kind !== 'present' || source.revision === revision) return false;
  return currentTemplates(workloads).some((it) => it.isBack && cameWithLastEdit(facts, it));
}

/** The earlier target whose templates the workloads have again. */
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

/** The target before the present one counts for ever. Older ones count for a day. */
function isRecent({ state, now }: Facts, { leftAt }: EarlierTarget): boolean {
  const isPreviousTarget = leftAt >= (state.stable?.since ?? 0);
  return isPreviousTarget || now < leftAt + DAY_MS;
}
