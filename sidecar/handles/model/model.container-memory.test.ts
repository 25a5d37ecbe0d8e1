/**
 * Before it loads a model, the sidecar checks that the server's container has room for it. It finds
 * the process that listens on the server's port, and reads the files of its cgroup.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { appAt } from '../../testing/model-app.ts';
import { modelServer } from '../../testing/model-server.ts';
import { readContainerMemory } from '../processes.ts';

const MiB = 2 ** 20;
// 700 of 1000 MiB are in use, but 100 of those are reclaimable page cache. So 400 MiB are free.
const CGROUP_V2 = {
  'memory.max': `${1000 * MiB}\n`,
  'memory.current': `${700 * MiB}\n`,
  'memory.stat': `anon 1\ninactive_file ${100 * MiB}\nactive_file 5\n`,
};
const CGROUP_V1 = {
  'memory/memory.limit_in_bytes': `${1000 * MiB}\n`,
  'memory/memory.usage_in_bytes': `${700 * MiB}\n`,
  'memory/memory.stat': `inactive_file 1\ntotal_inactive_file ${100 * MiB}\n`,
};

/** A fake `/proc` in which process 7 listens on the port and process 5 cannot be inspected. */
function procWith(t: TestContext, port: number, cgroup: Readonly<Record<string, string>>): string {
  const proc = mkdtempSync(join(tmpdir(), 'proc-'));
  t.after(() => rmSync(proc, { recursive: true }));
  // 127.0.0.1 in the format of /proc/net/tcp. State 0A is LISTEN, and 4711 is the socket's inode.
  const local = `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const table = `  sl  local_address rem_address   st\n   0: ${local} 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 4711 1\n`;
  const files = {
    'net/tcp': table,
    '5/stat': '',
    ...Object.fromEntries(
      Object.entries(cgroup).map(([name, text]) => [`7/root/sys/fs/cgroup/${name}`, text]),
    ),
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(proc, name)), { recursive: true });
    writeFileSync(join(proc, name), text);
  }
  mkdirSync(join(proc, '7/fd'), { recursive: true });
  symlinkSync('socket:[4711]', join(proc, '7/fd/3'));
  return proc;
}

for (const [what, cgroup, room] of [
  ['cgroup v2', CGROUP_V2, { limit: 1000 * MiB, free: 400 * MiB }],
  ['cgroup v1', CGROUP_V1, { limit: 1000 * MiB, free: 400 * MiB }],
  ['cgroup v2 without a limit', { ...CGROUP_V2, 'memory.max': 'max\n' }, null],
  [
    'cgroup v1 without a limit',
    { ...CGROUP_V1, 'memory/memory.limit_in_bytes': '9223372036854771712\n' },
    null,
  ],
  ['a container that nobody may look into', {}, null],
] as const)
  test(`the free memory of ${what} is ${room === null ? 'not known' : 'its limit less what is used'}`, (t) =>
    assert.deepEqual(readContainerMemory(8000, procWith(t, 8000, cgroup)), room));

test('the memory is unknown if no visible process listens on the port', (t) =>
  assert.equal(readContainerMemory(8001, procWith(t, 8000, CGROUP_V2)), null));

test('a version that does not fit in memory is refused before loading, unless unloadFirst is set', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 2 }, ['fraud-1']);
  const proc = procWith(t, server.port, CGROUP_V2);
  const appWith = (memory: string, more: object = {}) =>
    appAt(server.port, more, { proc, pointer: { memory } });
  const message =
    'fraud-1 is still serving: measure fraud-2: it takes 500 MiB, and of the 1000 MiB of its container 400 MiB are free: raise the limit, or set handle.model.unloadFirst';
  assert.deepEqual(await appWith('500Mi').precheck('2'), {
    kind: 'failed',
    message,
    appReached: false,
  });
  assert.ok(!server.asked().includes('load fraud-2'));
  assert.deepEqual(await appWith('400Mi').precheck('2'), { kind: 'seen', before: null });
  assert.deepEqual(await appWith('500Mi', { unloadFirst: true }).precheck('2'), {
    kind: 'seen',
    before: null,
  });
});
