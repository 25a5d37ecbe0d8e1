/** Tests the planner's record of what the gates have read from the app. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { ComparisonVerdict, Gate, SignalSource } from '../../../lib/model/situation.ts';
import {
  aRestartingCluster,
  type FakeCluster,
  measureGates,
  recordMeasurement,
} from '../../../test/node-only/fake-cluster/index.ts';

const ERRORS: Gate = { kind: 'errors', name: 'errors', dryRun: false };
const HTTP = { kind: 'answers', name: 'health', failures: 1 } as const;
const BLIND = /judged by probes only, since no gate saw enough requests/;

function setBakes(fake: FakeCluster, bakeMs: number): void {
  const waves = ([1, '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs,
    approval: false,
    spread: null,
  }));
  fake.policy = { ...fake.policy, waves };
}

async function createTestApp(gates: readonly Gate[] = [ERRORS]): Promise<FakeCluster> {
  const fake = await aRestartingCluster(3);
  fake.policy = { ...fake.policy, gates };
  setBakes(fake, 30_000);
  fake.checkPlan = ({ progress: before }, { progress }) => {
    if (isDeepStrictEqual(before?.signals, progress.signals)) return;
    assert.notEqual(
      progress.bakeStartedAt,
      before?.bakeStartedAt,
      'the record needs no write of its own',
    );
  };
  return fake;
}

/** Rolls out an edit, in whose waves the gate `errors` reads `byWave`. */
async function rollOut(
  fake: FakeCluster,
  byWave: readonly SignalSource[][],
  state: ComparisonVerdict['state'] = 'alike',
  onSecond = () => {},
) {
  const number = (fake.progress?.rollout ?? 0) + 1;
  fake.text = `good ${number + 10}`;
  fake.check = () => {
    measureGates(fake);
    const others = [...(fake.measured?.measurements ?? [])].filter(([name]) => name !== 'errors');
    fake.measured &&= { ...fake.measured, measurements: new Map(others) };
    const signals = byWave[fake.progress?.wave ?? 0] ?? [];
    recordMeasurement(fake, 'errors', {
      kind: 'compared',
      at: fake.now,
      state,
      message: state,
      signals,
    });
    onSecond();
  };
  assert.ok(
    await fake.runs(600, () => fake.progress?.rollout === number && fake.progress.outcome !== null),
    fake.message,
  );
  return fake.progress?.signals?.sources;
}

test('the signals of all waves outlive the rollout and the leader', async () => {
  const fake = await createTestApp();
  await rollOut(fake, [['AccessLog'], ['LogLines']]);
  assert.doesNotMatch(fake.message, BLIND);
  fake.takeOver();
  await fake.runs(60);
  assert.deepEqual(fake.progress?.signals?.sources, ['AccessLog', 'LogLines']);
});

test('a signal that the app has lost is forgotten, and the message says so', async () => {
  const fake = await createTestApp();
  await rollOut(fake, [['AccessLog']]);
  assert.deepEqual(await rollOut(fake, [['LogLines']]), ['LogLines']);
  assert.match(fake.message, BLIND);
});

test('only a whole bake shows that there is nothing to read', async () => {
  const fake = await createTestApp();
  setBakes(fake, 5_000);
  assert.equal(await rollOut(fake, [], 'not judged'), undefined);
  setBakes(fake, 30_000);
  assert.deepEqual(await rollOut(fake, [], 'not judged'), []);
});

test('an edit without bakes, or an urgent one, erases nothing', async () => {
  const fake = await createTestApp();
  await rollOut(fake, [['AccessLog']]);
  const markUrgent = () => {
    if (fake.progress?.candidate) fake.progress = { ...fake.progress, isUrgent: true };
  };
  assert.deepEqual(await rollOut(fake, [], 'not judged', markUrgent), ['AccessLog']);
  assert.match(fake.message, /urgent/);
  setBakes(fake, 0);
  assert.deepEqual(await rollOut(fake, [], 'not judged'), ['AccessLog']);
});

test('an edit that is rolled back adds its signals, and erases none', async () => {
  const fake = await createTestApp();
  assert.deepEqual(await rollOut(fake, [['AccessLog']], 'certain'), ['AccessLog']);
  setBakes(fake, 120_000);
  const abortLate = () => {
    if (fake.now > (fake.progress?.bakeStartedAt ?? Infinity) + 60_000)
      fake.say({ abort: { by: 'alice', reason: null } });
  };
  assert.deepEqual(await rollOut(fake, [['LogLines']], 'alike', abortLate), [
    'AccessLog',
    'LogLines',
  ]);
});

const QUERY = {
  kind: 'values',
  name: 'query',
  min: null,
  max: 1,
  failures: 1,
  noData: 'Pass',
  dryRun: false,
  comparesControl: false,
} as const;

for (const [gate, isBlind, why] of [
  [HTTP, false, 'an HTTP gate sees requests'],
  [QUERY, false, 'a metrics gate sees requests'],
  [{ ...QUERY, dryRun: true }, true, 'a dry run judges no request'],
  [{ ...HTTP, isRejection: true }, true, 'the gate refusal sees no request'],
] as const)
  test(why, async () => {
    const fake = await createTestApp([ERRORS, gate]);
    await rollOut(fake, [['LogLines']]);
    assert.equal(BLIND.test(fake.message), isBlind, fake.message);
  });

test('a rejected reload ends the bake too early to show blindness', async () => {
  const fake = await createTestApp();
  const rejection = { kind: 'compared', state: 'certain', isRejection: true, message: '' } as const;
  const reject = () => recordMeasurement(fake, 'errors', { ...rejection, at: fake.now });
  assert.equal(await rollOut(fake, [], 'not judged', reject), undefined);
});

const UNJUDGED = { kind: 'compared', state: 'not judged', message: 'tolerated' } as const;

test('a finding is stored with its wave, and is named until the next rollout', async () => {
  const fake = await createTestApp();
  await rollOut(fake, [], 'not judged', () => {
    if (fake.progress?.wave === 0)
      recordMeasurement(fake, 'errors', { ...UNJUDGED, finding: 'MoreErrors', at: fake.now });
  });
  assert.match(fake.message, /is stable: .*wave 1 passed with more errors/);
  assert.doesNotMatch(fake.message, BLIND);
  fake.takeOver();
  await fake.runs(60);
  assert.deepEqual(
    fake.progress?.waves.map(({ finding }) => finding),
    ['MoreErrors', undefined],
  );
  await rollOut(fake, []);
  assert.doesNotMatch(fake.message, /passed with/);
});

for (const [signals, reason] of [
  [[], 'NothingToRead'],
  [['LogLines'], 'NothingToJudge'],
] as const)
  test(`a bake that has read ${signals.join() || 'nothing'} ends early with ${reason}`, async () => {
    const fake = await createTestApp();
    const waves = fake.policy.waves.map((it) => ({ ...it, bakeMs: 120_000, minBakeMs: 30_000 }));
    fake.policy = { ...fake.policy, waves };
    await rollOut(fake, [], 'not judged', () =>
      recordMeasurement(fake, 'errors', {
        ...UNJUDGED,
        signals,
        hasSeenEnough: true,
        at: fake.now,
      }),
    );
    assert.equal(fake.progress?.waves[0]?.shortened?.reason, reason);
  });
