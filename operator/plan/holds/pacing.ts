/**
 * The holds that space rollouts out: a new revision waits for further edits, for its template, for
 * an interval, or for another policy. Each returns null if it does not apply. holds.ts has their
 * order.
 */

import type { Millis } from '../../../lib/model/situation.ts';
import { formatTime } from '../../../lib/model/words.ts';
import { isFailing, isNextStart, isPinnedTo, runsOrIsAskedFor } from '../pods/index.ts';
import {
  awaitsEditUntil,
  awaitsTemplateUntil,
  hasUnpassedRelease,
  isEditOfArgoRelease,
  isRenewal,
  isScaledToZero,
  nextRenewalAt,
  waitingReleases,
  waitsForEdit,
} from '../releases/index.ts';
import { currentCause, isActive, liveRevision, type Snapshot } from '../state/index.ts';
import { type Hold, holdIndefinitely, holdUntil } from './create-hold.ts';

/** The time from the beginning of a rollout until another edit may supersede it. */
const SUPERSEDE_MS: Millis = 5_000;

/**
 * Replaces `SUPERSEDE_MS` where we must not restart pods (`harm`). There, a person may edit two
 * sources and delete a pod at once, and expects its successor to have both edits.
 */
const QUICK_SUPERSEDE_MS: Millis = 500;

/**
 * Policies that share a source take turns with an edit: see turns.ts. A policy "claims" the turn
 * just before it begins. A claim lasts a few seconds, and no event reports its end, so we poll.
 */
const CLAIM_POLL_MS: Millis = 3_000;

/** The watch reports the other policy's result. This poll only finds a turn that has expired. */
const TURN_POLL_MS: Millis = 30_000;

/** The wait before the sources' revision may begin its rollout. */
export function holdByPacing(snapshot: Snapshot): Hold | null {
  // We cannot hold a template of Argo Rollouts, so its edit is not spaced out either.
  if (isEditOfArgoRelease(snapshot)) return holdForPair(snapshot);
  const holdBySpacing = isRenewal(snapshot) ? holdOfRenewal : holdByInterval;
  return holdByEditRate(snapshot) ?? holdBySpacing(snapshot);
}

/** Slows down a burst of edits, or a writer in a loop. */
export function holdByEditRate(snapshot: Snapshot): Hold | null {
  return holdByYoungRollout(snapshot) ?? holdForPair(snapshot) ?? holdForQuiet(snapshot);
}

/**
 * A rollout that has just begun is not superseded yet. Each rollout stores a copy of its revision,
 * and a writer in a loop must not fill the cluster with copies.
 */
function holdByYoungRollout(snapshot: Snapshot): Hold | null {
  const { now, rollout } = snapshot;
  const minAgeMs = snapshot.harm ? QUICK_SUPERSEDE_MS : SUPERSEDE_MS;
  const startedAt = rollout.startedAt ?? 0;
  // If the clock was set back, the start is in the future. That must not hold a fix.
  const isYoung = Math.abs(now - startedAt) < minAgeMs;
  const needsCopy = liveRevision(snapshot.source) !== snapshot.candidate;
  if (!isActive(rollout) || rollout.failed !== null || !isYoung || !needsCopy) return null;
  return holdUntil({ reason: 'JustBegun' }, startedAt + minAgeMs);
}

/**
 * Waits until no edit has come for `quietMs`, but at most `maxWaitMs` from the first edit. There is
 * no wait if edits reach only new pods (`isNextStart`).
 */
function holdForQuiet(snapshot: Snapshot): Hold | null {
  const { policy, edited, now } = snapshot;
  const { quietMs, maxWaitMs } = policy.trigger;
  if (edited === null || isNextStart(snapshot)) return null;
  const until = Math.min(edited.last + quietMs, edited.first + maxWaitMs);
  return now < until ? holdUntil({ reason: 'AwaitingQuiet' }, until) : null;
}

/** An edit waits a moment for a template, and a template for an edit. */
export function holdForPair(snapshot: Snapshot): Hold | null {
  const { source, stable } = snapshot;
  // An edit that reaches only new pods touches no pod of the old template, so it need not wait.
  const templateUntil = isNextStart(snapshot) ? null : awaitsTemplateUntil(snapshot);
  if (templateUntil !== null) return holdUntil({ reason: 'AwaitingTemplate' }, templateUntil);

  const isUnedited = source.kind === 'present' && source.revision === stable;
  const deadlines = waitingReleases(snapshot).flatMap((it) => awaitsEditUntil(it, snapshot) ?? []);
  if (!isUnedited || deadlines.length === 0) return null;
  return holdUntil({ reason: 'AwaitingEdit' }, Math.max(...deadlines));
}

function holdByInterval({ policy, now, rollout }: Snapshot): Hold | null {
  const { minIntervalMs } = policy.trigger;
  if (minIntervalMs === 0 || rollout.startedAt === null) return null;
  const next = rollout.startedAt + minIntervalMs;
  return now < next ? holdUntil({ reason: 'AwaitingInterval', at: formatTime(next) }, next) : null;
}

/** A renewal waits for an edit that is rolling out, and for `trigger.renewalInterval`. */
function holdOfRenewal(snapshot: Snapshot): Hold | null {
  if (waitsForEdit(snapshot)) return holdIndefinitely({ reason: 'RenewalComesAfter' });
  const at = nextRenewalAt(snapshot);
  if (at === null || snapshot.now >= at) return null;
  return holdUntil({ reason: 'RenewalWaits', at: formatTime(at) }, at);
}

/** Waits while another policy tries the same edit first, or has refused it. */
export function holdByOtherPolicy(snapshot: Snapshot): Hold | null {
  const { turn, harm, now } = snapshot;
  if (turn === null) return null;
  const names = [turn.policy];
  const pollAt = now + (turn.kind === 'claimed' ? CLAIM_POLL_MS : TURN_POLL_MS);
  if (turn.kind === 'refused') return holdUntil({ reason: 'RefusedElsewhere', names }, pollAt);
  // A pod that we must not restart may be restarted by a person meanwhile, and would miss the edit.
  // A new template comes from a pipeline, which has one timeout for all its workloads.
  const isPressing = harm !== undefined || hasUnpassedRelease(snapshot);
  // A policy without pods can prove nothing, so it always goes last.
  if (isPressing && !isScaledToZero(snapshot)) return null;
  return holdUntil({ reason: 'AwaitingTurn', names }, pollAt);
}

/**
 * Another policy has refused the edit that is rolling out. Nothing is rolled back, because the
 * other app may just be fragile.
 */
export function holdByRefusedCandidate(snapshot: Snapshot): Hold | null {
  const { candidateRefusedBy, rollout, now } = snapshot;
  if (candidateRefusedBy === undefined || !hasPodToProtect(snapshot)) return null;
  if (!currentCause(rollout).isNewChange || rollout.noWaves !== null) return null;
  return holdUntil({ reason: 'RefusedElsewhere', names: [candidateRefusedBy] }, now + TURN_POLL_MS);
}

/** False if the rollout has reached all its pods, or if the others are failing anyway. */
export function hasPodToProtect(snapshot: Snapshot): boolean {
  const { candidate, pods } = snapshot;
  if (candidate === null) return false;
  return pods.some(
    (pod) =>
      !runsOrIsAskedFor(pod, candidate) && !isPinnedTo(pod, candidate) && !isFailing(pod, snapshot),
  );
}
