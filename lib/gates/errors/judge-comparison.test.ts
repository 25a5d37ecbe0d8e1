/**
 * Tests the verdict of the errors gate. As the evidence against the canary grows, the state goes
 * from `alike` through `rising` and `suspect` to `certain`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AFTER_WARM_UP, addRound, NEW_COMPARISON } from './comparison.ts';
import { findKnownCauses } from './excuses.ts';
import { type Circumstances, judgeComparison } from './judge-comparison.ts';
import { increase, NO_SAMPLE, type Sample, sumSamples } from './samples/sample.ts';
import { sampleLog } from './samples/sample-log.ts';
import { sampleCounts, samplePage } from './samples/sample-page.ts';

const SIDES = { canary: ['web-7'], stable: ['web-1', 'web-2', 'web-3', 'web-4'] };

/** Errors and requests of one canary, and of four pods on stable, in 10 s. */
type Interval = readonly [
  canaryErrors: number,
  canaryRequests: number,
  stableErrors: number,
  stableRequests: number,
];
const times = <Item = Interval>(count: number, item: NoInfer<Item>) =>
  Array.from({ length: count }, () => item);

/** Turns counts into the sample that one kind of log or metric would give. */
type Source = (errors: number, requests: number, seconds: number) => Sample;
const logOf =
  (bad: string, good = 'GET /a 200 3 ms'): Source =>
  (errors, requests, seconds) =>
    sampleLog([...times<string>(errors, bad), ...times<string>(requests - errors, good)], seconds);

const COUNTER: Source = (...counts) => sampleCounts('http_requests_total', ...counts);
const ACCESS_LOG = logOf('GET /a 502 3 ms');
const REJECTIONS = logOf('GET /a 404 3 ms');
const SLOW = logOf('GET /a 200 9000 ms');
const ERROR_LINES = logOf('ERROR no backend', 'INFO done');
/** The app logs error lines, although its counter shows that every request succeeds. */
const LINES_AND_ANSWERS: Source = (errors, requests, seconds) =>
  sumSamples([ERROR_LINES(errors, 0, seconds), COUNTER(0, requests, seconds)]);

/** By default every interval counts. With NEW_COMPARISON, the first one is a warm-up. */
function judge(
  source: Source,
  intervals: readonly Interval[],
  given: Partial<Circumstances> = {},
  from = AFTER_WARM_UP,
) {
  return judgeComparison(compare(source, intervals, from), { ...SIDES, ...given });
}

function compare(source: Source, intervals: readonly Interval[], from = NEW_COMPARISON) {
  const rounds = intervals.map(([canaryErrors, canaryRequests, stableErrors, stableRequests]) => ({
    canary: source(canaryErrors, canaryRequests, 10),
    stable: source(stableErrors, stableRequests, 40),
  }));
  return rounds.reduce(addRound, from);
}

