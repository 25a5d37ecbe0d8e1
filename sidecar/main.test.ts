/**
 * Runs the sidecar as a real process, with a fake operator and app. `app.told()` lists each config
 * that the app has read. The app refuses the config `bad`, and exits on `die`.
 * Time stands still in the sidecar until `turnClock` advances it.
 */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { build } from 'esbuild';
import type { Ack, Assign } from '../lib/protocol/protocol.ts';
import type { Reads } from '../lib/protocol/reads.ts';
import { until } from '../test/support/until.ts';
import { TIMEOUT_MS as BOOT_TIMEOUT_MS } from './runtime/boot.ts';
import type { App } from './testing/app.ts';
import { listening } from './testing/listening.ts';
import { anAssignment, type Bytes, HUP } from './testing/operator-double.ts';
import { aPod, type Pod, type Sidecar } from './testing/pod.ts';
import { IN_MEMORY } from './testing/volume.ts';

const MAIN = path.resolve(import.meta.dirname, 'main.ts');
const HOLD_TIME = path.resolve(import.meta.dirname, 'testing/hold-time.ts');
const COMMAND = ['--import', HOLD_TIME, MAIN];

const config = (text: string): Bytes => ({ 'configmaps/web': { 'app.conf': `${text}\n` } });

test('a pod boots on the assignment, reloads a good one, and goes back from a bad one', async (t) => {
  const { pod, app, sidecar } = await aRunningPod(t);

  const good = await assign(pod, config('two'), { epoch: [1, 2], attempt: '2.1' });
  assert.deepEqual(good.outcome, { kind: 'applied', proof: 'Confirmed', agoMs: 0 });
  assert.ok(good.firedAt !== null && good.tookMs !== null);
  assert.deepEqual(app.told(), ['one', 'two']);

  const refusal = assign(pod, config('bad'), { epoch: [1, 3], attempt: '3.1', timeoutMs: 300 });
  await until('the app has read it', () => app.told().includes('bad'));
  sidecar.turnClock(300);
  const bad = await refusal;
  assert.equal(bad.outcome.kind, 'refused');
  assert.match(
    message(bad),
    /^app\w+ master \d+ kept its workers \d+ for 0\.3s after SIGHUP; back on [0-9a-f]{16}$/,
  );
  assert.equal(bad.running, good.content);
  assert.deepEqual(app.told(), ['one', 'two', 'bad', 'two']);
  assert.equal(read(pod), 'two\n');

  const again = await assign(pod, config('bad'), { epoch: [1, 4], attempt: '3.1' });
  assert.equal(message(again), message(bad));
  const same = await assign(pod, config('two'), { epoch: [1, 5], attempt: '3.r1' });
  assert.deepEqual([same.outcome.kind, same.firedAt], ['applied', null]);
  assert.equal(app.told().length, 4);
  await sidecar.kill('SIGTERM');
  assert.equal(sidecar.process.exitCode, 0);
});

test('the report of what the app has read goes to an operator that asks for it', async (t) => {
  const { pod } = await aRunningPod(t);
  const edit = { 'configmaps/web': { 'app.conf': 'two\n', '404.html': 'gone' } };
  const { content } = await assign(pod, edit, {
    epoch: [1, 2],
    attempt: '2.1',
    watchReadsMs: 1000,
  });
  const statesIn = (reads: Reads | undefined) => reads?.files.map((it) => `${it.file} ${it.state}`);
  const expected = ['configmaps/web/404.html Unknown', 'configmaps/web/app.conf Read'];
  let reads = await pod.operator.next('reads');
  while (reads.content !== content) reads = await pod.operator.next('reads');
  assert.deepEqual(statesIn(reads), expected);
});

for (const [bodyKey, state, title] of [
  ['app.conf', 'Unknown', 'an app need not read a file that it gets in the reload request'],
  [undefined, 'Unread', 'after a request without the file, its read is missing'],
] as const)
  test(title, async (t) => {
    const { pod } = await aRunningPod(t);
    const port = await listening(t, () => [200]);
    const request = { port, path: '/config', method: 'POST', headers: [], bodyKey };
    const { content } = await assign(pod, config('two'), {
      epoch: [1, 2],
      attempt: '2.1',
      watchReadsMs: 1000,
      handle: { kind: 'http', verify: null, ...request },
    });
    let reads = await pod.operator.next('reads');
    while (reads.content !== content) reads = await pod.operator.next('reads');
    assert.equal(reads.files[0]?.state, state);
  });

