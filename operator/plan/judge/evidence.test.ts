/**
 * How the planner tells a bad edit from the outage of a shared dependency when pods are unhealthy.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. The tests inject these
 * faults:
 * - `app.dependency = false` makes all pods unready.
 * - `app.stuck` has the pods that stay unready until they are replaced.
 * - `app.poison` is a config on which pods stop being Ready.
 * - The app crashes on `bad` config, and never becomes Ready on `slow` config.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet } from '../../../test/node-only/fleet/index.ts';
import { plan } from '../steps/index.ts';

const waves = [
  { upTo: 1, bakeMs: 60_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 60_000, approval: false, spread: null },
] as const;

const timeline = (fleet: Fleet) =>
  `${fleet.logEntries.map(({ at, what }) => `${at} ${what}`).join('\n')}\n${fleet.message}`;
const deletions = (fleet: Fleet) =>
  fleet.logEntries.filter(({ what }) => /^(delete|evict|detach|end) /.test(what)).length;

/** Six pods, the edit on one of them, and its bake under way. */
async function inTheFirstBake(text = 'good 2'): Promise<Fleet> {
  const fleet = await aRestartingFleet(6, 'good 1', 'Deployment', { waves });
  fleet.text = text;
  assert.ok(await fleet.runs(60, () => fleet.progress?.bakeStartedAt != null), timeline(fleet));
  await fleet.runs(5);
  return fleet;
}

async function inTheLastBake(
  size = 6,
  kind: 'Deployment' | 'StatefulSet' = 'Deployment',
): Promise<Fleet> {
  const fleet = await aRestartingFleet(size, 'good 1', kind, { waves });
  fleet.text = 'good 2';
  const isInLastBake = () =>
    fleet.with('good 2') === size &&
    fleet.progress?.bakeStartedAt != null &&
    fleet.progress.wave === 1;
  assert.ok(await fleet.runs(300, isInLastBake), timeline(fleet));
  return fleet;
}

test('a 15 s database outage in the last bake replaces no pod, and the edit succeeds', async () => {
  const fleet = await inTheLastBake();
  const before = deletions(fleet);
  fleet.app.dependency = false;
  await fleet.runs(15);
  fleet.app.dependency = true;
  assert.ok(await fleet.runs(200, () => fleet.progress?.outcome === 'Succeeded'), timeline(fleet));
  assert.equal(deletions(fleet), before);
});

test('if stable pods are unhealthy too, the canary rolls back and the edit is retried when they recover', async () => {
  const fleet = await inTheFirstBake();
  fleet.app.dependency = false;
  await fleet.runs(60);
  assert.equal(fleet.with('good 2'), 0, timeline(fleet));
  assert.match(
    fleet.message,
    /is not Ready any more; but only 0 of 5 pods on stable are healthy; .* will be tried again when the pods on stable have been Ready for 1m/,
  );
  assert.equal(fleet.progress?.phase, 'Progressing');
  const before = deletions(fleet);
  await fleet.runs(600);
  assert.equal(deletions(fleet), before, 'no pod is replaced while all are unhealthy');
  fleet.app.dependency = true;
  assert.ok(await fleet.runs(600, () => fleet.progress?.outcome === 'Succeeded'), timeline(fleet));
  assert.deepEqual([fleet.with('good 2'), fleet.progress?.startedBy], [6, { kind: 'SecondTry' }]);
});

test('a standby that is never Ready does not keep an edit from its second try', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.app.stuck.add(fleet.pods[0]?.uid ?? '');
  await fleet.runs(100);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(60, () => fleet.progress?.bakeStartedAt != null), timeline(fleet));
  fleet.app.dependency = false;
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.quarantined[0]?.reason === 'Undecided'),
    timeline(fleet),
  );
  fleet.app.dependency = true;
  assert.ok(
    await fleet.runs(300, () => fleet.progress?.startedBy?.kind === 'SecondTry'),
    timeline(fleet),
  );
});

test('an edit is refused if its second try is also inconclusive', async () => {
  const fleet = await inTheFirstBake();
  for (let i = 0; i < 2; i++) {
    fleet.app.dependency = false;
    await fleet.runs(60);
    fleet.app.dependency = true;
    await fleet.runs(20);
    if (i === 0)
      assert.ok(
        await fleet.runs(200, () => fleet.progress?.bakeStartedAt != null),
        timeline(fleet),
      );
  }
  assert.deepEqual([fleet.progress?.phase, fleet.with('good 1')], ['Degraded', 6], timeline(fleet));
});

test('only the canary is unhealthy: the edit is refused, and the reason says what was compared', async () => {
  const fleet = await aRestartingFleet(6, 'good 1', 'Deployment', { waves });
  fleet.text = 'bad 2';
  assert.ok(await fleet.runs(200, () => fleet.progress?.outcome === 'RolledBack'), timeline(fleet));
  assert.match(
    fleet.message,
    /^web-\d+ failed on \w+: container app ended with exit code 1: bad; 6 of 6 pods on stable are healthy/,
  );
});

