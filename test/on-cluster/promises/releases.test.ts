/**
 * Rollbacks and reverts, as a deployment pipeline sees them.
 *
 * The test app responds with the config version that it read from a volume, a subPath mount and a
 * variable, such as `1 1 1`. It exits on the version `bad`.
 */

import assert from 'node:assert/strict';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { createStartingWorkload } from '../../support/starting-workload.ts';
import { stays } from '../../support/stays.ts';
import { story } from '../../support/story.ts';
import { HANG_MS } from '../../support/until.ts';

const SHAPE = { replicas: 2, policy: { handle: { restart: { timeout: HANG_TIMEOUT } } } };

story(
  'a bad edit with a new checksum reaches one pod, and the Deployment is unfinished until the revert',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(namespace, SHAPE, cluster);
    const release = async (version: string) => {
      await testApp.edit(version);
      const patch = { spec: { template: { metadata: { annotations: { checksum: version } } } } };
      // An edit waits only 2 s for its template, and kubectl may need longer to start.
      const path = `/apis/apps/v1/namespaces/${namespace}/deployments/web`;
      await cluster.kube.patch(path, patch, 'merge');
    };
    const rolloutStatus = (flag: string) =>
      kubectl(['rollout', 'status', 'deployment/web', '-n', namespace, flag]);
    await release('bad');
    await testApp.until('it is rolled back', ({ outcome }) => outcome === 'RolledBack');
    await testApp.waitForReadyPods(2);
    assert.deepEqual(await testApp.responses(HANG_MS), ['1 1 1', '1 1 1']);
    const refused = testApp.status().quarantined?.[0]?.revision;
    const reached = [...testApp.seen().values()].filter(
      ({ metadata }) => metadata.annotations?.['fleetreload.dev/revision'] === refused,
    );
    assert.equal(reached.length, 1);
    const isUnfinished = async () =>
      (await rolloutStatus('--watch=false')).startsWith('Waiting for');
    await stays('the Deployment is unfinished', isUnfinished, 2_000);

    await release('1');
    await rolloutStatus(`--timeout=${HANG_TIMEOUT}`);
  },
);

story('a revert waits for no bake and no freeze', async ({ namespace, cluster }) => {
  const testApp = await createStartingWorkload(namespace, SHAPE, cluster);
  await testApp.edit('2');
  await testApp.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
  await kubectl([
    'patch',
    'rp/web',
    '-n',
    namespace,
    '--type=merge',
    '-p',
    '{"spec":{"waves":[{"upTo":"100%","bake":"1h"}]}}',
  ]);
  await kubectl(['annotate', 'namespace', namespace, 'fleetreload.dev/freeze=an outage']);
  await testApp.edit('1');
  await testApp.until(
    'the revert has passed',
    ({ rollout, outcome }) => rollout === 2 && outcome === 'Succeeded',
  );
  await testApp.waitForReadyPods(2);
  assert.deepEqual(await testApp.responses(HANG_MS), ['1 1 1', '1 1 1']);
});
