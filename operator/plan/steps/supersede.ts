/**
 * Handles an edit or a template that arrives during a rollout. It joins the rollout, ends it,
 * supersedes it, or waits. Each step returns the new state, or null to let the rollout go on.
 *
 * | What arrives                                   | The rollout                                  |
 * | ---------------------------------------------- | -------------------------------------------- |
 * | stable content, or content that failed before  | is rolled back                               |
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
  // The template of a running rollout has the stage `open`. So a `passed` release is about some
  // other template, which needs no rollout.
  const hasNoTemplateLeft = releases.every(({ stage }) => stage === 'passed');
  // For example, `kubectl rollout undo` went from template B back to A, and this rollout is
  // restoring A's config. Then B is applied again.
  if (followsRolloutUndo(view)) return hasNoTemplateLeft || hasWorkloadMovedOn(view);
  // For example, B is rolling out without an edit. Then C replaces it, and needs no rollout.
  const isTemplateAlone = candidate === stable;
  return isTemplateAlone && hasNoTemplateLeft;
}

/** After `kubectl rollout undo`, the old content returns only for the sake of the old template. */
function followsRolloutUndo({ rollout }: ActiveView): boolean {
  // Both conditions are needed. `undoesAs` identifies the cause Rollback, which a revert of the
  // sources has too. `undone` is null for a revert, but is also set by `kubectl reload undo`.
  const isUndoByWorkload = causeOf(rollout).undoesAs === 'ReleaseUndone';
  return rollout.undone !== null && isUndoByWorkload;
}

/** The sources have left the candidate for `revision`. */
function followNewerEdit(view: ActiveView, revision: Revision): State | null {
  const { state, rollout, stable } = view;
  const { failed } = rollout;
  // A failed candidate goes into quarantine, so it is not tried again if the sources return to it.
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
 * Lets a release that already serves on all pods succeed before the edit `next` rolls out. Null if
 * the rollout has to be superseded instead.
 */
function succeedBefore(view: ActiveView, next: Revision): State | null {
  // The controller did not wait for waves, and all Ready pods have the candidate.
  if (isRolledOutByKubernetes(view)) {
    // The success and the next start are one step. Between two steps, the controller would make
    // pods of the next template on stable.
    const passed = createView(view.situation, succeed(view));
    return startRollout(passed, passed.state, describeStart(passed, next));
  }
  const hasOpenRelease = view.releases.some(({ stage }) => stage === 'open');
  // A release disappears when Kubernetes deletes its old ReplicaSet, but its rollout goes on.
  if (!hasOpenRelease) return hasOutlivedOldTemplate(view) ? succeed(view) : null;
  // The last wave is healthy and passes its gates. Only the rest of its bake is left.
  if (isNearlyDone(view)) return succeed(view);
  // The old ReplicaSets are empty, so superseding would start old code again.
  return hasCompletedDeployments(view) ? succeed(view) : null;
}
