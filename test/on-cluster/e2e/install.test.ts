/**
 * Creates and deletes policies over running pods. nginx must be signalled only when its files
 * change.
 */

import assert from 'node:assert/strict';
import { each, since } from '../../support/fleet.ts';
import { kubectl } from '../../support/kubectl.ts';
import { nginxFleet, page } from '../../support/nginx-fleet.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const WAVES = [
  { upTo: 1, bake: '2s' },
  { upTo: '100%', bake: '0s' },
];
const story = storiesOf(nginxFleet({ replicas: 2, waves: WAVES, maxUnavailable: 2 }));

story('a recreated policy adopts the pods, and records its next rollout', async (fleet) => {
  await fleet.rollOut(page('v2'));
  const reloadsBefore = fleet.reloadCounts();
  await kubectl(['delete', 'reloadpolicy', 'web', '-n', fleet.namespace]);
  await fleet.applyPolicy();
  await fleet.until(
    'it is adopted',
    ({ phase, stableRevision }) => phase === 'Healthy' && stableRevision !== undefined,
  );
  await fleet.assertNoReloadsSince(reloadsBefore);

  const { stableRevision } = fleet.status();
  await fleet.edit(page('v3'));
  await fleet.until(
    'v3 is stable',
    (status) => status.outcome === 'Succeeded' && status.stableRevision !== stableRevision,
  );
  const { rollout = 0, stableRevision: v3 } = fleet.status();
  await until(
    `Reload web-${rollout} records it`,
    async () => (await fleet.reload(rollout))?.spec.revision === v3,
  );
  assert.deepEqual(since(reloadsBefore, fleet.reloadCounts()), each(reloadsBefore, 1));
});

story(
  'a policy is deleted mid-rollout: kubectl returns at once, pods stay where they are, and a new one goes on',
  async (fleet) => {
    const reloadsBefore = fleet.reloadCounts();
    await fleet.edit(page('v2'));
    await fleet.until('the canary bakes', ({ bakeStartTime }) => bakeStartTime !== undefined);
    const began = performance.now();
    await kubectl(['delete', 'reloadpolicy', 'web', '-n', fleet.namespace, '--timeout=5s']);
    console.log(`kubectl delete reloadpolicy took ${Math.round(performance.now() - began)} ms`);
    const reloadsAtDeletion = fleet.reloadCounts();
    // Longer than the bake that was under way.
    await stays(
      'nobody is told',
      () =>
        Object.entries(fleet.reloadCounts()).every(
          ([name, count]) => count === reloadsAtDeletion[name],
        ),
      4000,
    );
    assert.deepEqual(Object.values(await fleet.serving()).toSorted(), ['v1', 'v2']);

    await fleet.applyPolicy();
    await fleet.until(
      'v2 is stable',
      ({ phase, stableRevision }) => phase === 'Healthy' && stableRevision !== undefined,
    );
    await fleet.serves('v2');
    assert.deepEqual(since(reloadsBefore, fleet.reloadCounts()), each(reloadsBefore, 1));
  },
);

story(
  'if two policies select the same pods, the older one wins and the newer one reports a conflict',
  async (fleet) => {
    const reloadsBefore = fleet.reloadCounts();
    const { rollout = 0 } = fleet.status();
    const web = JSON.parse(
      await kubectl(['get', 'reloadpolicy', 'web', '-n', fleet.namespace, '-o', 'json']),
    ) as { spec: object };
    const younger = {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: 'web-too' },
      spec: web.spec,
    };
    await kubectl(['apply', '-n', fleet.namespace, '-f', '-'], JSON.stringify(younger));
    await until('the younger one is Paused', () => fleet.status('web-too').phase === 'Paused');
    assert.match(
      fleet.status('web-too').message ?? '',
      /^conflict: pod web-\S+ has ConfigMap web-config in a volume that belongs to the older policy web\. This policy rolls out nothing; for details, run kubectl get rp -n \S+$/,
    );

    await fleet.rollOut(page('v2'));
    await fleet.serves('v2');
    assert.deepEqual(since(reloadsBefore, fleet.reloadCounts()), each(reloadsBefore, 1));
    assert.equal(fleet.status().rollout, rollout + 1);
    assert.equal(fleet.status('web-too').phase, 'Paused');
    const reloads = await kubectl([
      'get',
      'reloads',
      '-n',
      fleet.namespace,
      '-o',
      'jsonpath={.items[*].spec.policy}',
    ]);
    assert.deepEqual([...new Set(reloads.split(' '))], ['web']);
  },
);
