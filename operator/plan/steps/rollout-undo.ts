/**
 * `kubectl rollout undo` brings an old template back, and leaves the sources as they are. These
 * steps bring back the config of that template. Each returns the new state, or null for no change.
 *
 * For example, a release replaces the template A and the config r1 by B and r2. Then A returns:
 * - During the rollout, r1 is still stable. Giving r2 up is enough.
 * - Afterwards, r2 is stable. A new rollout goes to r1, and r2 stays behind in the sources.
 *
 * B is "late" if it arrived when r2 was already rolling out. B's record then has `earlierEdit`. In
 * that case r2 is a separate change, so undoing B does not undo r2: it rolls out again, in pods of
 * A. That rollout is not needed if r2 had already served in A and then became stable with B.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import { isByPerson } from '../../../lib/model/reasons.ts';
import type {
  Millis,
  ReleaseRecord,
  Revision,
  StartCause,
  Template,
} from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { causeOf } from '../causes.ts';
import { findUndoTarget } from '../earlier-targets.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import { cameWithLastEdit, PAIR_MS } from '../releases/pairing.ts';
import { recordsOfRollout } from '../releases/release-records.ts';
import { lastFailure, type State } from '../rollout.ts';
import { type ActiveView, hasCandidate, liveRevision, type View } from '../snapshot.ts';
import { beginRollback, failCandidate } from './roll-back.ts';
import { startRollout } from './start.ts';

/** `kubectl rollout undo` came during a release. The candidate's content goes back, too. */
export function cancelUndoneRelease(view: View): State | null {
  if (!hasCandidate(view)) return null;
  const release = recordsOfRollout(view).find((record) => isUndone(view, record));
  if (release === undefined) return null;
  // In these two cases, the old template is part of another change, and is no undo.
  if (completesRevert(view) || cameBackWithEdit(view, release)) return null;
  // The edit is not quarantined, so it begins again in the old template when the pods are back.
  if (mustEditStay(view, release))
    return beginRollback(view.state, { reason: 'GoingBack', revision: view.stable ?? '' });
  const message = sayStart(rollbackByWorkload(release.owner, release.from));
  return failCandidate(view, view.state, { reason: 'ReleaseUndone', message });
}

/** The undo spares the edit if the template was late, or was undone before it had any pod. */
function mustEditStay(view: ActiveView, { earlierEdit, template }: ReleaseRecord): boolean {
  const { rollout, candidate, stable, workloads } = view;
  if (earlierEdit !== undefined) return true;
  if (rollout.failed !== null) return false;
  const isEdit = candidate !== stable && rollout.noWaves !== 'GoingBack';
  const hadNoCanary =
    rollout.kind === 'Rolling' && rollout.wave === 0 && rollout.canaries.length === 0;
  const hasPods = workloads.some(({ templates }) =>
    templates.some((it) => it.name === template && it.hasPods),
  );
  return isEdit && hadNoCanary && !hasPods;
}

/**
 * An edit failed together with a late template, which was then taken back. The edit has not failed
 * in the old template, so it leaves the quarantine.
 */
export function pardonEditOfLateTemplate(view: View): State | null {
  const { state } = view;
  const failure = lastFailure(state);
  if (failure === undefined || isByPerson(failure.reason) || hasCandidate(view)) return null;
  const tried = recordsOfRollout(view).filter(({ revision }) => revision === failure.revision);
  const isLateAndUndone = (it: ReleaseRecord) => it.earlierEdit !== undefined && isUndone(view, it);
  if (tried.length === 0 || !tried.every(isLateAndUndone)) return null;
  return { ...state, quarantined: state.quarantined.filter((it) => it !== failure) };
}

/** The release is unfinished, and its workload's newest template is the old one (`from`) again. */
function isUndone(
  { workloads }: View,
  { owner, template, from, isPassed }: ReleaseRecord,
): boolean {
  // `from` is the new template itself if Kubernetes has deleted the old one.
  if (isPassed || from === template) return false;
  return workloads.some(({ name, templates }) => name === owner && templates[0]?.name === from);
}

