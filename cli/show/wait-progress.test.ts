import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy, CANDIDATE, rolling } from '../testing/objects.ts';
import { createScreen, plain } from './screen.ts';
import { createProgressView, createWaitLog } from './wait-progress.ts';

/** Shows one message a second, and returns each write. */
function showAll(rows: number | null, ...messages: readonly string[]): readonly string[] {
  const written: string[] = [];
  const write = (text: string) => void written.push(text);
  let now = 0;
  const view = createProgressView({ rows, columns: 80, paint: plain, write }, () => now);
  const policy = aPolicy({ ...rolling, sourceRevision: CANDIDATE });
  for (const message of messages) {
    view.show([{ name: 'web', policy, progress: { kind: 'waits', message } }]);
    now += 1000;
  }
  view.clear();
  return written;
}

test('a pipe gets one plain line for each change', () => {
  assert.deepEqual(showAll(null, 'wave 1', 'wave 1', 'wave 2'), [
    '[0s] web: wave 1\n',
    '[2s] web: wave 2\n',
  ]);
});

test('a terminal is redrawn, and cleared for the result', () => {
  const [, second, last] = showAll(24, 'wave 1', 'wave 2');
  const erase = '\u001b[2A\u001b[J';
  assert.equal(
    second,
    `${erase}[1s] web  [█████░░░░░░░░░░░░░░░] 1 of 4 pods have the edit\n   wave 2\n`,
  );
  assert.equal(last, erase);
});

test('a long wait repeats its line, and a short one prints nothing', () => {
  const lines: string[] = [];
  let time = 0;
  const log = createWaitLog({ ...createScreen(), write: (it) => void lines.push(it) }, () => time);
  for (; time < 2000; time += 500) log.sayIfSlow('not seen');
  for (; time < 20_000; time += 500) log.say('baking');
  assert.deepEqual(lines, ['baking\n', 'baking (for 15s)\n']);
});
