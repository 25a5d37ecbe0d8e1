/**
 * Tests the rollout of renewals: changes that a machine writes, such as a new password.
 *
 * `fake` is a simulated workload (test/node-only/fake-cluster). Setting `fake.text` edits its
 * ConfigMap, and `fake.with(text)` counts the pods on that content. `fake.runs(n, isDone)`
 * simulates up to n seconds, and returns whether `isDone` became true. Setting `fake.secret`
 * renews the Secret, and `app.fits` says with which config and Secret the app can run.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  createRestartingCluster,
  type FakeCluster,
} from '../../../test/node-only/fake-cluster/index.ts';
import { testRenewals } from '../../../test/support/renewal-stories.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

// Runs the scripts in test/node-only/scenarios/renewals. In them, people edit the sources A and B,
// and a machine renews the Secret P. `A0` is version 0 of A.
testRenewals('what pods get next', async (fits) => {
  const fake = createRestartingCluster(4, 'A0 B0', 'Deployment', { waves });
  fake.secret = 'P0';
  fake.app.fits = (text, secret) => fits(text, secret ?? '');
  await fake.runs(10);
  const seen = new Set(['A0 B0 P0']);
  return async (written, renewed) => {
    const got: string[] = [];
    fake.check = () => {
      for (const pod of fake.pods) {
        const content = `${fake.textOf(pod)} ${fake.startedWith.get(pod.uid)}`;
        if (pod.begunAt === undefined || seen.has(content)) continue;
        seen.add(content);
        got.push(`${content} ${pod.readySince === undefined ? 'fails' : 'runs'}`);
      }
      assert.ok(fake.serving.length >= 4, 'the desired number of pods is serving');
    };
    fake.text = written;
    fake.secret = renewed;
    await fake.runs(700);
    return got;
  };
});

async function aRenewedCluster(
  replicas = 6,
  kind: 'Deployment' | 'StatefulSet' = 'Deployment',
): Promise<FakeCluster> {
  const fake = createRestartingCluster(replicas, 'good 1', kind, { waves });
  fake.secret = 'p1';
  await fake.runs(15 + replicas);
  assert.equal(fake.serving.length, replicas);
  fake.logEntries.length = 0;
  return fake;
}

const countPodsWithSecret = (fake: FakeCluster, secret: string) =>
  fake.pods.filter(({ uid, terminating }) => !terminating && fake.startedWith.get(uid) === secret)
    .length;
const allPodsRenewed = (fake: FakeCluster) => () =>
  countPodsWithSecret(fake, fake.secret ?? '') === fake.workload.wanted &&
  fake.pods.length === fake.workload.wanted;

test('the renewal after a failed one rolls out immediately', async () => {
  const fake = await aRenewedCluster(3);
  fake.app.fits = (_, secret) => secret !== 'rubbish';
  fake.secret = 'rubbish';
  await fake.runs(100);
  assert.equal(fake.progress?.outcome, 'RolledBack');
  fake.secret = 'p2';
  assert.ok(await fake.runs(60, allPodsRenewed(fake)), fake.message);
});

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`a renewal replaces one pod of a ${kind}, then all`, async () => {
    const fake = await aRenewedCluster(6, kind);
    const renewedPodCounts = new Set<number>();
    fake.check = () => {
      renewedPodCounts.add(countPodsWithSecret(fake, 'p2'));
      assert.ok(
        fake.serving.length >= (kind === 'Deployment' ? 6 : 5),
        'a Deployment keeps all pods serving, and a StatefulSet all but one',
      );
    };
    fake.secret = 'p2';
    fake.reconcile();

    assert.ok(await fake.runs(100, allPodsRenewed(fake)), JSON.stringify(fake.logEntries));
    assert.deepEqual([...renewedPodCounts].slice(0, 2), [0, 1]);
    await fake.runs(10);
    assert.deepEqual(
      [fake.progress?.phase, fake.progress?.rollout, fake.progress?.startedBy],
      ['Healthy', 1, { kind: 'Renewal' }],
    );
  });

test('renewals replace pods at most once in ten minutes', async () => {
  const fake = await aRenewedCluster(2);
  fake.secret = 'p2';
  assert.ok(await fake.runs(60, () => fake.progress?.outcome === 'Succeeded'));
  const at = fake.progress?.renewedAt ?? 0;
  fake.secret = 'p3';
  await fake.runs(500);
  assert.equal(countPodsWithSecret(fake, 'p3'), 0);
  assert.match(fake.message, /is waiting: the next renewal may begin at /);
  assert.notEqual(fake.progress?.phase, 'Healthy');
  assert.ok(await fake.runs(200, allPodsRenewed(fake)));
  assert.ok((fake.progress?.renewedAt ?? 0) >= at + 600_000);
});

test('a change just after a renewal has begun joins it', async () => {
  const fake = await aRenewedCluster(6);
  fake.secret = 'p2';
  await fake.runs(4);
  fake.secret = 'p3';
  assert.ok(await fake.runs(100, allPodsRenewed(fake)), fake.message);
});

test('a renewal waits for a progressing rollout to finish', async () => {
  const fake = await aRenewedCluster(4);
  fake.text = 'good 2';
  await fake.runs(4);
  fake.secret = 'p2';
  assert.ok(await fake.runs(100, allPodsRenewed(fake)), fake.message);
  // 12 pods were created: 4 at the start, 4 for the edit and 4 for the renewal.
  assert.deepEqual([fake.with('good 2'), fake.controller.made], [4, 12]);
});

test('a release gets its edit and its new Secret at once', async () => {
  const fake = await aRenewedCluster(4);
  fake.text = 'good 2';
  fake.secret = 'p2';
  fake.release('v2');
  assert.ok(await fake.runs(100, allPodsRenewed(fake)), fake.message);
  assert.deepEqual([fake.with('good 2'), fake.controller.made], [4, 8]);
});

test('a workload restart retries a refused password, which may have become valid', async () => {
  const fake = await aRenewedCluster(3);
  fake.app.fits = (_, secret) => secret === 'p1';
  fake.secret = 'p2';
  await fake.runs(100);
  fake.app.fits = () => true;
  fake.release('v1#restarted');
  assert.ok(await fake.runs(100, allPodsRenewed(fake)), fake.message);
});

test('a renewal ignores windows, and approvals if the policy says so, but waits during a freeze', async () => {
  const fake = await aRenewedCluster(3);
  fake.policy = {
    ...fake.policy,
    renewalsSkipApproval: true,
    waves: waves.map((wave) => ({ ...wave, approval: true })),
  };
  fake.window = { open: false, changesAt: fake.now + 86_400_000 };
  fake.freeze = 'the namespace shop is frozen: sale';
  fake.secret = 'p2';
  await fake.runs(60);
  assert.equal(countPodsWithSecret(fake, 'p2'), 0);
  assert.match(fake.message, /is waiting: the namespace shop is frozen: sale$/);
  assert.equal(fake.last?.isRenewalStopped, true);
  fake.freeze = null;
  assert.ok(await fake.runs(60, allPodsRenewed(fake)), fake.message);
});

test('an edit does not hide a renewal that is waiting for approval', async () => {
  const fake = await aRenewedCluster(3);
  fake.policy = { ...fake.policy, waves: waves.map((wave) => ({ ...wave, approval: true })) };
  fake.secret = 'p2';
  await fake.runs(60);
  fake.text = 'good 2';
  await fake.runs(60);
  const rollout = fake.last?.progress.rollout;
  assert.match(fake.message, /^a Secret was renewed.* is waiting for approval/);
  await fake.runs(300);
  assert.equal(fake.last?.progress.rollout, rollout);
  assert.deepEqual([countPodsWithSecret(fake, 'p2'), fake.with('good 2')], [0, 0]);
});

test('a renewal must pass the same gates as an edit', async () => {
  const fake = await aRenewedCluster(4);
  fake.policy = { ...fake.policy, gates: [{ kind: 'answers', name: 'health', failures: 1 }] };
  fake.secret = 'p2';
  await fake.runs(600);
  assert.equal(countPodsWithSecret(fake, 'p2'), 1);
  assert.match(fake.message, /these gates must pass: health/);
});

test('a rollout that waits for approval does not hold a renewal', async () => {
  const fake = await aRenewedCluster(4);
  fake.policy = {
    ...fake.policy,
    renewalsSkipApproval: true,
    waves: waves.map((wave, i) => ({ ...wave, approval: i > 0 })),
  };
  fake.text = 'good 2';
  await fake.runs(60);
  assert.match(fake.message, /is waiting for approval/);
  fake.secret = 'p2';
  assert.ok(await fake.runs(100, allPodsRenewed(fake)), JSON.stringify(fake.logEntries.slice(-9)));
  await fake.runs(40);
  assert.deepEqual([fake.with('good 1'), fake.with('good 2')], [3, 1]);
  assert.match(fake.message, /is waiting for approval$/);
});

for (const replicas of [1, 4])
  test(`a broken renewal reaches one pod of ${replicas} and is rolled back`, async () => {
    const fake = await aRenewedCluster(replicas);
    fake.app.fits = (_, secret) => secret !== 'p2';
    fake.check = () =>
      assert.ok(countPodsWithSecret(fake, 'p2') <= 1 && fake.serving.length >= replicas);
    fake.secret = 'p2';
    await fake.runs(1000);
    assert.deepEqual(
      [fake.progress?.outcome, countPodsWithSecret(fake, 'p1')],
      ['RolledBack', replicas],
    );
    assert.equal(fake.progress?.phase, 'Degraded');
  });

test('a new policy replaces no existing pod until the next renewal', async () => {
  const fake = await aRenewedCluster(3);
  fake.pods = fake.pods.map((pod) => {
    const { slot, ...older } = pod;
    assert.ok(slot);
    return { ...older, refersTo: ['ConfigMap/web', 'Secret/db'] };
  });
  fake.progress = null;
  await fake.runs(60);
  assert.deepEqual(
    fake.logEntries.filter(({ what }) => what.startsWith('detach')),
    [],
  );
  assert.match(fake.message, /no pod is known to run anything else$/);
  fake.secret = 'p2';
  assert.ok(await fake.runs(100, allPodsRenewed(fake)), JSON.stringify(fake.logEntries));
});

test('a renewal that is stuck on an unschedulable pod does not block an edit', async () => {
  const fake = createRestartingCluster(6, 'good 1', 'StatefulSet', { waves });
  fake.cluster.unschedulable.add('web-5');
  fake.secret = 'p1';
  await fake.runs(60);
  fake.secret = 'p2';
  await fake.runs(60);
  assert.match(fake.message, /until web-5 is Ready: it cannot be scheduled /);
  fake.text = 'good 2';
  assert.ok(await fake.runs(30, () => fake.progress?.startedBy?.kind === 'Edit'), fake.message);
});

test('a pod of a Deployment that was unhealthy before a renewal is replaced first', async () => {
  const fake = await aRenewedCluster();
  fake.app.stuck.add('web-3');
  await fake.runs(90);
  fake.secret = 'p2';
  assert.ok(await fake.runs(100, allPodsRenewed(fake)), JSON.stringify(fake.logEntries));
  const replaced = fake.logEntries
    .map(({ what }) => what)
    .filter((what) => /^(detach|delete)/.test(what));
  assert.equal(replaced[0], 'delete web-3');
});

test('a pod created between two renewals starts on the last Secret that passed', async () => {
  const fake = await aRenewedCluster(3);
  fake.secret = 'p2';
  await fake.runs(100);
  fake.secret = 'p3';
  fake.workload = { ...fake.workload, wanted: 4 };
  await fake.runs(20);
  assert.equal(countPodsWithSecret(fake, 'p2'), 4);
  assert.ok(await fake.runs(600, allPodsRenewed(fake)));
});

test('when the stable certificate expires, the refused one is retried without automatic rollback', async () => {
  const fake = await aRenewedCluster(3);
  fake.app.fits = (_, secret) => secret === 'p1';
  fake.secret = 'p2';
  fake.expiries.set(fake.progress?.stable ?? '', fake.now + 200_000);
  await fake.runs(190);
  assert.equal(fake.progress?.outcome, 'RolledBack');
  await fake.runs(100);
  assert.equal(countPodsWithSecret(fake, 'p2'), 1);
  assert.match(fake.message, /is not rolled back automatically/);
});

for (const edit of ['good 1', 'bad 2'])
  test(`a refused password is tried until the database accepts it, with the config ${edit} in the sources`, async () => {
    const fake = await aRenewedCluster(3);
    fake.app.fits = (_, secret) => secret === 'p1';
    fake.text = edit;
    fake.secret = 'p2';
    await fake.runs(150);
    fake.app.fits = () => false;
    await fake.runs(100);
    fake.app.fits = (_, secret) => secret === 'p2';
    assert.ok(await fake.runs(200, allPodsRenewed(fake)), fake.message);
  });

test('a renewal does not give the new image of a StatefulSet the old config', async () => {
  const fake = await aRenewedCluster(3, 'StatefulSet');
  fake.policy = { ...fake.policy, waves: waves.map((wave, i) => ({ ...wave, approval: i > 0 })) };
  fake.text = 'good 2';
  // Pods of this template start only on config that contains a 2.
  fake.release('v2 needs 2');
  await fake.runs(400);
  fake.secret = 'p2';
  await fake.runs(100);
  assert.deepEqual([fake.serving.length, fake.with('good 2')], [3, 1], fake.message);
});

test('undoing a release does not restore the previous password', async () => {
  const fake = await aRenewedCluster(3);
  fake.text = 'good 2';
  fake.secret = 'p2';
  fake.release('v2');
  await fake.runs(100);
  fake.check = () => assert.equal(countPodsWithSecret(fake, 'p1'), 0);
  fake.release('v1');
  await fake.runs(60);
});
