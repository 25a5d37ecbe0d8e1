/**
 * Plays edits on pods that reload, with a kubelet that lags and bakes that may be far too short for
 * it. Nothing else makes pods fail here, so each edit has one right outcome.
 */

import { test } from 'node:test';
import { allowedUnavailable, countReached } from '../../../operator/plan/pods/index.ts';
import { createArmedChecks } from '../../support/armed-checks.ts';
import { createRestartingFleet, type Fleet } from '../fleet/index.ts';
import { promisesOf } from './fleet-report.ts';
import { applyLag, drawLag, drawOtherPart, RELOAD_TIMEOUT_MS } from './lag.ts';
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
    const fleet = await createFleet(seed, random);
    await playGoodEdit(fleet, random);
  }));

test('an edit that breaks the readiness probe stays in the first wave, and a fix follows', (t) =>
  playSeeds(t, stories('with a bad edit'), async (seed) => {
    const random = seeded(seed);
    const fleet = await createFleet(seed, random);
    await playBadEdit(fleet, random, 'slow 1');
    await playGoodEdit(fleet, random);
  }));

test('pods that start during an edit or its rollback are not told, and catch up', (t) =>
  playSeeds(t, stories('with starting apps'), async (seed) => {
    const random = seeded(seed);
    const fleet = await createFleet(seed, random);
    const promise = promisesOf(fleet);
    fleet.check = checkStartingApps(fleet, promise);
    fleet.app.startsInMs = RELOAD_TIMEOUT_MS;
    fleet.policy = { ...fleet.policy, onFailure: 'Rollback' };
    const isGood = random.chance(0.7);
    edit(fleet, isGood ? 'good 1' : 'slow 1');
    for (let added = 0; added < 8; added++) {
      await fleet.runs(1 + random.below(20));
      fleet.workload = { ...fleet.workload, wanted: fleet.workload.wanted + 1 };
    }
    const [outcome, text] = isGood ? ['Succeeded', 'good 1'] : ['RolledBack', 'good 0'];
    const isDone = () => fleet.progress?.outcome === outcome && doAllServe(fleet, text);
    promise(await fleet.runs(2 * ROLLOUT_SECONDS, isDone), 'pods that start late catch up');
  }));

test('an edit that only a readiness gate or a proxy notices stays in the first wave, too', (t) =>
  playSeeds(t, stories('with another part'), async (seed) => {
    const random = seeded(seed);
    const fleet = await createFleet(seed, random, true);
    await playBadEdit(fleet, random, 'wrong 1');
    await playGoodEdit(fleet, random);
  }));

test('an abort takes no more pods down than the rollout may', (t) =>
  playSeeds(t, stories('with an abort'), async (seed) => {
    const random = seeded(seed);
    await playAbort(await createFleet(seed, random, random.chance(0.3)), random);
  }));

testFloors(armed, seeds);

async function createFleet(seed: number, random: Random, hasOtherPart = false): Promise<Fleet> {
  const bakeMs = random.pick([0, 3_000, 8_000, 30_000]);
  const kind = random.pick(['Deployment', 'StatefulSet'] as const);
  const fleet = createRestartingFleet(1 + random.below(8), 'good 0', kind, {
    waves: random.pick(WAVES).map((upTo) => ({ upTo, bakeMs, approval: false, spread: null })),
    maxUnavailable: random.pick([1, 2, '25%', '50%']),
    onFailure: random.pick(['Rollback', 'Pause']),
    restarts: random.pick([0, 0, 1]),
  });
  fleet.hasRestartOn = fleet.onlyReloads = true;
  fleet.now += random.below(1_000);
  const lag = drawLag(seed);
  applyLag(fleet, lag);
  const otherPart = hasOtherPart ? drawOtherPart(seed, lag.probe) : null;
  fleet.app.otherPart = otherPart;
  // The user's timeout has to allow for the time that a gate needs to recover.
  const gateMs = otherPart?.kind === 'gate' ? 1_000 * otherPart.check.periodSeconds : 0;
  fleet.policy = { ...fleet.policy, timeoutMs: RELOAD_TIMEOUT_MS + gateMs };
  await fleet.runs(60 + random.below(30));

  const checkBudget = checkReloadBudget(fleet, promisesOf(fleet), armed);
  const takeoverRate = random.pick([0, 0, 0.01]);
  fleet.check = () => {
    checkBudget();
    if (fleet.now < fleet.leaderSince + 60_000 || !random.chance(takeoverRate)) return;
    fleet.log('> leader');
    fleet.takeOver();
  };
  return fleet;
}

