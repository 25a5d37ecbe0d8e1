/** Builds `status.reads`: for each changed file, how many pods have read it. */

import { READ_FILES_MAX, type ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { parseFileName } from '../model/file-names.ts';
import type { TargetPod } from '../model/situation.ts';

const FIELDS = { Read: 'read', Unread: 'unread', Unknown: 'unknown' } as const;

/** Only the pods that have `revision` count. The field is left out if nothing is known. */
export function countReads(
  pods: readonly TargetPod[],
  revision: string | null,
): Pick<ReloadPolicyStatus, 'reads'> {
  const counts = new Map<string, Record<'read' | 'unread' | 'unknown', number>>();
  const startOnly = new Set<string>();
  let unwatched = 0;
  for (const { running } of pods) {
    if (running?.reads === undefined) continue;
    if (running.reads.isBlind) unwatched += 1;
    for (const file of running.reads.startOnly) startOnly.add(file);
    if (running.revision !== revision) continue;
    for (const { file, state } of running.reads.files) {
      const ofFile = counts.get(file) ?? { read: 0, unread: 0, unknown: 0 };
      ofFile[FIELDS[state]] += 1;
      counts.set(file, ofFile);
    }
  }
  if (counts.size + startOnly.size + unwatched === 0) return {};
  const changed = [...counts]
    .sort(([a, ofA], [b, ofB]) => ofB.unread - ofA.unread || (a < b ? -1 : 1))
    .slice(0, READ_FILES_MAX)
    .map(([file, ofFile]) => ({ ...parseFileName(file), ...ofFile }));
  const startKeys = [...startOnly].sort().slice(0, READ_FILES_MAX).map(parseFileName);
  return { reads: { changed, startOnly: startKeys, unwatched } };
}
