/**
 * Random stories in which a Secret's old value is revoked, and its new value crashes pods (I22).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRestartingFleet, type Fleet } from '../fleet/index.ts';
import { seeded } from './random.ts';

const SEEDS = Array.from({ length: 30 }, (_, i) => i + 1);

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`no new pod of a ${kind} gets a revoked value, and a value that works reaches all`, async () => {
    for (const seed of SEEDS) await playStory(kind, seed);
  });

test('while a Secret is deleted, not even a pod that missed its pin and fails is replaced', async () => {
  const fleet = await aLeakingFleet('Deployment', 3);
  fleet.cluster.webhook = 'unreachable';
  fleet.drain(fleet.pods[0]?.uid ?? '');
  await fleet.runs(5);
  fleet.cluster.webhook = 'answers';
  fleet.app.stuck.add(fleet.pods.at(-1)?.uid ?? '');
  revokeStable(fleet);
  fleet.source = { kind: 'held', reason: 'SourceMissing', message: 'Secret db does not exist' };
  await fleet.runs(600);
  assert.equal(fleet.controller.made, 4);
});

test('a pod that got the live Secret is replaced once if the old value is written back', async () => {
  const fleet = await aLeakingFleet('Deployment', 3);
  revokeStable(fleet);
  fleet.freeze = 'a sale';
  fleet.secret = 'rotated';
  await fleet.runs(90);
  fleet.drain(fleet.serving.at(-1)?.uid ?? '');
  await fleet.runs(600);
  const values = () => fleet.serving.map(({ uid }) => fleet.startedWith.get(uid));
  assert.deepEqual(values(), ['leaked', 'leaked', 'rotated']);

  fleet.revoked = [];
  fleet.freeze = null;
  fleet.secret = 'leaked';
  await fleet.runs(600);
  assert.deepEqual(values(), ['leaked', 'leaked', 'leaked']);
  assert.equal(fleet.controller.made, 5);
});

async function playStory(kind: 'Deployment' | 'StatefulSet', seed: number): Promise<void> {
  const random = seeded(seed);
  const replicas = 2 + random.below(5);
  const fleet = await aLeakingFleet(kind, replicas);
  const describe = () => `seed ${seed}:\n${fleet.logEntries.map(({ what }) => what).join('\n')}`;
  revokeStable(fleet);
  fleet.secret = 'rubbish';
  await fleet.runs(90);
  assert.match(fleet.message, /not rolled back.*Secret db is revoked/, describe());
  assert.ok(fleet.serving.length >= replicas - 1, describe());

  for (let step = 2; step < 6; step++) {
    random.pick([
      () => fleet.drain(random.pick(fleet.pods).uid),
      () => fleet.takeOver(),
      () => fleet.say({ abort: { by: 'alice', reason: null } }),
      () => fleet.release(`v1#${step}`),
      () => fleet.release('v1'),
      () => void (fleet.text = `good ${step}`),
      () => void (fleet.secret = `rubbish ${step}`),
    ])();
    await fleet.runs(1 + random.below(60));
  }

  fleet.secret = 'rotated';
  const countRotated = () =>
    fleet.serving.filter(({ uid }) => fleet.startedWith.get(uid) === 'rotated').length;
  const isDone = () => fleet.progress?.phase === 'Healthy' && countRotated() === replicas;
  assert.ok(await fleet.runs(900, isDone), describe());
  const withLeaked = [...fleet.startedWith.values()].filter((it) => it === 'leaked');
  assert.equal(withLeaked.length, replicas, describe());
}

async function aLeakingFleet(kind: 'Deployment' | 'StatefulSet', replicas: number): Promise<Fleet> {
  const fleet = createRestartingFleet(replicas, 'good 1', kind);
  fleet.secret = 'leaked';
  fleet.app.fits = (_, secret) => secret?.includes('rubbish') !== true;
  fleet.reconcile();
  await fleet.runs(20);
  return fleet;
}

function revokeStable(fleet: Fleet): void {
  const digest = fleet.contents.get(fleet.progress?.stable ?? '')?.sources[1]?.digest ?? '';
  fleet.revoked = [{ name: 'db', digest }];
}
