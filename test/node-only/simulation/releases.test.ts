/**
 * Plays random releases, edits, undos and faults, for each kind of workload, with pins and with
 * sidecars. Checks the promises of docs/design/promises.md after every simulated second.
 *
 * A story is the run of one seed, or of a file in regressions/.
 * `fleet` is the real planner with a simulated cluster.
 * `fleet.text` is the config in the source, and `fleet.runs(n)` simulates n seconds. Codes such as
 * I14 are the numbers of the promises.
 */

import { test } from 'node:test';
import { createRestartingFleet, type Fleet } from '../fleet/index.ts';
import { assertReached, playActionsAndGates, type Reached } from './actions-and-gates.ts';
import { checkBrokenStable, isStableBroken } from './broken-stable.ts';
import { type AssertPromise, promisesOf } from './fleet-report.ts';
import { playLag } from './lag.ts';
import { checkOldCode } from './old-code.ts';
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
async function createFleet(script: Script, randomBelow: (below: number) => number): Promise<Fleet> {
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
  const fleet = createRestartingFleet(
    script.value('replicas', () => 2 + randomBelow(6)),
    'good 0',
    script.value('kind', () => (seed % 3 === 0 ? 'StatefulSet' : 'Deployment')),
    policy,
  );
  const strategy = script.optional('strategy', () => {
    if (seed % 3 === 1) return { surge: 1 + randomBelow(3), unavailable: randomBelow(2) };
    return seed % 3 === 2 ? { surge: 0, unavailable: 1 } : null;
  });
  fleet.workload = { ...fleet.workload, ...strategy };
  fleet.hasRestartOn = fleet.onlyReloads = script.value('hasSidecars', () => seed % 2 === 0);
  fleet.app.startsInMs = script.value('startsInMs', () => 1_000 * randomBelow(4));
  playLag(fleet, script);
  fleet.reconcile();
  await fleet.runs(20 + (fleet.app.probe?.periodSeconds ?? 0));
  return fleet;
}

/** `reached` collects the states that actions and gates have reached. Null plays without them. */
async function playStory(
  script: Script,
  reached: Reached | null,
  refusesWrites = false,
): Promise<void> {
  const { below: randomBelow } = seeded(script.seed);
  const fleet = await createFleet(script, randomBelow);
  const assertPromise = promisesOf(fleet);
  const checks = [
    checkReach,
    checkAvailability,
    () => checkReloadBudget(fleet, assertPromise, armed),
    checkStartingApps,
    checkBrokenStable,
    checkOldCode,
    checkDetachedPods,
  ].map((it) => it(fleet, assertPromise));
  fleet.check = () => {
    for (const check of checks) check();
  };
  const actions =
    reached &&
    playActionsAndGates(fleet, script, seeded(script.seed + 2_000_000), assertPromise, reached);

  const endRefusals = refusesWrites ? playRefusedWrites(fleet, script) : null;
  await playEvents(fleet, script, randomBelow);
  endRefusals?.();

  fleet.log('> rest');
  fleet.freeze = null;
  fleet.workload = { ...fleet.workload, wanted: Math.max(1, fleet.workload.wanted) };
  actions?.calmDown('pass');
  await checkRolloutEnds(fleet, assertPromise);
  await checkGoodRelease(fleet, assertPromise);
}

