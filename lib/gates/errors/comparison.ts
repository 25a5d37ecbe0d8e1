/**
 * Decides whether pods on the candidate (the canary) fail more often than pods on stable. This file is pure.
 * The test is sequential, so its result may be read after every interval. It follows Lindon and Malek, "Anytime-Valid Inference For
 * Multinomial Count Data" (arXiv 2011.03567). docs/concepts/errors.md has the measured error rates.
 */

import type { Comparison as Verdict } from '../../model/situation.ts';

/** What some pods did in some time. `seconds` is the sum over the pods. `requests` is 0 for a signal that counts no requests. */
export type Count = {
  readonly errors: number;
  readonly requests: number;
  readonly seconds: number;
  /** For error lines: the log entries of other levels. They show that the pod is doing work. */
  readonly calmLines?: number;
};

/** One way to count errors, such as a counter or the lines of an access log. */
export type Signal = {
  /** For messages: `http_requests_total`, `access log`. */
  readonly name: string;
  /** Of the signals that have data, the one with the lowest rank decides. */
  readonly rank: number;
  /** `logged requests`: an edit may change which requests are logged, so their number is not trusted alone. */
  readonly per: 'requests' | 'logged requests' | 'seconds';
  /** The errors are answers 401 and 404. Clients cause these too, so the canary needs a larger lead. */
  readonly isRejections?: boolean;
};

/** The state of the test for one signal. */
export type Comparison = {
  readonly signal: Signal;
  readonly canary: Count;
  readonly stable: Count;
  /** The part of `stable` that is of a pod as new as the canary. Only a second try has such a pod. */
  readonly fresh: Count;
  /** For each of `FACTORS`: how much better that factor explains the errors than `TOLERATED_FACTOR`. */
  readonly ratios: readonly number[];
  /** The last intervals, oldest first. */
  readonly intervals: readonly {
    readonly evidence: number;
    readonly canary: number;
    readonly stable: number;
  }[];
};

export const NO_COUNT: Count = { errors: 0, requests: 0, seconds: 0 };

/** Healthy pods differ. A canary with twice the error rate of stable is still healthy. */
const TOLERATED_FACTOR = 2;
/** The hypotheses: the canary fails this many times as often as stable. The evidence is the mean of their likelihood ratios. */
const FACTORS = [4, 16, 256];
/** Errors come in bursts, so one interval proves little. A suspicion needs four intervals: 6 × 6 × 6 × 6 > 1,000. */
const MAX_RATIO_OF_INTERVAL = 6;
/** Without this floor, one outage of all pods would hide every later error of the canary. */
const MIN_RATIO = 0.01;
/** At this evidence the canary is `suspect`. */
const SUSPECT_EVIDENCE = 1000;
/** As much evidence as two suspicions. That needs eight intervals, so a warm-up of 80 s does not reach it. */
const CERTAIN_EVIDENCE = SUSPECT_EVIDENCE ** 2;
/** One stray error stays below this. */
const RISING_EVIDENCE = 4;
/** Evidence that has not grown for this many intervals is not rising. */
const RISING_INTERVALS = 3;
/** The errors come from a warm-up, unless the canary's lead over stable is this many times that of a new pod on stable. */
const FRESH_FACTOR = 10;
const MIN_ERRORS = 5;
const MIN_REQUESTS = 10;
/** For each pod. Fewer requests may be only probes, on a path that we do not know. */
const MIN_REQUESTS_PER_SECOND = 0.5;
/** The least difference between the two error rates, as a share of the requests. */
const MIN_LEAD = { errors: 0.01, rejections: 0.1 };
const MAX_INTERVALS = 12;
/** The least evidence for a cure: errors on stable, good results on the canary, and the ratio of the rates. */
const CURE = { stableErrors: 10, canarySuccesses: 3, factor: 10 };

export function addCounts(a: Count, b: Count): Count {
  return {
    errors: a.errors + b.errors,
    requests: a.requests + b.requests,
    seconds: a.seconds + b.seconds,
    calmLines: (a.calmLines ?? 0) + (b.calmLines ?? 0),
  };
}

