/** How long the waves wait for an app to read its files, with the default class and probe. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Running } from '../../../lib/model/situation.ts';
import {
  aCluster,
  aPolicy,
  askedPods,
  change,
} from '../../../test/node-only/fake-cluster/index.ts';

const PROBES = {
  delayMs: 0,
  failureMs: 31_000,
  readiness: { failureMs: 31_000, recoveryMs: 11_000 },
};
const WAVE = { approval: false, spread: null };
const WAVES = [
  { ...WAVE, upTo: 1, bakeMs: 120_000, minBakeMs: 30_000 },
  { ...WAVE, upTo: '100%', bakeMs: 0 },
] as const;

/**
 * The app reads the changed file so many seconds after each reload. Until then the file is in the
 * state `before`. Returns when the last wave opened and when the rollout ended, in seconds.
 */
function rollOut(readsAfter: number, before: 'Unread' | 'Unknown', isEarlier?: true) {
  const fake = aCluster(3, aPolicy({ waves: WAVES, timeoutMs: 20_000, maxUnavailable: '100%' }));
  for (const name of fake.scriptedPods.keys())
    change(fake, name, {
      probes: PROBES,
      running: { revision: 'r1', at: fake.now, proof: 'Booted' },
    });
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  const reloads = new Map<string, number>();
  const reasons = new Set<string>();
  const runningOf = (at: number): Running => {
    const readAt = at + 1000 * readsAfter;
    const isRead = fake.now >= readAt;
    const files = [
      { file: 'configmaps/web/app.conf', state: isRead ? 'Read' : before, isEarlier },
    ] as const;
    const reads = { files, startOnly: [] };
    return {
      revision: 'r2',
      at,
      proof: 'Delivered',
      isServing: true,
      reads,
      ...(isRead && { readAt }),
    };
  };
  for (let second = 0; second < 600 && fake.progress?.stable !== 'r2'; second++) {
    fake.now += 1000;
    for (const [name, at] of reloads) change(fake, name, { running: runningOf(at) });
    fake.reconcile();
    for (const { reason } of fake.progress?.reasons ?? []) reasons.add(reason);
    for (const { name } of askedPods(fake)) {
      reloads.set(name, fake.now);
      change(fake, name, { asked: null, running: runningOf(fake.now) });
    }
  }
  assert.equal(fake.progress?.outcome, 'Succeeded');
  const [first = 0, , last = 0] = reloads.values();
  const times = { firstWave: (last - first) / 1000, lastWave: (fake.now - last) / 1000 };
  return { ...times, awaitsReads: reasons.has('AwaitingReads') };
}

test("a read starts the probe's clock, so the first wave adds no timeout", () => {
  assert.equal(rollOut(0, 'Unread').firstWave, 34);
});

test('a file that is read only on request is judged as without any report', () => {
  const { firstWave, awaitsReads } = rollOut(Infinity, 'Unknown');
  assert.deepEqual([firstWave, awaitsReads], [20 + 34, false]);
});

test('an app that polls once a minute is watched from its read on, in the last wave too', () => {
  assert.deepEqual(rollOut(60, 'Unread'), {
    firstWave: 60 + 34,
    lastWave: 60 + 34,
    awaitsReads: true,
  });
});

test('an unread edit gets the whole first bake, and then goes on', () => {
  assert.deepEqual(rollOut(Infinity, 'Unread'), {
    firstWave: 121,
    lastWave: 34,
    awaitsReads: true,
  });
});

test('a file that an earlier edit left unread delays no later edit', () => {
  const { firstWave, awaitsReads } = rollOut(Infinity, 'Unread', true);
  assert.deepEqual([firstWave, awaitsReads], [20 + 34, false]);
});
