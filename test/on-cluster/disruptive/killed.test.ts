/**
 * Kills components in each phase of a rollout. The app takes a second to reload and counts its
 * reloads, so an extra one is detected.
 *
 * `counts(since(before, testApp.reloadCounts()))` lists the new reloads in ascending order, so
 * `[0, 2]` means that one of two apps reloaded twice.
 */

import assert from 'node:assert/strict';
import { linesOf, type Pod, pidOf } from '../../support/containers.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { SYSTEM } from '../../support/operator.ts';
import { scrape } from '../../support/scrape.ts';
import { storiesOf } from '../../support/story.ts';
import { counts, each, type ReloadCounts, since, type TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

// The source is a Secret, so that hygiene.test.ts can check afterwards that no kill leaked it.
const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const story = storiesOf(
  nodeKind({ replicas: 3, waves: WAVES, maxUnavailable: 1, reloadMs: 1000, source: 'Secret' }),
);

story("the operator is killed while the canary's ack is awaited", async (testApp) => {
  const reloadsBefore = await startRollout(testApp, appConfig('v2'));
  await waitForTotalReloads(testApp, reloadsBefore, 1);
  await killOperator(testApp);
  await assertSucceeds(testApp, reloadsBefore, 'v2');
});

story('the operator is killed in the bake', async (testApp) => {
  const reloadsBefore = await startRollout(testApp, appConfig('v2'));
  await testApp.until('the canary bakes', (it) => it.wave === 1 && it.bakeStartTime !== undefined);
  await killOperator(testApp);
  await assertSucceeds(testApp, reloadsBefore, 'v2');
});

story('the operator is killed in the middle of the last wave', async (testApp) => {
  const reloadsBefore = await startRollout(testApp, appConfig('v2'));
  await waitForTotalReloads(testApp, reloadsBefore, 2);
  await killOperator(testApp);
  await assertSucceeds(testApp, reloadsBefore, 'v2');
});

story(
  'the operator is killed while it rolls back a config that failed during the bake',
  async (testApp) => {
    await testApp.patch({ waves: [{ upTo: 1, bake: '60s' }, { upTo: '100%' }] });
    const reloadsBefore = await startRollout(testApp, appConfig('v2', { unreadyAfterMs: 500 }));
    // Once for the candidate, and once for the way back.
    await waitForTotalReloads(testApp, reloadsBefore, 2);
    assert.equal(testApp.status().quarantined?.length, 1);
    assert.equal(testApp.status().outcome, undefined);
    await killOperator(testApp);

    const reload = await testApp.ended(testApp.status().rollout ?? 0);
    assert.equal(reload.status?.outcome, 'RolledBack');
    await testApp.serves('v1');
    assert.deepEqual(counts(since(reloadsBefore, testApp.reloadCounts())), [0, 0, 2]);
  },
);

story('the leader is deleted in the middle of the last wave', async (testApp) => {
  const reloadsBefore = await startRollout(testApp, appConfig('v2'));
  await waitForTotalReloads(testApp, reloadsBefore, 2);
  const before = testApp.operator.identity();
  await kubectl([
    'delete',
    'pod',
    testApp.operator.leader().metadata.name,
    '-n',
    SYSTEM,
    '--wait=false',
  ]);
  await testApp.operator.otherLeads(before);
  await assertSucceeds(testApp, reloadsBefore, 'v2');
});

story(
  'the leader is frozen for longer than its Lease, and wakes up to see that another one leads',
  async (testApp) => {
    const { operator } = testApp;
    const reloadsBefore = await startRollout(testApp, appConfig('v2'));
    await testApp.until(
      'the canary bakes',
      (it) => it.wave === 1 && it.bakeStartTime !== undefined,
    );
    const [before, frozen] = [operator.identity(), operator.leader()];
    const pid = pidOf(frozen, 'operator');
    const ended = await readMetric(frozen, ENDED_STREAMS);
    process.kill(pid, 'SIGSTOP');
    try {
      await operator.otherLeads(before);
    } finally {
      process.kill(pid, 'SIGCONT');
    }
    const newLeader = operator.identity();
    await assertSucceeds(testApp, reloadsBefore, 'v2');
    assert.equal(operator.identity(), newLeader);
    // The old leader is still running. It must not act on the bake that ended while it was frozen.
    assert.equal(pidOf(frozen, 'operator'), pid);
    // It closed its remaining streams, and counted them in its metrics.
    const endedNow = (await readMetric(frozen, ENDED_STREAMS)) - ended;
    assert.ok(endedNow >= 3, `${endedNow} streams ended`);
    assert.equal(await readMetric(frozen, 'fleetreload_link_streams'), 0);
    const log = linesOf(frozen, 'operator');
    const end = log.findLastIndex((line) => line.includes('"stopped leading"'));
    assert.notEqual(end, -1);
    assert.deepEqual(
      log.slice(end).filter((line) => line.includes('"rollout":')),
      [],
    );
  },
);

story(
  'the API server is killed in the middle of the last wave, and is away for three seconds',
  async (testApp) => {
    const reloadsBefore = await startRollout(testApp, appConfig('v2'));
    await waitForTotalReloads(testApp, reloadsBefore, 2);
    await onCluster('kill', 'apiserver');
    const killedAt = performance.now();
    await until('three seconds have passed', () => performance.now() - killedAt > 3000);
    await onCluster('start', 'apiserver');
    await onCluster('wait');
    await assertSucceeds(testApp, reloadsBefore, 'v2');
  },
);

/** Applies an edit and waits for its rollout to start. Returns the earlier reload counts. */
async function startRollout(testApp: TestApp, content: string): Promise<ReloadCounts> {
  const reloadsBefore = testApp.reloadCounts();
  const rollout = (testApp.status().rollout ?? 0) + 1;
  await testApp.edit(content);
  await testApp.until(`rollout ${rollout} begins`, (it) => it.rollout === rollout);
  return reloadsBefore;
}

async function waitForTotalReloads(
  testApp: TestApp,
  reloadsBefore: ReloadCounts,
  wanted: number,
): Promise<void> {
  const total = () =>
    Object.values(since(reloadsBefore, testApp.reloadCounts())).reduce(
      (sum, count) => sum + count,
      0,
    );
  await until(`apps were told ${wanted} times in all`, () => total() >= wanted, 30_000);
  assert.equal(total(), wanted);
}

const ENDED_STREAMS = 'fleetreload_link_ended_total{reason="not_leader"}';

/** The value of a metric series on this replica, or 0 if it is absent. */
async function readMetric(pod: Pod, series: string): Promise<number> {
  const text = await scrape(pod.status?.podIP);
  const line = text.split('\n').find((each) => each.startsWith(`${series} `));
  return Number(line?.split(' ')[1] ?? 0);
}

async function killOperator({ operator }: TestApp): Promise<void> {
  const before = operator.identity();
  operator.killLeader();
  await operator.otherLeads(before);
}

/** Asserts that the rollout succeeds and that every app reloads exactly once. */
async function assertSucceeds(
  testApp: TestApp,
  reloadsBefore: ReloadCounts,
  version: string,
): Promise<void> {
  const reload = await testApp.ended(testApp.status().rollout ?? 0);
  assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
  await testApp.serves(version);
  assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
  await testApp.assertNoReloadsSince(testApp.reloadCounts());
}
