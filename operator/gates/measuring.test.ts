/**
 * Tests when gates are measured. A gate is a check that a wave must pass for a period, its bake.
 * `keep` states which bake to measure, as a reconcile does, and `answer` completes the oldest
 * pending measurement.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Bake, type Gate, type Outcome } from '../../lib/gates/gate.ts';
import { aBake, SINCE } from '../../lib/gates/testing/a-bake.ts';
import { NOTHING_LISTED } from '../../lib/http/testing/egress-lists.ts';
import type { Measure, Measurement } from '../../lib/model/situation.ts';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { createGates, keepMeasuring } from './measuring.ts';

const HTTP = { http: [{ name: 'health', port: 80, path: '/health' }] };
const BOTH = { http: [...HTTP.http, { name: 'more', port: 81, path: '/more' }] };

test('a gate is measured immediately and then at its interval, and each measurement triggers a reconcile', async () => {
  const { clock, keep, measurements, answer, notified } = gatesUnderTest();
  keep();
  assert.deepEqual(measurements(), []);
  clock.turn(0);
  await answer({ kind: 'values', values: [1] });
  assert.deepEqual(measurements(), [{ kind: 'values', values: [1], at: SINCE }]);
  clock.turn(10_000);
  await answer({ kind: 'values', values: [2] });
  assert.deepEqual(measurements(), [
    { kind: 'values', values: [1], at: SINCE },
    { kind: 'values', values: [2], at: SINCE + 10_000 },
  ]);
  assert.deepEqual(notified, ['shop/web', 'shop/web']);
});

test('only 16 gates of a namespace measure at once, and other namespaces do not wait for them', async () => {
  const clock = turnedClock(SINCE);
  const read: unknown[] = [];
  const hang = (path: string, options?: object) =>
    new Promise<never>(() => read.push([path.split('/')[4], options]));
  const kube = { get: hang, list: hang, create: hang, remove: hang, watch: hang };
  const gates = createGates({
    kube,
    podOf: () => undefined,
    askPod: hang,
    runInPod: () => assert.fail('no command runs'),
    egress: NOTHING_LISTED,
    onNews: () => {},
    clock,
    log: { warn: () => {} },
  });
  const prometheus = {
    address: 'https://prometheus',
    query: 'up',
    ca: { secret: { name: 'ca', key: 'ca.crt' } },
  };
  const { policy, measure } = aBake({
    gates: { errors: { mode: 'Disabled' }, metrics: [{ name: 'up', prometheus, min: '1' }] },
  });
  for (const [i, namespace] of [...Array<string>(100).fill('large'), 'shop'].entries())
    gates.keep({ ...policy, metadata: { ...policy.metadata, uid: `${i}`, namespace } }, measure);
  clock.turn(60_000);
  await settled();
  // Each gate hangs in its first request, which reads the CA's Secret with a limit of 2 MiB.
  const capped = { maxSize: 2 << 20 };
  assert.deepEqual(read, [
    ...Array.from({ length: 16 }, () => ['large', capped]),
    ['shop', capped],
  ]);
});

test('a gate sends no request to another namespace, and names the Helm value', async () => {
  const clock = turnedClock(SINCE);
  const never = () => assert.fail('nothing is read');
  const news = Promise.withResolvers<string>();
  const gates = createGates({
    kube: { get: never, list: never, create: never, remove: never, watch: never },
    podOf: () => undefined,
    askPod: never,
    runInPod: never,
    egress: NOTHING_LISTED,
    onNews: news.resolve,
    clock,
    log: { warn: () => {} },
  });
  const json = { url: 'http://ledger.bank:8080/admin/export', jsonPath: '$.pin' };
  const { policy, measure } = aBake({
    gates: { errors: { mode: 'Disabled' }, metrics: [{ name: 'pin', json, max: '0' }] },
  });
  const advice = 'an admin must add ledger.bank to the Helm value egress.allow';
  assert.deepEqual(gates.warnOfServers(policy), [`gate pin cannot run: ${advice}`]);
  gates.keep(policy, measure);
  clock.turn(15_000);
  await news.promise;
  const message = `http://ledger.bank:8080 is not allowed: ${advice}`;
  assert.deepEqual(gates.measured(policy)?.measurements.get('pin'), [
    { kind: 'unknown', message, mistake: true, at: clock.now() },
  ]);
});

test('only 16 baselines of a namespace are read at once, and no wave waits over 1 s', async () => {
  const clock = turnedClock(SINCE);
  let reads = 0;
  const hang = () => new Promise<never>(() => (reads += 1));
  const gates = createGates({
    kube: { get: hang, list: hang, create: hang, remove: hang, watch: hang },
    podOf: (name) => ({ name, ip: null, readySince: 1 }),
    askPod: hang,
    runInPod: hang,
    egress: NOTHING_LISTED,
    onNews: () => {},
    clock,
    log: { warn: () => {} },
  });
  const plan = { stable: 'r1', rollout: 1, pods: ['web-1'], isEarly: false };
  const waves = Array.from({ length: 40 }, (_, i) =>
    gates.keepBaseline(aBake({ metadata: { uid: `${i}` } }).policy, plan),
  );
  await settled();
  clock.turn(1_000);
  await Promise.all(waves);
  assert.equal(reads, 16);
});

test('repeating the same measurement request changes nothing', async () => {
  const { clock, keep, started, answer, measurements } = gatesUnderTest();
  keep();
  clock.turn(0);
  keep();
  await answer({ kind: 'values', values: [1] });
  keep();
  assert.equal(measurements()?.length, 1);
  clock.turn(9_999);
  assert.equal(started.length, 1);
});

test('a resting gate keeps its measurements, takes no new ones, and can resume', async () => {
  const { clock, keep, started, answer, measurements } = gatesUnderTest();
  keep();
  clock.turn(0);
  await answer({ kind: 'values', values: [1] });
  keep({ resting: ['health'] });
  clock.turn(60_000);
  assert.deepEqual([started.length, measurements()?.length], [1, 1]);
  keep();
  clock.turn(10_000);
  assert.equal(started.length, 2);
});

test('a measurement that lasts longer than its interval is not overlapped, and the next one follows at once', async () => {
  const { clock, keep, started, answer } = gatesUnderTest();
  keep();
  clock.turn(0);
  clock.turn(60_000);
  assert.equal(started.length, 1);
  await answer({ kind: 'values', values: [] });
  clock.turn(0);
  assert.equal(started.length, 2);
});

test('a gate that needs data begins later, counted from the start of the bake', () => {
  const { clock, keep, started } = gatesUnderTest({ firstMs: 15_000 });
  clock.turn(6_000);
  keep();
  clock.turn(8_999);
  assert.equal(started.length, 0);
  clock.turn(1);
  assert.equal(started.length, 1);
});

for (const [agoMs, waitMs] of [
  [1_000, 2_000],
  [60_000, 0],
  [-60_000, 3_000],
] as const)
  test(`a gate that counts from a reload ${agoMs} ms ago begins after ${waitMs} ms`, () => {
    const { clock, keep, started } = gatesUnderTest({ firstMs: 15_000, afterReloadMs: 3_000 });
    keep({ reloadedAt: SINCE - agoMs });
    if (waitMs > 0) clock.turn(waitMs - 1);
    assert.equal(started.length, 0);
    clock.turn(1);
    assert.equal(started.length, 1);
  });

test('setting the clock back delays a measurement by one interval at most', () => {
  const { clock, keep, started } = gatesUnderTest({ firstMs: 15_000 });
  keep({ since: SINCE + 3_600_000 });
  clock.turn(15_000);
  assert.equal(started.length, 1);
});

test('the last ten measurements are kept', async () => {
  const { clock, keep, answer, measurements } = gatesUnderTest();
  keep();
  for (let round = 0; round < 12; round += 1) {
    clock.turn(10_000);
    await answer({ kind: 'values', values: [round] });
  }
  assert.deepEqual(
    measurements()?.map((it) => it.kind === 'values' && it.values[0]),
    [2, 3, 4, 5, 6, 7, 8, 9, 10, 11],
  );
});

test('a measurement that throws counts as unknown and is retried after ten seconds', async () => {
  const { clock, keep, started, fail, measurements } = gatesUnderTest({ everyMs: 1_000 });
  keep();
  clock.turn(0);
  await fail(new TypeError('no such\nthing'));
  assert.deepEqual(measurements(), [
    { kind: 'unknown', message: 'could not be measured: no such', mistake: false, at: SINCE },
  ]);
  clock.turn(9_999);
  assert.equal(started.length, 1);
  clock.turn(1);
  assert.equal(started.length, 2);
});

test('a new bake starts from scratch and discards the pending measurement of the previous bake', async () => {
  const { clock, keep, started, answer, measurements, cleanedUp, notified, measured } =
    gatesUnderTest();
  keep();
  clock.turn(0);
  keep({ wave: 1, since: SINCE + 1 });
  assert.deepEqual(cleanedUp, [0]);
  await answer({ kind: 'values', values: [1] });
  assert.equal(started[0]?.signal.aborted, true);
  assert.deepEqual(measurements(), []);
  assert.deepEqual(notified, []);
  const { rollout, wave, since } = measured() ?? {};
  assert.deepEqual({ rollout, wave, since }, { rollout: 3, wave: 1, since: SINCE + 1 });
});

test('a different rollout, wave, start time or revision starts a new bake', async () => {
  for (const other of [{ rollout: 4 }, { wave: 1 }, { since: SINCE + 1 }, { candidate: 'd3' }]) {
    const { clock, keep, answer, measurements } = gatesUnderTest();
    keep();
    clock.turn(0);
    await answer({ kind: 'values', values: [1] });
    keep(other);
    assert.deepEqual(measurements(), []);
  }
});

test('a scheduled measurement is cancelled when its bake ends', () => {
  const { clock, keep, gates, started } = gatesUnderTest();
  keep();
  gates.forget('policy-1');
  clock.turn(60_000);
  assert.equal(started.length, 0);
});

test('gates stop and clean up when there is nothing to measure or the policy is deleted', () => {
  for (const end of ['keep', 'forget'] as const) {
    const { clock, keep, gates, started, cleanedUp, measured } = gatesUnderTest();
    keep();
    clock.turn(0);
    if (end === 'keep') gates.keep(aBake().policy, null);
    else gates.forget('policy-1');
    assert.equal(measured(), null);
    assert.deepEqual(cleanedUp, [0]);
    clock.turn(60_000);
    assert.equal(started.length, 1);
  }
});

test('a former leader stops measuring and leaves the cleanup to the next leader', () => {
  const { clock, keep, gates, started, cleanedUp, measured } = gatesUnderTest();
  keep();
  clock.turn(0);
  gates.stop();
  assert.equal(started[0]?.signal.aborted, true);
  keep();
  assert.equal(measured(), null);
  clock.turn(60_000);
  assert.equal(started.length, 1);
  assert.deepEqual(cleanedUp, []);
});

test('each measurement uses the current canary pods', async () => {
  const { clock, keep, started, answer } = gatesUnderTest();
  keep();
  clock.turn(0);
  await answer({ kind: 'values', values: [] });
  keep({ canary: ['uid-1', 'uid-9'] });
  clock.turn(10_000);
  assert.deepEqual(started[1]?.bake.measure.canary, ['uid-1', 'uid-9']);
});

test('an edited gate restarts, an added gate starts, and unchanged gates continue', async () => {
  const { clock, keep, answer, cleanedUp, measured } = gatesUnderTest();
  keep({}, BOTH);
  clock.turn(0);
  await answer({ kind: 'values', values: [1] });
  await answer({ kind: 'values', values: [2] });
  keep(
    {},
    {
      http: [
        ...HTTP.http,
        { name: 'more', port: 81, path: '/other' },
        { name: 'third', port: 82, path: '/' },
      ],
    },
  );
  const kept = measured()?.measurements;
  assert.deepEqual(
    [...(kept ?? [])].map(([name, list]) => [name, list.length]),
    [
      ['health', 1],
      ['more', 0],
      ['third', 0],
    ],
  );
  assert.deepEqual(cleanedUp, [1]);
  keep({}, HTTP);
  assert.deepEqual([...(measured()?.measurements.keys() ?? [])], ['health']);
});

test('measurements are not returned for a policy whose gates have changed since', async () => {
  const { clock, keep, gates, answer, measured } = gatesUnderTest();
  keep();
  clock.turn(0);
  await answer({ kind: 'values', values: [1] });
  assert.equal(measured()?.measurements.get('health')?.length, 1);
  assert.equal(gates.measured(aBake({ gates: BOTH }).policy), null);
});

test('a Job is polled until it ends, and only a change of state triggers a reconcile', async () => {
  const { clock, keep, started, answer, measurements, notified } = gatesUnderTest({
    everyMs: 2_000,
  });
  keep();
  clock.turn(0);
  for (const state of ['running', 'running', 'failed'] as const) {
    await answer({ kind: 'job', state, words: '' });
    clock.turn(2_000);
  }
  assert.deepEqual(
    measurements()?.map((it) => it.kind === 'job' && it.state),
    ['running', 'failed'],
  );
  assert.equal(notified.length, 2);
  clock.turn(3_600_000);
  assert.equal(started.length, 3);
});

test('a failed cleanup is logged and does not throw', async () => {
  const { keep, gates, warned } = gatesUnderTest({
    cleanUp: () => Promise.reject(new Error('503')),
  });
  keep();
  gates.forget('policy-1');
  await settled();
  assert.deepEqual(warned, ['could not clean up after a gate']);
});

/** Fake gates. The test completes their measurements in the order in which they started. */
function gatesUnderTest({
  firstMs = 0,
  afterReloadMs,
  everyMs = 10_000,
  cleanUp = async () => {},
}: {
  firstMs?: number;
  afterReloadMs?: number;
  everyMs?: number;
  cleanUp?: () => Promise<void>;
} = {}) {
  const clock = turnedClock(SINCE);
  const started: {
    readonly bake: Bake;
    readonly signal: AbortSignal;
    readonly answer: PromiseWithResolvers<Outcome>;
  }[] = [];
  const cleanedUp: number[] = [];
  const notified: string[] = [];
  const warned: string[] = [];
  let next = 0;
  const gate = (spec: { readonly name: string }, index: number): Gate => ({
    name: spec.name,
    spec,
    firstMs,
    ...(afterReloadMs !== undefined && { afterReloadMs }),
    everyMs,
    measure: (bake, signal) => {
      const answer = Promise.withResolvers<Outcome>();
      started.push({ bake, signal, answer });
      return answer.promise;
    },
    leave: () => {
      cleanedUp.push(index);
      return cleanUp();
    },
  });
  const gates = keepMeasuring({
    gatesOf: ({ http = [] }) => http.map(gate),
    onNews: (key) => notified.push(key),
    clock,
    log: { warn: (_, message) => warned.push(message) },
  });
  let { policy } = aBake({ gates: HTTP });
  const measured = () => gates.measured(policy);
  return {
    clock,
    gates,
    started,
    cleanedUp,
    notified,
    warned,
    keep: (measure: Partial<Measure> = {}, spec: object = HTTP) => {
      const bake = aBake({ gates: spec, measure });
      policy = bake.policy;
      gates.keep(policy, bake.measure);
    },
    measured,
    measurements: (): readonly Measurement[] | undefined => measured()?.measurements.get('health'),
    answer: (outcome: Outcome) => {
      started[next++]?.answer.resolve(outcome);
      return settled();
    },
    fail: (error: Error) => {
      started[next++]?.answer.reject(error);
      return settled();
    },
  };
}

/** Waits until pending promise callbacks have run. */
function settled(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}
