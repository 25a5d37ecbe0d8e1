/** Stories in which the operator goes away, and comes back. */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { applyOperator, FAIL_CLOSED, helm, SYSTEM, USUAL_LEASE } from '../../support/operator.ts';
import { all, createReleasedWorkload, ORDERS } from '../../support/released-workload.ts';
import { configOf, createShop, isPinned, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

story(
  'when a reinstall returns, the next pods of an old and of a new workload are protected',
  async (stage) => {
    const shop = await createShop(stage);
    await shop.protect();
    await shop.apply(
      configOf('web', '1'),
      configOf('new', '1'),
      workloadOf('web', { replicas: 1 }),
    );
    await shop.isWhole(1);
    await helm('uninstall', '--wait');
    await applyOperator(USUAL_LEASE);
    await shop.apply(workloadOf('web', { replicas: 2 }), workloadOf('new', { replicas: 1 }));
    await shop.isWhole(3);
    assert.deepEqual([...shop.seen.values()].map(isPinned), [true, true, true]);
  },
  { values: USUAL_LEASE },
);

story(
  "after our namespace is deleted, a refused StatefulSet's fix and a refused Deployment roll out",
  async ({ namespace, cluster }) => {
    const createRefused = async (kind: string) => {
      const name = `${namespace}-${kind.toLowerCase()}`;
      const shape = { values: { kind }, policy: ORDERS };
      const testApp = await createReleasedWorkload('restart', name, shape, cluster);
      await testApp.upgrade({ version: 'v2', config: 'wrong' }, { wait: false });
      await testApp.until('the release has failed', ({ phase }) => phase === 'Degraded');
      return testApp;
    };
    const [set, deployment] = await Promise.all([
      createRefused('StatefulSet'),
      createRefused('Deployment'),
    ]);
    await deployment.isRefused(...all(2, 'v1 1'));
    await until('an old pod is shielded', () =>
      set
        .pods()
        .some(({ metadata }) => metadata.annotations?.['fleetreload.dev/refused-generation']),
    );

    await kubectl(['delete', 'namespace', SYSTEM]);
    await set.upgrade({ version: 'v3', config: '3' }, { wait: false });
    await deployment.scale(3);
    await set.comesTo(...all(2, 'v3 3'));
    await deployment.comesTo(...all(3, 'v2 wrong'));
  },
  { values: [...USUAL_LEASE, ...FAIL_CLOSED] },
);
