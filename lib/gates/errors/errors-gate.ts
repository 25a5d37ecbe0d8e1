/**
 * The gate `errors` catches a bad edit that leaves the pods Ready. It compares pods on the
 * candidate (the canary) with pods on stable. If none is left on stable, it uses a baseline: a
 * sample from before the change. Every 10 s:
 * 1. pods/ reads the metrics and logs of at most 10 pods, and samples/ reduces them to counts.
 * 2. comparison.ts adds up these counts for each kind of fault in signals/, such as 5xx responses.
 * 3. judge-comparison.ts turns the totals into a verdict.
 * In the first wave, shared-fault.ts also compares both sides with their past.
 */

import type { ErrorsSpec } from '../../../crds/gates/errors.ts';
import { isSlowToCompile } from '../../../crds/re2.ts';
import { rankByFinding } from '../../model/findings.ts';
import type { ComparisonVerdict, Measure, SignalSource } from '../../model/situation.ts';
import { type Gate, type GateRunner, notJudged, type PodOf } from '../gate.ts';
import { type Baselines, createBaselines } from './baselines.ts';
import {
  AFTER_WARM_UP,
  addRound,
  type Comparison,
  NEW_COMPARISON,
  type Round,
} from './comparison.ts';
import { findFault, findWorst, judgeComparison, judgeReturn } from './judge-comparison.ts';
import { type ChosenPod, chooseWorkloads, type Group, type Workload } from './pods/choose-pods.ts';
import { INTERVAL_SECONDS, type Scope } from './pods/pod-reader.ts';
import { NO_SAMPLE, type Sample, sumSamples } from './samples/sample.ts';
import { describeSharedFault, findSharedFault, withAdvice } from './shared-fault.ts';
import { sourcesInSample } from './sources-in-sample.ts';

/** The first interval begins this late. Two intervals then end before a bake of 30 s does. */
const FIRST_ROUND_MS = 5_000;

export type ErrorsEntry = ErrorsSpec & { readonly name: string };

export const errors: GateRunner<ErrorsEntry> = {
  plan: ({ name, mode }) => ({ kind: 'errors', name, dryRun: mode === 'Observe' }),
  measure: (entry, context) => errorsGate(entry, context.podOf, createBaselines(entry, context)),
};

/** The gate of one bake. `baselines` may outlive it. */
export function errorsGate(spec: ErrorsEntry, podOf: PodOf, baselines: Baselines): Gate {
  const { reader } = baselines;
  const comparer = createComparer(baselines);

  return {
    name: spec.name,
    spec,
    firstMs: FIRST_ROUND_MS,
    everyMs: INTERVAL_SECONDS * 1000,
    measure: async ({ policy, measure }, signal) => {
      if (spec.pattern !== undefined && isSlowToCompile(spec.pattern))
        return notJudged('gates.errors.pattern takes too long to read: shorten it');
      const workloads = chooseWorkloads(measure, podOf, (owner) =>
        baselines.canReplaceStable(owner, measure),
      );
      await reader.select(policy, podsIn(workloads));
      const verdicts = await comparer.compareRound(workloads, measure, signal);

      const { hasSeenEnough: _, ...worst } = combineVerdicts(verdicts);
      const lacksLogs = worst.state === 'not judged' && reader.isLogForbidden();
      // A round without pods, as while one is briefly unready, does not outweigh earlier rounds.
      const cannotRead = comparer.hasReadNothing() && (lacksLogs || verdicts.length === 0);
      const haveAllPassed = verdicts.length > 0 && verdicts.every((it) => it.hasSeenEnough);
      const hasSeenEnough = cannotRead || haveAllPassed;
      // The status has one list for all workloads, so it names only what each of them shows.
      const signals = comparer.commonSignals();
      return {
        ...(lacksLogs && !worst.finding ? LOGS_FORBIDDEN : worst),
        ...(hasSeenEnough && { hasSeenEnough }),
        ...(signals && { signals }),
      };
    },
  };
}