test('5,000 files of 1 MiB in total are announced in a list, and an edit transfers only the changed file', async (t) => {
  const pod = await aPod(undefined, COMMAND, IN_MEMORY);
  t.after(() => pod.close());
  await pod.start();
  await pod.operator.next('hello');
  const many = (first: string): Bytes => ({
    'configmaps/web': {
      'app.conf': first,
      ...Object.fromEntries(
        Array.from({ length: 4_999 }, (_, i) => [`${i}.json`, `${i}`.padEnd(209)]),
      ),
    },
  });
  const handle = { kind: 'fileWatch', verify: null };
  const booted = await assign(pod, many('one'), { handle });
  assert.deepEqual(booted.outcome, { kind: 'applied', proof: 'Booted', agoMs: 0 });
  assert.equal(
    fs.readFileSync(pod.file('configmaps/web', '4998.json'), 'utf8'),
    '4998'.padEnd(209),
  );
  const wants = async () => [
    (await pod.operator.next('want')).files,
    (await pod.operator.next('want')).files.length,
  ];
  assert.deepEqual(await wants(), ['list', 5_000]);
  await assign(pod, many('two'), { handle, epoch: [1, 2], attempt: '2.1' });
  assert.deepEqual(await wants(), ['list', 1]);
  assert.equal(read(pod), 'two');
  // The sidecar already knows this revision, so it needs no list.
  const back = await assign(pod, many('one'), { handle, epoch: [1, 3], attempt: '3.r1' });
  assert.equal(back.outcome.kind, 'applied');
  assert.equal(read(pod), 'one');
});

test('an app that crashes on a config restarts on the last good one', async (t) => {
  const { pod, app } = await aRunningPod(t);
  const died = await assign(pod, config('die'), { epoch: [1, 2], attempt: '2.1' });
  assert.match(
    message(died),
    /^app\w+ \d+ exited after SIGHUP; the files are those of [0-9a-f]{16} again$/,
  );
  assert.equal(read(pod), 'one\n');
  await app.stop();
  const restarted = await pod.startApp();
  // The rollback was never verified, so the app is reloaded once more.
  const back = await assign(pod, config('one'), { epoch: [1, 3], attempt: '2.r1' });
  assert.deepEqual(back.outcome, { kind: 'applied', proof: 'Confirmed', agoMs: 0 });
  assert.deepEqual(restarted.told(), ['one', 'one']);
});

test('without an operator a pod boots on its last good at once, and on the bootstrap volume after 3 s', async (t) => {
  const pod = await aPod(undefined, COMMAND);
  t.after(() => pod.close());
  await pod.operator.close();
  fs.mkdirSync(`${pod.root}/bootstrap/configmaps/web`, { recursive: true });
  fs.writeFileSync(`${pod.root}/bootstrap/configmaps/web/app.conf`, 'stable\n');
  const first = await pod.start();
  assert.equal((await first.startup()).status, 503);
  first.turnClock(3000);
  await until('the startup probe passes', async () => (await first.startup()).status === 200);
  assert.equal(read(pod), 'stable\n');
  await first.kill('SIGKILL');
  fs.rmSync(`${pod.root}/bootstrap`, { recursive: true });
  const second = await pod.start();
  assert.equal((await second.startup()).status, 200);
  pod.operator.close = async () => undefined;
});

test("a pod without any files waits for an assignment, with a message like the kubelet's", async (t) => {
  const pod = await aPod(undefined, COMMAND);
  t.after(() => pod.close());
  const sidecar = await pod.start();
  const { running } = await pod.operator.next('hello');
  assert.equal(running, null);
  sidecar.turnClock(BOOT_TIMEOUT_MS);
  await until('it says so', () =>
    sidecar.log().some(({ msg }) => msg.startsWith('the pod is held: configmap "web" not found: ')),
  );
  const held = await sidecar.startup();
  assert.equal(held.status, 503);
  assert.match(held.text, /^configmap "web" not found: /);
  const booted = await assign(pod, config('one'), {});
  assert.deepEqual(
    [booted.outcome.kind === 'applied' && booted.outcome.proof, booted.firedAt],
    ['Booted', null],
  );
  assert.equal((await sidecar.startup()).status, 200);
});

