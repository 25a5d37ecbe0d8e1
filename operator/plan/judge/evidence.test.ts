/**
 * How the planner tells a bad edit from the outage of a shared dependency when pods are unhealthy.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. The tests inject these
 * faults:
 * - `app.dependency = false` makes all pods unready.
 * - `app.stuck` has the pods that stay unready until they are replaced.
 * - `app.poison` is a config on which pods stop being Ready.
 * - The app crashes on `bad` config, and never becomes Ready on `slow` config.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aRestartingCluster,
  type FakeCluster,
} from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from '../steps/index.ts';

const waves = [
  { upTo: 1, bakeMs: 60_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 60_000, approval: false, spread: null },
] as const;

const timeline = (fake: FakeCluster) =>
  `${fake.logEntries.map(({ at, what }) => `${at} ${what}`).join('\n')}\n${fake.message}`;
const deletions = (fake: FakeCluster) =>
  fake.logEntries.filter(({ what }) => /^(delete|evict|detach|end) /.test(what)).length;

/** Six pods, the edit on one of them, and its bake under way. */
async function inTheFirstBake(text = 'good 2'): Promise<FakeCluster> {
  const fake = await aRestartingCluster(6, 'good 1', 'Deployment', { waves });
  fake.text = text;
  assert.ok(await fake.runs(60, () => fake.progress?.bakeStartedAt != null), timeline(fake));
  await fake.runs(5);
  return fake;
}

async function inTheLastBake(
  size = 6,
  kind: 'Deployment' | 'StatefulSet' = 'Deployment',
): Promise<FakeCluster> {
  const fake = await aRestartingCluster(size, 'good 1', kind, { waves });
  fake.text = 'good 2';
  const isInLastBake = () =>
    fake.with('good 2') === size &&
    fake.progress?.bakeStartedAt != null &&
    fake.progress.wave === 1;
  assert.ok(await fake.runs(300, isInLastBake), timeline(fake));
  return fake;
}

test('a 15 s database outage in the last bake replaces no pod, and the edit succeeds', async () => {
  const fake = await inTheLastBake();
  const before = deletions(fake);
  fake.app.dependency = false;
  await fake.runs(15);
  fake.app.dependency = true;
  assert.ok(await fake.runs(200, () => fake.progress?.outcome === 'Succeeded'), timeline(fake));
  assert.equal(deletions(fake), before);
});

test('if stable pods are unhealthy too, the canary rolls back and the edit is retried when they recover', async () => {
  const fake = await inTheFirstBake();
  fake.app.dependency = false;
  await fake.runs(60);
  assert.equal(fake.with('good 2'), 0, timeline(fake));
  assert.match(
    fake.message,
    /is not Ready any more; but only 0 of 5 pods on stable are healthy; .* will be tried again when the pods on stable have been Ready for 1m/,
  );
  assert.equal(fake.progress?.phase, 'Progressing');
  const before = deletions(fake);
  await fake.runs(600);
  assert.equal(deletions(fake), before, 'no pod is replaced while all are unhealthy');
  fake.app.dependency = true;
  assert.ok(await fake.runs(600, () => fake.progress?.outcome === 'Succeeded'), timeline(fake));
  assert.deepEqual([fake.with('good 2'), fake.progress?.startedBy], [6, { kind: 'SecondTry' }]);
});

test('a standby that is never Ready does not keep an edit from its second try', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves });
  fake.app.stuck.add(fake.pods[0]?.uid ?? '');
  await fake.runs(100);
  fake.text = 'good 2';
  assert.ok(await fake.runs(60, () => fake.progress?.bakeStartedAt != null), timeline(fake));
  fake.app.dependency = false;
  assert.ok(
    await fake.runs(100, () => fake.progress?.quarantined[0]?.reason === 'Undecided'),
    timeline(fake),
  );
  fake.app.dependency = true;
  assert.ok(
    await fake.runs(300, () => fake.progress?.startedBy?.kind === 'SecondTry'),
    timeline(fake),
  );
});

