/**
 * Compares each workload's canary with its pods on stable, or else with its baseline, and adds up
 * the rounds of one bake.
 */

import type { ComparisonVerdict, Measure, SignalSource } from '../../model/situation.ts';
import { notJudged } from '../gate.ts';
import type { Baselines } from './baselines.ts';
import { AFTER_WARM_UP, addRound, type Comparison, NEW_COMPARISON } from './comparison.ts';
import { findKnownCauses } from './excuses.ts';
import { findFault, findWorst, judgeComparison, judgeReturn } from './judge-comparison.ts';
import { type ChosenPod, podsIn, type Workload } from './pods/choose-pods.ts';
import type { Scope } from './pods/pod-reader.ts';
import { judgeRecovery } from './recovery.ts';
import {
  countDenialsAsErrors,
  hasDenials,
  setBlockLinesAside,
  setDenialsAside,
} from './samples/denials.ts';
import { countAnswers, NO_SAMPLE, type Sample, sumSamples, sumValues } from './samples/sample.ts';
import { type AgainstBefore, describeSharedFault, findSharedFault } from './shared-fault.ts';
import { MIN_REQUESTS_PER_SECOND } from './signals/signal-kind.ts';

/** What a bake has shown of one workload so far. */
type History = {
  withStable: Comparison;
  /** Counts as errors the denials that `withStable` sets aside. */
  withDenials: Comparison;
  withBaseline: Comparison;
  /** In the first wave: each side against the baseline. See shared-fault.ts. */
  bothWithBaseline: AgainstBefore;
  /**
   * How a pod on stable behaved at startup. It is read once, when most of the canary's work fails,
   * to see whether the app always fails while it starts.
   */
  start?: Sample;
  /** The signals that were read from the canary. Absent until the canary is read. */
  sources?: readonly SignalSource[];
  /** The canary has denied a login in the last round. */
  isDenying?: boolean;
};

const NO_HISTORY: Readonly<History> = {
  withStable: NEW_COMPARISON,
  withDenials: NEW_COMPARISON,
  withBaseline: NEW_COMPARISON,
  bothWithBaseline: { canary: NEW_COMPARISON, stable: NEW_COMPARISON },
};

type RoundContext = {
  readonly baselines: Baselines;
  readonly measure: Measure;
  readonly signal: AbortSignal;
  readonly lastPods: readonly ChosenPod[];
};

export const NOTHING_TO_COMPARE = notJudged(
  'it needs a Ready canary, and a Ready pod on stable or a baseline',
);

export function createComparer(baselines: Baselines) {
  const byOwner = new Map<string, History>();
  let lastPods: readonly ChosenPod[] = [];

  return {
    compareRound: async (workloads: readonly Workload[], measure: Measure, signal: AbortSignal) => {
      const round = { baselines, measure, signal, lastPods };
      const verdicts = await Promise.all(
        workloads.map(async (workload) => {
          const history = byOwner.get(workload.canary.owner) ?? { ...NO_HISTORY };
          byOwner.set(workload.canary.owner, history);
          const compare = workload.stable.length > 0 ? compareWithStable : compareWithBaseline;
          const verdict = await compare(workload, history, round);
          return withRevocationAdvice(verdict, history, measure);
        }),
      );
      lastPods = podsIn(workloads);
      return verdicts;
    },
    hasReadNothing: () => byOwner.values().every(isUnread),
    commonSignals: () => {
      const [first, ...others] = byOwner.values().flatMap((it) => (it.sources ? [it.sources] : []));
      return first?.filter((source) => others.every((it) => it.includes(source)));
    },
  };
}

function isUnread({ withStable, withBaseline, bothWithBaseline: both }: History): boolean {
  const comparisons = [withStable, withBaseline, both.canary, both.stable];
  return comparisons.every(({ seen, silentIntervals }) => seen.intervals + silentIntervals === 0);
}

