/** A pod has missed its pin, and reads its config once. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from '../steps/index.ts';

for (const [fields, ageMs, count, what] of [
  [{ mayBeOlder: true }, 0, 1, 'is replaced if it has started on that edit'],
  [{ mayBeOlder: false, hasUnprovedEdit: false }, 0, 0, 'stays if it has started after the revert'],
  [{ mayBeOlder: true, blocked: 'it holds state' }, 0, 0, 'stays if a restart could do harm'],
  [{ mayBeOlder: true }, 3_600_000, 0, 'stays if it has started long before the edit'],
] as const)
  test(`after a revert, a pod without a pin ${what}`, async () => {
    const fake = await aRestartingCluster(2, 'good 1', 'Deployment');
    fake.cluster.webhook = 'unreachable';
    fake.text = 'good 2';
    await fake.runs(10);
    fake.cluster.webhook = 'answers';
    fake.text = 'good 1';
    // The pod stays until the test asks the planner.
    fake.cluster.refused = ['patch', 'delete'];
    await fake.runs(10);
    assert.deepEqual([fake.progress?.outcome, fake.with('live')], ['RolledBack', 1]);

    const situation = fake.situation();
    const pods = situation.pods.map((pod) =>
      pod.pin?.isPinned === false
        ? { ...pod, bornAt: pod.bornAt - ageMs, pin: { ...pod.pin, ...fields } }
        : pod,
    );
    assert.equal(plan({ ...situation, pods }).restarts?.replace.length, count);
  });

test('a pod that missed its pin is the next canary, so the last good pod stays', async () => {
  // A hash of the edit orders the other pods, so several edits are tried.
  for (const text of ['good 3', 'good 4', 'good 5', 'good 6', 'good 7', 'good 8']) {
    const fake = await aRestartingCluster(2, 'good 1', 'Deployment');
    await fake.runs(60);
    fake.cluster.webhook = 'unreachable';
    fake.change(fake.pods[0]?.uid ?? '', { terminating: true });
    await fake.runs(30);
    fake.text = text;
    await fake.runs(600);
    assert.deepEqual([fake.with('good 1'), fake.with('live')], [1, 1], text);
  }
});