test('an injected pod shows what its volumes name, from the bootstrap volume and from assignments', async (t) => {
  const pod = await aPod(['conf', 'all'], COMMAND);
  t.after(() => pod.close());
  const volumes = [
    {
      name: 'conf',
      sources: [
        {
          source: 'configmaps/web',
          items: [{ key: 'app.conf', path: 'sites/app.conf', mode: 0o400 }],
        },
      ],
    },
    {
      name: 'all',
      sources: [{ source: 'configmaps/web' }, { source: 'secrets/tls', optional: true }],
    },
  ];
  fs.mkdirSync(`${pod.root}/bootstrap/configmaps/web`, { recursive: true });
  fs.writeFileSync(`${pod.root}/bootstrap/configmaps/web/app.conf`, 'one\n');
  const sidecar = await pod.start({ FLEETRELOAD_VOLUMES: JSON.stringify(volumes) });
  await pod.operator.next('hello');
  sidecar.turnClock(BOOT_TIMEOUT_MS);
  await until('the startup probe passes', async () => (await sidecar.startup()).status === 200);
  await until('it said so', async () => (await pod.operator.next('hello')).running !== null);
  const shown = () =>
    [pod.file('conf', 'sites/app.conf'), pod.file('all', 'app.conf')].map((file) =>
      fs.readFileSync(file, 'utf8'),
    );
  assert.deepEqual(shown(), ['one\n', 'one\n']);
  const adopted = await assign(pod, config('one'), {});
  assert.equal(adopted.outcome.kind === 'applied' && adopted.outcome.proof, 'Adopted');
  const lacks = await assign(
    pod,
    { 'configmaps/web': { other: 'x' } },
    { epoch: [1, 2], attempt: '2.1' },
  );
  assert.equal(
    message(lacks),
    'volume "conf": configmap "web" references non-existent config key: app.conf',
  );
  assert.deepEqual(shown(), ['one\n', 'one\n']);
});

test('a pod that booted on the bootstrap volume says so, and adopts the same files without a signal', async (t) => {
  const pod = await aPod(undefined, COMMAND);
  t.after(() => pod.close());
  fs.mkdirSync(`${pod.root}/bootstrap/configmaps/web`, { recursive: true });
  fs.writeFileSync(`${pod.root}/bootstrap/configmaps/web/app.conf`, 'one\n');
  const sidecar = await pod.start();
  assert.equal((await pod.operator.next('hello')).running, null);
  sidecar.turnClock(BOOT_TIMEOUT_MS);
  const again = await pod.operator.next('hello');
  assert.deepEqual(again.running && [again.running.revision, again.running.proof], [
    null,
    'Booted',
  ]);
  assert.equal((await sidecar.startup()).status, 200);
  const app = await pod.startApp();
  const ack = await assign(pod, config('one'), {});
  assert.deepEqual(
    [ack.outcome.kind === 'applied' && ack.outcome.proof, ack.firedAt],
    ['Adopted', null],
  );
  assert.deepEqual(app.told(), ['one']);
});

test('secret bytes and their digests are in no log line', async (t) => {
  const pod = await aPod(['configmaps/web', 'secrets/tls'], COMMAND);
  t.after(() => pod.close());
  const sidecar = await pod.start();
  await pod.operator.next('hello');
  const bytes: Bytes = { ...config('one'), 'secrets/tls': { 'tls.key': 'hunter2hunter2' } };
  await assign(pod, bytes, {});
  const refused = await assign(
    pod,
    { ...bytes, 'secrets/tls': { 'tls.key': 'hunter3hunter3', '..evil': 'x' } },
    { epoch: [1, 2], attempt: '2.1' },
  );
  assert.match(message(refused), /^secrets\/tls: key "\.\.evil" must not/);
  const secret = anAssignment(bytes).files.find(({ key }) => key === 'tls.key');
  assert.doesNotMatch(sidecar.text(), new RegExp(`hunter|${secret?.sha256}|a-token`));
  assert.equal(fs.readFileSync(pod.file('secrets/tls', 'tls.key'), 'utf8'), 'hunter2hunter2');
});

