import type { Process, Seen } from '../state/journal.ts';
import { seconds } from '../../lib/text/one-line.ts';
import { isQuitting, isSame, processes, processOf, titleOf } from './processes.ts';

export type Look =
  | { readonly kind: 'proved' }
  /** `absent`: nobody listens. `late`: the time was over before it answered. */
  | { readonly kind: 'not yet'; readonly because: string; readonly absent?: boolean; readonly late?: boolean }
  | { readonly kind: 'never'; readonly because: string };

/** A master starts its new workers together: who has fewer of them after this time wants fewer. */
const START_MS = 1000;

/**
 * A master that took its new config has new workers: as many as it had; or fewer, but then more in all, since one that died is followed by one. Old
 * ones may drain for long, but one that says that it still serves may take one more connection on the old config. A master that did not take it
 * keeps them; one that died will show none.
 */
export function lookAtWorkers(before: Seen, what: string, tookMs: number, proc: string): Look {
  const { name, pid } = before;
  const master = processOf(proc, pid);
  if (master === null || !isSame(master, before))
    return { kind: 'never', because: `${name} ${pid} was gone ${seconds(tookMs)} after ${what}` };
  const isDraining = (child: Process) => before.draining.some((worker) => isSame(child, worker));
  const children = processes(proc).filter(
    (child) => child.parent === pid && (!before.sameName || child.name === name) && !isDraining(child),
  );
  const isOld = (child: Process) => before.workers.some((worker) => isSame(child, worker));
  const old = children.filter((child) => isOld(child) && !isQuitting(titleOf(proc, child.pid)));
  const renewed = children.filter((child) => !isOld(child));
  const hasFewer = tookMs >= START_MS && old.length + renewed.length > before.workers.length;
  const isRenewed = renewed.length >= 1 && (renewed.length >= before.workers.length || old.length === 0 || hasFewer);
  if (isRenewed && !old.some((child) => serves(titleOf(proc, child.pid)))) return { kind: 'proved' };
  return { kind: 'not yet', because: `${name} master ${pid} ${shown(old, renewed)} for ${seconds(tookMs)} after ${what}` };
}

/** nginx and its kin rename a worker that was told to quit: `nginx: worker process is shutting down`. Who names itself otherwise is not asked. */
function serves(title: string): boolean {
  return title.endsWith(': worker process');
}

function shown(old: readonly Process[], renewed: readonly Process[]): string {
  if (old.length === 0) return 'had no workers';
  return `kept its workers ${pids(old)}${renewed.length === 0 ? '' : ` beside the new ${pids(renewed)}`}`;
}

function pids(processes: readonly Process[]): string {
  return processes.map(({ pid }) => pid).join(', ');
}
