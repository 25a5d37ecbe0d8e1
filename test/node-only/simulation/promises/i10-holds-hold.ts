import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { windowOf } from '../../../../lib/policy/planned-policy.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import type { Observed } from '../observed.ts';
import { accepted, frameOf, isRequested } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I10: a held rollout opens no wave and moves no further pod forward. The holds are a freeze, a
 * pause, a closed window, a missing source, and a failure that waits for a person. Assignments in
 * flight may still arrive, and a rollback is never held.
 */
export function holdsHold(judge: Judge): Partial<Hooks> {
  const { check } = judge;
  return {
    onAssignSend: (operator, pod, assign) => {
      const frame = frameOf(judge, operator, pod, assign);
      if (frame === null || frame.isLate || !frame.isForward || !(frame.isNew || frame.isRetry))
        return;
      const hold = findHold(
        operator.observed,
        frame.status,
        assign.revision === frame.status.candidateRevision,
      );
      check(
        'a hold stops further pods from moving forward (I10)',
        hold === null,
        () => `${pod.name} is assigned ${assign.revision}, and ${hold}`,
      );
    },
    onStatusWritten: ({ observed }, { status: before = {} }, { status: after = {} }) => {
      const isNewRollout = after.rollout !== before.rollout;
      const isOpening =
        (after.waves?.length ?? 0) > (isNewRollout ? 0 : (before.waves?.length ?? 0));
      if (!isOpening) return;
      const progress = {
        ...after.memory?.progress,
        failed: null,
        ...(isNewRollout && { actions: [] }),
      };
      const hold = findHold(observed, { ...after, memory: { progress } }, true);
      check(
        'a held rollout opens no wave (I10)',
        hold === null,
        () => `wave ${after.waves?.length} opens, and ${hold}`,
      );
    },
  };
}

/**
 * Describes the hold, or returns null. `isCandidate` is false for a pod catching up with stable.
 */
export function findHold(
  observed: Observed,
  status: ReloadPolicyStatus,
  isCandidate: boolean,
): string | null {
  const { policy, freeze, at, isGone } = observed;
  // Only a pause of the rollout itself holds the way back to what was stable (I18).
  if (isCandidate && rememberedIn(status).noWaves === 'GoingBack')
    return accepted(status, 'pause') ? 'somebody paused it' : null;
  if (policy === null || policy.spec.paused) return 'the policy is paused';
  if (freeze !== null) return freeze;
  if (isCandidate && accepted(status, 'pause') !== undefined) return 'somebody paused it';
  if (isCandidate && rememberedIn(status).failed !== null)
    return 'it failed, and waits for a person';
  if (isCandidate && isGone) return 'its source is gone';
  const windows = windowOf(policy.spec.windows, at);
  const { startedBy } = rememberedIn(status);
  const isAnotherTry = startedBy?.kind === 'SecondTry' || startedBy?.kind === 'Rescue';
  const needsNoWindow = isCandidate && (isRequested(status) || isAnotherTry);
  return !('mistake' in windows) && !windows.open && !needsNoWindow ? 'no window is open' : null;
}
