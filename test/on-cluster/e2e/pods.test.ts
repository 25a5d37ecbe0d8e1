/**
 * Adds and deletes pods during a rollout. The app takes 700 ms to reload, so that a test can act in
 * the middle of a wave.
 */

import assert from 'node:assert/strict';
import { appConfig, appFleet } from '../../support/app-fleet.ts';
import { pidOf, restartsOf } from '../../support/containers.ts';
import { counts, each, type Fleet, type ReloadCounts, since } from '../../support/fleet.ts';
import { kubectl } from '../../support/kubectl.ts';
import { canaryBakeStarts, ENDLESS_BAKE, SHORT_BAKE } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const fleetOf = (replicas: number) =>
  appFleet({
    replicas,
    waves: '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]',
    maxUnavailable: 1,
    reloadMs: 700,
    source: 'ConfigMap',
  });
const withOnePod = storiesOf(fleetOf(1));
const withTwoPods = storiesOf(fleetOf(2));
const withThreePods = storiesOf(fleetOf(3));

withTwoPods(
  'a pod that joins mid-rollout boots on stable, and gets the candidate in the last wave',
  async (fleet) => {
    await fleet.patch(ENDLESS_BAKE);
    const old = fleet.reloadCounts();
    await canaryBakes(fleet, 'v2');
    // No wave opens while a policy is paused.
    await fleet.patch({ paused: true, ...SHORT_BAKE });
    await fleet.scale(3);
    await fleet.waitForReadyPods(3);
    const [newcomer = ''] = Object.keys(fleet.reloadCounts()).filter((name) => !(name in old));
    assert.deepEqual(
      [(await fleet.serving())[newcomer], fleet.reloadCounts()[newcomer]],
      ['v1', 0],
    );

    await fleet.patch({ paused: false });
    const reload = await fleet.ended(1);
    assert.equal(reload.status?.outcome, 'Succeeded');
    assert.deepEqual(fleet.reloadCounts(), each(fleet.reloadCounts(), 1));
    await fleet.serves('v2');
  },
);

withOnePod(
  'a pod that joins after a rollout boots on the new stable without a reload',
  async (fleet) => {
    await fleet.rollOut(appConfig('v2'));
    const old = fleet.reloadCounts();
    await fleet.scale(2);
    await fleet.waitForReadyPods(2);
    await fleet.serves('v2');
    await fleet.assertNoReloadsSince(old);
    assert.equal(fleet.status().rollout, 1);
  },
);

withTwoPods(
  'if the canary is deleted during its bake, another is chosen and the bake restarts',
  async (fleet) => {
    await fleet.patch(ENDLESS_BAKE);
    const { canary, old } = await canaryBakes(fleet, 'v2');
    await kubectl(['delete', 'pod', canary, '-n', fleet.namespace, '--wait=false']);
    await fleet.until('the bake begins again', () => canaryBakeStarts(fleet).length > 1);
    await fleet.patch(SHORT_BAKE);

    const reload = await fleet.ended(1);
    assert.equal(reload.status?.outcome, 'Succeeded');
    const bakes = canaryBakeStarts(fleet);
    assert.equal(bakes.length, 2, `wave 1 baked from ${bakes.join(', ')}`);
    await assertOriginalPodsReloadedOnce(fleet, old, 'v2');
  },
);

withThreePods(
  'a wave does not wait for pods that are deleted during or before their reload',
  async (fleet) => {
    const { canary, old } = await canaryBakes(fleet, 'v2');
    await until(
      'the second one is told',
      () => counts(since(old, fleet.reloadCounts())).filter((count) => count === 1).length === 2,
      20_000,
    );
    const reloads = since(old, fleet.reloadCounts());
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
      fleet.namespace,
      '--grace-period=0',
      '--force',
    ]);

    const reload = await fleet.ended(1);
    assert.equal(reload.status?.outcome, 'Succeeded');
    await assertOriginalPodsReloadedOnce(fleet, old, 'v2');
  },
);

withTwoPods(
  'a canary whose app is killed in its bake fails the gate, and no other pod reloads',
  async (fleet) => {
    await fleet.patch(ENDLESS_BAKE);
    const { canary, old } = await canaryBakes(fleet, 'v2');
    process.kill(pidOf(fleet.pod(canary), 'app'), 'SIGKILL');
    const reload = await fleet.ended(1);
    assert.equal(reload.status?.outcome, 'RolledBack');
    assert.match(
      reload.status?.message ?? '',
      new RegExp(
        `^${canary} (restarted after it applied|failed its readiness probe after the reload|applied \\S+, and is not Ready any more)`,
      ),
    );
    await fleet.waitForReadyPods(2);
    await fleet.serves('v1');
    assert.equal(restartsOf(fleet.pod(canary), 'app'), 1);
    const others = Object.entries(since(old, fleet.reloadCounts())).filter(
      ([name]) => name !== canary,
    );
    assert.deepEqual(
      others.map(([, count]) => count),
      [0],
    );
  },
);

async function canaryBakes(
  fleet: Fleet,
  version: string,
): Promise<{ readonly canary: string; readonly old: ReloadCounts }> {
  const old = fleet.reloadCounts();
  const rollout = (fleet.status().rollout ?? 0) + 1;
  await fleet.edit(appConfig(version));
  await fleet.until(
    'the canary bakes',
    (it) => it.rollout === rollout && it.wave === 1 && it.bakeStartTime !== undefined,
  );
  const [canary, ...more] = Object.entries(since(old, fleet.reloadCounts())).flatMap(
    ([name, count]) => (count > 0 ? [name] : []),
  );
  assert.ok(canary !== undefined && more.length === 0, 'there is one canary');
  return { canary, old };
}

/** A pod that came meanwhile may have started on the new stable already. */
async function assertOriginalPodsReloadedOnce(
  fleet: Fleet,
  old: ReloadCounts,
  version: string,
): Promise<void> {
  await fleet.waitForReadyPods(fleet.replicas);
  await fleet.serves(version);
  for (const [name, count] of Object.entries(since(old, fleet.reloadCounts())))
    assert.ok(name in old ? count === 1 : count <= 1, `${name}: ${count}`);
}
