/**
 * The rules of a fleet, and the ways in which they could do harm. docs/guides/fleets.md explains
 * them.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { keepsLiveOut } from '../../../lib/inject/claim.ts';
import type { Policy } from '../../../lib/model/situation.ts';
import { chooseStart } from '../../../operator/plan/sources/index.ts';
import {
  ALICE,
  listReasons,
  ManyNamespaces,
  makeOnlyPod,
  request,
  type Tenant,
} from '../fake-cluster/many-namespaces.ts';

const wave = (upTo: 1 | '50%' | '100%', seconds: number, approval = false) => {
  return { upTo, bakeMs: 1_000 * seconds, approval, spread: null };
};
const QUICK = { waves: [wave(1, 10), wave('100%', 10)] };
const SLOW = { waves: [wave(1, 10), wave('100%', 3_000)] };
const LONG_WATCH = { waves: [wave(1, 10), wave('100%', 120)] };
const APPROVED = { waves: [wave(1, 10), wave('50%', 10), wave('100%', 10, true)] };

/** Three namespaces of three pods. `stages` has their labels. */
async function createShops(
  rules: ConstructorParameters<typeof ManyNamespaces>[0] = {},
  stages: readonly string[] = [],
  policy: Partial<Policy> = QUICK,
) {
  const shops = new ManyNamespaces(rules);
  const add = (i: number) => Object.assign(shops.add(stages[i], policy), { secret: 'password 1' });
  const [a, b, c] = [add(0), add(1), add(2)];
  await shops.runs(10);
  const expect = async (seconds: number, text: string, ...pods: readonly number[]) => {
    await shops.runs(seconds);
    assert.deepEqual(shops.count(text), pods, shops.tenants.map((it) => it.message).join('\n'));
  };
  return { shops, a, b, c, expect };
}

function assertSays(tenant: Tenant, reason: string): void {
  assert.ok(listReasons(tenant).includes(reason), `${reason} is not in: ${tenant.message}`);
}

test('a change that fails in the first namespace reaches no other (I27)', async () => {
  const { shops, b, expect } = await createShops();
  shops.edit('bad 2');
  await expect(8, 'bad 2', 1, 0, 0);
  await expect(900, 'bad 2', 0, 0, 0);
  assert.equal(b.progress?.rollout, 0);
  assertSays(b, 'FleetStopped');
});

test('an abort pauses the running rollouts, until its retry has succeeded', async () => {
  const waves = [wave(1, 30), wave('100%', 60)];
  const { shops, b, expect } = await createShops({}, [], { waves });
  shops.edit('good 2');
  await expect(120, 'good 2', 3, 1, 1);
  b.say({ abort: ALICE });
  await expect(4_000, 'good 2', 3, 0, 1);
  request(b);
  await expect(60, 'good 2', 3, 3, 1);
  await expect(200, 'good 2', 3, 3, 3);
});

test('the first workload of a stage finishes before the others start', async () => {
  const waves = [{ ...wave(1, 120), minBakeMs: 30_000 }, wave('100%', 30)];
  const { shops, expect } = await createShops({}, [], { waves });
  shops.edit('good 2');
  await expect(140, 'good 2', 3, 0, 0);
  await expect(150, 'good 2', 3, 3, 3);
});

test('a rollback stops the others, also while its second try is pending', async () => {
  const { shops, a, b, expect } = await createShops({}, [], LONG_WATCH);
  shops.edit('good 2');
  await expect(40, 'good 2', 3, 0, 0);
  a.app.poison = 'good 2';
  assert.ok(await shops.runs(100, () => listReasons(a).includes('Undecided')));
  a.app.poison = null;
  await shops.runs(5);
  assertSays(b, 'FleetStopped');
  await expect(900, 'good 2', 3, 3, 3);
});

