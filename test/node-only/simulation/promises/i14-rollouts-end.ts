import { millis } from '../../../../crds/duration.ts';
import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { policyIn } from '../api.ts';
import { waitsForPerson } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/** What is seen a moment later than it is due. */
const SLACK_MS = 60_000;

/** I14: unless it waits for a person, a window or a freeze, and says so, or there is nobody to ask, every rollout ends within `deadline` of its last step. */
export function rolloutsEnd({ context: contextOf, check }: Judge): Partial<Hooks> {
  /** By the world's own clock. */
  let progressedAt = 0;
  let isResting = false;
  const progress = () => {
    progressedAt = contextOf().time.now();
  };
  return {
    rests: () => {
      isResting = true;
      progress();
    },
    acked: progress,
    recorded: (_, { status: before = {} }, { status: after = {} }) => {
      if (JSON.stringify(stepIn(before)) !== JSON.stringify(stepIn(after))) progress();
      // The deadline counts from the end of a hold, such as a closed window.
      if (waitsForPerson(before) && !waitsForPerson(after)) progress();
    },
    waits: () => {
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
      const bakes = Math.max(...spec.waves.map(({ bake }) => millis(bake)));
      const sinceMs = time.now() - progressedAt;
      check(
        'a rollout without progress ends by its deadline (I14)',
        sinceMs <= millis(spec.deadline) + bakes + SLACK_MS,
        () => `nothing for ${sinceMs / 1000} s: ${status.message}`,
      );
    },
    atRest: () => {
      isResting = false;
      const { api, pods } = contextOf();
      const policy = policyIn(api);
      if (policy?.status === undefined) return;
      const { status, spec } = policy;
      const isOver =
        status.candidateRevision === undefined &&
        ((status.rollout ?? 0) === 0 || status.outcome !== undefined);
      // The deadline counts anew from each opening of a window.
      const isCutShort = (spec.windows ?? []).some(
        ({ duration }) => millis(duration) <= millis(spec.deadline),
      );
      const says = (code: string) => status.reasons?.some(({ reason }) => reason === code) ?? false;
      // Not by its word alone: nobody is there who could be told.
      const isAlone = says('Unmanaged') && ![...pods.values()].some(({ managed }) => managed);
      const isWaiting = waitsForPerson(status) || isCutShort || says('AwaitingFirstPod') || isAlone;
      check(
        'every rollout ends, unless it waits and says so (I14)',
        isOver || isWaiting,
        () => `${status.phase}: ${status.message}`,
      );
    },
  };
}

function stepIn({
  rollout,
  wave,
  candidateRevision,
  bakeStartTime,
  outcome,
  memory,
}: ReloadPolicyStatus) {
  return [rollout, wave, candidateRevision, bakeStartTime, outcome, memory?.progress?.['actions']];
}
