/**
 * Handles an edit or a template that arrives during a rollout. It joins the rollout, ends it,
 * supersedes it, or waits. Each step returns the new state, or null to let the rollout go on.
 *
 * | What arrives                                   | The rollout                                  |
 * | ---------------------------------------------- | -------------------------------------------- |
 * | the sources go back to stable, or to a failure | is rolled back                               |
 * | another edit                                   | is superseded, unless it has to finish first |
 * | another edit in the last bake of a release     | may succeed at once: see early-success.ts    |
 * | the template that it was for is withdrawn      | is rolled back                               |
 * | a new template                                 | see late-templates.ts                        |
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { startedPods } from '../pods/state.ts';
import type { State } from '../rollout.ts';
import type { ActiveView } from '../snapshot.ts';
import { createView } from '../view.ts';
import {
  hasCompletedDeployments,
  hasOutlivedOldTemplate,
  isNearlyDone,
  isRolledOutByKubernetes,
} from './early-success.ts';
import { adoptCandidate } from './first-stable.ts';
import { holdBeforeStart } from './holds.ts';
import { addTemplates, followTemplateInUndo } from './late-templates.ts';
import { finishesFirst, hasWorkloadMovedOn } from './next-revision.ts';
import { addToQuarantine } from './quarantine.ts';
import { beginRollback } from './roll-back.ts';
import { describeStart } from './start-from-sources.ts';
import { startRollout } from './start.ts';
import { succeed } from './succeed.ts';

/** `live` is the sources' revision. */
export function followDuringRollout(view: ActiveView, live: Revision): State | null {
  const { state, rollout, stable, candidate, pods } = view;
  if (isTemplateWithdrawn(view))
    return beginRollback(state, { reason: 'GoingBack', revision: stable ?? '' });
  // The rollout is an undo, and the sources still have what it undoes.
  if (live === rollout.undone) return followTemplateInUndo(view, live);
  if (live !== candidate) return followNewerEdit(view, live);
  // A new policy has lost all its pods, and the next ones need something to start on.
  if (stable === null && startedPods(pods).length === 0) return adoptCandidate(view);
  return addTemplates(view);
}

/** The rollout was only for a template, which is no longer wanted. */
function isTemplateWithdrawn(view: ActiveView): boolean {
  const { candidate, stable, releases } = view;
  // While the workload has our template, its release is `open`. So it has left that template if
  // there is no release, or only one that needed no rollout.
  const hasNoTemplateLeft = releases.every(({ stage }) => stage === 'passed');
  if (followsRolloutUndo(view)) return hasNoTemplateLeft || hasWorkloadMovedOn(view);
  const isTemplateAlone = candidate === stable;
  return isTemplateAlone && hasNoTemplateLeft;
}

/** After `kubectl rollout undo`, the old content returns only for the sake of the old template. */
function followsRolloutUndo({ rollout }: ActiveView): boolean {
  return rollout.undone !== null && causeOf(rollout).undoesAs === 'ReleaseUndone';
}

/** The sources have left the candidate for `revision`. */
function followNewerEdit(view: ActiveView, revision: Revision): State | null {
  const { state, rollout, stable } = view;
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

  return succeedBefore(view, revision) ?? startRollout(view, withFailureKept, start);
}

/**
 * Makes a release stable that serves on all pods, instead of superseding it. Null for any other.
 */
function succeedBefore(view: ActiveView, next: Revision): State | null {
  if (isRolledOutByKubernetes(view)) {
    // The success and the next start are one step. Between two steps, the controller would make
    // pods of the next template on stable.
    const passed = createView(view.situation, succeed(view));
    return startRollout(passed, passed.state, describeStart(passed, next));
  }
  const isRelease = view.releases.some(({ stage }) => stage === 'open');
  const isDone = isRelease
    ? isNearlyDone(view) || hasCompletedDeployments(view)
    : hasOutlivedOldTemplate(view);
  return isDone ? succeed(view) : null;
}
