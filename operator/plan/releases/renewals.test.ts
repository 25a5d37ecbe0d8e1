/**
 * Tests the rollout of renewals: changes that a machine writes, such as a new password.
 *
 * The fleet is a simulated workload (test/node-only/fleet). Setting `fleet.text` edits its
 * ConfigMap, and `fleet.with(text)` counts the pods on that content. `fleet.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. Setting `fleet.secret`
 * renews the Secret, and `app.fits` says with which config and Secret the app can run.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRestartingFleet, type Fleet } from '../../../test/node-only/fleet/index.ts';
import { testRenewals } from '../../../test/support/renewal-stories.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

// Runs the scripts in test/node-only/scenarios/renewals. In them, people edit the sources A and B,
// and a machine renews the Secret P. `A0` is version 0 of A.
testRenewals('what pods get next', async (fits) => {
  const fleet = createRestartingFleet(4, 'A0 B0', 'Deployment', { waves });
  fleet.secret = 'P0';
  fleet.app.fits = (text, secret) => fits(text, secret ?? '');
  await fleet.runs(10);
  const seen = new Set(['A0 B0 P0']);
  return async (written, renewed) => {
    const got: string[] = [];
    fleet.check = () => {
      for (const pod of fleet.pods) {
        const content = `${fleet.textOf(pod)} ${fleet.startedWith.get(pod.uid)}`;
        if (pod.begunAt === undefined || seen.has(content)) continue;
        seen.add(content);
        got.push(`${content} ${pod.readySince === undefined ? 'fails' : 'runs'}`);
      }
      assert.ok(fleet.serving.length >= 4, 'the desired number of pods is serving');
    };
    fleet.text = written;
    fleet.secret = renewed;
    await fleet.runs(700);
    return got;
  };
});

async function aRenewedFleet(
  replicas = 6,
  kind: 'Deployment' | 'StatefulSet' = 'Deployment',
): Promise<Fleet> {
  const fleet = createRestartingFleet(replicas, 'good 1', kind, { waves });
  fleet.secret = 'p1';
  await fleet.runs(15 + replicas);
  assert.equal(fleet.serving.length, replicas);
  fleet.logEntries.length = 0;
  return fleet;
}

const countPodsWithSecret = (fleet: Fleet, secret: string) =>
  fleet.pods.filter(({ uid, terminating }) => !terminating && fleet.startedWith.get(uid) === secret)
    .length;
const allPodsRenewed = (fleet: Fleet) => () =>
  countPodsWithSecret(fleet, fleet.secret ?? '') === fleet.workload.wanted &&
  fleet.pods.length === fleet.workload.wanted;

test('the renewal after a failed one rolls out immediately', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.app.fits = (_, secret) => secret !== 'rubbish';
  fleet.secret = 'rubbish';
  await fleet.runs(100);
  assert.equal(fleet.progress?.outcome, 'RolledBack');
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(60, allPodsRenewed(fleet)), fleet.message);
});

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`a renewal replaces one pod of a ${kind}, then all`, async () => {
    const fleet = await aRenewedFleet(6, kind);
    const renewedPodCounts = new Set<number>();
    fleet.check = () => {
      renewedPodCounts.add(countPodsWithSecret(fleet, 'p2'));
      assert.ok(
        fleet.serving.length >= (kind === 'Deployment' ? 6 : 5),
        'a Deployment keeps all pods serving, and a StatefulSet all but one',
      );
    };
    fleet.secret = 'p2';
    fleet.reconcile();

    assert.ok(await fleet.runs(100, allPodsRenewed(fleet)), JSON.stringify(fleet.logEntries));
    assert.deepEqual([...renewedPodCounts].slice(0, 2), [0, 1]);
    await fleet.runs(10);
    assert.deepEqual(
      [fleet.progress?.phase, fleet.progress?.rollout, fleet.progress?.startedBy],
      ['Healthy', 1, { kind: 'Renewal' }],
    );
  });

test('renewals replace pods at most once in ten minutes', async () => {
  const fleet = await aRenewedFleet(2);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(60, () => fleet.progress?.outcome === 'Succeeded'));
  const at = fleet.progress?.renewedAt ?? 0;
  fleet.secret = 'p3';
  await fleet.runs(500);
  assert.equal(countPodsWithSecret(fleet, 'p3'), 0);
  assert.match(fleet.message, /is waiting: the next renewal may begin at /);
  assert.notEqual(fleet.progress?.phase, 'Healthy');
  assert.ok(await fleet.runs(200, allPodsRenewed(fleet)));
  assert.ok((fleet.progress?.renewedAt ?? 0) >= at + 600_000);
});

test('a change just after a renewal has begun joins it', async () => {
  const fleet = await aRenewedFleet(6);
  fleet.secret = 'p2';
  await fleet.runs(4);
  fleet.secret = 'p3';
  assert.ok(await fleet.runs(100, allPodsRenewed(fleet)), fleet.message);
});

test('a renewal waits for a progressing rollout to finish', async () => {
  const fleet = await aRenewedFleet(4);
  fleet.text = 'good 2';
  await fleet.runs(4);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(100, allPodsRenewed(fleet)), fleet.message);
  // 12 pods were created: 4 at the start, 4 for the edit and 4 for the renewal.
  assert.deepEqual([fleet.with('good 2'), fleet.controller.made], [4, 12]);
});

test('a release gets its edit and its new Secret at once', async () => {
  const fleet = await aRenewedFleet(4);
  fleet.text = 'good 2';
  fleet.secret = 'p2';
  fleet.release('v2');
  assert.ok(await fleet.runs(100, allPodsRenewed(fleet)), fleet.message);
  assert.deepEqual([fleet.with('good 2'), fleet.controller.made], [4, 8]);
});

test('a workload restart retries a refused password, which may have become valid', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.app.fits = (_, secret) => secret === 'p1';
  fleet.secret = 'p2';
  await fleet.runs(100);
  fleet.app.fits = () => true;
  fleet.release('v1#restarted');
  assert.ok(await fleet.runs(100, allPodsRenewed(fleet)), fleet.message);
});

test('a renewal ignores windows, and approvals if the policy says so, but waits during a freeze', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.policy = {
    ...fleet.policy,
    renewalsSkipApproval: true,
    waves: waves.map((wave) => ({ ...wave, approval: true })),
  };
  fleet.window = { open: false, changesAt: fleet.now + 86_400_000 };
  fleet.freeze = 'the namespace shop is frozen: sale';
  fleet.secret = 'p2';
  await fleet.runs(60);
  assert.equal(countPodsWithSecret(fleet, 'p2'), 0);
  assert.match(fleet.message, /is waiting: the namespace shop is frozen: sale$/);
  assert.equal(fleet.last?.isRenewalStopped, true);
  fleet.freeze = null;
  assert.ok(await fleet.runs(60, allPodsRenewed(fleet)), fleet.message);
});

test('an edit does not hide a renewal that is waiting for approval', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.policy = { ...fleet.policy, waves: waves.map((wave) => ({ ...wave, approval: true })) };
  fleet.secret = 'p2';
  await fleet.runs(60);
  fleet.text = 'good 2';
  await fleet.runs(60);
  const rollout = fleet.last?.progress.rollout;
  assert.match(fleet.message, /^a Secret was renewed.* is waiting for approval/);
  await fleet.runs(300);
  assert.equal(fleet.last?.progress.rollout, rollout);
  assert.deepEqual([countPodsWithSecret(fleet, 'p2'), fleet.with('good 2')], [0, 0]);
});

test('a renewal must pass the same gates as an edit', async () => {
  const fleet = await aRenewedFleet(4);
  fleet.policy = { ...fleet.policy, gates: [{ kind: 'answers', name: 'health', failures: 1 }] };
  fleet.secret = 'p2';
  await fleet.runs(600);
  assert.equal(countPodsWithSecret(fleet, 'p2'), 1);
  assert.match(fleet.message, /these gates must pass: health/);
});

test('a rollout that waits for approval does not hold a renewal', async () => {
  const fleet = await aRenewedFleet(4);
  fleet.policy = {
    ...fleet.policy,
    renewalsSkipApproval: true,
    waves: waves.map((wave, i) => ({ ...wave, approval: i > 0 })),
  };
  fleet.text = 'good 2';
  await fleet.runs(60);
  assert.match(fleet.message, /is waiting for approval/);
  fleet.secret = 'p2';
  assert.ok(
    await fleet.runs(100, allPodsRenewed(fleet)),
    JSON.stringify(fleet.logEntries.slice(-9)),
  );
  await fleet.runs(40);
  assert.deepEqual([fleet.with('good 1'), fleet.with('good 2')], [3, 1]);
  assert.match(fleet.message, /is waiting for approval$/);
});

for (const replicas of [1, 4])
  test(`a broken renewal reaches one pod of ${replicas} and is rolled back`, async () => {
    const fleet = await aRenewedFleet(replicas);
    fleet.app.fits = (_, secret) => secret !== 'p2';
    fleet.check = () =>
      assert.ok(countPodsWithSecret(fleet, 'p2') <= 1 && fleet.serving.length >= replicas);
    fleet.secret = 'p2';
    await fleet.runs(1000);
    assert.deepEqual(
      [fleet.progress?.outcome, countPodsWithSecret(fleet, 'p1')],
      ['RolledBack', replicas],
    );
    assert.equal(fleet.progress?.phase, 'Degraded');
  });

test('a new policy replaces no existing pod until the next renewal', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.pods = fleet.pods.map((pod) => {
    const { slot, ...older } = pod;
    assert.ok(slot);
    return { ...older, refersTo: ['ConfigMap/web', 'Secret/db'] };
  });
  fleet.progress = null;
  await fleet.runs(60);
  assert.deepEqual(
    fleet.logEntries.filter(({ what }) => what.startsWith('detach')),
    [],
  );
  assert.match(fleet.message, /no pod is known to run anything else$/);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(100, allPodsRenewed(fleet)), JSON.stringify(fleet.logEntries));
});

test('a renewal that is stuck on an unschedulable pod does not block an edit', async () => {
  const fleet = createRestartingFleet(6, 'good 1', 'StatefulSet', { waves });
  fleet.cluster.unschedulable.add('web-5');
  fleet.secret = 'p1';
  await fleet.runs(60);
  fleet.secret = 'p2';
  await fleet.runs(60);
  assert.match(fleet.message, /until web-5 is Ready: it cannot be scheduled /);
  fleet.text = 'good 2';
  assert.ok(await fleet.runs(30, () => fleet.progress?.startedBy?.kind === 'Edit'), fleet.message);
});

test('a pod of a Deployment that was unhealthy before a renewal is replaced first', async () => {
  const fleet = await aRenewedFleet();
  fleet.app.stuck.add('web-3');
  await fleet.runs(90);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(100, allPodsRenewed(fleet)), JSON.stringify(fleet.logEntries));
  const replaced = fleet.logEntries
    .map(({ what }) => what)
    .filter((what) => /^(detach|delete)/.test(what));
  assert.equal(replaced[0], 'delete web-3');
});

test('a pod created between two renewals starts on the last Secret that passed', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.secret = 'p2';
  await fleet.runs(100);
  fleet.secret = 'p3';
  fleet.workload = { ...fleet.workload, wanted: 4 };
  await fleet.runs(20);
  assert.equal(countPodsWithSecret(fleet, 'p2'), 4);
  assert.ok(await fleet.runs(600, allPodsRenewed(fleet)));
});

test('when the stable certificate expires, the refused one is retried without automatic rollback', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.app.fits = (_, secret) => secret === 'p1';
  fleet.secret = 'p2';
  fleet.expiries.set(fleet.progress?.stable ?? '', fleet.now + 200_000);
  await fleet.runs(190);
  assert.equal(fleet.progress?.outcome, 'RolledBack');
  await fleet.runs(100);
  assert.equal(countPodsWithSecret(fleet, 'p2'), 1);
  assert.match(fleet.message, /is not rolled back automatically/);
});

for (const edit of ['good 1', 'bad 2'])
  test(`a refused password is tried until the database accepts it, with the config ${edit} in the sources`, async () => {
    const fleet = await aRenewedFleet(3);
    fleet.app.fits = (_, secret) => secret === 'p1';
    fleet.text = edit;
    fleet.secret = 'p2';
    await fleet.runs(150);
    fleet.app.fits = () => false;
    await fleet.runs(100);
    fleet.app.fits = (_, secret) => secret === 'p2';
    assert.ok(await fleet.runs(200, allPodsRenewed(fleet)), fleet.message);
  });

test('a renewal does not give the new image of a StatefulSet the old config', async () => {
  const fleet = await aRenewedFleet(3, 'StatefulSet');
  fleet.policy = { ...fleet.policy, waves: waves.map((wave, i) => ({ ...wave, approval: i > 0 })) };
  fleet.text = 'good 2';
  // Pods of this template start only on config that contains a 2.
  fleet.release('v2 needs 2');
  await fleet.runs(400);
  fleet.secret = 'p2';
  await fleet.runs(100);
  assert.deepEqual([fleet.serving.length, fleet.with('good 2')], [3, 1], fleet.message);
});

test('undoing a release does not restore the previous password', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.text = 'good 2';
  fleet.secret = 'p2';
  fleet.release('v2');
  await fleet.runs(100);
  fleet.check = () => assert.equal(countPodsWithSecret(fleet, 'p1'), 0);
  fleet.release('v1');
  await fleet.runs(60);
});
