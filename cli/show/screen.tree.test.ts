import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Branch, coloured, plain, progressBar, renderTree } from './screen.ts';

const ROOT: Branch = {
  line: [['bold', 'web'], '  Progressing'],
  message: 'web-b refused it: nginx kept its workers',
  branches: [
    {
      line: ['wave 1'],
      branches: [{ line: ['✗ web-b'], message: 'nginx master 7 kept its workers 12, 13 for 3s' }],
    },
    { line: ['wave 2 of a name that is longer than any line'] },
  ],
};

test('on a terminal, lines are cut at the edge and reasons wrap between words', () => {
  assert.equal(
    renderTree(ROOT, { columns: 30, paint: plain }),
    `
web  Progressing
│  web-b refused it: nginx
│  kept its workers
├─ wave 1
│  └─ ✗ web-b
│        nginx master 7 kept
│        its workers 12, 13
│        for 3s
└─ wave 2 of a name that is lo
`.slice(1),
  );
});

test('without a terminal, line length is unlimited', () => {
  const lines = renderTree(ROOT, { columns: null, paint: plain }).split('\n');
  assert.equal(lines[1], '│  web-b refused it: nginx kept its workers');
  assert.equal(lines.at(-2), '└─ wave 2 of a name that is longer than any line');
});

test('colour codes do not count towards the line width', () => {
  const shown = renderTree(
    { line: [['green', 'ok'], ' ', ['red', 'bad']] },
    { columns: 6, paint: coloured },
  );
  assert.equal(shown, '\u001b[32mok\u001b[39m \u001b[31mbad\u001b[39m\n');
});

test('a word that is longer than a line is broken where the line ends', () => {
  assert.match(
    renderTree({ line: [''], message: 'x'.repeat(50) }, { columns: 30, paint: plain }),
    /^\n {3}x{27}\n {3}x{23}\n$/,
  );
});

const barText = (count: number, total: number) =>
  progressBar(count, total)
    .map((piece) => (typeof piece === 'string' ? piece : piece[1]))
    .join('');

for (const [count, total, expected, why] of [
  [0, 4, '[░░░░░░░░░░░░░░░░░░░░] 0 of 4', 'the bar is empty'],
  [1, 1000, '[█░░░░░░░░░░░░░░░░░░░] 1 of 1000', 'a single pod fills one cell'],
  [2, 4, '[██████████░░░░░░░░░░] 2 of 4', 'the bar is half full'],
  [999, 1000, '[███████████████████░] 999 of 1000', 'a single missing pod leaves one cell empty'],
  [4, 4, '[████████████████████] 4 of 4', 'the bar is full'],
  [0, 0, '[░░░░░░░░░░░░░░░░░░░░] 0 of 0', 'the bar is empty if there are no pods'],
] as const)
  test(`${count} of ${total}: ${why}`, () => assert.equal(barText(count, total), expected));
