/**
 * Begins, supersedes or cancels a rollout. Three things can ask for that, in this order: a workload
 * that went back to an older template, the sources with the templates that wait for them, and pods
 * that are due for a restart. Each function returns the new state, or null for no change.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { ReleaseRecord } from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { CAUSES, currentRestart, type Restart } from '../causes.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { recordsOfRollout } from '../releases/release-records.ts';
import { isRenewal } from '../renewals.ts';
import { endAs, isActive, type State } from '../rollout.ts';
import { hasCandidate, liveRevision, type View } from '../snapshot.ts';
import { findUndoTarget } from '../targets.ts';
import { adoptUnheldRelease, findFirstStable } from './adopt.ts';
import { failCandidate } from './roll-back.ts';
import { startIfAllowed, startRollout } from './start.ts';
import { followDuringRollout } from './supersede.ts';

export function followTarget(view: View): State | null {
  // Pods that leave read the live objects, so an edit needs no rollout of its own.
  if (view.isLeaving === true) return followRestarts(view);
  return (
    cancelUndoneRelease(view) ??
    followUndo(view) ??
    adoptUnheldRelease(view) ??
    followSources(view) ??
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
  if (undone === undefined || isRevertOfSources) return null;
  const message = sayStart({ kind: 'Rollback', by: undone.owner, reason: undone.from });
  return failCandidate(view, state, { reason: 'ReleaseUndone', message });
}

/** `kubectl rollout undo` came after a release. The content of that time returns with the template. */
function followUndo(view: View): State | null {
  const { state, source, stable, candidate } = view;
  const returned = waitingReleases(view).find(({ template }) => template.isBack);
  if (returned === undefined) return null;
  const target = findUndoTarget(view);
  if (target === null) return null;
  // The sources may still have what the workload has left. A newer edit is not undone with it.
  const live = liveRevision(source);
  const isLeftBehind = live !== target.revision && [stable, candidate].includes(live);
  return startRollout(view, state, {
    revision: target.revision,
    startedBy: { kind: 'Rollback', by: returned.owner.name, reason: returned.template.name },
    undone: isLeftBehind ? live : null,
  });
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
  if (rollout.kind === 'Returning' && !hasUntriedTemplate && !hasUntriedRenewal) return null;
  if (stable === null) return findFirstStable(view, revision);
  const isUpToDate = revision === stable && waiting.length === 0;
  return isUpToDate ? null : startIfAllowed(view, revision);
}

/** Begins a restart for which pods are due, or ends one that is no longer wanted: see causes.ts. */
function followRestarts(view: View): State | null {
  const { state, rollout, stable, driver } = view;
  if (stable === null || !driver.replacesPods) return null;
  if (currentRestart(rollout)?.isWanted(view) === false) {
    const aborted = endAs({ ...rollout, uncured: [] }, { kind: 'Idle', outcome: 'Aborted' });
    return { ...state, rollout: aborted, reasons: [{ reason: 'UpToDate', revision: stable }] };
  }
  const kind = (['Leave', 'Pin'] as const).find((it) => isDue(view, CAUSES[it].restart));
  if (kind === undefined) return null;
  return startRollout(view, state, { revision: stable, startedBy: { kind } });
}

function isDue(view: View, restart: Restart | null): boolean {
  const { rollout, situation } = view;
  if (restart === null || restart === currentRestart(rollout)) return false;
  const mayBegin = isActive(rollout) ? restart.interrupts : rollout.kind === 'Idle';
  return mayBegin && restart.isWanted(view) && situation.pods.some(restart.isBehind);
}
