/**
 * Adds and deletes pods during a rollout. The app takes 700 ms to reload, so that a test can act in
 * the middle of a wave.
 */

import assert from 'node:assert/strict';
import { pidOf, restartsOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { canaryBakeStarts, ENDLESS_BAKE, SHORT_BAKE } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { counts, each, type ReloadCounts, since, type TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const kindWith = (replicas: number) =>
  nodeKind({
    replicas,
    waves: '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]',
    maxUnavailable: 1,
    reloadMs: 700,
    source: 'ConfigMap',
  });
const withOnePod = storiesOf(kindWith(1));
const withTwoPods = storiesOf(kindWith(2));
const withThreePods = storiesOf(kindWith(3));

withTwoPods(
  'a pod that joins mid-rollout boots on stable, and gets the candidate in the last wave',
  async (testApp) => {
    await testApp.patch(ENDLESS_BAKE);
    const old = testApp.reloadCounts();
    await canaryBakes(testApp, 'v2');
    // No wave opens while a policy is paused.
    await testApp.patch({ paused: true, ...SHORT_BAKE });
    await testApp.scale(3);
    await testApp.waitForReadyPods(3);
    const [newcomer = ''] = Object.keys(testApp.reloadCounts()).filter((name) => !(name in old));
    assert.deepEqual(
      [(await testApp.serving())[newcomer], testApp.reloadCounts()[newcomer]],
      ['v1', 0],
    );

    await testApp.patch({ paused: false });
    const reload = await testApp.ended(1);
    assert.equal(reload.status?.outcome, 'Succeeded');
    assert.deepEqual(testApp.reloadCounts(), each(testApp.reloadCounts(), 1));
    await testApp.serves('v2');
  },
);

withOnePod(
  'a pod that joins after a rollout boots on the new stable without a reload',
  async (testApp) => {
    await testApp.rollOut(appConfig('v2'));
    const old = testApp.reloadCounts();
    await testApp.scale(2);
    await testApp.waitForReadyPods(2);
    await testApp.serves('v2');
    await testApp.assertNoReloadsSince(old);
    assert.equal(testApp.status().rollout, 1);
  },
);

withTwoPods(
  'if the canary is deleted during its bake, another is chosen and the bake restarts',
  async (testApp) => {
    await testApp.patch(ENDLESS_BAKE);
    const { canary, old } = await canaryBakes(testApp, 'v2');
    await kubectl(['delete', 'pod', canary, '-n', testApp.namespace, '--wait=false']);
    await testApp.until('the bake begins again', () => canaryBakeStarts(testApp).length > 1);
    await testApp.patch(SHORT_BAKE);

    const reload = await testApp.ended(1);
    assert.equal(reload.status?.outcome, 'Succeeded');
    const bakes = canaryBakeStarts(testApp);
    assert.equal(bakes.length, 2, `wave 1 baked from ${bakes.join(', ')}`);
    await assertOriginalPodsReloadedOnce(testApp, old, 'v2');
  },
);

withThreePods(
  'a wave does not wait for pods that are deleted during or before their reload',
  async (testApp) => {
    const { canary, old } = await canaryBakes(testApp, 'v2');
    await until(
      'the second one is told',
      () => counts(since(old, testApp.reloadCounts())).filter((count) => count === 1).length === 2,
      20_000,
    );
    const reloads = since(old, testApp.reloadCounts());
    const [reloading = ''] = Object.keys(reloads).filter(
      (name) => name !== canary && reloads[name] === 1,
    );
    const [waiting = ''] = Object.keys(reloads).filter((name) => reloads[name] === 0);
    await kubectl([
      'delete',
      'pod',
      reloading,
      waiting,
      '-n',
      testApp.namespace,
      '--grace-period=0',
      '--force',
    ]);

    const reload = await testApp.ended(1);
    assert.equal(reload.status?.outcome, 'Succeeded');
    await assertOriginalPodsReloadedOnce(testApp, old, 'v2');
  },
);

withTwoPods(
  'a canary whose app is killed in its bake fails the gate, and no other pod reloads',
  async (testApp) => {
    await testApp.patch(ENDLESS_BAKE);
    const { canary, old } = await canaryBakes(testApp, 'v2');
    process.kill(pidOf(testApp.pod(canary), 'app'), 'SIGKILL');
    const reload = await testApp.ended(1);
    assert.equal(reload.status?.outcome, 'RolledBack');
    assert.match(
      reload.status?.message ?? '',
      new RegExp(
        `^${canary} (restarted after it applied|failed its readiness probe after the reload|applied \\S+, and is not Ready any more)`,
      ),
    );
    await testApp.waitForReadyPods(2);
    await testApp.serves('v1');
    assert.equal(restartsOf(testApp.pod(canary), 'app'), 1);
    const others = Object.entries(since(old, testApp.reloadCounts())).filter(
      ([name]) => name !== canary,
    );
    assert.deepEqual(
      others.map(([, count]) => count),
      [0],
    );
  },
);

async function canaryBakes(
  testApp: TestApp,
  version: string,
): Promise<{ readonly canary: string; readonly old: ReloadCounts }> {
  const old = testApp.reloadCounts();
  const rollout = (testApp.status().rollout ?? 0) + 1;
  await testApp.edit(appConfig(version));
  await testApp.until(
    'the canary bakes',
    (it) => it.rollout === rollout && it.wave === 1 && it.bakeStartTime !== undefined,
  );
  const [canary, ...more] = Object.entries(since(old, testApp.reloadCounts())).flatMap(
    ([name, count]) => (count > 0 ? [name] : []),
  );
  assert.ok(canary !== undefined && more.length === 0, 'there is one canary');
  return { canary, old };
}

/** A pod that came meanwhile may have started on the new stable already. */
async function assertOriginalPodsReloadedOnce(
  testApp: TestApp,
  old: ReloadCounts,
  version: string,
): Promise<void> {
  await testApp.waitForReadyPods(testApp.replicas);
  await testApp.serves(version);
  for (const [name, count] of Object.entries(since(old, testApp.reloadCounts())))
    assert.ok(name in old ? count === 1 : count <= 1, `${name}: ${count}`);
}