for (const [why, source, intervals, state] of [
  ['four intervals with many more errors', COUNTER, times(4, [50, 160, 1, 640]), 'suspect'],
  ['eight intervals with many more errors', COUNTER, times(8, [50, 160, 1, 640]), 'certain'],
  [
    'a long warm-up that has ended',
    COUNTER,
    [...times(7, [50, 160, 1, 640]), ...times(3, [0, 160, 0, 640])],
    'alike',
  ],
  [
    'three intervals with many errors may be a burst',
    COUNTER,
    times(3, [160, 160, 0, 640]),
    'rising',
  ],
  [
    'a burst that has ended',
    COUNTER,
    [...times(3, [160, 160, 0, 640]), ...times(3, [0, 160, 0, 640])],
    'alike',
  ],
  ['one stray error does not lengthen a bake', COUNTER, [[1, 20, 0, 80]], 'alike'],
  ['no errors at all', COUNTER, times(12, [0, 160, 0, 640]), 'alike'],
  ['twice the errors are tolerated', COUNTER, times(50, [20, 100, 40, 400]), 'alike'],
  ['five times the errors are not tolerated', COUNTER, times(5, [50, 100, 40, 400]), 'suspect'],
  ['more errors from more traffic', COUNTER, times(12, [100, 1000, 10, 100]), 'alike'],
  ['less than one percentage point more', COUNTER, times(12, [50, 10_000, 0, 40_000]), 'alike'],
  ['an outage of all pods', COUNTER, times(12, [100, 100, 400, 400]), 'alike'],
  [
    'canary errors after an outage of all pods',
    COUNTER,
    [...times(3, [100, 100, 400, 400]), ...times(7, [50, 100, 0, 400])],
    'suspect',
  ],
  ['stable gets no requests', COUNTER, times(12, [100, 100, 0, 0]), 'not judged'],
  ['a canary that logs only its failures', ACCESS_LOG, times(12, [5, 5, 20, 4000]), 'alike'],
  ['a canary that logs more failures', ACCESS_LOG, times(5, [50, 50, 20, 4000]), 'suspect'],
  ['a few more 404 responses', REJECTIONS, times(12, [5, 100, 0, 400]), 'alike'],
  ['a route that is gone', REJECTIONS, times(4, [20, 100, 4, 400]), 'suspect'],
  ['error lines that only the canary writes', ERROR_LINES, times(4, [5, 0, 0, 0]), 'suspect'],
  ['error lines that all pods write', ERROR_LINES, times(12, [5, 0, 20, 0]), 'alike'],
  ['every answer is 400', logOf('GET /a 400'), times(4, [40, 40, 0, 160]), 'suspect'],
  ['every answer is 429', logOf('GET /a 429'), times(4, [40, 40, 0, 160]), 'suspect'],
  ['a scanner that stays on the canary', REJECTIONS, times(12, [100, 140, 3, 160]), 'alike'],
  ['clients that retry a lost route at once', REJECTIONS, times(4, [400, 400, 3, 160]), 'suspect'],
  ['every answer takes 9 s', SLOW, times(4, [40, 40, 0, 160]), 'suspect'],
  ['9 s are usual on stable', SLOW, times(12, [40, 40, 20, 160]), 'rising'],
  [
    'answers that are slower, but still quick',
    logOf('GET /a 200 400 ms'),
    times(12, [40, 40, 0, 160]),
    'rising',
  ],
  [
    'a cache that is filling',
    SLOW,
    [...times(5, [40, 40, 0, 160]), ...times(3, [15, 40, 0, 160])],
    'rising',
  ],
  [
    'an error line beside each good answer',
    LINES_AND_ANSWERS,
    times(4, [40, 40, 0, 160]),
    'suspect',
  ],
  [
    'a few new error lines while the requests succeed',
    LINES_AND_ANSWERS,
    times(6, [9, 50, 0, 200]),
    'alike',
  ],
  [
    'error lines beside requests that may be probes',
    LINES_AND_ANSWERS,
    times(6, [5, 2, 0, 8]),
    'suspect',
  ],
  [
    'error lines that end when the pod gets busy',
    LINES_AND_ANSWERS,
    [...times(5, [9, 0, 0, 160]), ...times(3, [0, 40, 0, 160])],
    'alike',
  ],
  [
    'a route that is gone, on a canary with twice the traffic',
    REJECTIONS,
    times(4, [40, 200, 4, 400]),
    'suspect',
  ],
  [
    'error lines beside a quarter of the answers',
    LINES_AND_ANSWERS,
    times(6, [5, 20, 0, 80]),
    'alike',
  ],
  ['a silent log', ERROR_LINES, times(12, [0, 0, 0, 0]), 'not judged'],
] as const)
  test(`${state}: ${why}`, () => assert.equal(judge(source, intervals).state, state));

const ALL_FAIL = times(2, [20, 20, 0, 80]);
/** `start` is what a pod on stable showed at its own start: here, 100 requests and no errors. */
const CLEAN_START = { start: ACCESS_LOG(0, 100, 60) };
/** Compares the canary with a baseline from before the change, instead of with pods on stable. */
const BEFORE = { stable: 'before' } as const;