async function compareWithStable(
  workload: Workload,
  history: History,
  round: RoundContext,
): Promise<ComparisonVerdict> {
  const { baselines, measure, signal } = round;
  const { reader } = baselines;
  const { canary, stable } = workload;
  const scope = { containers: reader.commonContainers([...canary.pods, ...stable]), signal };
  const [canaries, onStable] = await Promise.all([
    readPods(canary.pods, scope, round),
    readPods(stable, scope, round),
  ]);
  // Fresh pods are on stable and have just started or reloaded, so they show a normal warm-up.
  const fresh = onStable.filter((_, i) => measure.fresh?.includes(stable[i]?.uid ?? ''));
  baselines.noteWork(canary.owner, measure.rollout, canaries);
  noteSources(history, canaries);
  const extend = createExtender(measure);
  history.withStable = extend(
    history.withStable,
    canaries,
    sumSamples(onStable),
    sumSamples(fresh),
  );

  if (measure.isAfterRollback) return judgeRecovery(history.withStable);

  if (measure.wave === 0)
    baselines.noteCauses(canary.owner, measure.rollout, findKnownCauses(history.withStable));
  const isFailingGrossly = history.withStable.streaks.some((streak) => streak.signal.isFailure);
  if (isFailingGrossly) history.start ??= await reader.readStart(stable, scope);
  const circumstances = {
    canary: namesOf(canary.pods),
    stable: namesOf(stable),
    start: history.start,
    isLastTry: measure.isLastTry,
    ...describeBackground(canary.owner, round),
  };
  const verdict = judgeComparison(history.withStable, circumstances);

  // Denials refuse no such change. But on stable alone, they show that the old password is dead.
  if (measure.secretChange === 'Delivered') {
    const extendWithDenials = createExtender(measure, countDenialsAsErrors);
    history.withDenials = extendWithDenials(history.withDenials, canaries, sumSamples(onStable));
    const cure = judgeComparison(history.withDenials, circumstances);
    const isSound = !hasFault(verdict) || verdict.finding === 'HigherLatency';
    if (cure.failsOnlyOnStable && isSound) return cure;
  }

  const baseline = baselines.get(canary.owner);
  const before = history.bothWithBaseline;
  const isSharedFaultRuledOut = before.stable.intervals > 0 && before.stable.streaks.length === 0;
  if (measure.wave > 0 || baseline === undefined || isSharedFaultRuledOut) return verdict;
  history.bothWithBaseline = {
    canary: extend(before.canary, canaries, baseline.sample),
    stable: extend(before.stable, onStable, baseline.sample),
  };
  // The fault is remembered for the check after the rollback.
  baseline.blamed = findSharedFault(history.bothWithBaseline);
  if (baseline.blamed === undefined) return verdict;
  const shared = describeSharedFault(history.bothWithBaseline, baseline.blamed, namesOf(stable));
  return addSharedFault(verdict, shared, measure);
}

function addSharedFault(
  verdict: ComparisonVerdict,
  shared: ComparisonVerdict,
  measure: Measure,
): ComparisonVerdict {
  // A rollout that cannot roll back must continue, or the cluster stays split. So must an urgent
  // edit. In a last try, no later check could show that the restart alone caused the fault.
  const isReportOnly = measure.isReportOnly || measure.alsoOn !== undefined || measure.isLastTry;
  if (!isReportOnly) return findWorst([shared, verdict]) ?? verdict;
  return hasFault(verdict)
    ? verdict
    : { ...verdict, finding: 'MoreErrors', message: `tolerated: ${shared.message}` };
}

/**
 * Compares the canary with its workload's baseline, and remembers any fault in `baseline.blamed`.
 * After a rollback, it only checks whether that fault is still there.
 */
