import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testRenewals } from '../../../test/support/renewal-stories.ts';
import { createRestartingFleet, type Fleet } from '../../../test/fleet/index.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { followRenewals } from '../pods/renewed.ts';

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 5_000, approval: false, spread: null },
] as const;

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
      assert.ok(fleet.serving.length >= 4, 'all that are wanted serve');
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
  fleet.told.length = 0;
  return fleet;
}

const countWith = (fleet: Fleet, secret: string) =>
  fleet.pods.filter(({ uid, terminating }) => !terminating && fleet.startedWith.get(uid) === secret)
    .length;
const isReplaced = (fleet: Fleet) => () =>
  countWith(fleet, fleet.secret ?? '') === fleet.workload.wanted &&
  fleet.pods.length === fleet.workload.wanted;

test('after a renewal to rubbish the next one mends the pod at once', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.app.fits = (_, secret) => secret !== 'rubbish';
  fleet.secret = 'rubbish';
  await fleet.runs(100);
  assert.match(fleet.message, /so no other pod is replaced for it/);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(60, isReplaced(fleet)), fleet.message);
});

test('a pod that is unhealthy on rubbish gets what is renewed next, also where a rollout waits for that pod', async () => {
  const fleet = await aRenewedFleet(2);
  fleet.app.fits = (_, secret) => secret !== 'rubbish';
  fleet.text = 'good 2';
  await fleet.runs(1);
  fleet.freeze = 'the namespace is frozen';
  fleet.secret = 'rubbish';
  fleet.change('web-1', { terminating: true });
  await fleet.runs(60);
  fleet.freeze = null;
  fleet.secret = 'p2';
  assert.ok(
    await fleet.runs(400, () => fleet.progress?.outcome === 'Succeeded'),
    `${fleet.message}${JSON.stringify(fleet.told)}`,
  );
});

for (const kind of ['Deployment', 'StatefulSet'] as const)
  test(`a renewal replaces one pod of a ${kind}, then all, as a rollout of the same revision`, async () => {
    const fleet = await aRenewedFleet(6, kind);
    const steps = new Set<number>();
    fleet.check = () => {
      steps.add(countWith(fleet, 'p2'));
      assert.ok(
        fleet.serving.length >= (kind === 'Deployment' ? 6 : 5),
        'all that are wanted serve, or all but one',
      );
    };
    fleet.secret = 'p2';
    fleet.reconcile();
    assert.match(fleet.message, /^a machine renewed Secret db: /);
    assert.ok(await fleet.runs(100, isReplaced(fleet)), JSON.stringify(fleet.told));
    assert.deepEqual([...steps].slice(0, 2), [0, 1]);
    await fleet.runs(10);
    assert.deepEqual(
      [fleet.progress?.phase, fleet.progress?.rollout, fleet.progress?.startedBy],
      ['Healthy', 1, { kind: 'Renewal' }],
    );
  });

test('pods are replaced for a renewal once in ten minutes', async () => {
  const fleet = await aRenewedFleet(2);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(60, isReplaced(fleet)));
  const at = fleet.progress?.renewed[0]?.at ?? 0;
  fleet.secret = 'p3';
  await fleet.runs(500);
  assert.equal(countWith(fleet, 'p3'), 0);
  assert.match(fleet.message, /^a machine renewed Secret db again: .* are replaced from .* on$/);
  assert.notEqual(fleet.progress?.phase, 'Healthy');
  assert.ok(await fleet.runs(200, isReplaced(fleet)));
  assert.ok((fleet.progress?.renewed[0]?.at ?? 0) >= at + 600_000);
});

for (const [object, afterMs, isTaken, why] of [
  ['Secret/tls', 30_000, true, 'another object is renewed together with the first one'],
  ['Secret/db', 30_000, false, 'the same object is renewed again'],
  ['Secret/tls', 90_000, false, 'another object is renewed later'],
] as const)
  test(`a change of ${object} ${afterMs / 1000} s after a renewal of Secret/db ${isTaken ? 'joins it' : 'waits'}: ${why}`, () => {
    const fleet = createRestartingFleet(2);
    fleet.reconcile();
    const began = fleet.now;
    const renewed = [
      { source: 'Secret/db', digest: 'p2', at: began },
      { source: 'Secret/tls', digest: 'c1', at: null },
    ];
    const present = renewed.map(({ source, digest }) => ({
      source,
      digest: source === object ? 'next' : digest,
    }));
    const situation = { ...fleet.situation(), now: began + afterMs, renewed: present };
    const after = followRenewals(situation, {
      ...(situation.progress ?? INITIAL_PROGRESS),
      renewed,
    });
    const taken = after.renewed.find(({ source }) => source === object);
    assert.deepEqual(
      [taken?.digest === 'next', taken?.at],
      [isTaken, object === 'Secret/db' || isTaken ? began : null],
    );
  });

test('a renewal waits for no window and no approval; a freeze holds it', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.policy = { ...fleet.policy, waves: waves.map((wave) => ({ ...wave, approval: true })) };
  fleet.window = { open: false, changesAt: fleet.now + 86_400_000 };
  fleet.freeze = 'the namespace shop is frozen: sale';
  fleet.secret = 'p2';
  await fleet.runs(60);
  assert.equal(countWith(fleet, 'p2'), 0);
  assert.match(
    fleet.message,
    /^the namespace shop is frozen: sale; .*a machine renewed Secret db: /,
  );
  fleet.freeze = null;
  assert.ok(await fleet.runs(60, isReplaced(fleet)), fleet.message);
});

