/** A log may contain credentials from anywhere. api/log-keys.test.ts checks who gets its key. */

import assert from 'node:assert/strict';
import { importImage } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import { configOf, containerOf, createShop, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

await importImage('busybox');

story(
  'the log of a failed pod without Secrets reaches only users who may read logs',
  async (stage) => {
    const shop = await createShop(stage);
    const web = workloadOf('web', { replicas: 1 });
    const app = {
      ...containerOf('web'),
      command: ['sh', '-c', 'echo hunter$((1+1)); [ "$version" != bad ] && exec httpd -f -p 8080'],
      // The kubelet copies the end of the log into the pod's status.
      terminationMessagePolicy: 'FallbackToLogsOnError',
    };
    web.spec.template.spec.containers = [app];
    await shop.protect();
    await shop.apply(configOf('web', '1'), web);
    await shop.isWhole(1);
    await shop.wait('the pod is serving', () => shop.status().phase === 'Healthy');

    await shop.apply(configOf('web', 'bad'));
    await shop.wait('the edit is rolled back', () => shop.status().outcome === 'RolledBack');
    await shop.run('wait', 'reloads', '--all', '--for=jsonpath={.status.log.pod}');

    assert.doesNotMatch(await shop.run('get', 'rp,reloads,events', '-o', 'json'), /hunter2/);
    assert.match(
      (await plugin(['get', 'deployment-web', '-n', stage.namespace])).stdout,
      /hunter2/,
    );
  },
);
