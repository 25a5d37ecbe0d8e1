/**
 * The holds for a fault outside the rollout: the sources cannot be used, the nodes are full, or new
 * pods get no pin. Each returns null if it does not apply. holds.ts has their order.
 */

import type { Millis, Situation, TargetPod } from '../../../lib/model/situation.ts';
import { formatTime } from '../../../lib/model/words.ts';
import type { Cause } from '../causes.ts';
import { currentNoRoom } from '../pods/no-room.ts';
import { isSince } from '../pods/state.ts';
import { unpinnedSince } from '../pods/unpinned.ts';
import { waitingReleases } from '../releases/find-releases.ts';
import type { Snapshot } from '../snapshot.ts';
import { type Hold, holdIndefinitely, holdUntil } from './create-hold.ts';

/** The pods belong to an older policy, so no rollout can move them, whatever its cause. */
export function holdByConflict({ source }: Snapshot): Hold | null {
  if (source.kind !== 'held' || source.reason !== 'PolicyConflict') return null;
  return holdIndefinitely({ reason: source.reason, text: source.message });
}

/** A fault of the sources holds each rollout that needs their content. */
export function holdBySources(
  { source }: Snapshot,
  { restart, bypassesSources }: Cause,
): Hold | null {
  if (source.kind !== 'held' || restart !== null) return null;
  if (bypassesSources && holdsOnlyTheEdit(source)) return null;
  return holdIndefinitely({ reason: source.reason, text: source.message });
}

/**
 * These reasons hold an edit. They do not hold an undo, which goes to a revision that the pods have
 * run before.
 */
export function holdsOnlyTheEdit({
  reason,
}: Situation['source'] & { readonly kind: 'held' }): boolean {
  return (
    reason === 'PreflightRunning' || reason === 'PreflightFailed' || reason === 'RevisionsTooLarge'
  );
}

export function holdByNoRoom(snapshot: Snapshot): Hold | null {
  const noRoom = currentNoRoom(snapshot);
  if (noRoom === null) return null;
  return holdUntil(
    { reason: 'NoRoom', text: noRoom.message, at: formatTime(noRoom.until) },
    noRoom.until,
  );
}

/**
 * The webhook did not pin a new pod. Each further replacement would create another pod that reads
 * the live objects.
 */
export function holdByUnpinnedPods({ pods, now, candidate, rollout }: Snapshot): Hold | null {
  const { startedAt } = rollout;
  if (candidate === null || startedAt === null) return null;
  const successor = findUnpinnableSuccessor(pods, startedAt);
  if (successor !== undefined) {
    const text = `${successor.name} reads the live objects: ${successor.pin?.unpinnable}`;
    return holdIndefinitely({ reason: 'PodUnpinnable', text });
  }
  const unpinned = unpinnedSince(pods, startedAt);
  if (unpinned === null) return null;
  const { reason, nextTestAt } = unpinned;
  return now < nextTestAt ? holdUntil(reason, nextTestAt) : holdIndefinitely(reason);
}

/** Only in a workload with managed pods can a new pod be the successor of one that we replaced. */
function findUnpinnableSuccessor(pods: readonly TargetPod[], since: Millis): TargetPod | undefined {
  const unpinnable = pods.filter(
    (pod) => pod.pin?.unpinnable != null && isSince(pod.bornAt, since),
  );
  if (unpinnable.length === 0) return undefined;
  const managedOwners = new Set(pods.filter(({ managed }) => managed).map(({ owner }) => owner));
  return unpinnable.find(({ owner }) => managedOwners.has(owner));
}

/**
 * The same hold, for the next change. A new template is not held, because its owner has asked for new
 * pods, and the first one tests the webhook. Where we may replace no pod (`harm`), no test would come.
 */
export function holdStartByUnpinnedPods(snapshot: Snapshot): Hold | null {
  const hasNewTemplate = waitingReleases(snapshot).some(({ triedWith }) => triedWith === null);
  return hasNewTemplate || snapshot.harm !== undefined ? null : holdByUnpinnedPods(snapshot);
}
