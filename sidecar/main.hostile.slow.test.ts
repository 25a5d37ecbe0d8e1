import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Ack, Assign } from '../lib/protocol/protocol.ts';
import { anAssignment, type Bytes } from './testing/operator-double.ts';
import { aPod, type Pod } from './testing/pod.ts';

const ASSIGNMENTS = 500;
const ITEMS = [
  { key: 'a', path: 'sites/a' },
  { key: 'b', path: 'b' },
];
const env = {
  FLEETRELOAD_VOLUMES: JSON.stringify([
    { name: 'conf', sources: [{ source: 'configmaps/web', items: ITEMS }] },
  ]),
};

/** Each refusal must name the volume and the problem or its fix. */
const HELPFUL_REFUSAL =
  /^volume "conf": .*(let it mount the volume readOnly|in the place of "(sites|b)": remove it|its files were changed on the disk)/;

test('an app that races 500 assignments with symlinks, FIFOs, folders and huge files cannot redirect or block the sidecar, and the files recover', {
  timeout: 110_000,
}, async (t) => {
  const pod = await aPod(['conf']);
  const hostile = { stop: async () => {} };
  t.after(async () => {
    await hostile.stop();
    await pod.close();
  });
  const outside = anOutside(path.join(pod.root, 'outside'));
  const handle = await anApp(t);
  const sidecar = await pod.start(env);
  await pod.operator.next('hello');
  let n = 0;
  const assignNext = async () => (await assign(pod, handle, ++n)).outcome;
  assert.equal((await assignNext()).kind, 'applied');
  assert.equal((await sidecar.startup()).status, 200);

  hostile.stop = await aHostileApp(pod.file('conf', ''), outside.root);
  const refusals: string[] = [];
  let applied = 0;
  while (n < ASSIGNMENTS || applied === 0 || refusals.length === 0) {
    const outcome = await assignNext();
    if (outcome.kind === 'applied') applied++;
    else refusals.push(outcome.message);
  }
  await hostile.stop();
  t.diagnostic(`${applied} of ${n} assignments were applied, ${refusals.length} refused`);
  assert.deepEqual(
    refusals.filter((message) => !HELPFUL_REFUSAL.test(message)),
    [],
  );
  assert.deepEqual(outside.snapshot(), outside.before);

  for (let outcome = await assignNext(); outcome.kind === 'refused'; outcome = await assignNext()) {
    // Follow the message's advice. The sidecar does not delete a folder that may belong to the app.
    const [, name] = /in the place of "(sites|b)": remove it/.exec(outcome.message) ?? [];
    assert.ok(name, outcome.message);
    fs.rmSync(pod.file('conf', name), { recursive: true });
  }
  const readFiles = () => ITEMS.map((item) => fs.readFileSync(pod.file('conf', item.path), 'utf8'));
  assert.deepEqual(readFiles(), [`A${n}`, 'the same']);
  assert.deepEqual(
    fs.readdirSync(pod.file('conf', '')).filter((name) => name.endsWith('_tmp')),
    [],
  );
  await sidecar.kill('SIGKILL');
  const again = await pod.start(env);
  assert.doesNotMatch(again.text(), /not used/);
  assert.deepEqual(readFiles(), [`A${n}`, 'the same']);
});

/** Creates files outside the volume, which the sidecar must not read or change. */
function anOutside(root: string) {
  fs.mkdirSync(path.join(root, 'folder'), { recursive: true });
  for (const name of ['precious', 'folder/inner', 'witness'])
    fs.writeFileSync(path.join(root, name), 'precious', { mode: 0o600 });
  execFileSync('mkfifo', [path.join(root, 'fifo')]);
  const names = ['precious', 'folder/inner', 'folder', 'fifo'];
  // A read updates an atime that is older than the mtime, unless the file system does not track
  // atime.
  for (const name of [...names, 'witness']) fs.utimesSync(path.join(root, name), 1, 2);
  fs.readFileSync(path.join(root, 'witness'));
  const tracksAtime = fs.lstatSync(path.join(root, 'witness')).atimeMs !== 1000;
  const snapshot = () =>
    names.map((name) => {
      const { ino, mode, uid, size, nlink, mtimeMs, ctimeMs, atimeMs } = fs.lstatSync(
        path.join(root, name),
      );
      return {
        name,
        ino,
        mode,
        uid,
        size,
        nlink,
        mtimeMs,
        ctimeMs,
        readAt: tracksAtime ? atimeMs : null,
      };
    });
  return { root, snapshot, before: snapshot() };
}

/** Starts the hostile app, and returns a function that stops it. */
async function aHostileApp(volume: string, outside: string): Promise<() => Promise<void>> {
  const script = path.join(import.meta.dirname, 'testing/hostile-app.ts');
  const app = spawn(process.execPath, [script, volume, outside], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(app.stdout, 'data');
  return async () => {
    assert.equal(app.exitCode, null, 'it raced until now');
    if (app.signalCode !== null) return;
    app.kill('SIGKILL');
    await once(app, 'exit');
  };
}

/** An app that accepts every HTTP reload request. */
async function anApp(t: TestContext): Promise<Assign['handle']> {
  const app = http.createServer((_, answer) => answer.end()).listen(0, '127.0.0.1');
  await once(app, 'listening');
  t.after(() => app.close());
  return {
    kind: 'http',
    port: (app.address() as AddressInfo).port,
    path: '/',
    method: 'POST',
    headers: [],
    verify: null,
  };
}

async function assign(pod: Pod, handle: Assign['handle'], n: number): Promise<Ack> {
  const bytes: Bytes = { 'configmaps/web': { a: `A${n}`, b: 'the same' } };
  pod.operator.assign(anAssignment(bytes, { handle, epoch: [1, n], attempt: `${n}.1` }), bytes);
  return pod.operator.next('ack');
}
