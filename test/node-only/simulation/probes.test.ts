/**
 * Plays edits on pods that reload, with a kubelet that lags and bakes that may be far too short for
 * it. Nothing else makes pods fail here, so each edit has one right outcome.
 */

import { test } from 'node:test';
import { allowedUnavailable, countReached } from '../../../operator/plan/pods/index.ts';
import { createArmedChecks } from '../../support/armed-checks.ts';
import { createRestartingCluster, type FakeCluster } from '../fake-cluster/index.ts';
import { applyLag, drawLag, drawOtherPart, RELOAD_TIMEOUT_MS } from './lag.ts';
import { promisesOf } from './promise-report.ts';
import { type Random, seeded } from './random.ts';
import { chooseSeeds, playSeeds, testFloors } from './seeds.ts';
import { checkReloadBudget, FEW_GO_BACK, FEW_RELOAD } from './slow-reloads.ts';
import { checkStartingApps } from './starting-apps.ts';

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 40));
const stories = (variant: string) => ({ simulation: 'probes', variant, seeds });

const FIRST_WAVE = 'an edit that breaks the readiness probe stays in the first wave (I25)';
const armed = createArmedChecks({ [FIRST_WAVE]: 70, [FEW_RELOAD]: 100, [FEW_GO_BACK]: 100 });

const WAVES = [
  [1, '50%', '100%'],
  [1, '100%'],
  [1, 2, '100%'],
  ['30%', '100%'],
] as const;

/** Only catches a hang: eight pods may each wait 94 s for their probe, and so may each wave. */
const ROLLOUT_SECONDS = 1_800;

test('a good edit with a slow reload reaches all pods, and enough of them serve', (t) =>
  playSeeds(t, stories('with a good edit'), async (seed) => {
    const random = seeded(seed);
    const fake = await createTestApp(seed, random);
    await playGoodEdit(fake, random);
  }));

test('an edit that breaks the readiness probe stays in the first wave, and a fix follows', (t) =>
  playSeeds(t, stories('with a bad edit'), async (seed) => {
    const random = seeded(seed);
    const fake = await createTestApp(seed, random);
    await playBadEdit(fake, random, 'slow 1');
    await playGoodEdit(fake, random);
  }));

test('pods that start during an edit or its rollback are not told, and catch up', (t) =>
  playSeeds(t, stories('with starting apps'), async (seed) => {
    const random = seeded(seed);
    const fake = await createTestApp(seed, random);
    const promise = promisesOf(fake);
    fake.check = checkStartingApps(fake, promise);
    fake.app.startsInMs = RELOAD_TIMEOUT_MS;
    fake.policy = { ...fake.policy, onFailure: 'Rollback' };
    const isGood = random.chance(0.7);
    edit(fake, isGood ? 'good 1' : 'slow 1');
    for (let added = 0; added < 8; added++) {
      await fake.runs(1 + random.below(20));
      fake.workload = { ...fake.workload, wanted: fake.workload.wanted + 1 };
    }
    const [outcome, text] = isGood ? ['Succeeded', 'good 1'] : ['RolledBack', 'good 0'];
    const isDone = () => fake.progress?.outcome === outcome && doAllServe(fake, text);
    promise(await fake.runs(2 * ROLLOUT_SECONDS, isDone), 'pods that start late catch up');
  }));

test('an edit that only a readiness gate or a proxy notices stays in the first wave, too', (t) =>
  playSeeds(t, stories('with another part'), async (seed) => {
    const random = seeded(seed);
    const fake = await createTestApp(seed, random, true);
    await playBadEdit(fake, random, 'wrong 1');
    await playGoodEdit(fake, random);
  }));

test('an abort takes no more pods down than the rollout may', (t) =>
  playSeeds(t, stories('with an abort'), async (seed) => {
    const random = seeded(seed);
    await playAbort(await createTestApp(seed, random, random.chance(0.3)), random);
  }));

testFloors(armed, seeds);

async function createTestApp(
  seed: number,
  random: Random,
  hasOtherPart = false,
): Promise<FakeCluster> {
  const bakeMs = random.pick([0, 3_000, 8_000, 30_000]);
  const kind = random.pick(['Deployment', 'StatefulSet'] as const);
  const fake = createRestartingCluster(1 + random.below(8), 'good 0', kind, {
    waves: random.pick(WAVES).map((upTo) => ({ upTo, bakeMs, approval: false, spread: null })),
    maxUnavailable: random.pick([1, 2, '25%', '50%']),
    onFailure: random.pick(['Rollback', 'Pause']),
    restarts: random.pick([0, 0, 1]),
  });
  fake.hasRestartOn = fake.onlyReloads = true;
  fake.now += random.below(1_000);
  const lag = drawLag(seed);
  applyLag(fake, lag);
  const otherPart = hasOtherPart ? drawOtherPart(seed, lag.probe) : null;
  fake.app.otherPart = otherPart;
  // The user's timeout has to allow for the time that a gate needs to recover.
  const gateMs = otherPart?.kind === 'gate' ? 1_000 * otherPart.check.periodSeconds : 0;
  fake.policy = { ...fake.policy, timeoutMs: RELOAD_TIMEOUT_MS + gateMs };
  await fake.runs(60 + random.below(30));

  const checkBudget = checkReloadBudget(fake, promisesOf(fake), armed);
  const takeoverRate = random.pick([0, 0, 0.01]);
  fake.check = () => {
    checkBudget();
    if (fake.now < fake.leaderSince + 60_000 || !random.chance(takeoverRate)) return;
    fake.log('> leader');
    fake.takeOver();
  };
  return fake;
}

