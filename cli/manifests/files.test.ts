import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';

test('stdin is read to its end, although the pipe is non-blocking and empty at first', async () => {
  const script = `
    const { readFiles } = await import(${JSON.stringify(import.meta.resolve('./files.ts'))});
    void process.stdin;
    console.error('reading');
    console.log(readFiles(['-'])[0].text.length);`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', script]);
  await once(child.stderr, 'data');
  child.stdin.end('ä'.repeat(1_000_000));
  assert.equal(await text(child.stdout), '1000000\n');
});
