/**
 * Turns the answers of fleet-order.ts and fleet-limit.ts into holds. A change obeys all of them,
 * however it is delivered, except these:
 *
 * | change                                                         | obeys                     |
 * | -------------------------------------------------------------- | ------------------------- |
 * | an urgent edit, an edit for the next pod, an app that is down  | the stop of this very one |
 * | going back, a retry, a dead Secret, unlisted Secrets alone     | nothing                   |
 */

import { type ChangeAnswer, type FleetSituation, hasChange } from '../../../lib/model/fleet.ts';
import type { Reason, Revision } from '../../../lib/model/situation.ts';
import { formatTime } from '../../../lib/model/words.ts';
import { isFailing, isNextStart, runsCandidate } from '../pods/index.ts';
import {
  hasUnpassedRelease,
  isNeededNow,
  isScaledToZero,
  isTriedOnFirstPods,
} from '../releases/index.ts';
import {
  currentCause,
  findApprover,
  hasNewUrgentMark,
  hasRevokedVersion,
  isActive,
  isRevert,
  liveRevision,
  type Snapshot,
} from '../state/index.ts';
import { type Hold, holdIndefinitely } from './create-hold.ts';
import { hasPodToProtect } from './pacing.ts';

/**
 * Keeps the sources' revision from starting. The leader wakes the policy when the answer changes.
 */
export function holdStartByFleet(snapshot: Snapshot): Hold | null {
  const { fleet, source, stable } = snapshot;
  if (fleet === undefined || source.kind !== 'present' || stable === null) return null;
  if (isRevert(snapshot, source.revision)) return null;
  const obeys = hasNewUrgentMark(snapshot) ? 'stop' : 'all';
  return holdRevision(snapshot, fleet, source.revision, obeys);
}

/** Pauses a rollout whose change has failed elsewhere, or that needs room again after a hold. */
export function holdByFleet(snapshot: Snapshot): Hold | null {
  const { fleet, rollout, candidate, pods } = snapshot;
  if (fleet === undefined || candidate === null || !isActive(rollout)) return null;
  const { isNewChange, renews } = currentCause(rollout);
  const obeysFleet = (isNewChange || renews) && rollout.noWaves === null;
  if (!obeysFleet) return null;
  const awaitsFirstPod =
    isTriedOnFirstPods(snapshot) && !pods.some((pod) => runsCandidate(pod, snapshot));
  if (!awaitsFirstPod && !hasPodToProtect(snapshot)) return null;
  // A rollout that the fleet has admitted does not queue again. A rollout that is waiting for an
  // approval does not queue yet. Failures in the fleet hold both.
  const wasAdmitted = fleet.record.replacesSince !== null;
  const obeys = wasAdmitted || awaitsApproval(snapshot) ? 'failures' : 'all';
  return holdRevision(snapshot, fleet, candidate, rollout.isUrgent ? 'stop' : obeys);
}

/**
 * `obeys` says which rules apply. `stop`: only failures of this very change. `failures`: also other
 * failures of its source. `all`: also the stages, the turns and the limit.
 */
function holdRevision(
  snapshot: Snapshot,
  fleet: FleetSituation,
  revision: Revision,
  obeys: 'stop' | 'failures' | 'all',
): Hold | null {
  if (isNeverHeld(snapshot, fleet, revision)) return null;
  const answers = listAnswers(snapshot, fleet, revision);
  const holdBy = (wanted: ChangeAnswer['kind']) => {
    const [reason] = answers.filter(({ kind }) => kind === wanted).flatMap(toReason);
    return reason === undefined ? null : holdIndefinitely(reason);
  };
  // Two kinds of app do not queue. With NextStart, the next pod may come at any time. An app that
  // is down needs its fix now.
  const isDown = snapshot.pods.length > 0 && snapshot.pods.every((it) => isFailing(it, snapshot));
  if (obeys === 'stop' || isNextStart(snapshot) || isDown) return holdBy('stopped');
  const byFailure = holdBy('stopped') ?? holdBy('sourceFailed');
  if (byFailure !== null || obeys === 'failures') return byFailure;

  if (fleet.fault !== null) return holdIndefinitely({ reason: 'FleetUnusable', text: fleet.fault });
  const [wait] = answers.flatMap(toReason);
  if (wait !== undefined) return holdIndefinitely(wait);
  if (fleet.hasRoom || !replacesPodsFor(snapshot, revision)) return null;
  return holdIndefinitely({ reason: 'AwaitingFleetLimit' });
}

/** The old value of an unlisted Secret may be a password that has stopped working. */
function isNeverHeld(snapshot: Snapshot, fleet: FleetSituation, revision: Revision): boolean {
  const before = fleet.digests.get(snapshot.stable ?? '');
  const changed = [...(fleet.digests.get(revision) ?? [])]
    .filter(([source, digest]) => before?.get(source) !== digest)
    .map(([source]) => source);
  const isSecret = (source: string) => source.startsWith('Secret/');
  if (changed.every((it) => isSecret(it) && !(it in fleet.record.sources))) return true;
  if (!changed.some(isSecret)) return false;

  // The old value may be revoked, expired, or the reason why pods fail. A failing canary says
  // nothing about the old value.
  const pods = snapshot.pods.filter((pod) => !runsCandidate(pod, snapshot));
  const withoutRelease = { ...snapshot, pods, releases: [] };
  return hasRevokedVersion(snapshot, snapshot.stable) || isNeededNow(withoutRelease);
}

/** The open wave is complete, and only a person can open the next one. */
export function awaitsApproval({ state, rollout }: Snapshot): boolean {
  const needsPerson = state.reasons.some(
    ({ reason }) => reason === 'AwaitingApproval' || reason === 'AwaitingGateFix',
  );
  return needsPerson && findApprover(rollout) === null;
}

/** Whether a rollout of the revision counts against the limit. A hot reload does not. */
export function replacesPodsFor(snapshot: Snapshot, revision: Revision): boolean {
  const { replacesPods, harm, source, isReplacingNext = false } = snapshot;
  if (isScaledToZero(snapshot)) return false;
  if (hasUnpassedRelease(snapshot)) return true;
  const replacesNext = isReplacingNext && liveRevision(source) === revision;
  return harm === undefined && (replacesPods || replacesNext);
}

/** The answers for the shared changes that the revision adds to stable. */
export function listAnswers(
  { stable }: Snapshot,
  fleet: FleetSituation,
  revision: Revision | null,
): readonly ChangeAnswer[] {
  return fleet.record.changes.flatMap((change, i) => {
    const isAdded = hasChange(fleet, revision, change) && !hasChange(fleet, stable, change);
    return isAdded ? (fleet.answers[i] ?? []) : [];
  });
}

const REASON_OF_ANSWER = {
  stopped: 'FleetStopped',
  sourceFailed: 'FleetSourceFailed',
  stageBusy: 'AwaitingStage',
  stageHeld: 'StageHeld',
  notArrived: 'AwaitingArrival',
  noPods: 'StageHasNoPods',
} as const;

/** The reasons have only stages and counts, because tenants can read them. */
function toReason(answer: ChangeAnswer): Reason | [] {
  if (answer.kind === 'go') return [];
  if (answer.kind === 'turn') return { reason: 'AwaitingFleetTurn' };
  const text = String('failures' in answer ? answer.failures : answer.stage);
  if (!('until' in answer)) return { reason: REASON_OF_ANSWER[answer.kind], text };
  return { reason: REASON_OF_ANSWER[answer.kind], text, at: formatTime(answer.until) };
}