test('files enclosed in an assignment are not requested, and their bytes stay out of the journal', async (t) => {
  const pod = await aPod(['configmaps/web', 'secrets/tls'], COMMAND);
  t.after(() => pod.close());
  const sidecar = await pod.start();
  await pod.operator.next('hello');
  // The operator ignores any request for files.
  pod.operator.answer = 'nothing';
  const bytes: Bytes = { ...config('one'), 'secrets/tls': { 'tls.key': 'hunter2hunter2' } };
  const { outcome } = await assign(pod, bytes, { enclosed: enclosed('one\n', 'hunter2hunter2') });
  assert.deepEqual(outcome, { kind: 'applied', proof: 'Booted', agoMs: 0 });
  assert.equal(fs.readFileSync(pod.file('secrets/tls', 'tls.key'), 'utf8'), 'hunter2hunter2');
  assert.equal((await sidecar.startup()).status, 200);

  // Read the journal during the reload, when it holds the whole attempt.
  const state = path.join(pod.root, 'state');
  let journal = '';
  const app = http.createServer((_, response) => {
    journal = fs
      .readdirSync(state, { withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ name }) => fs.readFileSync(path.join(state, name), 'utf8'))
      .join('\n');
    response.end();
  });
  await once(app.listen(0, '127.0.0.1'), 'listening');
  t.after(() => app.close());
  const { port } = app.address() as AddressInfo;
  const handle = {
    kind: 'http',
    port,
    path: '/-/reload',
    method: 'POST',
    headers: [],
    verify: null,
  } as const;
  const next: Bytes = { ...config('one'), 'secrets/tls': { 'tls.key': 'hunter3hunter3' } };
  await assign(pod, next, {
    epoch: [1, 2],
    attempt: '2.1',
    handle,
    enclosed: enclosed('one\n', 'hunter3hunter3'),
  });
  assert.match(journal, /"attempt":"2\.1"/);
  assert.doesNotMatch(
    journal,
    new RegExp(`hunter|${Buffer.from('hunter3hunter3').toString('base64').slice(0, 12)}`),
  );
});

test('enclosed bytes that do not match the assignment are refused', async (t) => {
  const { pod, app } = await aRunningPod(t);
  const announced = config('two');
  const sha256 = anAssignment(announced).files[0]?.sha256 ?? '';
  const wrong = { other: 'two!', short: 'two', long: 'two\ntwo' };
  let sequence = 2;
  for (const [what, text] of Object.entries(wrong)) {
    const ack = await assign(pod, announced, {
      epoch: [1, sequence],
      attempt: `${sequence++}.1`,
      enclosed: { [sha256]: Buffer.from(text).toString('base64') },
    });
    assert.match(
      message(ack),
      /does not match its announced digest|came with more|are incomplete/,
      what,
    );
  }
  assert.deepEqual([app.told(), read(pod)], [['one'], 'one\n']);
});

test('an error response that repeats part of a Secret appears in neither the ack nor the log', async (t) => {
  const pod = await aPod(['secrets/db'], COMMAND);
  t.after(() => pod.close());
  const password = () =>
    (JSON.parse(fs.readFileSync(pod.file('secrets/db', 'db.json'), 'utf8')) as { password: string })
      .password;
  const app = http
    .createServer((_, response) => response.writeHead(500).end(`invalid password "${password()}"`))
    .listen(0, '127.0.0.1');
  await once(app, 'listening');
  t.after(() => app.close());
  const { port } = app.address() as AddressInfo;
  const handle = {
    kind: 'http',
    port,
    path: '/-/reload',
    method: 'POST',
    headers: [],
    verify: null,
  } as const;
  const sidecar = await pod.start();
  await pod.operator.next('hello');
  await assign(
    pod,
    { 'secrets/db': { 'db.json': '{"user":"x","password":"hunter1"}' } },
    { handle },
  );
  assert.equal((await sidecar.startup()).status, 200);
  const refused = await assign(
    pod,
    { 'secrets/db': { 'db.json': '{"user":"x","password":"hunter2"}' } },
    { handle, epoch: [1, 2], attempt: '2.1' },
  );
  const reloadError = String.raw`POST 127\.0\.0\.1:\d+/-/reload answered 500`;
  assert.match(
    message(refused),
    new RegExp(`^${reloadError}; going back to [0-9a-f]{16} failed: ${reloadError}$`),
  );
  assert.doesNotMatch(sidecar.text(), /hunter/);
});

