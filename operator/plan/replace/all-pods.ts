/** Replaces all pods in waves though there is no new revision: since the policy leaves (`spec.leave`), or since its pods need a pin (`spec.pin`). */

import { limitReplacements, reach, detachedToDelete, stuckOn } from '../pods/limits.ts';
import { hasFailed } from '../pods/state.ts';
import { podToTry, unpinnedSince } from '../pods/unpinned.ts';
import { isReturning } from '../progress.ts';
import type { TargetPod, Millis, Owner, Plan, Pod, Progress, Replacement, Snapshot } from '../situation.ts';
import { currentStop } from '../steps/holds.ts';
import { earliest, timeOf } from '../words.ts';
import { nextReplacementAt, replacesFrom } from './replace.ts';

/** By then each webhook knows that new pods get nothing of ours. If one does not, it makes a pod that is replaced once more. */
const HEARD_MS: Millis = 2_000;

/**
 * The plan of a policy that leaves: its pods are replaced by pods that read the live objects. `managed` pods have a sidecar or a pin. The pods alone tell how many are
 * done. Status remembers only since when the policy leaves.
 */
export function replaceAllLeaving(snapshot: Snapshot): Plan {
  const { owners = [], now, fleet, progress: before } = snapshot;
  const staying = fleet.filter(({ managed }) => managed);
  const isOver = staying.length === 0 && owners.every(({ detached }) => detached.length === 0);
  if (isOver) return planOf({ ...before, phase: 'Paused', reasons: [{ reason: 'Left' }] });

  const stop = currentStop(snapshot);
  const isLeaving = before.reasons.some(({ reason }) => reason === 'Leaving');
  const since = (isLeaving ? before.progressedAt : null) ?? now;
  const isHeard = now >= since + HEARD_MS;
  const { next, wakeAt } = nextInWaves(snapshot, staying, (pod) => !pod.managed);
  const stuck = stuckOn(snapshot, [...strandedPods(staying, owners), ...failedPods(snapshot)], next);
  const reasons = [...(stop?.reasons ?? []), ...(stuck === null ? [] : [stuck]), { reason: 'Leaving' } as const];
  const phase = stop?.phase ?? (stuck === null ? 'Progressing' : 'Paused');
  return planOf(
    { ...before, phase, reasons, progressedAt: since },
    isHeard && stop === null ? limitReplacements(snapshot, next) : [],
    earliest([isHeard ? null : since + HEARD_MS, stop?.until ?? null, wakeAt, nextReplacementAt(snapshot)]),
  );

  function planOf(progress: Progress, replace: readonly Replacement[] = [], wakeAt: Millis | null = null): Plan {
    const leave = detachedToDelete(snapshot);
    return { progress, assignments: [], answer: null, measure: null, gates: [], restarts: { slots: 0, replace, leave }, wakeAt };
  }
}

/**
 * Adds to the plan of a policy with `spec.pin`: pods that read the live objects are replaced by pods that are pinned to stable. Such pods are older than their policy, or
 * were made while the webhook did not answer. A rollout comes first: it replaces them as well.
 */
export function replaceAllUnpinned(snapshot: Snapshot, plan: Plan): Plan {
  const { fleet, now, progress: before } = snapshot;
  const { progress, restarts } = plan;
  const isAtRest = progress.candidate === null && progress.stable !== null && !isReturning(progress);
  const live = fleet.filter((pod) => pod.managed && readsLiveObjects(pod));
  if (restarts === null || !isAtRest || progress.phase !== 'Healthy' || live.length === 0) return plan;

  const since = before.reasons.find(({ reason }) => reason === 'Pinning') ?? { reason: 'Pinning', at: timeOf(now) };
  const stop = currentStop({ ...snapshot, progress });
  const isPinned = (pod: TargetPod) => pod.managed && !readsLiveObjects(pod);
  const { next, wakeAt } = nextInWaves(snapshot, live, isPinned);
  const unpinned = unpinnedSince(live, Date.parse('at' in since ? since.at : ''));
  const stuck = unpinned?.reason ?? stuckOn(snapshot, failedOnStable(snapshot, isPinned), next);
  // What is replaced for another reason takes the budget of this reconcile.
  const isHeld = stop !== null || now < replacesFrom(snapshot) || restarts.replace.length > 0;
  const able = unpinned === null ? (stuck === null ? next : []) : podToTry(unpinned, now);
  const replace = isHeld ? [] : limitReplacements({ ...snapshot, progress }, able);
  return {
    ...plan,
    progress: {
      ...progress,
      phase: stop?.phase ?? (stuck === null ? 'Progressing' : 'Paused'),
      reasons: [...(stop?.reasons ?? []), ...(stuck === null ? [] : [stuck]), since],
    },
    restarts: { ...restarts, replace: [...restarts.replace, ...replace] },
    wakeAt: earliest([plan.wakeAt, stop?.until ?? null, wakeAt, unpinned !== null && unpinned.triedAt > now ? unpinned.triedAt : null]),
  };
}

