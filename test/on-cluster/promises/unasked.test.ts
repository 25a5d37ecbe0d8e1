/** With the defaults, the sidecar stops no autoscaler, and nothing of ours is easier to read. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import type { PodManifest } from '../../../lib/workloads/pod-spec.ts';
import { kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import { createUser } from '../../support/plugin-user.ts';
import { scrape } from '../../support/scrape.ts';
import { API, configOf, createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

const EXCLUDED = 'example.com/skip-backup';

suite('with the defaults', { concurrency: true }, () => {
  story(
    'the sidecar of a Guaranteed app leaves its load visible to an autoscaler',
    async (stage) => {
      const shop = await createShop(stage);
      await shop.protect('=manual');
      const target = { kind: 'Deployment', name: 'web' };
      await shop.apply(configOf('web', '1'), {
        apiVersion: API,
        kind: 'ReloadPolicy',
        metadata: { name: 'web' },
        spec: {
          targets: { workload: target },
          sources: [{ configMap: { name: 'web' } }],
          handle: { fileWatch: {} },
        },
      });
      await shop.wait('the policy has a revision', () => !!shop.status('web').stableRevision);
      const { metadata, spec } = servingTemplate('blue');
      const resources = { limits: { cpu: '100m', memory: '64Mi' } };
      const containers = spec.containers.map((it) => ({ ...it, resources }));
      const template = { metadata, spec: { ...spec, containers } };
      await shop.apply(workloadOf('web', { replicas: 1, more: { template } }));
      const sidecar = () =>
        (shop.pods()[0] as Partial<PodManifest> | undefined)?.spec?.initContainers?.[0]?.resources;
      const says = (words: RegExp) =>
        shop.wait(`the status says ${words}`, () =>
          (shop.status('web').conditions ?? []).some(({ message }) => words.test(message)),
        );
      await shop.wait('the pod exists', () => sidecar() !== undefined);
      assert.equal(sidecar()?.requests?.['cpu'], '200m');

      await shop.apply({
        apiVersion: 'autoscaling/v2',
        kind: 'HorizontalPodAutoscaler',
        metadata: { name: 'web' },
        spec: { scaleTargetRef: { apiVersion: 'apps/v1', ...target }, maxReplicas: 3 },
      });
      await says(/pods of Deployment web are Burstable/);
      await shop.wait('the old pod has gone', () => shop.pods().length === 1);
      assert.deepEqual([sidecar()?.requests?.['cpu'], sidecar()?.limits?.['cpu']], ['5m', '200m']);
    },
  );

  story("copies follow their Secret's exclusion from backups", async (stage) => {
    const shop = await createShop(stage);
    await shop.protect();
    const metadata = { name: 'key', labels: { [EXCLUDED]: 'true' } };
    const { template } = workloadOf('web').spec;
    const containers = template.spec.containers.map((it) => ({
      ...it,
      envFrom: [{ secretRef: { name: 'key' } }],
    }));
    const more = { template: { ...template, spec: { ...template.spec, containers } } };
    await shop.apply(
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { version: '1' } },
      workloadOf('web', { more }),
    );
    const copies = (selector: string) =>
      shop.run('get', 'secrets', '-o=name', '-l', `fleetreload.dev/copy,${selector}`);
    await shop.wait('a copy is excluded', async () => (await copies(EXCLUDED)) !== '');
    assert.equal(await copies(`!${EXCLUDED}`), '');
    await shop.run('label', 'secret', 'key', `${EXCLUDED}-`);
    await shop.wait('no copy is excluded', async () => (await copies(EXCLUDED)) === '');
    assert.equal(await copies('velero.io/exclude-from-backup!=true'), '');
    await shop.run('label', 'secret', 'key', `${EXCLUDED}=true`);
    await shop.wait('all copies are excluded', async () => (await copies(`!${EXCLUDED}`)) === '');
  });

  story('a tenant cannot read the classes, and the plugin still works', async (stage) => {
    const shop = await createShop(stage);
    await shop.protect();
    await shop.apply(configOf('web', '1'), workloadOf('web', { replicas: 1 }));
    await shop.hasPolicies('deployment-web');
    const kubeconfig = await createUser(stage.namespace, 'tenant', 'edit');
    await assert.rejects(
      kubectl(['get', 'reloadclasses', '--kubeconfig', kubeconfig]),
      /Forbidden/,
    );
    const { status, stderr } = await plugin(['get', 'web'], { kubeconfig });
    assert.equal(status, 0, stderr);
    assert.equal(stderr.match(/you may not read ReloadClasses/g)?.length, 1);
  });

  story('only a client with the token gets metrics', async ({ operator }) => {
    for (const { status } of [...operator.pods(), ...operator.webhooks()])
      assert.match(await scrape(status?.podIP), /^process_resident_memory_bytes /m);
    for (const { status } of operator.webhooks())
      assert.equal((await fetch(`http://${status?.podIP}:9090/metrics`)).status, 401);
  });
});
