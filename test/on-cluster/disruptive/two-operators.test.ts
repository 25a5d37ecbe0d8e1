/**
 * A cluster is split between two releases of the chart, as docs/operations/install.md describes it.
 *
 * `v1 2` is a pod with app version v1 and config 2. `ORDERS` has a gate that fails on the config
 * `wrong`.
 */

import assert from 'node:assert/strict';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { applyOperator, CHART } from '../../support/operator.ts';
import {
  all,
  createReleasedWorkload,
  ORDERS,
  type ReleasedWorkload,
} from '../../support/released-workload.ts';
import { story } from '../../support/story.ts';

story(
  'a cluster is split between two operators: each protects its own namespace',
  async ({ namespace, cluster, operator }) => {
    const [shop, blog] = await Promise.all([
      createReleasedWorkload('restart', `${namespace}-shop`, { policy: ORDERS }, cluster),
      createReleasedWorkload('hot', `${namespace}-blog`, { policy: ORDERS }, cluster),
    ]);
    const second = ['second', '--namespace', `${namespace}-system`];
    const values = `namespaces={${blog.namespace}},crds.install=false,defaultClass.create=false,replicas=1,webhook.replicas=1`;
    await applyOperator([`namespaces={${shop.namespace}}`]);
    await operator.settle();
    await onCluster(
      'helm',
      'install',
      ...second,
      CHART,
      '--create-namespace',
      '--wait',
      '--timeout=2m',
      '--set',
      values,
    );
    try {
      // A sidecar calls the operator whose webhook injected it.
      await blog.kubectl('rollout', 'restart', 'deployment/web');
      await blog.kubectl('rollout', 'status', 'deployment/web', '--timeout=2m');
      await Promise.all([shop, blog].map(passAndRefuse));
      assert.equal(operator.connected(blog.namespace).size, 0);
    } finally {
      await onCluster('helm', 'uninstall', '--wait', '--cascade=foreground', ...second);
      // The operator's own keys outlive its release. test/on-cluster/hygiene would take them for a
      // user's Secrets.
      await kubectl(['delete', 'secrets', '--all', '--namespace', `${namespace}-system`]);
    }
  },
);

/** A good edit reaches both pods, and a bad release only one. */
async function passAndRefuse(testApp: ReleasedWorkload): Promise<void> {
  await testApp.upgrade({ config: '2' });
  await testApp.comesTo(...all(2, 'v1 2'));
  await testApp.until(
    'the edit is stable',
    ({ phase, outcome }) => phase === 'Healthy' && outcome === 'Succeeded',
  );
  const started = testApp.started();
  await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
  await testApp.isRefused(...all(2, 'v1 2'));
  assert.equal(testApp.started() - started, 1);
}
