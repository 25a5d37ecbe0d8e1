/**
 * CANARY is a marker in the Secrets of the e2e tests. `hitsIn` finds the places to which it leaked.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { CANARY, hitsIn } from './canary.ts';
import { processesWhere } from './cluster-text.ts';

for (const [how, text] of [
  ['as it is', `{"password":"${CANARY}"}`],
  ['in hex', Buffer.from(`a ${CANARY}`).toString('hex')],
  ...['', 'a', 'bc', 'def', '\n'].map((before) => [
    `in base64 behind ${JSON.stringify(before)}`,
    Buffer.from(`${before}${CANARY} and more`).toString('base64'),
  ]),
] as const)
  test(`the canary string is found ${how}`, () => {
    assert.deepEqual(hitsIn([{ where: 'here', text: `some ${text} more` }]), ['here']);
  });

test('similar strings are not mistaken for the canary string', () => {
  assert.deepEqual(
    hitsIn([
      {
        where: 'here',
        text: `${CANARY.slice(0, -1)} ${Buffer.from('canary-of-another-kind').toString('base64')}`,
      },
    ]),
    [],
  );
});

test('the arguments and the environment of a process are searched', async (t) => {
  for (const [where, args, env] of [
    ['argv', [CANARY], {}],
    ['environment', [], { PASSWORD: CANARY }],
  ] as const) {
    const child = spawn(
      process.execPath,
      ['-e', 'console.log(); process.stdin.resume()', ...args],
      { env: { ...process.env, ...env } },
    );
    t.after(() => child.kill('SIGKILL'));
    // The event `spawn` is too early: the kernel may not show the new argv and environment yet.
    await once(child.stdout, 'data');
    assert.deepEqual(hitsIn(processesWhere((pid) => pid === child.pid)), [
      `${where} of process ${child.pid}`,
    ]);
  }
});