test('an edit is refused if its second try is also inconclusive', async () => {
  const fake = await inTheFirstBake();
  for (let i = 0; i < 2; i++) {
    fake.app.dependency = false;
    await fake.runs(60);
    fake.app.dependency = true;
    await fake.runs(20);
    if (i === 0)
      assert.ok(await fake.runs(200, () => fake.progress?.bakeStartedAt != null), timeline(fake));
  }
  assert.deepEqual([fake.progress?.phase, fake.with('good 1')], ['Degraded', 6], timeline(fake));
});

test('only the canary is unhealthy: the edit is refused, and the reason says what was compared', async () => {
  const fake = await aRestartingCluster(6, 'good 1', 'Deployment', { waves });
  fake.text = 'bad 2';
  assert.ok(await fake.runs(200, () => fake.progress?.outcome === 'RolledBack'), timeline(fake));
  assert.match(
    fake.message,
    /^web-\d+ failed on \w+: container app ended with exit code 1: bad; 6 of 6 pods on stable are healthy/,
  );
});

test('a pod that was unhealthy before the rollout does not make a failure inconclusive', async () => {
  const fake = await aRestartingCluster(2, 'good 1', 'Deployment', { waves });
  const [unhealthy] = fake.pods;
  fake.app.stuck.add(unhealthy?.uid ?? '');
  await fake.runs(100);
  fake.text = 'slow 2';
  assert.ok(
    await fake.runs(600, () => fake.progress?.quarantined[0] !== undefined),
    timeline(fake),
  );
  assert.notEqual(fake.progress?.quarantined[0]?.reason, 'Undecided', timeline(fake));
});

test('an edit succeeds for an app that needs four starts while it waits for its proxy', async () => {
  const fake = await aRestartingCluster(3, 'good 1', 'Deployment', { waves });
  fake.app.failedStarts = 3;
  fake.text = 'good 2';
  assert.ok(await fake.runs(600, () => fake.progress?.outcome === 'Succeeded'), timeline(fake));
});

test('with one replica, an edit is refused if the new pod fails and the old one is healthy', async () => {
  const fake = await aRestartingCluster(1, 'good 1', 'Deployment', { waves });
  fake.text = 'bad 2';
  assert.ok(await fake.runs(200, () => fake.progress?.phase === 'Degraded'), timeline(fake));
  assert.match(fake.message, /1 of 1 pods on stable are healthy/);
});

test('with no pod left on stable, the second try succeeds if a restart cures the unhealthy pods', async () => {
  const fake = await inTheLastBake();
  for (const { uid } of fake.pods) fake.app.stuck.add(uid);
  assert.ok(await fake.runs(900, () => fake.progress?.outcome === 'Succeeded'), timeline(fake));
  assert.equal(fake.with('good 2'), 6);
});

test('with no pod left on stable, the edit is rolled back if only a replacement on stable recovers', async () => {
  const fake = await inTheLastBake();
  fake.app.poison = 'good 2';
  let fewest = 6;
  fake.check = () => {
    fewest = Math.min(fewest, fake.pods.filter(({ terminating }) => !terminating).length);
  };
  assert.ok(
    await fake.runs(
      900,
      () => fake.progress?.outcome === 'RolledBack' && fake.with('good 1') === 6,
    ),
    timeline(fake),
  );
  assert.ok(fewest >= 4, `only ${fewest} of 6 pods were left`);
});

test('with no pod left on stable, an outage replaces few pods, and the edit is tried again after it', async () => {
  const fake = await inTheLastBake();
  const before = deletions(fake);
  fake.app.dependency = false;
  await fake.runs(100);
  assert.ok(deletions(fake) - before <= 3, timeline(fake));
  assert.equal(fake.progress?.quarantined[0]?.reason, 'Undecided');
  fake.app.dependency = true;
  assert.ok(await fake.runs(900, () => fake.progress?.outcome === 'Succeeded'), timeline(fake));
});