/** Compares each workload's canary with its stable pods or its baseline, and adds up the rounds. */
function createComparer(baselines: Baselines) {
  const { reader } = baselines;
  /** By workload. A comparison with a baseline has a prefix, as in `before WORKLOAD`. */
  const comparisons = new Map<string, Comparison>();
  /**
   * By workload: how a pod on stable behaved at startup. It is read once, when most of the canary's
   * work fails, to see whether the app always fails while it starts.
   */
  const startsByOwner = new Map<string, Sample>();
  const sourcesByOwner = new Map<string, readonly SignalSource[]>();
  let podsOfLastRound: readonly ChosenPod[] = [];

  return {
    compareRound: async (workloads: readonly Workload[], measure: Measure, signal: AbortSignal) => {
      const verdicts = await Promise.all(
        workloads.map((it) =>
          it.stable.length > 0
            ? compareWithStable(it, measure, signal)
            : compareWithBaseline(it.canary, measure, signal),
        ),
      );
      podsOfLastRound = podsIn(workloads);
      return verdicts;
    },
    hasReadNothing: () => comparisons.values().every(({ seen }) => seen.intervals === 0),
    commonSignals: () => {
      const [first, ...others] = sourcesByOwner.values();
      return first?.filter((source) => others.every((it) => it.includes(source)));
    },
  };

  async function compareWithStable(
    { canary, stable }: Workload,
    measure: Measure,
    signal: AbortSignal,
  ): Promise<ComparisonVerdict> {
    const { owner, pods } = canary;
    const scope = { containers: reader.commonContainers([...pods, ...stable]), signal };
    const [canarySamples, stableSamples] = await Promise.all([
      read(pods, scope),
      read(stable, scope),
    ]);
    // Fresh pods are on stable and have just started or reloaded, so they show a normal warm-up.
    const freshSamples = stableSamples.filter((_, i) =>
      measure.fresh?.includes(stable[i]?.uid ?? ''),
    );
    noteCanary(owner, measure.rollout, canarySamples);
    const comparison = extendComparison(owner, canarySamples, {
      stable: sumSamples(stableSamples),
      fresh: sumSamples(freshSamples),
    });

    const isFailingGrossly = comparison.streaks.some((streak) => streak.signal.isFailure);
    if (isFailingGrossly && !startsByOwner.has(owner))
      startsByOwner.set(owner, await reader.readStart(stable, scope));
    const verdict = judgeComparison(comparison, {
      canary: namesOf(pods),
      stable: namesOf(stable),
      start: startsByOwner.get(owner),
      isLastTry: measure.isLastTry,
    });
    if (measure.wave > 0) return verdict;

    const shared = compareBothWithBaseline({ canary, stable }, canarySamples, stableSamples);
    if (shared === undefined) return verdict;
    // A rollout that cannot roll back must continue, or the cluster stays split. So must an urgent
    // edit. In a last try, no later check could show that the restart alone caused the fault.
    const isReportOnly = measure.isReportOnly || measure.alsoOn !== undefined || measure.isLastTry;
    if (!isReportOnly) return findWorst([withAdvice(shared), verdict]) ?? verdict;
    return hasFault(verdict)
      ? verdict
      : { ...verdict, finding: 'MoreErrors', message: `tolerated: ${shared.message}` };
  }

  /** Returns the fault that both sides have, and remembers it for the check after the rollback. */
  function compareBothWithBaseline(
    { canary: { owner }, stable }: Workload,
    canarySamples: readonly Sample[],
    stableSamples: readonly Sample[],
  ): ComparisonVerdict | undefined {
    const baseline = baselines.get(owner);
    const isRuledOut = comparisons.get(`stable-before ${owner}`)?.streaks.length === 0;
    if (baseline === undefined || isRuledOut) return undefined;
    const before = { stable: baseline.sample };
    const sides = {
      canary: extendComparison(`canary-before ${owner}`, canarySamples, before),
      stable: extendComparison(`stable-before ${owner}`, stableSamples, before),
    };
    baseline.blamed = findSharedFault(sides);
    return baseline.blamed && describeSharedFault(sides, baseline.blamed, namesOf(stable));
  }

  /**
   * Compares the pods with their workload's baseline, and remembers any fault in `baseline.blamed`.
   * After a rollback, it only checks whether that fault is still there.
   */
  async function compareWithBaseline(
    group: Group,
    measure: Measure,
    signal: AbortSignal,
  ): Promise<ComparisonVerdict> {
    const { owner, pods } = group;
    const { rollout, isLastTry, isReportOnly, isAfterRollback } = measure;
    const baseline = baselines.get(owner);
    if (baseline === undefined) return NOTHING_TO_COMPARE;
    const containers = reader
      .commonContainers(pods)
      .filter((it) => baseline.containers.includes(it));
    const samples = await read(pods, { containers, signal });
    const key = `before ${owner}`;
    // After a rollback, the first interval counts too. If the rolled-back pods show the fault while
    // they warm up, the edit was not its cause.
    if (isAfterRollback && !comparisons.has(key)) comparisons.set(key, AFTER_WARM_UP);
    const comparison = extendComparison(key, samples, { stable: baseline.sample });
    const names = { canary: namesOf(pods), stable: 'before' } as const;
    if (isAfterRollback)
      return baseline.blamed ? judgeReturn(comparison, baseline.blamed, names) : NOTHING_TO_COMPARE;

    noteCanary(owner, rollout, samples);
    // Pods may be idle because the traffic has ended, which only a rollback can show. So idleness
    // is a fault only if the edit would be rolled back and could then be tried again.
    const mustWork = !isLastTry && !isReportOnly && baselines.mustWork(group, rollout);
    const circumstances = { ...names, start: baseline.start, isLastTry, mustWork };
    baseline.blamed = findFault(comparison, circumstances);
    return judgeComparison(comparison, circumstances);
  }

  function noteCanary(owner: string, rollout: number, samples: readonly Sample[]): void {
    baselines.noteWork(owner, rollout, samples);
    const known = sourcesByOwner.get(owner) ?? [];
    sourcesByOwner.set(owner, [...new Set([...known, ...samples.flatMap(sourcesInSample)])]);
  }

  /** A newly chosen pod gives NO_SAMPLE: its first read only records where its counters start. */
  function read(pods: readonly ChosenPod[], scope: Scope): Promise<readonly Sample[]> {
    const isNew = ({ uid }: ChosenPod) => !podsOfLastRound.some((it) => it.uid === uid);
    return Promise.all(
      pods.map((pod) =>
        isNew(pod) ? reader.beginInterval(pod, scope) : reader.readInterval(pod, scope),
      ),
    );
  }

  function extendComparison(
    key: string,
    canaries: readonly Sample[],
    others: Omit<Round, 'canary'>,
  ): Comparison {
    const before = comparisons.get(key) ?? NEW_COMPARISON;
    const hasJustBegun = canaries.every((sample) => sample === NO_SAMPLE);
    if (hasJustBegun) return before;
    const after = addRound(before, { canary: sumSamples(canaries), ...others });
    comparisons.set(key, after);
    return after;
  }
}

const LOGS_FORBIDDEN = notJudged('the operator may not read logs: set the Helm value podLogs');
const NOTHING_TO_COMPARE = notJudged('no Ready pod is on stable, and there is no baseline');

/** The worst verdict of all workloads. Without a fault, it reports the most serious finding. */
function combineVerdicts(verdicts: readonly ComparisonVerdict[]): ComparisonVerdict {
  const worst = findWorst(verdicts) ?? NOTHING_TO_COMPARE;
  const [reported] = rankByFinding(verdicts);
  if (hasFault(worst) || reported?.finding === undefined) return worst;
  return { ...worst, finding: reported.finding, message: reported.message };
}

function hasFault({ state }: ComparisonVerdict): boolean {
  return state !== 'alike' && state !== 'not judged';
}

function podsIn(workloads: readonly Workload[]): readonly ChosenPod[] {
  return workloads.flatMap(({ canary, stable }) => [...canary.pods, ...stable]);
}

function namesOf(pods: readonly ChosenPod[]): readonly string[] {
  return pods.map(({ name }) => name);
}
