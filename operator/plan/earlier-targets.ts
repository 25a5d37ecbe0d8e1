/**
 * Keeps the history of the targets that were stable (`state.earlier`, the latest first), and
 * recognizes a return to one. Going back to a recent one needs no waves. It happens in two ways:
 * - A revert: somebody edits the sources back to what they were.
 * - `kubectl rollout undo` brings old templates back, and we bring back their config.
 *
 * For example, r1 was stable with template A. A release brought r2 with B, and then an edit brought
 * r3. The history is now r2 (`templates: null`, because no template changed) and r1 (`templates: A`).
 *
 * A target knows only pod specs. `templates` also tells apart templates that differ in a checksum
 * or a restart, which `kubectl rollout undo` needs. For `heldBack`, see targets.ts.
 */

import type { EarlierTarget, Millis, Owner, Revision } from '../../lib/model/situation.ts';
import { cameWithLastEdit } from './releases/pairing.ts';
import type { State } from './rollout.ts';
import { type Facts, hasExpiredCertificate, type Release, type Snapshot } from './snapshot.ts';
import { currentTemplates, digestNames, isSameTarget, targetOf } from './targets.ts';

const DAY_MS: Millis = 24 * 3_600_000;

const MAX_EARLIER = 10;

/**
 * Whether going to the revision is a return: it was stable recently, in the pod specs that the
 * workloads have now, and is not stable now.
 */
export function wasStable(
  snapshot: Snapshot,
  revision: Revision,
  heldBack: readonly Release[] = [],
): boolean {
  const { state, stable, releases } = snapshot;
  const isStableNow = revision === stable && releases.every(({ isSameSpec }) => isSameSpec);
  if (isStableNow || state.earlier.every((it) => it.revision !== revision)) return false;
  const target = targetOf(snapshot, revision, heldBack);
  return state.earlier.some((it) => isSameTarget(it, target) && isRecent(snapshot, it));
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

/**
 * The earlier target to which `kubectl rollout undo` has taken the workloads. Its content returns,
 * too.
 */
export function findUndoTarget(facts: Facts): EarlierTarget | null {
  const { state, workloads, kept, source } = facts;
  const found = earlierOfTemplates(state, workloads);
  if (found === null || !isRecent(facts, found) || !kept.includes(found.revision)) return null;
  if (hasExpiredCertificate(facts, found.revision)) return null;
  // An old template may also come with new content, as a release like any other.
  const hasOtherContent = source.kind === 'present' && source.revision !== found.revision;
  const isPaired = currentTemplates(workloads).some(
    (it) => it.isBack && cameWithLastEdit(facts, it),
  );
  return hasOtherContent && isPaired ? null : found;
}

/** The earlier target whose templates the workloads have again. */
export function earlierOfTemplates(
  { earlier }: Pick<State, 'earlier'>,
  workloads: readonly Owner[],
): EarlierTarget | null {
  if (!workloads.some(({ templates }) => templates[0]?.isBack)) return null;
  const names = digestNames(workloads);
  for (const target of earlier) {
    // This target was ended by an edit without a template. Undoing a template must not undo that
    // edit, so the search stops here.
    if (target.templates === null) return null;
    if (target.templates === names) return target;
  }
  return null;
}

/** The target before the present one counts for ever. Older ones count for a day. */
function isRecent({ state, now }: Facts, { leftAt }: EarlierTarget): boolean {
  return leftAt >= (state.stable?.since ?? 0) || now < leftAt + DAY_MS;
}

/**
 * The history after the pods have moved on to `revision`, and have left the old templates of
 * `releases`. A template that is still waiting was never a part of the target that they have left.
 */
export function historyAfterAdvance(
  snapshot: Snapshot,
  revision: Revision,
  releases: readonly Release[],
): State['earlier'] {
  const { state, stable, workloads, now } = snapshot;
  const isUnchanged = revision === stable && releases.length === 0;
  if (stable === null || isUnchanged) return state.earlier;
  // The entry describes the time before the releases, so their workloads count with the old
  // templates.
  const heldBack = [...releases, ...snapshot.releases.filter(({ stage }) => stage === 'waiting')];
  const templates = releases.length === 0 ? null : digestNames(workloads, releases);
  const left = { ...targetOf(snapshot, stable, heldBack), templates, leftAt: now };
  return [left, ...state.earlier].slice(0, MAX_EARLIER);
}

/**
 * The history after going back to `revision`. That target is stable again, so its entry goes.
 * The target that was left gets no entry, so that it needs its waves again.
 */
export function historyAfterReturn(facts: Facts, revision: Revision): State['earlier'] {
  const target = targetOf(facts, revision);
  const names = digestNames(facts.workloads);
  const isStableAgain = (it: EarlierTarget) =>
    isSameTarget(it, target) && (it.templates === null || it.templates === names);
  return facts.state.earlier.filter((it) => !isStableAgain(it));
}
