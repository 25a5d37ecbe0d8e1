/**
 * Tests the choice of a signal's target among real processes with unique names. Cases that need
 * containers are in test/on-cluster/integration/sidecar.test.ts.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { skipUnless } from '../../../test/support/skip-unless.ts';
import { until } from '../../../test/support/until.ts';
import type { AppProcesses } from '../../state/journal.ts';
import { listProcesses, readProcess } from '../processes.ts';
import { findTarget, type Signal, sendSignal } from './signal.ts';

const OTHER_UID = process.getuid?.() === 65534 ? 65533 : 65534;
let folder = '';
let counter = 0;

before(() => (folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sidecar-real-'))));
after(() => fs.rmSync(folder, { recursive: true }));

test('a process is absent until it starts, and can then be signalled', async (t) => {
  const name = aUniqueProgram();
  const missing = find(name);
  assert.ok(missing.kind === 'failed' && missing.absent);
  assert.match(missing.message, /^no process named \w+ runs/);
  const child = await start(t, name);
  assert.equal(send(name, mustFind(name)), 'fired');
  await until('it was told', () => child.signalCode === 'SIGHUP');
});

test('only the oldest process with the name is signalled', async (t) => {
  const name = aUniqueProgram();
  const [oldest, younger] = [await start(t, name), await start(t, name)];
  assert.equal(send(name, mustFind(name)), 'fired');
  await until('it was told', () => oldest.signalCode === 'SIGHUP');
  assert.equal(mustFind(name).pid, younger.pid);
});

test('a zombie is ignored', async (t) => {
  const name = aUniqueProgram();
  // The shell becomes a sleep, which waits for no child.
  const parent = spawn('sh', ['-c', `${path.join(folder, name)} 0 & exec sleep 1000`], {
    stdio: 'ignore',
  });
  t.after(() => parent.kill('SIGKILL'));
  await until('there is a zombie', () => countZombies(name) === 1);
  assert.match(message(find(name)) ?? '', /^no process named \w+ runs/);
});

test('a process that exits after it was found is not signalled', async (t) => {
  const name = aUniqueProgram();
  const child = await start(t, name);
  const before = mustFind(name);
  child.kill('SIGKILL');
  await once(child, 'exit');
  assert.equal(send(name, before), `${name} ${before.pid} was gone before SIGHUP was sent`);
});

test('a process that reuses the pid is not signalled', async (t) => {
  const name = aUniqueProgram();
  const child = await start(t, name);
  const now = mustFind(name);
  // Pretend that an earlier process had the same pid.
  const earlier = { ...now, startTime: String(Number(now.startTime) - 1) };
  assert.equal(send(name, earlier), `${name} ${now.pid} was gone before SIGHUP was sent`);
  assert.deepEqual(
    [child.exitCode, child.signalCode, readProcess('/proc', now.pid)?.startTime],
    [null, null, now.startTime],
  );
});

test('process 1 of a PID namespace is never signalled', {
  skip: skipUnless('the right to create a PID namespace', 'unshare --pid --fork --mount-proc true'),
}, async (t) => {
  const name = aUniqueProgram();
  const outer = spawn(
    'unshare',
    ['--pid', '--fork', '--kill-child', '--mount-proc', path.join(folder, name), '1000'],
    { stdio: 'ignore' },
  );
  t.after(() => outer.kill('SIGKILL'));
  await until('it runs', () => listProcesses('/proc').some((each) => each.name === name));
  const inside = `/proc/${listProcesses('/proc').find((each) => each.name === name)?.pid}/root/proc`;
  const expected = `${name} is process 1, which is never signalled: set shareProcessNamespace: true in the pod`;
  assert.equal(message(findTarget(hup(name), null, { proc: inside, self: 30 })), expected);
});

test("signalling another user's process fails with advice about runAsUser", {
  skip: skipUnless('the right to run as another user', 'true', { uid: OTHER_UID }),
}, async (t) => {
  const name = aUniqueProgram();
  const child = await start(t, name);
  // Another user may not be able to read this folder, nor the Node in it.
  const { stderr } = spawnSync('/bin/sh', ['-c', `kill -HUP ${child.pid}`], {
    uid: OTHER_UID,
    cwd: '/',
    env: { LC_ALL: 'C' },
    encoding: 'utf8',
  });
  assert.match(stderr, /not permitted/i);
  const refuse = () => {
    throw Object.assign(new Error('kill EPERM'), { code: 'EPERM' });
  };
  const { pid } = mustFind(name);
  const expected = `may not send SIGHUP to ${name} ${pid}: the sidecar runs as uid ${process.getuid?.()}; give it its runAsUser`;
  assert.equal(
    message(
      sendSignal(hup(name), mustFind(name), { proc: '/proc', kill: refuse, wallClock: Date.now }),
    ),
    expected,
  );
  assert.equal(child.signalCode, null);
});

function hup(name: string): Signal {
  return { signal: 'SIGHUP', process: name, container: null };
}

function find(name: string) {
  return findTarget(hup(name), null, { proc: '/proc', self: process.pid });
}

function mustFind(name: string): AppProcesses {
  const found = find(name);
  assert.ok(found.kind === 'seen' && found.before !== null, JSON.stringify(found));
  return found.before;
}

function send(name: string, to: AppProcesses): string {
  const fired = sendSignal(hup(name), to, {
    proc: '/proc',
    kill: (pid, signal) => void process.kill(pid, signal),
    wallClock: Date.now,
  });
  return fired.kind === 'fired' ? 'fired' : fired.message;
}

function message(result: { readonly kind: string; readonly message?: string }): string | undefined {
  return result.message;
}

/** Copies `sleep` to a unique name. The kernel keeps only 15 characters of a name. */
function aUniqueProgram(): string {
  const name = `z${process.pid}r${counter++}`;
  fs.copyFileSync(fs.realpathSync('/bin/sleep'), path.join(folder, name));
  fs.chmodSync(path.join(folder, name), 0o755);
  return name;
}

async function start(t: TestContext, name: string): Promise<ChildProcess> {
  const child = spawn(path.join(folder, name), ['1000'], { stdio: 'ignore' });
  t.after(() => child.kill('SIGKILL'));
  await until('it runs under its name', () => readProcess('/proc', child.pid ?? 0)?.name === name);
  return child;
}

function countZombies(name: string): number {
  const stats = fs.readdirSync('/proc').filter((entry) => /^\d+$/.test(entry));
  return stats.filter((entry) => statOf(entry).includes(`(${name}) Z `)).length;
}

/** Returns an empty string if the process has exited. */
function statOf(pid: string): string {
  try {
    return fs.readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    return '';
  }
}
