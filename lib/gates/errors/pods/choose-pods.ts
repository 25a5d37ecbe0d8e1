/** Chooses the few pods that the gate `errors` reads. */

import type { Measure } from '../../../model/situation.ts';
import type { PodOf } from '../../gate.ts';

const MAX_PODS_OF_SIDE = 5;

export type ChosenPod = {
  readonly uid: string;
  readonly name: string;
  readonly ip: string | null;
  readonly firstReadyAt: number;
  readonly readySince: number;
};

/** `isWhole`: `pods` has all Ready pods of this workload on this side. */
export type Group = {
  readonly owner: string;
  readonly pods: readonly ChosenPod[];
  readonly isWhole: boolean;
};

/** `stable` is empty if the canary is compared with a baseline. */
export type Workload = { readonly canary: Group; readonly stable: readonly ChosenPod[] };

/**
 * Pairs `canary` pods, which run the candidate revision, with `control` pods, which run the stable
 * one. Only Ready pods of one workload are compared: they run the same app, and get the same
 * traffic.
 *
 * The second try of an edit must tell the edit's errors from those of an app that is warming up:
 * - In the first wave, `fresh` has the control pods that have just started or reloaded. They are
 *   chosen first, because they are warming up like the canary.
 * - In later waves, `warm` has the canary pods that passed the first wave. They are read instead
 *   of the whole canary, because they have had time to warm up.
 */
export function chooseWorkloads(
  { canary, control, fresh = [], warm = [] }: Measure,
  podOf: PodOf,
  hasBaseline: (owner: string) => boolean,
): readonly Workload[] {
  const onStable = readyByOwner([...new Set([...fresh, ...control])], podOf);
  const isComparable = (owner: string) => onStable.has(owner) || hasBaseline(owner);
  const canaryUids = warm.length > 0 ? warm : canary;
  const groups = chooseGroups(canaryUids, podOf, isComparable);
  const maxPodsPerGroup = Math.floor(MAX_PODS_OF_SIDE / groups.length);
  return groups.map((group) => ({
    canary: group,
    stable: onStable.get(group.owner)?.slice(0, maxPodsPerGroup) ?? [],
  }));
}

export function podsIn(workloads: readonly Workload[]): readonly ChosenPod[] {
  return workloads.flatMap(({ canary, stable }) => [...canary.pods, ...stable]);
}

/** At most five Ready pods in all, grouped by their workload. */
export function chooseGroups(
  uids: readonly string[],
  podOf: PodOf,
  isWanted: (owner: string) => boolean = () => true,
): readonly Group[] {
  const all = [...readyByOwner(uids, podOf)]
    .filter(([owner]) => isWanted(owner))
    .slice(0, MAX_PODS_OF_SIDE);
  const maxPodsPerGroup = Math.floor(MAX_PODS_OF_SIDE / all.length);
  return all.map(([owner, pods]) => ({
    owner,
    pods: pods.slice(0, maxPodsPerGroup),
    isWhole: pods.length <= maxPodsPerGroup,
  }));
}

function readyByOwner(uids: readonly string[], podOf: PodOf): Map<string, readonly ChosenPod[]> {
  const pods = uids.flatMap((uid) => {
    const pod = podOf(uid);
    if (pod?.readySince === undefined) return [];
    const { name, ip, readySince, firstReadyAt = readySince } = pod;
    return { uid, name, ip, firstReadyAt, readySince, owner: workloadKey(pod) };
  });
  return Map.groupBy(pods, ({ owner }) => owner);
}

export function workloadKey(pod: ReturnType<PodOf>): string {
  return pod?.owner?.key ?? pod?.controller?.name ?? '';
}
