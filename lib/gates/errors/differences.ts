/**
 * Finds the differences that are worth a report: a few more errors, a higher median latency, or a
 * new log line. Nothing here refuses an edit. excuses.ts looks for other causes. This file is pure.
 */

import { combine, countTimed, NO_TALLY, sumValues, type Tally } from './samples/sample.ts';
import { FURTHER_SHAPES } from './samples/sample-log.ts';
import { hasLead, MIN_ERRORS, MIN_REQUESTS, mayBeChance, type Test } from './sequential-test.ts';
import type { Side, Signal } from './signals/signal-kind.ts';
import { findMedianBucket } from './signals/slow-answers.ts';

type Durations = { readonly canary: Tally; readonly stable: Tally };

/** The counts of a bake that no signal keeps. */
export type Notes = {
  /** The durations since the warm-up. */
  readonly timed: Durations;
  /** The durations of each of the last intervals that had some. */
  readonly lastTimed: readonly Durations[];
  /** The canary had a higher median in some interval after the first. */
  readonly wasSlow: boolean;
  /** The canary's log entries, in any format. */
  readonly logLines: number;
  /** The shapes that only the canary has logged, in each of the last `intervals`. */
  readonly newShapes: ReadonlyMap<string, { readonly lines: number; readonly intervals: number }>;
};

export const NO_NOTES: Notes = {
  timed: { canary: NO_TALLY, stable: NO_TALLY },
  lastTimed: [],
  wasSlow: false,
  logLines: 0,
  newShapes: new Map(),
};

/** Errors are reported from this number, and above this ratio of the rates. */
export const VISIBLE = { errors: 10, factor: 3 };
/** Fewer errors need a higher ratio. */
const FEW_ERRORS_FACTOR = 10;
const MIN_SLOW_SHARE = 0.1;
/** A new pod with a cold cache is often a few milliseconds slower. */
const HIGHER_MEDIAN = { factor: 2, seconds: 0.1 };
/** A canary is still slow if it was so in most of the last three intervals. */
const STILL_SLOW = { intervals: 3, slow: 2 };
/** The lines of a start or a reload come in one burst. */
const FREQUENT_LINE = { lines: 10, intervals: 2 };

export function addNotes(before: Notes, canary: Side, stable: Side, isWarmUp: boolean): Notes {
  const now = { canary: canary.timed, stable: stable.timed };
  const hasBoth = countTimed(now.canary) > 0 && countTimed(now.stable) > 0;
  return {
    timed: isWarmUp || !hasBoth ? before.timed : addDurations(before, now),
    lastTimed: hasBoth ? [...before.lastTimed, now].slice(-STILL_SLOW.intervals) : before.lastTimed,
    wasSlow: before.wasSlow || (hasBoth && !isWarmUp && isSlower(now)),
    logLines: before.logLines + canary.shapes.others + sumValues(canary.shapes.counts),
    newShapes: followNewShapes(before, canary, stable),
  };
}

function addDurations({ timed }: Notes, { canary, stable }: Durations): Durations {
  // Buckets with other bounds cannot be added, and a hostile page could grow them without end.
  const boundsOf = ({ durations }: Tally) => [...durations.keys()].join();
  const add = (a: Tally, b: Tally) => (boundsOf(a) === boundsOf(b) ? combine(a, b, 1) : b);
  return { canary: add(timed.canary, canary), stable: add(timed.stable, stable) };
}

function followNewShapes({ newShapes }: Notes, canary: Side, stable: Side): Notes['newShapes'] {
  const usual = stable.otherShapes;
  const areBothRead = canary.shapes.seconds > 0 && stable.shapes.seconds > 0;
  if (!areBothRead || usual.has(FURTHER_SHAPES)) return newShapes;
  return new Map(
    [...canary.otherShapes]
      .filter(([shape]) => shape !== FURTHER_SHAPES && !usual.has(shape))
      .map(([shape, count]) => {
        const { lines = 0, intervals = 0 } = newShapes.get(shape) ?? {};
        return [shape, { lines: lines + count, intervals: intervals + 1 }];
      }),
  );
}

export function isVisiblyWorse({ signal, total }: Test): boolean {
  const { canary, stable } = total;
  if (signal.topic === 'work' || canary.errors < MIN_ERRORS) return false;
  if (signal.isFailure && mayBeChance(signal, total)) return false;
  const factor = canary.errors < VISIBLE.errors ? FEW_ERRORS_FACTOR : VISIBLE.factor;
  const isMultiple = (per: Signal['per']) =>
    canary.errors / canary[per] > (factor * stable.errors) / stable[per];
  // A canary that logs only its failures seems to fail every request.
  const isTrusted = !canary.isLog || isMultiple('seconds');
  const minLead = signal.isFailure ? 0 : MIN_SLOW_SHARE;
  return isMultiple(signal.per) && isTrusted && hasLead({ ...signal, minLead }, total);
}

export function hasLatency({ timed }: Notes): boolean {
  return Math.min(countTimed(timed.canary), countTimed(timed.stable)) >= MIN_REQUESTS;
}

/** A cold cache ends, so the median has to be higher in the whole bake, and at its end. */
export function hasHigherMedian(notes: Notes): boolean {
  const { timed, lastTimed } = notes;
  const isStillSlow =
    lastTimed.filter(isSlower).length >= Math.min(STILL_SLOW.slow, lastTimed.length);
  return hasLatency(notes) && isSlower(timed) && isStillSlow;
}

export function hasMedianFallen(notes: Notes): boolean {
  return notes.wasSlow && hasLatency(notes) && !notes.lastTimed.some(isSlower);
}

/** Compares the nearest bounds of the two buckets, so rounding never makes a difference larger. */
function isSlower({ canary, stable }: Durations): boolean {
  const limit = Math.max(HIGHER_MEDIAN.seconds, HIGHER_MEDIAN.factor * findMedianBucket(stable).to);
  return findMedianBucket(canary).from >= limit;
}

/** How often the canary has logged its most frequent new line. 0 if no new line is frequent. */
export function countNewLine({ newShapes }: Notes): number {
  const frequent = [...newShapes.values()].filter(
    ({ lines, intervals }) => lines >= FREQUENT_LINE.lines && intervals >= FREQUENT_LINE.intervals,
  );
  return Math.max(0, ...frequent.map(({ lines }) => lines));
}
