/**
 * A read is missing if the app read a changed file at its start, and has not read it again. The app
 * may poll its files, so two waves wait for such a read:
 * - The first wave waits for at most its whole bake: see shorten-bake.ts.
 * - The last wave waits as long, but only if another pod has shown that the app does read them.
 *
 * The edit then goes on, because some apps read a file only on request.
 */

import { parseFileName, sayKeys } from '../../../lib/model/file-names.ts';
import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { latest } from '../../../lib/model/words.ts';
import { listUnreadFiles, runsCandidate } from '../pods/index.ts';
import { type ActiveSnapshot, isPromoted } from '../state/index.ts';

type MissingRead = { readonly file: string; readonly pod: TargetPod };

/** The reads that the open wave is waiting for. */
export function listMissingReads(snapshot: ActiveSnapshot): readonly MissingRead[] {
  const { rollout, pods } = snapshot;
  const isInHaste = rollout.isUrgent || rollout.isCure || rollout.noWaves !== null;
  if (isInHaste || isPromoted(rollout) || (rollout.wave > 0 && !isLastWave(rollout))) return [];
  const missing = pods.flatMap((pod) =>
    listUnreadFiles(pod)
      .filter(({ isEarlier }) => !isEarlier && runsCandidate(pod, snapshot))
      .map(({ file }) => ({ file, pod })),
  );
  if (rollout.wave === 0 || missing.length === 0) return missing;
  const read = pods
    .filter((pod) => runsCandidate(pod, snapshot))
    .flatMap(({ running }) => running?.reads?.files.filter(({ state }) => state === 'Read') ?? []);
  const readFiles = new Set(read.map(({ file }) => file));
  return missing.filter(({ file }) => readFiles.has(file));
}

/** Until when the last wave waits for reads. 0 if it waits for none. */
export function readsDueAt(snapshot: ActiveSnapshot): Millis {
  const { rollout, policy } = snapshot;
  if (rollout.wave === 0) return 0;
  const limitMs = policy.waves[0]?.bakeMs ?? 0;
  return latest(listMissingReads(snapshot).map(({ pod }) => (pod.running?.at ?? 0) + limitMs));
}

export function sayAwaitingReads(snapshot: ActiveSnapshot): readonly Reason[] {
  const files = listMissingReads(snapshot).map(({ file }) => parseFileName(file));
  return files.length === 0 ? [] : [{ reason: 'AwaitingReads', text: sayKeys(files) }];
}
