/**
 * Pods that hang, crash or disappear during a rollout. They belong to a StatefulSet, so a
 * replacement has the same name.
 *
 * `reloadCountsExcept(pod)` counts the reloads of the other pods since the story began.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { pidOf, restartsOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import {
  atRest,
  canaryBakeStarts,
  canaryBakes,
  canaryIsTold,
  ENDLESS_BAKE,
  reloadCountsExcept,
  SHORT_BAKE,
  whileSilent,
} from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import { each, type Kind, since, type TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const story = storiesOf(
  asStatefulSet(
    nodeKind({
      replicas: 3,
      waves: '[{ upTo: 1, bake: 2s }, { upTo: 100%, bake: 1s }]',
      maxUnavailable: 1,
      reloadMs: 700,
      source: 'ConfigMap',
    }),
  ),
);

story(
  'a sidecar that hangs before its wave is skipped and listed, and gets the edit when it recovers',
  async (testApp) => {
    const { old, rollout } = await atRest(testApp);
    const silent = 'web-1';
    await whileSilent(testApp, [silent], async () => {
      await until(
        'it is known to be away',
        () => !testApp.operator.connected(testApp.namespace).has(silent),
        60_000,
      );
      await testApp.edit(appConfig('v2'));
      const reload = await testApp.ended(rollout);
      assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
      assert.deepEqual(since(old, testApp.reloadCounts()), { ...each(old, 1), [silent]: 0 });
      await testApp.until(
        'it is named',
        ({ message }) =>
          message?.endsWith(`but these pods are not running it yet: ${silent} is away.`) ?? false,
      );
    });
    await waitUntilAllServe(testApp, 'v2');
    assert.deepEqual(since(old, testApp.reloadCounts()), each(old, 1));
  },
);

story(
  'a sidecar that hangs after its assignment counts as failed, and rolls back when it recovers',
  async (testApp) => {
    const start = await atRest(testApp);
    const canary = await canaryIsTold(testApp, start, 'v2');
    await whileSilent(testApp, [canary], async () => {
      await testApp.until(
        'it is given up',
        (it) => it.quarantined?.at(-1)?.rollout === start.rollout,
      );
      assert.match(testApp.status().message ?? '', new RegExp(`Why: ${canary} `));
      assert.deepEqual(reloadCountsExcept(canary, testApp, start), [0, 0]);
    });
    await waitUntilAllServe(testApp, 'v1');
    assert.equal((await testApp.ended(start.rollout)).status?.outcome, 'RolledBack');
    assert.deepEqual(reloadCountsExcept(canary, testApp, start), [0, 0]);
  },
);

story(
  'a canary that is deleted and comes back under its name is another pod: it boots on stable, and the bake begins again',
  async (testApp) => {
    const start = await atRest(testApp);
    await testApp.patch(ENDLESS_BAKE);
    const canary = await canaryBakes(testApp, start, 'v2');
    const { uid } = testApp.pod(canary).metadata;
    await kubectl(['delete', 'pod', canary, '-n', testApp.namespace, '--wait=false']);
    await testApp.until('the bake begins again', () => canaryBakeStarts(testApp).length > 1);
    await testApp.patch(SHORT_BAKE);
    const reload = await testApp.ended(start.rollout);
    assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
    assert.equal(canaryBakeStarts(testApp).length, 2);
    await testApp.waitForReadyPods(3);
    assert.notEqual(testApp.pod(canary).metadata.uid, uid);
    await waitUntilAllServe(testApp, 'v2');
    assert.deepEqual(reloadCountsExcept(canary, testApp, start), [1, 1]);
  },
);

story('a rollout waits, and reports why, if the workload is scaled to zero', async (testApp) => {
  const start = await atRest(testApp);
  await testApp.patch(ENDLESS_BAKE);
  await canaryBakes(testApp, start, 'v2');
  await scale(testApp, 0);
  await testApp.until(
    'it says so',
    ({ phase, message }) =>
      phase === 'Progressing' &&
      /^Rolling out ConfigMap [^:]+: waiting for pods: there are none\.$/.test(message ?? ''),
  );
  await testApp.patch(SHORT_BAKE);
  // No pod is Ready for a moment. An app that is still starting must not be asked to reload.
  await scale(testApp, 3);
  const reload = await testApp.ended(start.rollout);
  assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
  await testApp.waitForReadyPods(3);
  await waitUntilAllServe(testApp, 'v2');
  assert.deepEqual(testApp.reloadCounts(), each(testApp.reloadCounts(), 1));
});

story(
  'a crash-looping app keeps the last good config, and gets the new one once it is running',
  async (testApp) => {
    const start = await atRest(testApp);
    const broken = 'web-2';
    const lastGood = (await testApp.serving())[broken];
    // The crashing pod uses up one of the unavailable slots.
    await testApp.patch({ maxUnavailable: 2 });
    // The kubelet starts it at once, and then after 10, 20 and 40 s. The rollout waits 20 s for it.
    // An app that starts just as the old files come back would need one more reload.
    for (const restarts of [0, 1, 2, 3]) {
      await until(
        'its app runs',
        () => restartsOf(testApp.pod(broken), 'app') === restarts && isRunning(testApp, broken),
        60_000,
      );
      process.kill(pidOf(testApp.pod(broken), 'app'), 'SIGKILL');
    }
    await until(
      'it is down, and made to wait',
      () => restartsOf(testApp.pod(broken), 'app') === 3 && !isRunning(testApp, broken),
    );
    const canary = await canaryIsTold(testApp, start, 'v2');
    assert.notEqual(canary, broken);
    assert.deepEqual(
      [isRunning(testApp, broken), readFileVersion(testApp, broken)],
      [false, lastGood],
    );
    const reload = await testApp.ended(start.rollout);
    assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
    await testApp.waitForReadyPods(3);
    await waitUntilAllServe(testApp, 'v2');
    assert.ok((since(start.old, testApp.reloadCounts())[broken] ?? 0) <= 1);
    assert.deepEqual(reloadCountsExcept(broken, testApp, start), [1, 1]);
  },
);

function asStatefulSet(kind: Kind): Kind {
  const pods = kind.manifests.pods
    .replace('kind: Deployment', 'kind: StatefulSet')
    .replace(
      '\nspec:\n  replicas',
      '\nspec:\n  serviceName: web\n  podManagementPolicy: Parallel\n  replicas',
    );
  return { ...kind, manifests: { ...kind.manifests, pods } };
}

async function scale(testApp: TestApp, replicas: number): Promise<void> {
  await kubectl(['scale', '-n', testApp.namespace, 'statefulset/web', `--replicas=${replicas}`]);
}

/** Waits longer than `testApp.serves`, because new or disconnected sidecars must connect first. */
async function waitUntilAllServe(testApp: TestApp, version: string): Promise<void> {
  await until(
    `all serve ${version}`,
    async () => Object.values(await testApp.serving()).every((it) => it === version),
    60_000,
  );
}

/** Reads the files' version through the sidecar's mount, because the app may be down. */
function readFileVersion(testApp: TestApp, name: string): string {
  return readFileSync(
    `/proc/${pidOf(testApp.pod(name), 'fleet-reload')}/root/fleet/volumes/configmaps/web-config/files/version`,
    'utf8',
  );
}

function isRunning(testApp: TestApp, name: string): boolean {
  return (
    testApp.pod(name).status?.containerStatuses?.find((it) => it.name === 'app')?.state?.running !==
    undefined
  );
}
