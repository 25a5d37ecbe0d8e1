/**
 * Turns the answers of fleet-order.ts and fleet-limit.ts into holds. Not every change obeys them:
 *
 * | change                                               | order, limit | stop |
 * | ---------------------------------------------------- | ------------ | ---- |
 * | an edit of a ConfigMap, a change of a listed Secret  | yes          | yes  |
 * | a release, an urgent edit, an edit for the next pod  | no           | yes  |
 * | a person's edit that includes an unlisted Secret     | no           | yes  |
 * | an unlisted Secret's renewal, a Secret needed now    | no           | no   |
 * | a rollback, undo, retry, second try or rescue        | no           | no   |
 */

import type { ChangeAnswer, FleetSituation, SharedChange } from '../../../lib/model/fleet.ts';
import type { Reason, Revision } from '../../../lib/model/situation.ts';
import { isFailing, runsCandidate } from '../pods/index.ts';
import {
  hasRenewedSource,
  hasUnpassedRelease,
  hasUntriedTemplate,
  isNeededNow,
  isScaledToZero,
  isTriedOnFirstPods,
} from '../releases/index.ts';
import {
  currentCause,
  findApprover,
  findFailure,
  findPromoter,
  type Hold,
  hasNewUrgentMark,
  hasRevokedSecret,
  holdIndefinitely,
  isActive,
  isRevert,
  liveRevision,
  type Snapshot,
} from '../state/index.ts';
import { hasPodToProtect } from './pacing.ts';

/**
 * Keeps the sources' revision from starting. The leader wakes the policy when the answer changes.
 */
export function holdStartByFleet(snapshot: Snapshot): Hold | null {
  const { fleet, source, stable } = snapshot;
  if (fleet === undefined || source.kind !== 'present' || stable === null) return null;
  const hasFailedBefore = findFailure(snapshot, source.revision) !== undefined;
  const isAnotherTry = hasFailedBefore && !hasUntriedTemplate(snapshot);
  if (isAnotherTry || isRevert(snapshot, source.revision)) return null;
  return holdRevision(snapshot, fleet, source.revision, hasNewUrgentMark(snapshot));
}

/** Pauses a rollout whose change has failed elsewhere, or that needs room again after a hold. */
export function holdByFleet(snapshot: Snapshot): Hold | null {
  const { fleet, rollout, candidate, pods } = snapshot;
  if (fleet === undefined || candidate === null || !isActive(rollout)) return null;
  const { obeysRefusals, renews } = currentCause(rollout);
  if (!(obeysRefusals || renews) || rollout.noWaves !== null) return null;
  const awaitsFirstPod =
    isTriedOnFirstPods(snapshot) && !pods.some((pod) => runsCandidate(pod, snapshot));
  if (!awaitsFirstPod && !hasPodToProtect(snapshot)) return null;
  const keepsRoom = fleet.record.replacesSince !== null;
  const skipsQueue = keepsRoom || rollout.isUrgent || awaitsPerson(snapshot);
  return holdRevision(snapshot, fleet, candidate, skipsQueue);
}

function holdRevision(
  snapshot: Snapshot,
  fleet: FleetSituation,
  revision: Revision,
  skipsQueue: boolean,
): Hold | null {
  const secrets = listChangedSecrets(snapshot, fleet, revision);
  // The old value of an unlisted Secret may be a password that has stopped working.
  const hasUnlistedSecret = secrets.some((source) => !(source in fleet.record.sources));
  if (hasUnlistedSecret && hasRenewedSource(snapshot.source)) return null;
  if (secrets.length > 0 && isSecretNeededNow(snapshot)) return null;

  const answers = listAnswers(snapshot, fleet, revision);
  const [stop] = answers.filter(({ kind }) => kind === 'stopped').flatMap(toReason);
  if (stop !== undefined) return holdIndefinitely(stop);
  if (skipsQueue || hasUnlistedSecret || cannotQueue(snapshot)) return null;

  if (fleet.fault !== null) return holdIndefinitely({ reason: 'FleetUnusable', text: fleet.fault });
  const [wait] = answers.flatMap(toReason);
  if (wait !== undefined) return holdIndefinitely(wait);
  const lacksRoom = !fleet.hasRoom && replacesPodsFor(snapshot, revision);
  if (!lacksRoom) return null;
  return holdIndefinitely({
    reason: answers.length > 0 ? 'AwaitingFleetTurn' : 'AwaitingFleetLimit',
  });
}

function listChangedSecrets(
  { stable }: Snapshot,
  { digests }: FleetSituation,
  revision: Revision,
): readonly string[] {
  const before = digests.get(stable ?? '');
  return [...(digests.get(revision) ?? [])]
    .filter(([source, digest]) => source.startsWith('Secret/') && before?.get(source) !== digest)
    .map(([source]) => source);
}

function isSecretNeededNow(snapshot: Snapshot): boolean {
  // A failing canary says nothing about the old value.
  const pods = snapshot.pods.filter((pod) => !runsCandidate(pod, snapshot));
  const withoutRelease = { ...snapshot, pods, releases: [] };
  return hasRevokedSecret(snapshot, snapshot.stable) || isNeededNow(withoutRelease);
}

/**
 * A pipeline has a timeout, the next pod may come at any time, and an app that is down needs its
 * fix.
 */
function cannotQueue(snapshot: Snapshot): boolean {
  const { harm, pods } = snapshot;
  const isDown = pods.length > 0 && pods.every((pod) => isFailing(pod, snapshot));
  return harm !== undefined || isDown || hasUnpassedRelease(snapshot);
}

/** The open wave is complete, and only a person can open the next one. */
export function awaitsPerson({ state, rollout }: Snapshot): boolean {
  const needsPerson = state.reasons.some(
    ({ reason }) => reason === 'AwaitingApproval' || reason === 'AwaitingGateFix',
  );
  return needsPerson && findApprover(rollout) === null && findPromoter(rollout) === null;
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

export function hasChange(
  { digests }: FleetSituation,
  revision: Revision | null,
  { source, digest }: SharedChange,
): boolean {
  return digests.get(revision ?? '')?.get(source) === digest;
}

/** The reasons have only stages and counts, because tenants can read them. */
function toReason(answer: ChangeAnswer): Reason | [] {
  switch (answer.kind) {
    case 'go':
      return [];
    case 'stopped':
      return { reason: 'FleetStopped', text: String(answer.failures) };
    case 'stageHeld':
      return { reason: 'StageHeld', text: String(answer.stage) };
    case 'notArrived':
      return { reason: 'AwaitingArrival', text: String(answer.stage) };
    case 'stageBusy':
    case 'turn':
      return { reason: 'AwaitingFleetTurn' };
  }
}
