/**
 * An operator with nothing to do must reload no app and write nothing. The API server counts the
 * writes of the whole cluster, so no other story may run at the same time.
 */

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { kubectl } from '../../support/kubectl.ts';
import { nginxKind } from '../../support/nginx-kind.ts';
import { applyOperator, SYSTEM } from '../../support/operator.ts';
import { storiesOf } from '../../support/story.ts';
import { until } from '../../support/until.ts';
import { writesOf } from '../../support/writes.ts';

const WAVES = [
  { upTo: 1, bake: '2s' },
  { upTo: '100%', bake: '0s' },
];
const story = storiesOf(nginxKind({ replicas: 2, waves: WAVES, maxUnavailable: 2 }));

story(
  'installing the operator and a policy adopts running pods without a reload',
  async (testApp) => {
    const { stableRevision } = testApp.status();
    const reloadsBefore = testApp.reloadCounts();
    await kubectl(['delete', 'deployment', 'fleet-reload', '-n', SYSTEM]);
    await kubectl(['delete', 'reloadpolicy', 'web', '-n', testApp.namespace]);
    await until('the operator is gone', () => testApp.operator.pods().length === 0);
    await testApp.serves('v1');

    await testApp.applyPolicy();
    await applyOperator();
    await testApp.operator.settle();
    await testApp.waitForReadyPods(2);
    const status = await testApp.until(
      'it is adopted',
      ({ phase, rollout }) => phase === 'Healthy' && rollout === 0,
    );
    assert.equal(status.stableRevision, stableRevision);
    await testApp.assertNoReloadsSince(reloadsBefore);
  },
);

story(
  'an idle workload causes no writes to the API but the Lease, for twenty seconds',
  async (testApp) => {
    // Counts of pods are written some seconds after they changed.
    await testApp.until('all is said', ({ pods }) => pods?.connected === 2 && pods.applied === 2);
    // Deleting a namespace causes write requests for every kind.
    const phases = () => kubectl(['get', 'namespaces', '-o', 'jsonpath={.items[*].status.phase}']);
    await until(
      'no namespace is being deleted',
      async () => !(await phases()).includes('Terminating'),
      120_000,
    );
    const lease = await readLeaseVersion(testApp);
    // Retry, because other policies may still be settling, and the API server counts a write only
    // after its watch event.
    await until(
      'twenty seconds have no write',
      async () => {
        const [before, count, since] = [
          await writesOf(testApp),
          testApp.statuses().length,
          performance.now(),
        ];
        await until('twenty seconds are over', () => performance.now() > since + 20_000, 30_000);
        return (
          testApp.statuses().length === count && isDeepStrictEqual(await writesOf(testApp), before)
        );
      },
      120_000,
    );
    assert.notEqual(await readLeaseVersion(testApp), lease);
  },
);

async function readLeaseVersion({
  cluster,
}: {
  readonly cluster: { readonly kube: { get: (path: string) => Promise<unknown> } };
}): Promise<string> {
  const lease = (await cluster.kube.get(
    `/apis/coordination.k8s.io/v1/namespaces/${SYSTEM}/leases/fleet-reload`,
  )) as {
    metadata: { resourceVersion: string };
  };
  return lease.metadata.resourceVersion;
}
