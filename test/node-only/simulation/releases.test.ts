/**
 * Plays random releases, edits, undos and faults, for each kind of workload, with pins and with
 * sidecars. Checks the promises of docs/design/promises.md after every simulated second.
 *
 * A story is the run of one seed. `fleet` is the real planner with a simulated cluster.
 * `fleet.text` is the config in the source, and `fleet.runs(n)` simulates n seconds. Codes such as
 * I14 are the numbers of the promises.
 */

import { test } from 'node:test';
import { createRestartingFleet, type Fleet } from '../fleet/index.ts';
import { assertReached, playActionsAndGates, type Reached } from './actions-and-gates.ts';
import { checkBrokenStable, isStableBroken } from './broken-stable.ts';
import { type AssertPromise, promisesOf } from './fleet-report.ts';
import { applyLag, drawLag, hasLag } from './lag.ts';
import { checkOldCode } from './old-code.ts';
import { seeded } from './random.ts';
import { checkAvailability, checkReach } from './release-promises.ts';
import { areSeedsFixed, chooseSeeds, playSeeds, testFloors } from './seeds.ts';
import { checkDetachedPods, playRefusedWrites } from './refused-writes.ts';
import { armed, ROLLOUT_ENDS } from './release-floors.ts';
import { checkReloadBudget } from './slow-reloads.ts';

/**
 * These seeds reach rare states.
 * - 1025, 1064: a drain during a hold in the last bake started old code.
 * - 1132: the next template came just before the last bake, and old code started.
 * - 100000: a wave adds no pod, under a gate that compares.
 * - 100005: a StatefulSet gets a new pod spec in the second wave of an edit.
 * - 100017: a StatefulSet grows during a release.
 * - 100041: the next template comes in the last bake of a frozen rollout.
 * - 100179: drained pods of a StatefulSet have the candidate in earlier pod specs.
 * - 9120091: with `onFailure: Pause`, the pods on stable never recover.
 * - 596283057: a StatefulSet's failed template blocks an undo.
 * - 720000120: an edit crashes the only pod of a template that has passed.
 * - 1065864666: a pod is waiting for its first files when the next template passes.
 * - 283858786, 720000977: the next template ends the last bake before its gate has a result.
 * - 730000847, 730001336: a pause arrives together with that template.
 * - 385418050, 730000030, 730000584, 730001280: a canary reloads while other pods are not Ready.
 * - 596282612: an abort sends the last serving pod back to a stable revision that crashes.
 * - 730000055: a ReplicaSet has to shrink while another pod is due.
 * - 751000354, 751001542: a release is rolled back to a stable target that crashes.
 * - 753000584: a scale-up comes just after a ReplicaSet was scaled to zero.
 * - 753001028: the sources go back to an edit that a pod of an older template still has.
 * - 773001972: a drain gives the template of a frozen StatefulSet a Ready pod.
 * - 782000514, 782000922: a StatefulSet recovers by a rollback, so its next release needs waves.
 * - 782001238: a new template comes while only the pods of an undone release serve.
 * - 785000001: a StatefulSet returns to its stable spec beside the canaries of another spec.
 * - 785000904: failing canaries that had not reported to a new leader counted against stable.
 * - 785001572: a scale-up comes just after a ReplicaSet was lowered.
 * - 793000246, 793000262: the next change came just as an undo or a release was complete.
 * - 796000562, 796001698: an edit supersedes a failed last bake within the same second.
 * - 796000857: a template blocks an undo while stable crashes.
 * - 796001122: a new template comes in a freeze, during a `kubectl rollout undo` that has failed.
 * - 811000209: a failing pod gets content that the canaries of an earlier rollout still have.
 * - 811000466: pods get Ready just after an abort has lowered their ReplicaSet.
 * - 811000594: a scale from zero comes in a paused last bake, while the next template waits.
 * - 811001664: a failing canary that had not reported to a new leader was excused as unhealthy.
 * - 489659962: a template that an undo holds back ended the undo's last bake.
 */
const REGRESSIONS = [
  1025, 1064, 1132, 100000, 100005, 100017, 100041, 100179, 9120091, 596283057, 720000120,
  1065864666, 283858786, 385418050, 596282612, 720000977, 730000030, 730000055, 730000584,
  730000847, 730001280, 730001336, 751000354, 751001542, 753000584, 753001028, 773001972, 782000514,
  782000922, 782001238, 785000001, 785000904, 785001572, 793000246, 793000262, 796000562, 796000857,
  796001122, 796001698, 811000209, 811000466, 811000594, 811001664, 489659962,
];
const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 24), REGRESSIONS);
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
  playSeeds(t, stories('without actions'), (seed) => playStory(seed, null)));

