/**
 * Names a workload within its namespace. It may be of any kind, such as a CloneSet.
 */
export type WorkloadId = {
  readonly kind: string;
  readonly name: string;
  /**
   * Such as `Deployment web`. Compare, group and print workloads by this key, and never parse it.
   * The planner and the stored state know a workload only by its key, so its format must stay.
   */
  readonly key: string;
};

/** The key is built once, because each reconcile groups thousands of pods by it. */
export function workloadId(kind: string, name: string): WorkloadId {
  return { kind, name, key: `${kind} ${name}` };
}

/** Whether it is a StatefulSet or DaemonSet, which has no ReplicaSet between it and its pods. */
export function ownsPodsDirectly({ kind }: Pick<WorkloadId, 'kind'>): boolean {
  return kind === 'StatefulSet' || kind === 'DaemonSet';
}

/** The owners of these pods or templates, by key. */
export function distinctOwners(
  owned: readonly { readonly owner: WorkloadId | null }[],
): ReadonlyMap<string, WorkloadId> {
  const owners = new Map<string, WorkloadId>();
  for (const { owner } of owned) if (owner !== null) owners.set(owner.key, owner);
  return owners;
}
