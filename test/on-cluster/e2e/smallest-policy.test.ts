/**
 * A policy with `targets` alone, while the policy is renamed, a machine renews a Secret, or its
 * pods hold state.
 *
 * The test app responds with the config version that it read from a volume, a subPath mount and a
 * variable, such as `1 1 1`. It exits on the version `bad`.
 */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import {
  API,
  configOf,
  createShop,
  QUICK,
  servingTemplate,
  workloadOf,
} from '../../support/shop.ts';
import { createStartingWorkload } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

story(
  'pods keep what they run when their policy is renamed and then names its sources, and the next edit reaches them',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 2, smallest: true },
      cluster,
    );
    const applyRenamedPolicy = async (sources: readonly object[]) => {
      const waves = [
        { upTo: 1, bake: '1s' },
        { upTo: '100%', bake: '1s' },
      ];
      const spec = {
        targets: { selector: { matchLabels: { app: 'web' } } },
        waves,
        ...(sources.length > 0 && { sources }),
      };
      await testApp.apply({
        apiVersion: 'fleetreload.dev/v1alpha1',
        kind: 'ReloadPolicy',
        metadata: { name: 'shop' },
        spec,
      });
      await kubectl([
        'wait',
        'rp/shop',
        '-n',
        testApp.namespace,
        '--for=jsonpath={.status.phase}=Healthy',
        '--timeout=60s',
      ]);
    };
    await kubectl(['delete', 'rp', 'web', '-n', testApp.namespace]);
    await applyRenamedPolicy([]);
    await applyRenamedPolicy([
      { configMap: { name: 'web-config' } },
      { configMap: { name: 'late', optional: true } },
    ]);
    await testApp.edit('2');
    await until(
      'all pods have the edit',
      async () => (await testApp.responses()).join() === '2 2 2,2 2 2',
      90_000,
    );
    assert.equal(testApp.seen().size, 4, 'each pod was replaced once, for the edit');
  },
);

story(
  'a password that a machine renews reaches all pods while a bad edit is in quarantine',
  async ({ namespace, cluster }) => {
    const metadata = { name: 'db', labels: { 'reconcile.external-secrets.io/managed': 'true' } };
    const secretWith = (password: string) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      stringData: { password },
    });
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 2, smallest: true, secret: secretWith('p1') },
      cluster,
    );
    const pinnedSecrets = () =>
      testApp.pods().map((pod) => /db-[0-9a-f]{16}/.exec(JSON.stringify(pod))?.[0]);
    const spec = {
      waves: [
        { upTo: 1, bake: '2s' },
        { upTo: '100%', bake: '1s' },
      ],
    };
    await kubectl([
      'patch',
      'rp/web',
      '-n',
      testApp.namespace,
      '--type=merge',
      '-p',
      JSON.stringify({ spec }),
    ]);
    const [before] = pinnedSecrets();
    assert.match(before ?? '', /^db-[0-9a-f]{16}$/);
    await testApp.edit('bad');
    await testApp.until('the edit is rolled back', ({ outcome }) => outcome === 'RolledBack');
    await testApp.apply(secretWith('p2'));
    await until('no pod has the old password', () => !pinnedSecrets().includes(before), 240_000);
    await until(
      'all serve with the good config',
      async () => (await testApp.responses()).join() === '1 1 1,1 1 1',
      120_000,
    );
  },
);

story("a StatefulSet's first pods get an edit in waves, and stay", async (stage) => {
  const shop = await createShop(stage, { waves: [{ upTo: 1, bake: '1h' }, { upTo: '100%' }] });
  const spec = {
    targets: { workload: { kind: 'StatefulSet', name: 'web' } },
    className: stage.namespace,
  };
  await shop.protect('=manual');
  await shop.apply({ apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'web' }, spec });
  await shop.wait('a status', () => shop.status('web').phase !== undefined);
  const more = { template: servingTemplate('blue') };
  await shop.apply(configOf('web', '1'), workloadOf('web', { kind: 'StatefulSet', more }));
  await shop.answers('blue 1', 'blue 1');
  for (const pod of shop.pods()) assert.match(JSON.stringify(pod), /"name":"fleet-reload"/);

  await shop.apply(configOf('web', '2'));
  await shop.wait('the canary bakes', () => shop.status('web').bakeStartTime !== undefined);
  await shop.answers('blue 1', 'blue 2');
  await shop.setClass(QUICK);
  await shop.answers('blue 2', 'blue 2');
  assert.equal(shop.seen.size, 2);
  assert.equal(await shop.run('get', 'rp/web', '-o', 'jsonpath={.spec.handle}'), '');
});