async function compareWithBaseline(
  { canary }: Workload,
  history: History,
  round: RoundContext,
): Promise<ComparisonVerdict> {
  const { baselines, measure, signal } = round;
  const { rollout, isLastTry, isReportOnly, isAfterRollback } = measure;
  const baseline = baselines.get(canary.owner);
  if (baseline === undefined) return NOTHING_TO_COMPARE;
  const containers = baselines.reader
    .commonContainers(canary.pods)
    .filter((it) => baseline.containers.includes(it));
  const samples = await readPods(canary.pods, { containers, signal }, round);
  // After a rollback, the first interval counts too. If the rolled-back pods show the fault while
  // they warm up, the edit was not its cause.
  const skipsWarmUp = isAfterRollback && history.withBaseline === NEW_COMPARISON;
  const before = skipsWarmUp ? AFTER_WARM_UP : history.withBaseline;
  const comparison = createExtender(measure)(before, samples, baseline.sample);
  history.withBaseline = comparison;
  const names = { canary: namesOf(canary.pods), stable: 'before' } as const;
  if (isAfterRollback)
    return baseline.blamed ? judgeReturn(comparison, baseline.blamed, names) : NOTHING_TO_COMPARE;

  baselines.noteWork(canary.owner, rollout, samples);
  noteSources(history, samples);
  // Pods may be idle because the traffic has ended, which only a rollback can show. So idleness is
  // a fault only if the edit would be rolled back and could then be tried again.
  // After a revocation, the work of the revoked client is missing on purpose.
  const mayBeIdle = isLastTry || isReportOnly || measure.secretChange === 'Delivered';
  const mustWork = !mayBeIdle && baselines.mustWork(canary, rollout);
  const circumstances = {
    ...names,
    ...describeBackground(canary.owner, round),
    start: baseline.start,
    isLastTry,
    mustWork,
  };
  baseline.blamed = findFault(comparison, circumstances);
  return judgeComparison(comparison, circumstances);
}

function describeBackground(owner: string, { baselines, measure }: RoundContext) {
  return {
    mayRevoke: measure.secretChange === 'Delivered',
    ...baselines.knownCauses(owner, measure),
  };
}

/** A newly chosen pod gives NO_SAMPLE: its first read only records where its counters start. */
function readPods(pods: readonly ChosenPod[], scope: Scope, { baselines, lastPods }: RoundContext) {
  const { beginInterval, readInterval } = baselines.reader;
  const isNew = ({ uid }: ChosenPod) => !lastPods.some((it) => it.uid === uid);
  return Promise.all(
    pods.map((pod) => (isNew(pod) ? beginInterval(pod, scope) : readInterval(pod, scope))),
  );
}

/** Returns a function that adds one round to a comparison. */
function createExtender({ secretChange }: Measure, treatDenials = setDenialsAside) {
  const judged = secretChange === 'Delivered' ? treatDenials : setBlockLinesAside;
  return (before: Comparison, pods: readonly Sample[], stable: Sample, fresh = NO_SAMPLE) => {
    if (pods.every((sample) => sample === NO_SAMPLE)) return before;
    const canary = judged(sumSamples(pods));
    return addRound(before, { canary, stable: judged(stable), fresh: judged(fresh) });
  };
}

/** The advice comes first, because a long message is cut. */
function withRevocationAdvice(
  verdict: ComparisonVerdict,
  { isDenying }: History,
  { secretChange }: Measure,
): ComparisonVerdict {
  const mayRefuse = verdict.state === 'suspect' || verdict.state === 'certain';
  if (secretChange !== 'Other' || !isDenying || !mayRefuse) return verdict;
  const advice =
    'to complete a revocation, annotate the Secret with fleetreload.dev/urgent and retry';
  return { ...verdict, message: `logins were denied (${advice}): ${verdict.message}` };
}

/** Records what was really read from the canary, so that the status promises no more. */
function noteSources(history: History, samples: readonly Sample[]): void {
  history.isDenying = samples.some(hasDenials);
  history.sources = [...new Set([...(history.sources ?? []), ...samples.flatMap(sourcesInSample)])];
}

/** A few requests do not count, because they may all be probes. */
function sourcesInSample({ tallies, lines, shapes, counters }: Sample): readonly SignalSource[] {
  const busy = tallies.filter((it) => countAnswers(it) >= MIN_REQUESTS_PER_SECOND * it.seconds);
  const isRead: Record<SignalSource, boolean> = {
    OwnSignal: lines.source !== undefined,
    RequestMetrics: busy.some(({ isLog }) => !isLog),
    AccessLog: busy.some(({ isLog }) => isLog),
    FailureCounters: counters.counts.size > 0,
    LogLines: shapes.others + sumValues(shapes.counts) > 0,
  };
  return (Object.keys(isRead) as SignalSource[]).filter((source) => isRead[source]);
}

export function hasFault({ state }: ComparisonVerdict): boolean {
  return state !== 'alike' && state !== 'not judged';
}

function namesOf(pods: readonly ChosenPod[]): readonly string[] {
  return pods.map(({ name }) => name);
}