/** The sources were reverted first, and the old template follows, as in a slow `helm rollback`. */
function completesRevert({ rollout, source, candidate }: ActiveView): boolean {
  return rollout.noWaves === 'GoingBack' && liveRevision(source) === candidate;
}

/**
 * Whether the old template came back together with the edit that is rolling out. That is no undo,
 * but a release of the old template with new config. In the example, `returned` is A and
 * `abandoned` is B. The edit belongs to the template that came at the same time.
 */
function cameBackWithEdit(view: ActiveView, { owner, template }: ReleaseRecord): boolean {
  const { workloads, rollout, source, candidate, stable } = view;
  const templates = workloads.find(({ name }) => name === owner)?.templates ?? [];
  const [returned] = templates;
  const isEdit = liveRevision(source) === candidate && candidate !== stable;
  if (!isEdit || returned === undefined) return false;

  // The sources had moved on during the rollout, and came back to the candidate together with A.
  const wasEditedBack = (view.edited?.last ?? 0) > (rollout.startedAt ?? 0);
  if (wasEditedBack && cameWithLastEdit(view, returned)) return true;

  // Otherwise the edit came as the rollout began.
  const abandoned = templates.find(({ name }) => name === template);
  if (cameWithAbandoned(view, abandoned, returned)) return false;
  if (isNearRolloutStart(view, returned.since)) return true;
  // If Kubernetes has deleted the stable template, `returned` may be the template that began this
  // release. It was then created as the rollout began.
  return causeOf(rollout).isStartedByTemplate && isNearRolloutStart(view, returned.createdAt);
}

/**
 * Whether the edit belongs to the `abandoned` template. It does if that template arrived as the
 * rollout began, even if `returned` arrived then too. The exception is an undo to `abandoned` that
 * was followed at once by a revert to `returned`. The edit then belongs to whichever template
 * arrived closer to the start of the rollout.
 */
function cameWithAbandoned(
  view: ActiveView,
  abandoned: Template | undefined,
  returned: Template,
): boolean {
  const isRevertAfterUndo =
    abandoned?.isBack === true &&
    msFromRolloutStart(view, returned.since) < msFromRolloutStart(view, abandoned.since);
  return isNearRolloutStart(view, abandoned?.since) && !isRevertAfterUndo;
}

function isNearRolloutStart(view: ActiveView, time: Millis = 0): boolean {
  return msFromRolloutStart(view, time) < PAIR_MS;
}

function msFromRolloutStart({ rollout }: ActiveView, time: Millis): Millis {
  return Math.abs(time - (rollout.startedAt ?? 0));
}

/**
 * `kubectl rollout undo` came after a release. The content of that time returns with the template.
 */
export function followRolloutUndo(view: View): State | null {
  const returned = waitingReleases(view).find(({ template }) => template.isBack);
  if (returned === undefined) return null;
  const target = findUndoTarget(view);
  if (target === null) return null;
  return startRollout(view, view.state, {
    revision: target.revision,
    startedBy: rollbackByWorkload(returned.owner.name, returned.template.name),
    undone: findRevisionLeftBehind(view, target.revision),
  });
}

/**
 * The sources' revision, if it must not roll out again after the undo: the workload has just left
 * it, or it was refused. Null for a newer edit, which still gets its rollout.
 */
function findRevisionLeftBehind(view: View, restored: Revision): Revision | null {
  const live = liveRevision(view.source);
  if (live === null || live === restored) return null;
  const wasTried = live === view.stable || live === view.candidate || isQuarantined(view, live);
  return wasTried ? live : null;
}

/** The cause for `kubectl rollout undo`. The cause `Undo` is for `kubectl reload undo`. */
function rollbackByWorkload(workload: string, template: string): StartCause {
  return { kind: 'Rollback', by: workload, reason: template };
}