for (const [why, source, intervals, given, state] of [
  ['stable had a clean start', ACCESS_LOG, ALL_FAIL, CLEAN_START, 'certain'],
  [
    'stable has never failed, by its counters',
    COUNTER,
    ALL_FAIL,
    { start: COUNTER(0, 900, 0) },
    'certain',
  ],
  [
    'every job fails',
    ERROR_LINES,
    times(2, [10, 20, 0, 80]),
    { start: ERROR_LINES(0, 9, 60) },
    'certain',
  ],
  [
    'stable failed at its start, too',
    ACCESS_LOG,
    ALL_FAIL,
    { start: ACCESS_LOG(40, 100, 60) },
    'rising',
  ],
  ['the start of stable is unknown', COUNTER, ALL_FAIL, { start: COUNTER(70, 9000, 0) }, 'suspect'],
  ['the start is unknown, in the last try', ACCESS_LOG, ALL_FAIL, { isLastTry: true }, 'rising'],
  [
    'stable had no traffic at its start',
    ACCESS_LOG,
    ALL_FAIL,
    { start: ACCESS_LOG(0, 0, 60) },
    'suspect',
  ],
  ['all fail, as they did before', ACCESS_LOG, times(3, [20, 20, 80, 80]), BEFORE, 'not judged'],
  ['one interval is not enough', ACCESS_LOG, times(1, [20, 20, 0, 80]), CLEAN_START, 'rising'],
  [
    'the errors are fading',
    ACCESS_LOG,
    [
      [20, 20, 0, 80],
      [8, 20, 0, 80],
    ],
    CLEAN_START,
    'rising',
  ],
  ['the errors began later', ACCESS_LOG, [[0, 20, 0, 80], ...ALL_FAIL], CLEAN_START, 'rising'],
  [
    'the canary logs only its failures',
    ACCESS_LOG,
    times(2, [10, 10, 40, 4000]),
    CLEAN_START,
    'alike',
  ],
  ['slow answers may be a warm-up', SLOW, ALL_FAIL, CLEAN_START, 'rising'],
  ['all fail, unlike before', ACCESS_LOG, ALL_FAIL, BEFORE, 'certain'],
  ['a third fail, unlike before', ACCESS_LOG, times(12, [30, 90, 0, 360]), BEFORE, 'alike'],
  [
    'all failed, and have recovered',
    ACCESS_LOG,
    [...times(12, [20, 20, 0, 80]), ...times(3, [0, 20, 0, 80])],
    BEFORE,
    'alike',
  ],
  [
    'the whole workload is idle',
    COUNTER,
    times(9, [0, 0, 0, 160]),
    { ...BEFORE, mustWork: true },
    'certain',
  ],
  [
    'only its log is idle',
    ACCESS_LOG,
    times(9, [0, 0, 0, 160]),
    { ...BEFORE, mustWork: true },
    'not judged',
  ],
] as const)
  test(`${state} from the start of the bake: ${why}`, () =>
    assert.equal(judge(source, intervals, given, NEW_COMPARISON).state, state));

test('the verdict has the numbers that a person can check, and the rates of each interval', () => {
  assert.deepEqual(judge(COUNTER, [...times(3, [53, 160, 0, 645]), [53, 160, 1, 645]]), {
    kind: 'compared',
    state: 'suspect',
    finding: 'MoreErrors',
    message:
      'web-7 failed 212 of 640 requests (33 %); 4 pods on stable failed 1 of 2,580, by http_requests_total',
    rates: { unit: 'Percent', canary: [33, 33, 33, 33], stable: [0, 0, 0, 0.16] },
  });
});

for (const [source, intervals, message] of [
  [
    ACCESS_LOG,
    times(4, [0, 160, 0, 640]),
    '640 requests; errors like stable, by the access log; median latency up to 100 ms (stable: up to 100 ms)',
  ],
  [
    COUNTER,
    times(4, [160, 160, 640, 640]),
    '640 requests, 640 failed; errors like stable, by http_requests_total; latency not judged',
  ],
  [
    REJECTIONS,
    times(4, [100, 140, 0, 160]),
    'tolerated: web-7 rejected 400 of 560 requests (71 %); 4 pods on stable rejected 0 of 640, by the access log',
  ],
  [COUNTER, times(1, [3, 3, 0, 12]), 'not judged: only 3 requests to compare'],
  [
    COUNTER,
    times(9, [0, 0, 0, 160]),
    'not judged: web-7 did almost no work: 0, against 360 on stable, by http_requests_total',
  ],
  [
    SLOW,
    times(4, [10, 40, 0, 160]),
    'tolerated: web-7 answered slowly to 40 of 160 requests (25 %); 4 pods on stable answered slowly to 0 of 640, by the access log',
  ],
  [
    ERROR_LINES,
    times(6, [9, 0, 0, 0]),
    'web-7 had 54 errors (54 per pod per minute); 4 pods on stable had 0, by log lines at error level',
  ],
] as const)
  test(`the verdict says: ${message}`, () =>
    assert.equal(judge(source, intervals).message, message));