/** Sometimes another good edit supersedes the first. */
async function playGoodEdit(fake: FakeCluster, random: Random): Promise<void> {
  const promise = promisesOf(fake);
  const { workload, policy } = fake;
  const needed = workload.wanted - allowedUnavailable(policy.maxUnavailable, workload.wanted);
  const firstRollout = (fake.progress?.rollout ?? 0) + 1;
  let servedBefore = fake.serving.length;
  const isDone = () => {
    const hasBegun = (fake.progress?.rollout ?? 0) >= firstRollout;
    promise(!hasBegun || !hasFailed(fake), 'a good edit with a slow reload is not refused');
    // Pods that a bad edit has left broken are not this edit's fault.
    promise(
      fake.serving.length >= Math.min(needed, servedBefore),
      'enough pods serve during a good edit (I1)',
    );
    servedBefore = fake.serving.length;
    return fake.progress?.phase === 'Healthy' && doAllServe(fake, fake.text);
  };
  if (random.chance(0.3)) {
    edit(fake, 'good 2');
    await fake.runs(1 + random.below(120), isDone);
  }
  edit(fake, 'good 3');
  promise(await fake.runs(ROLLOUT_SECONDS, isDone), 'a good edit reaches all pods');
}

/** A person aborts a good edit that some or all pods have, and may freeze the namespace, too. */
async function playAbort(fake: FakeCluster, random: Random): Promise<void> {
  const promise = promisesOf(fake);
  const { workload, policy } = fake;
  const waves = policy.waves.map((wave) => ({ ...wave, bakeMs: Math.max(wave.bakeMs, 30_000) }));
  fake.policy = { ...policy, waves };
  edit(fake, 'good 1');
  const reach = Math.min(workload.wanted, 1 + random.below(2 * workload.wanted));
  await fake.runs(ROLLOUT_SECONDS, () => fake.with('good 1') >= reach);
  await fake.runs(random.below(25));
  fake.log('> abort');
  fake.say({ abort: { by: 'alice', reason: null } });
  if (random.chance(0.3)) fake.freeze = 'the namespace is frozen';
  const needed = workload.wanted - allowedUnavailable(policy.maxUnavailable, workload.wanted);
  const isBack = () => {
    promise(fake.serving.length >= needed, 'enough pods serve during a rollback (I28)');
    return fake.progress?.outcome === 'Aborted' && doAllServe(fake, 'good 0');
  };
  promise(await fake.runs(ROLLOUT_SECONDS, isBack), 'all pods serve again after the rollback');
}

/** The app accepts the edit, and its pod fails a check from then on. */
async function playBadEdit(fake: FakeCluster, random: Random, text: string): Promise<void> {
  const promise = promisesOf(fake);
  const { workload, policy } = fake;
  const reach = countReached(policy.waves[0]?.upTo ?? 0, workload.wanted);
  armed.count(FIRST_WAVE, reach < workload.wanted);
  const reached = new Set<string>();
  const runUntil = (isDone: () => boolean) =>
    fake.runs(ROLLOUT_SECONDS, () => {
      for (const pod of fake.pods) if (fake.textOf(pod) === text) reached.add(pod.uid);
      promise(reached.size <= reach && fake.progress?.outcome !== 'Succeeded', FIRST_WAVE);
      return isDone();
    });
  edit(fake, text);
  promise(await runUntil(() => hasFailed(fake)), 'failed readiness stops the rollout');
  const isBack = () => fake.progress?.outcome === 'RolledBack' && doAllServe(fake, 'good 0');
  if (policy.onFailure === 'Rollback')
    promise(await runUntil(isBack), 'all pods serve again after the rollback');
  const fixedAt = fake.now + 1_000 * random.below(200);
  await runUntil(() => fake.now >= fixedAt);
}

function edit(fake: FakeCluster, text: string): void {
  fake.log(`> edit ${text}`);
  fake.text = text;
}

/** The latest rollout was refused, or has failed and is waiting for a person. */
function hasFailed({ progress }: FakeCluster): boolean {
  if (progress === null) return false;
  const { failed, quarantined } = progress;
  return failed !== null || quarantined.some(({ rollout }) => rollout === progress.rollout);
}

function doAllServe(fake: FakeCluster, text: string): boolean {
  const { serving, workload, reloads } = fake;
  const updated = serving.filter((pod) => fake.textOf(pod) === text && !reloads.has(pod.uid));
  return updated.length === workload.wanted;
}
