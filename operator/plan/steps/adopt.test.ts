/**
 * If a policy leaves during a release, Kubernetes continues that release at its own pace. These
 * tests check whether the release's config is then *adopted*: made stable without finishing its
 * waves.
 *
 * Setting `fake.text` edits the simulated ConfigMap, and `fake.release` sets a new pod template.
 * `fake.runs(n, isDone)` simulates up to n seconds, and returns whether `isDone` became true.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';

test('a new image gets no old config if the policy leaves during its release, and returns', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment');
  fake.text = 'good 2';
  fake.release('v2');
  assert.ok(await fake.runs(60, () => fake.progress?.bakeStartedAt != null));
  fake.isLeaving = true;
  await fake.runs(1);
  fake.isLeaving = false;
  const hasOldConfig = () =>
    fake.pods.some((pod) => pod.templateHash === 'v2' && fake.textOf(pod) === 'good 1');
  assert.equal(await fake.runs(120, hasOldConfig), false);
});

test('a release whose canary has never served does not become stable when the policy leaves', async () => {
  const fake = await aRestartingCluster(4, 'good 1', 'Deployment');
  const stable = fake.progress?.stable;
  fake.text = 'bad 2';
  fake.release('v2');
  assert.ok(await fake.runs(60, () => fake.pods.some(({ trouble }) => trouble !== undefined)));
  fake.isLeaving = true;
  await fake.runs(1);
  assert.equal(fake.progress?.stable, stable);
});