for (const [source, interval, isCure, why] of [
  [COUNTER, [0, 20, 70, 80], true, 'most requests fail only on stable'],
  [COUNTER, [0, 20, 20, 80], false, 'most requests succeed on stable'],
  [ERROR_LINES, [0, 8, 120, 120], true, 'stable logs errors where the canary logs work'],
  [ERROR_LINES, [0, 0, 120, 120], false, 'the canary is idle'],
  [ERROR_LINES, [0, 8, 120, 1320], false, 'stable is only noisy'],
  [ERROR_LINES, [30, 930, 120, 120], false, 'the canary only logs more'],
] as const)
  test(`the canary ${isCure ? 'fixes' : 'does not fix'} a failure of stable if ${why}`, () =>
    assert.equal(judge(source, [interval]).failsOnlyOnStable === true, isCure));

test('a counter that exists only after the first job is reported as idle, and refuses nothing', () => {
  const lazy: Source = (errors, requests, seconds) =>
    sumSamples([
      ERROR_LINES(0, 0, seconds),
      ...(requests > 0 ? [COUNTER(errors, requests, seconds)] : []),
    ]);
  const { message } = judge(lazy, times(9, [0, 0, 0, 160]), { ...BEFORE, mustWork: true });
  assert.match(message, /^not judged: web-7 did almost no work/);
});

const UNREADABLE: Source = () => NO_SAMPLE;
const CLEAN: Interval = [0, 40, 0, 160];

// The last interval repeats. Null: the gate needs its whole bake of 11 intervals.
for (const [why, source, intervals, expected] of [
  ['a busy canary has no errors', ACCESS_LOG, [CLEAN], 2],
  ['a canary has little traffic', ACCESS_LOG, [[0, 3, 0, 12]], 4],
  ['a worker logs no errors', ERROR_LINES, [[0, 9, 0, 36]], 4],
  ['no pod logs anything', ACCESS_LOG, [[0, 0, 0, 0]], 2],
  ['all pods have the same errors', COUNTER, [[4, 40, 16, 160]], 2],
  ['the canary had one stray error', COUNTER, [[1, 40, 0, 160], CLEAN], 5],
  ['the canary fails 5 % of its requests', COUNTER, [[2, 40, 0, 160]], null],
  ['a very busy canary fails 1.5 %', COUNTER, [[60, 4000, 0, 16_000]], null],
  ['a route is gone', REJECTIONS, [[8, 40, 3, 160]], null],
  ['the only request of each interval fails', ACCESS_LOG, [[1, 1, 0, 4]], null],
  ['the load balancer has yet to add the canary', ACCESS_LOG, [[0, 0, 0, 160]], null],
  ['the pods cannot be read', UNREADABLE, [CLEAN], null],
] satisfies [string, Source, Interval[], number | null][])
  test(`the gate has seen enough after ${expected ?? 'all'} intervals if ${why}`, () => {
    const bake = [...intervals, ...times(11 - intervals.length, intervals.at(-1) ?? CLEAN)];
    const index = bake.findIndex(
      (_, i) => judge(source, bake.slice(0, i + 1), {}, NEW_COMPARISON).hasSeenEnough,
    );
    assert.equal(index < 0 ? null : index + 1, expected);
  });

for (const [rejected, state, why] of [
  [22, 'alike', 'a scanner that briefly outnumbers the users is no fault'],
  [40, 'certain', 'late rejections of all requests are a fault'],
] as const)
  test(`against a baseline, ${why}`, () => {
    const intervals = [...times(7, [10, 40, 3, 160]), ...times(3, [rejected, 40, 3, 160])];
    assert.equal(judge(REJECTIONS, intervals, { stable: 'before' }).state, state);
  });

