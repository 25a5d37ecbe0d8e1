import type { FakeCluster } from '../fake-cluster/index.ts';

/** Tracks each revision's blast radius: the pods that ever got it, even if they refused it. */
export function createBlast() {
  const seen = new Set<string>();
  const reached = new Map<string, Set<string>>();
  return {
    note({ scriptedPods }: FakeCluster): void {
      for (const { name, asked, running, refused } of scriptedPods.values()) {
        seen.add(name);
        for (const it of [asked, running, refused])
          if (it?.revision)
            reached.set(it.revision, (reached.get(it.revision) ?? new Set()).add(name));
      }
    },
    tell: (revision: string) =>
      `  ${revision} reached ${reached.get(revision)?.size ?? 0} of ${seen.size} pods`,
  };
}