test('a stop holds the deadline, also while the message names the next edit', async () => {
  const { shops, b, c } = await createShops({}, [], { waves: [wave(1, 60), wave('100%', 10)] });
  shops.edit('good 2');
  assert.ok(await shops.runs(200, () => b.with('good 2') === 1 && c.with('good 2') === 1));
  await shops.runs(10);
  c.say({ abort: ALICE });
  b.text = 'good 3';
  await shops.runs(2);
  assert.deepEqual(listReasons(b).slice(0, 2), ['RevisionComesNext', 'AwaitingTemplate']);
  assert.equal(b.progress?.pace, 'Held');
});

/** Each tenant gets its own text. */
function editOwnValues({ tenants }: ManyNamespaces, text: string): void {
  for (const it of tenants) it.text = `${text} of ${it.name}`;
}

const countEdited = ({ tenants }: ManyNamespaces) => tenants.map((it) => it.with(it.text));

for (const [remedy, text] of [
  ['revert', 'good 1'],
  ['fix', 'good 3'],
] as const)
  test(`own values: a failure in staging holds the source, until a ${remedy} there`, async () => {
    const { shops, a, b } = await createShops({}, ['1', '2', '2']);
    editOwnValues(shops, 'good 2');
    a.text = 'bad 2';
    await shops.runs(1_000);
    assert.deepEqual(countEdited(shops), [0, 0, 0]);
    assertSays(b, 'FleetSourceFailed');
    a.text = text;
    await shops.runs(100);
    assert.deepEqual(countEdited(shops), [3, 3, 3]);
  });

test('own values: a slow staging is waited for beyond maxWait', async () => {
  const { shops, a, b } = await createShops({}, ['1', '2', '2']);
  a.policy = { ...a.policy, ...SLOW };
  editOwnValues(shops, 'good 2');
  await shops.runs(1_000);
  assertSays(b, 'AwaitingStage');
});

test('own values: one tenant finishes first, and then the others go together', async () => {
  const { shops } = await createShops({}, [], LONG_WATCH);
  editOwnValues(shops, 'good 2');
  await shops.runs(100);
  assert.deepEqual(countEdited(shops), [3, 0, 0]);
  await shops.runs(100);
  assert.deepEqual(countEdited(shops), [3, 3, 3]);
});

test('own values: an annotation saves the wait, and keeps the stop after a revert', async () => {
  const { shops, a, b } = await createShops({}, ['1', '2', '2']);
  for (const it of shops.tenants) it.annotation = 'c2';
  editOwnValues(shops, 'good 2');
  await shops.runs(120);
  assert.deepEqual(countEdited(shops), [3, 3, 3]);
  for (const it of shops.tenants) it.annotation = 'c3';
  editOwnValues(shops, 'bad 3');
  await shops.runs(200);
  a.text = 'good 2 of tenant-0';
  await shops.runs(600);
  assertSays(b, 'FleetStopped');
  // The annotation has stayed, so it does not name this change.
  b.text = 'good 4';
  await shops.runs(400);
  assert.equal(b.with('good 4'), 3);
});

/** A new annotation wakes the policy, as any write to its source does. */
function commit(tenants: readonly Tenant[], name: string): void {
  for (const it of tenants) Object.assign(it, { annotation: name, reconciledInputs: null });
}

test("own values: a second commit that changes only staging's values holds nobody", async () => {
  const { shops, a } = await createShops({}, ['1', '2', '2'], LONG_WATCH);
  commit(shops.tenants, 'c2');
  editOwnValues(shops, 'good 2');
  await shops.runs(20);
  commit(shops.tenants, 'c3');
  a.text = 'good 3';
  await shops.runs(600);
  assert.deepEqual(countEdited(shops), [3, 3, 3]);
});

for (const [where, index] of [
  ['staging', 0],
  ['the first shop', 1],
] as const)
  test(`own values: a commit that fixes a typo in ${where} frees all who have that commit`, async () => {
    const { shops, a, b, c } = await createShops({}, ['1', '2', '2']);
    const broken = index === 0 ? a : b;
    commit(shops.tenants, 'c2');
    editOwnValues(shops, 'good 2');
    broken.text = 'bad 2';
    await shops.runs(400);
    commit([a, b], 'c3');
    broken.text = 'good 3';
    await shops.runs(600);
    assertSays(c, 'FleetStopped');
    commit([c], 'c3');
    await shops.runs(60);
    assert.deepEqual(countEdited(shops), [3, 3, 3]);
  });