const DEFAULT_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, Infinity];
/** A histogram with Prometheus's default buckets. The "errors" take `slow` seconds. */
const histogramOf =
  (usual: number, slow: number): Source =>
  (errors, requests, seconds) => {
    const buckets = DEFAULT_BUCKETS.map((bound) => {
      const count = (slow <= bound ? errors : 0) + (usual <= bound ? requests - errors : 0);
      return `http_request_duration_seconds_bucket{le="${bound === Infinity ? '+Inf' : bound}"} ${count}`;
    });
    const page = [...buckets, `http_requests_total{code="200"} ${requests}`].join('\n');
    return increase(NO_SAMPLE, samplePage(page), seconds);
  };

for (const [usual, slow, state] of [
  [0.6, 4, 'suspect'],
  [0.9, 1.1, 'alike'],
  [0.6, 1.7, 'alike'],
  [20, 20, 'alike'],
] as const)
  test(`${state}: the median goes from ${usual} s to ${slow} s in the default buckets`, () =>
    assert.equal(judge(histogramOf(usual, slow), times(4, [40, 40, 0, 160])).state, state));

const UNKNOWN_LOG = logOf('http <-- 404, error: no such package available', 'info <-- requested');
const NEW_LINE = logOf('Request was not matched', 'heartbeat');
const FAILURE_COUNTER: Source = (errors, _requests, seconds) =>
  increase(NO_SAMPLE, samplePage(`put_errors_total ${errors}`), seconds);

for (const [why, source, intervals, finding, message] of [
  [
    '412 ms against 26 ms',
    histogramOf(0.026, 0.412),
    times(2, [40, 40, 0, 160]),
    'HigherLatency',
    /median latency 250 to 500 ms \(stable: 25 to 50 ms\)/,
  ],
  [
    '412 ms in an access log',
    logOf('GET /a 200 412 ms'),
    times(2, [40, 40, 0, 160]),
    'HigherLatency',
    /250 to 500 ms \(stable: up to 100 ms\)/,
  ],
  [
    'a median in the next bucket',
    histogramOf(0.24, 0.26),
    times(2, [40, 40, 0, 160]),
    undefined,
    /250 to 500 ms \(stable: 100 to 250 ms\)/,
  ],
  [
    '30 ms against 3 ms',
    histogramOf(0.003, 0.03),
    times(2, [40, 40, 0, 160]),
    undefined,
    /25 to 50 ms/,
  ],
  [
    'eight failures in an unknown log',
    UNKNOWN_LOG,
    times(4, [2, 6, 0, 24]),
    'MoreErrors',
    /^tolerated: web-7 logged 8 errors/,
  ],
  [
    'eight failures in an unknown counter',
    FAILURE_COUNTER,
    times(4, [2, 0, 0, 0]),
    'MoreErrors',
    /^tolerated: web-7 counted 8 errors/,
  ],
  [
    'half a percent of failed requests',
    COUNTER,
    times(3, [50, 10_000, 0, 40_000]),
    'MoreErrors',
    /^tolerated: web-7 failed 150 of/,
  ],
  [
    'a canary that logs only the usual failures',
    ACCESS_LOG,
    times(4, [5, 5, 20, 400]),
    undefined,
    /20 failed/,
  ],
  [
    'the usual failures in an unknown log',
    UNKNOWN_LOG,
    times(11, [2, 6, 8, 24]),
    undefined,
    /66 log lines, but too few in a known format/,
  ],
  [
    'a new, frequent line',
    NEW_LINE,
    times(2, [10, 10, 0, 0]),
    'NewLogLine',
    /^tolerated: web-7 logged a new line 20 times; not judged/,
  ],
  ['a line that stable logs, too', NEW_LINE, times(2, [10, 10, 1, 1]), undefined, /20 log lines/],
  [
    'a burst of a new line',
    NEW_LINE,
    [
      [0, 0, 0, 0],
      [90, 90, 0, 0],
    ],
    undefined,
    /90 log lines/,
  ],
  ['a silent log', NEW_LINE, times(2, [0, 0, 0, 0]), undefined, /too few requests or log lines/],
] satisfies [string, Source, Interval[], string | undefined, RegExp][])
  test(`the gate passes with ${finding ?? 'no finding'} after ${why}`, () => {
    const verdict = judge(source, intervals);
    // A slow canary bakes twice as long, and then passes.
    assert.match(verdict.state, finding === 'HigherLatency' ? /^rising$/ : /^(alike|not judged)$/);
    assert.match(verdict.message, message);
    assert.equal(verdict.finding, finding);
  });

