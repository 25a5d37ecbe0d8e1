/** A shared dependency is away, or an edit is bad: what pods that are unhealthy prove, and what the operator does to them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet, type Fleet } from '../../../test/fleet/index.ts';

const waves = [
  { upTo: 1, bakeMs: 60_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 60_000, approval: false, spread: null },
] as const;

const story = (fleet: Fleet) =>
  `${fleet.told.map(({ at, what }) => `${at} ${what}`).join('\n')}\n${fleet.message}`;
const deletions = (fleet: Fleet) =>
  fleet.told.filter(({ what }) => /^(delete|evict|detach|end) /.test(what)).length;

/** Six pods, the edit on one of them, and its bake under way. */
async function inTheFirstBake(text = 'good 2'): Promise<Fleet> {
  const fleet = await aRestartingFleet(6, 'good 1', 'Deployment', { waves });
  fleet.text = text;
  assert.ok(await fleet.runs(60, () => fleet.progress?.bakeStartedAt != null), story(fleet));
  await fleet.runs(5);
  return fleet;
}

async function inTheLastBake(size = 6): Promise<Fleet> {
  const fleet = await aRestartingFleet(size, 'good 1', 'Deployment', { waves });
  fleet.text = 'good 2';
  const isThere = () =>
    fleet.with('good 2') === size &&
    fleet.progress?.bakeStartedAt != null &&
    fleet.progress.wave === 1;
  assert.ok(await fleet.runs(300, isThere), story(fleet));
  return fleet;
}

test('a database is away for 15 s in the last bake: no pod is replaced, and the edit succeeds', async () => {
  const fleet = await inTheLastBake();
  const before = deletions(fleet);
  fleet.app.dependency = false;
  await fleet.runs(15);
  fleet.app.dependency = true;
  assert.ok(await fleet.runs(200, () => fleet.progress?.outcome === 'Succeeded'), story(fleet));
  assert.equal(deletions(fleet), before);
});

test('pods on the edit and on stable are unhealthy: the canary goes back, nothing is refused, and the edit is tried once more when stable is well', async () => {
  const fleet = await inTheFirstBake();
  fleet.app.dependency = false;
  await fleet.runs(60);
  assert.equal(fleet.with('good 2'), 0, story(fleet));
  assert.match(
    fleet.message,
    /is not Ready any more; but only 0 of 5 pods on stable are healthy; .* is tried once more when the pods on stable have been healthy/,
  );
  assert.equal(fleet.progress?.phase, 'Progressing');
  const before = deletions(fleet);
  await fleet.runs(600);
  assert.equal(deletions(fleet), before, 'while all are unhealthy, nobody is replaced');
  fleet.app.dependency = true;
  assert.ok(await fleet.runs(600, () => fleet.progress?.outcome === 'Succeeded'), story(fleet));
  assert.deepEqual([fleet.with('good 2'), fleet.progress?.startedBy], [6, { kind: 'SecondTry' }]);
});

test('a standby that is never Ready does not keep an edit from its second try', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.app.stuck.add(fleet.pods[0]?.uid ?? '');
  await fleet.runs(100);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(60, () => fleet.progress?.bakeStartedAt != null), story(fleet));
  fleet.app.dependency = false;
  assert.ok(
    await fleet.runs(100, () => fleet.progress?.quarantined[0]?.reason === 'Undecided'),
    story(fleet),
  );
  fleet.app.dependency = true;
  assert.ok(
    await fleet.runs(300, () => fleet.progress?.startedBy?.kind === 'SecondTry'),
    story(fleet),
  );
});

test('the second try proves nothing either: then the edit is refused', async () => {
  const fleet = await inTheFirstBake();
  for (let i = 0; i < 2; i++) {
    fleet.app.dependency = false;
    await fleet.runs(60);
    fleet.app.dependency = true;
    await fleet.runs(20);
    if (i === 0)
      assert.ok(await fleet.runs(200, () => fleet.progress?.bakeStartedAt != null), story(fleet));
  }
  assert.deepEqual([fleet.progress?.phase, fleet.with('good 1')], ['Degraded', 6], story(fleet));
});

test('only the canary is unhealthy: the edit is refused, and the reason says what was compared', async () => {
  const fleet = await aRestartingFleet(6, 'good 1', 'Deployment', { waves });
  fleet.text = 'bad 2';
  assert.ok(await fleet.runs(200, () => fleet.progress?.outcome === 'RolledBack'), story(fleet));
  assert.match(
    fleet.message,
    /^web-\d+ failed on \w+: container app ended with exit code 1: bad; 6 of 6 pods on stable are healthy/,
  );
});

test('a pod that was unhealthy before the rollout excuses nothing', async () => {
  const fleet = await aRestartingFleet(2, 'good 1', 'Deployment', { waves });
  const [unhealthy] = fleet.pods;
  fleet.app.stuck.add(unhealthy?.uid ?? '');
  await fleet.runs(100);
  fleet.text = 'slow 2';
  assert.ok(
    await fleet.runs(600, () => fleet.progress?.quarantined[0] !== undefined),
    story(fleet),
  );
  assert.notEqual(fleet.progress?.quarantined[0]?.reason, 'Undecided', story(fleet));
});

test('an app that needs four starts until its proxy is there gets the edit', async () => {
  const fleet = await aRestartingFleet(3, 'good 1', 'Deployment', { waves });
  fleet.app.failedStarts = 3;
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(600, () => fleet.progress?.outcome === 'Succeeded'), story(fleet));
});

test('one replica fails on the edit beside the pod on stable, which is well: the edit is refused', async () => {
  const fleet = await aRestartingFleet(1, 'good 1', 'Deployment', { waves });
  fleet.text = 'bad 2';
  assert.ok(await fleet.runs(200, () => fleet.progress?.phase === 'Degraded'), story(fleet));
  assert.match(fleet.message, /1 of 1 pods on stable are healthy/);
});

test('nobody is left on stable, and all are unhealthy until they start again: a restart was all that they needed, and the edit stays', async () => {
  const fleet = await inTheLastBake();
  for (const { uid } of fleet.pods) fleet.app.stuck.add(uid);
  assert.ok(await fleet.runs(900, () => fleet.progress?.outcome === 'Succeeded'), story(fleet));
  assert.equal(fleet.with('good 2'), 6);
});

test('nobody is left on stable, and only the pod on stable gets well: the edit is refused, and the others follow', async () => {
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
    story(fleet),
  );
  assert.ok(fewest >= 4, `${fewest} of 6 pods were there`);
});

test('nobody is left on stable, and nothing helps: pods go back one after each timeout, and the rollout waits', async () => {
  const fleet = await inTheLastBake();
  const before = deletions(fleet);
  fleet.app.dependency = false;
  await fleet.runs(100);
  assert.ok(deletions(fleet) - before <= 3, story(fleet));
  assert.equal(fleet.progress?.phase, 'Degraded');
  assert.match(fleet.message, /no pod is left on stable, so two pods are replaced/);
  fleet.app.dependency = true;
  assert.ok(await fleet.runs(900, () => fleet.progress?.outcome === 'Succeeded'), story(fleet));
});
