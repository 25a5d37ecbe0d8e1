/**
 * Apps that restart in waves, and a leader that is killed in the middle.
 *
 * `testApp.responses()` returns the config version that each pod read from a volume, a subPath
 * mount and a variable, such as `2 2 2`.
 */

import assert from 'node:assert/strict';
import type { Pod } from '../../support/containers.ts';
import { createStartingWorkload } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

for (const kind of ['Deployment', 'StatefulSet'] as const)
  story(
    `the leader is killed while a pod of a ${kind} is being replaced: the next leader continues, and replaces no updated pod`,
    async ({ namespace, cluster, operator }) => {
      const policy = { waves: [{ upTo: '100%', bake: '0s' }] };
      const testApp = await createStartingWorkload(
        namespace,
        { kind, replicas: 4, policy },
        cluster,
      );
      const old = testApp.pods().map(({ metadata }) => metadata.uid);
      const isBeingReplaced = ({ metadata }: Pod) =>
        metadata.deletionTimestamp !== undefined ||
        metadata.labels?.['pod-template-hash']?.startsWith('detached-');
      await testApp.edit('2');
      await until(
        'a pod goes',
        () => old.some((uid) => isBeingReplaced(testApp.seen().get(uid) as Pod)),
        60_000,
      );
      const leader = operator.identity();
      operator.killLeader();
      await operator.otherLeads(leader);
      await testApp.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
      await testApp.waitForReadyPods(4);
      assert.deepEqual(await testApp.responses(), Array(4).fill('2 2 2'));
      const { stableRevision } = testApp.status();
      const withEdit = [...testApp.seen().values()].filter(
        ({ metadata }) => metadata.annotations?.['fleetreload.dev/revision'] === stableRevision,
      );
      // On a busy machine, a pod may be created while there is no leader. It starts on the old
      // config and is replaced again.
      assert.equal(withEdit.length, 4, 'no pod that has the edit is replaced');
    },
  );
