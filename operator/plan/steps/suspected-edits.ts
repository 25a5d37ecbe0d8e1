/**
 * A canary that fails the gate `errors` may only be warming up. So where possible, its edit is
 * rolled back as `Suspected`, and gets a second try next to a pod that is warming up too.
 *
 * For example, web-1 has more errors on r2, and goes back to r1. Then web-2 gets r2. Both are cold
 * now, so if web-2 has more errors than web-1, r2 is the cause.
 */

import type { GateVerdict, Measure } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { freshPods } from '../pods/order.ts';
import type { View } from '../snapshot.ts';
import { hasWayBack } from '../way-back.ts';
import { canaryPods } from './measurements.ts';

export function reasonOfFailedGates(
  view: View,
  failed: readonly GateVerdict[],
): 'WorseThanBefore' | 'Suspected' | 'GateFailed' {
  if (failed.every(({ isAgainstBefore }) => isAgainstBefore)) return 'WorseThanBefore';
  // Any failure of the gate `errors` is only a suspicion: even a `certain` one may be a warm-up.
  const isSuspicion = failed.every(({ gate }) =>
    view.policy.gates.some(({ kind, name }) => name === gate && kind === 'errors'),
  );
  return isSuspicion && wouldGetSecondTry(view) ? 'Suspected' : 'GateFailed';
}

/**
 * A release has no second try, because it gets no new pod on stable: a ReplicaSet deletes its
 * newest pod first, and a StatefulSet cannot create one.
 */
export function wouldGetSecondTry(view: View): boolean {
  const { policy, releases, rollout } = view;

  return (
    causeOf(rollout).getsSecondTry &&
    policy.onFailure === 'Rollback' &&
    hasWayBack(view) &&
    releases.every(({ stage }) => stage !== 'open')
  );
}

/**
 * The pods by which a second try tells errors from a warm-up. Its first wave compares with `fresh`
 * pods on stable. Later waves look at the `warm` canaries of the first wave.
 */
export function planSecondTry(view: View): Pick<Measure, 'fresh' | 'warm'> {
  const { rollout } = view;
  if (!causeOf(rollout).comparesFreshPods) return {};
  if (rollout.wave === 0) return { fresh: freshPods(view).map(({ uid }) => uid) };
  const firstWavePassedAt = rollout.waves[0]?.passedAt ?? 0;
  const warm = canaryPods(view).filter(({ running }) => (running?.at ?? 0) < firstWavePassedAt);
  return { warm: warm.map(({ uid }) => uid) };
}
