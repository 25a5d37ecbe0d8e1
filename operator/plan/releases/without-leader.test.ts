/**
 * If no leader answers, the webhook chooses a new pod's content from the policy's status alone.
 * `templates` lists the templates that the leader knew, such as `a`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { aRestartingFleet } from '../../../test/node-only/fleet/index.ts';
import { startWithoutLeader } from './without-leader.ts';

const AT_REST = { progress: INITIAL_PROGRESS, isLiveKeptOut: false, templates: ['a'] };

for (const [known, template, start, why] of [
  [AT_REST, 'a', 'stable', 'the leader knew its template'],
  [AT_REST, 'b', 'live', 'its template is new, whatever has changed in it'],
  [AT_REST, null, 'stable', 'it has no template'],
  [{ ...AT_REST, templates: undefined }, 'b', 'stable', 'the status lists no templates'],
  [{ ...AT_REST, isLiveKeptOut: true }, 'b', 'stable', 'the live content was refused or held'],
] as const)
  test(`without a leader, a pod starts on ${start} content if ${why}`, () => {
    assert.equal(startWithoutLeader(known, template), start);
  });

// The template `v2` has a new pod spec. `v1#2` differs from `v1` only in a checksum annotation.
for (const [next, isLiveKeptOut, start, what] of [
  ['v2', false, 'candidate', 'a release with a new image'],
  ['v1#2', false, 'candidate', 'a release with a new checksum'],
  ['v2', true, 'candidate', 'a held release with a new image'],
  ['v1#2', true, 'stable', 'a held release with a new checksum'],
] as const)
  test(`without a leader, a pod of ${what} starts on ${start} content`, async () => {
    const fleet = await aRestartingFleet(4);
    fleet.text = 'good 2';
    fleet.release(next);
    await fleet.runs(2);
    const templates = fleet.templates.map(({ name }) => name);
    const known = { progress: fleet.progress ?? INITIAL_PROGRESS, isLiveKeptOut, templates };
    const starts = templates.map((name) => startWithoutLeader(known, name));
    assert.deepEqual(starts, ['stable', start]);
  });

test('a template counts as new for the webhook until its rollout has begun', async () => {
  const fleet = await aRestartingFleet(4);
  fleet.freeze = 'the namespace is frozen';
  fleet.text = 'good 2';
  fleet.release('v2');
  await fleet.runs(5);
  assert.deepEqual(fleet.last?.untriedTemplates, [fleet.templates.at(-1)?.name]);
  fleet.freeze = null;
  await fleet.runs(2);
  assert.deepEqual(fleet.last?.untriedTemplates, []);
});
