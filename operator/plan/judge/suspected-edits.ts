/**
 * A canary that fails the gate `errors` may only be warming up. So where possible, its edit is
 * rolled back as `Suspected`, and gets a second try next to a pod that is warming up too.
 *
 * For example, web-1 has more errors on r2, and goes back to r1. Then web-2 gets r2. Both are cold
 * now, so if web-2 has more errors than web-1, r2 is the cause.
 */

import type { GateVerdict, Measure } from '../../../lib/model/situation.ts';
import { canRollBack, openReleases } from '../releases/index.ts';
import { causeOf, type View } from '../state/index.ts';
import { freshPods } from '../waves/index.ts';
import { canaryPods, isErrorsGate } from './measurements.ts';

/** `WorseThanBefore`: the pods were compared with their own past. */
export function reasonOfFailedGates(
  view: View,
  failed: readonly GateVerdict[],
): 'WorseThanBefore' | 'Suspected' | 'Undecided' | 'GateFailed' {
  // One log line may be chance. `Undecided` waits before its second try, so that the app has
  // reloaded stable by then. Otherwise an only pod might see no change, and log nothing.
  const isRenewalRolledBack = causeOf(view.rollout).renews && wouldRollBack(view);
  const mayTryAgain = wouldGetSecondTry(view) || isRenewalRolledBack;
  if (mayTryAgain && failed.every(({ isRejection }) => isRejection)) return 'Undecided';
  if (failed.every(({ isAgainstBefore }) => isAgainstBefore)) return 'WorseThanBefore';
  // However clear the errors are, a warm-up may be their cause.
  const hasOnlyErrorsGateFailed = failed.every((verdict) => isErrorsGate(view, verdict));
  return hasOnlyErrorsGateFailed && wouldGetSecondTry(view) ? 'Suspected' : 'GateFailed';
}

function wouldRollBack(view: View): boolean {
  return view.policy.onFailure === 'Rollback' && canRollBack(view);
}

/**
 * A second try needs a rollback first, which gives it a cold pod on stable. A release gets no such
 * pod: a ReplicaSet deletes its newest pod first, and a StatefulSet cannot create one.
 */
export function wouldGetSecondTry(view: View): boolean {
  const isFirstTry = causeOf(view.rollout).isNewChange || view.rollout.startedBy?.kind === 'Retry';
  return isFirstTry && wouldRollBack(view) && openReleases(view).length === 0;
}

/**
 * Chooses the pods that help a second try to rule out a warm-up. Empty for any other rollout.
 * - `fresh`, in the first wave: pods that have just got stable, and are as cold as the canary.
 * - `warm`, in later waves: the canaries that got the candidate before the first wave passed.
 */
export function planSecondTry(view: View): Pick<Measure, 'fresh' | 'warm'> {
  const { rollout } = view;
  if (rollout.startedBy?.kind !== 'SecondTry') return {};
  if (rollout.wave === 0) return { fresh: freshPods(view).map(({ uid }) => uid) };
  const firstWavePassedAt = rollout.waves[0]?.passedAt ?? 0;
  const warm = canaryPods(view).filter(({ running }) => (running?.at ?? 0) < firstWavePassedAt);
  return { warm: warm.map(({ uid }) => uid) };
}
