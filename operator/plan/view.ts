import { currentRestart } from './causes.ts';
import { type AnsweredPod, readAnswer } from './pods/answer.ts';
import { type Trial, judgeTrial } from './pods/evidence.ts';
import { orderPods, reachedPods, ALL_AT_ONCE } from './pods/order.ts';
import { hasRefused, isOn, runsCandidate } from './pods/state.ts';
import { findReleases, isUnbounded, type Release } from './releases.ts';
import type {
  TargetPod,
  Owner,
  Policy,
  Progress,
  Situation,
  Snapshot,
} from '../../lib/model/situation.ts';

/** The input of a step: the situation, one progress, and the values that follow from both. Each value is computed once, here. */
export type View = Snapshot & {
  /** The planner's input, with all pods and workloads, and with the policy's own waves. */
  readonly situation: Situation;
  /** All started pods in the order of the rollout. Empty without a candidate, as are the next two. */
  readonly order: readonly TargetPod[];
  /** The pods that the open wave reaches, in that order. */
  readonly reached: readonly TargetPod[];
  /** The answer of each reached pod for the candidate. */
  readonly answers: readonly AnsweredPod[];
  /** The comparison of two pods, which runs when no pod is left on stable. */
  readonly trial: Trial | null;
};

/** `before`: an earlier view of the same reconcile. Its order is reused if it cannot have changed, because sorting many pods is slow. */
export function createView(situation: Situation, progress: Progress, before?: View): View {
  const { candidate } = progress;
  const releases = findReleases({ ...situation, progress });
  const policy =
    candidate === null || progress.noWaves === null
      ? situation.policy
      : withoutWaves(situation.policy);
  const snapshot = withPodsInRollout({ ...situation, policy, progress, releases, owners: [] });
  if (candidate === null)
    return { ...snapshot, situation, order: [], reached: [], answers: [], trial: null };
  const order =
    before !== undefined && hasSameOrder(snapshot, before) ? before.order : orderPods(snapshot);
  const reached = reachedPods(snapshot, order);
  const answers = reached.map((pod) => ({ pod, answer: readAnswer(snapshot, pod, candidate) }));
  return { ...snapshot, situation, order, reached, answers, trial: judgeTrial(snapshot, answers) };
}

function withoutWaves(policy: Policy): Policy {
  return {
    ...policy,
    waves: [ALL_AT_ONCE],
    gates: [],
  };
}

function hasSameOrder({ pods, progress }: Snapshot, before: View): boolean {
  const { candidate, stable, startedAt } = before.progress;
  return (
    pods === before.pods &&
    candidate === progress.candidate &&
    stable === progress.stable &&
    startedAt === progress.startedAt
  );
}

/** Narrows the snapshot to the workloads whose pods we replace, and says of each pod what it runs and how it takes part. */
export function withPodsInRollout(snapshot: Snapshot): Snapshot {
  const { driver, progress, releases } = snapshot;
  if (driver === 'reload' && releases.length === 0 && progress.unhealthy.length === 0)
    return snapshot;
  const releaseOf = new Map<string | undefined, Release>(releases.map((it) => [it.owner.name, it]));
  const isOpen = (owner: string | undefined) => releaseOf.get(owner)?.state === 'open';
  const hasPods = ({ templates }: Owner) =>
    templates.length === 0 || templates.some((it) => it.hasPods);
  // A workload whose only pod is being replaced has none for a moment. Its next pod needs a slot.
  const takesPart = (owner: Owner) =>
    hasPods(owner) || (progress.candidate !== null && owner.stuck === null);
  const owners = snapshot.workloads.filter(
    (owner) => isOpen(owner.name) || (driver === 'replace' && takesPart(owner)),
  );
  const pods = snapshot.pods.map((pod) =>
    withRole(snapshot, withRevision(snapshot, pod), releaseOf.get(pod.owner)),
  );
  if (driver === 'reload') return { ...snapshot, owners, pods };
  // Pods for which the candidate changes nothing are left out. If that is so for all pods, they are on it already.
  const affected = pods.filter((pod) => isOpen(pod.owner) || !isUnaffected(pod, progress));
  const participants =
    affected.length > 0 || releases.some(({ state }) => state === 'open') ? affected : pods;
  const ownersOf = (group: readonly TargetPod[]) => new Set(group.map(({ owner }) => owner));
  const [participating, withPods] = [ownersOf(participants), ownersOf(pods)];
  const inWaves = owners.filter(
    ({ name }) => !isOpen(name) && (participating.has(name) || !withPods.has(name)),
  );
  return { ...snapshot, owners, pods: [...participants, ...missingPods(inWaves, snapshot.now)] };
}

/** A pod that is replaced runs the revision whose objects it refers to. If several match, the candidate wins, and then stable. */
function withRevision({ progress: { candidate, stable } }: Snapshot, pod: TargetPod): TargetPod {
  const { pin, bornAt } = pod;
  if (pin === undefined) return pod;
  const { on } = pin;
  // A pod without a pin counts as running stable, so a wave replaces it like the others.
  const known = [candidate, stable].find((revision) => revision !== null && on?.includes(revision));
  const revision = on === null ? stable : (known ?? on[0] ?? 'other');
  return { ...pod, running: { revision, at: bornAt, proof: 'Booted' } };
}

