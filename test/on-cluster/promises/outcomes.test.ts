/** The three ends of a rollout, with and without a sidecar. `v1 2` is a pod with the config `2`. */

import assert from 'node:assert/strict';
import { hasSidecar } from '../../support/injected-pods.ts';
import { all, createReleasedWorkload, ORDERS } from '../../support/released-workload.ts';
import { story } from '../../support/story.ts';

for (const way of ['hot', 'restart'] as const)
  story(
    `${way === 'hot' ? 'with' : 'without'} a sidecar, a good edit reaches all pods, and a bad one is rolled back or paused on one`,
    async ({ namespace, cluster }) => {
      const testApp = await createReleasedWorkload(way, namespace, { policy: ORDERS }, cluster);
      assert.deepEqual(testApp.pods().map(hasSidecar), [way === 'hot', way === 'hot']);
      const patch = (object: string, fields: object) =>
        testApp.kubectl('patch', object, '--type=merge', '-p', JSON.stringify(fields));
      const edit = (version: string) => patch('configmap/web-config', { data: { version } });

      await edit('2');
      await testApp.until('the edit has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await testApp.comesTo(...all(2, 'v1 2'));

      await edit('wrong');
      await testApp.isRefused(...all(2, 'v1 2'));
      assert.equal(testApp.status().wave, 1);

      await patch('reloadpolicy/web', { spec: { onFailure: 'Pause' } });
      await testApp.until(
        'the policy is read',
        ({ observedGeneration }) => observedGeneration === 2,
      );
      await edit('wrong again');
      await testApp.until(
        'the canary has failed',
        ({ rollout, phase }) => rollout === 3 && phase === 'Degraded',
      );
      await testApp.comesTo('v1 2', 'v1 wrong again');
      assert.deepEqual([testApp.status().outcome, testApp.status().wave], [undefined, 1]);
      if (way === 'hot') assert.equal(testApp.started(), 2, 'no pod was replaced');
    },
  );
