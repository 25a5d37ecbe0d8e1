import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { findListener } from './processes.ts';

const LISTEN = '0A';
const ESTABLISHED = '01';

/** One row of /proc/net/tcp for the local port 8080. Linux pads a row to 150 bytes. */
function aSocket(state: string, inode: number): string {
  const row = `${inode}: 0100007F:1F90 00000000:0000 ${state} 0:0 0:0 0  1000        0 ${inode} 1`;
  return `${row.padEnd(149)}\n`;
}

function procWith(t: TestContext, tables: Readonly<Record<string, string>>): string {
  const proc = fs.mkdtempSync(join(tmpdir(), 'proc-'));
  t.after(() => fs.rmSync(proc, { recursive: true }));
  fs.mkdirSync(`${proc}/net`);
  for (const [name, rows] of Object.entries(tables)) fs.writeFileSync(`${proc}/net/${name}`, rows);
  return proc;
}

test('the listener of a pod with 200,000 connections is found within the heap of the sidecar', (t) => {
  const connections = aSocket(ESTABLISHED, 1).repeat(200_000);
  const proc = procWith(t, { tcp: connections, tcp6: aSocket(LISTEN, 4711) });
  const module = JSON.stringify(import.meta.resolve('./processes.ts'));
  const script = `console.log((await import(${module})).findListener(8080, process.argv[1]))`;
  const args = ['--max-old-space-size=32', '--input-type=module', '--eval', script, proc];
  const output = execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe' });
  assert.equal(output, 'socket:[4711]\n');
});

test('a listener is found in any row, even in one that two reads split', (t) => {
  const proc = procWith(t, {});
  for (let before = 0; before < 200; before++) {
    const rows = aSocket(ESTABLISHED, 1).repeat(before) + aSocket(LISTEN, 4711);
    fs.writeFileSync(`${proc}/net/tcp`, rows);
    assert.equal(findListener(8080, proc), 'socket:[4711]', `after ${before} rows`);
  }
});

test('a connection, another port and a missing table are no listener', (t) => {
  assert.equal(findListener(8080, procWith(t, { tcp: aSocket(ESTABLISHED, 1) })), null);
  assert.equal(findListener(8081, procWith(t, { tcp6: aSocket(LISTEN, 1) })), null);
  assert.equal(findListener(8080, procWith(t, {})), null);
});
