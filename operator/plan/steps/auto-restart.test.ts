/**
 * `restartOn.auto` (I33). In `good 1, port 80`, the first part is app.conf and the second part is
 * listen.conf. The tests ask the fake apps what they run, and not the status.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadedText, type Reader } from '../../../test/node-only/fake-cluster/app-reads.ts';
import {
  anAutoCluster,
  listLoaded,
  playEdit,
} from '../../../test/node-only/fake-cluster/auto-cluster.ts';
import {
  type FakeCluster,
  measureGates,
  recordMeasurement,
} from '../../../test/node-only/fake-cluster/index.ts';

const WATCHES: Reader = () => 'rereads';
const READS_ONCE: Reader = () => 'ignores';
const READS_LATE: Reader = () => 'unseen';
const WATCHES_SETTINGS: Reader = (_, key) => (key === 'app.conf' ? 'rereads' : 'ignores');
const CHECKED = { hasPreflightCommand: true } as const;
const BEFORE = 'good 1, port 80';

// biome-ignore format: a table
for (const kind of ['Deployment', 'StatefulSet'] as const)
  for (const [what, reader, policy, text, replaced] of [
    ['a watched file', WATCHES, {}, 'good 2, port 80', 1],
    ['a watched file with a check', WATCHES, CHECKED, 'good 2, port 80', 0],
    ['a file that is read once', READS_ONCE, {}, 'good 2, port 80', 10],
    ['a checked file that is read once', READS_ONCE, CHECKED, 'good 2, port 80', 10],
    ['a file that is never seen read', READS_LATE, {}, 'good 2, port 80', 10],
    ['a port beside watched settings', WATCHES_SETTINGS, {}, 'good 2, port 81', 10],
    ['a typo that the app ignores', WATCHES, {}, 'bad 2, port 80', 1],
    ['a typo that the app never reads', READS_ONCE, {}, 'bad 2, port 80', 1],
    ['a typo that is never seen read', READS_LATE, {}, 'bad 2, port 80', 1],
  ] as const)
    test(`in a ${kind}, ${what} replaces ${replaced} of 10 pods`, async () => {
      const fake = await anAutoCluster(reader, { kind, policy });
      const least = fake.workload.wanted - fake.workload.unavailable;
      fake.check = () => assert.ok(fake.ready.length >= least, fake.message);
      const { seconds: _, ...result } = await playEdit(fake, text);
      const isBad = text.includes('bad');
      const expected = { outcome: isBad ? 'RolledBack' : 'Succeeded', loaded: [isBad ? BEFORE : text] };
      assert.deepEqual(result, { ...expected, replaced });
      assert.equal(fake.with(expected.loaded[0] ?? ''), 10, 'the next start of each pod works');
      assert.equal(fake.progress?.rollout, 1);
    });

test('a key that was not read is remembered, until the image or the handle changes', async () => {
  const fake = await anAutoCluster(WATCHES_SETTINGS);
  const first = await playEdit(fake, 'good 1, port 81');
  const second = await playEdit(fake, 'good 1, port 82');
  assert.ok(Number(first.seconds) >= Number(second.seconds) + 70, 'only the first edit waits');
  assert.equal((await playEdit(fake, 'good 2, port 82')).replaced, 1);
  assert.deepEqual(fake.progress?.arrivals?.keys, [
    { file: 'configmaps/web/app.conf', way: 'Proved' },
    { file: 'configmaps/web/listen.conf', way: 'Unread' },
  ]);
  fake.policy = { ...fake.policy, auto: 'image 2' };
  fake.app.reader = WATCHES;
  assert.equal((await playEdit(fake, 'good 2, port 83')).replaced, 1);
});

test('a key that was never seen read does not make later edits restart', async () => {
  const fake = await anAutoCluster((_, key) => (key === 'app.conf' ? 'rereads' : 'unseen'));
  assert.equal((await playEdit(fake, 'good 1, port 81')).replaced, 10);
  assert.equal((await playEdit(fake, 'bad 2, port 81')).replaced, 1);
  assert.equal((await playEdit(fake, 'good 3, port 81')).replaced, 1);
});

test('an app that polls once a minute reloads', async () => {
  const fake = await anAutoCluster(WATCHES, { policy: CHECKED });
  fake.app.readsAfterMs = 60_000;
  const { replaced, loaded } = await playEdit(fake, 'good 2, port 80');
  assert.deepEqual([replaced, loaded], [0, ['good 2, port 80']]);
});

test('a later pod that does not read the files is replaced alone', async () => {
  const fake = await anAutoCluster(WATCHES, { policy: CHECKED });
  let stuck: string | undefined;
  fake.app.reader = (uid) => (uid === stuck ? 'ignores' : 'rereads');
  fake.check = () => {
    if (fake.progress?.bakeStartedAt)
      stuck ??= fake.pods.find((it) => fake.textOf(it) === BEFORE)?.uid;
  };
  const { replaced, loaded } = await playEdit(fake, 'good 2, port 80');
  assert.deepEqual([replaced, loaded], [1, ['good 2, port 80']]);
  assert.equal(fake.progress?.arrivals?.keys[0]?.way, 'Reloaded');
});

test('one pod proves the files for a first wave of three', async () => {
  const wave = { bakeMs: 10_000, approval: false, spread: null };
  const waves = [3, '100%'].map((upTo) => ({ ...wave, upTo })) as never;
  const fake = await anAutoCluster(WATCHES, { policy: { waves } });
  const { replaced, loaded } = await playEdit(fake, 'good 2, port 80');
  assert.deepEqual([replaced, loaded], [1, ['good 2, port 80']]);
});

for (const [reader, replaced] of [
  [WATCHES, 1],
  [READS_ONCE, 10],
] as const)
  test(`a promotion skips no pod that lacks the edit, and replaces ${replaced}`, async () => {
    const fake = await anAutoCluster(reader);
    fake.check = () => {
      if (fake.progress?.candidate) fake.say({ promote: { by: 'ann', reason: null, wave: null } });
    };
    const result = await playEdit(fake, 'good 2, port 80');
    assert.deepEqual([result.replaced, result.loaded], [replaced, ['good 2, port 80']]);
  });

const GATES = [{ kind: 'errors', name: 'errors', dryRun: false }] as const;

for (const [how, reader] of [
  ['by a reload', WATCHES],
  ['by a restart', READS_ONCE],
  ['by a restart, although no read was ever seen', READS_LATE],
] as const)
  test(`an edit that fails in the second wave goes back ${how}`, async () => {
    const fake = await anAutoCluster(reader, { policy: { gates: GATES } });
    fake.check = () => measureGates(fake, () => (fake.progress?.wave ?? 0) > 0);
    const { outcome, loaded, replaced } = await playEdit(fake, 'good 2, port 80');
    assert.deepEqual([outcome, loaded], ['RolledBack', [BEFORE]]);
    if (reader === WATCHES) assert.ok(replaced <= 2, 'each of the two tries replaces its canary');
  });

test('no pod is replaced while its complaint is being judged', async () => {
  const fake = await anAutoCluster(WATCHES, { policy: { gates: GATES } });
  const complaint = { kind: 'compared', finding: 'MoreErrors', message: '' } as const;
  fake.check = () => {
    const bakedMs = fake.now - (fake.progress?.bakeStartedAt ?? Infinity);
    const verdict =
      bakedMs < 20_000 ? { state: 'rising' } : { state: 'certain', isRejection: true };
    if (bakedMs >= 5_000)
      recordMeasurement(fake, 'errors', { ...complaint, ...verdict, at: fake.now } as never);
  };
  const { outcome, replaced } = await playEdit(fake, 'bad 2, port 80');
  assert.deepEqual([outcome, replaced], ['RolledBack', 0]);
});

const WATCHES_ONLY_SETTINGS: Reader = (_, key) => (key === 'app.conf' ? 'rereads' : 'unseen');
const ABORT = { abort: { by: 'ann', reason: null, wave: null } };

async function assertAllGoBack(fake: FakeCluster): Promise<void> {
  fake.say(ABORT);
  await fake.runs(900);
  assert.deepEqual(listLoaded(fake), [BEFORE]);
}

test('an edit that contains one which needed a restart goes back by a restart', async () => {
  const fake = await anAutoCluster(WATCHES_ONLY_SETTINGS, { replicas: 4 });
  fake.text = 'good 1, port 81';
  assert.ok(await fake.runs(300, () => listLoaded(fake).includes(fake.text)));
  fake.text = 'good 2, port 81';
  const countLoaded = () => fake.pods.filter((pod) => loadedText(fake, pod) === fake.text).length;
  assert.ok(await fake.runs(900, () => countLoaded() === 2 && fake.pods.length === 4));
  await assertAllGoBack(fake);
});

test('pods go back by a restart, although a new image has ended the memory of the key', async () => {
  const fake = await anAutoCluster(READS_ONCE, { replicas: 4 });
  await playEdit(fake, 'good 1, port 81');
  await playEdit(fake, BEFORE);
  fake.text = 'good 1, port 82';
  assert.ok(await fake.runs(900, () => fake.with(fake.text) === 2 && fake.pods.length === 4));
  fake.policy = { ...fake.policy, auto: 'image 2' };
  await assertAllGoBack(fake);
});

test('an undo of a reloaded edit reloads, although an earlier edit needed a restart', async () => {
  const fake = await anAutoCluster(WATCHES_ONLY_SETTINGS);
  await playEdit(fake, 'good 1, port 81');
  await playEdit(fake, 'good 2, port 81');
  const { replaced, loaded } = await playEdit(fake, 'good 1, port 81');
  assert.deepEqual([replaced, loaded], [0, ['good 1, port 81']]);
});

test('a canary that a pause keeps from being replaced gets its old files back', async () => {
  const fake = await anAutoCluster(READS_ONCE);
  fake.text = 'bad 2, port 80';
  assert.ok(await fake.runs(60, () => fake.with(fake.text) === 1));
  fake.say({ pause: ABORT.abort });
  await fake.runs(300);
  assert.equal(fake.with(BEFORE), 10);
  fake.say({ pause: null });
  assert.ok(await fake.runs(600, () => fake.progress?.outcome === 'RolledBack'), fake.message);
});

// biome-ignore format: a table
for (const [reader, policy, replicas, words] of [
  [WATCHES, CHECKED, 10, 'the pods reloaded, and none was replaced'],
  [WATCHES, {}, 10, '9 of 10 pods reloaded, and 1 was replaced'],
  [WATCHES, {}, 1, 'the pods were replaced'],
  [READS_ONCE, {}, 10, 'the pods were replaced'],
] as const)
  test(`a success with ${replicas} replicas says: ${words}`, async () => {
    const fake = await anAutoCluster(reader, { policy, replicas });
    for (const text of ['good 2, port 80', 'good 3, port 80']) {
      await playEdit(fake, text);
      assert.match(fake.message, new RegExp(`is stable: ${words};`));
    }
  });

test('a reload that follows a restart is not called a restart', async () => {
  const fake = await anAutoCluster(WATCHES_SETTINGS, { policy: CHECKED });
  await playEdit(fake, 'good 1, port 81');
  await playEdit(fake, 'good 2, port 81');
  assert.match(fake.message, /is stable: the pods reloaded, and none was replaced;/);
});

test('a revert replaces the pods if the app does not read it, although the edit was reloaded', async () => {
  const fake = await anAutoCluster(WATCHES, { replicas: 4 });
  await playEdit(fake, 'good 2, port 80');
  fake.app.reader = READS_LATE;
  const { replaced, loaded } = await playEdit(fake, BEFORE);
  assert.deepEqual([replaced, loaded], [4, [BEFORE]]);
});

const NO_BAKES = ([1, '50%', '100%'] as const).map((upTo) => ({
  upTo,
  bakeMs: 0,
  approval: false,
  spread: null,
}));

test('a wave without a bake does not pass its replacement on to the next wave', async () => {
  const fake = await anAutoCluster(WATCHES, { policy: { waves: NO_BAKES } });
  const { outcome, replaced } = await playEdit(fake, 'good 2, port 80');
  assert.deepEqual({ outcome, replaced }, { outcome: 'Succeeded', replaced: 1 });
});

test('a replaced pod that never goes does not keep the rollout in its bake', async () => {
  const fake = await anAutoCluster(WATCHES, { policy: { waves: NO_BAKES, deadlineMs: 120_000 } });
  const { driver } = fake;
  fake.driver = {
    ...driver,
    act: (it, situation, { restarts, ...plan }) =>
      driver.act(it, situation, {
        ...plan,
        restarts: restarts && { ...restarts, deleteDetached: [] },
      }),
  };
  fake.text = 'good 2, port 80';
  assert.ok(await fake.runs(600, () => fake.progress?.phase === 'Degraded'), fake.message);
});
