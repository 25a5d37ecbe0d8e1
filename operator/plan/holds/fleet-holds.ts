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

import { type ChangeAnswer, type FleetSituation, hasChange } from '../../../lib/model/fleet.ts';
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
  hasNewUrgentMark,
  hasRevokedSecret,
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
  const obeysFleet = (obeysRefusals || renews) && rollout.noWaves === null;
  if (!obeysFleet) return null;
  const awaitsFirstPod =
    isTriedOnFirstPods(snapshot) && !pods.some((pod) => runsCandidate(pod, snapshot));
  if (!awaitsFirstPod && !hasPodToProtect(snapshot)) return null;
  // A rollout that was admitted keeps its place. One that waits for a person needs none yet.
  const wasAdmitted = fleet.record.replacesSince !== null;
  const skipsQueue = wasAdmitted || rollout.isUrgent || awaitsApproval(snapshot);
  return holdRevision(snapshot, fleet, candidate, skipsQueue);
}

/** `skipsQueue`: the caller has its own reason why only a stop may hold the revision. */
function holdRevision(
  snapshot: Snapshot,
  fleet: FleetSituation,
  revision: Revision,
  skipsQueue: boolean,
): Hold | null {
  const obeyed = findObeyedRules(snapshot, fleet, revision);
  if (obeyed === 'none') return null;
  const answers = listAnswers(snapshot, fleet, revision);
  const [stop] = answers.filter(({ kind }) => kind === 'stopped').flatMap(toReason);
  if (stop !== undefined) return holdIndefinitely(stop);
  if (skipsQueue || obeyed === 'onlyStop') return null;

  if (fleet.fault !== null) return holdIndefinitely({ reason: 'FleetUnusable', text: fleet.fault });
  const [wait] = answers.flatMap(toReason);
  if (wait !== undefined) return holdIndefinitely(wait);
  if (fleet.hasRoom || !replacesPodsFor(snapshot, revision)) return null;
  const isShared = answers.length > 0;
  return holdIndefinitely({ reason: isShared ? 'AwaitingFleetTurn' : 'AwaitingFleetLimit' });
}

/** The rows of the table above that depend on the content, or on the pods. */
function findObeyedRules(
  snapshot: Snapshot,
  fleet: FleetSituation,
  revision: Revision,
): 'all' | 'onlyStop' | 'none' {
  const { harm, pods } = snapshot;
  const secrets = listChangedSecrets(snapshot, fleet, revision);
  if (secrets.length > 0 && isSecretNeededNow(snapshot)) return 'none';
  // The old value of an unlisted Secret may be a password that has stopped working.
  const hasUnlistedSecret = secrets.some((source) => !(source in fleet.record.sources));
  if (hasUnlistedSecret) return hasRenewedSource(snapshot.source) ? 'none' : 'onlyStop';

  // The next pod may come at any time, an app that is down needs its fix, and the pipeline of a
  // release has a timeout.
  const isDown = pods.length > 0 && pods.every((pod) => isFailing(pod, snapshot));
  return harm !== undefined || isDown || hasUnpassedRelease(snapshot) ? 'onlyStop' : 'all';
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

/** The old value is revoked, has expired, or may be the reason why pods fail. */
function isSecretNeededNow(snapshot: Snapshot): boolean {
  // A failing canary says nothing about the old value.
  const pods = snapshot.pods.filter((pod) => !runsCandidate(pod, snapshot));
  const withoutRelease = { ...snapshot, pods, releases: [] };
  return hasRevokedSecret(snapshot, snapshot.stable) || isNeededNow(withoutRelease);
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
