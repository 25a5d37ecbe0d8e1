/**
 * The signal for log lines that say failure, in any format: see samples/log-shapes.ts.
 *
 * Shapes that both sides log at a similar rate are background noise, and are left out. The other
 * shapes of a side are added up. So noise hides no new failure, and an edit that only rewords the
 * usual failures leaves the two sums equal.
 *
 * Healthy pods may have such a word in most lines, as Postfix has in `client=unknown[10.0.0.7]`.
 * A failure that replaces one of these lines also leaves the sums equal. So a second signal
 * counts the shapes without regard to the usual words.
 */

import { hasDoubtfulWord } from '../samples/failure-words.ts';
import { listWordsOfShape } from '../samples/log-shapes.ts';
import { addTo, type Failures, sumValues } from '../samples/sample.ts';
import { addsToStatuses, countExtraLines, GENERAL_SIGNAL } from './general-signal.ts';
import { type Count, countIn, type Side, type Signal } from './signal-kind.ts';

/** Noise has this many lines on both sides, at rates that differ by less than this factor. */
const NOISE = { minLines: 3, factor: 4 };

/** A failure may bring this many other lines. With more, a new log level may have revealed it. */
const CONTEXT_LINES = 3;

/** A word such as `failed` is usual from this share of the entries. `unknown` needs no share. */
const USUAL_SHARE = 0.9;
/** Another format may add these to the usual failures. The signal for error lines has them. */
const LEVEL_WORDS = new Set(['err', 'error']);

const allShapes: Signal = {
  ...GENERAL_SIGNAL,
  verb: 'logged',
  count: ({ shapes }) => countLines(shapes),
};

const shapesWithoutNoise: Signal = {
  ...allShapes,
  atStart: allShapes,
  appliesTo: isComparable,
  count: countWithoutNoise,
};

export function failureShapes(canary: Side, stable: Side): readonly Signal[] {
  const usual = findUsualWords(canary.shapes, stable.shapes);
  if (usual.size === 0) return [shapesWithoutNoise];
  const strip = (side: Side) => ({ ...side, shapes: withoutWords(side.shapes, usual) });
  const withoutUsualWords: Signal = {
    ...allShapes,
    key: 'without usual words',
    atStart: { ...allShapes, count: (side) => countLines(strip(side).shapes) },
    appliesTo: (a, b) => isComparable(strip(a), strip(b)),
    count: (side, b, a) => countWithoutNoise(strip(side), strip(b), strip(a)),
  };
  return [shapesWithoutNoise, withoutUsualWords];
}

/** Stable pods log these words often enough to hide a fault, and the canary has kept them. */
function findUsualWords(canary: Failures, stable: Failures): ReadonlySet<string> {
  const minLines = GENERAL_SIGNAL.minLead * stable.seconds;
  const failures = sumValues(stable.counts);
  if (failures < minLines) return new Set();
  const onCanary = countWords(canary);
  const usual = [...countWords(stable)].filter(([word, lines]) => {
    const isEverywhere = lines >= USUAL_SHARE * (failures + stable.others);
    return lines >= minLines && onCanary.has(word) && (isEverywhere || hasDoubtfulWord(word));
  });
  return new Set(usual.map(([word]) => word));
}

function countWords({ counts }: Failures): ReadonlyMap<string, number> {
  const words = new Map<string, number>();
  for (const [shape, lines] of counts)
    for (const word of listWordsOfShape(shape)) addTo(words, word, lines);
  return words;
}

/** Only a shape that has another word remains a failure. */
function withoutWords({ counts, others, seconds }: Failures, usual: ReadonlySet<string>): Failures {
  const isUnusual = (word: string) => !usual.has(word) && !LEVEL_WORDS.has(word);
  const kept = new Map([...counts].filter(([shape]) => listWordsOfShape(shape).some(isUnusual)));
  return { counts: kept, others: others + sumValues(counts) - sumValues(kept), seconds };
}

function isComparable(canary: Side, stable: Side): boolean {
  const { errors, seconds } = countWithoutNoise(canary, stable, canary);
  const areRevealed = errors > 0 && countExtraLines(canary, stable) > CONTEXT_LINES * errors;
  return !areRevealed && addsToStatuses(errors / seconds, canary, stable);
}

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
  const tally = { source: 'log lines that say failure', isLog: true, seconds };
  const count = countIn(tally, errors, errors + others);
  return mostFrequent ? { ...count, shape: mostFrequent[0] } : count;
}
