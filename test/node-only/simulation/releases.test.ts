/**
 * Plays random releases, edits, undos and faults, for each kind of workload, with pins and with
 * sidecars. Checks the promises of docs/design/promises.md after every simulated second.
 *
 * A story is the run of one seed, or of a file in regressions/.
 * `fake` is the real planner with a simulated cluster.
 * `fake.text` is the config in the source, and `fake.runs(n)` simulates n seconds. Codes such as
 * I14 are the numbers of the promises.
 */

import { test } from 'node:test';
import { createRestartingCluster, type FakeCluster } from '../fake-cluster/index.ts';
import { assertReached, playActionsAndGates, type Reached } from './actions-and-gates.ts';
import { checkBrokenStable, isStableBroken } from './broken-stable.ts';
import { playLag } from './lag.ts';
import { checkOldCode } from './old-code.ts';
import { type AssertPromise, promisesOf } from './promise-report.ts';
import { seeded } from './random.ts';
import { checkDetachedPods, playRefusedWrites } from './refused-writes.ts';
import { armed, ROLLOUT_ENDS } from './release-floors.ts';
import { checkAvailability, checkReach } from './release-promises.ts';
import type { Script } from './script.ts';
import { areSeedsFixed, chooseSeeds, playSeeds, testFloors } from './seeds.ts';
import { checkReloadBudget } from './slow-reloads.ts';
import { checkStartingApps } from './starting-apps.ts';

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 24));
const stories = (variant: string) => ({ simulation: 'releases', variant, seeds });

/**
 * The random events. One that is listed twice is twice as likely.
 * - `release` changes the config and the pod spec. `checksum` changes the config and an annotation.
 * - `undo` applies the previous template. `rollback` also applies the previous config.
 * - `leader` changes the leader. With `die`, the old one first crashes between recording and
 *   acting.
 */
const HAPPENINGS = [
  ...([
    'release',
    'release',
    'checksum',
    'bad release',
    'bad checksum',
    'template alone',
    'edit',
    'bad edit',
    'undo',
    'rollback',
  ] as const),
  ...(['drain', 'scale', 'die', 'leader', 'freeze', 'wait', 'wait'] as const),
];

test('releases keep every promise', (t) =>
  playSeeds(t, stories('without actions'), (_, script) => playStory(script, null)));

test('releases keep every promise with actions and gate results', async (t) => {
  const reached: Reached = new Map();
  await playSeeds(t, stories('with actions'), (_, script) => playStory(script, reached));
  const accepted = ['pause', 'promote', 'abort', 'retry', 'goTo'].map(
    (action) => `${action} accepted`,
  );
  // Other seeds may miss a rare state by chance.
  if (areSeedsFixed)
    assertReached(reached, [...accepted, 'resumed', 'a gate passed', 'a gate failed']);
});

test('releases keep every promise while writes are refused', (t) =>
  playSeeds(t, stories('with refused writes'), (_, script) => playStory(script, null, true)));

testFloors(armed, seeds);

/**
 * The seed selects the workload: a StatefulSet, or a Deployment with or without a surge. Even seeds
 * use sidecars, and odd seeds use pins.
 */
async function createTestApp(
  script: Script,
  randomBelow: (below: number) => number,
): Promise<FakeCluster> {
  const { seed } = script;
  const waves = ([1, '50%', '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs: 8_000,
    approval: false,
    spread: null,
  }));
  const policy = {
    waves,
    timeoutMs: 10_000,
    releases: script.value('releases', () => (randomBelow(4) === 0 ? 'All' : 'WithConfig')),
  } as const;
  const fake = createRestartingCluster(
    script.value('replicas', () => 2 + randomBelow(6)),
    'good 0',
    script.value('kind', () => (seed % 3 === 0 ? 'StatefulSet' : 'Deployment')),
    policy,
  );
  const strategy = script.optional('strategy', () => {
    if (seed % 3 === 1) return { surge: 1 + randomBelow(3), unavailable: randomBelow(2) };
    return seed % 3 === 2 ? { surge: 0, unavailable: 1 } : null;
  });
  fake.workload = { ...fake.workload, ...strategy };
  fake.hasRestartOn = fake.onlyReloads = script.value('hasSidecars', () => seed % 2 === 0);
  fake.app.startsInMs = script.value('startsInMs', () => 1_000 * randomBelow(4));
  playLag(fake, script);
  fake.reconcile();
  await fake.runs(20 + (fake.app.probe?.periodSeconds ?? 0));
  return fake;
}

/** `reached` collects the states that actions and gates have reached. Null plays without them. */
async function playStory(
  script: Script,
  reached: Reached | null,
  refusesWrites = false,
): Promise<void> {
  const { below: randomBelow } = seeded(script.seed);
  const fake = await createTestApp(script, randomBelow);
  const assertPromise = promisesOf(fake);
  const checks = [
    checkReach,
    checkAvailability,
    () => checkReloadBudget(fake, assertPromise, armed),
    checkStartingApps,
    checkBrokenStable,
    checkOldCode,
    checkDetachedPods,
  ].map((it) => it(fake, assertPromise));
  fake.check = () => {
    for (const check of checks) check();
  };
  const actions =
    reached &&
    playActionsAndGates(fake, script, seeded(script.seed + 2_000_000), assertPromise, reached);

  const endRefusals = refusesWrites ? playRefusedWrites(fake, script) : null;
  await playEvents(fake, script, randomBelow);
  endRefusals?.();

  fake.log('> rest');
  fake.freeze = null;
  fake.workload = { ...fake.workload, wanted: Math.max(1, fake.workload.wanted) };
  actions?.calmDown('pass');
  await checkRolloutEnds(fake, assertPromise);
  await checkGoodRelease(fake, assertPromise);
}

