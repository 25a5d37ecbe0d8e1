/**
 * Keeps the baselines of the gate `errors` between the bakes of a rollout. A baseline is a sample
 * of a workload's pods, taken just before the change reaches the last of them. The gate compares
 * with it once no pod is left on stable. An early baseline, from before the first wave, serves
 * shared-fault.ts. Baselines are kept in memory, so a new leader has none.
 */

import type { ErrorsSpec } from '../../../crds/gates/errors.ts';
import { isSlowToCompile } from '../../../crds/re2.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Measure } from '../../model/situation.ts';
import type { GateContext } from '../gate.ts';
import type { KnownCauses } from './excuses.ts';
import type { Finding } from './judge-comparison.ts';
import { chooseGroups, type Group } from './pods/choose-pods.ts';
import { createPodReader, type ReaderContext, STALE_SECONDS } from './pods/pod-reader.ts';
import {
  countAnswers,
  countTimed,
  NO_SAMPLE,
  NO_TALLY,
  type Sample,
  sumSamples,
  type Tally,
} from './samples/sample.ts';
import { MIN_REQUESTS } from './sequential-test.ts';
import { MIN_REQUESTS_PER_SECOND } from './signals/signal-kind.ts';

export type Baselines = ReturnType<typeof createBaselines>;

type Baseline = {
  readonly at: number;
  readonly isEarly: boolean;
  /** The pods' requests and errors before the change. */
  readonly sample: Sample;
  /** How the youngest of these pods behaved at startup. */
  readonly start: Sample;
  readonly containers: readonly string[];
  /** Several pods were read, and all were busy. So the app has no idle standbys. */
  readonly isWorkShared: boolean;
  /** The last fault found against this baseline. The gate looks for it again after a rollback. */
  blamed?: Finding | undefined;
};

const MIN_SHARING_PODS = 3;

export function createBaselines(
  spec: ErrorsSpec,
  context: ReaderContext & Pick<GateContext, 'podOf'>,
  now: () => number = Date.now,
  reader = createPodReader(spec, context, now),
) {
  const byOwner = new Map<string, Baseline>();
  /** By workload: the last rollout in which a pod on the candidate had work. */
  const lastBusyRollout = new Map<string, number>();
  /** By workload: what explained the errors of the last first wave. */
  const lastCauses = new Map<string, { rollout: number; causes: KnownCauses }>();

  return {
    reader,
    get: (owner: string): Baseline | undefined => byOwner.get(owner),

    /** An early baseline may be days old in a later wave, so it is used only after a rollback. */
    canReplaceStable: (owner: string, { isAfterRollback }: Measure): boolean => {
      const baseline = byOwner.get(owner);
      return baseline !== undefined && (!baseline.isEarly || isAfterRollback === true);
    },

    /**
     * Reads the recent past of these pods, which are on stable. Rejects if the API server fails.
     */
    take: async (
      policy: ReloadPolicy,
      uids: readonly string[],
      signal: AbortSignal,
      isEarly = false,
    ): Promise<void> => {
      if (spec.pattern !== undefined && isSlowToCompile(spec.pattern)) return;
      const groups = chooseGroups(uids, context.podOf);
      const oneOfEach = groups.flatMap(({ pods }) => pods.at(-1)?.uid ?? []);
      await context.pages?.search(policy, oneOfEach, signal);
      await reader.select(
        policy,
        groups.flatMap(({ pods }) => pods),
      );
      await Promise.all(groups.map((group) => takeBaseline(group, isEarly, signal)));
    },

    /** Records that the candidate is able to do work, if one of these pods was busy. */
    noteWork: (owner: string, rollout: number, canaries: readonly Sample[]): void => {
      if (canaries.some(hasWork)) lastBusyRollout.set(owner, rollout);
    },

    noteCauses: (owner: string, rollout: number, causes: KnownCauses): void => {
      lastCauses.set(owner, { rollout, causes });
    },

    /** The first wave judges its own errors, so this is only for later waves. */
    knownCauses: (owner: string, { rollout, wave }: Measure): KnownCauses | undefined => {
      const last = lastCauses.get(owner);
      return wave > 0 && last?.rollout === rollout ? last.causes : undefined;
    },

    /**
     * Whether the change is the likely cause if these pods are idle. It is not if a pod on the
     * candidate has already been busy in this rollout, or if other pods may have taken the work. To
     * rule out the latter, the group must have all Ready pods, or the app must have no standbys.
     */
    mustWork: ({ owner, pods, isWhole }: Group, rollout: number): boolean => {
      const baseline = byOwner.get(owner);
      if (baseline === undefined || lastBusyRollout.get(owner) === rollout) return false;
      const isRecent = now() - baseline.at < STALE_SECONDS * 1000;
      return isRecent && pods.length > 1 && (isWhole || baseline.isWorkShared);
    },
  };

  async function takeBaseline(
    { owner, pods }: Group,
    isEarly: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const containers = reader.commonContainers(pods);
    const samples = await Promise.all(
      pods.map((pod) => reader.readRecentPast(pod, { containers, signal })),
    );
    const start = isEarly ? NO_SAMPLE : await reader.readStart(pods, { containers, signal });
    const isWorkShared = pods.length >= MIN_SHARING_PODS && samples.every(hasWork);
    byOwner.set(owner, {
      at: now(),
      isEarly,
      sample: clearSparseTallies(sumSamples(samples)),
      start,
      containers,
      isWorkShared,
    });
  }
}

function hasWork({ tallies }: Sample): boolean {
  return tallies.some(
    (tally) => tally.seconds > 0 && countAnswers(tally) >= MIN_REQUESTS_PER_SECOND * tally.seconds,
  );
}

/**
 * Clears the counts of each counter or log that saw too few requests. The same baseline is counted
 * again in every interval, so a few requests would soon add up to what looks like solid evidence.
 */
function clearSparseTallies(sample: Sample): Sample {
  const isSparse = (tally: Tally) =>
    Math.max(countAnswers(tally), countTimed(tally)) < MIN_REQUESTS;
  const { answers, durations } = NO_TALLY;
  return {
    ...sample,
    tallies: sample.tallies.map((it) => (isSparse(it) ? { ...it, answers, durations } : it)),
  };
}