for (const [source, slow, how] of [
  [histogramOf(0.026, 0.412), 24, 'a higher median'],
  [SLOW, 12, 'slow answers'],
] as const)
  test(`a cold cache with ${how} is no finding once it has ended, nor in later waves`, () => {
    const cold = times(8, [slow, 40, 0, 160]);
    const warm = [...cold, ...times(3, [0, 40, 0, 160])];
    assert.equal(judge(source, cold).finding, 'HigherLatency');
    const { state, finding } = judge(source, warm);
    assert.deepEqual([state, finding], ['alike', undefined]);
    assert.equal(findKnownCauses(compare(source, cold)).hasSlowStart, false);
    assert.equal(judge(source, cold, findKnownCauses(compare(source, warm))).finding, undefined);
  });

test('a first wave with few requests, all slow, is no known cold cache', () => {
  const comparison = compare(histogramOf(0.026, 0.412), [[3, 3, 0, 12]]);
  assert.equal(findKnownCauses(comparison).hasSlowStart, false);
});

for (const [why, intervals] of [
  ['that turns slow at its end', [...times(4, CLEAN), ...times(2, [24, 40, 0, 160])]],
  ['that is slow in its last interval', [...times(5, CLEAN), [24, 40, 0, 160]]],
] satisfies [string, Interval[]][])
  test(`a first wave ${why} is no known cold cache`, () => {
    const comparison = compare(histogramOf(0.026, 0.412), intervals);
    assert.equal(findKnownCauses(comparison).hasSlowStart, false);
  });

test('a fix does not wait because stable fails faster than the canary answers', () => {
  const [quick, slow] = [histogramOf(0.003, 0.003), histogramOf(0.4, 0.4)];
  const source: Source = (errors, requests, seconds) =>
    sumSamples([
      COUNTER(errors, requests, seconds),
      (errors > 0 ? quick : slow)(0, requests, seconds),
    ]);
  const { state, failsOnlyOnStable } = judge(source, times(3, [0, 40, 160, 160]));
  assert.deepEqual([state, failsOnlyOnStable], ['alike', true]);
});

const SOME: Interval = [2, 40, 0, 160];
const WARM_UP = [...times(3, [12, 40, 0, 160]), ...times(4, CLEAN)];

for (const [why, source, intervals, given, finding] of [
  ['a warm-up that has ended', COUNTER, WARM_UP, {}, undefined],
  [
    'errors that end after a change of Secrets',
    COUNTER,
    WARM_UP,
    { mayRevoke: true },
    'MoreErrors',
  ],
  [
    'errors that end because the canary falls silent',
    ERROR_LINES,
    [...times(2, [5, 40, 0, 160]), ...times(4, [0, 0, 0, 160])],
    {},
    'MoreErrors',
  ],
  ['a burst after a warm-up', COUNTER, [...WARM_UP.slice(1), [8, 40, 0, 160]], {}, undefined],
  ['a scanner', REJECTIONS, times(4, [100, 140, 0, 160]), {}, undefined],
  ['a route that few requests lose', REJECTIONS, times(4, [3, 40, 0, 160]), {}, 'MoreErrors'],
  ['one late burst', COUNTER, [...times(6, CLEAN), [40, 40, 0, 160]], BEFORE, undefined],
  ['errors in a bake of one interval', COUNTER, [[12, 40, 0, 160]], BEFORE, 'MoreErrors'],
  [
    'errors that begin late',
    COUNTER,
    [...times(6, CLEAN), ...times(5, [8, 40, 0, 160])],
    BEFORE,
    'MoreErrors',
  ],
  ['11 errors after a clean baseline', COUNTER, times(11, [1, 40, 0, 160]), BEFORE, undefined],
  ['22 errors after a clean baseline', COUNTER, times(11, SOME), BEFORE, 'MoreErrors'],
  [
    '11 errors and a burst after a clean baseline',
    COUNTER,
    [...times(5, [1, 40, 0, 160]), [11, 40, 0, 160], ...times(6, [1, 40, 0, 160])],
    BEFORE,
    undefined,
  ],
  [
    'an outage in the last 30 s',
    COUNTER,
    [...times(6, CLEAN), ...times(3, [16, 40, 0, 160])],
    BEFORE,
    undefined,
  ],
  ['a known scanner', REJECTIONS, times(4, [3, 40, 0, 160]), { hasScanner: true }, undefined],
  [
    'server errors beside a known scanner',
    COUNTER,
    times(4, SOME),
    { hasScanner: true },
    'MoreErrors',
  ],
  ['rising errors', COUNTER, times(3, [12, 40, 0, 160]), {}, 'MoreErrors'],
  ['a known warm-up', COUNTER, times(3, [12, 40, 0, 160]), { hasWarmUp: true }, undefined],
  [
    'a fault beside a known warm-up',
    COUNTER,
    times(8, [12, 40, 0, 160]),
    { hasWarmUp: true },
    'MoreErrors',
  ],
] satisfies [string, Source, Interval[], Partial<Circumstances>, string | undefined][])
  test(`${why}: the verdict names the errors, with ${finding ?? 'no finding'}`, () => {
    const verdict = judge(source, intervals, given);
    assert.match(verdict.message, /web-7 (failed|had|rejected|answered 404 to) \d+/);
    assert.equal(verdict.finding, finding);
  });

