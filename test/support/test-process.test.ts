import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { describeLastTest } from './test-process.ts';

test('a test process that a server keeps alive is ended, and counts as a failure', { timeout: 120_000 }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'test-process-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [hanging, runner] = [join(folder, 'hanging.mjs'), join(folder, 'runner.mjs')];
  writeFileSync(hanging, `import { createServer } from 'node:net'; createServer().listen(0, '127.0.0.1');`);
  writeFileSync(
    runner,
    `import { runTestProcess } from ${JSON.stringify(import.meta.resolve('./test-process.ts'))};
    const { events, hang } = await runTestProcess({ files: [process.argv[2]], env: process.env, testMs: 100, processMs: 500 });
    console.log(hang, events.map(({ data }) => data.message).join());`,
  );
  // Node runs no tests from within a test, and knows of that by this variable.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const { stdout } = await promisify(execFile)(process.execPath, [runner, hanging], { env, signal: t.signal });
  assert.match(stdout, /hanging\.mjs: its process was ended after 0\.5 s\. No test had begun\./);
  assert.match(stdout, /cancelled 1/);
});

const began = (name: string) => ({ type: 'test:dequeue', data: { name, file: 'a.test.ts' } });
const ended = (name: string) => ({ type: 'test:complete', data: { name } });

for (const [events, said] of [
  [[began('a'), ended('a'), began('b')], 'The last test that began still ran: "b", in a.test.ts.'],
  [[began('a'), ended('a')], 'The last test that began had ended: "a", in a.test.ts.'],
] as const)
  test(`a process that hangs is reported with its last test: ${said}`, () => {
    assert.equal(describeLastTest([began('the process'), ...events, ended('the process')]), said);
  });
