/**
 * I34 in docs/design/promises.md: after an outage or a restore, we start no pod on content older
 * than what every serving pod runs. Each story releases, edits and rotates while no leader runs.
 *
 * A version's number says how new it is: `good 2` is older than `bad 3`.
 */

import { test } from 'node:test';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { createArmedChecks } from '../../support/armed-checks.ts';
import { createRestartingCluster, type FakeCluster } from '../fake-cluster/index.ts';
import { seeded } from './random.ts';
import { BrokenPromise, chooseSeeds, playSeeds, testFloors } from './seeds.ts';

const NOTHING_OLDER = 'no pod starts on content older than what every serving pod runs (I34)';
const PODS_STAY = 'a bad edit after an outage takes at most one serving pod away (I15)';
const FIX_ARRIVES = 'after an outage, a good edit reaches all pods (I21)';
const armed = createArmedChecks({ [NOTHING_OLDER]: 50, [PODS_STAY]: 15 });

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 30));

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`the pods of a ${kind} do not go back after an outage`, (t) =>
    playSeeds(t, { simulation: 'outages', variant: `with a ${kind}`, seeds }, (seed) =>
      play(kind, seed),
    ));
testFloors(armed, seeds);

async function play(kind: 'Deployment' | 'StatefulSet', seed: number): Promise<void> {
  const random = seeded(seed);
  const fake = createRestartingCluster(2 + random.below(4), 'good 1', kind);
  fake.secret = 'password 1';
  fake.isSecretRenewed = random.below(2) === 0;
  fake.app.readsOnce = true;
  fake.reconcile();
  await fake.runs(60);
  const check = (promise: string, holds: boolean) => {
    if (!holds)
      throw new BrokenPromise(
        promise,
        fake.logEntries.slice(-40).map(({ at, what }) => `${at} ${what}`),
      );
  };

  let version = 1;
  const edit = (quality: string) => {
    fake.text = `${quality} ${++version}`;
    fake.log(`> config ${fake.text}`);
  };
  const rotate = () => {
    fake.secret = `password ${++version}`;
    fake.log(`> secret ${fake.secret}`);
  };
  fake.isLeaderAway = true;
  for (let releases = 1 + random.below(2); releases > 0; releases--) {
    edit('good');
    if (random.below(2) === 0) rotate();
    fake.release(random.pick([`v1#${version}`, `v${version}`]));
    await fake.runs(60);
  }
  random.pick([() => edit('bad'), () => edit('bad'), () => edit('good'), rotate, () => {}])();
  if (random.below(4) === 0) fake.workload = { ...fake.workload, wanted: fake.workload.wanted + 1 };
  await fake.runs(30);
  if (random.below(6) === 0) restore(fake);

  const [servingBefore, isEditBad] = [fake.serving.length, fake.text.startsWith('bad')];
  const oldest = [0, 1].map((i) =>
    Math.min(...fake.serving.map((pod) => versionsOf(fake, pod)[i] ?? 0)),
  );
  const known = new Set(fake.pods.map(({ uid }) => uid));
  fake.check = () => {
    for (const pod of fake.pods.filter(({ uid, begunAt }) => begunAt && !known.has(uid)))
      check(
        NOTHING_OLDER,
        versionsOf(fake, pod).every((it, i) => it >= (oldest[i] ?? 0)),
      );
    if (fake.text.startsWith('bad')) check(PODS_STAY, fake.serving.length >= servingBefore - 1);
  };
  fake.log('> leader');
  fake.takeOver();
  await fake.runs(random.below(30));
  fake.workload = { ...fake.workload, wanted: fake.workload.wanted + 1 };
  await fake.runs(300);
  armed.count(
    NOTHING_OLDER,
    fake.pods.some(({ uid }) => !known.has(uid)),
  );
  armed.count(PODS_STAY, isEditBad);

  edit('good');
  const hasFix = (pod: Pod) => versionsOf(fake, pod)[0] === version;
  const isDone = () =>
    fake.progress?.phase === 'Healthy' &&
    fake.serving.filter(hasFix).length === fake.workload.wanted;
  check(FIX_ARRIVES, await fake.runs(1_200, isDone));
}

/** The policy loses its status. No pod has a pin, so `<source>-stable` does not count. */
function restore(fake: FakeCluster): void {
  fake.log('> restore');
  fake.progress = null;
  fake.knownTemplates = undefined;
  fake.table = [];
}

/** The numbers of the config and of the password that the pod has started with. */
function versionsOf(fake: FakeCluster, pod: Pod): readonly number[] {
  const text = fake.liveTexts.get(pod.uid) ?? fake.textOf(pod);
  return [text, fake.startedWith.get(pod.uid) ?? ''].map((it) => Number(it.split(' ')[1]));
}
