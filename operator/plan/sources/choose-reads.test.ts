/**
 * If no leader answers, the webhook chooses a new pod's content from the policy's status alone.
 * `templates` lists the templates that the leader knew, such as `a`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { aRestartingCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { chooseStart } from './choose-reads.ts';

const AT_REST = { progress: INITIAL_PROGRESS, isLiveKeptOut: false, templates: ['a'] };

for (const [known, template, start, why] of [
  [AT_REST, 'a', 'stable', 'the leader knew its template'],
  [AT_REST, 'b', 'live', 'its template is new, whatever has changed in it'],
  [AT_REST, null, 'stable', 'it has no template'],
  [{ ...AT_REST, templates: undefined }, 'b', 'stable', 'the status lists no templates'],
  [{ ...AT_REST, isLiveKeptOut: true }, 'b', 'stable', 'the live content was refused or held'],
] as const)
  test(`without a leader, a pod starts on ${start} content if ${why}`, () => {
    assert.equal(chooseStart(known, template, 'pinned'), start);
  });

// The template `v2` has a new pod spec. `v1#2` differs from `v1` only in a checksum annotation.
for (const [next, isLiveKeptOut, start, what] of [
  ['v2', false, 'candidate', 'a release with a new image'],
  ['v1#2', false, 'candidate', 'a release with a new checksum'],
  ['v2', true, 'candidate', 'a held release with a new image'],
  ['v1#2', true, 'stable', 'a held release with a new checksum'],
] as const)
  test(`without a leader, a pod of ${what} starts on ${start} content`, async () => {
    const fake = await aRestartingCluster(4);
    fake.text = 'good 2';
    fake.release(next);
    await fake.runs(2);
    const templates = fake.templates.map(({ name }) => name);
    const known = { progress: fake.progress ?? INITIAL_PROGRESS, isLiveKeptOut, templates };
    const starts = templates.map((name) => chooseStart(known, name, 'pinned'));
    assert.deepEqual(starts, ['stable', start]);
  });

test('a template counts as new for the webhook until its rollout has begun', async () => {
  const fake = await aRestartingCluster(4);
  fake.freeze = 'the namespace is frozen';
  fake.text = 'good 2';
  fake.release('v2');
  await fake.runs(5);
  assert.deepEqual(fake.last?.untriedTemplates, [fake.templates.at(-1)?.name]);
  fake.freeze = null;
  await fake.runs(2);
  assert.deepEqual(fake.last?.untriedTemplates, []);
});
