/** Which pods are searched for a rejected reload, and what follows from one. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Policy, Running, Swap } from '../../../lib/model/situation.ts';
import {
  aCluster,
  aPolicy,
  askedPods,
  change,
  recordMeasurement,
} from '../../../test/node-only/fake-cluster/index.ts';

/** Rolls out r2, which the app rejects in the first `rejections` tries. */
function rollOut(
  size: number,
  rejections: number,
  proof: Running['proof'] = 'Delivered',
  policy: Partial<Policy> = {},
  marks: Partial<Running> = {},
) {
  const waves = ([1, '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs: 30_000,
    approval: false,
    spread: null,
  }));
  const fake = aCluster(
    size,
    aPolicy({ waves, gates: [{ kind: 'errors', name: 'errors', dryRun: false }], ...policy }),
  );
  for (const name of fake.scriptedPods.keys())
    change(fake, name, { running: { revision: 'r1', at: fake.now, proof: 'Booted' } });
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  const reloads: { uid: string; revision: string; at: number }[] = [];
  const searches = new Map<string, readonly string[]>();
  const swaps: Swap[] = [];
  for (let second = 0; second < 300; second++) {
    fake.now += 1000;
    const { measure } = fake.reconcile();
    const at = fake.now;
    for (const { uid, name, asked } of askedPods(fake)) {
      const revision = asked?.revision ?? '';
      reloads.push({ uid, revision, at });
      change(fake, name, {
        asked: null,
        running: { revision, at, proof, ...marks },
      });
    }
    if (measure?.swaps === undefined) continue;
    swaps.push(...measure.swaps);
    searches.set(
      `${measure.rollout}.${measure.wave}`,
      measure.swaps.flatMap(({ peers }) => peers),
    );
    if (measure.rollout <= rejections)
      recordMeasurement(fake, 'errors', {
        kind: 'compared',
        at,
        state: 'certain',
        isRejection: true,
        message: 'rejected',
      });
  }
  return { progress: fake.progress, reloads, searches, swaps };
}

for (const size of [1, 6]) {
  test(`with ${size} pods, a typo is refused at its second rejection, after a pause on stable`, () => {
    const { progress, reloads } = rollOut(size, Infinity);
    assert.equal(reloads.map(({ revision }) => revision).join(), 'r2,r1,r2,r1');
    assert.ok((reloads[2]?.at ?? 0) - (reloads[1]?.at ?? 0) >= 25_000);
    assert.equal(progress?.quarantined.at(-1)?.reason, 'GateFailed');
  });

  test(`with ${size} pods, one stray line refuses nothing`, () => {
    assert.equal(rollOut(size, 1).progress?.outcome, 'Succeeded');
  });
}

test('the second try is compared with the pod that was rolled back', () => {
  const { reloads, searches } = rollOut(6, Infinity);
  assert.equal(searches.get('2.0')?.[0], reloads[0]?.uid);
});

test('only the first wave is searched', () => {
  assert.deepEqual([...rollOut(6, 0).searches.keys()], ['1.0']);
});

test('a pod that has confirmed its files, or had them already, is not searched', () => {
  for (const proof of ['Confirmed', 'Adopted'] as const)
    assert.equal(rollOut(2, 0, proof).searches.size, 0);
});

test('a pod that has only started new workers is searched, because they may reject the files', () => {
  const { progress, reloads, searches } = rollOut(6, Infinity, 'Confirmed', {
    verifiesWorkers: true,
  });
  assert.equal(reloads.map(({ revision }) => revision).join(), 'r2,r1,r2,r1');
  assert.equal(searches.get('2.0')?.[0], reloads[0]?.uid);
  assert.equal(progress?.quarantined.at(-1)?.reason, 'GateFailed');
  assert.deepEqual(
    [...rollOut(6, 0, 'Confirmed', { verifiesWorkers: true }).searches.keys()],
    ['1.0'],
  );
});

test('a pod that a command has confirmed is searched, because the command may ignore errors', () => {
  const { progress } = rollOut(3, Infinity, 'Confirmed', {}, { isConfirmedEarly: true });
  assert.equal(progress?.quarantined.at(-1)?.reason, 'GateFailed');
});

test('a pod that started on the edit is searched as a replaced one, in the first wave', () => {
  const { searches, swaps } = rollOut(3, 0, 'Booted');
  assert.deepEqual([...searches.keys()], ['1.0']);
  assert.ok(swaps.every(({ isReplaced, peers }) => isReplaced && peers.length === 2));
});
