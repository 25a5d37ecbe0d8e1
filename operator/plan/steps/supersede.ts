/**
 * Handles an edit or a template that arrives during a rollout. It joins the rollout, ends it,
 * supersedes it, or waits. Each step returns the new state, or null to let the rollout go on.
 */

import { isLastWave, isQuarantined, openedWaves } from '../../../lib/model/progress.ts';
import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { mustRunAlone } from '../harm.ts';
import { countMissing } from '../pods/missing.ts';
import { isPinnedTo, startedPods, unreportedPods } from '../pods/state.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { countUnreleased } from '../releases/reach.ts';
import { MAX_RELEASES, openReleases, recordsOfRollout } from '../releases/release-records.ts';
import { goesWith } from '../renewals.ts';
import { type State, withoutBake } from '../rollout.ts';
import type { ActiveView, Release } from '../snapshot.ts';
import { targetOf, wasStable } from '../targets.ts';
import { createView } from '../view.ts';
import { adoptCandidate } from './adopt.ts';
import { finishesFirst, holdBeforeStart } from './holds.ts';
import { judgeGates } from './measured-gates.ts';
import { addToQuarantine, callBack } from './roll-back.ts';
import { describeStart, startRollout } from './start.ts';
import { succeed } from './succeed.ts';

/** `live` is the sources' revision. */
export function followDuringRollout(view: ActiveView, live: Revision): State | null {
  const { state, rollout, stable, candidate, pods } = view;
  if (hasOutlivedRelease(view)) return succeed(view);
  if (hasLostItsTemplate(view))
    return callBack(state, { reason: 'GoingBack', revision: stable ?? '' });
  // The rollout is an undo, and the sources still have what it undoes.
  if (live === rollout.undone) return null;
  if (live !== candidate) return followNewerEdit(view, live);
  if (stable === null && startedPods(pods).length === 0) return adoptCandidate(view);
  return addTemplates(view);
}

/** The rollout was only for a template, and no workload is waiting for one any more. */
function hasLostItsTemplate({ rollout, candidate, stable, releases }: ActiveView): boolean {
  const isRolloutUndo = rollout.undone !== null && causeOf(rollout).undoesAs === 'ReleaseUndone';
  const needsTemplate = candidate === stable || isRolloutUndo;
  return needsTemplate && releases.every(({ stage }) => stage === 'passed');
}

/** The sources have left the candidate for `revision`. */
function followNewerEdit(view: ActiveView, revision: Revision): State | null {
  const { state, rollout, stable, releases } = view;
  const { failed } = rollout;
  // A candidate that failed and waited for a person is not tried again when the sources return to it.
  const afterCandidate =
    failed === null ? state : addToQuarantine(view, state, rollout.candidate, failed);
  if (revision === stable) return callBack(afterCandidate, { reason: 'SourcesWentBack', revision });
  if (isQuarantined(view, revision))
    return callBack(afterCandidate, { reason: 'SourcesFailedBefore', revision });

  const start = describeStart(view, revision);
  const waitsForFinish = finishesFirst(view) && failed === null && causeOf(start).waitsForFinish;
  if (waitsForFinish || holdBeforeStart(view) !== null) return null;

  if (isRolledOutByKubernetes(view)) {
    // Both happen in one step. In between, the controller would make pods of the next template on stable.
    const passed = createView(view.situation, succeed(view));
    return startRollout(passed, passed.state, describeStart(passed, revision));
  }
  const isRelease = releases.some(({ stage }) => stage === 'open');
  if (isRelease && isNearlyDone(view)) return succeed(view);
  return startRollout(view, afterCandidate, start);
}

/** Templates came after their content. They join the rollout, or it begins again with them. */
function addTemplates(view: ActiveView): State | null {
  const { state, rollout, candidate, releases } = view;
  const fitsInStatus = ({ owner }: Release) =>
    state.releases.length < MAX_RELEASES || state.releases.some((it) => it.owner === owner.name);
  const added = waitingReleases(view).filter(
    (it) => fitsInStatus(it) && goesWith(view, candidate, it),
  );
  if (added.length === 0 || unreportedPods(view).length > 0) return null;
  if (isNearlyDone(view)) return succeed(view);
  if (!mayJoin(view, added)) {
    const isHeld = holdBeforeStart(view) !== null;
    return isHeld ? null : startRollout(view, state, describeStart(view, candidate));
  }
  const heldBack = releases.filter((it) => it.stage === 'waiting' && !added.includes(it));
  const joined = {
    ...withoutBake(rollout),
    candidate: targetOf(view, candidate, heldBack),
    canaries: [],
  };
  return { ...state, rollout: joined, releases: openReleases(state.releases, joined, added) };
}

function mayJoin(view: ActiveView, added: readonly Release[]): boolean {
  const { rollout, candidate } = view;
  // Waves that have passed prove nothing about another pod spec.
  const skipsNoWave = openedWaves(rollout) <= 1 || added.every(({ isSameSpec }) => isSameSpec);
  // The templates may turn an edit into a revert, or a revert into a new target.
  const keepsDirection = wasStable(view, candidate) === (rollout.noWaves === 'GoingBack');
  return skipsNoWave && keepsDirection && rollout.failed === null;
}

// In the next three cases the candidate serves on all pods, so it becomes stable before its bake ends.
// Going back first would replace every pod, and start old code, for nothing.

/** An earlier wave has passed, and the last one is baking. */
function isNearlyDone(view: ActiveView): boolean {
  const { rollout, answers } = view;
  const isLateWave = isLastWave(rollout) && rollout.waves.some(({ passedAt }) => passedAt !== null);
  const hasAllPods = countUnreleased(view) + countMissing(view) === 0;
  const areAllHealthy = answers.every(({ answer }) => answer.kind === 'applied');
  return isLateWave && hasAllPods && areAllHealthy && isBakingWell(view);
}

/** An only pod has no spare that keeps the pipeline waiting, so the next template may come in its bake. */
function hasOutlivedRelease(view: ActiveView): boolean {
  const { situation, candidate } = view;
  const hasMovedOn = waitingReleases(view).some(
    ({ owner, from }) => mustRunAlone(owner) && from.size === 0,
  );
  const templates = recordsOfRollout(view).map(({ template }) => template);
  const servesCandidate = (pod: TargetPod) =>
    pod.ready && templates.includes(pod.template ?? '') && isPinnedTo(pod, candidate);
  return hasMovedOn && situation.pods.every(servesCandidate) && isBakingWell(view);
}

/** With `releases: None`, the controller has not waited for the waves. */
function isRolledOutByKubernetes(view: ActiveView): boolean {
  const { situation, candidate } = view;
  const wasLeftToKubernetes = recordsOfRollout(view).some(({ noWaves }) => noWaves === 'Unbounded');
  const hasContent = (pod: TargetPod) =>
    pod.running?.revision === candidate || isPinnedTo(pod, candidate);
  const isOnAllReadyPods = situation.pods.filter(({ ready }) => ready).every(hasContent);
  return wasLeftToKubernetes && isOnAllReadyPods && isBakingWell(view);
}

function isBakingWell(view: ActiveView): boolean {
  const { kind, failed } = view.rollout;
  return kind === 'Baking' && failed === null && judgeGates(view).every((it) => it.kind === 'pass');
}
