import type { Journal, Process, Seen } from '../state/journal.ts';
import type { TargetPod } from '../state/work.ts';

/*
 * A worker that was told to quit stays until its last connection ends, which may take days. Of all masters alike only this is known: who worked before a
 * proved reload drains after it.
 */

/** The process as it was found, with those apart that drain. */
export function servingIn({ draining }: Journal, found: Seen | null): Seen | null {
  if (found === null) return null;
  const drains = (worker: Process) => draining.some(({ pid, startTime }) => pid === worker.pid && startTime === worker.startTime);
  return {
    ...found,
    workers: found.workers.filter((worker) => !drains(worker)),
    draining: [...(found.draining ?? []), ...found.workers.filter(drains)],
  };
}

/** The reload is proved. */
export function replaced(pod: TargetPod, before: Seen | null): TargetPod {
  if (before === null) return pod;
  return { ...pod, journal: { ...pod.journal, draining: [...before.workers, ...(before.draining ?? [])] } };
}