/** Sometimes another good edit supersedes the first. */
async function playGoodEdit(fleet: Fleet, random: Random): Promise<void> {
  const promise = promisesOf(fleet);
  const { workload, policy } = fleet;
  const needed = workload.wanted - allowedUnavailable(policy.maxUnavailable, workload.wanted);
  const firstRollout = (fleet.progress?.rollout ?? 0) + 1;
  let servedBefore = fleet.serving.length;
  const isDone = () => {
    const hasBegun = (fleet.progress?.rollout ?? 0) >= firstRollout;
    promise(!hasBegun || !hasFailed(fleet), 'a good edit with a slow reload is not refused');
    // Pods that a bad edit has left broken are not this edit's fault.
    promise(
      fleet.serving.length >= Math.min(needed, servedBefore),
      'enough pods serve during a good edit (I1)',
    );
    servedBefore = fleet.serving.length;
    return fleet.progress?.phase === 'Healthy' && doAllServe(fleet, fleet.text);
  };
  if (random.chance(0.3)) {
    edit(fleet, 'good 2');
    await fleet.runs(1 + random.below(120), isDone);
  }
  edit(fleet, 'good 3');
  promise(await fleet.runs(ROLLOUT_SECONDS, isDone), 'a good edit reaches all pods');
}

/** A person aborts a good edit that some or all pods have, and may freeze the namespace, too. */
async function playAbort(fleet: Fleet, random: Random): Promise<void> {
  const promise = promisesOf(fleet);
  const { workload, policy } = fleet;
  const waves = policy.waves.map((wave) => ({ ...wave, bakeMs: Math.max(wave.bakeMs, 30_000) }));
  fleet.policy = { ...policy, waves };
  edit(fleet, 'good 1');
  const reach = Math.min(workload.wanted, 1 + random.below(2 * workload.wanted));
  await fleet.runs(ROLLOUT_SECONDS, () => fleet.with('good 1') >= reach);
  await fleet.runs(random.below(25));
  fleet.log('> abort');
  fleet.say({ abort: { by: 'alice', reason: null } });
  if (random.chance(0.3)) fleet.freeze = 'the namespace is frozen';
  const needed = workload.wanted - allowedUnavailable(policy.maxUnavailable, workload.wanted);
  const isBack = () => {
    promise(fleet.serving.length >= needed, 'enough pods serve during a rollback (I28)');
    return fleet.progress?.outcome === 'Aborted' && doAllServe(fleet, 'good 0');
  };
  promise(await fleet.runs(ROLLOUT_SECONDS, isBack), 'all pods serve again after the rollback');
}

/** The app accepts the edit, and its pod fails a check from then on. */
async function playBadEdit(fleet: Fleet, random: Random, text: string): Promise<void> {
  const promise = promisesOf(fleet);
  const { workload, policy } = fleet;
  const reach = countReached(policy.waves[0]?.upTo ?? 0, workload.wanted);
  armed.count(FIRST_WAVE, reach < workload.wanted);
  const reached = new Set<string>();
  const runUntil = (isDone: () => boolean) =>
    fleet.runs(ROLLOUT_SECONDS, () => {
      for (const pod of fleet.pods) if (fleet.textOf(pod) === text) reached.add(pod.uid);
      promise(reached.size <= reach && fleet.progress?.outcome !== 'Succeeded', FIRST_WAVE);
      return isDone();
    });
  edit(fleet, text);
  promise(await runUntil(() => hasFailed(fleet)), 'failed readiness stops the rollout');
  const isBack = () => fleet.progress?.outcome === 'RolledBack' && doAllServe(fleet, 'good 0');
  if (policy.onFailure === 'Rollback')
    promise(await runUntil(isBack), 'all pods serve again after the rollback');
  const fixedAt = fleet.now + 1_000 * random.below(200);
  await runUntil(() => fleet.now >= fixedAt);
}

function edit(fleet: Fleet, text: string): void {
  fleet.log(`> edit ${text}`);
  fleet.text = text;
}

/** The latest rollout was refused, or has failed and is waiting for a person. */
function hasFailed({ progress }: Fleet): boolean {
  if (progress === null) return false;
  const { failed, quarantined } = progress;
  return failed !== null || quarantined.some(({ rollout }) => rollout === progress.rollout);
}

function doAllServe(fleet: Fleet, text: string): boolean {
  const { serving, workload, reloads } = fleet;
  const updated = serving.filter((pod) => fleet.textOf(pod) === text && !reloads.has(pod.uid));
  return updated.length === workload.wanted;
}
