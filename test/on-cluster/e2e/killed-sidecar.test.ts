/**
 * Kills sidecars. The app takes a second to reload and counts its reloads, so an extra one is
 * detected.
 *
 * `atRest` waits until all pods are Ready and connected, and notes their reload counts.
 * `canaryIsTold` applies an edit, and returns the canary's name as soon as its app starts to
 * reload. `succeeds` asserts that the next rollout succeeds with one reload per app.
 */

import { pidOf, restartsOf } from '../../support/containers.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { atRest, canaryIsTold, succeeds } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import type { TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

// The source is a Secret, so that hygiene.test.ts can check for leaks afterwards.
const WAVES = '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]';
const story = storiesOf(
  nodeKind({ replicas: 2, waves: WAVES, maxUnavailable: 1, reloadMs: 1000, source: 'Secret' }),
);

story(
  "the canary's sidecar is killed during a reload: the app reloads once, and the rollout succeeds",
  async (testApp) => {
    const start = await atRest(testApp);
    killSidecar(testApp, await canaryIsTold(testApp, start, 'v2'));
    await succeeds(testApp, start, 'v2');
  },
);

story('killing an idle sidecar does not reload the app', async (testApp) => {
  await testApp.rollOut(appConfig('v2'));
  const reloadsBefore = testApp.reloadCounts();
  const [name = ''] = Object.keys(reloadsBefore);
  killSidecar(testApp, name);
  await until('it runs again', () => restartsOf(testApp.pod(name), 'fleet-reload') === 1);
  await testApp.waitForReadyPods(2);
  await testApp.assertNoReloadsSince(reloadsBefore);
});

function killSidecar(testApp: TestApp, name: string): void {
  process.kill(pidOf(testApp.pod(name), 'fleet-reload'), 'SIGKILL');
}
