/** Tests the planner's record of what the gates have read from the app. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { ComparisonVerdict, Gate, SignalSource } from '../../../lib/model/situation.ts';
import {
  aRestartingFleet,
  type Fleet,
  measureGates,
  recordMeasurement,
} from '../../../test/node-only/fleet/index.ts';

const ERRORS: Gate = { kind: 'errors', name: 'errors', dryRun: false };
const HTTP = { kind: 'answers', name: 'health', failures: 1 } as const;
const BLIND = /no gate saw enough requests to tell whether they fail/;

function setBakes(fleet: Fleet, bakeMs: number): void {
  const waves = ([1, '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs,
    approval: false,
    spread: null,
  }));
  fleet.policy = { ...fleet.policy, waves };
}

async function createFleet(gates: readonly Gate[] = [ERRORS]): Promise<Fleet> {
  const fleet = await aRestartingFleet(3);
  fleet.policy = { ...fleet.policy, gates };
  setBakes(fleet, 30_000);
  fleet.checkPlan = ({ progress: before }, { progress }) => {
    if (isDeepStrictEqual(before?.signals, progress.signals)) return;
    assert.notEqual(
      progress.bakeStartedAt,
      before?.bakeStartedAt,
      'the record needs no write of its own',
    );
  };
  return fleet;
}

/** Rolls out an edit, in whose waves the gate `errors` reads `byWave`. */
async function rollOut(
  fleet: Fleet,
  byWave: readonly SignalSource[][],
  state: ComparisonVerdict['state'] = 'alike',
  onSecond = () => {},
) {
  const number = (fleet.progress?.rollout ?? 0) + 1;
  fleet.text = `good ${number + 10}`;
  fleet.check = () => {
    measureGates(fleet);
    const others = [...(fleet.measured?.measurements ?? [])].filter(([name]) => name !== 'errors');
    fleet.measured &&= { ...fleet.measured, measurements: new Map(others) };
    const signals = byWave[fleet.progress?.wave ?? 0] ?? [];
    recordMeasurement(fleet, 'errors', {
      kind: 'compared',
      at: fleet.now,
      state,
      message: state,
      signals,
    });
    onSecond();
  };
  assert.ok(
    await fleet.runs(
      600,
      () => fleet.progress?.rollout === number && fleet.progress.outcome !== null,
    ),
    fleet.message,
  );
  return fleet.progress?.signals?.sources;
}

test('the signals of all waves outlive the rollout and the leader', async () => {
  const fleet = await createFleet();
  await rollOut(fleet, [['AccessLog'], ['LogLines']]);
  assert.doesNotMatch(fleet.message, BLIND);
  fleet.takeOver();
  await fleet.runs(60);
  assert.deepEqual(fleet.progress?.signals?.sources, ['AccessLog', 'LogLines']);
});

test('a signal that the app has lost is forgotten, and the message says so', async () => {
  const fleet = await createFleet();
  await rollOut(fleet, [['AccessLog']]);
  assert.deepEqual(await rollOut(fleet, [['LogLines']]), ['LogLines']);
  assert.match(fleet.message, BLIND);
});

test('only a whole bake shows that there is nothing to read', async () => {
  const fleet = await createFleet();
  setBakes(fleet, 5_000);
  assert.equal(await rollOut(fleet, [], 'not judged'), undefined);
  setBakes(fleet, 30_000);
  assert.deepEqual(await rollOut(fleet, [], 'not judged'), []);
});

test('an edit without bakes, or an urgent one, erases nothing', async () => {
  const fleet = await createFleet();
  await rollOut(fleet, [['AccessLog']]);
  const markUrgent = () => {
    if (fleet.progress?.candidate) fleet.progress = { ...fleet.progress, isUrgent: true };
  };
  assert.deepEqual(await rollOut(fleet, [], 'not judged', markUrgent), ['AccessLog']);
  assert.match(fleet.message, /urgent/);
  setBakes(fleet, 0);
  assert.deepEqual(await rollOut(fleet, [], 'not judged'), ['AccessLog']);
});

test('an edit that is rolled back adds its signals, and erases none', async () => {
  const fleet = await createFleet();
  assert.deepEqual(await rollOut(fleet, [['AccessLog']], 'certain'), ['AccessLog']);
  setBakes(fleet, 120_000);
  const abortLate = () => {
    if (fleet.now > (fleet.progress?.bakeStartedAt ?? Infinity) + 60_000)
      fleet.say({ abort: { by: 'alice', reason: null } });
  };
  assert.deepEqual(await rollOut(fleet, [['LogLines']], 'alike', abortLate), [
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
    const fleet = await createFleet([ERRORS, gate]);
    await rollOut(fleet, [['LogLines']]);
    assert.equal(BLIND.test(fleet.message), isBlind, fleet.message);
  });

test('a rejected reload ends the bake too early to show blindness', async () => {
  const fleet = await createFleet();
  const rejection = { kind: 'compared', state: 'certain', isRejection: true, message: '' } as const;
  const reject = () => recordMeasurement(fleet, 'errors', { ...rejection, at: fleet.now });
  assert.equal(await rollOut(fleet, [], 'not judged', reject), undefined);
});

const UNJUDGED = { kind: 'compared', state: 'not judged', message: 'tolerated' } as const;

test('a finding is stored with its wave, and is named until the next rollout', async () => {
  const fleet = await createFleet();
  await rollOut(fleet, [], 'not judged', () => {
    if (fleet.progress?.wave === 0)
      recordMeasurement(fleet, 'errors', { ...UNJUDGED, finding: 'MoreErrors', at: fleet.now });
  });
  assert.match(fleet.message, /is stable: .*wave 1 passed with more errors/);
  assert.doesNotMatch(fleet.message, BLIND);
  fleet.takeOver();
  await fleet.runs(60);
  assert.deepEqual(
    fleet.progress?.waves.map(({ finding }) => finding),
    ['MoreErrors', undefined],
  );
  await rollOut(fleet, []);
  assert.doesNotMatch(fleet.message, /passed with/);
});

for (const [signals, reason] of [
  [[], 'NothingToRead'],
  [['LogLines'], 'NothingToJudge'],
] as const)
  test(`a bake that has read ${signals.join() || 'nothing'} ends early with ${reason}`, async () => {
    const fleet = await createFleet();
    const waves = fleet.policy.waves.map((it) => ({ ...it, bakeMs: 120_000, minBakeMs: 30_000 }));
    fleet.policy = { ...fleet.policy, waves };
    await rollOut(fleet, [], 'not judged', () =>
      recordMeasurement(fleet, 'errors', {
        ...UNJUDGED,
        signals,
        hasSeenEnough: true,
        at: fleet.now,
      }),
    );
    assert.equal(fleet.progress?.waves[0]?.shortened?.reason, reason);
  });