for (const [why, source, intervals, causes] of [
  ['errors at its start', COUNTER, WARM_UP, ['hasWarmUp']],
  ['a later burst', COUNTER, [CLEAN, ...WARM_UP], []],
  ['errors all the time', COUNTER, times(7, [12, 40, 0, 160]), []],
  ['many extra rejections', REJECTIONS, times(4, [100, 140, 0, 160]), ['hasScanner']],
  ['rejections in place of answers', REJECTIONS, times(4, [3, 40, 0, 160]), []],
] satisfies [string, Source, Interval[], string[]][])
  test(`a first canary with ${why} leaves later waves ${causes[0] ?? 'no excuse'}`, () => {
    const found = Object.entries(findKnownCauses(compare(source, intervals)));
    assert.deepEqual(
      found.flatMap(([cause, isFound]) => (isFound ? cause : [])),
      causes,
    );
  });

test('a few more errors than in the baseline make a short bake longer', () => {
  const stateAfter = (count: number) =>
    judge(COUNTER, times(count, [12, 40, 0, 160]), BEFORE).state;
  assert.deepEqual([stateAfter(1), stateAfter(4)], ['rising', 'alike']);
});

// Each of these has fewer than 30 failures a minute.
for (const [why, source, intervals, given, state] of [
  ['20 failures in an unknown log', UNKNOWN_LOG, times(10, [2, 6, 0, 24]), {}, 'certain'],
  ['20 failures in an unknown counter', FAILURE_COUNTER, times(10, [2, 0, 0, 0]), {}, 'certain'],
  [
    'every login fails, and stable has a stray failure',
    UNKNOWN_LOG,
    [[3, 3, 1, 24], ...times(6, [3, 3, 0, 24])],
    {},
    'suspect',
  ],
  ['19 failures only lengthen the bake', UNKNOWN_LOG, times(19, [1, 6, 0, 24]), {}, 'rising'],
  ['eight times the failures of stable', UNKNOWN_LOG, times(12, [2, 6, 1, 24]), {}, 'alike'],
  ['a few failures among much work', UNKNOWN_LOG, times(12, [2, 100, 0, 400]), {}, 'alike'],
  ['a log level that reveals the probes', UNKNOWN_LOG, times(12, [2, 6, 0, 4]), {}, 'alike'],
  ['a baseline, which may be old', UNKNOWN_LOG, times(12, [2, 6, 0, 24]), BEFORE, 'alike'],
  [
    'a change that may revoke a login',
    UNKNOWN_LOG,
    times(12, [2, 6, 0, 24]),
    { mayRevoke: true },
    'alike',
  ],
] satisfies [string, Source, Interval[], Partial<Circumstances>, string][])
  test(`a quiet app is ${state}: ${why}`, () =>
    assert.equal(judge(source, intervals, given).state.replace('not judged', 'alike'), state));