async function playEvents(
  fleet: Fleet,
  script: Script,
  randomBelow: (below: number) => number,
): Promise<void> {
  /** What the pipeline has applied, oldest first. */
  const applied = [{ hash: 'v1', text: 'good 0' }];
  const apply = async (hash: string, text: string) => {
    fleet.text = text;
    // The template comes with its config, or after it.
    const delay = script.optional('templateDelaySeconds', () =>
      randomBelow(3) === 0 ? randomBelow(5) : null,
    );
    await fleet.runs(delay ?? 0);
    fleet.release(hash);
    applied.push({ hash, text });
  };
  const drawHappening = () => HAPPENINGS[randomBelow(HAPPENINGS.length)] ?? 'wait';
  let step = 1;
  for (const happening of script.events(fleet, 14, drawHappening)) {
    step++;
    const text = `${happening.startsWith('bad') ? 'bad' : 'good'} ${step}`;
    const before = applied.at(-2);
    fleet.log(`> ${happening} ${step}`);
    if (happening.endsWith('release')) await apply(`v${step}`, text);
    else if (happening.endsWith('checksum'))
      await apply(`${fleet.templates.at(-1)?.spec}#${step}`, text);
    else if (happening.endsWith('edit')) fleet.text = text;
    else if (happening === 'template alone') await apply(`v${step}`, fleet.text);
    else if (happening === 'undo' && before) await apply(before.hash, fleet.text);
    else if (happening === 'rollback' && before) await apply(before.hash, before.text);
    else if (happening === 'freeze')
      fleet.freeze = fleet.freeze === null ? 'the namespace is frozen' : null;
    else if (happening === 'die') fleet.reconcile(true);
    else if (happening === 'drain')
      fleet.drain(script.pick('pod', fleet.pods, randomBelow)?.uid ?? '');
    else if (happening === 'scale')
      fleet.workload = {
        ...fleet.workload,
        wanted: script.value('replicas', () => randomBelow(8)),
      };
    if (happening === 'die' || happening === 'leader') fleet.takeOver();
    await fleet.runs(script.value('seconds', () => 1 + randomBelow(40)));
  }
}

/** Exactly the wanted number of pods exist, and all of them are serving. */
function hasAllPods({ serving, pods, workload }: Fleet): boolean {
  return serving.length === workload.wanted && pods.length === workload.wanted;
}

function isOver(fleet: Fleet): boolean {
  return (
    hasAllPods(fleet) &&
    fleet.progress?.candidate === null &&
    fleet.progress.phase !== 'Progressing'
  );
}

/** The last rollout must end, unless it needs a fix from a person. */
async function checkRolloutEnds(fleet: Fleet, assertPromise: AssertPromise): Promise<void> {
  const hasReason = (code: string) =>
    fleet.progress?.reasons.some(({ reason }) => reason === code) === true;
  const servesAsStableAllows = () => hasAllPods(fleet) || isStableBroken(fleet);
  // A StatefulSet cannot create a pod with its old pod spec, so the status asks for
  // `kubectl rollout undo`.
  const waitsForTemplate = () =>
    servesAsStableAllows() && hasReason('PodsWait') && hasReason('TemplateRefused');
  const restsOnBrokenStable = () =>
    isStableBroken(fleet) &&
    fleet.progress?.outcome != null &&
    fleet.pods.length >= fleet.workload.wanted &&
    !fleet.pods.some(({ isDetached }) => isDetached);
  // A rollback to a broken stable could end only by stopping the pods that serve (I15).
  const keepsLastPods = () =>
    isStableBroken(fleet) && fleet.progress?.candidate === null && hasReason('PodsWait');
  const waitsForFix = () =>
    hasReason('CannotRollBack') ||
    hasReason('AwaitingDecision') ||
    waitsForTemplate() ||
    keepsLastPods() ||
    restsOnBrokenStable();
  assertPromise(await fleet.runs(400, () => isOver(fleet) || waitsForFix()), ROLLOUT_ENDS);
  armed.count(ROLLOUT_ENDS, isOver(fleet));
}

/** Whatever happened before, a good release must reach all pods. */
async function checkGoodRelease(fleet: Fleet, assertPromise: AssertPromise): Promise<void> {
  fleet.log('> a good release');
  fleet.text = 'good at last';
  fleet.release('last');
  const hasReachedAll = () =>
    isOver(fleet) &&
    fleet.pods.every((pod) => fleet.textOf(pod) === 'good at last' && pod.templateHash === 'last');
  const { check } = fleet;
  fleet.check = () => {
    check();
    const onNewest = fleet.pods.filter(
      ({ templateHash, terminating }) => templateHash === 'last' && !terminating,
    );
    const looksFinished = onNewest.length === fleet.pods.length && hasAllPods(fleet);
    assertPromise(
      !looksFinished || fleet.with('good at last') === onNewest.length,
      'no workload looks finished on other content (I17)',
    );
  };
  assertPromise(await fleet.runs(400, hasReachedAll), 'a good release ends');
  await fleet.runs(3);
  assertPromise(
    fleet.templates.every(({ bound }) => (bound?.role ?? 'rest') === 'rest') &&
      fleet.last?.deletions.size === 0,
    'nothing is held any more (I16)',
  );
}
