/** A canary fails the gate `errors`. What does its rollback prove? */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ComparisonVerdict } from '../../../lib/model/situation.ts';
import {
  aCluster,
  aPolicy,
  askedPods,
  change,
  recordMeasurement,
} from '../../../test/node-only/fake-cluster/index.ts';

type Result = Omit<ComparisonVerdict, 'kind' | 'message'>;
type Given = {
  readonly size?: number;
  readonly fault?: Result;
  /** What the gate finds `seconds` after the rollback. */
  readonly back?: Result;
  readonly seconds?: number;
  /** A pod on stable is unready for a moment during the bake. */
  readonly blinks?: true;
};

const SEVERE = { state: 'certain', isSevere: true } as const;
const REJECTION = { ...SEVERE, isRejection: true } as const;
const RECOVERED = { state: 'alike', hasRecovered: true } as const;

const USUAL = { size: 3, fault: SEVERE, back: RECOVERED, seconds: 15 };

function rollOut(given: Given) {
  const { size, fault, back, seconds, blinks } = { ...USUAL, ...given };
  const waves = ([1, '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs: 120_000,
    approval: false,
    spread: null,
  }));
  const gates = [{ kind: 'errors', name: 'errors', dryRun: false }] as const;
  const fake = aCluster(size, aPolicy({ waves, gates }));
  const names = [...fake.scriptedPods.keys()];
  for (const name of names)
    change(fake, name, { running: { revision: 'r1', at: fake.now, proof: 'Booted' } });
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  const reloads: { name: string; revision: string; at: number }[] = [];
  const began = fake.now;
  let searchesLog = false;
  const countsFrom = new Set<number | undefined>();
  for (let second = 0; second < 400; second++) {
    fake.now += 1000;
    const { measure } = fake.reconcile();
    const at = fake.now;
    for (const { name, asked } of askedPods(fake)) {
      const revision = asked?.revision ?? '';
      reloads.push({ name, revision, at });
      change(fake, name, { asked: null, running: { revision, at, proof: 'Confirmed' } });
    }
    const other = names.find((it) => it !== reloads[0]?.name) ?? '';
    if (blinks && (second === 10 || second === 12))
      change(fake, other, { ready: second === 12, readySince: at });
    if (measure === null) continue;
    countsFrom.add(measure.reloadedAt);
    searchesLog ||= measure.isAfterRollback === true && measure.swaps !== undefined;
    const [result, afterSeconds] = measure.isAfterRollback ? [back, seconds] : [fault, 25];
    if (at >= measure.since + 1000 * afterSeconds)
      recordMeasurement(fake, 'errors', { kind: 'compared', at, message: 'bad', ...result });
  }
  const revisions = reloads.map(({ revision }) => revision).join();
  const pause = ((reloads[2]?.at ?? Infinity) - (reloads[1]?.at ?? began)) / 1000;
  return { progress: fake.progress, revisions, pause, searchesLog, countsFrom, reloads };
}

for (const [fault, what] of [
  [SEVERE, 'fails most requests'],
  [REJECTION, 'rejects the files'],
] as const)
  test(`a pod that ${what}, and recovers on the old files, refuses the edit by itself`, () => {
    const { progress, revisions, searchesLog } = rollOut({ fault });
    assert.equal(revisions, 'r2,r1');
    assert.equal(searchesLog, fault === REJECTION);
    assert.partialDeepStrictEqual(progress, {
      phase: 'Degraded',
      outcome: 'RolledBack',
      quarantined: [
        { reason: 'GateFailed', message: 'gate errors: bad; the rollback has cured that' },
      ],
    });
  });

for (const [why, given, maxPause] of [
  ['the fault is not severe', { fault: { state: 'certain' } }, 5],
  ['the pod fails on the old files, too', { back: { state: 'rising' } }, 20],
  ['the pod shows no work', { back: { state: 'not judged' } }, 30],
  ['the recovery comes so late that a warm-up explains it', { seconds: 35 }, 30],
  ['a pod on stable has not served all the time', { blinks: true }, 5],
  ['an only pod has rejected the files', { size: 1, fault: REJECTION }, 125],
] satisfies [string, Given, number][])
  test(`the edit keeps its second try if ${why}`, () => {
    const { revisions, pause } = rollOut(given);
    assert.equal(revisions, 'r2,r1,r2,r1');
    assert.ok(pause <= maxPause, `${pause} s`);
  });

test('the gate counts from each reload, but gives a complaint about the old files its whole time', () => {
  const severe = rollOut({ fault: SEVERE });
  assert.deepEqual([...severe.countsFrom], [severe.reloads[0]?.at, severe.reloads[1]?.at]);
  const rejected = rollOut({ fault: REJECTION });
  assert.deepEqual([...rejected.countsFrom], [rejected.reloads[0]?.at, undefined]);
});
