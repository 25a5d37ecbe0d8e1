/**
 * Handles a pod template that arrives while its content is already rolling out, as when a pipeline
 * applies the ConfigMap first. Each step returns the new state, or null to let the rollout go on.
 *
 * | The template                                   | The rollout                               |
 * | ---------------------------------------------- | ----------------------------------------- |
 * | comes in the last bake                         | succeeds at once: see early-success.ts    |
 * | comes in the first wave, or keeps the pod spec | takes it in, and begins its bake again    |
 * | brings a new pod spec in a later wave          | begins again with it, at the first wave   |
 * | comes during an undo                           | ends first, unless the template blocks it |
 *
 * The rollout also begins again if it has failed, or if the template changes whether it is a
 * revert.
 */

import { openedWaves } from '../../../lib/model/progress.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { wasStable } from '../earlier-targets.ts';
import { unreportedPods } from '../pods/sidecar-reports.ts';
import { blockingReleases, waitingReleases } from '../releases/find-releases.ts';
import { MAX_RELEASES, recordOpened } from '../releases/release-records.ts';
import { rollsOutWith } from '../renewals.ts';
import { type State, withoutBake } from '../rollout.ts';
import type { ActiveView, Release } from '../snapshot.ts';
import { targetOf } from '../targets.ts';
import { hasOtherTemplate } from './another-try.ts';
import { hasOutlivedOldTemplate, isNearlyDone } from './early-success.ts';
import { holdBeforeStart } from './holds.ts';
import { describeStart, startIfAllowed, startRollout } from './start.ts';
import { succeed } from './succeed.ts';

/** Templates came after their content. They join the rollout, or it begins again with them. */
export function addTemplates(view: ActiveView): State | null {
  const { state, rollout, candidate, releases } = view;
  // A template for which the status has no room waits for the next rollout.
  const fitsInStatus = ({ owner }: Release) =>
    state.releases.length < MAX_RELEASES || state.releases.some((it) => it.owner === owner.name);
  const added = waitingReleases(view).filter(
    (it) => fitsInStatus(it) && rollsOutWith(view, candidate, it),
  );
  if (added.length === 0 || unreportedPods(view).length > 0) return null;
  if (isNearlyDone(view) || hasOutlivedOldTemplate(view)) return succeed(view);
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
  // `wasStable` looks at the newest templates, which include the added ones. They may turn an edit
  // into a revert, or a revert into a new target.
  const keepsDirection = wasStable(view, candidate) === (rollout.noWaves === 'GoingBack');
  return areWavesStillValid && keepsDirection && rollout.failed === null;
}

/**
 * A new template waits for the end of an undo, unless it blocks that undo: the pods of a StatefulSet
 * or DaemonSet would come back on it. Then the template gets its try now.
 */
export function followTemplateInUndo(view: ActiveView, live: Revision): State | null {
  const blocking = blockingReleases(view);
  if (blocking.length === 0) return null;
  const failure = view.quarantined.find(({ revision }) => revision === live);
  // If the undone content has failed, only another pod spec is worth a try. If not, the template
  // must be newer than the undo, or it is just what the person has undone.
  const cameAfterUndo = ({ template }: Release) => template.since > (view.rollout.startedAt ?? 0);
  const deservesTry =
    failure === undefined ? blocking.some(cameAfterUndo) : hasOtherTemplate(view, failure);
  return deservesTry ? startIfAllowed(view, live) : null;
}
