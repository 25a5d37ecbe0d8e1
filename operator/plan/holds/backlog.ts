/**
 * Handles edits that come faster than they roll out. A "backlog" begins when an edit arrives during
 * the rollout of another edit, and ends when stable matches the sources.
 * 1. Rollouts soon finish before the next edit begins, so that all pods get the edits.
 * 2. If that goes on in a generated policy, the source becomes Live, so that pods are no longer
 *    replaced for it.
 *
 * See docs/design/decisions/0005-the-newest-edit-wins.md.
 */

import { traitsOf } from '../../../lib/model/reasons.ts';
import type { Backlog, Millis } from '../../../lib/model/situation.ts';
import { isFailing, isNextStart, isServing, runsCandidate } from '../pods/index.ts';
import { waitingReleases } from '../releases/index.ts';
import {
  hasNewUrgentMark,
  isActive,
  liveRevision,
  type Snapshot,
  type State,
  wasGivenUp,
} from '../state/index.ts';

/** Edits supersede each other for this long. It is less than a default rollout takes (I24). */
const MAX_SUPERSEDING_MS: Millis = 150_000;
/** A few corrections are fewer edits than this, and one burst is fewer rollouts. */
const MIN_EDITS = 10;
const MIN_ROLLOUTS = 3;
/** A writer that is wrong at times needs the waves. No rollout counts so soon after a refusal. */
const AFTER_REFUSAL_MS: Millis = 3_600_000;

/** Updates the backlog in `state`, which is the result of the step from `before`. */
export function trackBacklog(before: Snapshot, state: State): State {
  const backlog = endsBacklog(before, state) ? null : extendBacklog(before, state);
  return backlog === state.backlog ? state : { ...state, backlog };
}

function endsBacklog(before: Snapshot, { rollout, stable, reasons }: State): boolean {
  const { source } = before;
  const hasCaughtUp = liveRevision(source) === stable?.revision;
  const hasFailed = isActive(rollout) ? rollout.failed !== null : wasGivenUp(rollout);
  const isBlocked = source.kind === 'blocked' && source.reason !== 'PreflightRunning';
  const isStopped = isNextStart(before) || reasons.some((it) => traitsOf(it)?.endsBacklog);
  return hasCaughtUp || hasFailed || isBlocked || isStopped || rollout.startedBy?.kind !== 'Edit';
}

function extendBacklog(before: Snapshot, state: State): Backlog | null {
  const { backlog } = state;
  const revision = liveRevision(before.source);
  if (revision === null) return backlog;
  if (backlog === null) {
    const { rollout, candidate, now } = before;
    const isMovingEdit = isActive(rollout) && !endsBacklog(before, before.state);
    if (!isMovingEdit || revision === candidate) return null;
    const since = rollout.startedAt ?? now;
    return { since, firstRollout: rollout.number, revision, edits: 2, sources: [] };
  }
  const counted =
    revision === backlog.revision ? backlog : { ...backlog, revision, edits: backlog.edits + 1 };
  const hasPassed = isActive(before.rollout) && !isActive(state.rollout);
  return hasPassed ? { ...counted, sources: countPassedRollout(before, backlog) } : counted;
}

function countPassedRollout(before: Snapshot, { sources }: Backlog): Backlog['sources'] {
  const { quarantined, now, editedSinceCandidate = [] } = before;
  if (quarantined.some(({ at }) => now < at + AFTER_REFUSAL_MS)) return [];
  return editedSinceCandidate.map((source) => ({
    source,
    rollouts: (sources.find((it) => it.source === source)?.rollouts ?? 0) + 1,
  }));
}

/** Edits have superseded each other for too long, so the next one waits for the rollout's end. */
export function mustCatchUp(snapshot: Snapshot): boolean {
  const { state, rollout, pods, replacesPods, now } = snapshot;
  const { backlog } = state;
  if (backlog === null) return false;
  const isOverdue =
    rollout.number > backlog.firstRollout && now >= backlog.since + MAX_SUPERSEDING_MS;
  // An only pod that reloads gets each edit at once, and is never restarted.
  const isHarmless = pods.length === 1 && !replacesPods;
  return isOverdue && !isHarmless && !isNextEditPressing(snapshot);
}

function isNextEditPressing(snapshot: Snapshot): boolean {
  const { pods } = snapshot;
  const mayBeFix =
    !pods.some(isServing) ||
    pods.some((pod) => runsCandidate(pod, snapshot) && isFailing(pod, snapshot));
  return hasNewUrgentMark(snapshot) || mayBeFix || waitingReleases(snapshot).length > 0;
}

export function isLongBacklog(backlog: Backlog | null): backlog is Backlog {
  return backlog !== null && backlog.edits >= MIN_EDITS;
}

type WriterFacts = {
  readonly backlog: Backlog | null;
  readonly hasCandidate: boolean;
  /** The policy's handle is `restart`, or has `restartOn.auto`. */
  readonly mayReplacePods: boolean;
};

/**
 * The sources that change faster than they roll out. Between two rollouts, choose-deliveries.ts may
 * stop the restarts for them.
 */
export function findTooFastSources({
  backlog,
  hasCandidate,
  mayReplacePods,
}: WriterFacts): readonly string[] {
  if (!isLongBacklog(backlog) || hasCandidate || !mayReplacePods) return [];
  return backlog.sources.flatMap(({ source, rollouts }) =>
    rollouts >= MIN_ROLLOUTS ? source : [],
  );
}
