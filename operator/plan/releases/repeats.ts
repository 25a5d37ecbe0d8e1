/**
 * A refusal lasts only while the user's objects ask for the refused target. For example:
 * 1. `helm upgrade` brings r2, which fails. Another sync of r2 changes nothing.
 * 2. `helm rollback` brings r1 back. r2 is marked as `withdrawn`.
 * 3. The pipeline runs again. This "repeat" ends the refusal, and r2 rolls out like any change.
 *
 * Flux and Argo CD repeat a change by themselves, so only the first repeat begins at once. The next
 * ones wait until 10, 20, 40, … minutes after the last failure.
 */

import { isByPerson } from '../../../lib/model/reasons.ts';
import type { Millis, Quarantined, Source } from '../../../lib/model/situation.ts';
import {
  findFailure,
  isActive,
  isSameTarget,
  liveRevision,
  MAX_QUARANTINED,
  type Snapshot,
  type State,
  targetOf,
} from '../state/index.ts';
import { awaitsPromotion } from './argo-releases.ts';
import { isFromRolloutRestart } from './needs-rollout.ts';
import { waitingReleases } from './release-stages.ts';

const FIRST_WAIT_MS: Millis = 600_000;

/** A refused target that was applied again. `count` is the number of its earlier repeats. */
type Repeat = { readonly failure: Quarantined; readonly count: number; readonly dueAt: Millis };

/** Marks the refused targets in `state` that the objects no longer ask for. */
export function markWithdrawn(snapshot: Snapshot, state: State): State {
  const mark = (failure: Quarantined): Quarantined => {
    if (hasOtherContent(snapshot.source, failure)) return { ...failure, withdrawn: 'Sources' };
    if (failure.withdrawn || !hasLeftTemplate(snapshot, failure)) return failure;
    return { ...failure, withdrawn: 'Template' };
  };
  return { ...state, quarantined: state.quarantined.map(mark) };
}

function hasOtherContent(source: Source, { revision }: Quarantined): boolean {
  if (source.kind !== 'present') return false;
  // With both an edit and a renewal, choose-content.ts changes the revision although the sources
  // stay the same.
  const isChosenByUs = source.hidesEdit !== undefined || source.includesRenewal || source.isSpent;
  return !isChosenByUs && source.revision !== revision;
}

/** A workload has left the template that failed, for one that needs no rollout. */
function hasLeftTemplate({ state, releases, workloads }: Snapshot, failure: Quarantined): boolean {
  const tried = state.releases.filter(({ rollout }) => rollout === failure.rollout);
  return tried.some(({ owner, template }) => {
    const newest = workloads.find(({ name }) => name === owner)?.templates[0];
    const needsRollout = releases.some((it) => it.owner.name === owner && it.stage !== 'passed');
    return newest !== undefined && newest.name !== template && !needsRollout;
  });
}

/** Null unless the objects ask for a withdrawn target again. */
export function findRepeat(snapshot: Snapshot): Repeat | null {
  const { source, state, now } = snapshot;
  const failure = findFailure(snapshot, liveRevision(source));
  if (failure === undefined || !isAppliedAgain(snapshot, failure)) return null;
  const count = state.repeats.find((it) => isSameTarget(it, failure))?.count ?? 0;
  // Argo Rollouts does not wait for us. It would prove its template on the wrong content.
  const isDue = count === 0 || waitingReleases(snapshot).some(awaitsPromotion);
  const dueAt = isDue ? now : failure.at + FIRST_WAIT_MS * 2 ** (count - 1);
  return { failure, count, dueAt };
}

/** `failure` has the sources' revision. */
function isAppliedAgain(snapshot: Snapshot, failure: Quarantined): boolean {
  const { rollout, stable } = snapshot;
  const { withdrawn, revision } = failure;
  const isBeingUndone = isActive(rollout) && rollout.undone === revision;
  if (withdrawn === undefined || isBeingUndone) return false;
  if (withdrawn === 'Sources' && revision !== stable) return true;
  // The edit has failed beside an image that was then reverted. It may work in the present pod
  // spec.
  const isSame = isSameTarget(failure, targetOf(snapshot, revision));
  const isEditAlone = revision !== stable && waitingReleases(snapshot).length === 0;
  if (isEditAlone && !isSame && !isByPerson(failure.reason)) return true;
  // The content has stayed, or is stable. So the template has to come again.
  const hasNewTemplate = waitingReleases(snapshot).some((it) => !isFromRolloutRestart(it));
  return hasNewTemplate && isSame;
}

/** Ends the refusal, and counts the repeat. */
export function acceptRepeat(state: State, { failure, count }: Repeat): State {
  const { revision, specs } = failure;
  const counted = { revision, ...(specs !== undefined && { specs }), count: count + 1 };
  const others = state.repeats.filter((it) => !isSameTarget(it, failure));
  return {
    ...state,
    quarantined: state.quarantined.filter((it) => it.revision !== revision),
    repeats: [...others, counted].slice(-MAX_QUARANTINED),
  };
}
