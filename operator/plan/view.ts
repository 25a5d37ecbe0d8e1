import { type AnsweredPod, readAnswer } from './pods/answer.ts';
import { orderPods, reachedPods, type TemplateRule, templateRule } from './pods/order.ts';
import { type Trial, judgeTrial } from './pods/evidence.ts';
import type { TargetPod, Owner, Progress, Situation, Snapshot } from './situation.ts';

/** The input of a step: the situation, one progress, and the values that follow from both. Each value is computed once, here. */
export type View = Snapshot & {
  /** Says how a pod gets the candidate, depending on its template. */
  readonly ruleFor: TemplateRule;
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
  const snapshot: Snapshot = { ...situation, pods: podsInRollout(situation, progress), progress };
  const { candidate } = progress;
  const ruleFor = templateRule(snapshot);
  if (candidate === null) return { ...snapshot, ruleFor, order: [], reached: [], answers: [], trial: null };
  const order = before !== undefined && hasSameOrder(snapshot, before) ? before.order : orderPods(snapshot.pods, progress);
  const reached = reachedPods(snapshot, order, ruleFor);
  const answers = reached.map((pod) => ({ pod, answer: readAnswer(snapshot, pod, candidate, ruleFor) }));
  return { ...snapshot, ruleFor, order, reached, answers, trial: judgeTrial(snapshot, answers) };
}

function hasSameOrder({ pods, progress }: Snapshot, before: View): boolean {
  const { candidate, stable, startedAt } = before.progress;
  return pods === before.pods && candidate === progress.candidate && stable === progress.stable && startedAt === progress.startedAt;
}

/**
 * Returns the pods that count in the rollout. Where pods are replaced, a pod runs the revision whose objects it refers to. Pods for which the candidate changes
 * nothing are left out. Pods that are yet to be made are added, because shares refer to the wanted number of pods.
 */
export function podsInRollout({ owners, pods, now }: Situation, progress: Progress): readonly TargetPod[] {
  const usesSidecars = owners === undefined;
  if (usesSidecars) return pods;
  const withRevisions = pods.map((pod) => withRevision(pod, progress));
  const affected = withRevisions.filter((pod) => !isUnaffected(pod, progress));
  // If the candidate changes nothing for any pod, all pods are on it already.
  const participants = affected.length > 0 ? affected : withRevisions;
  const ownerNames = (group: readonly TargetPod[]) => new Set(group.map(({ pin }) => pin?.owner));
  const [participatingOwners, ownersWithPods] = [ownerNames(participants), ownerNames(withRevisions)];
  const takesPart = ({ name }: Owner) => participatingOwners.has(name) || !ownersWithPods.has(name);
  return [...participants, ...missingPods(owners.filter(takesPart), now)];
}

/** How many pods of the rollout are yet to be made. Where pods are replaced (`owners` is set), only their placeholders have no `pin`. */
export function countMissing({ owners, pods }: Situation | Snapshot): number {
  return owners === undefined ? 0 : pods.filter(({ pin }) => pin === undefined).length;
}

/** Sets `running` from the revisions whose objects the pod refers to. If several match, the candidate wins, and then stable. */
function withRevision(pod: TargetPod, { candidate, stable }: Progress): TargetPod {
  const { pin, bornAt } = pod;
  if (pin === undefined) return pod;
  const { on } = pin;
  // A pod without a pin counts as running stable, so a wave replaces it like the others.
  const known = [candidate, stable].find((revision) => revision !== null && on?.includes(revision));
  const revision = on === null ? stable : (known ?? on[0] ?? 'other');
  return { ...pod, running: { revision, at: bornAt, proof: 'Booted' } };
}

function isUnaffected({ pin }: TargetPod, { candidate, stable }: Progress): boolean {
  return candidate !== null && stable !== null && pin?.on?.includes(candidate) === true && pin.on.includes(stable);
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