test('a pod that was unhealthy before the rollout does not make a failure inconclusive', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', { waves });
  const [unhealthy] = fleet.pods;
  fleet.app.stuck.add(unhealthy?.uid ?? '');
  await fleet.runs(100);
  fleet.text = 'slow 2';
  assert.ok(
    await fleet.runs(600, () => fleet.progress?.quarantined[0] !== undefined),
    timeline(fleet),
  );
  assert.notEqual(fleet.progress?.quarantined[0]?.reason, 'Undecided', timeline(fleet));
});

test('an edit succeeds for an app that needs four starts while it waits for its proxy', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves });
  fleet.app.failedStarts = 3;
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(600, () => fleet.progress?.outcome === 'Succeeded'), timeline(fleet));
});

test('with one replica, an edit is refused if the new pod fails and the old one is healthy', async () => {
  const fleet = await aRestartingFleet(1, 'good 1', 'Deployment', { waves });
  fleet.text = 'bad 2';
  assert.ok(await fleet.runs(200, () => fleet.progress?.phase === 'Degraded'), timeline(fleet));
  assert.match(fleet.message, /1 of 1 pods on stable are healthy/);
});

test('with no pod left on stable, the second try succeeds if a restart cures the unhealthy pods', async () => {
  const fleet = await inTheLastBake();
  for (const { uid } of fleet.pods) fleet.app.stuck.add(uid);
  assert.ok(await fleet.runs(900, () => fleet.progress?.outcome === 'Succeeded'), timeline(fleet));
  assert.equal(fleet.with('good 2'), 6);
});

test('with no pod left on stable, the edit is rolled back if only a replacement on stable recovers', async () => {
  const fleet = await inTheLastBake();
  fleet.app.poison = 'good 2';
  let fewest = 6;
  fleet.check = () => {
    fewest = Math.min(fewest, fleet.pods.filter(({ terminating }) => !terminating).length);
  };
  assert.ok(
    await fleet.runs(
      900,
      () => fleet.progress?.outcome === 'RolledBack' && fleet.with('good 1') === 6,
    ),
    timeline(fleet),
  );
  assert.ok(fewest >= 4, `only ${fewest} of 6 pods were left`);
});

test('with no pod left on stable, an outage replaces few pods, and the edit is tried again after it', async () => {
  const fleet = await inTheLastBake();
  const before = deletions(fleet);
  fleet.app.dependency = false;
  await fleet.runs(100);
  assert.ok(deletions(fleet) - before <= 3, timeline(fleet));
  assert.equal(fleet.progress?.quarantined[0]?.reason, 'Undecided');
  fleet.app.dependency = true;
  assert.ok(await fleet.runs(900, () => fleet.progress?.outcome === 'Succeeded'), timeline(fleet));
});

test('one pod of a StatefulSet that crashes in the last bake fails it', async () => {
  const fleet = await inTheLastBake(6, 'StatefulSet');
  // The fake app tells pods apart only by the Secret that they started with.
  fleet.startedWith.set(fleet.pods.find(({ name }) => name === 'web-0')?.uid ?? '', 'primary');
  fleet.app.fits = (_, secret) => secret !== 'primary';
  assert.ok(await fleet.runs(300, () => fleet.progress?.outcome != null), timeline(fleet));
  assert.equal(fleet.progress?.outcome, 'RolledBack');
});

test('the hold of a release does not expire while its canary fails in an outage', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves, onFailure: 'Pause' });
  const isMoving = () => fleet.last?.heldTemplates?.map((it) => it.isMoving);
  fleet.text = 'good 2';
  fleet.release('v2');
  await fleet.runs(20);
  assert.deepEqual(isMoving(), [true]);
  fleet.app.dependency = false;
  await fleet.runs(60);
  assert.deepEqual(isMoving(), [false], timeline(fleet));
});

for (const onFailure of ['Rollback', 'Pause'] as const)
  test(`the progress names the failed canary, with onFailure: ${onFailure}`, async () => {
    const fleet = await aRestartingFleet(3, 'good 1', 'StatefulSet', { waves, onFailure });
    fleet.text = 'bad';
    assert.ok(await fleet.runs(300, () => fleet.progress?.phase === 'Degraded'), timeline(fleet));
    await fleet.runs(1);
    const [failure] = fleet.progress?.podFailures ?? [];
    assert.ok(failure && fleet.message.startsWith(failure.message), fleet.message);
    assert.equal(failure.pod, 'web-2');
  });

test('an app that takes 20 s to give up on its database gets a second try at its second exit on stable', async () => {
  const fleet = await inTheLastBake(3);
  fleet.app.fits = (text) => text !== 'good 2';
  const isBack = () => fleet.progress?.outcome === 'RolledBack' && fleet.with('good 1') === 3;
  assert.ok(await fleet.runs(120, isBack), timeline(fleet));

  // The fake app exits at once, so the slow exits are written by hand.
  const situation = fleet.situation();
  const pods = situation.pods.map(({ pin, ...pod }) => ({
    ...pod,
    ready: false,
    startedAt: [pod.bornAt + 21_000],
    pin: { ...(pin ?? assert.fail()), exits: 2, readyAt: null, firstReadyAt: null },
  }));
  const { progress } = plan({ ...situation, pods, now: fleet.now + 41_000 });
  assert.equal(progress.quarantined.at(-1)?.reason, 'Undecided');
});
