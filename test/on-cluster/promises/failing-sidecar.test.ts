/** Our sidecar's own failure keeps no app down (I34). */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { LEFT_OUT_ANNOTATION } from '../../../lib/workloads/pod-marks.ts';
import { isReady } from '../../support/containers.ts';
import { importImage } from '../../support/kubectl.ts';
import { askPod, configOf, createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

await importImage('busybox');

async function createWatchingApp(stage: Stage, ...others: readonly object[]) {
  const shop = await createShop(stage);
  await shop.protect();
  const annotations = { 'fleetreload.dev/delivery': 'Watch' };
  const more = { template: servingTemplate('one') };
  await shop.apply(
    ...others,
    configOf('web', '1'),
    workloadOf('web', { replicas: 1, annotations, more }),
  );
  await shop.wait('the pod is Ready', () => shop.pods().some(isReady));
  return shop;
}

suite('a sidecar that cannot run', { concurrency: true }, () => {
  story('is not added below the memory that it needs, and the status says so', async (stage) => {
    const spec = { limits: [{ type: 'Container', max: { memory: '24Mi' } }] };
    const range = { apiVersion: 'v1', kind: 'LimitRange', metadata: { name: 'small' }, spec };
    const shop = await createWatchingApp(stage, range);
    await shop.wait('the status says why', () => /only 24Mi/.test(JSON.stringify(shop.status())));
  });

  story('is left out of the successor, if it crashes after the start', async (stage) => {
    const shop = await createWatchingApp(stage);
    const { name, uid } = shop.pods()[0]?.metadata ?? assert.fail();
    // This image lacks the sidecar's program.
    await shop.run('set', 'image', `pod/${name}`, 'fleet-reload=localhost/busybox:1');
    const findSuccessor = () => shop.pods().find((it) => it.metadata.uid !== uid && isReady(it));
    await until('a successor is Ready', () => findSuccessor() !== undefined, 300_000);
    const successor = findSuccessor() ?? assert.fail();
    assert.equal(await askPod(successor), 'one 1');
    assert.match(
      successor.metadata.annotations?.[LEFT_OUT_ANNOTATION] ?? '',
      /container fleet-reload/,
    );
  });
});
