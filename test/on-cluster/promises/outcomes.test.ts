/** The three ends of a rollout, with and without a sidecar. `v1 2` is a pod with the config `2`. */

import assert from 'node:assert/strict';
import { hasSidecar } from '../../support/injected-pods.ts';
import { all, createReleasedFleet, ORDERS } from '../../support/released-fleet.ts';
import { story } from '../../support/story.ts';

for (const way of ['hot', 'restart'] as const)
  story(
    `${way === 'hot' ? 'with' : 'without'} a sidecar, a good edit reaches all pods, and a bad one is rolled back or paused on one`,
    async ({ namespace, cluster }) => {
      const fleet = await createReleasedFleet(way, namespace, { policy: ORDERS }, cluster);
      assert.deepEqual(fleet.pods().map(hasSidecar), [way === 'hot', way === 'hot']);
      const patch = (object: string, fields: object) =>
        fleet.kubectl('patch', object, '--type=merge', '-p', JSON.stringify(fields));
      const edit = (version: string) => patch('configmap/web-config', { data: { version } });

      await edit('2');
      await fleet.until('the edit has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await fleet.comesTo(...all(2, 'v1 2'));

      await edit('wrong');
      await fleet.isRefused(...all(2, 'v1 2'));
      assert.equal(fleet.status().wave, 1);

      await patch('reloadpolicy/web', { spec: { onFailure: 'Pause' } });
      await fleet.until('the policy is read', ({ observedGeneration }) => observedGeneration === 2);
      await edit('wrong again');
      await fleet.until(
        'the canary has failed',
        ({ rollout, phase }) => rollout === 3 && phase === 'Degraded',
      );
      await fleet.comesTo('v1 2', 'v1 wrong again');
      assert.deepEqual([fleet.status().outcome, fleet.status().wave], [undefined, 1]);
      if (way === 'hot') assert.equal(fleet.started(), 2, 'no pod was replaced');
    },
  );
