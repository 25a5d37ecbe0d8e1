/**
 * A sample has the counts of responses ("answers"), durations and error lines of one or more pods
 * over a period. Only the shapes hold text of a log. This file adds and subtracts samples.
 */

import { GOOD } from './statuses.ts';

export type Sample = {
  readonly tallies: readonly Tally[];
  readonly lines: Lines;
  /** The log lines that say failure, by their shape: see log-shapes.ts. */
  readonly shapes: Failures;
  /** The other log lines by their shape, except for requests and debug lines. */
  readonly otherShapes: ReadonlyMap<string, number>;
  readonly denials: Denials;
  /** The counters that say failure, by their name and the labels that say so. */
  readonly counters: Failures;
  /** All log entries, in any format, except for probes. */
  readonly logged: Activity;
  /** All events that the app's counters have counted, by any name. */
  readonly counted: Activity;
};

/** The part of `lines.errors` and of `shapes` that is about refused logins: see denials.ts. */
type Denials = {
  readonly errorLines: number;
  readonly shapes: ReadonlyMap<string, number>;
  /** The log lines that no longer count as failures. */
  readonly setAside?: number;
};

/** `seconds` is the sum over the pods. It is 0 if nothing was read, and for totals. */
export type Activity = { readonly count: number; readonly seconds: number };

/** Failures in a format that we do not know. */
export type Failures = {
  readonly counts: ReadonlyMap<string, number>;
  /** The log entries that say no failure. */
  readonly others: number;
  /** The sum over the pods. It is 0 if nothing was read, and for the totals of counters. */
  readonly seconds: number;
};

/**
 * The answers that one source has counted. A source is a counter, a histogram or the access log.
 */
export type Tally = {
  readonly source: string;
  /** A lower rank is a better source. */
  readonly rank: number;
  /** An edit may change which requests are logged, so their number is not trusted alone. */
  readonly isLog: boolean;
  /** The sum over the pods. It is 0 for the totals of a counter, whose time is unknown. */
  readonly seconds: number;
  /** The number of answers for each status, as statuses.ts groups them. */
  readonly answers: ReadonlyMap<string, number>;
  /**
   * For each bound in seconds, the answers that took at most that long. The last bound is Infinity.
   */
  readonly durations: ReadonlyMap<number, number>;
  /** This many good answers may have gone to probes and scrapes that were not recognized. */
  readonly probes?: number;
};

/** Errors that belong to no request. `calm` counts the log entries of other levels. */
export type Lines = {
  /** The user's own pattern or counter. Absent for log lines at error level. */
  readonly source?: string | undefined;
  readonly errors: number;
  readonly calm: number;
  readonly seconds: number;
};

export const NO_TALLY: Tally = {
  source: '',
  rank: 0,
  isLog: false,
  seconds: 0,
  answers: new Map(),
  durations: new Map(),
};
const NO_FAILURES: Failures = { counts: new Map(), others: 0, seconds: 0 };
export const NO_SAMPLE: Sample = {
  tallies: [],
  lines: { errors: 0, calm: 0, seconds: 0 },
  shapes: NO_FAILURES,
  otherShapes: new Map(),
  denials: { errorLines: 0, shapes: new Map() },
  counters: NO_FAILURES,
  logged: { count: 0, seconds: 0 },
  counted: { count: 0, seconds: 0 },
};

export function countAnswers({ answers }: Tally): number {
  return sumValues(answers);
}

export function sumValues(counts: ReadonlyMap<string, number>): number {
  let sum = 0;
  for (const count of counts.values()) sum += count;
  return sum;
}

export function countTimed({ durations }: Tally): number {
  return durations.get(Infinity) ?? 0;
}

export function findTally({ tallies }: Sample, source: string): Tally {
  return tallies.find((it) => it.source === source) ?? NO_TALLY;
}

export function addTo<Key>(counts: Map<Key, number>, key: Key, count: number): void {
  counts.set(key, (counts.get(key) ?? 0) + count);
}

