/** Fifty apps read one ConfigMap, each with a policy of its own. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { createCluster } from '../../support/cluster.ts';
import { isReady, type Pod } from '../../support/containers.ts';
import { installOperator } from '../../support/operator.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { apply, editOf, policyOf, workloadOf } from './apps.ts';

const APPS = Number(process.env['APPS'] ?? 50);
const BATCH_SIZE = 10;
const NAMESPACE = 'soak-fifty';

test('a bad edit of a ConfigMap that fifty apps read reaches one pod in all, and a good one reaches all of them', async (t) => {
  const cluster = await createCluster();
  t.after(() => cluster.close());
  await installOperator(cluster);
  await makeAnew(NAMESPACE);
  /** Pods whose app ended on the bad edit, by uid. */
  const crashedPods = new Set<string>();
  const pods = await cluster.follow<Pod>(`/api/v1/namespaces/${NAMESPACE}/pods`, (pod) => {
    if (JSON.stringify(pod.status?.containerStatuses ?? []).includes('"exitCode":3'))
      crashedPods.add(pod.metadata.uid);
  });
  const policies = await cluster.follow<ReloadPolicy>(
    `/apis/fleetreload.dev/v1alpha1/namespaces/${NAMESPACE}/reloadpolicies`,
  );
  const names = Array.from({ length: APPS }, (_, i) => `app-${i + 1}`);
  await apply(NAMESPACE, editOf('good 1'), ...names.map(policyOf));
  // A few at a time, so that the node is not busy for minutes with the starts alone.
  for (let i = 0; i < APPS; i += BATCH_SIZE) {
    await apply(
      NAMESPACE,
      ...names.slice(i, i + BATCH_SIZE).map((name) => workloadOf({ name, replicas: 1 })),
    );
    await until(
      'their pods are Ready',
      () => pods.list().filter(isReady).length >= Math.min(i + BATCH_SIZE, APPS),
      300_000,
    );
  }
  const stables = () => policies.list().map(({ status }) => status?.stableRevision);
  const statuses = () =>
    JSON.stringify(
      policies
        .list()
        .map(({ metadata, status }) => [metadata.name, status?.phase, status?.message]),
    );
  await until(
    'each policy has a stable revision',
    () => stables().every((it) => it !== undefined),
    60_000,
  );
  const [before] = stables();

  await apply(NAMESPACE, editOf('bad 2'));
  const hasFailed = () => policies.list().some(({ status }) => status?.outcome === 'RolledBack');
  await until('a policy has refused it', hasFailed, 300_000).catch((error: unknown) =>
    assert.fail(`${String(error)}: ${statuses()}`),
  );
  // Wait long enough for any other policy to start its rollout.
  await sleep(60_000);
  assert.equal(crashedPods.size, 1, statuses());
  assert.ok(pods.list().filter(isReady).length >= APPS - 1);

  await apply(NAMESPACE, editOf('good 3'));
  const isEverywhere = () =>
    stables().every((it) => it !== before) && pods.list().filter(isReady).length === APPS;
  await until('all apps have the good edit', isEverywhere, 1_800_000).catch((error: unknown) =>
    assert.fail(`${String(error)}: ${statuses()}`),
  );
  assert.equal(crashedPods.size, 1);
});
