/**
 * The signal for log lines that say failure, in any format: see samples/log-shapes.ts.
 *
 * Shapes that both sides log at a similar rate are background noise, and are left out. The other
 * shapes of a side are added up. So noise hides no new failure, and an edit that only rewords the
 * usual failures leaves the two sums equal.
 */

import { type Failures, sumValues } from '../samples/sample.ts';
import { addsToStatuses, countExtraLines, GENERAL_SIGNAL } from './general-signal.ts';
import type { Count, Side, Signal } from './signal-kind.ts';

/** Noise has this many lines on both sides, at rates that differ by less than this factor. */
const NOISE = { minLines: 3, factor: 4 };

/** A failure may bring this many other lines. With more, a new log level may have revealed it. */
const CONTEXT_LINES = 3;

const allShapes: Signal = {
  ...GENERAL_SIGNAL,
  verb: 'logged',
  count: ({ shapes }) => countLines(shapes),
};

export const failureShapes: Signal = {
  ...allShapes,
  atStart: allShapes,
  appliesTo: (canary, stable) => {
    const { errors, seconds } = countWithoutNoise(canary, stable, canary);
    const areRevealed = errors > 0 && countExtraLines(canary, stable) > CONTEXT_LINES * errors;
    return !areRevealed && addsToStatuses(errors / seconds, canary, stable);
  },
  count: countWithoutNoise,
};

function countWithoutNoise({ shapes }: Side, stable: Side, canary: Side): Count {
  if (shapes.counts.size === 0) return countLines(shapes);
  const unusual = [...shapes.counts].filter(([it]) => !isNoise(it, canary.shapes, stable.shapes));
  return countLines({ ...shapes, counts: new Map(unusual) });
}

function isNoise(shape: string, ...sides: readonly Failures[]): boolean {
  const linesOf = ({ counts }: Failures) => counts.get(shape) ?? 0;
  if (sides.some((side) => linesOf(side) < NOISE.minLines)) return false;
  const rates = sides.map((side) => linesOf(side) / side.seconds);
  return Math.max(...rates) < NOISE.factor * Math.min(...rates);
}

function countLines({ counts, others, seconds }: Failures): Count {
  const errors = sumValues(counts);
  const [mostFrequent] = [...counts].toSorted(([, a], [, b]) => b - a);
  return {
    source: 'log lines that say failure',
    isLog: true,
    seconds,
    errors,
    requests: errors + others,
    ...(mostFrequent && { shape: mostFrequent[0] }),
  };
}
