/**
 * Policies that read the same source take turns with an edit of it. One begins, and the others follow when its first wave has passed. If it refused the
 * edit, they wait for another edit. Otherwise an edit of a ConfigMap that 50 apps read would begin 50 canaries at once.
 */

import { isUnproved } from '../../lib/model/reasons.ts';
import type { Millis, Progress, Revision, Situation } from '../../lib/model/situation.ts';

/** A policy keeps its turn this long while it waits for a second try, or is held with a pod on the edit. */
const KEEPS_TURN_MS: Millis = 600_000;

export type OtherPolicy = {
  readonly name: string;
  readonly progress: Progress;
  readonly hasPods: boolean;
  /** The policy is about to begin with the edit, and its status does not show that yet. */
  readonly hasClaimed: boolean;
  /** Whether that revision of the policy contains the edit. */
  readonly containsEdit: (revision: Revision | null) => boolean;
};

/** Returns the policy to wait for. Null: this policy may begin. */
export function whoseTurn(others: readonly OtherPolicy[], now: Millis): Situation['turn'] {
  const states = others.map((other) => editState(other, now));
  if (states.includes('passed')) return null;
  const refused = others[states.indexOf('refused')];
  const first =
    refused ?? others[states.indexOf('begun')] ?? others.find(({ hasClaimed }) => hasClaimed);
  return first === undefined
    ? null
    : { kind: first === refused ? 'refused' : 'begun', policy: first.name };
}

/** `begun`: the policy's first wave has not passed. `away`: it has not begun, has been held for long, or has no pods. */
function editState(
  { progress, hasPods, containsEdit }: OtherPolicy,
  now: Millis,
): 'passed' | 'refused' | 'begun' | 'away' {
  const [firstWave] = progress.waves;
  if (hasPods && containsEdit(progress.stable)) return 'passed';
  if (containsEdit(progress.candidate)) {
    if (firstWave?.passedAt != null) return 'passed';
    // A held pod that has the edit may still start, for example when a node becomes available.
    const isRecent = firstWave !== undefined && now < firstWave.openedAt + KEEPS_TURN_MS;
    return hasPods && (progress.phase === 'Progressing' || isRecent) ? 'begun' : 'away';
  }
  // Stable is in the list if a pod template failed with it.
  const failed = progress.quarantined.filter(
    ({ reason, revision }) =>
      reason !== 'Undone' &&
      reason !== 'ReleaseUndone' &&
      revision !== progress.stable &&
      containsEdit(revision),
  );
  if (failed.some(({ reason }) => !isUnproved(reason))) return 'refused';
  return failed.some(({ at }) => now < at + KEEPS_TURN_MS) ? 'begun' : 'away';
}
