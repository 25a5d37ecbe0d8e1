/** The kubelet restarts the canary for a resize in place. That is no evidence against the edit. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { isReady, restartsOf } from '../../support/containers.ts';
import { importImage } from '../../support/kubectl.ts';
import { askPod, configOf, createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

await importImage('busybox');

/** The first bake is longer than the 30 s after which a restart fails a replaced pod. */
const WAVES = [
  { upTo: 1, bake: '45s' },
  { upTo: '100%', bake: '1s', approval: 'Required' },
];

suite('a resize', { concurrency: 2 }, () => {
  for (const delivery of ['Restart', 'Watch'])
    story(`${delivery}: a canary that restarts for a resize goes on baking`, async (stage) => {
      const shop = await createShop(stage, { waves: WAVES });
      const { metadata, spec } = servingTemplate('blue');
      const containers = spec.containers.map((container) => ({
        ...container,
        // The pod is unready for some time after each start.
        command: ['sh', '-c', 'sleep 3; exec httpd -f -p 8080 -h /files'],
        resources: { requests: { cpu: '10m' } },
        resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }],
      }));
      const template = { metadata, spec: { ...spec, containers } };
      const annotations = { 'fleetreload.dev/delivery': delivery };
      const readReason = () => shop.status().reasons?.[0]?.reason;
      const hasFailed = () => shop.status().phase === 'Degraded';
      await shop.protect();
      await shop.apply(
        configOf('web', '1'),
        workloadOf('web', { annotations, more: { template } }),
      );
      await shop.answers('blue 1', 'blue 1');
      await shop.wait('the policy is healthy', () => shop.status().phase === 'Healthy');
      await shop.apply(configOf('web', '2'));
      await shop.wait('the canary is baking', () => readReason() === 'Baking');
      await shop.answers('blue 1', 'blue 2');

      const { rollout } = shop.status();
      const pods = shop.pods();
      const answers = await Promise.all(pods.map(askPod));
      const { name = '', uid = '' } = pods[answers.indexOf('blue 2')]?.metadata ?? {};
      const resize = { containers: [{ name: 'app', resources: { requests: { cpu: '20m' } } }] };
      const patch = JSON.stringify({ spec: resize });
      await shop.run('patch', 'pod', name, '--subresource=resize', '-p', patch);
      await shop.wait('the canary has restarted, and is Ready', () => {
        const canary = shop.seen.get(uid) ?? assert.fail();
        return hasFailed() || (restartsOf(canary, 'app') === 1 && isReady(canary));
      });

      await shop.wait('the bake ends', () => hasFailed() || readReason() === 'AwaitingApproval');
      assert.equal(readReason(), 'AwaitingApproval', shop.status().message);
      assert.equal(shop.status().rollout, rollout);
    });
});
