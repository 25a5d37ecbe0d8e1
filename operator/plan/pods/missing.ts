/**
 * Creates placeholders for the pods that a workload has yet to create. They keep a wave's size the
 * same: 50% of 10 replicas is 5 pods, even while only 8 exist.
 */

import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import type { Snapshot } from '../state/index.ts';

/** Counts the placeholders. Where pods are replaced, only a placeholder has no `pin`. */
export function countMissing({ replacesPods, pods }: Snapshot): number {
  return replacesPods ? pods.filter(({ pin }) => pin === undefined).length : 0;
}

/**
 * The limit for placeholder pods. A workload may want two billion pods while its quota allows none.
 */
export const MAX_MISSING = 10_000;

/**
 * Creates one placeholder for each missing pod. The phase `running` includes it in the total that
 * percentages refer to. The link `away` makes it look disconnected, so no wave picks it.
 */
export function missingPods(owners: readonly Owner[], now: number): readonly TargetPod[] {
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
