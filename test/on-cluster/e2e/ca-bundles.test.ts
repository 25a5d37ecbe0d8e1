/** CA bundles. trust-manager does not run here: `writeAsTrustManager` is its stand-in. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { importImage, kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import { createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

await importImage('busybox');

const HANG_MS = 360_000;

/** The garbage collector leaves the bundle alone, because the cluster does not know this kind. */
const OWNER = {
  apiVersion: 'trust.cert-manager.io/v1alpha1',
  kind: 'Bundle',
  name: 'ca',
  uid: 'stand-in',
  controller: true,
};

/** Writes a Bundle's target with trust-manager's label and owner. */
function writeAsTrustManager(namespace: string, kind: string, version: string) {
  const labels = { 'trust.cert-manager.io/bundle': 'ca' };
  const metadata = { name: 'ca', namespace, labels, ownerReferences: [OWNER] };
  const data = { version: kind === 'Secret' ? btoa(version) : version };
  return kubectl(
    ['apply', '--server-side', '--field-manager=trust-manager', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind, metadata, data }),
  );
}

void suite('a CA bundle from a stand-in for trust-manager', { concurrency: true }, () => {
  for (const [kind, volume] of [
    ['ConfigMap', { configMap: { name: 'ca' } }],
    ['Secret', { secret: { secretName: 'ca' } }],
  ] as const)
    story(
      `the annotation gives a ${kind} waves, and a bad bundle stops at the canary`,
      async (stage) => {
        const shop = await createShop(stage);
        const write = (version: string) => writeAsTrustManager(stage.namespace, kind, version);
        const hasDelivery = (delivery: string) =>
          shop.wait(
            `the delivery is ${delivery}`,
            () => shop.status().deliveries?.[0]?.delivery === delivery,
          );
        const { metadata, spec } = servingTemplate('web');
        const template = { metadata, spec: { ...spec, volumes: [{ name: 'files', ...volume }] } };
        await shop.protect();
        await write('1');
        await shop.apply(workloadOf('web', { replicas: 3, more: { template } }));
        await shop.isWhole(3);

        await shop.run('annotate', 'deployment/web', 'fleetreload.dev/delivery=ca=Restart');
        await hasDelivery('Restart');
        await shop.wait('a revision is stable', () => shop.status().stableRevision !== undefined);
        const { status, stderr } = await plugin(['pin', 'deployment-web', '-n', stage.namespace]);
        assert.equal(status, 0, stderr);
        await shop.wait(
          'the pods are pinned',
          () => shop.seen.size >= 6 && shop.status().phase === 'Healthy',
        );
        await shop.answers('web 1', 'web 1', 'web 1');

        const before = new Set(shop.pods().map((pod) => pod.metadata.uid));
        await write('bad');
        await until(
          'the bundle is rolled back',
          () => shop.status().outcome === 'RolledBack',
          HANG_MS,
        );
        await shop.answers('web 1', 'web 1', 'web 1');
        const kept = shop.pods().filter((pod) => before.has(pod.metadata.uid));
        assert.ok(kept.length >= 2, 'at most the canary was replaced');

        await write('2');
        await shop.answers('web 2', 'web 2', 'web 2');
      },
    );
});