test('own values: a commit that leaves staging as it is does not wait for maxWait', async () => {
  const { a, b, expect } = await createShops({}, ['1', '2', '2']);
  commit([b], 'c2');
  b.text = 'good 2';
  await expect(60, 'good 2', 0, 0, 0);
  commit([a], 'c2');
  await expect(10, 'good 2', 0, 1, 0);
  assert.equal(b.last?.fleet?.skippedStage, 1);
});

test('own values: a commit that only reverts staging keeps the stop', async () => {
  const { shops, a, b } = await createShops({}, ['1', '2', '2']);
  commit(shops.tenants, 'c2');
  editOwnValues(shops, 'bad 2');
  await shops.runs(200);
  commit(shops.tenants, 'c3');
  a.text = 'good 1';
  await shops.runs(600);
  assertSays(b, 'FleetStopped');
});

test('own values: a failure in staging holds production, whatever maxFailures allows', async () => {
  const { shops, b } = await createShops({ maxFailures: 1 }, ['1', '2', '2']);
  editOwnValues(shops, 'bad 2');
  await shops.runs(1_000);
  assert.deepEqual([b.progress?.rollout, listReasons(b)], [0, ['RevisionWaits', 'StageHeld']]);
});

test("own values: a tenant's earlier failure is no way around a new one in staging", async () => {
  const { shops, a, b } = await createShops({}, ['1', '2', '2']);
  b.text = 'bad 2';
  await shops.runs(900);
  const rollouts = b.progress?.rollout;
  editOwnValues(shops, 'bad 3');
  await shops.runs(1_000);
  assert.equal(b.progress?.rollout, rollouts);
  a.text = 'good 1';
  b.text = 'good 4';
  await shops.runs(400);
  assert.equal(b.with('good 4'), 3);
});

for (const [what, between] of [
  ['a revert', 'good 1'],
  ['another failure', 'bad 3'],
] as const)
  test(`own values: a failed change that is applied again after ${what} waits for staging again`, async () => {
    const { shops, a, b } = await createShops({ maxFailures: 2 }, ['1', '2', '2']);
    for (const text of ['bad 2', between]) {
      b.text = text;
      await shops.runs(900);
    }
    const rollouts = b.progress?.rollout;
    a.policy = { ...a.policy, ...SLOW };
    a.text = 'good 4';
    b.text = 'bad 2';
    await shops.runs(1_000);
    assert.equal(b.progress?.rollout, rollouts);
    assertSays(b, 'AwaitingStage');
  });

test('a freeze or a closed window does not hide the stop', async () => {
  const { shops, b, c } = await createShops({}, ['1', '2', '2']);
  b.window = { open: false, changesAt: shops.now + 86_400_000 };
  c.freeze = 'holiday';
  shops.edit('bad 2');
  await shops.runs(200);
  assertSays(b, 'WindowClosed');
  for (const it of [b, c]) assertSays(it, 'FleetStopped');
});

test('a held policy says if a new pod spec waits with the edit', async () => {
  const { shops, b, c } = await createShops({}, ['1', '2', '2']);
  shops.edit('bad 2');
  b.release('v2');
  c.release('v1#2');
  await shops.runs(200);
  assert.deepEqual(
    [b, c].map((it) => listReasons(it).includes('PodSpecWaits')),
    [true, false],
  );
});

test("own values: maxFailures lets one tenant's edit fail alone", async () => {
  const { shops, a, b, expect } = await createShops({ maxFailures: 1 });
  a.text = 'bad 2';
  await shops.runs(200);
  b.text = 'good 3';
  await expect(60, 'good 3', 0, 3, 0);
});

test('a pattern lists the source', async () => {
  const { shops, b, expect } = await createShops({ sources: ['ConfigMap/w*'] });
  shops.edit('bad 2');
  await expect(8, 'bad 2', 1, 0, 0);
  await shops.runs(200);
  assertSays(b, 'FleetStopped');
});

