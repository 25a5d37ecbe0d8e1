/** Edits while a workload is scaled to zero. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { importImage, kubectl } from '../../support/kubectl.ts';
import {
  configOf,
  containerOf,
  createShop,
  servingTemplate,
  workloadOf,
} from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

await importImage('busybox');

const HANG_MS = 360_000;

const secretOf = (password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'login' },
  stringData: { password },
});

async function createSleepingShop(stage: Stage, ...objects: readonly object[]) {
  const shop = await createShop(stage);
  await shop.protect();
  await shop.apply(configOf('web', '1'), ...objects);
  await shop.isWhole(1);
  const scale = (replicas: number) => shop.run('scale', 'deployment/web', `--replicas=${replicas}`);
  /** Applies the edits at zero replicas, and then scales up. */
  const wakeOn = async (replicas: number, ...edits: readonly object[]) => {
    await scale(0);
    await shop.wait('the policy has no pods', () => shop.status().pods?.total === 0);
    // The pause makes one rollout of all edits, however slowly they arrive.
    await shop.run('rollout', 'pause', 'deployment/web');
    await shop.apply(...edits);
    await shop.run('rollout', 'resume', 'deployment/web');
    await shop.wait('the policy is Healthy, and the edit is waiting', () => {
      const { phase, reasons } = shop.status();
      return phase === 'Healthy' && reasons?.[0]?.reason === 'AwaitingScaleUp';
    });
    await scale(replicas);
  };
  const endsAs = (outcome: string) =>
    until(`the outcome is ${outcome}`, () => shop.status().outcome === outcome, HANG_MS);
  return { ...shop, wakeOn, endsAs };
}

void suite('an edit at zero replicas', { concurrency: true }, () => {
  for (const delivery of ['Restart', 'Watch'])
    story(
      `with ${delivery}, the first pods keep a good edit, and go back from a bad one`,
      async (stage) => {
        const annotations = { 'fleetreload.dev/delivery': delivery };
        const more = { template: servingTemplate('blue') };
        const shop = await createSleepingShop(
          stage,
          workloadOf('web', { replicas: 1, annotations, more }),
        );
        await shop.wakeOn(2, configOf('web', '2'));
        await shop.endsAs('Succeeded');
        await shop.answers('blue 2', 'blue 2');
        assert.equal(shop.seen.size, 3, 'no pod was replaced');

        await shop.wakeOn(1, configOf('web', 'bad'));
        await shop.endsAs('RolledBack');
        await shop.answers('blue 2');
      },
    );

  story('the ConfigMap goes back, and the Secret keeps its new value', async (stage) => {
    const { metadata, spec } = workloadOf('web').spec.template;
    const envFrom = [...containerOf('web').envFrom, { secretRef: { name: 'login' } }];
    const template = {
      metadata,
      spec: { ...spec, containers: [{ ...containerOf('web'), envFrom }] },
    };
    const web = workloadOf('web', { replicas: 1, more: { template } });
    const shop = await createSleepingShop(stage, secretOf('old'), web);
    await shop.wakeOn(1, secretOf('new'), configOf('web', 'bad'));
    await shop.endsAs('RolledBack');
    await shop.isWhole(1);
    const pod = shop.pods()[0]?.metadata.name ?? '';
    const command = ['sh', '-c', 'echo $version $password'];
    const values = await kubectl(['exec', '-n', stage.namespace, pod, '--', ...command]);
    assert.equal(values.trim(), '1 new');
  });
});