/** Adds one interval to the test. An interval in which one side has no requests, or was not read, changes nothing. */
export function addInterval(
  before: Comparison | undefined,
  signal: Signal,
  canary: Count,
  stable: Count,
  fresh = NO_COUNT,
): Comparison {
  const test = before ?? {
    signal,
    canary: NO_COUNT,
    stable: NO_COUNT,
    fresh: NO_COUNT,
    ratios: FACTORS.map(() => 1),
    intervals: [],
  };
  const unit = signal.per === 'seconds' ? 'seconds' : 'requests';
  if (!(canary[unit] > 0 && stable[unit] > 0)) return test;
  // A canary that logs only its failures seems to fail every request. Its errors per second show that nothing has changed.
  const weight = Math.max(
    canary[unit] / stable[unit],
    signal.per === 'logged requests' ? canary.seconds / stable.seconds : 0,
  );
  /** The logarithm of the chance that the errors fall on the two sides as they did, if the canary's rate is `factor` times as high. */
  const logChance = (factor: number) =>
    canary.errors * Math.log(factor * weight) -
    (canary.errors + stable.errors) * Math.log1p(factor * weight);
  const ratios = FACTORS.map((factor, i) => {
    const ratio = Math.min(
      Math.exp(logChance(factor) - logChance(TOLERATED_FACTOR)),
      MAX_RATIO_OF_INTERVAL,
    );
    return Math.max((test.ratios[i] ?? 1) * ratio, MIN_RATIO);
  });
  const evidence = ratios.reduce((sum, ratio) => sum + ratio) / ratios.length;
  const interval = { evidence, canary: rateOf(signal, canary), stable: rateOf(signal, stable) };
  const intervals = [...test.intervals, interval].slice(-MAX_INTERVALS);
  const totals = {
    canary: addCounts(test.canary, canary),
    stable: addCounts(test.stable, stable),
    fresh: addCounts(test.fresh, fresh),
  };
  return { signal, ...totals, ratios, intervals };
}

/** The names of the pods that were compared. */
export type Sides = { readonly canary: readonly string[]; readonly stable: readonly string[] };

/** Judges one workload. The best signal for errors and the best signal for rejections each have a say. With little traffic, error lines have one, too. */
export function judgeComparisons(all: readonly Comparison[], sides: Sides): Verdict {
  const usable = all.filter(hasEnoughData).toSorted((a, b) => a.signal.rank - b.signal.rank);
  const failures = usable.find(({ signal }) => !signal.isRejections);
  const isQuiet =
    failures !== undefined &&
    failures.canary.requests < MIN_REQUESTS_PER_SECOND * failures.canary.seconds;
  const lines = isQuiet ? usable.find(({ signal }) => signal.per === 'seconds') : undefined;
  const best = [failures, usable.find(({ signal }) => signal.isRejections), lines];
  const requests = Math.max(0, ...all.map(({ canary }) => canary.requests));
  return worstVerdict(
    best.flatMap((test) => (test === undefined ? [] : [judge(test, sides)])),
    `${requests} ${requests === 1 ? 'request' : 'requests'} seen`,
  );
}

/** The first of the verdicts that say most against the canary. Without verdicts: not judged, for the reason `whyNone`. */
export function worstVerdict(verdicts: readonly Verdict[], whyNone: string): Verdict {
  const order: readonly Verdict['state'][] = [
    'certain',
    'suspect',
    'rising',
    'alike',
    'not judged',
  ];
  return (
    verdicts.toSorted((a, b) => order.indexOf(a.state) - order.indexOf(b.state))[0] ??
    notJudged(whyNone)
  );
}

export function notJudged(why: string): Verdict {
  return { kind: 'compared', state: 'not judged', message: `not judged: ${why}` };
}

function hasEnoughData({ signal, canary, stable }: Comparison): boolean {
  return signal.per === 'seconds'
    ? canary.seconds > 0
    : Math.min(canary.requests, stable.requests) >= MIN_REQUESTS;
}

