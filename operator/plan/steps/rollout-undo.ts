/**
 * `kubectl rollout undo` brings an old template back, and leaves the sources as they are. These
 * steps bring back the config of that template. Each returns the new state, or null for no change.
 *
 * For example, a release replaces the template A and the config r1 by B and r2. Then A returns:
 * - During the rollout, r1 is still stable. Giving r2 up is enough.
 * - Afterwards, r2 is stable. A new rollout goes to r1, and r2 stays behind in the sources.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { ReleaseRecord, StartCause } from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { findUndoTarget } from '../earlier-targets.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { cameWithLastEdit, PAIR_MS } from '../releases/pairing.ts';
import { recordsOfRollout } from '../releases/release-records.ts';
import type { State } from '../rollout.ts';
import { type ActiveView, hasCandidate, liveRevision, type View } from '../snapshot.ts';
import { failCandidate } from './roll-back.ts';
import { startRollout } from './start.ts';

/** `kubectl rollout undo` came during a release. The candidate's content goes back, too. */
export function cancelUndoneRelease(view: View): State | null {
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
export function followRolloutUndo(view: View): State | null {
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

/**
 * Whether the old template A came back together with the edit, within 2 s of the rollout's start.
 * That is a release of A with new config, and not an undo. But if the abandoned template B also
 * came in that time, the edit belongs to B, and the return of A is an undo.
 */
function cameWithCandidate(view: ActiveView, { owner, template }: ReleaseRecord): boolean {
  const { workloads, rollout, source, candidate, stable } = view;
  const templates = workloads.find(({ name }) => name === owner)?.templates ?? [];
  const isAtStart = (at = 0) => Math.abs(at - (rollout.startedAt ?? 0)) < PAIR_MS;

  const isEdit = liveRevision(source) === candidate && candidate !== stable;
  const [returned] = templates;
  if (!isEdit || returned === undefined) return false;

  // The sources had moved on during the rollout, and have just come back to the candidate.
  const wasEditedBack = (view.edited?.last ?? 0) > (rollout.startedAt ?? 0);
  if (wasEditedBack && cameWithLastEdit(view, returned)) return true;

  const abandoned = templates.find(({ name }) => name === template);
  if (isAtStart(abandoned?.since)) return false;
  // If Kubernetes has deleted the stable template, the "old" one is the one that began this release.
  const beganRelease = rollout.startedBy?.kind === 'Release' && isAtStart(returned.createdAt);
  return beganRelease || isAtStart(returned.since);
}

/** The cause for `kubectl rollout undo`. The cause `Undo` is for `kubectl reload undo`. */
function rollbackByWorkload(workload: string, template: string): StartCause {
  return { kind: 'Rollback', by: workload, reason: template };
}