/**
 * The pods that the next wave replaces, once all pods that are done are Ready, and were so for the bake of the wave before it. `staying`: pods that are yet to be
 * replaced. The pods alone tell which wave is next, so nothing has to be remembered.
 */
export function nextInWaves(
  { fleet, owners = [], policy, now }: Snapshot,
  staying: readonly TargetPod[],
  isDone: (pod: TargetPod) => boolean,
): { readonly next: readonly Pod[]; readonly wakeAt: Millis | null } {
  const done = fleet.filter(isDone);
  const missing = owners.reduce((sum, owner) => sum + owner.missing, 0);
  const wanted = fleet.length + missing;
  const open = policy.waves.findIndex(({ upTo }) => reach(upTo, wanted) > done.length);
  const passed = policy.waves[open === -1 ? policy.waves.length - 1 : open - 1];
  const isBetweenWaves = passed !== undefined && reach(passed.upTo, wanted) === done.length;
  // A successor that is yet to be made counts as not Ready.
  if (missing > 0 || done.some(({ ready }) => !ready)) return { next: [], wakeAt: null };
  const bakedAt = isBetweenWaves ? Math.max(0, ...done.map(({ pin }) => (pin?.readyAt ?? now) + passed.bakeMs)) : 0;
  if (bakedAt > now) return { next: [], wakeAt: bakedAt };
  const size = reach(policy.waves[open]?.upTo ?? '100%', wanted);
  const plain = new Set(owners.flatMap(({ name, hasSidecar }) => (hasSidecar ? [] : [name])));
  const isReplaceable = (pod: TargetPod): pod is Pod => pod.pin !== undefined && plain.has(pod.pin.owner);
  const able = staying.filter(isReplaceable).toSorted((a, b) => (b.pin.ordinal ?? 0) - (a.pin.ordinal ?? 0) || (a.name < b.name ? -1 : 1));
  return { next: able.slice(0, Math.max(0, size - done.length)), wakeAt: null };
}

/** Pods that would come back with a sidecar, or not at all. */
function strandedPods(staying: readonly TargetPod[], owners: readonly Owner[]): readonly string[] {
  const templates = owners.flatMap(({ name, hasSidecar }) =>
    hasSidecar ? [`${name} has the sidecar in its own template: take it out there`] : [],
  );
  const names = new Set(owners.map(({ name }) => name));
  const alone = staying.filter(({ pin }) => pin === undefined || !names.has(pin.owner));
  return [...templates, ...alone.map(({ name }) => `no controller recreates pod ${name}: delete the pod yourself`)];
}

/** Pods that read the live objects, and do not get Ready on them. */
function failedPods({ fleet, policy, now }: Snapshot): readonly string[] {
  const failed = fleet.filter((pod) => !pod.managed && hasFailed(pod, { policy, now }));
  return failed.map(({ name, pin }) => `${name} reads the live objects, and is not Ready${pin?.trouble ? `: ${pin.trouble.message}` : ''}`);
}

function failedOnStable({ fleet, policy, now }: Snapshot, isPinned: (pod: TargetPod) => boolean): readonly string[] {
  const failed = fleet.filter((pod) => isPinned(pod) && hasFailed(pod, { policy, now }));
  return failed.map(({ name, pin }) => `${name} is not Ready on stable${pin?.trouble ? `: ${pin.trouble.message}` : ''}`);
}

function readsLiveObjects({ pin }: TargetPod): boolean {
  return pin?.isPinned === false || pin?.mayBeOlder === true;
}