test('releases keep every promise with actions and gate results', async (t) => {
  const reached: Reached = new Map();
  await playSeeds(t, stories('with actions'), (seed) => playStory(seed, reached));
  const accepted = ['pause', 'promote', 'abort', 'retry', 'goTo'].map(
    (action) => `${action} accepted`,
  );
  // Other seeds may miss a rare state by chance.
  if (areSeedsFixed)
    assertReached(reached, [...accepted, 'resumed', 'a gate passed', 'a gate failed']);
});

test('releases keep every promise while writes are refused', (t) =>
  playSeeds(
    t,
    { ...stories('with refused writes'), seeds: chooseSeeds(Number(process.env['STORIES'] ?? 24)) },
    (seed) => playStory(seed, null, true),
  ));

testFloors(armed, seeds);

/**
 * The seed selects the workload: a StatefulSet, or a Deployment with or without a surge. Even seeds
 * use sidecars, and odd seeds use pins.
 */
async function createFleet(seed: number, randomBelow: (below: number) => number): Promise<Fleet> {
  const waves = ([1, '50%', '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs: 8_000,
    approval: false,
    spread: null,
  }));
  const policy = {
    waves,
    timeoutMs: 10_000,
    releases: randomBelow(4) === 0 ? 'All' : 'WithConfig',
  } as const;
  const fleet = createRestartingFleet(
    2 + randomBelow(6),
    'good 0',
    seed % 3 === 0 ? 'StatefulSet' : 'Deployment',
    policy,
  );
  if (seed % 3 === 1)
    fleet.workload = { ...fleet.workload, surge: 1 + randomBelow(3), unavailable: randomBelow(2) };
  if (seed % 3 === 2) fleet.workload = { ...fleet.workload, surge: 0, unavailable: 1 };
  fleet.hasRestartOn = fleet.onlyReloads = seed % 2 === 0;
  fleet.app.startsInMs = 1_000 * randomBelow(4);
  if (hasLag(seed, REGRESSIONS)) applyLag(fleet, drawLag(seed));
  fleet.reconcile();
  await fleet.runs(20 + (fleet.app.probe?.periodSeconds ?? 0));
  return fleet;
}

/** `reached` collects the states that actions and gates have reached. Null plays without them. */
async function playStory(
  seed: number,
  reached: Reached | null,
  refusesWrites = false,
): Promise<void> {
  const { below: randomBelow } = seeded(seed);
  const fleet = await createFleet(seed, randomBelow);
  const assertPromise = promisesOf(fleet);
  const checks = [
    checkReach,
    checkAvailability,
    () => checkReloadBudget(fleet, assertPromise, armed),
    checkBrokenStable,
    checkOldCode,
    checkDetachedPods,
  ].map((it) => it(fleet, assertPromise));
  fleet.check = () => {
    for (const check of checks) check();
  };
  const actions =
    reached && playActionsAndGates(fleet, seeded(seed + 2_000_000), assertPromise, reached);

  const endRefusals = refusesWrites ? playRefusedWrites(fleet, seed) : null;
  await playRandomEvents(fleet, randomBelow);
  endRefusals?.();

  fleet.log('> rest');
  fleet.freeze = null;
  fleet.workload = { ...fleet.workload, wanted: Math.max(1, fleet.workload.wanted) };
  actions?.calmDown('pass');
  await checkRolloutEnds(fleet, assertPromise);
  await checkGoodRelease(fleet, assertPromise);
}

async function playRandomEvents(
  fleet: Fleet,
  randomBelow: (below: number) => number,
): Promise<void> {
  /** What the pipeline has applied, oldest first. */
  const applied = [{ hash: 'v1', text: 'good 0' }];
  const apply = async (hash: string, text: string) => {
    fleet.text = text;
    // The template comes with its config, or after it.
    await fleet.runs(randomBelow(3) === 0 ? randomBelow(5) : 0);
    fleet.release(hash);
    applied.push({ hash, text });
  };
  for (let step = 2; step < 16; step++) {
    const happening = HAPPENINGS[randomBelow(HAPPENINGS.length)] ?? 'wait';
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
      fleet.drain(fleet.pods[randomBelow(fleet.pods.length)]?.uid ?? '');
    else if (happening === 'scale') fleet.workload = { ...fleet.workload, wanted: randomBelow(8) };
    if (happening === 'die' || happening === 'leader') fleet.takeOver();
    await fleet.runs(1 + randomBelow(40));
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