async function playEvents(
  fake: FakeCluster,
  script: Script,
  randomBelow: (below: number) => number,
): Promise<void> {
  /** What the pipeline has applied, oldest first. */
  const applied = [{ hash: 'v1', text: 'good 0' }];
  const apply = async (hash: string, text: string) => {
    fake.text = text;
    // The template comes with its config, or after it.
    const delay = script.optional('templateDelaySeconds', () =>
      randomBelow(3) === 0 ? randomBelow(5) : null,
    );
    await fake.runs(delay ?? 0);
    fake.release(hash);
    applied.push({ hash, text });
  };
  const drawHappening = () => HAPPENINGS[randomBelow(HAPPENINGS.length)] ?? 'wait';
  let step = 1;
  for (const happening of script.events(fake, 14, drawHappening)) {
    step++;
    const text = `${happening.startsWith('bad') ? 'bad' : 'good'} ${step}`;
    const before = applied.at(-2);
    fake.log(`> ${happening} ${step}`);
    if (happening.endsWith('release')) await apply(`v${step}`, text);
    else if (happening.endsWith('checksum'))
      await apply(`${fake.templates.at(-1)?.spec}#${step}`, text);
    else if (happening.endsWith('edit')) fake.text = text;
    else if (happening === 'template alone') await apply(`v${step}`, fake.text);
    else if (happening === 'undo' && before) await apply(before.hash, fake.text);
    else if (happening === 'rollback' && before) await apply(before.hash, before.text);
    else if (happening === 'freeze')
      fake.freeze = fake.freeze === null ? 'the namespace is frozen' : null;
    else if (happening === 'die') fake.reconcile(true);
    else if (happening === 'drain')
      fake.drain(script.pick('pod', fake.pods, randomBelow)?.uid ?? '');
    else if (happening === 'scale')
      fake.workload = {
        ...fake.workload,
        wanted: script.value('replicas', () => randomBelow(8)),
      };
    if (happening === 'die' || happening === 'leader') fake.takeOver();
    await fake.runs(script.value('seconds', () => 1 + randomBelow(40)));
  }
}

/** Exactly the wanted number of pods exist, and all of them are serving. */
function hasAllPods({ serving, pods, workload }: FakeCluster): boolean {
  return serving.length === workload.wanted && pods.length === workload.wanted;
}

function isOver(fake: FakeCluster): boolean {
  return (
    hasAllPods(fake) && fake.progress?.candidate === null && fake.progress.phase !== 'Progressing'
  );
}

/** The last rollout must end, unless it needs a fix from a person. */
async function checkRolloutEnds(fake: FakeCluster, assertPromise: AssertPromise): Promise<void> {
  const hasReason = (code: string) =>
    fake.progress?.reasons.some(({ reason }) => reason === code) === true;
  const servesAsStableAllows = () => hasAllPods(fake) || isStableBroken(fake);
  // A StatefulSet cannot create a pod with its old pod spec, so the status asks for
  // `kubectl rollout undo`.
  const waitsForTemplate = () =>
    servesAsStableAllows() && hasReason('PodsWait') && hasReason('TemplateRefused');
  const restsOnBrokenStable = () =>
    isStableBroken(fake) &&
    fake.progress?.outcome != null &&
    fake.pods.length >= fake.workload.wanted &&
    !fake.pods.some(({ isDetached }) => isDetached);
  // A rollback to a broken stable could end only by stopping the pods that serve (I15).
  const keepsLastPods = () =>
    isStableBroken(fake) && fake.progress?.candidate === null && hasReason('PodsWait');
  const waitsForFix = () =>
    hasReason('CannotRollBack') ||
    hasReason('AwaitingDecision') ||
    waitsForTemplate() ||
    keepsLastPods() ||
    restsOnBrokenStable();
  assertPromise(await fake.runs(400, () => isOver(fake) || waitsForFix()), ROLLOUT_ENDS);
  armed.count(ROLLOUT_ENDS, isOver(fake));
}

/** Whatever happened before, a good release must reach all pods. */
async function checkGoodRelease(fake: FakeCluster, assertPromise: AssertPromise): Promise<void> {
  fake.log('> a good release');
  fake.text = 'good at last';
  fake.release('last');
  const hasReachedAll = () =>
    isOver(fake) &&
    fake.pods.every((pod) => fake.textOf(pod) === 'good at last' && pod.templateHash === 'last');
  const { check } = fake;
  fake.check = () => {
    check();
    const onNewest = fake.pods.filter(
      ({ templateHash, terminating }) => templateHash === 'last' && !terminating,
    );
    const looksFinished = onNewest.length === fake.pods.length && hasAllPods(fake);
    assertPromise(
      !looksFinished || fake.with('good at last') === onNewest.length,
      'no workload looks finished on other content (I17)',
    );
  };
  assertPromise(await fake.runs(400, hasReachedAll), 'a good release ends');
  await fake.runs(3);
  assertPromise(
    fake.templates.every(({ bound }) => (bound?.role ?? 'rest') === 'rest') &&
      fake.last?.deletions.size === 0,
    'nothing is held any more (I16)',
  );
}
