import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const KUBECONFIG = `
current-context: away
contexts: [{ name: away, context: { cluster: away, user: me } }]
clusters: [{ name: away, cluster: { server: "https://127.0.0.1:1" } }]
users: [{ name: me, user: { token: unused } }]
`;

test('a dashboard whose port is taken says what to do, and exits', async (t) => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  t.after(() => other.close());
  const { port } = other.address() as AddressInfo;
  const folder = mkdtempSync(join(tmpdir(), 'dashboard-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'config'), KUBECONFIG);

  const { status, stderr } = spawnSync(
    process.execPath,
    ['cli/main.ts', 'dashboard', `--port=${port}`, `--kubeconfig=${join(folder, 'config')}`],
    { encoding: 'utf8', timeout: 120_000, killSignal: 'SIGKILL' },
  );
  assert.equal(status, 1);
  assert.equal(stderr, `port ${port} is in use: choose another --port, or leave that option out\n`);
});
