/** The default waves: the first bake ends early, and the last one makes up for it. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { importImage, kubectl } from '../../support/kubectl.ts';
import { configOf, containerOf, createShop, workloadOf } from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

await importImage('busybox');

const HANG_MS = 360_000;

/** Releases version 2 to three pods, and waits until they are watched. */
async function releaseToAllPods(stage: Stage, app: object = {}) {
  const shop = await createShop(stage, {});
  const apply = (version: string) => {
    const { metadata, spec } = workloadOf('web').spec.template;
    const template = {
      metadata: { ...metadata, annotations: { checksum: version } },
      spec: { ...spec, containers: [{ ...containerOf('web'), ...app }] },
    };
    return shop.apply(
      configOf('web', version),
      workloadOf('web', { replicas: 3, more: { template } }),
    );
  };
  const isWatching = () => shop.status().reasons?.[0]?.reason === 'Watching';
  await shop.protect();
  await apply('1');
  await shop.isWhole(3);
  await shop.wait('the policy is healthy', () => shop.status().phase === 'Healthy');
  await apply('2');
  await until('all pods are watched', isWatching, HANG_MS);
  await shop.isWhole(3);
  return { ...shop, isWatching };
}

suite('short bakes', { concurrency: 3 }, () => {
  story('a late fault is rolled back after the pipeline has gone on', async (stage) => {
    const shop = await releaseToAllPods(stage, {
      command: ['sh', '-c', 'httpd -f -p 8080; sleep 3; exit 1'],
    });
    assert.equal(shop.status().waves?.[0]?.shortened?.reason, 'NothingToRead');
    await shop.run('rollout', 'status', 'deployment/web');
    assert.ok(shop.isWatching(), 'the watch does not hold the Deployment');

    await kubectl(['exec', '-n', stage.namespace, 'deployment/web', '--', 'killall', 'httpd']);
    await until('all pods are back', async () => (await shop.versions()) === '1,1,1', HANG_MS);
  });

  story('the next edit ends the watch, and gets a canary', async (stage) => {
    const shop = await releaseToAllPods(stage);
    const watched = shop.status().candidateRevision;
    await shop.apply(configOf('web', 'bad'));
    await until('the edit is refused', () => shop.status().outcome === 'RolledBack', HANG_MS);
    assert.equal(shop.status().stableRevision, watched);
    await shop.wait(
      'all pods keep the first edit',
      async () => (await shop.versions()) === '2,2,2',
    );
  });

  story('the bake lasts until a slow liveness probe could have failed', async (stage) => {
    const livenessProbe = { tcpSocket: { port: 8080 }, periodSeconds: 15, failureThreshold: 4 };
    const shop = await releaseToAllPods(stage, { livenessProbe });
    const saved = shop.status().waves?.[0]?.shortened?.seconds ?? assert.fail('nothing was saved');
    assert.ok(saved < 60, `${saved} of 120 s were saved`);
  });
});
