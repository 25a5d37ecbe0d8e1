/**
 * Tests the helper that runs the shell blocks of a doc page, and compares their output with the
 * page.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { difference, stepsOf, walk } from './walkthrough.ts';

const folder = mkdtempSync(join(tmpdir(), 'page-'));
after(() => rmSync(folder, { recursive: true }));

/** A block of a page. */
const block = (language: string, body: string) => `\`\`\`${language}\n${body}\n\`\`\`\n`;

function page(...parts: readonly string[]): string {
  const file = join(folder, 'page.md');
  writeFileSync(file, parts.join('\n'));
  return file;
}

test('each sh block is a step, and the next text block is its expected output', () => {
  const markdown = [
    '# A page',
    block('sh', 'echo a'),
    'It says:',
    block('text', 'a'),
    block('yaml', 'a: 1'),
    block('sh', 'echo b'),
  ].join('\n');
  assert.deepEqual(stepsOf(markdown), [
    { line: 2, commands: 'echo a\n', prints: 'a\n' },
    { line: 15, commands: 'echo b\n', prints: null },
  ]);
});

test('a block marked "not run" is skipped', () => {
  assert.deepEqual(
    stepsOf(`<!-- not run: it makes the cluster -->\n${block('sh', 'make cluster')}`),
    [],
  );
});

// Each row: the output that a page shows, the actual output, whether they match, and why.
for (const [says, printed, isSame, message] of [
  ['web  1 of 4\n', 'web 1 of 4\n', true, 'column widths are ignored'],
  ['3bf1dfad069e78c9\n', '425c620ff0f6488c\n', true, 'revisions are named by a key of the cluster'],
  [
    'web-799d745b7b-fbw9s refused\n',
    'web-6d5f7c9b84-8x2lq refused\n',
    true,
    'pod names are random',
  ],
  [
    'kept its workers 31, 32 for 3s\n',
    'kept its workers 7 for 3.1s\n',
    false,
    'fractional durations are not masked',
  ],
  [
    'kept its workers 31, 32 for 3s\n',
    'kept its workers 7 for 4s\n',
    true,
    'pids and durations are masked',
  ],
  ['a\n…\nz\n', 'a\nb\nc\nz\n', true, 'a line of … is any lines'],
  ['a … z\n', 'a b c z\n', true, '… within a line matches any text'],
  ['a … z\n', 'a b\nc z\n', false, '… within a line does not match a line break'],
  ['v2\n', 'v3\n', false, 'other text must match exactly'],
  ['a.c\n', 'abc\n', false, 'a dot is not a wildcard'],
] as const)
  test(`${JSON.stringify(printed)} is ${isSame ? '' : 'not '}what a page says as ${JSON.stringify(says)}: ${message}`, () =>
    assert.equal(difference(says, printed) === null, isSame));

test('each block of a page runs in its own shell', async () => {
  await walk(
    page(
      block('sh', 'x=1; echo v$x'),
      block('text', 'v1'),
      block('sh', 'echo "${x-none}"'),
      block('text', 'none'),
    ),
  );
});

test('a failed command and unexpected output are reported with their line number', async () => {
  await assert.rejects(
    walk(page('# A page', block('sh', 'false | true'))),
    /page\.md:2 ended with 1/,
  );
  await assert.rejects(
    walk(page(block('sh', 'echo v1'), block('text', 'v2'))),
    /page\.md:1 prints something else/,
  );
});