test('the sidecar also works as in its image: bundled, and without a JIT', async (t) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sidecar-bundle-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  await build({
    entryPoints: { sidecar: MAIN, 'hold-time': HOLD_TIME },
    outdir: folder,
    outExtension: { '.js': '.cjs' },
    bundle: true,
    platform: 'node',
    format: 'cjs',
    logLevel: 'silent',
  });
  const pod = await aPod(
    ['configmaps/web'],
    [
      '--jitless',
      '--max-old-space-size=32',
      `--require=${folder}/hold-time.cjs`,
      `${folder}/sidecar.cjs`,
    ],
  );
  t.after(() => pod.close());
  const sidecar = await pod.start();
  await pod.operator.next('hello');
  await assign(pod, config('one'), {});
  assert.equal((await sidecar.startup()).status, 200);
  const app = await pod.startApp();
  const large: Bytes = {
    'configmaps/web': { 'app.conf': 'two\n', large: Buffer.alloc(1024 * 1024, 'x') },
  };
  const { outcome } = await assign(pod, large, { epoch: [1, 2], attempt: '2.1' });
  assert.deepEqual(outcome, { kind: 'applied', proof: 'Confirmed', agoMs: 0 });
  assert.deepEqual(
    [app.told(), fs.statSync(pod.file('configmaps/web', 'large')).size],
    [['one', 'two'], 1024 * 1024],
  );
  assert.deepEqual(await runGateChecks(t, pod), [null, 'answered with a body that does not match']);
});

/**
 * Runs two gate checks on an app that needs a token and returns "ok". Only the first check expects
 * "ok". Returns the sidecar's answers.
 */
async function runGateChecks(t: TestContext, pod: Pod): Promise<readonly (string | null)[]> {
  const login = path.join(pod.root, 'logins/secrets/web-login');
  fs.mkdirSync(login, { recursive: true });
  fs.writeFileSync(path.join(login, 'token'), 'hunter2\n');
  const app = http.createServer(({ headers }, response) =>
    response.writeHead(headers.authorization === 'Bearer hunter2' ? 200 : 401).end('ok'),
  );
  await once(app.listen(0, '127.0.0.1'), 'listening');
  t.after(() => app.close());
  const { port } = app.address() as AddressInfo;
  const access = { scheme: 'HTTP', ca: null, auth: { type: 'Bearer', secret: 'web-login' } };
  const ask = async (id: number, matches: string) => {
    const expect = { status: null, jsonPath: null, matches };
    pod.operator.send({
      type: 'question',
      id,
      port,
      path: '/health',
      access: { ...access, expect },
      timeoutMs: 30_000,
    });
    const answer = await pod.operator.next('answer');
    assert.equal(answer.id, id);
    return answer.wrong?.replace(`GET 127.0.0.1:${port}/health `, '') ?? null;
  };
  return [await ask(1, '^(ok|warm)$'), await ask(2, '^warm$')];
}

/** Booted on `one`, with the startup probe passed and the app running. */
async function aRunningPod(t: TestContext): Promise<{ pod: Pod; app: App; sidecar: Sidecar }> {
  const pod = await aPod(undefined, COMMAND);
  t.after(() => pod.close());
  const sidecar = await pod.start();
  await pod.operator.next('hello');
  const booted = await assign(pod, config('one'), {});
  assert.deepEqual(booted.outcome, { kind: 'applied', proof: 'Booted', agoMs: 0 });
  assert.equal((await sidecar.startup()).status, 200);
  return { pod, app: await pod.startApp(), sidecar };
}

async function assign(pod: Pod, bytes: Bytes, more: Partial<Assign>): Promise<Ack> {
  pod.operator.assign(assignment(pod, bytes, more), bytes);
  return pod.operator.next('ack');
}

function assignment(pod: Pod, bytes: Bytes, more: Partial<Assign>): Assign {
  return anAssignment(bytes, {
    handle: { ...HUP, process: pod.appName } as Assign['handle'],
    ...more,
  });
}

function enclosed(...texts: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    texts.map((text) => [
      createHash('sha256').update(text).digest('hex'),
      Buffer.from(text).toString('base64'),
    ]),
  );
}

function message({ outcome }: Ack): string {
  return outcome.kind === 'refused' ? outcome.message : '';
}

function read(pod: Pod): string {
  return fs.readFileSync(pod.file('configmaps/web', 'app.conf'), 'utf8');
}
