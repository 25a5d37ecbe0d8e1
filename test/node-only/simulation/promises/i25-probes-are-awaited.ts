import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import { temperOf } from '../content.ts';
import { isServing } from '../pod.ts';
import { accepted, seesPodsAsTheyAre } from './facts.ts';
import { armed, FIRST_WAVE, SLOW_RELOAD } from './floors.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

const POD_FAILURES = ['PodNotReady', 'PodRefused', 'PodRestarted', 'PodLost'];

/**
 * I25: an edit that breaks the readiness probe from the start stays in the first wave, unless a
 * person skips the wait. And the other way round: no pod fails a good edit by reloading slowly.
 */
export function probesAreAwaited({ context, check, textOf, contentOf }: Judge): Partial<Hooks> {
  /** Later rollouts are undisturbed: they began while serving pods were settling. */
  let lastDisturbedRollout = Infinity;
  let latestRollout = 0;
  return {
    onSettleStart: () => {
      const areAllWell = context()
        .pods.values()
        .every(({ app, stopped }) => isServing(app) && !stopped && app.runs?.startsWith('good'));
      if (areAllWell) lastDisturbedRollout = latestRollout;
    },
    onSettled: () => {
      lastDisturbedRollout = Infinity;
    },
    onStatusWritten: (operator, { status: before = {} }, { status: after = {} }) => {
      latestRollout = after.rollout ?? 0;
      if (context().lag === null || before.candidateRevision === undefined) return;
      if (after.rollout !== before.rollout) return;
      const temper = temperOf(textOf(contentOf(before.candidateRevision)));
      const failure = findFailure(before) === undefined ? findFailure(after) : undefined;
      const hasSucceeded = after.outcome === 'Succeeded';
      const hasVerdict = hasSucceeded || failure !== undefined;
      const fact = () => `${after.phase}: ${after.message}`;

      if (
        temper === 'good' &&
        hasVerdict &&
        armed.count(SLOW_RELOAD, latestRollout > lastDisturbedRollout)
      )
        check(SLOW_RELOAD, !POD_FAILURES.includes(failure ?? ''), fact);

      if (temper !== 'deaf' || before.waves?.length !== 1) return;
      const hasPassed = hasSucceeded || after.waves?.length === 2;
      if (!hasPassed && !hasVerdict) return;
      const isSkipped =
        accepted(before, 'promote') !== undefined || rememberedIn(before).noWaves === 'GoingBack';
      if (armed.count(FIRST_WAVE, !isSkipped && seesPodsAsTheyAre(context(), operator)))
        check(FIRST_WAVE, !hasPassed, fact);
    },
  };
}

/** The reason for which the latest rollout was refused, or is waiting for a person. */
function findFailure(status: ReloadPolicyStatus): string | undefined {
  const refusal = status.quarantined?.find(({ rollout }) => rollout === status.rollout);
  return (rememberedIn(status).failed ?? refusal)?.reason;
}
