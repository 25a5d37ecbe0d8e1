/**
 * Pods that hang, crash or disappear during a rollout. They belong to a StatefulSet, so a
 * replacement has the same name.
 *
 * `reloadCountsExcept(pod)` counts the reloads of the other pods since the story began.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { appConfig, appFleet } from '../../support/app-fleet.ts';
import { pidOf, restartsOf } from '../../support/containers.ts';
import { each, type Fleet, type Kind, since } from '../../support/fleet.ts';
import { kubectl } from '../../support/kubectl.ts';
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
import { until } from '../../support/until.ts';

const story = storiesOf(
  asStatefulSet(
    appFleet({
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
  async (fleet) => {
    const { old, rollout } = await atRest(fleet);
    const silent = 'web-1';
    await whileSilent(fleet, [silent], async () => {
      await until(
        'it is known to be away',
        () => !fleet.operator.connected(fleet.namespace).has(silent),
        60_000,
      );
      await fleet.edit(appConfig('v2'));
      const reload = await fleet.ended(rollout);
      assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
      assert.deepEqual(since(old, fleet.reloadCounts()), { ...each(old, 1), [silent]: 0 });
      await fleet.until(
        'it is named',
        ({ message }) =>
          message?.endsWith(`but these pods are not running it yet: ${silent} is away`) ?? false,
      );
    });
    await waitUntilAllServe(fleet, 'v2');
    assert.deepEqual(since(old, fleet.reloadCounts()), each(old, 1));
  },
);

story(
  'a sidecar that hangs after its assignment counts as failed, and rolls back when it recovers',
  async (fleet) => {
    const start = await atRest(fleet);
    const canary = await canaryIsTold(fleet, start, 'v2');
    await whileSilent(fleet, [canary], async () => {
      await fleet.until(
        'it is given up',
        (it) => it.quarantined?.at(-1)?.rollout === start.rollout,
      );
      assert.match(
        fleet.status().message ?? '',
        new RegExp(`^rollout \\d+ \\(ConfigMap [^)]+\\): ${canary} `),
      );
      assert.deepEqual(reloadCountsExcept(canary, fleet, start), [0, 0]);
    });
    await waitUntilAllServe(fleet, 'v1');
    assert.equal((await fleet.ended(start.rollout)).status?.outcome, 'RolledBack');
    assert.deepEqual(reloadCountsExcept(canary, fleet, start), [0, 0]);
  },
);

story(
  'a canary that is deleted and comes back under its name is another pod: it boots on stable, and the bake begins again',
  async (fleet) => {
    const start = await atRest(fleet);
    await fleet.patch(ENDLESS_BAKE);
    const canary = await canaryBakes(fleet, start, 'v2');
    const { uid } = fleet.pod(canary).metadata;
    await kubectl(['delete', 'pod', canary, '-n', fleet.namespace, '--wait=false']);
    await fleet.until('the bake begins again', () => canaryBakeStarts(fleet).length > 1);
    await fleet.patch(SHORT_BAKE);
    const reload = await fleet.ended(start.rollout);
    assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
    assert.equal(canaryBakeStarts(fleet).length, 2);
    await fleet.waitForReadyPods(3);
    assert.notEqual(fleet.pod(canary).metadata.uid, uid);
    await waitUntilAllServe(fleet, 'v2');
    assert.deepEqual(reloadCountsExcept(canary, fleet, start), [1, 1]);
  },
);

story('a rollout waits, and reports why, if the workload is scaled to zero', async (fleet) => {
  const start = await atRest(fleet);
  await fleet.patch(ENDLESS_BAKE);
  await canaryBakes(fleet, start, 'v2');
  await scale(fleet, 0);
  await fleet.until(
    'it says so',
    ({ phase, message }) =>
      phase === 'Progressing' &&
      /^rollout \d+ \(ConfigMap [^)]+\): waiting for pods: there are none$/.test(message ?? ''),
  );
  await fleet.patch(SHORT_BAKE);
  // No pod is Ready for a moment. An app that is still starting must not be asked to reload.
  await scale(fleet, 3);
  const reload = await fleet.ended(start.rollout);
  assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
  await fleet.waitForReadyPods(3);
  await waitUntilAllServe(fleet, 'v2');
  assert.deepEqual(fleet.reloadCounts(), each(fleet.reloadCounts(), 1));
});

story(
  'a crash-looping app keeps the last good config, and gets the new one once it is running',
  async (fleet) => {
    const start = await atRest(fleet);
    const broken = 'web-2';
    const lastGood = (await fleet.serving())[broken];
    // The crashing pod uses up one of the unavailable slots.
    await fleet.patch({ maxUnavailable: 2 });
    // The kubelet starts it at once, and then after 10, 20 and 40 s. The rollout waits 20 s for it.
    // An app that starts just as the old files come back would need one more reload.
    for (const restarts of [0, 1, 2, 3]) {
      await until(
        'its app runs',
        () => restartsOf(fleet.pod(broken), 'app') === restarts && isRunning(fleet, broken),
        60_000,
      );
      process.kill(pidOf(fleet.pod(broken), 'app'), 'SIGKILL');
    }
    await until(
      'it is down, and made to wait',
      () => restartsOf(fleet.pod(broken), 'app') === 3 && !isRunning(fleet, broken),
    );
    const canary = await canaryIsTold(fleet, start, 'v2');
    assert.notEqual(canary, broken);
    assert.deepEqual([isRunning(fleet, broken), readFileVersion(fleet, broken)], [false, lastGood]);
    const reload = await fleet.ended(start.rollout);
    assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
    await fleet.waitForReadyPods(3);
    await waitUntilAllServe(fleet, 'v2');
    assert.ok((since(start.old, fleet.reloadCounts())[broken] ?? 0) <= 1);
    assert.deepEqual(reloadCountsExcept(broken, fleet, start), [1, 1]);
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

async function scale(fleet: Fleet, replicas: number): Promise<void> {
  await kubectl(['scale', '-n', fleet.namespace, 'statefulset/web', `--replicas=${replicas}`]);
}

/** Waits longer than `fleet.serves`, because new or disconnected sidecars must connect first. */
async function waitUntilAllServe(fleet: Fleet, version: string): Promise<void> {
  await until(
    `all serve ${version}`,
    async () => Object.values(await fleet.serving()).every((it) => it === version),
    60_000,
  );
}

/** Reads the files' version through the sidecar's mount, because the app may be down. */
function readFileVersion(fleet: Fleet, name: string): string {
  return readFileSync(
    `/proc/${pidOf(fleet.pod(name), 'fleet-reload')}/root/fleet/volumes/configmaps/web-config/files/version`,
    'utf8',
  );
}

function isRunning(fleet: Fleet, name: string): boolean {
  return (
    fleet.pod(name).status?.containerStatuses?.find((it) => it.name === 'app')?.state?.running !==
    undefined
  );
}
