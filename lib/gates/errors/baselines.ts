/**
 * What the gate `errors` remembers between the bakes of a rollout. A "baseline" is what a workload's
 * pods showed just before the change reached the last of them. It is lost with the leader.
 */

import type { ErrorsSpec } from '../../../crds/gates/errors.ts';
import { isSlowToCompile } from '../../../crds/re2.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { GateContext } from '../gate.ts';
import type { Finding } from './judge-comparison.ts';
import { chooseGroups, type Group } from './pods/choose-pods.ts';
import { createPodReader, type ReaderContext, STALE_SECONDS } from './pods/pod-reader.ts';
import {
  countAnswers,
  type Sample,
  sumSamples,
  countTimed,
  NO_TALLY,
  type Tally,
} from './samples/sample.ts';
import { MIN_REQUESTS_PER_SECOND } from './signals/signal-kind.ts';
import { MIN_REQUESTS } from './sequential-test.ts';

export type Baselines = ReturnType<typeof createBaselines>;

type Baseline = {
  readonly at: number;
  readonly sample: Sample;
  readonly start: Sample;
  readonly containers: readonly string[];
  /** Several pods were read, and each had work. So the workload has no single leader. */
  readonly isWorkShared: boolean;
  /** The last fault that was found. A rollback has to cure it. */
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
  const workedIn = new Map<string, number>();

  return {
    reader,
    get: (owner: string): Baseline | undefined => byOwner.get(owner),

    /** Reads the recent past of these pods, which are on stable. Rejects if the API server fails. */
    take: async (
      policy: ReloadPolicy,
      uids: readonly string[],
      signal: AbortSignal,
    ): Promise<void> => {
      if (spec.pattern !== undefined && isSlowToCompile(spec.pattern)) return;
      const groups = chooseGroups(uids, context.podOf);
      await reader.select(
        policy,
        groups.flatMap(({ pods }) => pods),
      );
      await Promise.all(groups.map((group) => takeOfGroup(group, signal)));
    },

    noteWork: (owner: string, rollout: number, canaries: readonly Sample[]): void => {
      if (canaries.some(hasWork)) workedIn.set(owner, rollout);
    },

    /** Whether the change is the likely cause if these pods are idle. */
    mustWork: ({ owner, pods, isWhole }: Group, rollout: number): boolean => {
      const baseline = byOwner.get(owner);
      if (baseline === undefined || workedIn.get(owner) === rollout) return false;
      const isRecent = now() - baseline.at < STALE_SECONDS * 1000;
      return isRecent && pods.length > 1 && (isWhole || baseline.isWorkShared);
    },
  };

  async function takeOfGroup({ owner, pods }: Group, signal: AbortSignal): Promise<void> {
    const containers = reader.commonContainers(pods);
    const samples = await Promise.all(
      pods.map((pod) => reader.readRecentPast(pod, { containers, signal })),
    );
    const start = await reader.readStart(pods, { containers, signal });
    const isWorkShared = pods.length >= MIN_SHARING_PODS && samples.every(hasWork);
    byOwner.set(owner, {
      at: now(),
      sample: withoutThinTallies(sumSamples(samples)),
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

/** A baseline stands in for stable in every interval, so a few requests would soon look like many. */
function withoutThinTallies({ tallies, lines }: Sample): Sample {
  const isThin = (tally: Tally) => Math.max(countAnswers(tally), countTimed(tally)) < MIN_REQUESTS;
  const { answers, durations } = NO_TALLY;
  return { tallies: tallies.map((it) => (isThin(it) ? { ...it, answers, durations } : it)), lines };
}
