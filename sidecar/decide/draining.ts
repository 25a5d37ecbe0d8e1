/**
 * A server such as nginx replaces its worker processes on a reload. An old worker is "draining": it
 * stays until its last connection ends, which may take days, and later reloads must ignore it.
 * Not every server renames such workers, so the journal records them after each verified reload.
 */

import { type AppProcesses, isSameProcess, type Journal, type Process } from '../state/journal.ts';
import { type SidecarState, withJournal } from '../state/work.ts';

/** Moves the workers that the journal knows as draining from `workers` to `draining`. */
export function separateDraining(
  { draining }: Journal,
  found: AppProcesses | null,
): AppProcesses | null {
  if (found === null) return null;
  const isDraining = (worker: Process) => draining.some((known) => isSameProcess(known, worker));
  return {
    ...found,
    workers: found.workers.filter((worker) => !isDraining(worker)),
    draining: [...found.draining, ...found.workers.filter(isDraining)],
  };
}

/** After a verified reload, all earlier workers count as draining. */
export function markDraining(state: SidecarState, before: AppProcesses | null): SidecarState {
  if (before === null) return state;
  return withJournal(state, { draining: [...before.workers, ...before.draining] });
}
