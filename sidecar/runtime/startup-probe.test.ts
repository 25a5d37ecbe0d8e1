import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { answerStartup, askStartup } from './startup-probe.ts';

/** A sidecar's volume, and the probe as the kubelet runs it. */
function aSidecar(t: TestContext) {
  const root = fs.mkdtempSync(path.join(os.tmpdir(), 'startup-'));
  t.after(() => fs.rmSync(root, { recursive: true }));
  fs.mkdirSync(path.join(root, 'state'));
  const probe = async () => {
    const child = spawn(
      process.execPath,
      [path.join(import.meta.dirname, '../program.ts'), 'startup'],
      {
        env: { FLEETRELOAD_ROOT: root },
      },
    );
    let text = '';
    child.stdout.on('data', (data: Buffer) => (text += data));
    const [code] = await once(child, 'close');
    return { code, text };
  };
  return { socket: path.join(root, 'state/startup.sock'), probe };
}

test('the probe waits, and passes as soon as the app may start', async (t) => {
  const { socket, probe } = aSidecar(t);
  let asked = 0;
  const server = answerStartup(
    socket,
    () => ({ ready: ++asked > 3, message: 'waiting for an assignment' }),
    () => {},
    Infinity,
  );
  t.after(() => server.close());
  assert.deepEqual(await probe(), { code: 0, text: 'ready' });
});

test('a failed probe prints what the pod is waiting for', async (t) => {
  const { socket, probe } = aSidecar(t);
  const server = answerStartup(
    socket,
    () => ({ ready: false, message: 'waiting for an assignment' }),
    () => {},
    100,
  );
  t.after(() => server.close());
  assert.deepEqual(await probe(), { code: 1, text: 'waiting for an assignment' });
});

test('the probe fails on a missing or stale socket, and passes once a new sidecar listens', async (t) => {
  const { socket, probe } = aSidecar(t);
  assert.match((await probe()).text, /^the sidecar does not answer yet: connect ENOENT/);
  fs.writeFileSync(socket, '');
  assert.partialDeepStrictEqual(await probe(), { code: 1 });
  const server = answerStartup(
    socket,
    () => ({ ready: true, message: '' }),
    () => {},
  );
  t.after(() => server.close());
  assert.deepEqual(await probe(), { code: 0, text: 'ready' });
});

test('a probe that starts before the sidecar waits for it', async (t) => {
  const { socket } = aSidecar(t);
  // Only 1 s passes between the probe's start and its first failure, on any machine.
  const now = t.mock.method(performance, 'now', () => 0);
  const exitCode = new Promise((resolve) => askStartup(socket, () => {}, resolve));
  now.mock.mockImplementation(() => 1000);
  const server = answerStartup(
    socket,
    () => ({ ready: true, message: '' }),
    () => {},
  );
  t.after(() => server.close());
  assert.equal(await exitCode, 0);
});