/** The canary is `alike` unless the evidence against it is growing or certain, and its error rate leads by a margin that no warm-up explains. */
function judge(test: Comparison, sides: Sides): Verdict {
  const { signal, canary, stable, fresh, intervals } = test;
  const evidence = intervals.at(-1)?.evidence ?? 1;
  const lead = canary.errors / canary.requests - stable.errors / stable.requests;
  const excess = (count: Count) => rateOf(signal, count) - rateOf(signal, stable);
  const isWarmUp = fresh.errors > 0 && FRESH_FACTOR * excess(fresh) > excess(canary);
  const hasLead =
    !isWarmUp &&
    (signal.per === 'seconds' || lead >= MIN_LEAD[signal.isRejections ? 'rejections' : 'errors']);
  const isGrowing = evidence > (intervals.at(-1 - RISING_INTERVALS)?.evidence ?? 1);
  const state =
    hasLead && (isGrowing || evidence >= CERTAIN_EVIDENCE)
      ? stateOf(evidence, canary.errors)
      : 'alike';
  const unit = signal.per === 'seconds' ? 'per pod and minute' : '%';
  const rates = {
    unit,
    canary: intervals.map((it) => it.canary),
    stable: intervals.map((it) => it.stable),
  } as const;
  return {
    kind: 'compared',
    state,
    message: describe(test, sides),
    rates,
    ...(failsOnlyOnStable(test) && { failsOnlyOnStable: true }),
  };
}

/** Most work fails on stable, and succeeds on the canary. A canary that is merely idle does not count. */
function failsOnlyOnStable({ signal, canary, stable }: Comparison): boolean {
  const successes = ({ requests, errors, calmLines = 0 }: Count) =>
    signal.per === 'seconds' ? calmLines : requests - errors;
  const isStableFailing = stable.errors >= Math.max(CURE.stableErrors, successes(stable));
  const isCanaryWorking = successes(canary) >= CURE.canarySuccesses;
  return (
    isStableFailing &&
    isCanaryWorking &&
    CURE.factor * rateOf(signal, canary) <= rateOf(signal, stable)
  );
}

function stateOf(evidence: number, errors: number): Verdict['state'] {
  if (evidence >= SUSPECT_EVIDENCE && errors >= MIN_ERRORS)
    return evidence >= CERTAIN_EVIDENCE ? 'certain' : 'suspect';
  return evidence >= RISING_EVIDENCE ? 'rising' : 'alike';
}

/** `web-7 failed 212 of 640 requests (33 %); 4 pods on stable failed 1 of 2,580 (access log)`. */
function describe({ signal, canary, stable }: Comparison, sides: Sides): string {
  const who =
    sides.canary.length === 1 ? sides.canary[0] : `${sides.canary.length} pods with the edit`;
  const others = `${sides.stable.length} ${sides.stable.length === 1 ? 'pod' : 'pods'} on stable`;
  const [errors, requests, stableErrors, stableRequests] = [
    canary.errors,
    canary.requests,
    stable.errors,
    stable.requests,
  ].map((it) => it.toFixed(0).replace(/\B(?=(\d{3})+$)/g, ','));
  const [rate, stableRate] = [rateOf(signal, canary), rateOf(signal, stable)];
  if (signal.per === 'seconds')
    return `${who} had ${errors} errors (${rate} per pod and minute); ${others} had ${stableErrors} (${stableRate}), by ${signal.name}`;
  const verb = signal.isRejections ? 'answered 401 or 404 to' : 'failed';
  return `${who} ${verb} ${errors} of ${requests} requests (${rate} %); ${others} ${verb} ${stableErrors} of ${stableRequests}, by ${signal.name}`;
}

/** Percent of the requests, or errors per pod and minute. Two digits. */
function rateOf({ per }: Signal, { errors, requests, seconds }: Count): number {
  return Number(
    (per === 'seconds' ? (60 * errors) / seconds : (100 * errors) / requests).toPrecision(2),
  );
}
