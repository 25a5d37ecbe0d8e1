/** Tests shell completion. The last of `words` is the one being typed, and may be empty. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completions, createProgram } from './program.ts';

const names = async (argument: string) => (argument === 'name' ? ['web', 'checkout'] : []);

for (const [words, expected, why] of [
  [['ap'], ['approve'], 'a partial command'],
  [['get', ''], ['web', 'checkout'], 'all existing policies'],
  [['get', 'w'], ['web'], 'a partial policy name'],
  [['get', '-n', 'shop', '-w', ''], ['web', 'checkout'], 'a policy name after options'],
  [['get', 'web', ''], [], 'the command takes only one name'],
  [['get', 'web', '-o', ''], ['json', 'yaml', 'wide'], 'the values of an option'],
  [['promote', 'web', '--f'], ['--full'], 'a partial option'],
  [['lint', ''], [], 'a command without an argument'],
  [['nothing', ''], [], 'an unknown command'],
] as const)
  test(`${words.join(' ')}| is completed by ${expected.join(', ') || 'nothing'}: ${why}`, async () =>
    assert.deepEqual(await completions(createProgram(), words, names), expected));
