/**
 * If no leader answers, the webhook chooses a new pod's content from the policy's status alone.
 * `podSpecs` lists the digests of the pod specs that the leader knew, such as `a`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { aRestartingFleet } from '../../../test/node-only/fleet/index.ts';
import { startWithoutLeader } from './without-leader.ts';

const AT_REST = { progress: INITIAL_PROGRESS, isLiveRefused: false, podSpecs: ['a'] };

for (const [known, spec, start, why] of [
  [AT_REST, 'a', 'stable', 'the leader knew its spec'],
  [AT_REST, 'b', 'live', 'its spec is new'],
  [AT_REST, null, 'stable', 'its spec cannot be read'],
  [{ ...AT_REST, podSpecs: undefined }, 'b', 'stable', 'the status lists no specs'],
  [{ ...AT_REST, isLiveRefused: true }, 'b', 'stable', 'the live content was refused'],
] as const)
  test(`without a leader, a pod starts on ${start} content if ${why}`, () => {
    assert.equal(startWithoutLeader(known, { template: 'web-1', spec }), start);
  });

// The template `v2` has a new pod spec. `v1#2` differs from `v1` only in a checksum annotation.
for (const [next, start, what] of [
  ['v2', 'candidate', 'image'],
  ['v1#2', 'stable', 'checksum'],
] as const)
  test(`without a leader, a pod of a release with a new ${what} starts on ${start} content`, async () => {
    const fleet = await aRestartingFleet(4);
    fleet.text = 'good 2';
    fleet.release(next);
    await fleet.runs(2);
    const known = { ...AT_REST, progress: fleet.progress ?? INITIAL_PROGRESS };
    const starts = fleet.templates.map(({ name }) =>
      startWithoutLeader(known, { template: name, spec: 'a' }),
    );
    assert.deepEqual(starts, ['stable', start]);
  });

test('a pod spec counts as new for the webhook until its rollout has begun', async () => {
  const fleet = await aRestartingFleet(4);
  fleet.freeze = 'the namespace is frozen';
  fleet.text = 'good 2';
  fleet.release('v2');
  await fleet.runs(5);
  assert.deepEqual(fleet.last?.untriedSpecs, [fleet.templates.at(-1)?.spec]);
  fleet.freeze = null;
  await fleet.runs(2);
  assert.deepEqual(fleet.last?.untriedSpecs, []);
});
