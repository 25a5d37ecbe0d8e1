/**
 * Decides which pods the open wave reaches. A wave of three pods has three "slots". Pods that hold
 * one keep it, and free slots are filled in order: by group, and then by rank.
 */

import { hash } from 'node:crypto';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  areAllPodsDown,
  countedRevision,
  hasExitedBeforeRevision,
  hasRefused,
  hasReported,
  isCrashing,
  isFailing,
  isInWaves,
  isLate,
  isNewerThanStable,
  isOnSuperseded,
  isSince,
  isUnreported,
  isYetToServe,
  missedItsPin,
  reloadsInPlace,
  runsOrIsAskedFor,
  stablePods,
  startedPods,
  wasUnhealthyBefore,
} from '../pods/index.ts';
import { isActive, isPromoted, type Snapshot, type View } from '../state/index.ts';
import { findOpenWave, waveSize } from './waves.ts';

/** The lowest group goes first. */
const GROUPS = {
  /** The pod fails, and has the edit already. Another failing pod would be a second one with it. */
  failingWithEdit: -1,
  /** Changing a failing pod costs no availability, and may cure it. */
  failing: 0,
  /**
   * The pod got the edit before the new template arrived. Picking another pod first would expose
   * two pods to the edit instead of one.
   */
  lacksTemplate: 1,
  /** The pod has an earlier edit. Taking it again lets a burst of edits use one canary. */
  offStable: 2,
  /** The pod may have read an edit. If the webhook is still away, no good pod is lost. */
  missedPin: 3,
  usual: 4,
  /** The pod was created during the rollout, or a gate needs it on stable: see `freshPods`. */
  late: 5,
  /** The pod must not be replaced. */
  blocked: 6,
};

/**
 * The pods that the open wave reaches: first the pods that have a slot, then the next ones in
 * `order`. A pod keeps its slot even if a scale-down shrinks the wave. The slot of a deleted pod
 * goes to the next pod.
 */
export function reachedPods(snapshot: Snapshot, order: readonly TargetPod[]): readonly TargetPod[] {
  const released: TargetPod[] = [];
  const slotHolders: TargetPod[] = [];
  const others: TargetPod[] = [];
  // One loop is faster than several filters, and a policy may have 10,000 pods.
  for (const pod of order) {
    if (pod.role === 'released') released.push(pod);
    if (!isInWaves(pod)) continue;
    if (hasSlot(snapshot, pod)) slotHolders.push(pod);
    else others.push(pod);
  }
  const silent = others.filter((pod) => mayHaveSlot(snapshot, pod));
  const freeSlots = waveSize(snapshot) - slotHolders.length - silent.length;
  const known = silent.length === 0 ? others : others.filter((pod) => !mayHaveSlot(snapshot, pod));
  const waiting = freeSlots > 0 ? eligiblePods(snapshot, known) : [];
  const next = pickNext(snapshot, slotHolders, waiting, freeSlots);
  // The pods of a release are judged with the wave, but have their own share: see
  // waves/reach.ts.
  return [...released, ...slotHolders, ...next];
}

/** A wave skips disconnected pods, and usually those that are merely unready. */
function eligiblePods(snapshot: Snapshot, pods: readonly TargetPod[]): readonly TargetPod[] {
  const { rollout, replacesPods } = snapshot;
  const connected = pods.filter(
    (pod) => pod.link.kind === 'connected' && !wasLeftBehind(snapshot, pod),
  );
  // If all pods are down, a fix can only be tried on an unready pod.
  const others = snapshot.pods.filter((pod) => !wasLeftBehind(snapshot, pod));
  if (areAllPodsDown({ ...snapshot, pods: others })) return connected;
  const replacesWithoutWaves = replacesPods && rollout.noWaves !== null;
  if (replacesWithoutWaves) return connected;

  // A skipped pod gets new content later, but a restart does not come back to it. So the last wave
  // also takes each unready pod that the restart has yet to replace (`isBehind`).
  const isLastChance = (pod: TargetPod) => pod.isBehind === true && isLastWave(rollout);
  // No pod catches up with a stable target that is being undone, so only this wave can help it.
  const cannotCatchUp = (pod: TargetPod) =>
    rollout.noWaves === 'GoingBack' && isOnSuperseded(pod, snapshot);
  return connected.filter(
    (pod) => pod.ready || goesFirst(snapshot, pod) || isLastChance(pod) || cannotCatchUp(pod),
  );
}

/**
 * A pod holds a slot if it runs or is asked for the candidate, or has refused it in this rollout.
 * A pod that has not reported to a new leader holds one too, because it may have the candidate. A
 * recorded canary keeps it even after the time for reports, and then fails as a lost pod.
 */
