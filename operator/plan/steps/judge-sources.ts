/**
 * Gives the verdict on the sources' content that the status stores. The webhook goes by it while no
 * leader answers, so it counts every hold, and not only the one that the message shows.
 */

import { judgeLive } from '../../../lib/model/live-verdict.ts';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { LiveVerdict } from '../../../lib/model/reason-traits.ts';
import type {
  Millis,
  Progress,
  Reason,
  Revision,
  Situation,
} from '../../../lib/model/situation.ts';
import { currentStop, listHolds, listStartHolds } from '../holds/index.ts';
import { CAUSES, isActive, liveRevision, type Snapshot } from '../state/index.ts';
import { approvalNeeded } from './open-wave.ts';

/**
 * `holding`: the reasons that hold the sources' content, beside those of the progress. `hidden`:
 * the verdict of {@link judgeHiddenEdit}.
 */
export function withLiveVerdict(
  situation: Situation,
  progress: Progress,
  holding: readonly Reason[] = [],
  hidden: LiveVerdict = 'free',
): Progress {
  const shown = judgeLive({
    sourceRevision: findSourceRevision(situation),
    stableRevision: progress.stable ?? undefined,
    quarantined: progress.quarantined,
    reasons: [...progress.reasons, ...holding],
  });
  const verdict = hidden === 'free' || shown === 'refused' ? shown : hidden;
  const isBypassFree = shown === 'free' && hidden !== 'free';
  const seen = trackSeen(situation, progress);
  const hasEdit = verdict !== 'free' || seen !== null;
  return { ...progress, edit: hasEdit ? { verdict, isBypassFree, seen } : null };
}

/**
 * While a Secret goes past an edit, the planner's revision lacks that edit. The sources still have
 * it, and a pod that reads them would get it.
 */
export function judgeHiddenEdit(snapshot: Snapshot): LiveVerdict {
  const { source } = snapshot;
  if (source.kind !== 'present' || source.hidesEdit === undefined) return 'free';
  if (source.hidesEdit === 'failed') return 'refused';
  // A closed window holds the edit, although it lets a renewal through.
  return currentStop(snapshot, CAUSES.Edit) === null ? 'free' : 'held';
}

function trackSeen(situation: Situation, { stable }: Progress) {
  const revision = findSourceRevision(situation);
  if (revision === undefined) return situation.progress?.edit?.seen ?? null;
  if (stable === null || revision === stable) return null;
  return { revision, at: firstSeenAt(situation, revision) };
}

/**
 * When a leader first saw an edit that the sources' revision contains. For example, web-config is
 * held, and a Secret changes later. The new revision still has the edit of web-config.
 */
export function firstSeenAt(
  { progress, oldestEditAt = Infinity, now }: Pick<Situation, 'progress' | 'oldestEditAt' | 'now'>,
  revision: Revision,
): Millis {
  const seen = progress?.edit?.seen;
  return seen && (seen.revision === revision || oldestEditAt <= seen.at) ? seen.at : now;
}

/** The reasons of all holds on the sources' content, whether it is rolling out or has yet to. */
export function listHoldingReasons(snapshot: Snapshot): readonly Reason[] {
  const { rollout, stable, candidate, situation } = snapshot;
  const revision = findSourceRevision(situation);
  if (stable === null || revision === stable) return [];
  // Without a revision, as while a source is missing, the sources may still have the candidate.
  const isRollingOut = isActive(rollout) && (revision ?? candidate) === candidate;
  if (!isRollingOut) return listStartHolds(snapshot).flatMap(({ reasons }) => reasons);
  return listRolloutHolds(snapshot);
}

/** The reasons of all holds on the active rollout, also those that the message does not show. */
export function listRolloutHolds(snapshot: Snapshot): readonly Reason[] {
  const { rollout } = snapshot;
  if (!isActive(rollout)) return [];
  const holds = listHolds(snapshot).flatMap(({ reasons }) => reasons);
  // A wave that is held, for example by full nodes, does not ask for its approval yet.
  const mayHideApproval = holds.length > 0 && !isLastWave(rollout);
  const approval = mayHideApproval ? approvalNeeded(snapshot) : null;
  return [...holds, ...(approval ?? [])];
}

function findSourceRevision({ source, lastRead }: Situation): string | undefined {
  return liveRevision(source) ?? lastRead;
}