test('a renewal has to pass the gates, as an edit has', async () => {
  const fleet = await aRenewedFleet(4);
  fleet.policy = { ...fleet.policy, gates: [{ kind: 'answers', name: 'health', failures: 1 }] };
  fleet.secret = 'p2';
  await fleet.runs(600);
  assert.equal(countWith(fleet, 'p2'), 1);
  assert.match(fleet.message, /these gates have to hold: health/);
});

test('a rollout that waits for approval does not hold a renewal', async () => {
  const fleet = await aRenewedFleet(4);
  fleet.policy = { ...fleet.policy, waves: waves.map((wave, i) => ({ ...wave, approval: i > 0 })) };
  fleet.text = 'good 2';
  await fleet.runs(60);
  assert.match(fleet.message, /waits for approval/);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(100, isReplaced(fleet)), JSON.stringify(fleet.told.slice(-9)));
  await fleet.runs(40);
  assert.deepEqual([fleet.with('good 1'), fleet.with('good 2')], [3, 1]);
  assert.match(fleet.message, /waits for approval$/);
});

for (const replicas of [1, 4])
  test(`a renewal that does not work costs one pod of ${replicas}, and the status says so`, async () => {
    const fleet = await aRenewedFleet(replicas);
    fleet.app.fits = (_, secret) => secret !== 'p2';
    fleet.check = () => assert.ok(countWith(fleet, 'p2') <= 1 && fleet.serving.length >= replicas);
    fleet.secret = 'p2';
    await fleet.runs(1000);
    assert.match(
      fleet.message,
      /^a pod failed on what a machine renewed, so no other pod is replaced for it: web-\d+ failed on \w+: container app ended/,
    );
    assert.equal(fleet.progress?.phase, 'Degraded');
  });

test('a policy that is made for a running fleet replaces no pod; the next renewal reaches these pods as well', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.pods = fleet.pods.map((pod) => {
    const { renewed, slot, ...older } = pod;
    assert.ok(renewed && slot);
    return { ...older, refersTo: ['ConfigMap/web', 'Secret/db'] };
  });
  fleet.progress = null;
  await fleet.runs(60);
  assert.deepEqual(
    fleet.told.filter(({ what }) => what.startsWith('detach')),
    [],
  );
  assert.match(fleet.message, /no pod is known to run anything else$/);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(100, isReplaced(fleet)), JSON.stringify(fleet.told));
});

test('a renewal that stops at a pod that no node takes holds no edit', async () => {
  const fleet = createRestartingFleet(6, 'good 1', 'StatefulSet', { waves });
  fleet.cluster.unschedulable.add('web-5');
  fleet.secret = 'p1';
  await fleet.runs(60);
  fleet.secret = 'p2';
  await fleet.runs(60);
  assert.match(
    fleet.message,
    /until web-5 is Ready: no node takes it .*; a machine renewed Secret db/,
  );
  fleet.text = 'good 2';
  await fleet.runs(30);
  assert.equal(fleet.progress?.startedBy?.kind, 'Edit', fleet.message);
});

test('a pod of a Deployment that was unhealthy before a renewal is replaced first', async () => {
  const fleet = await aRenewedFleet();
  fleet.app.stuck.add('web-3');
  await fleet.runs(90);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(100, isReplaced(fleet)), JSON.stringify(fleet.told));
  const replaced = fleet.told
    .map(({ what }) => what)
    .filter((what) => /^(detach|delete)/.test(what));
  assert.equal(replaced[0], 'delete web-3');
});

test('pods that came between two renewals wait for the next one as all others do', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(60, isReplaced(fleet)));
  fleet.secret = 'p3';
  fleet.workload = { ...fleet.workload, wanted: 4 };
  await fleet.runs(20);
  assert.equal(countWith(fleet, 'p3'), 1);
  fleet.told.length = 0;
  fleet.secret = 'p4';
  await fleet.runs(300);
  assert.deepEqual(
    fleet.told.filter(({ what }) => /^(detach|delete|evict)/.test(what)),
    [],
  );
  assert.ok(await fleet.runs(600, isReplaced(fleet)));
});

test('a Secret that is deleted, and made again with other content, reaches pods without a record, too', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.pods = fleet.pods.map(({ renewed: _renewed, ...older }) => older);
  fleet.reconcile();
  fleet.secret = null;
  await fleet.runs(5);
  fleet.secret = 'p2';
  assert.ok(await fleet.runs(700, isReplaced(fleet)), fleet.message);
});

test('a pod that was made just after a renewal, still with the older content, does not wait for the next one', async () => {
  const fleet = await aRenewedFleet(3);
  fleet.secret = 'p2';
  fleet.reconcile();
  fleet.pods = fleet.pods.map((pod) => ({ ...pod, bornAt: fleet.now }));
  assert.ok(await fleet.runs(100, isReplaced(fleet)), fleet.message);
});
