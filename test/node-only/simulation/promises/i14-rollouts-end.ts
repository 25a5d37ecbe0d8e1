import { millis } from '../../../../crds/duration.ts';
import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { policyIn } from '../api.ts';
import { longestLagMs } from '../kubelet.ts';
import { waitsForPerson } from './facts.ts';
import { armed, ROLLOUT_ENDS } from './floors.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/** The operator may notice a missed deadline this much later. */
const SLACK_MS = 60_000;

/**
 * I14: every rollout ends within `deadline` of its last step. A rollout is exempt if it has no
 * managed pod, or if its status says that it is waiting for a person, a window or a freeze.
 */
export function rolloutsEnd({ context: contextOf, check }: Judge): Partial<Hooks> {
  /** In simulated time, which a step of the operators' clock does not change. */
  let progressedAt = 0;
  let isResting = false;
  const noteProgress = () => {
    progressedAt = contextOf().time.now();
  };
  return {
    onSettleStart: () => {
      isResting = true;
      noteProgress();
    },
    onAck: noteProgress,
    onStatusWritten: (_, { status: before = {} }, { status: after = {} }) => {
      if (JSON.stringify(progressFields(before)) !== JSON.stringify(progressFields(after)))
        noteProgress();
      // The deadline counts from the end of a hold, such as a closed window.
      if (waitsForPerson(before) && !waitsForPerson(after)) noteProgress();
    },
    onIdle: () => {
      const { api, time, pods } = contextOf();
      const policy = policyIn(api);
      if (
        !isResting ||
        policy?.status?.candidateRevision === undefined ||
        waitsForPerson(policy.status)
      )
        return;
      if (![...pods.values()].some(({ managed, app }) => managed && app.startedAt !== null)) return;
      const { spec, status } = policy;
      const longestBakeMs = Math.max(
        longestLagMs(contextOf()),
        ...spec.waves.map(({ bake }) => millis(bake)),
      );
      const sinceMs = time.now() - progressedAt;
      check(
        'a rollout without progress ends by its deadline (I14)',
        sinceMs <= millis(spec.deadline) + longestBakeMs + SLACK_MS,
        () => `nothing for ${sinceMs / 1000} s: ${status.message}`,
      );
    },
    onSettled: () => {
      isResting = false;
      const { api, pods } = contextOf();
      const policy = policyIn(api);
      if (policy?.status === undefined) return;
      const { status, spec } = policy;
      const isOver =
        status.candidateRevision === undefined &&
        ((status.rollout ?? 0) === 0 || status.outcome !== undefined);
      // The deadline counts anew from each opening of a window.
      const hasShortWindow = (spec.windows ?? []).some(
        ({ duration }) => millis(duration) <= millis(spec.deadline),
      );
      const hasReason = (code: string) =>
        status.reasons?.some(({ reason }) => reason === code) ?? false;
      // The reason alone is not trusted: there must really be no managed pod.
      const hasNoManagedPod =
        hasReason('Unmanaged') && ![...pods.values()].some(({ managed }) => managed);
      const isWaiting =
        waitsForPerson(status) ||
        hasShortWindow ||
        hasReason('AwaitingFirstPod') ||
        hasNoManagedPod;
      check(
        ROLLOUT_ENDS,
        !armed.count(ROLLOUT_ENDS, !isWaiting) || isOver,
        () => `${status.phase}: ${status.message}`,
      );
    },
  };
}

/** A change in any of these fields counts as a step of the rollout. */
function progressFields({
  rollout,
  wave,
  candidateRevision,
  bakeStartTime,
  outcome,
  memory,
}: ReloadPolicyStatus) {
  return [rollout, wave, candidateRevision, bakeStartTime, outcome, memory?.progress?.['actions']];
}
