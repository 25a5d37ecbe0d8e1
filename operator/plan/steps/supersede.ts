/**
 * Handles an edit or a template that arrives during a rollout. It joins the rollout, ends it,
 * supersedes it, or waits. Each step returns the new state, or null to let the rollout go on.
 *
 * | What arrives                                      | The rollout                                  |
 * | ------------------------------------------------- | -------------------------------------------- |
 * | the sources go back to stable, or to a failure    | is rolled back                               |
 * | another edit                                      | is superseded, unless it has to finish first |
 * | a template in the first wave, or of the same spec | takes the template in                        |
 * | a new pod spec in a later wave                    | begins again with it                         |
 * | the next release in the last bake                 | may succeed at once: see early-success.ts    |
 */

import { isQuarantined, openedWaves } from '../../../lib/model/progress.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { wasStable } from '../earlier-targets.ts';
import { unreportedPods } from '../pods/sidecar-reports.ts';
import { startedPods } from '../pods/state.ts';
import { blockingReleases, waitingReleases } from '../releases/find-releases.ts';
import { MAX_RELEASES, recordOpened } from '../releases/release-records.ts';
import { rollsOutWith } from '../renewals.ts';
import { type State, withoutBake } from '../rollout.ts';
import type { ActiveView, Release } from '../snapshot.ts';
import { targetOf } from '../targets.ts';
import { createView } from '../view.ts';
import { hasOtherTemplate } from './another-try.ts';
import { isNearlyDone, isRolledOutByKubernetes } from './early-success.ts';
import { adoptCandidate } from './first-stable.ts';
import { holdBeforeStart } from './holds.ts';
import { finishesFirst, hasWorkloadMovedOn } from './next-revision.ts';
import { addToQuarantine } from './quarantine.ts';
import { beginRollback } from './roll-back.ts';
import { describeStart, startIfAllowed, startRollout } from './start.ts';
import { succeed } from './succeed.ts';

/** `live` is the sources' revision. */
export function followDuringRollout(view: ActiveView, live: Revision): State | null {
  const { state, rollout, stable, candidate, pods } = view;
  if (isTemplateWithdrawn(view))
    return beginRollback(state, { reason: 'GoingBack', revision: stable ?? '' });
  // The rollout is an undo, and the sources still have what it undoes.
  if (live === rollout.undone) return followTemplateInUndo(view, live);
  if (live !== candidate) return followNewerEdit(view, live);
  if (stable === null && startedPods(pods).length === 0) return adoptCandidate(view);
  return addTemplates(view);
}

/**
 * A new template waits for the end of an undo, unless it blocks that undo: the pods of a StatefulSet
 * or DaemonSet would come back on it. Then the template gets its try now.
 */
function followTemplateInUndo(view: ActiveView, live: Revision): State | null {
  const blocking = blockingReleases(view);
  if (blocking.length === 0) return null;
  const failure = view.quarantined.find(({ revision }) => revision === live);
  // Content that has not failed enters the quarantine only when the undo ends.
  const cameAfterUndo = ({ template }: Release) => template.since > (view.rollout.startedAt ?? 0);
  const deservesTry =
    failure === undefined ? blocking.some(cameAfterUndo) : hasOtherTemplate(view, failure);
  return deservesTry ? startIfAllowed(view, live) : null;
}

/** The rollout was only for a template, which is no longer wanted. */
function isTemplateWithdrawn(view: ActiveView): boolean {
  const { rollout, candidate, stable, releases } = view;
  // `kubectl rollout undo` changes the content, too, but only for the sake of the old template.
  const isRolloutUndo = rollout.undone !== null && causeOf(rollout).undoesAs === 'ReleaseUndone';
  if (isRolloutUndo && hasWorkloadMovedOn(view)) return true;
  const needsTemplate = candidate === stable || isRolloutUndo;
  return needsTemplate && releases.every(({ stage }) => stage === 'passed');
}

/** The sources have left the candidate for `revision`. */
function followNewerEdit(view: ActiveView, revision: Revision): State | null {
  const { state, rollout, stable, releases } = view;
  const { failed } = rollout;
  // A candidate that failed and waited for a person is not tried again when the sources return to
  // it.
  const withFailureKept =
    failed === null ? state : addToQuarantine(view, state, rollout.candidate, failed);
  if (revision === stable)
    return beginRollback(withFailureKept, { reason: 'SourcesWentBack', revision });
  if (isQuarantined(view, revision))
    return beginRollback(withFailureKept, { reason: 'SourcesFailedBefore', revision });

  const start = describeStart(view, revision);
  const waitsForFinish = finishesFirst(view) && failed === null && causeOf(start).waitsForFinish;
  if (waitsForFinish || holdBeforeStart(view) !== null) return null;

  if (isRolledOutByKubernetes(view)) {
    // The success and the next start are one step. Between two steps, the controller would make
    // pods of the next template on stable.
    const passed = createView(view.situation, succeed(view));
    return startRollout(passed, passed.state, describeStart(passed, revision));
  }
  const isRelease = releases.some(({ stage }) => stage === 'open');
  if (isRelease && isNearlyDone(view)) return succeed(view);
  return startRollout(view, withFailureKept, start);
}

/** Templates came after their content. They join the rollout, or it begins again with them. */
function addTemplates(view: ActiveView): State | null {
  const { state, rollout, candidate, releases } = view;
  const fitsInStatus = ({ owner }: Release) =>
    state.releases.length < MAX_RELEASES || state.releases.some((it) => it.owner === owner.name);
  const added = waitingReleases(view).filter(
    (it) => fitsInStatus(it) && rollsOutWith(view, candidate, it),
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
  return { ...state, rollout: joined, releases: recordOpened(state.releases, joined, added) };
}

function mayJoin(view: ActiveView, added: readonly Release[]): boolean {
  const { rollout, candidate } = view;
  // Waves that have passed prove nothing about another pod spec.
  const areWavesStillValid =
    openedWaves(rollout) <= 1 || added.every(({ isSameSpec }) => isSameSpec);
  // The templates may turn an edit into a revert, or a revert into a new target.
  const keepsDirection = wasStable(view, candidate) === (rollout.noWaves === 'GoingBack');
  return areWavesStillValid && keepsDirection && rollout.failed === null;
}
