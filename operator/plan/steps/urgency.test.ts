import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SOURCES_MAX } from '../../../crds/source.ts';
import { aCluster } from '../../../test/node-only/fake-cluster/index.ts';

const marks = (count: number) => Array.from({ length: count }, (_, i) => `mark-${i}`);

/** `edit` says whether the edit was urgent. `others` are the marks of the unedited sources. */
async function anApp() {
  const fake = aCluster(3);
  await fake.runs(3);
  let edits = 0;
  const edit = async (urgentMarks: readonly string[], others: readonly string[] = []) => {
    const revision = `edit-${++edits}`;
    fake.source = { kind: 'present', revision, urgentMarks, allMarks: [...others, ...urgentMarks] };
    let isUrgent = false;
    for (let second = 0; second < 600 && fake.progress?.stable !== revision; second += 1) {
      await fake.runs(1);
      isUrgent ||= fake.progress?.isUrgent === true;
    }
    assert.equal(fake.progress?.stable, revision);
    return isUrgent;
  };
  return { fake, edit };
}

for (const count of [1, 17, SOURCES_MAX])
  test(`the marks of ${count} sources make only one edit urgent`, async () => {
    const { edit } = await anApp();
    assert.equal(await edit(marks(count)), true);
    assert.equal(await edit([`mark-${count - 1}`], marks(count - 1)), false);
  });

test('a mark that stays on its source is never forgotten, and the others are bounded', async () => {
  const { fake, edit } = await anApp();
  await edit(['left']);
  for (const mark of marks(40)) assert.equal(await edit([mark], ['left']), true);
  assert.equal(await edit(['left']), false);
  assert.equal(fake.progress?.usedMarks.length, 18);
});

test('a revert is not urgent, however long the old mark had been on its source', async () => {
  const { edit } = await anApp();
  await edit(['old']);
  for (const mark of marks(40)) await edit([mark], ['old']);
  await edit(['new'], ['mark-39']);
  assert.equal(await edit(['old'], ['mark-39']), false);
});
