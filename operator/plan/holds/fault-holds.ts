/**
 * The holds for a fault outside the rollout: the sources cannot be used, the nodes are full, or new
 * pods get no pin. Each returns null if it does not apply. holds.ts has their order.
 */

import { asText } from '../../../lib/model/reasons.ts';
import type { Millis, Situation, TargetPod } from '../../../lib/model/situation.ts';
import { formatTime } from '../../../lib/model/words.ts';
import { awaitsLogin, isNextStart, isSince, runsCandidate, unpinnedSince } from '../pods/index.ts';
import { hasUntriedTemplate } from '../releases/index.ts';
import type { Cause, Snapshot } from '../state/index.ts';
import { type Hold, holdIndefinitely, holdUntil } from './create-hold.ts';
import { currentNoRoom } from './no-room.ts';

/** The pods belong to an older policy, so no rollout can move them, whatever its cause. */
export function holdByConflict({ source }: Snapshot): Hold | null {
  if (source.kind !== 'blocked' || source.reason !== 'PolicyConflict') return null;
  return holdIndefinitely({ reason: source.reason, ...asText(source) });
}

/**
 * A fault of the sources holds each rollout that needs their content. A restart does not need it.
 * An undo is held only by a fault that concerns more than the edit.
 */
export function holdBySources({ source }: Snapshot, { restart, isUndo }: Cause): Hold | null {
  if (source.kind !== 'blocked' || restart !== null) return null;
  if (isUndo && blocksOnlyTheEdit(source)) return null;
  return holdIndefinitely({ reason: source.reason, ...asText(source) });
}

/** These reasons hold an edit, but not an undo, whose revision the pods have run before. */
export function blocksOnlyTheEdit({
  reason,
}: Situation['source'] & { readonly kind: 'blocked' }): boolean {
  const isTooLarge =
    reason === 'RevisionsTooLarge' || reason === 'MakingRoom' || reason === 'PodsTooSmall';
  return isTooLarge || reason === 'PreflightRunning' || reason === 'PreflightFailed';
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
 * Holds a rollout that has yet to pin a pod. Reloads, and restarts that remove pins, need no
 * webhook. Renewals and urgent edits wait too: a successor would read all live sources, even a
 * refused edit, and could not be rolled back.
 */
export function holdByWebhook(snapshot: Snapshot): Hold | null {
  const { isWebhookAway, blockedWebhookPort, candidate, replacesPods, pods, isLeaving } = snapshot;
  if (!isWebhookAway || candidate === null) return null;
  if (!replacesPods || isLeaving || isNextStart(snapshot)) return null;
  const needsPin = (pod: TargetPod) =>
    pod.managed && !pod.pin?.needsUnpin && !runsCandidate(pod, snapshot);
  if (!pods.some(needsPin)) return null;
  if (blockedWebhookPort === undefined) return holdIndefinitely({ reason: 'WebhookDown' });
  return holdIndefinitely({ reason: 'WebhookBlocked', text: String(blockedWebhookPort) });
}

/**
 * A pod was created without a pin during the rollout: the webhook could not pin it (`unpinnable`),
 * or did not answer. Each further replacement would create another pod that reads the live objects.
 */
export function holdByUnpinnedPods(snapshot: Snapshot): Hold | null {
  const { pods, now, candidate, rollout } = snapshot;
  const { startedAt } = rollout;
  if (candidate === null || startedAt === null) return null;
  const successor = findUnpinnableSuccessor(pods, startedAt);
  if (successor !== undefined) {
    const text = `${successor.name} reads the live objects: ${successor.pin?.unpinnable}`;
    return holdIndefinitely({ reason: 'PodUnpinnable', text });
  }
  const unpinned = unpinnedSince(pods, startedAt);
  if (unpinned === null) return null;
  const knownCause = holdByWebhook(snapshot);
  if (knownCause !== null) return knownCause;
  // At `nextTestAt`, one pod is replaced to test the webhook. The hold lasts until a pin appears.
  const { reason, nextTestAt } = unpinned;
  return now < nextTestAt ? holdUntil(reason, nextTestAt) : holdIndefinitely(reason);
}

/**
 * A new unpinnable pod that may be the successor of one that we replaced. We replace only managed
 * pods, so its workload must have some.
 */
function findUnpinnableSuccessor(pods: readonly TargetPod[], since: Millis): TargetPod | undefined {
  const unpinnable = pods.filter(
    (pod) => pod.pin?.unpinnable != null && isSince(pod.bornAt, since),
  );
  if (unpinnable.length === 0) return undefined;
  const managedOwners = new Set(pods.filter(({ managed }) => managed).map(({ owner }) => owner));
  return unpinnable.find(({ owner }) => managedOwners.has(owner));
}

/**
 * `holdByUnpinnedPods` also keeps the next rollout from starting, with two exceptions:
 * - A new template asks for new pods anyway, and the first one tests the webhook.
 * - Where we may replace no pod (`harm`), no test would ever end the hold.
 */
export function holdStartByUnpinnedPods(snapshot: Snapshot): Hold | null {
  if (hasUntriedTemplate(snapshot) || snapshot.harm !== undefined) return null;
  return holdByUnpinnedPods(snapshot);
}

/** A sidecar cannot log in to its app. Its pod tries again, and no other pod gets the candidate. */
export function holdByLogin(snapshot: Snapshot): Hold | null {
  const [text] = snapshot.pods
    .filter((pod) => awaitsLogin(snapshot, pod) && isRetried(pod))
    .map(({ name, refused }) => `${name}: ${refused?.message}`)
    .toSorted();
  return text === undefined ? null : holdIndefinitely({ reason: 'LoginFailed', text });
}

function isRetried({ link, role, isLost }: TargetPod): boolean {
  return link.kind === 'connected' && role !== 'stable' && role !== 'ignored' && !isLost;
}
