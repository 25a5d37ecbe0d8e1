/**
 * Decides the order in which pods get the candidate: by their group, and then by their rank in it.
 */

import { hash } from 'node:crypto';
import type { TargetPod } from '../../../lib/model/situation.ts';
import {
  hasExitedBeforeRevision,
  isCrashing,
  isFailing,
  isLate,
  isOnSuperseded,
  isYetToServe,
  reloadsInPlace,
  runsStable,
  startedPods,
} from '../pods/index.ts';
import { causeOf, isActive, type Snapshot, type View } from '../state/index.ts';

/** The lowest group goes first. */
const GROUPS = {
  /** Changing a failing pod costs no availability, and may cure it. */
  failing: 0,
  /**
   * The pod got the edit before the new template arrived. Picking another pod first would expose
   * two pods to the edit instead of one.
   */
  lacksTemplate: 1,
  /** The pod has an earlier edit. Taking it again lets a burst of edits use one canary. */
  offStable: 2,
  usual: 3,
  /** The pod was created during the rollout, or a gate needs it on stable: see `freshPods`. */
  late: 4,
  /** The pod must not be replaced. */
  blocked: 5,
};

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
  if (goesFirst(snapshot, pod)) return GROUPS.failing;
  const revision = pod.running?.revision;
  // The pod lacks the candidate's template or pin, and has left stable already.
  if (pod.isBehind && revision !== snapshot.stable)
    return revision === snapshot.candidate ? GROUPS.lacksTemplate : GROUPS.offStable;
  if (isLate(pod, snapshot.rollout) || fresh.includes(pod)) return GROUPS.late;
  return isOnSuperseded(pod, snapshot) ? GROUPS.offStable : GROUPS.usual;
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
  const { pods, policy, rollout } = snapshot;
  if (!causeOf(rollout).comparesFreshPods || !policy.gates.some(({ kind }) => kind === 'errors'))
    return [];
  const onStable = startedPods(pods).filter((pod) => runsStable(pod, snapshot));
  const oldestFirst = onStable.toSorted(
    (a, b) => (a.running?.at ?? 0) - (b.running?.at ?? 0) || (a.uid < b.uid ? -1 : 1),
  );
  // The map keeps the last entry for each workload, which is the newest.
  return [...new Map(oldestFirst.map((pod) => [pod.owner, pod])).values()];
}

/**
 * A failing pod gets the candidate first. But an unready pod may be a standby, which the waves
 * skip. So a pod goes first only if it clearly fails, or if there is a reason not to skip it.
 */
export function goesFirst(snapshot: Snapshot, pod: TargetPod): boolean {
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
