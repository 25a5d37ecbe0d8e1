/**
 * If a policy leaves during a release, Kubernetes continues that release at its own pace. These
 * tests check whether the release's config is then *adopted*: made stable without finishing its
 * waves.
 *
 * Setting `fleet.text` edits the simulated ConfigMap, and `fleet.release` sets a new pod template.
 * `fleet.runs(n, isDone)` simulates up to n seconds, and returns whether `isDone` became true.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet } from '../../../test/node-only/fleet/index.ts';

test('a new image gets no old config if the policy leaves during its release, and returns', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment');
  fleet.text = 'good 2';
  fleet.release('v2');
  assert.ok(await fleet.runs(60, () => fleet.progress?.bakeStartedAt != null));
  fleet.isLeaving = true;
  await fleet.runs(1);
  fleet.isLeaving = false;
  const hasOldConfig = () =>
    fleet.pods.some((pod) => pod.templateHash === 'v2' && fleet.textOf(pod) === 'good 1');
  assert.equal(await fleet.runs(120, hasOldConfig), false);
});

test('a release whose canary has never served does not become stable when the policy leaves', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment');
  const stable = fleet.progress?.stable;
  fleet.text = 'bad 2';
  fleet.release('v2');
  assert.ok(await fleet.runs(60, () => fleet.pods.some(({ trouble }) => trouble !== undefined)));
  fleet.isLeaving = true;
  await fleet.runs(1);
  assert.equal(fleet.progress?.stable, stable);
});
