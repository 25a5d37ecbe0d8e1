import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { accessToWire } from '../../crds/access.ts';
import { type Handle, TOO_OLD } from '../../lib/protocol/protocol.ts';
import type { CheckContext } from '../handles/kind.ts';
import { listening } from '../testing/listening.ts';
import { addProcess, aProc } from '../testing/proc.ts';
import { createHandleChecker } from './handle-checker.ts';

const NGINX = { pid: 7, comm: 'nginx' };
const HUP = { kind: 'signal', signal: 'SIGHUP', process: 'nginx', container: null, verify: null };
const CLOSED_PORT = 1;

type Given = { graceMs?: number; kill?: CheckContext['kill']; later?: () => void; isLost?: true };

/** Returns the answers. `later` runs in the second pause, and the stream ends in the third. */
async function check(proc: string, handle: Handle, given: Given = {}) {
  const { graceMs = 0, kill = () => {}, later, isLost } = given;
  const faults: (string | null)[] = [];
  let pauses = 0;
  const checker = createHandleChecker({
    context: { proc, self: 2, kill, now: Date.now, commands: '', logins: `${proc}/logins` },
    sleep: async () => {
      if (++pauses === 2) later?.();
      if (pauses === (isLost ? 2 : 3)) checker.stop();
    },
    send: ({ fault }) => faults.push(fault),
  });
  await checker.start({ type: 'check', digest: 'd', handle, containerId: null, graceMs });
  return faults;
}

for (const [given, expected, why] of [
  [{}, ['no process named nginx runs', null], 'is reported once, and the fault clears'],
  [{ graceMs: 30_000 }, [null], 'is not reported while the app may be starting'],
  [{ isLost: true }, ['no process named nginx runs'], 'is not reported to the next operator'],
] as const)
  test(`a process that starts late ${why}`, async (t) => {
    const proc = aProc(t, []);
    const later = () => addProcess(proc, NGINX);
    assert.deepEqual(await check(proc, HUP, { ...given, later }), expected);
  });

test('the permission is checked with the signal 0 alone', async (t) => {
  const sent = new Set<unknown>();
  const kill = (_: number, signal: unknown) => {
    sent.add(signal);
    throw Object.assign(new Error('denied'), { code: 'EPERM' });
  };
  assert.match((await check(aProc(t, [NGINX]), HUP, { kill })).join(), /^may not send SIGHUP/);
  assert.deepEqual([...sent], [0]);
});

test('the ports of http, model and verify are checked without a request', async (t) => {
  const proc = aProc(t, []);
  const open = await listening(t, () => assert.fail('the app got a request'));
  for (const [port, fault] of [
    [open, null],
    [CLOSED_PORT, 'nothing listens on port 1'],
  ] as const) {
    const verify = { kind: 'http', port, path: '/', jsonPath: null, equals: null } as const;
    assert.deepEqual(await check(proc, { kind: 'fileWatch', verify }), [fault]);
    for (const kind of ['http', 'model'])
      assert.deepEqual(await check(proc, { kind, port, verify: null }), [fault]);
  }
});

test('a port that /proc lists gets no connection', async (t) => {
  const proc = aProc(t, []);
  fs.mkdirSync(`${proc}/net`);
  fs.writeFileSync(`${proc}/net/tcp`, '0: 00000000:0001 00000000:0000 0A 0:0 0:0 0 0 0 4711');
  assert.deepEqual(await check(proc, { kind: 'http', port: CLOSED_PORT, verify: null }), [null]);
});

test('a login that the pod has not mounted is reported before any edit, with the command', async (t) => {
  const port = await listening(t, () => assert.fail('the app got a request'));
  const auth = { type: 'Bearer', secret: { name: 'login' } } as const;
  const access = accessToWire({ scheme: 'HTTP', auth });
  const verify = { kind: 'http', port, path: '/', jsonPath: null, equals: null, access } as const;
  for (const handle of [
    { kind: 'http', port, access, verify: null },
    { kind: 'fileWatch', verify },
  ]) {
    const proc = aProc(t, []);
    const later = () => {
      fs.mkdirSync(`${proc}/logins/secrets/login`, { recursive: true });
      fs.writeFileSync(`${proc}/logins/secrets/login/token`, 'hunter2');
    };
    const [fault, ...rest] = await check(proc, handle, { later });
    assert.match(fault ?? '', /^Secret login gives this pod no token: .*kubectl rollout restart/);
    assert.deepEqual(rest, [null]);
  }
});

test('an unknown kind of handle is a fault', async (t) =>
  assert.deepEqual(await check(aProc(t, []), { kind: 'new', verify: null }), [TOO_OLD]));
