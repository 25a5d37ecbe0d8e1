/**
 * Plays edits with `restartOn.auto` on apps that read some files again, between changes of the
 * leader and of the replicas. The apps are asked what they run, and not the status.
 */

import { test } from 'node:test';
import { KEYS } from '../fake-cluster/app-reads.ts';
import { anAutoCluster, playEdit } from '../fake-cluster/auto-cluster.ts';
import { promisesOf } from './promise-report.ts';
import { seeded } from './random.ts';
import { chooseSeeds, playSeeds } from './seeds.ts';

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 12));
const WAVES = [[1, '50%', '100%'], [1, '100%'], ['30%', '100%'], ['100%']] as const;

test('with Auto, each good edit ends up running on every pod, and no bad one does (I33)', (t) =>
  playSeeds(t, { simulation: 'auto', variant: 'with edits', seeds }, async (seed) => {
    const random = seeded(seed);
    const habits = KEYS.map(() =>
      random.pick(['rereads', 'rereads', 'ignores', 'unseen'] as const),
    );
    const bakeMs = random.pick([0, 10_000, 90_000]);
    const waves = random
      .pick(WAVES)
      .map((upTo) => ({ upTo, bakeMs, approval: false, spread: null }));
    const fake = await anAutoCluster((_, key) => habits[KEYS.indexOf(key as never)] ?? 'ignores', {
      replicas: 2 + random.below(7),
      kind: random.pick(['Deployment', 'StatefulSet'] as const),
      policy: { waves },
    });
    fake.app.readsAfterMs = random.pick([0, 3_000, 60_000]);
    const promise = promisesOf(fake);
    let parts = ['good 1', 'port 80'];
    for (let edit = 2; edit < 6; edit++) {
      const [isBad, isCalm] = [random.chance(0.3), random.chance(0.5)];
      const changed = random.pick([[0], [1], [0, 1]]);
      const next = parts.map((it, i) =>
        changed.includes(i) ? `${isBad ? 'bad' : 'good'} ${edit}` : it,
      );
      const [leaderAt, scaleAt] = [0, 0].map(() => fake.now + 1000 * random.below(150));
      fake.check = () => {
        if (isCalm) return;
        if (fake.now === leaderAt) fake.takeOver();
        if (fake.now === scaleAt)
          fake.workload = { ...fake.workload, wanted: fake.workload.wanted + 1 };
      };
      const { outcome, loaded, replaced } = await playEdit(fake, next.join(', '));
      fake.check = () => {};
      if (!isBad) parts = next;
      promise(outcome === (isBad ? 'RolledBack' : 'Succeeded'), 'the outcome fits the edit');
      promise(loaded.join() === parts.join(', '), 'all apps run the last good edit');
      const isReloaded = changed.every((i) => habits[i] === 'rereads');
      if (isCalm && !isBad && isReloaded) promise(replaced <= 1, 'at most one pod is replaced');
    }
  }));
