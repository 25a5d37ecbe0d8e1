/**
 * Kills sidecars. The app takes a second to reload and counts its reloads, so an extra one is
 * detected.
 *
 * `atRest` waits until all pods are Ready and connected, and notes their reload counts.
 * `canaryIsTold` applies an edit, and returns the canary's name as soon as its app starts to
 * reload. `succeeds` asserts that the next rollout succeeds with one reload per app.
 */

import { appConfig, appFleet } from '../../support/app-fleet.ts';
import { pidOf, restartsOf } from '../../support/containers.ts';
import type { Fleet } from '../../support/fleet.ts';
import { atRest, canaryIsTold, succeeds } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { until } from '../../support/until.ts';

// The source is a Secret, so that hygiene.test.ts can check for leaks afterwards.
const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const story = storiesOf(
  appFleet({ replicas: 2, waves: WAVES, maxUnavailable: 1, reloadMs: 1000, source: 'Secret' }),
);

story(
  "the canary's sidecar is killed during a reload: the app reloads once, and the rollout succeeds",
  async (fleet) => {
    const start = await atRest(fleet);
    killSidecar(fleet, await canaryIsTold(fleet, start, 'v2'));
    await succeeds(fleet, start, 'v2');
  },
);

story('killing an idle sidecar does not reload the app', async (fleet) => {
  await fleet.rollOut(appConfig('v2'));
  const reloadsBefore = fleet.reloadCounts();
  const [name = ''] = Object.keys(reloadsBefore);
  killSidecar(fleet, name);
  await until('it runs again', () => restartsOf(fleet.pod(name), 'fleet-reload') === 1);
  await fleet.waitForReadyPods(2);
  await fleet.assertNoReloadsSince(reloadsBefore);
});

function killSidecar(fleet: Fleet, name: string): void {
  process.kill(pidOf(fleet.pod(name), 'fleet-reload'), 'SIGKILL');
}