test('an only pod that we must not restart waits, if it reloads', async () => {
  const shops = new ManyNamespaces();
  for (const stage of ['1', '', '']) makeOnlyPod(shops.add(stage, QUICK, 1));
  await shops.runs(30);
  shops.edit('good 2');
  await shops.runs(8);
  assert.deepEqual(shops.count('good 2'), [1, 0, 0]);
});

test('staging at zero replicas is skipped only after maxWait, and with a warning', async () => {
  const { shops, a, b, expect } = await createShops({}, ['1', '2', '2']);
  a.workload = { ...a.workload, wanted: 0 };
  await shops.runs(10);
  shops.edit('good 2');
  await expect(295, 'good 2', 0, 0, 0);
  assertSays(b, 'StageHasNoPods');
  await expect(10, 'good 2', 0, 1, 0);
  assert.equal(b.last?.fleet?.skippedStage, 1);
});

test('deadlock: two refusals do not block their retries', async () => {
  const { shops, a, b, expect } = await createShops({ maxFailures: 1 });
  for (const it of [a, b]) it.app.fits = (text) => text !== 'good 2';
  shops.edit('good 2');
  await expect(400, 'good 2', 0, 0, 0);
  for (const it of [a, b]) {
    it.app.fits = () => true;
    request(it);
  }
  await expect(100, 'good 2', 3, 3, 3);
});

test('deadlock: a failed change that is applied again does not wait for its own fix', async () => {
  const { shops, a } = await createShops({}, [], { waves: [wave(1, 3_000), wave('100%', 10)] });
  for (const [text, template] of [
    ['bad 2', 'v1#2'],
    ['good 3', 'v1#3'],
    ['bad 2', 'v1#2'],
  ] as const) {
    a.text = text;
    a.release(template);
    await shops.runs(200);
  }
  assert.equal(a.progress?.rollout, 3, a.message);
});

test('deadlock: a later stage takes no room while it waits for an earlier one', async () => {
  const { shops, expect } = await createShops({ maxConcurrent: 1 }, ['', '2', '1']);
  shops.edit('good 2');
  await expect(8, 'good 2', 0, 0, 1);
  await expect(25, 'good 2', 0, 1, 3);
  await expect(70, 'good 2', 3, 3, 3);
});

test('starvation: an approval frees the room, and the approved rollouts queue again', async () => {
  const { shops, expect } = await createShops({ maxConcurrent: 1, sources: [] }, [], APPROVED);
  shops.edit('good 2');
  await expect(120, 'good 2', 2, 2, 2);
  for (const it of shops.tenants) it.say({ approve: { ...ALICE, wave: 3 } });
  await expect(8, 'good 2', 3, 2, 2);
  await expect(60, 'good 2', 3, 3, 3);
});

test('starvation: a rollout keeps its room while the nodes are full', async () => {
  const { shops, a, b, expect } = await createShops({ maxConcurrent: 1, sources: [] });
  a.cluster.quota = true;
  shops.edit('good 2');
  assert.ok(await shops.runs(400, () => listReasons(a).includes('NoRoom')));
  await expect(20, 'good 2', 0, 0, 0);
  assertSays(b, 'AwaitingFleetLimit');
});

test('a tenant blocks: its room and its stage count for ten minutes', async () => {
  const { shops, b, expect } = await createShops({ maxConcurrent: 1 }, ['1', '1', '2']);
  b.policy = { ...b.policy, ...SLOW };
  shops.edit('good 2');
  await expect(590, 'good 2', 3, 3, 0);
  await expect(120, 'good 2', 3, 3, 3);
});

test('a tenant blocks: a policy that cannot write its status leaves the queue', async () => {
  const { shops, b, expect } = await createShops({ maxConcurrent: 1, sources: [] });
  shops.edit('good 2');
  await shops.runs(8);
  b.cluster.refused = ['status'];
  await expect(90, 'good 2', 3, 0, 3);
});

