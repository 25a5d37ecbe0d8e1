import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLineWriter, createRedrawer, formatDuration } from './screen.ts';

function collectWrites(
  createWriter: (write: (text: string) => void) => (text: string) => void,
  ...texts: readonly string[]
): readonly string[] {
  const writes: string[] = [];
  const show = createWriter((text) => void writes.push(text));
  texts.forEach(show);
  return writes;
}

// ESC[nA moves the cursor up n lines, and ESC[J clears the screen from there on.
test('on a terminal, each update replaces the previous one and clears leftover text', () => {
  assert.deepEqual(
    collectWrites((write) => createRedrawer(write, 24), 'a\nb\n', 'a\n', 'c\n'),
    ['\u001b[Ja\nb\n', '\u001b[2A\u001b[Ja\n', '\u001b[1A\u001b[Jc\n'],
  );
});

test('output that does not fit on the terminal is truncated', () => {
  assert.deepEqual(
    collectWrites((write) => createRedrawer(write, 4), 'a\nb\nc\n', 'a\nb\nc\nd\n'),
    ['\u001b[Ja\nb\nc\n', '\u001b[3A\u001b[Ja\nb\n…\n'],
  );
});

test('without a terminal, only new output is written', () => {
  assert.deepEqual(collectWrites(createLineWriter, 'a\n', 'a\n', 'b\n', 'a\n'), [
    'a\n',
    'b\n',
    'a\n',
  ]);
});

for (const [ms, expected, why] of [
  [0, '0s', 'no time has passed'],
  [-5000, '0s', 'the clocks of two machines differ'],
  [59_000, '59s', 'seconds below two minutes'],
  [119_000, '119s', 'seconds below two minutes'],
  [120_000, '2m', 'minutes from two minutes on'],
  [7_100_000, '118m', 'minutes below two hours'],
  [3 * 3_600_000, '3h', 'hours below two days'],
  [50 * 3_600_000, '2d', 'days from two days on'],
] as const)
  test(`${ms} ms are ${expected}: ${why}`, () => assert.equal(formatDuration(ms), expected));
