/**
 * Policies that read the same source take turns with an edit of it. One begins, and the others
 * follow when its first wave has passed. If the edit fails in any of them, the others pause, and
 * wait for another edit or a retry.
 * Without turns, an edit of a ConfigMap that 50 apps read would begin 50 canaries at once.
 * A policy whose workload has a new template does not wait for its turn. A policy without pods
 * goes last.
 *
 * operator/observe/policies/other-policies.ts calls this before the plan is made, and
 * holds/pacing.ts turns the result into a hold.
 */

import { MANY_PODS } from '../../../lib/model/policy.ts';
import { isUnproved } from '../../../lib/model/reasons.ts';
import type { Millis, Progress, Revision, Situation } from '../../../lib/model/situation.ts';

/**
 * A policy keeps its turn this long while it waits for a second try, or is held with a pod on the
 * edit.
 */
const KEEPS_TURN_MS: Millis = 600_000;

export type OtherPolicy = {
  readonly name: string;
  readonly progress: Progress;
  readonly hasPods: boolean;
  /** Counts the pods of all policies that read an edited source. */
  readonly countReaders: () => number;
  /** The policy is about to begin with the edit, and its status does not show that yet. */
  readonly hasClaimed: boolean;
  /** Whether that revision of the policy contains the edit. */
  readonly containsEdit: (revision: Revision | null) => boolean;
};

/** How far another policy has come with the edit. */
type EditState =
  /** Its first wave has passed, so all others may follow. */
  | 'passed'
  /** The edit failed there. */
  | 'refused'
  /** It has the turn, and no result yet. */
  | 'begun'
  /** It has not begun, has been held for long, or has no pods. Nobody waits for it. */
  | 'away';

/** A policy that cannot begin must not take the turn, and a renewal needs none. */
export function needsTurn(
  edit: Readonly<Record<'isBlocked' | 'isPaused' | 'isRenewal', boolean>>,
): boolean {
  return !edit.isBlocked && !edit.isPaused && !edit.isRenewal;
}

/**
 * Whether a policy that need not wait makes the others wait. A policy without pods can prove
 * nothing, so it leaves the turn to them. `pods` is undefined if they were never counted.
 */
export function claimsTurn(pods: number | undefined): boolean {
  return pods !== 0;
}

/** Returns the policy to wait for, or null if this policy may begin. */
export function whoseTurn(others: Iterable<OtherPolicy>, now: Millis): Situation['turn'] {
  // The name of the first policy in each state.
  const first: Partial<Record<EditState | 'claimed', string>> = {};
  for (const other of others) {
    const state = editState(other, now);
    if (state === 'passed') return null;
    first[state] ??= other.name;
    if (other.hasClaimed) first.claimed ??= other.name;
  }
  if (first.refused !== undefined) return { kind: 'refused', policy: first.refused };
  if (first.begun !== undefined) return { kind: 'begun', policy: first.begun };
  return first.claimed === undefined ? null : { kind: 'claimed', policy: first.claimed };
}

/**
 * Whether `stopsOthers` applies to an edit of these sources. The old value of a Secret may have
 * stopped working, whoever has changed it.
 */
export function isStoppable(edited: readonly { readonly kind: 'ConfigMap' | 'Secret' }[]): boolean {
  return edited.every(({ kind }) => kind !== 'Secret');
}

/** Whether the policy's refusal stops the others, even if the edit has passed in a third one. */
export function stopsOthers(other: OtherPolicy, now: Millis): boolean {
  return !other.containsEdit(other.progress.stable) && editState(other, now) === 'refused';
}

function editState(other: OtherPolicy, now: Millis): EditState {
  const { progress, hasPods, containsEdit } = other;
  if (hasPods && containsEdit(progress.stable) && !isStableUntried(progress)) return 'passed';
  if (containsEdit(progress.candidate)) return stateInRollout(other, now);
  const failures = failuresOfEdit(other);
  // An "unproved" failure, such as `Suspected`, gets a second try. Any other refuses the edit.
  if (failures.some(({ reason }) => !isUnproved(reason))) return 'refused';
  const awaitsSecondTry = failures.some(({ at }) => now < at + KEEPS_TURN_MS);
  return awaitsSecondTry ? 'begun' : 'away';
}

/** Stable may have changed at zero replicas. Pods that came later were not judged on it. */
function isStableUntried({ isAtZero, outcome, waves }: Progress): boolean {
  const hadNoPods = waves.length > 0 && waves.every(({ pods }) => pods === 0);
  return isAtZero || (outcome === 'Succeeded' && hadNoPods);
}

function stateInRollout({ progress, hasPods, countReaders }: OtherPolicy, now: Millis): EditState {
  // With `onFailure: Pause`, a failed edit stays the candidate until a person decides.
  if (progress.failed !== null) return 'refused';
  const [firstWave] = progress.waves;
  // Many small apps count as one large app. After a short bake, they wait until the edit is stable
  // there.
  const isTooEarly = firstWave?.shortened !== undefined && countReaders() >= MANY_PODS;
  if (firstWave?.passedAt != null && !isTooEarly) return 'passed';

  // Its pods get the edit only when they next start, which may take any time.
  if (progress.reasons.some(({ reason }) => reason === 'AwaitingNextStart')) return 'away';
  // An edit that came at zero replicas goes last, even if pods have come since.
  if (progress.isAtZero) return 'away';
  // A held rollout keeps its turn for a while. Its canary may still start, as when a node is added.
  const hasBegunRecently = firstWave !== undefined && now < firstWave.openedAt + KEEPS_TURN_MS;
  const keepsTurn = progress.phase === 'Progressing' || hasBegunRecently;
  return hasPods && keepsTurn ? 'begun' : 'away';
}

/**
 * The entries of the policy's quarantine that count against the edit. An undo does not count. Nor
 * does an entry with the stable revision, because only a template has failed there.
 */
function failuresOfEdit({ progress, containsEdit }: OtherPolicy): Progress['quarantined'] {
  return progress.quarantined
    .filter(({ reason }) => reason !== 'Undone')
    .filter(({ revision }) => revision !== progress.stable && containsEdit(revision));
}
