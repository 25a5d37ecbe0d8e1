import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addInterval, type Comparison, judgeComparisons, type Signal } from './comparison.ts';

const COUNTER: Signal = { name: 'http_requests_total', rank: 0, per: 'requests' };
const REJECTIONS: Signal = { ...COUNTER, isRejections: true };
const ACCESS: Signal = { name: 'the access log', rank: 1, per: 'logged requests' };
const LINES: Signal = { name: 'error lines', rank: 2, per: 'seconds' };
const SIDES = { canary: ['web-7'], stable: ['web-1', 'web-2', 'web-3', 'web-4'] };

/** Errors and requests of one canary, and of four pods on stable, in 10 s. */
type Interval = readonly [a: number, n: number, b: number, m: number];
const times = (count: number, interval: Interval) => Array.from({ length: count }, () => interval);

function compare(signal: Signal, intervals: readonly Interval[]): Comparison {
  let comparison: Comparison | undefined;
  for (const [a, n, b, m] of intervals)
    comparison = addInterval(
      comparison,
      signal,
      { errors: a, requests: n, seconds: 10 },
      { errors: b, requests: m, seconds: 40 },
    );
  return comparison ?? assert.fail('no interval');
}

for (const [why, signal, intervals, state] of [
  ['four intervals with many more errors', COUNTER, times(4, [50, 160, 1, 640]), 'suspect'],
  ['eight such intervals', COUNTER, times(8, [50, 160, 1, 640]), 'certain'],
  [
    'a long warm-up that has ended',
    COUNTER,
    [...times(7, [50, 160, 1, 640]), ...times(3, [0, 160, 0, 640])],
    'alike',
  ],
  ['three such intervals may be a burst', COUNTER, times(3, [160, 160, 0, 640]), 'rising'],
  [
    'a burst that has ended',
    COUNTER,
    [...times(3, [160, 160, 0, 640]), ...times(3, [0, 160, 0, 640])],
    'alike',
  ],
  ['one stray error does not lengthen a bake', COUNTER, [[1, 20, 0, 80]], 'alike'],
  ['no errors at all', COUNTER, times(12, [0, 160, 0, 640]), 'alike'],
  ['twice the errors are tolerated', COUNTER, times(50, [20, 100, 40, 400]), 'alike'],
  ['five times the errors are not', COUNTER, times(5, [50, 100, 40, 400]), 'suspect'],
  ['more errors from more traffic', COUNTER, times(12, [100, 1000, 10, 100]), 'alike'],
  ['less than one percentage point more', COUNTER, times(12, [50, 10_000, 0, 40_000]), 'alike'],
  ['an outage of all pods', COUNTER, times(12, [100, 100, 400, 400]), 'alike'],
  [
    'errors of the canary after such an outage',
    COUNTER,
    [...times(3, [100, 100, 400, 400]), ...times(7, [50, 100, 0, 400])],
    'suspect',
  ],
  ['stable gets no requests', COUNTER, times(12, [100, 100, 0, 0]), 'not judged'],
  ['a canary that logs only its failures', ACCESS, times(12, [5, 5, 20, 4000]), 'alike'],
  ['a canary that logs more failures', ACCESS, times(5, [50, 50, 20, 4000]), 'suspect'],
  ['a few more answers 404', REJECTIONS, times(12, [5, 100, 0, 400]), 'alike'],
  ['a route that is gone', REJECTIONS, times(4, [20, 100, 4, 400]), 'suspect'],
  ['error lines that only the canary writes', LINES, times(4, [5, 0, 0, 0]), 'suspect'],
  ['error lines that all pods write', LINES, times(12, [5, 0, 20, 0]), 'alike'],
] as const)
  test(`${state}: ${why}`, () =>
    assert.equal(judgeComparisons([compare(signal, intervals)], SIDES).state, state));

test('a few requests, which may be probes, do not hide error lines', () => {
  const stateWith = (requests: number) =>
    judgeComparisons(
      [
        compare(ACCESS, times(6, [0, requests, 0, 4 * requests])),
        compare(LINES, times(6, [5, 0, 0, 0])),
      ],
      SIDES,
    ).state;
  assert.deepEqual([stateWith(2), stateWith(20)], ['suspect', 'alike']);
});

test('the verdict has the numbers that a person can check, and the rates of each interval', () => {
  assert.deepEqual(
    judgeComparisons(
      [compare(COUNTER, [...times(3, [53, 160, 0, 645]), [53, 160, 1, 645]])],
      SIDES,
    ),
    {
      kind: 'compared',
      state: 'suspect',
      message:
        'web-7 failed 212 of 640 requests (33 %); 4 pods on stable failed 1 of 2,580, by http_requests_total',
      rates: { unit: '%', canary: [33, 33, 33, 33], stable: [0, 0, 0, 0.16] },
    },
  );
  assert.equal(
    judgeComparisons([compare(COUNTER, [[3, 3, 0, 12]])], SIDES).message,
    'not judged: 3 requests seen',
  );
});

test('new error lines stop nothing while the requests succeed, and decide where there are no requests', () => {
  const lines = compare(LINES, times(6, [9, 0, 0, 0]));
  assert.equal(
    judgeComparisons([lines, compare(COUNTER, times(6, [0, 50, 0, 200]))], SIDES).state,
    'alike',
  );
  assert.equal(
    judgeComparisons([lines, compare(COUNTER, times(6, [0, 0, 0, 0]))], SIDES).message,
    'web-7 had 54 errors (54 per pod and minute); 4 pods on stable had 0 (0), by error lines',
  );
});

const logged = (errors: number, calmLines: number) => ({
  errors,
  calmLines,
  requests: 0,
  seconds: 10,
});
const answered = (errors: number, requests: number) => ({ errors, requests, seconds: 10 });

for (const [signal, canary, stable, isCure, why] of [
  [COUNTER, answered(0, 20), answered(70, 80), true, 'most requests fail only on stable'],
  [COUNTER, answered(0, 20), answered(20, 80), false, 'most requests succeed on stable'],
  [LINES, logged(0, 8), logged(30, 0), true, 'stable logs errors where the canary logs work'],
  [LINES, logged(0, 0), logged(30, 0), false, 'the canary is idle'],
  [LINES, logged(0, 8), logged(30, 300), false, 'stable is only noisy'],
  [LINES, logged(30, 900), logged(30, 0), false, 'the canary only logs more'],
] as const)
  test(`the canary is ${isCure ? 'the' : 'no'} cure if ${why}`, () => {
    const verdict = judgeComparisons([addInterval(undefined, signal, canary, stable)], SIDES);
    assert.equal(verdict.failsOnlyOnStable === true, isCure);
  });