export function hasSlot(snapshot: Snapshot, pod: TargetPod): boolean {
  const { candidate, rollout } = snapshot;
  if (candidate === null || pod.role === 'stable' || pod.role === 'ignored') return false;
  if (wasLeftBehind(snapshot, pod)) return false;
  const isSilentCanary =
    pod.link.kind === 'unreported' && isActive(rollout) && rollout.canaries.includes(pod.uid);
  return (
    runsOrIsAskedFor(pod, candidate) ||
    hasRefused(pod, candidate, snapshot) ||
    isUnreported(snapshot, pod) ||
    isSilentCanary
  );
}

/**
 * The pod never got stable, and the rollout goes back to what it has. If it is away, or was down
 * before, it says nothing about the way back. So it must not stop the other pods.
 */
function wasLeftBehind(snapshot: Snapshot, pod: TargetPod): boolean {
  const { rollout, candidate, stable, state } = snapshot;
  if (candidate === stable || pod.running?.revision !== candidate) return false;
  if (!state.earlier.some(({ revision }) => revision === candidate)) return false;
  if (!reloadsInPlace(pod) || pod.asked !== null || isNewerThanStable(pod, snapshot)) return false;
  return pod.link.kind !== 'connected' || wasUnhealthyBefore(pod, rollout.startedAt ?? 0);
}

/**
 * An earlier leader opened the wave, and may have given this silent pod the candidate. The status
 * cannot tell: it names only the pods of a small wave, and only after they have answered.
 */
function mayHaveSlot({ rollout, leaderSince }: Snapshot, pod: TargetPod): boolean {
  if (hasReported(pod) || pod.bornAt >= leaderSince) return false;
  const isInherited = (rollout.waves.at(-1)?.openedAt ?? leaderSince) < leaderSince;
  if (!isInherited || isLastWave(rollout) || isPromoted(rollout)) return false;
  return reloadsInPlace(pod) || isSince(pod.bornAt, rollout.startedAt ?? 0);
}

/** The open wave is not full, and silent pods may be the ones that it lacks. */
export function lacksSilentPods(view: View): boolean {
  const reached = new Set(view.reached.filter(isInWaves));
  if (reached.size >= waveSize(view)) return false;
  return view.order.some((pod) => isInWaves(pod) && !reached.has(pod) && mayHaveSlot(view, pod));
}

/**
 * The first `count` of the `waiting` pods. If the open wave spreads over a node label, each value
 * of that label is a domain, and the domain with the fewest pods comes first.
 */
export function pickNext(
  snapshot: Snapshot,
  inWave: readonly TargetPod[],
  waiting: readonly TargetPod[],
  count: number,
): readonly TargetPod[] {
  const spread = findOpenWave(snapshot)?.spread ?? null;
  if (count <= 0) return [];
  if (spread === null) return waiting.slice(0, count);
  const counts = new Map<string, number>();
  const takeTurn = ({ topology }: TargetPod) => {
    const domain = topology[spread] ?? '';
    const turn = counts.get(domain) ?? 0;
    counts.set(domain, turn + 1);
    return turn;
  };
  for (const pod of inWave) takeTurn(pod);
  // A pod's `turn` is the number of pods before it in its domain. Pods in the zones a, a, b have
  // the turns 0, 1, 0, so their new order is a, b, a.
  const byTurn = waiting
    .map((pod) => ({ pod, turn: takeTurn(pod) }))
    .toSorted((a, b) => a.turn - b.turn);
  return byTurn.slice(0, count).map(({ pod }) => pod);
}

export function orderPods(snapshot: Snapshot): readonly TargetPod[] {
  const fresh = freshPods(snapshot);
  return startedPods(snapshot.pods)
    .map((pod) => {
      const rank = rankInGroup(snapshot, pod);
      // Numbers compare faster than strings, and the first digits nearly always decide.
      const prefix = Number.parseInt(rank.slice(0, 6), 16);
      return { pod, group: groupOf(snapshot, pod, fresh), prefix, rank };
    })
    .toSorted((a, b) => a.group - b.group || a.prefix - b.prefix || (a.rank < b.rank ? -1 : 1))
    .map(({ pod }) => pod);
}

/**
 * Whether `orderPods` would repeat the order of that view. The check is far quicker than the sort.
 */
export function keepsOrder(view: View, next: Snapshot): boolean {
  if (next.pods !== view.pods || next.candidate !== view.candidate) return false;
  const [fresh, nextFresh] = [freshPods(view), freshPods(next)];
  return next.pods.every(
    (pod) =>
      groupOf(view, pod, fresh) === groupOf(next, pod, nextFresh) &&
      goesFirst(view, pod) === goesFirst(next, pod),
  );
}