test('one pod of a StatefulSet that crashes in the last bake fails it', async () => {
  const fake = await inTheLastBake(6, 'StatefulSet');
  // The fake app tells pods apart only by the Secret that they started with.
  fake.startedWith.set(fake.pods.find(({ name }) => name === 'web-0')?.uid ?? '', 'primary');
  fake.app.fits = (_, secret) => secret !== 'primary';
  assert.ok(await fake.runs(300, () => fake.progress?.outcome != null), timeline(fake));
  assert.equal(fake.progress?.outcome, 'RolledBack');
});

test('the hold of a release does not expire while its canary fails in an outage', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment', { waves, onFailure: 'Pause' });
  const isMoving = () => fake.last?.fencedTemplates?.map((it) => it.isMoving);
  fake.text = 'good 2';
  fake.release('v2');
  await fake.runs(20);
  assert.deepEqual(isMoving(), [true]);
  fake.app.dependency = false;
  await fake.runs(60);
  assert.deepEqual(isMoving(), [false], timeline(fake));
});

for (const [what, isMoving] of [
  ['bakes', true],
  ['awaits an approval', false],
  ['is frozen, and has got a pod without a pin', false],
] as const)
  for (const text of ['good 1', 'good 2'])
    test(`without the webhook, Kubernetes ${isMoving ? 'may' : 'may not'} finish a release with ${text} that ${what}`, async () => {
      const approval = what === 'awaits an approval';
      const fake = await aRestartingCluster(4, 'good 1', 'Deployment', {
        releases: 'All',
        waves: waves.map((it, i) => ({ ...it, approval: approval && i > 0 })),
      });
      fake.text = text;
      fake.release('v2');
      await fake.runs(approval ? 300 : 15);
      if (what.startsWith('is frozen')) {
        fake.freeze = 'a sale';
        await fake.runs(1);
        fake.change(fake.pods[0]?.uid ?? '', { terminating: true, phase: 'ended' });
      }
      fake.cluster.webhook = 'unreachable';
      fake.isWebhookAway = true;
      await fake.runs(4);
      const fences = fake.last?.fencedTemplates?.map((it) => it.isMoving);
      assert.deepEqual(fences, [isMoving], timeline(fake));
    });

for (const onFailure of ['Rollback', 'Pause'] as const)
  test(`the progress names the failed canary, with onFailure: ${onFailure}`, async () => {
    const fake = await aRestartingCluster(3, 'good 1', 'StatefulSet', { waves, onFailure });
    fake.text = 'bad';
    assert.ok(await fake.runs(300, () => fake.progress?.phase === 'Degraded'), timeline(fake));
    await fake.runs(1);
    const [failure] = fake.progress?.podFailures ?? [];
    assert.ok(failure && fake.message.startsWith(failure.message), fake.message);
    assert.equal(failure.pod, 'web-2');
  });

test('an app that takes 20 s to give up on its database gets a second try at its second exit on stable', async () => {
  const fake = await inTheLastBake(3);
  fake.app.fits = (text) => text !== 'good 2';
  const isBack = () => fake.progress?.outcome === 'RolledBack' && fake.with('good 1') === 3;
  assert.ok(await fake.runs(120, isBack), timeline(fake));

  // The fake app exits at once, so the slow exits are written by hand.
  const situation = fake.situation();
  const pods = situation.pods.map(({ pin, ...pod }) => ({
    ...pod,
    ready: false,
    startedAt: [pod.bornAt + 21_000],
    pin: { ...(pin ?? assert.fail()), exits: 2, readyAt: null, firstReadyAt: null },
  }));
  const { progress } = plan({ ...situation, pods, now: fake.now + 41_000 });
  assert.equal(progress.quarantined.at(-1)?.reason, 'Undecided');
});
