/**
 * The smallest policy: `targets` alone.
 *
 * The test app responds with the config version that it read from a volume, a subPath mount and a
 * variable, such as `1 1 1`. It exits on the version `bad`.
 */

import assert from 'node:assert/strict';
import { createStartingWorkload } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { HANG_MS, until } from '../../support/until.ts';

story(
  'a policy with only targets pins the first pods in a labelled namespace to their sources, and stops a bad edit at one pod',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(
      namespace,
      { replicas: 3, smallest: true },
      cluster,
    );
    for (const pod of testApp.pods())
      assert.match(
        JSON.stringify(pod),
        /"name":"web-config-[0-9a-f]{16}"/,
        `${pod.metadata.name} is pinned`,
      );
    await testApp.edit('bad');
    await testApp.until('it is rolled back', ({ outcome }) => outcome === 'RolledBack');
    await testApp.waitForReadyPods(3);
    assert.deepEqual(await testApp.responses(HANG_MS), Array(3).fill('1 1 1'));
    await testApp.edit('2');
    await until(
      'one pod has the edit',
      async () => (await testApp.responses()).toSorted().join() === '1 1 1,1 1 1,2 2 2',
    );
  },
);
