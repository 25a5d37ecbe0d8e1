/**
 * Begins, supersedes or cancels a rollout. The first of these that applies decides:
 * 1. `kubectl rollout undo` has taken a workload back, during its release or after it.
 * 2. Kubernetes has delivered a change without us, so it becomes stable (adopt.ts).
 * 3. The sources have changed, or a new template is waiting.
 * 4. The edit was marked as urgent (urgency.ts).
 * 5. Pods are due for a restart (restarts.ts).
 *
 * Each step returns the new state, or null for no change.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Millis, ReleaseRecord, StartCause, Template } from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { currentRestart } from '../causes.ts';
import { findUndoTarget } from '../earlier-targets.ts';
import { isNextStart } from '../next-start.ts';
import { isFailing, runsStable } from '../pods/state.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { PAIR_MS } from '../releases/pairing.ts';
import { recordsOfRollout } from '../releases/release-records.ts';
import { isRenewal } from '../renewals.ts';
import type { State } from '../rollout.ts';
import {
  type ActiveView,
  hasCandidate,
  liveRevision,
  pendingEdit,
  type View,
} from '../snapshot.ts';
import { adoptLiveEdit, adoptUnheldRelease, findFirstStable } from './adopt.ts';
import { holdBeforeStart } from './holds.ts';
import { followRestarts } from './restarts.ts';
import { failCandidate } from './roll-back.ts';
import { startIfAllowed, startRollout } from './start.ts';
import { followDuringRollout } from './supersede.ts';
import { followUrgentMark } from './urgency.ts';

export function followTarget(view: View): State | null {
  // Pods that leave read the live objects, so an edit needs no rollout of its own.
  if (view.isLeaving === true) return followRestarts(view);
  return (
    cancelUndoneRelease(view) ??
    followRolloutUndo(view) ??
    adoptUnheldRelease(view) ??
    adoptLiveEdit(view) ??
    followSources(view) ??
    followUrgentMark(view) ??
    followRestarts(view)
  );
}

/** `kubectl rollout undo` came during a release. The candidate's content goes back, too. */
function cancelUndoneRelease(view: View): State | null {
  if (!hasCandidate(view)) return null;
  const { state, rollout, source, workloads, candidate } = view;
  const isBackOnOldTemplate = ({ owner, from }: ReleaseRecord) =>
    workloads.some(({ name, templates }) => name === owner && templates[0]?.name === from);
  const undone = recordsOfRollout(view).find((it) => !it.isPassed && isBackOnOldTemplate(it));
  // The template of a revert may come after its content. It then completes the revert.
  const isRevertOfSources = rollout.noWaves === 'GoingBack' && liveRevision(source) === candidate;
  if (undone === undefined || isRevertOfSources || cameWithCandidate(view, undone)) return null;
  const message = sayStart(rollbackByWorkload(undone.owner, undone.from));
  return failCandidate(view, state, { reason: 'ReleaseUndone', message });
}

/**
 * `kubectl rollout undo` came after a release. The content of that time returns with the template.
 */
function followRolloutUndo(view: View): State | null {
  const { state, source, stable, candidate } = view;
  const returned = waitingReleases(view).find(({ template }) => template.isBack);
  if (returned === undefined) return null;
  const target = findUndoTarget(view);
  if (target === null) return null;
  // If the sources still have the content that the workload has left, it is marked as undone, so
  // that it does not roll out again. The same goes for a refused edit. A newer edit is not marked.
  const live = liveRevision(source);
  const wasTried = [stable, candidate].includes(live) || isQuarantined(view, live ?? '');
  const isLeftBehind = live !== target.revision && wasTried;
  return startRollout(view, state, {
    revision: target.revision,
    startedBy: rollbackByWorkload(returned.owner.name, returned.template.name),
    undone: isLeftBehind ? live : null,
  });
}

/** The old template came back in the same commit as the edit. That is a release, and not an undo. */
function cameWithCandidate(view: ActiveView, { owner, template }: ReleaseRecord): boolean {
  const { workloads, rollout, source, candidate, stable } = view;
  const templates = workloads.find(({ name }) => name === owner)?.templates ?? [];
  const cameAtStart = (it: Template | undefined) =>
    it !== undefined && Math.abs(it.since - (rollout.startedAt ?? 0)) < PAIR_MS;

  const isEdit = liveRevision(source) === candidate && candidate !== stable;
  const [returned] = templates;
  const abandoned = templates.find(({ name }) => name === template);
  return isEdit && cameAtStart(returned) && !cameAtStart(abandoned);
}

/** The cause for `kubectl rollout undo`. The cause `Undo` is for `kubectl reload undo`. */
function rollbackByWorkload(workload: string, template: string): StartCause {
  return { kind: 'Rollback', by: workload, reason: template };
}

/** Follows the sources' present content, and the templates that wait for it. */
function followSources(view: View): State | null {
  const { source, rollout, stable } = view;
  // A read error is never a change. A source that is gone or unusable never rolls out.
  if (source.kind !== 'present') return null;
  const { revision } = source;
  if (hasCandidate(view) && currentRestart(rollout) === null)
    return followDuringRollout(view, revision);

  // A new template does not wait for a rollback, because it may be the fix.
  const waiting = waitingReleases(view);
  const hasUntriedTemplate = waiting.some(({ triedWith }) => triedWith !== revision);
  // Nor does a renewal wait for new pods: they may be unable to start on the old password.
  const hasUntriedRenewal =
    isRenewal(view) && view.driver.replacesPods && !isQuarantined(view, revision);
  const mayInterruptRollback =
    hasUntriedTemplate || hasUntriedRenewal || isNextStart(view) || mayCureStable(view);
  if (rollout.kind === 'Returning' && !mayInterruptRollback) return null;
  if (stable === null) return findFirstStable(view, revision);
  const isUpToDate = revision === stable && waiting.length === 0;
  return isUpToDate ? null : startIfAllowed(view, revision);
}

/** A pod that fails on stable can block a rollback for ever. The waiting edit may be its fix. */
function mayCureStable(view: View): boolean {
  if (!view.driver.replacesPods || pendingEdit(view) === null) return false;
  return view.pods.some((pod) => runsStable(pod, view) && isFailing(pod, view));
}

/** When an edit that may cure stable is no longer held, and so interrupts the rollback. Or null. */
export function interruptsRollbackAt(view: View): Millis | null {
  if (view.rollout.kind !== 'Returning' || !mayCureStable(view)) return null;
  return holdBeforeStart(view)?.until ?? null;
}
