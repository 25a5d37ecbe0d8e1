/**
 * Random stories in which a Secret's old value is revoked, and its new value crashes pods (I22).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRestartingCluster, type FakeCluster } from '../fake-cluster/index.ts';
import { seeded } from './random.ts';

const SEEDS = Array.from({ length: 30 }, (_, i) => i + 1);

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`no new pod of a ${kind} gets a revoked value, and a value that works reaches all`, async () => {
    for (const seed of SEEDS) await playStory(kind, seed);
  });

test('while a Secret is deleted, not even a pod that missed its pin and fails is replaced', async () => {
  const fake = await aLeakingCluster('Deployment', 3);
  fake.cluster.webhook = 'unreachable';
  fake.drain(fake.pods[0]?.uid ?? '');
  await fake.runs(5);
  fake.cluster.webhook = 'answers';
  fake.app.stuck.add(fake.pods.at(-1)?.uid ?? '');
  revokeStable(fake);
  fake.source = { kind: 'blocked', reason: 'SourceMissing', message: 'Secret db does not exist' };
  await fake.runs(600);
  assert.equal(fake.controller.made, 4);
});

test('a pod that got the live Secret is replaced once if the old value is written back', async () => {
  const fake = await aLeakingCluster('Deployment', 3);
  revokeStable(fake);
  fake.freeze = 'a sale';
  fake.secret = 'rotated';
  await fake.runs(90);
  fake.drain(fake.serving.at(-1)?.uid ?? '');
  await fake.runs(600);
  const values = () => fake.serving.map(({ uid }) => fake.startedWith.get(uid));
  assert.deepEqual(values(), ['leaked', 'leaked', 'rotated']);

  fake.revoked = [];
  fake.freeze = null;
  fake.secret = 'leaked';
  await fake.runs(600);
  assert.deepEqual(values(), ['leaked', 'leaked', 'leaked']);
  assert.equal(fake.controller.made, 5);
});

async function playStory(kind: 'Deployment' | 'StatefulSet', seed: number): Promise<void> {
  const random = seeded(seed);
  const replicas = 2 + random.below(5);
  const fake = await aLeakingCluster(kind, replicas);
  const describe = () => `seed ${seed}:\n${fake.logEntries.map(({ what }) => what).join('\n')}`;
  revokeStable(fake);
  fake.secret = 'rubbish';
  await fake.runs(90);
  assert.match(fake.message, /not rolled back.*Secret db is revoked/, describe());
  assert.ok(fake.serving.length >= replicas - 1, describe());

  for (let step = 2; step < 6; step++) {
    random.pick([
      () => fake.drain(random.pick(fake.pods).uid),
      () => fake.takeOver(),
      () => fake.say({ abort: { by: 'alice', reason: null } }),
      () => fake.release(`v1#${step}`),
      () => fake.release('v1'),
      () => void (fake.text = `good ${step}`),
      () => void (fake.secret = `rubbish ${step}`),
    ])();
    await fake.runs(1 + random.below(60));
  }

  fake.secret = 'rotated';
  const countRotated = () =>
    fake.serving.filter(({ uid }) => fake.startedWith.get(uid) === 'rotated').length;
  const isDone = () => fake.progress?.phase === 'Healthy' && countRotated() === replicas;
  assert.ok(await fake.runs(900, isDone), describe());
  const withLeaked = [...fake.startedWith.values()].filter((it) => it === 'leaked');
  assert.equal(withLeaked.length, replicas, describe());
}

async function aLeakingCluster(
  kind: 'Deployment' | 'StatefulSet',
  replicas: number,
): Promise<FakeCluster> {
  const fake = createRestartingCluster(replicas, 'good 1', kind);
  fake.secret = 'leaked';
  fake.app.fits = (_, secret) => secret?.includes('rubbish') !== true;
  fake.reconcile();
  await fake.runs(20);
  return fake;
}

function revokeStable(fake: FakeCluster): void {
  const digest = fake.contents.get(fake.progress?.stable ?? '')?.sources[1]?.digest ?? '';
  fake.revoked = [{ name: 'db', digest }];
}
