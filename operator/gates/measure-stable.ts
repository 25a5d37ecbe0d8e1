/**
 * Measures a gate of any kind on the pods on stable, too, if the plan asks for that.
 * operator/plan/judge/measured-gates.ts judges the two results.
 */

import type { Bake, Gate, Outcome } from '../../lib/gates/gate.ts';

/** A gate may keep state, such as its Job, so `createGate` is called once for each side. */
export function withStableMeasured(createGate: () => Gate, now: () => number): Gate {
  const gate = createGate();
  let stableGate: Gate | undefined;
  return {
    ...gate,
    measure: async (bake, signal) => {
      const outcome = await gate.measure(bake, signal);
      const stableBake = toStableBake(bake);
      const isWanted = bake.measure.alsoOn !== undefined && stableBake.measure.canary.length > 0;
      if (!isWanted || !mayBeOutage(outcome) || signal.aborted) return outcome;

      stableGate ??= createGate();
      const onStable = await stableGate.measure(stableBake, signal);
      // A failed Job ends the measurements, so it is reported when the second Job has ended, too.
      const isRunning = onStable.kind === 'job' && onStable.state === 'running';
      return isRunning ? onStable : { ...outcome, onStable: { ...onStable, at: now() } };
    },
    leave: async (bake) => {
      await Promise.all([gate.leave?.(bake), stableGate?.leave?.(toStableBake(bake))]);
    },
  };
}

/** Both sides get the same number of pods, because a query may add their values up. */
function toStableBake({ policy, measure }: Bake): Bake {
  const canary = measure.control.slice(0, measure.canary.length);
  const candidate = measure.alsoOn ?? measure.candidate;
  return { policy, measure: { ...measure, candidate, canary, isOnStable: true } };
}

function mayBeOutage(outcome: Outcome): boolean {
  switch (outcome.kind) {
    case 'compared':
      // A comparison has already allowed for the errors on stable.
      return false;
    case 'answers':
      return outcome.wrong.length > 0;
    case 'job':
      return outcome.state === 'failed';
    case 'values':
    case 'unknown':
      return true;
  }
}
