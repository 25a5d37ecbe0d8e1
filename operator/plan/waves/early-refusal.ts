/**
 * The kubelet starts a crashing container after about 0, 1, 15 and 45 s. A canary usually gets all
 * four starts, because it may be waiting for a proxy or a database. The fourth start is not awaited
 * if only the edit explains the exits.
 *
 * We cannot see a dependency outside the namespace. So the canary's successor on stable checks the
 * refusal: if that pod exits too and then recovers, the edit gets a second try. The rollback of
 * a release may start no such pod.
 */

import type { Failure, Millis, TargetPod } from '../../../lib/model/situation.ts';
import { appendToMessage } from '../../../lib/model/words.ts';
import {
  isServing,
  isSince,
  runsStable,
  stablePods,
  startedPods,
  UNREADY_MS,
} from '../pods/index.ts';
import { canRestoreStable } from '../releases/index.ts';
import {
  causeOf,
  hasCandidate,
  hasPassedWave,
  lastFailure,
  type Snapshot,
} from '../state/index.ts';

/** The usual upper limit for a pod's start. Helm waits as long. */
const MAX_START_MS: Millis = 300_000;

/** `canary` has never been Ready. */
export function mayRefuseEarly(snapshot: Snapshot, canary: TargetPod): boolean {
  if (!hasExited(canary) || !isFirstTryWithRollback(snapshot)) return false;
  const isPeer = ({ uid, owner }: TargetPod) => owner === canary.owner && uid !== canary.uid;
  const peers = startedPods(snapshot.pods).filter(isPeer);
  return startCleanly(snapshot, peers) && !mayAwaitNeighbour(snapshot, canary);
}

/** Without a rollback, an early refusal would gain nothing. */
function isFirstTryWithRollback(snapshot: Snapshot): boolean {
  const { rollout, releases, policy } = snapshot;
  if (!hasCandidate(snapshot) || !isFirstWaveOfEdit(snapshot)) return false;
  if (rollout.noWaves !== null || releases.some(({ noWaves }) => noWaves !== null)) return false;
  return policy.onFailure === 'Rollback' && canRestoreStable(snapshot);
}

function isFirstWaveOfEdit({ rollout }: Snapshot): boolean {
  return causeOf(rollout).isNewChange && !hasPassedWave(rollout);
}

/** All these pods are serving on stable, and have needed only one start. */
function startCleanly(snapshot: Snapshot, pods: readonly TargetPod[]): boolean {
  const isClean = (pod: TargetPod) =>
    runsStable(pod, snapshot) && isServing(pod) && !hasExited(pod);
  return pods.length > 0 && pods.every(isClean);
}

/**
 * A pod of another workload is away, or has just come back. The same `helm upgrade` may have
 * restarted it. A pod that has been away for long does not count.
 */
export function mayAwaitNeighbour(
  { namespacePods, rollout }: Snapshot,
  canary: TargetPod,
  startedAt: Millis = rollout.startedAt ?? 0,
): boolean {
  if (namespacePods === undefined) return true;
  return namespacePods
    .filter(({ owner }) => owner !== canary.owner)
    .some(({ isBusy, changedAt }) => changedAt > startedAt - (isBusy ? MAX_START_MS : UNREADY_MS));
}

/**
 * Returns the last failure if a new pod on stable needed several starts, unlike the older pods.
 * Otherwise null. The failure stands until that pod serves: stable may be broken for good, and only
 * a refused edit can rescue it.
 */
export function findExitOnStable(snapshot: Snapshot): Failure | null {
  const { rollout, now } = snapshot;
  const last = lastFailure(snapshot);
  if (last?.reason !== 'PodRestarted' || now > last.at + MAX_START_MS) return null;
  if (!isFirstWaveOfEdit(snapshot)) return null;

  const onStable = stablePods(snapshot);
  const isNew = ({ bornAt }: TargetPod) => isSince(bornAt, rollout.startedAt ?? 0);
  const exited = onStable.find((pod) => isNew(pod) && servesAfterFailedStarts(pod));
  if (exited === undefined) return null;
  const older = onStable.filter((pod) => pod.owner === exited.owner && !isNew(pod));
  // An app that always needs two starts shows no outage by an exit.
  if (!startCleanly(snapshot, older)) return null;
  return appendToMessage(last, 'but a new pod on stable has exited, too');
}

function servesAfterFailedStarts(pod: TargetPod): boolean {
  const hasCrashedSince = pod.startedAt.some((at) => at > (pod.pin?.firstReadyAt ?? 0));
  return hasExited(pod) && isServing(pod) && !hasCrashedSince;
}

function hasExited({ pin }: TargetPod): boolean {
  return pin?.exits !== undefined;
}
