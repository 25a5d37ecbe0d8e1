import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACTS } from './acts.ts';
import { describeAct, wrap } from './screen.ts';

test('a reason is wrapped at blanks, to at most three lines, and says that it goes on', () => {
  assert.deepEqual(wrap('nginx master 7 kept its workers', 16), [
    'nginx master 7',
    'kept its workers',
  ]);
  assert.deepEqual(wrap('one two three four five', 5), ['one', 'two', 'thr …']);
  assert.deepEqual(wrap('', 5), ['']);
});

test('each act is a heading and two lines, of at most 80 columns', () => {
  for (const { title, story } of ACTS) {
    const lines = [`1  ${title}`, ...describeAct({ story, result: 'ok', message: 'why' }, [])];
    assert.equal(lines.length, 3);
    for (const text of lines) assert.ok(text.length <= 80, text);
  }
});

test('an act with a broken promise shows the promise and the status, and not its story', () => {
  const act = { story: 'All went well.', result: '3 failed', message: 'why' };
  const text = describeAct(act, ['no request failed']).join(' ');
  assert.match(text, /BROKEN.*no request failed.*why.*3 failed/);
  assert.doesNotMatch(text, /went well/);
});
