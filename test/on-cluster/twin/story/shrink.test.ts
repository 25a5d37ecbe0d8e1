/**
 * When a story of `make suite NAME=twin` fails, shrinking searches for a shorter one that still
 * fails. Each round tries several shorter stories. A story is written as `settings : steps`, and a
 * step that is a number waits that many seconds: see ../README.md.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_STORIES_IN_ROUND, shrinkStory } from './shrink.ts';
import { formatStory, parseStory } from './story.ts';

/** A story fails if its text matches. `rounds` has the number of stories in each round. */
async function shrink(text: string, failing: RegExp, maxRounds = Infinity) {
  const rounds: number[] = [];
  const story = await shrinkStory(parseStory(text), {
    hasTime: () => rounds.length < maxRounds,
    findFailing: async (stories) => {
      rounds.push(stories.length);
      return stories.filter((it) => failing.test(formatStory(it)));
    },
  });
  return { text: formatStory(story), rounds };
}

const LONG = 'history=0 pdb=min1 : edit 3 scale=0 4 release+image rest restart 2 scale=2 apply';

test('shrinking drops all needless settings, steps and words in two rounds', async () => {
  const { text } = await shrink(LONG, /min1.*scale=0 4.*image.*scale=2/, 2);
  assert.equal(text, 'pdb=min1 : scale=0 4 image scale=2');
});

test('shrinking keeps one of two steps if the failure needs either', async () => {
  assert.match((await shrink(LONG, /edit|restart/)).text, /^: (edit|restart)$/);
});

test('a story stays whole if no shorter one fails', async () => {
  assert.equal((await shrink(LONG, /never/)).text, LONG);
});

test('a shrunk story still ends on good config', async () => {
  assert.equal((await shrink(': bad-edit 5 revert', /bad-edit/)).text, ': bad-edit revert');
});

test('shrinking drops an outage as a whole, or not at all', async () => {
  const story = ': webhook=0 edit webhook=2';
  assert.equal((await shrink(story, /edit/)).text, ': edit');
  assert.equal((await shrink(story, /webhook=0/)).text, ': webhook=0 webhook=2');
});

test('shrinking is bounded in time, and in the stories of a round', async () => {
  const steps = Array.from({ length: 40 }, (_, index) => `scale=${index}`).join(' ');
  assert.deepEqual((await shrink(`: ${steps}`, /./, 1)).rounds, [MAX_STORIES_IN_ROUND]);
});
