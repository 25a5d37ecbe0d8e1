import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import { frameOf, isGoingBack } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * A simulation invariant: the name of each new attempt begins with its rollout's number. In rollout
 * 7 that is `7.1`, or `7.r1` during the rollback, or `7.u1` for a still failing pod.
 */
export function attempts(judge: Judge): Partial<Hooks> {
  const { check, note, textOf } = judge;
  return {
    onAssignSend: (operator, pod, assign) => {
      note(`${pod.name} <- ${textOf(assign.content)} (${assign.attempt})`);
      const frame = frameOf(judge, operator, pod, assign);
      if (frame === null || !frame.isNew) return;
      const series = `${frame.status.rollout}.${seriesLetter(frame.status, pod.name)}`;
      // An attempt that was already in flight when the reconcile began keeps its name.
      const isInFlight = frame.before?.asked?.content === assign.content;
      const isNamedCorrectly =
        isInFlight ||
        (assign.attempt.startsWith(series) && /^[0-9]+$/.test(assign.attempt.slice(series.length)));
      check(
        'an attempt is named after its rollout or rollback',
        isNamedCorrectly,
        () => `${assign.attempt} in ${series}`,
      );
    },
  };
}

/** A rollback has its own series, and so has a pod that the candidate did not cure. */
function seriesLetter(status: ReloadPolicyStatus, pod: string): string {
  if (isGoingBack(status)) return 'r';
  return rememberedIn(status).stillFailing.includes(pod) ? 'u' : '';
}