test('a tenant blocks: a failure in the last stage stops no earlier stage', async () => {
  const { shops, c, expect } = await createShops({ maxWait: '10s' }, ['1', '1', '']);
  c.app.fits = (text) => text !== 'good 2';
  c.text = 'good 2';
  await shops.runs(200);
  assert.equal(c.progress?.outcome, 'RolledBack');
  shops.edit('good 2');
  await expect(90, 'good 2', 3, 3, 0);
});

test("a tenant learns: its status has no other tenant's name, error or reason", async () => {
  const { shops, a, b } = await createShops({}, ['1', '2', '2']);
  shops.check = () => {
    assert.doesNotMatch(JSON.stringify([b.progress, b.last?.fleet]), /tenant-[02]|alice|a test/);
  };
  shops.edit('good 2');
  await shops.runs(8);
  a.say({ abort: ALICE });
  await shops.runs(30);
  assert.match(b.message, /failed or was aborted in 1 of the fleet's namespaces/);
});

test('Helm: a release waits for staging, and a queued policy is not Healthy', async () => {
  const { shops, b, expect } = await createShops({}, ['1', '2', '2'], LONG_WATCH);
  shops.edit('good 2');
  for (const it of shops.tenants) it.release('v1#2');
  await expect(100, 'good 2', 3, 0, 0);
  assert.equal(b.progress?.phase, 'Progressing');
  await expect(100, 'good 2', 3, 3, 0);
  await expect(100, 'good 2', 3, 3, 3);
});

const BUDGETED = {
  waves: [wave(1, 60), wave('50%', 60), wave('100%', 10)],
  releaseBudgetMs: 150_000,
};

test('Helm: releaseBudget does not count the queue', async () => {
  const { shops, b, expect } = await createShops({}, ['1', '2', '3'], BUDGETED);
  shops.edit('good 2');
  for (const it of shops.tenants) it.release('v1#2');
  assert.ok(await shops.runs(149, () => b.with('good 2') === 1));
  await expect(55, 'good 2', 3, 1, 0);
  await expect(60, 'good 2', 3, 2, 0);
});

test('Helm: releaseBudget does not count a stop', async () => {
  const { shops, a, b, c } = await createShops({}, ['1', '1', '1'], BUDGETED);
  shops.edit('good 2');
  for (const it of shops.tenants) it.release('v1#2');
  assert.ok(await shops.runs(300, () => a.with('good 2') === 3 && c.with('good 2') === 1));
  b.say({ abort: ALICE });
  await shops.runs(600);
  assertSays(c, 'FleetStopped');
  request(b);
  assert.ok(await shops.runs(300, () => c.with('good 2') > 1));
  await shops.runs(55);
  assert.equal(c.with('good 2'), 2);
});

test('Helm: a rollback of a queued release replaces no pod, also if its config comes first', async () => {
  const { shops, a, b } = await createShops({}, ['1', '2', '2'], SLOW);
  const before = b.pods.map(({ uid }) => uid);
  shops.edit('good 2');
  for (const it of [a, b]) it.release('v1#2');
  await shops.runs(30);
  b.text = 'good 1';
  await shops.runs(2);
  b.release('v1');
  await shops.runs(30);
  assert.deepEqual([b.pods.map(({ uid }) => uid), b.progress?.phase], [before, 'Healthy']);
});

test('Helm: a template without new config never waits', async () => {
  const policy = { ...SLOW, releases: 'All' } as const;
  const { shops, a, b } = await createShops({ maxConcurrent: 1 }, ['1', '2', '2'], policy);
  a.text = 'good 2';
  await shops.runs(20);
  b.release('v2');
  await shops.runs(40);
  assert.ok(b.pods.every(({ templateHash }) => templateHash === 'v2'));
});

test("a person's edit of another Secret waits with the listed source", async () => {
  const { shops, b, expect } = await createShops({}, ['1', '2', '2'], SLOW);
  b.isSecretRenewed = false;
  b.secret = 'password 2';
  shops.edit('good 2');
  await expect(60, 'good 2', 3, 0, 0);
});

test('a tenant blocks: its own Secrets take no room from an edit that waits', async () => {
  const { shops, a, b, c, expect } = await createShops({ maxConcurrent: 1, sources: [] });
  for (const it of [b, c]) it.policy = { ...it.policy, waves: [wave('100%', 100)] };
  b.secret = 'password 2';
  await shops.runs(20);
  a.text = 'good 2';
  await expect(50, 'good 2', 0, 0, 0);
  c.secret = 'password 2';
  await expect(70, 'good 2', 3, 0, 0);
});

test('Helm: a release obeys the stop', async () => {
  const { shops, a, b, expect } = await createShops();
  a.text = 'bad 2';
  await shops.runs(200);
  b.text = 'bad 2';
  b.release('v2');
  await expect(10, 'bad 2', 0, 0, 0);
  assertSays(b, 'FleetStopped');
});

const hasPassword = ({ pods, startedWith }: Tenant) =>
  pods.every(({ uid }) => startedWith.get(uid) === 'password 2');

test('renewals: an unlisted password never waits, and does not bring a stopped edit', async () => {
  const { shops, expect } = await createShops({ maxConcurrent: 1 }, [], SLOW);
  shops.edit('bad 2');
  await shops.runs(200);
  for (const it of shops.tenants) it.secret = 'password 2';
  await expect(60, 'bad 2', 0, 0, 0);
  assert.deepEqual(shops.tenants.map(hasPassword), [true, true, true]);
});

test('renewals: a listed Secret waits, unless the old value has stopped working', async () => {
  const { shops, c } = await createShops({ sources: ['Secret/db'] }, ['1', '2', '2'], SLOW);
  for (const it of shops.tenants) it.secret = 'password 2';
  await shops.runs(60);
  assert.deepEqual(shops.tenants.map(hasPassword), [true, false, false]);
  c.app.fits = (_, secret) => secret === 'password 2';
  await shops.runs(120);
  assert.deepEqual(shops.tenants.map(hasPassword), [true, false, true]);
});

test('operator restart: the limit holds, and nothing is written while policies wait', async () => {
  const { shops, b, expect } = await createShops({ maxConcurrent: 1 }, [], SLOW);
  shops.edit('good 2');
  await shops.runs(60);
  const { writes } = b;
  shops.restartLeader();
  await expect(300, 'good 2', 3, 0, 0);
  assert.equal(b.writes, writes);
});

test('production gets it first: it waits for maxWait, and then uses its own canary', async () => {
  const { shops, b, c, expect } = await createShops({}, ['1', '2', '2']);
  shops.edit('good 2', [b, c]);
  await expect(295, 'good 2', 0, 0, 0);
  assertSays(b, 'AwaitingArrival');
  await expect(10, 'good 2', 0, 1, 0);
  assert.equal(b.last?.fleet?.skippedStage, 1);
});

test('production keeps waiting while staging has the change and is held', async () => {
  const { shops, a, b, expect } = await createShops({}, ['1', '2', '2']);
  a.freeze = 'a holiday';
  shops.edit('good 2');
  await expect(1_000, 'good 2', 0, 0, 0);
  assertSays(b, 'StageHeld');
  request(b, { rollout: 1 });
  await expect(60, 'good 2', 0, 3, 0);
});

test('staging is reverted first: its refusal counts until a retry there', async () => {
  const { shops, a, b, expect } = await createShops({}, ['1', '2', '2']);
  a.app.fits = (text) => text !== 'good 2';
  shops.edit('good 2');
  await shops.runs(200);
  a.text = 'good 1';
  shops.restartLeader();
  await expect(1_000, 'good 2', 0, 0, 0);
  assertSays(b, 'FleetStopped');
  request(a);
  await expect(90, 'good 2', 0, 3, 3);
});

test('staging is reverted in its bake: production does not start', async () => {
  const { shops, a, expect } = await createShops({}, ['1', '2', '2'], SLOW);
  shops.edit('good 2');
  await shops.runs(400);
  a.text = 'good 1';
  await expect(400, 'good 2', 0, 0, 0);
});

test('missing class: edits are held, and a revert is not', async () => {
  const { shops, a, b, expect } = await createShops({ maxConcurrent: 1 });
  shops.edit('good 2');
  await expect(120, 'good 2', 3, 3, 3);
  shops.classSpec = undefined;
  [a.text, b.text] = ['good 3', 'good 1'];
  await expect(30, 'good 2', 3, 0, 3);
  assert.match(a.message, /there is no ReloadClass shops: create it with spec.fleet/);
});

test('a rollback never waits for the order or the limit', async () => {
  const { shops, expect } = await createShops({ maxConcurrent: 1 }, ['1', '2', '3']);
  shops.edit('good 2');
  await expect(120, 'good 2', 3, 3, 3);
  shops.edit('good 1');
  await expect(15, 'good 1', 3, 3, 3);
});

test('a rollout reaches no more pods while its fix waits for an earlier stage', async () => {
  const { shops, a, b, expect } = await createShops({}, ['1', '2', '3']);
  shops.edit('good 2');
  await shops.runs(100, () => b.with('good 2') > 0);
  a.policy = { ...a.policy, ...SLOW };
  shops.edit('good 3');
  await expect(200, 'good 2', 0, 1, 0);
});

test('a retry with queue starts the change over, in order', async () => {
  const { shops, expect } = await createShops({}, ['3', '2', '1']);
  const revision = shops.tenants[0]?.progress?.stable ?? '';
  shops.edit('good 2');
  await shops.runs(120);
  for (const it of shops.tenants) request(it, { kind: 'goTo', revision });
  await expect(60, 'good 2', 0, 0, 0);
  for (const it of shops.tenants) request(it, { queue: true });
  await expect(8, 'good 2', 0, 0, 1);
  await expect(120, 'good 2', 3, 3, 3);
});

test('a namespace without pods proves nothing, and its next pods obey the stop', async () => {
  const { shops, a, expect } = await createShops();
  a.workload = { ...a.workload, wanted: 0 };
  await shops.runs(10);
  a.text = 'bad 2';
  await shops.runs(10);
  shops.edit('bad 2');
  await expect(8, 'bad 2', 0, 1, 0);
  await shops.runs(200);
  a.workload = { ...a.workload, wanted: 3 };
  await expect(5, 'good 1', 3, 3, 3);
});

test('a change that is applied again in the failed namespace stays stopped in the others', async () => {
  const { shops, a, b } = await createShops();
  shops.edit('bad 2');
  await shops.runs(200);
  a.text = 'good 1';
  await shops.runs(10);
  a.text = 'bad 2';
  shops.check = () => assertSays(b, 'FleetStopped');
  await shops.runs(200);
  assert.equal(a.progress?.rollout, 2);
});

test("releases that failed on their image do not block each other's fix", async () => {
  const { shops, expect } = await createShops();
  shops.edit('good 2');
  for (const it of shops.tenants) {
    it.app.newPodsExit = true;
    it.release('v2');
  }
  await expect(300, 'good 2', 0, 0, 0);
  for (const it of shops.tenants) {
    it.app.newPodsExit = false;
    it.release('v3');
  }
  await expect(120, 'good 2', 3, 3, 3);
});

test('an undo stops the later stages as soon as it begins', async () => {
  const { shops, a, b, expect } = await createShops({}, ['1', '2', '2']);
  const revision = a.progress?.stable ?? '';
  a.text = 'good 2';
  await shops.runs(60);
  a.app.startsInMs = 50_000;
  request(a, { kind: 'goTo', revision });
  b.text = 'good 2';
  await expect(20, 'good 2', 3, 0, 0);
});

test('production gets it first: a success that was replaced long ago does not count', async () => {
  const { shops, b, expect } = await createShops({}, ['1', '2', '2']);
  for (const text of ['good 2', 'good 3']) {
    shops.edit(text, shops.tenants.slice(0, 1));
    await shops.runs(60);
  }
  shops.now += 7_200_000;
  b.text = 'good 2';
  await expect(60, 'good 2', 0, 0, 0);
});

test('a new rollout does not inherit room that has expired', async () => {
  const { shops, a, expect } = await createShops({ maxConcurrent: 1, sources: [] }, [], SLOW);
  shops.edit('good 2');
  await expect(660, 'good 2', 3, 3, 0);
  a.text = 'good 3';
  await expect(60, 'good 3', 0, 0, 0);
});

test('a stopped rollout has no room to hand to its fix', async () => {
  const { shops, a, b, c, expect } = await createShops({ maxConcurrent: 1, sources: [] }, [], SLOW);
  a.policy = { ...a.policy, ...APPROVED };
  shops.edit('good 2', [a]);
  await expect(60, 'good 2', 2, 0, 0);
  shops.edit('good 2', [b, c]);
  await expect(60, 'good 2', 2, 3, 0);
  a.text = 'good 3';
  await expect(60, 'good 3', 0, 0, 0);
});

test("a person's edit of another Secret does not bring a stopped change", async () => {
  const { shops, b, expect } = await createShops();
  shops.edit('bad 2');
  await shops.runs(200);
  b.isSecretRenewed = false;
  b.secret = 'password 2';
  await expect(10, 'bad 2', 0, 0, 0);
  assertSays(b, 'FleetStopped');
});

test('without a leader, a new pod does not read a stopped change', async () => {
  const { shops, b } = await createShops();
  shops.edit('bad 2');
  await shops.runs(200);
  const progress = b.progress ?? assert.fail();
  const isLiveKeptOut = keepsLiveOut({
    status: { memory: { progress } },
  } as unknown as ReloadPolicy);
  const known = { progress, isLiveKeptOut, templates: ['v1'] };
  assert.equal(chooseStart(known, 'v2', 'pinned'), 'stable');
});

test("a mistake in staging's label does not let production go first", async () => {
  const { shops, a, b, expect } = await createShops({}, ['first', '', '']);
  shops.edit('good 2');
  await expect(400, 'good 2', 0, 0, 0);
  assert.match(a.message, /is "first": write a whole number/);
  assertSays(b, 'StageHeld');
});

test('a queued policy names the one thing that it waits for, and writes only when that changes', async () => {
  const { shops, c, expect } = await createShops({ maxConcurrent: 1 }, ['1', '2', '2']);
  shops.edit('good 2');
  await shops.runs(8);
  const { writes } = c;
  const waits = new Set<string>();
  shops.check = () => {
    if (c.progress?.rollout === 1) return;
    waits.add(listReasons(c).at(-1) ?? '');
    assert.equal(c.writes, writes + waits.size - 1);
  };
  await expect(120, 'good 2', 3, 3, 3);
  assert.deepEqual([...waits], ['AwaitingStage', 'AwaitingFleetTurn']);
});

for (const [isGenerated, inNextStage, when] of [
  [false, 0, 'waits while the pods of a written policy have not read the change'],
  [true, 3, 'goes on with the label alone, although pods have not read the change'],
] as const)
  test(`the next stage ${when}`, async () => {
    const shops = new ManyNamespaces();
    const [a, b] = [shops.add('1', QUICK), shops.add('2', QUICK)];
    Object.assign(a, { hasRestartOn: true, onlyReloads: true, isGenerated });
    let files = [{ file: 'configmaps/web/app.conf', state: 'Unread' } as const];
    const observe = a.situation.bind(a);
    a.situation = () => {
      const situation = observe();
      const pods = situation.pods.map(({ running, ...pod }) => {
        const hasReloaded = running !== null && running.proof !== 'Booted';
        return {
          ...pod,
          running: hasReloaded ? { ...running, reads: { files, startOnly: [] } } : running,
        };
      });
      return { ...situation, pods };
    };
    await shops.runs(10);
    shops.edit('good 2');
    await shops.runs(890);
    // The operator's status sets the timer for the end of the app's time to read.
    a.reconciledInputs = null;
    await shops.runs(10);
    assert.deepEqual(shops.count('good 2'), [3, inNextStage]);
    if (!isGenerated) assertSays(b, 'StageHeld');

    files = [];
    a.reconciledInputs = null;
    await shops.runs(120);
    assert.deepEqual(shops.count('good 2'), [3, 3]);
  });
