/**
 * Creates and deletes policies over running pods. nginx must be signalled only when its files
 * change.
 */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf } from '../../support/story.ts';
import { each, since } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const WAVES = [
  { upTo: 1, bake: '2s' },
  { upTo: '100%', bake: '0s' },
];
const story = storiesOf(nginxKind({ replicas: 2, waves: WAVES, maxUnavailable: 2 }));

story('a recreated policy adopts the pods, and records its next rollout', async (testApp) => {
  await testApp.rollOut(page('v2'));
  const reloadsBefore = testApp.reloadCounts();
  await kubectl(['delete', 'reloadpolicy', 'web', '-n', testApp.namespace]);
  await testApp.applyPolicy();
  await testApp.until(
    'it is adopted',
    ({ phase, stableRevision }) => phase === 'Healthy' && stableRevision !== undefined,
  );
  await testApp.assertNoReloadsSince(reloadsBefore);

  const { stableRevision } = testApp.status();
  await testApp.edit(page('v3'));
  await testApp.until(
    'v3 is stable',
    (status) => status.outcome === 'Succeeded' && status.stableRevision !== stableRevision,
  );
  const { rollout = 0, stableRevision: v3 } = testApp.status();
  await until(
    `Reload web-${rollout} records it`,
    async () => (await testApp.reload(rollout))?.spec.revision === v3,
  );
  assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
});

story(
  'a policy is deleted mid-rollout: kubectl returns at once, pods stay where they are, and a new one goes on',
  async (testApp) => {
    const reloadsBefore = testApp.reloadCounts();
    await testApp.edit(page('v2'));
    await testApp.until('the canary bakes', ({ bakeStartTime }) => bakeStartTime !== undefined);
    const began = performance.now();
    await kubectl(['delete', 'reloadpolicy', 'web', '-n', testApp.namespace, '--timeout=5s']);
    console.log(`kubectl delete reloadpolicy took ${Math.round(performance.now() - began)} ms`);
    const reloadsAtDeletion = testApp.reloadCounts();
    // Longer than the bake that was under way.
    await stays(
      'nobody is told',
      () =>
        Object.entries(testApp.reloadCounts()).every(
          ([name, count]) => count === reloadsAtDeletion[name],
        ),
      4000,
    );
    assert.deepEqual(Object.values(await testApp.serving()).toSorted(), ['v1', 'v2']);

    await testApp.applyPolicy();
    await testApp.until(
      'v2 is stable',
      ({ phase, stableRevision }) => phase === 'Healthy' && stableRevision !== undefined,
    );
    await testApp.serves('v2');
    assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
  },
);

story(
  'if two policies select the same pods, the older one wins and the newer one reports a conflict',
  async (testApp) => {
    const reloadsBefore = testApp.reloadCounts();
    const { rollout = 0 } = testApp.status();
    const web = JSON.parse(
      await kubectl(['get', 'reloadpolicy', 'web', '-n', testApp.namespace, '-o', 'json']),
    ) as { spec: object };
    const younger = {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: 'web-too' },
      spec: web.spec,
    };
    await kubectl(['apply', '-n', testApp.namespace, '-f', '-'], JSON.stringify(younger));
    await until('the younger one is Paused', () => testApp.status('web-too').phase === 'Paused');
    assert.match(
      testApp.status('web-too').message ?? '',
      /^Paused\. Why: conflict: pod web-\S+ has ConfigMap web-config in a volume that belongs to the older policy web\. This policy rolls out nothing\. Next step: for details, run kubectl get rp -n \S+$/,
    );

    await testApp.rollOut(page('v2'));
    await testApp.serves('v2');
    assert.deepEqual(since(reloadsBefore, testApp.reloadCounts()), each(reloadsBefore, 1));
    assert.equal(testApp.status().rollout, rollout + 1);
    assert.equal(testApp.status('web-too').phase, 'Paused');
    const reloads = await kubectl([
      'get',
      'reloads',
      '-n',
      testApp.namespace,
      '-o',
      'jsonpath={.items[*].spec.policy}',
    ]);
    assert.deepEqual([...new Set(reloads.split(' '))], ['web']);
  },
);