/** Sets `role` and `isBehind`. A pod that moves in the waves, by its content alone, needs neither. */
function withRole(snapshot: Snapshot, pod: TargetPod, release: Release | undefined): TargetPod {
  const { progress } = snapshot;
  const { candidate, unhealthy } = progress;
  const restart = currentRestart(progress);
  let placed = release ? inRelease(snapshot, pod, release) : pod;
  // A pod that has left is unmanaged, and still has to be judged.
  if (restart)
    placed = {
      ...placed,
      isBehind: restart.isBehind(snapshot, pod),
      managed: pod.managed || snapshot.isLeaving === true,
    };
  else if (candidate !== null && candidate === progress.stable && release?.state !== 'open')
    placed = { ...placed, role: placed.role ?? 'stable', isBehind: true };
  if (candidate === null || !unhealthy.includes(pod.name)) return placed;
  // A source may have been renewed again since the pod failed. The newer content may cure it.
  if (restart && placed.isBehind) return placed;
  // The pod was unhealthy before, so its failure says nothing about the candidate. A healthy pod gets its slot.
  const hasCandidate = isOn(placed, candidate) || hasRefused(pod, candidate, progress);
  const isUncured = progress.uncured.includes(pod.name)
    ? !pod.ready
    : hasCandidate && readAnswer(snapshot, placed, candidate).kind === 'failed';
  // With another template or renewed content, its successor would be no different.
  return isUncured
    ? { ...placed, role: restart || release?.state === 'open' ? 'ignored' : 'stable', isUncured }
    : placed;
}

function inRelease({ progress }: Snapshot, pod: TargetPod, release: Release): TargetPod {
  switch (release.state) {
    case 'waiting':
      return isUnbounded(release, progress) ? pod : inHeldRelease(pod, release);
    case 'open':
      return inOpenRelease(progress, pod, release);
    case 'passed': {
      // The controller is about to remove an old pod, so that pod need not catch up with stable.
      const isOld = pod.template !== release.template.name;
      const wouldCatchUp = progress.candidate === null && pod.running?.revision !== progress.stable;
      return isOld && wouldCatchUp ? { ...pod, role: 'ignored' } : pod;
    }
  }
}

function inOpenRelease(
  progress: Progress,
  pod: TargetPod,
  { owner, template, from }: Release,
): TargetPod {
  const { candidate, stable } = progress;
  const { pin } = pod;
  const isNew = pod.template === template.name;
  // A sidecar that has not reported yet gets the content of its template.
  const isUnreported = pin?.isStarting !== undefined && pin.on === null;
  const hasCandidate = isUnreported || runsCandidate(pod, progress);
  if (isNew && hasCandidate) return { ...countAs(pod, candidate), role: 'released' };

  // Pods of the old template go back to stable, unless their successors would have the new template.
  const reloadsInPlace = !isNew && pin === undefined;
  const goesBack = owner.kind === 'Deployment' ? pod.template === from.name : reloadsInPlace;
  const counted = pin?.on?.includes(stable ?? '') ? countAs(pod, stable) : pod;
  return { ...counted, role: goesBack ? 'stable' : 'ignored', isBehind: true };
}

function inHeldRelease(pod: TargetPod, { owner, template, from, isSameSpec }: Release): TargetPod {
  if (owner.kind === 'Deployment') {
    // All other ReplicaSets are being scaled down.
    return pod.template === from.name ? pod : { ...countAs(pod, 'other'), role: 'ignored' };
  }
  const keepsItsSpec = pod.template === template.name || isSameSpec;
  if (pod.pin === undefined || keepsItsSpec) return pod;
  const blocked = `it would come back on ${template.name}, a template that has not passed`;
  return { ...pod, pin: { ...pod.pin, blocked } };
}

function countAs(pod: TargetPod, revision: Progress['stable']): TargetPod {
  return { ...pod, running: pod.running && { ...pod.running, revision } };
}

function isUnaffected(pod: TargetPod, progress: Progress): boolean {
  const { candidate, stable } = progress;
  const restart = currentRestart(progress);
  if (restart !== undefined) return !restart.concerns(pod);
  return (
    candidate !== null &&
    stable !== null &&
    pod.pin?.on?.includes(candidate) === true &&
    pod.pin.on.includes(stable)
  );
}

/** How many pods of the waves are yet to be made. Only their placeholders have no `pin`. */
export function countMissing({ driver, pods }: Snapshot): number {
  return driver === 'reload' ? 0 : pods.filter(({ pin }) => pin === undefined).length;
}

/** The limit for placeholder pods. A workload may want two billion pods while its quota allows none. */
export const MAX_MISSING = 10_000;

/** Placeholders for pods that are yet to be made. They count in shares, and get no assignment. */
function missingPods(owners: readonly Owner[], now: number): readonly TargetPod[] {
  const missing: TargetPod[] = [];
  for (const owner of owners)
    for (let i = 1; i <= owner.missing && missing.length < MAX_MISSING; i++) {
      const name = `${owner.name} ${i}`;
      missing.push({
        uid: name,
        name,
        bornAt: now,
        managed: true,
        phase: 'running',
        ready: false,
        unreadySince: null,
        startedAt: [],
        endedAt: [],
        topology: {},
        link: { kind: 'away', since: now },
        running: null,
        asked: null,
        refused: null,
      });
    }
  return missing;
}
