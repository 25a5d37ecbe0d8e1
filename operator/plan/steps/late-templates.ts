/**
 * Handles a pod template that arrives while its content is already rolling out, as when a pipeline
 * applies the ConfigMap first. Each step returns the new state, or null to let the rollout go on.
 *
 * | The template                                   | The rollout                               |
 * | ---------------------------------------------- | ----------------------------------------- |
 * | comes in the last bake                         | succeeds at once: see early-success.ts    |
 * | comes after the old ReplicaSet was deleted     | succeeds at once, too                     |
 * | comes in the first wave, or keeps the pod spec | lets it join, and begins its bake again   |
 * | brings a new pod spec in a later wave          | begins again with it, at the first wave   |
 * | comes during an undo                           | ends first, unless the template blocks it |
 *
 * A template never joins a rollout that has failed. Nor does it join if it turns an edit into a
 * revert, or a revert into an edit. The rollout then begins again.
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
import { describeStart, startIfAllowed } from './start-from-sources.ts';
import { startRollout } from './start.ts';
import { succeed } from './succeed.ts';

/** Handles new templates in any rollout but an undo: the first four rows of the table above. */
export function addTemplates(view: ActiveView): State | null {
  const added = findAddedTemplates(view);
  // A new leader first has to learn which pods have the candidate.
  if (added.length === 0 || unreportedPods(view).length > 0) return null;

  if (isNearlyDone(view) || hasOutlivedOldTemplate(view)) return succeed(view);
  if (mayJoin(view, added)) return join(view, added);
  if (holdBeforeStart(view) !== null) return null;
  return startRollout(view, view.state, describeStart(view, view.candidate));
}

/** The waiting templates that can roll out with the candidate. A renewal may leave some out. */
function findAddedTemplates(view: ActiveView): readonly Release[] {
  const records = view.state.releases;
  // A template for which the status has no room waits for the next rollout.
  const fitsInStatus = ({ owner }: Release) =>
    records.length < MAX_RELEASES || records.some((it) => it.owner === owner.name);
  return waitingReleases(view)
    .filter(fitsInStatus)
    .filter((it) => rollsOutWith(view, view.candidate, it));
}

/** The candidate gets the new pod specs. Its wave stays open, and needs new canaries. */
function join(view: ActiveView, added: readonly Release[]): State {
  const { state, rollout, candidate } = view;
  const heldBack = waitingReleases(view).filter((it) => !added.includes(it));
  const joined = {
    ...withoutBake(rollout),
    candidate: targetOf(view, candidate, heldBack),
    canaries: [],
  };
  return { ...state, rollout: joined, releases: recordOpened(state, joined, added) };
}

function mayJoin(view: ActiveView, added: readonly Release[]): boolean {
  const { rollout, candidate } = view;
  if (rollout.failed !== null) return false;

  // Waves that have passed prove nothing about another pod spec.
  const hasNewSpec = added.some(({ isSameSpec }) => !isSameSpec);
  if (hasNewSpec && openedWaves(rollout) > 1) return false;

  // An edit has waves and a revert does not, so the template must not turn one into the other:
  // - In a slow `helm rollback`, the old content looks like an edit until its template comes.
  // - Old content with a new image looks like a revert until the image comes.
  const beganAsRevert = rollout.noWaves === 'GoingBack';
  const isRevertNow = wasStable(view, candidate);
  return beganAsRevert === isRevertNow;
}

/**
 * A new template usually waits for the end of an undo. But it blocks the undo in a StatefulSet or
 * DaemonSet, whose replaced pods would come back on it. The template may then begin now, with
 * `live`: the undone content, which the sources still have.
 */
export function followTemplateInUndo(view: ActiveView, live: Revision): State | null {
  const blocking = blockingReleases(view);
  if (blocking.length === 0) return null;
  const failure = view.quarantined.find(({ revision }) => revision === live);
  // If the undone content has failed, only another pod spec is worth a try.
  if (failure !== undefined)
    return hasOtherTemplate(view, failure) ? startIfAllowed(view, live) : null;
  // A template that is older than the undo belongs to the change that the person has undone.
  const cameAfterUndo = ({ template }: Release) => template.since > (view.rollout.startedAt ?? 0);
  return blocking.some(cameAfterUndo) ? startIfAllowed(view, live) : null;
}
