/** Replays first waves on a recording, with the gate's own counting and test. Two simpler rules judge the same waves, for comparison. */

import {
  addCounts,
  type Comparison,
  type Count,
  judgeComparisons,
  NO_COUNT,
} from '../../lib/gates/errors/comparison.ts';
import { addRound, increase, INTERVAL_SECONDS } from '../../lib/gates/errors/errors-gate.ts';
import { type Counted, countLog, countPage } from '../../lib/gates/errors/signals.ts';
import { HEALTHY, OUTAGE, type Recording, ROUNDS } from './record.ts';

/** What one pod showed in each interval of a bake. */
type Pod = (interval: number) => readonly Counted[];
type Wave = { readonly canary: Pod; readonly stable: readonly Pod[]; readonly fresh?: Pod };
export type Random = () => number;

/** `canary`: a pod of the recording. `coldFor`: new pods fail 30 % for up to so many intervals. `traffic`: the share of requests that is kept. */
export type Case = {
  readonly canary?: string;
  readonly coldFor?: number;
  readonly hasOutage?: boolean;
  readonly traffic?: number;
};

/** How each rule ends the rollout. `suspected`: the gate took the first canary back. `release`: it refused a rollout that has no second try. */
export type Result = Readonly<
  Record<'suspected' | 'refused' | 'release' | 'fixedLimit' | 'mannWhitney', boolean>
>;

/** A bake of 2 minutes, without its warm-up. */
const INTERVALS = 10;
/** After how many intervals a bake ends in these states. */
const LIMITS = { rising: 22, suspect: 31 };

export function countRecording(
  recording: Recording,
  readsPages: boolean,
): Readonly<Record<string, readonly (readonly Counted[])[]>> {
  const count = (rounds: Recording[string]) => {
    const totals = rounds.map(({ page }) => (page !== null && readsPages ? countPage(page) : null));
    return rounds.slice(1).map(({ log }, i) => {
      const [before, after] = [totals[i], totals[i + 1]];
      return [
        ...countLog(log.split('\n'), INTERVAL_SECONDS),
        ...(before && after ? increase(before, after) : []),
      ];
    });
  };
  return Object.fromEntries(
    Object.entries(recording).map(([name, rounds]) => [name, count(rounds)]),
  );
}

/** One rollout, at a random time of the recording. A suspect goes back, and a second canary is compared with it, too. */
export function replay(
  counts: ReturnType<typeof countRecording>,
  given: Case,
  random: Random,
): Result {
  const { coldFor = 0, hasOutage = false, traffic = 1 } = given;
  const calm = Array.from({ length: ROUNDS }, (_, i) => i).filter((i) => !OUTAGE.includes(i));
  const start = hasOutage
    ? (OUTAGE[0] ?? 0) - Math.floor(random() * INTERVALS)
    : Math.floor(random() * calm.length);
  const roundOf = (interval: number) =>
    hasOutage ? (start + interval) % ROUNDS : (calm[(start + interval) % calm.length] ?? 0);
  const pod =
    (name: string, from = 0): Pod =>
    (interval) =>
      (counts[name]?.[roundOf(from + interval)] ?? []).map((count) => thin(count, traffic, random));
  const cold = Math.ceil(random() * coldFor);
  /** The recording has one cold pod. Two new pods take its errors from different times. */
  const started = (name: string, from: number, age: number): Pod => {
    return (interval) =>
      (interval + age < cold ? pod('cold', from + 7 * age) : pod(name, from))(interval);
  };
  const [first = '', second = '', ...others] = HEALTHY.map((name) => [random(), name] as const)
    .toSorted(([a], [b]) => a - b)
    .map(([, name]) => name);
  const canary = given.canary ?? first;
  const wave = { canary: started(canary, 0, 0), stable: others.map((name) => pod(name)) };
  const suspected = isSuspect(wave);
  // A pod that is worse by nature stays so on stable. A bad edit goes to the second canary.
  const [again, wentBack] =
    canary === 'worse' || canary === first ? [second, canary] : [canary, first];
  const older = others.map((name) => pod(name, INTERVALS));
  const refused =
    suspected &&
    isSuspect({
      canary: started(again, INTERVALS, 0),
      stable: older,
      fresh: started(wentBack, INTERVALS, 1),
    });
  return { suspected, refused, release: isSuspect(wave, true), ...judgeSimply(wave) };
}

function isSuspect({ canary, stable, fresh }: Wave, isOnlyTry = false): boolean {
  const tests = new Map<string, Comparison>();
  for (let interval = 0; ; interval += 1) {
    const ofFresh = fresh?.(interval) ?? [];
    addRound(
      tests,
      canary(interval),
      [...stable.flatMap((pod) => pod(interval)), ...ofFresh],
      ofFresh,
    );
    const { state } = judgeComparisons([...tests.values()], { canary: [], stable: [] });
    if (state === 'certain' || (state === 'suspect' && !(isOnlyTry && interval < LIMITS.suspect)))
      return true;
    if (state !== 'suspect' && interval + 1 >= (state === 'rising' ? LIMITS.rising : INTERVALS))
      return false;
  }
}

/** Both rules are read once, at the end of the bake. They get the best signal for 5xx or error lines. */
function judgeSimply({ canary, stable }: Wave): Pick<Result, 'fixedLimit' | 'mannWhitney'> {
  const best = (counts: readonly Counted[]): Count => {
    const usable = counts.filter(
      ({ signal, requests }) => !signal.isRejections && (requests > 0 || signal.per === 'seconds'),
    );
    return usable.toSorted((a, b) => a.signal.rank - b.signal.rank)[0] ?? NO_COUNT;
  };
  const series = (pod: Pod) => Array.from({ length: INTERVALS }, (_, i) => best(pod(i)));
  const [ours, theirs] = [series(canary), stable.flatMap(series)];
  const rate = ({ errors, requests, seconds }: Count) => errors / (requests || seconds || 1);
  const wins = ours
    .flatMap((a) => theirs.map((b) => (1 + Math.sign(rate(a) - rate(b))) / 2))
    .reduce((sum, win) => sum + win);
  const [n, m] = [ours.length, theirs.length];
  const ties = [...Map.groupBy([...ours, ...theirs], rate).values()].reduce(
    (sum, { length }) => sum + length ** 3 - length,
    0,
  );
  const deviation = Math.sqrt(((n * m) / 12) * (n + m + 1 - ties / ((n + m) * (n + m - 1))));
  const total = ours.reduce(addCounts);
  // One-sided, at 1 %.
  return {
    fixedLimit: total.requests > 0 && rate(total) > 0.01,
    mannWhitney: wins - (n * m) / 2 > 2.33 * deviation,
  };
}

/** Keeps each request and each error with the chance `share`. */
function thin(count: Counted, share: number, random: Random): Counted {
  if (share === 1) return count;
  const keep = (n: number) => Array.from({ length: n }).filter(() => random() < share).length;
  const errors = keep(count.errors);
  return {
    ...count,
    errors,
    requests: count.requests === 0 ? 0 : errors + keep(count.requests - count.errors),
  };
}