function groupOf(snapshot: Snapshot, pod: TargetPod, fresh: readonly TargetPod[]): number {
  if (pod.pin?.blocked != null) return GROUPS.blocked;
  if (goesFirst(snapshot, pod))
    return canRetryEdit(snapshot, pod) ? GROUPS.failingWithEdit : GROUPS.failing;
  const revision = countedRevision(pod);
  // The pod lacks the candidate's template or pin, and has left stable already.
  if (pod.isBehind && revision !== snapshot.stable)
    return revision === snapshot.candidate ? GROUPS.lacksTemplate : GROUPS.offStable;
  if (missedPinBeforeRollout(snapshot, pod)) return GROUPS.missedPin;
  if (isLate(pod, snapshot.rollout) || fresh.includes(pod)) return GROUPS.late;
  return isOnSuperseded(pod, snapshot) ? GROUPS.offStable : GROUPS.usual;
}

/** A pod that is older than stable may be older than the policy, too. */
function missedPinBeforeRollout({ state, rollout }: Snapshot, pod: TargetPod): boolean {
  if (!missedItsPin(pod) || isSince(pod.bornAt, rollout.startedAt ?? 0)) return false;
  return pod.bornAt > (state.stable?.since ?? Infinity);
}

/** An ordered StatefulSet would not create the pod again while a lower one fails. */
function canRetryEdit({ owners, stable, candidate }: Snapshot, pod: TargetPod): boolean {
  if (candidate === stable || pod.running?.revision !== candidate) return false;
  return owners.find(({ name }) => name === pod.owner)?.isOrdered !== true;
}

/**
 * A sort key, lowest first: a hex digest, or a zero-padded number for a StatefulSet's pod.
 * `keepsOrder` must compare all that this reads from the snapshot.
 */
function rankInGroup(snapshot: Snapshot, pod: TargetPod): string {
  const { uid, ordinal } = pod;
  // Each revision gets different canaries, and a restarted operator picks the same ones again.
  if (ordinal === undefined) return hash('sha256', `${snapshot.candidate}/${uid}`);
  // A StatefulSet's pods go from the highest number down, as its own controller replaces them.
  // Failing pods go from the lowest up, because a failing web-0 blocks the creation of web-1.
  const rank = goesFirst(snapshot, pod) ? ordinal : 1e9 - ordinal;
  return String(rank).padStart(10, '0');
}

/**
 * The pod of each workload that got stable last. When a suspected edit is tried again, the gate
 * `errors` compares the canary with this pod, because both are warming up.
 */
export function freshPods(snapshot: Snapshot): readonly TargetPod[] {
  const { policy, rollout } = snapshot;
  const isSecondTry = rollout.startedBy?.kind === 'SecondTry';
  if (!isSecondTry || !policy.gates.some(({ kind }) => kind === 'errors')) return [];
  const oldestFirst = stablePods(snapshot).toSorted(
    (a, b) => (a.running?.at ?? 0) - (b.running?.at ?? 0) || (a.uid < b.uid ? -1 : 1),
  );
  // The map keeps the last entry for each workload, which is the newest.
  return [...new Map(oldestFirst.map((pod) => [pod.owner, pod])).values()];
}

/**
 * A failing pod gets the candidate first. But an unready pod may be a standby, which the waves
 * skip. So a pod goes first only if it clearly fails, or if there is a reason not to skip it.
 */
function goesFirst(snapshot: Snapshot, pod: TargetPod): boolean {
  const { rollout } = snapshot;
  if (pod.ready) return false;
  const failedBeforeRollout = isActive(rollout) && rollout.unhealthy.includes(pod.name);
  if (isCrashing(pod) || failedBeforeRollout) return true;
  // The last edit has taken this pod down. The next one must not take down another.
  if (hasExitedBeforeRevision(pod) && !isLate(pod, rollout)) return true;
  if (!isFailing(pod, snapshot)) return false;
  // A pod that lacks the template or the pin has to be replaced anyway, standby or not.
  if (pod.isBehind === true) return true;
  // A new pod that has never served has nothing to lose, and would block a workload without surge.
  const isStuckStarting = !reloadsInPlace(pod) && isYetToServe(pod);
  if (!isStuckStarting) return false;
  return isLate(pod, rollout) || hasNewestTemplate(snapshot, pod) || blocksEveryFix(snapshot, pod);
}

/** The pod's controller is rolling a template out, and waits for it. It may need the edit. */
function hasNewestTemplate({ releases }: Snapshot, pod: TargetPod): boolean {
  return releases.some(
    ({ stage, template }) => stage === 'passed' && template.name === pod.template,
  );
}

/**
 * The Deployment has no surge, and only pods of a superseded edit are Ready. None of them may stop,
 * so a fix can begin only on an unready pod.
 */
function blocksEveryFix(snapshot: Snapshot, { owner }: TargetPod): boolean {
  const workload = snapshot.owners.find(({ name }) => name === owner);
  if (workload?.kind !== 'Deployment' || workload.surge > 0) return false;
  const ready = snapshot.pods.filter((pod) => pod.owner === owner && pod.ready);
  return ready.length > 0 && ready.every((pod) => isOnSuperseded(pod, snapshot));
}