export function sumSamples(samples: readonly Sample[]): Sample {
  const bySource = Map.groupBy(
    samples.flatMap(({ tallies }) => tallies),
    ({ source }) => source,
  );
  return {
    tallies: [...bySource.values()].map((same) => same.reduce((a, b) => combine(a, b, 1))),
    lines: samples.map(({ lines }) => lines).reduce(addLines, NO_SAMPLE.lines),
    shapes: samples.map(({ shapes }) => shapes).reduce(addFailures, NO_FAILURES),
    otherShapes: samples
      .map(({ otherShapes }) => otherShapes)
      .reduce(addMaps, NO_SAMPLE.otherShapes),
    denials: samples.map(({ denials }) => denials).reduce(addDenials, NO_SAMPLE.denials),
    counters: samples.map(({ counters }) => counters).reduce(addFailures, NO_FAILURES),
    logged: samples.map(({ logged }) => logged).reduce(addActivity, NO_SAMPLE.logged),
    counted: samples.map(({ counted }) => counted).reduce(addActivity, NO_SAMPLE.counted),
  };
}

/** The logs of one pod's containers cover the same time, so that time counts once. */
export function sumContainers(logs: readonly Sample[]): Sample {
  const sum = sumSamples(logs);
  const { tallies, lines, shapes, logged } = sum;
  const seconds = lines.seconds / Math.max(1, logs.filter((it) => it !== NO_SAMPLE).length);
  return {
    ...sum,
    tallies: tallies.map((tally) => ({ ...tally, seconds })),
    lines: { ...lines, seconds },
    shapes: shapes.seconds === 0 ? shapes : { ...shapes, seconds },
    logged: { ...logged, seconds },
  };
}

/** How much a pod's counters rose in `seconds`. A counter that fell was reset, and is left out. */
export function increase(before: Sample, after: Sample, seconds: number): Sample {
  const tallies = after.tallies
    .map((tally) => ({ ...combine(tally, findTally(before, tally.source), -1), seconds }))
    .filter((rise) => !hasFallen(rise));
  const errors = after.lines.errors - before.lines.errors;
  const hasErrorCounter = after.lines.source !== undefined && errors >= 0;
  return {
    ...NO_SAMPLE,
    tallies,
    lines: hasErrorCounter ? { ...after.lines, errors, seconds } : NO_SAMPLE.lines,
    counters: { ...NO_FAILURES, counts: findRises(before.counters, after.counters), seconds },
    counted: { count: Math.max(0, after.counted.count - before.counted.count), seconds },
  };
}

/** Many counters appear only with their first failure, so a missing one counts as zero. */
function findRises(before: Failures, after: Failures): Failures['counts'] {
  const rises = new Map<string, number>();
  for (const [name, total] of after.counts) {
    const rise = total - (before.counts.get(name) ?? 0);
    if (rise > 0) rises.set(name, rise);
  }
  return rises;
}

/**
 * Whether a counter was reset. A drop in good answers does not show that: for an app's own counters
 * they are requests minus errors, and one request can have several errors.
 */
function hasFallen(rise: Tally): boolean {
  const failures = [...rise.answers].flatMap(([status, count]) => (status === GOOD ? [] : count));
  return Math.min(countAnswers(rise), ...failures, ...rise.durations.values()) < 0;
}

/** Adds the counts of `b` to those of `a`, or subtracts them if `sign` is -1. */
export function combine(a: Tally, b: Tally, sign: 1 | -1): Tally {
  const answers = new Map(a.answers);
  const durations = new Map(a.durations);
  for (const [status, count] of b.answers) addTo(answers, status, sign * count);
  for (const [bound, count] of b.durations) addTo(durations, bound, sign * count);
  // One unknown time makes the sum unknown.
  const seconds = a.seconds === 0 || b.seconds === 0 ? 0 : a.seconds + b.seconds;
  const probes = (a.probes ?? 0) + (b.probes ?? 0);
  return { ...a, answers, durations, seconds, ...(probes > 0 && { probes }) };
}

function addLines(a: Lines, b: Lines): Lines {
  return {
    source: a.source ?? b.source,
    errors: a.errors + b.errors,
    calm: a.calm + b.calm,
    seconds: a.seconds + b.seconds,
  };
}

function addDenials(a: Denials, b: Denials): Denials {
  return { errorLines: a.errorLines + b.errorLines, shapes: addMaps(a.shapes, b.shapes) };
}

function addActivity(a: Activity, b: Activity): Activity {
  return { count: a.count + b.count, seconds: a.seconds + b.seconds };
}

function addFailures(a: Failures, b: Failures): Failures {
  if (a === NO_FAILURES) return b;
  const counts = addMaps(a.counts, b.counts);
  return { counts, others: a.others + b.others, seconds: a.seconds + b.seconds };
}

function addMaps(a: Failures['counts'], b: Failures['counts']): Failures['counts'] {
  if (a.size === 0) return b;
  const counts = new Map(a);
  for (const [name, count] of b) addTo(counts, name, count);
  return counts;
}
