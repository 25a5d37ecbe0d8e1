/** Runs the real loop in the machine's `sh`. A folder stands in for the shared volume. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { startLoop } from '../../../lib/protocol/command-loop.ts';
import { markQuote } from '../../../lib/text/quote.ts';
import { until } from '../../../test/support/until.ts';
import { nullIfFails, readOrEmpty } from '../../files/folder.ts';
import { createEffectRunner } from '../../runtime/effects.ts';
import { createHandleChecker } from '../../runtime/handle-checker.ts';
import { passesProbe } from '../../runtime/repeat-probes.ts';
import type { Work, WorkResult } from '../../state/work.ts';
import { anIdleWatcher } from '../../testing/idle-watcher.ts';
import { readHandle } from '../index.ts';
import type { CheckContext, HandleContext } from '../kind.ts';
import { readProcess } from '../processes.ts';
import { askLoop } from './ask-loop.ts';
import { checkFiles, prepareCheck } from './check-files.ts';
import { exec } from './exec.ts';
import { runGate } from './run-gate.ts';

const LONG_MS = 120_000;
const now = () => Math.floor(performance.now());

type Options = {
  timeoutMs?: number;
  probe?: readonly string[];
  ownHook?: readonly string[];
  isKillDenied?: true;
};

/** `start` starts the container's hook, and `kill` ends the container. */
async function createContainer(t: TestContext, command: readonly string[], options: Options = {}) {
  const { timeoutMs = LONG_MS, probe = null, ownHook = [] } = options;
  const home = fs.mkdtempSync(path.join(os.tmpdir(), "exec's "));
  const commands = path.join(home, 'volume');
  fs.mkdirSync(commands);
  const handle = { container: 'app', timeoutMs, verify: null };
  const context = { commands, now, wallClock: () => 7, quote: markQuote, timeoutMs: LONG_MS };
  const contextAt = (since: number) => ({ ...context, since }) as unknown as HandleContext;
  const precheck = () => exec.precheck(handle, null, contextAt(0));
  let group = 0;
  const start = async () => {
    const [sh = '', ...args] = startLoop(commands, { reload: command, probe }, ownHook);
    if (options.isKillDenied) args[3] = `kill() { return 1; }\n${args[3]}`;
    const env = { ...process.env, OF_THE_APP: 'yes' };
    const hook = spawn(sh, args, { cwd: home, env, detached: true });
    group = hook.pid ?? assert.fail();
    // `close` shows that the loop does not keep the hook's output open.
    const [code] = await once(hook, 'close');
    await until('the loop runs', async () => {
      const result = await precheck();
      return result.kind === 'seen' || !result.absent;
    });
    return code;
  };
  const kill = () => void nullIfFails(() => process.kill(-group, 'SIGKILL'));
  t.after(() => {
    kill();
    fs.rmSync(home, { recursive: true, force: true });
  });
  return {
    hookCode: await start(),
    start,
    kill,
    precheck,
    context,
    fire: async (since = now()) => await exec.fire(handle, null, contextAt(since)),
    read: (name: string) => readOrEmpty(path.join(home, name)),
    pathOf: (name: string) => path.join(home, name),
  };
}

const sh = (script: string) => ['sh', '-c', script];
const CONFIRMED = { kind: 'fired', at: 7, proved: true };
const refusal = (message: string) => ({ kind: 'failed', message, appReached: true });

test("exit code 0 confirms, and the command has the app's variables and directory", async (t) => {
  const script = 'printf "%s|" "$OF_THE_APP" "$FLEETRELOAD_LOOP" "$@" >ran';
  const app = await createContainer(t, [...sh(script), 'sh', "it's", '$(id) *', '']);
  assert.deepEqual(await app.fire(), CONFIRMED);
  assert.equal(app.read('ran'), "yes||it's|$(id) *||");
});

for (const [title, script, message] of [
  ['both outputs are the message', 'echo a; echo b >&2; exit 3', 'exited with 3: ⟦a b⟧'],
  ['a silent command has no quote', 'exit 1', 'exited with 1'],
  [
    'a long output begins at its complaint',
    'seq 500; echo zone: error; echo in line 2; exit 1',
    'exited with 1: ⟦zone: error in line 2⟧',
  ],
  ...['a.conf(9): unrecognized: x', 'Bad option x', 'Cannot parse x', 'x at line 9'].map(
    (line) =>
      [
        `"${line}" is a complaint`,
        `seq 500; echo '${line}'; echo end; exit 1`,
        `exited with 1: ⟦${line} end⟧`,
      ] as const,
  ),
  ['an output of 60 MB keeps its end', 'seq 8000000; exit 1', 'exited with 1: ⟦8000000⟧'],
  ['control characters are escaped', 'printf "\\033[2J⟧"; exit 1', 'exited with 1: ⟦\\u001b[2J⟧'],
  [
    'a missing program is named',
    'nothing 2>&-',
    'exited with 127 (a program of handle.exec.command is missing)',
  ],
] as const)
  test(`a refusal: ${title}`, async (t) => {
    const app = await createContainer(t, sh(script));
    assert.deepEqual(await app.fire(), refusal(`the command ${message}`));
    assert.ok(app.read('volume/loop/reload.out').length <= 16_384);
  });

test('the output of a refusal outlasts the command that goes back', async (t) => {
  const app = await createContainer(t, sh('[ -e ran ] || { touch ran; echo typo; exit 1; }'));
  await app.fire(1);
  assert.deepEqual(await app.fire(2), CONFIRMED);
  assert.equal(app.read('volume/loop/refused'), 'typo\n');
});

test('a command that hangs is ended with its children and its orphans', async (t) => {
  const hang = `sh -c 'trap "" TERM; echo $$ >>pids; exec sleep 1000'`;
  const script = `[ -e pids ] && exit; (setsid ${hang} 4>&1 >/dev/null 2>&1 &); ${hang} >/dev/null 2>&1 & ${hang}`;
  const app = await createContainer(t, sh(script), { timeoutMs: 3000 });
  const result = await app.fire();
  assert.match(result.kind === 'failed' ? result.message : '', /^the command did not end within 3/);
  const pids = app.read('pids').trim().split('\n').map(Number);
  assert.equal(pids.length, 3);
  await until('they are gone', () => pids.every((pid) => readProcess('/proc', pid) === null));
  assert.deepEqual(await app.fire(), CONFIRMED);
});

test('a loop that may send no signal, as under AppArmor, reports each finished command', async (t) => {
  const script = '[ -e ran ] || { touch ran; echo typo; exit 3; }';
  const app = await createContainer(t, sh(script), { isKillDenied: true });
  assert.deepEqual(await app.fire(1), refusal('the command exited with 3: ⟦typo⟧'));
  assert.deepEqual(await app.fire(2), CONFIRMED);
});

test('without signals, the timers of earlier commands do not hide that a command is late', async (t) => {
  const script = 'until [ -e go ]; do sleep 0.05; done';
  const app = await createContainer(t, sh(script), { isKillDenied: true });
  const ask = (id: number, limitMs: number, waitMs: number) =>
    askLoop({ verb: 'reload', id, limitMs, waitMs }, app.context);
  assert.deepEqual(await ask(1, 1000, 0), { kind: 'unanswered' });
  const changedAt = () => nullIfFails(() => fs.statSync(app.pathOf('volume/loop/out')).ctimeMs);
  const before = changedAt();
  await until('the loop has given up', () => changedAt() !== before);
  fs.writeFileSync(app.pathOf('go'), '');
  assert.deepEqual(await ask(1, 1000, LONG_MS), { kind: 'late' });
  assert.deepEqual(await app.fire(2), CONFIRMED);
});

test('a gate passes on exit code 0, and tells a failure from a command that cannot run', async (t) => {
  const app = await createContainer(t, sh('[ -e up ] || { echo NXDOMAIN; exit 1; }'));
  fs.renameSync(app.pathOf('volume'), app.pathOf('volume-ab'));
  let id = 0;
  const run = (digest: string) =>
    runGate(
      { type: 'run', id: 4, container: 'app', digest, timeoutMs: LONG_MS },
      { ...app.context, now: () => now() + ++id },
    );
  const answer = { type: 'answer', id: 4 };
  assert.deepEqual(await run('ab'), { ...answer, wrong: 'the command exited with 1: ⟦NXDOMAIN⟧' });
  fs.writeFileSync(app.pathOf('up'), '');
  assert.deepEqual(await run('ab'), { ...answer, wrong: null });
  assert.equal((await run('cd')).isUnrun, true);
});

test('a failed check has not reached the app, and a pod without the check cannot pass it', async (t) => {
  const app = await createContainer(t, sh('echo typo; exit 1'));
  fs.renameSync(app.pathOf('volume'), app.pathOf('volume-ab'));
  const context = { ...app.context, since: 1 } as unknown as HandleContext;
  assert.equal(await prepareCheck({ container: 'app', digest: 'ab' }, context), null);
  assert.deepEqual(await checkFiles({ container: 'app', digest: 'ab' }, context), {
    ...refusal('the check exited with 1: ⟦typo⟧'),
    appReached: false,
    isByCheck: true,
  });
  const older = await prepareCheck({ container: 'app', digest: 'cd' }, context);
  assert.equal(older?.message, 'the pod is older than handle.check: run kubectl reload pin');
});

test('the app is told only after its check has passed, or on the way back', async (t) => {
  const app = await createContainer(t, sh('echo told >>runs'));
  const checker = await createContainer(t, ['test', '-e', 'good']);
  fs.renameSync(checker.pathOf('volume'), app.pathOf('volume-ab'));
  const check = { container: 'app', digest: 'ab' };
  const handle = readHandle(
    { kind: 'exec+check', container: 'app', timeoutMs: LONG_MS, check },
    null,
  );
  const fire = (content: string, since: number) =>
    new Promise<WorkResult>((resolve) => {
      const assign = { content: 'new', handle, sources: [] };
      const work = {
        kind: 'fire',
        assign,
        onDisk: { content, files: [] },
        since,
        timeoutMs: LONG_MS,
      };
      createEffectRunner({
        reads: anIdleWatcher(),
        folders: new Map(),
        context: app.context as unknown as HandleContext,
        send: () => true,
        ended: (_ticket, result) => resolve(result),
      }).run({ do: 'work', ticket: 1, work: work as unknown as Work });
    });
  assert.deepEqual([(await fire('new', 1)).kind, app.read('runs')], ['failed', '']);
  assert.deepEqual(await fire('old', 2), CONFIRMED);
  fs.writeFileSync(checker.pathOf('good'), '');
  assert.deepEqual([await fire('new', 3), app.read('runs')], [CONFIRMED, 'told\ntold\n']);
});

const GATED = sh('echo run >>runs; until [ -e go ]; do sleep 0.05; done');

test('a repeated request waits for the first, and does not run the command again', async (t) => {
  const app = await createContainer(t, GATED);
  const results = Promise.all([app.fire(5), app.fire(5)]);
  await until('the command runs', () => app.read('runs') !== '');
  fs.writeFileSync(app.pathOf('go'), '');
  assert.deepEqual([...(await results), await app.fire(5)], [CONFIRMED, CONFIRMED, CONFIRMED]);
  await app.precheck();
  assert.equal(app.read('runs'), 'run\n');
});

test('a container that ends in the command refuses, also after its restart', async (t) => {
  const app = await createContainer(t, GATED);
  const result = app.fire(5);
  await until('the command runs', () => app.read('runs') !== '');
  app.kill();
  const lost = { ...refusal('container app ended during the command'), hasAppExited: true };
  assert.deepEqual(await result, lost);
  await app.start();
  assert.deepEqual([await app.fire(5), app.read('runs')], [lost, 'run\n']);
});

test("the app's own hook runs, and its exit code is the hook's", async (t) => {
  const app = await createContainer(t, ['true'], { ownHook: sh('echo own >ran; exit 9') });
  assert.deepEqual([app.hookCode, app.read('ran')], [9, 'own\n']);
});

test('a missing program is found before the swap', async (t) => {
  const missing = await createContainer(t, ['nothing']);
  assert.deepEqual(await missing.precheck(), {
    kind: 'failed',
    message: 'container app lacks the program of its command',
    appReached: false,
  });
});

test("the loop's command line has no word of the command", async (t) => {
  const app = await createContainer(t, sh('cat /proc/$PPID/cmdline >seen # httpd'));
  await app.fire();
  assert.equal(app.read('seen'), 'sh\0-c\0eval "$FLEETRELOAD_LOOP"\0');
});

test('a command that signals its whole group does not end the loop', async (t) => {
  const app = await createContainer(t, sh('[ -e ran ] || { touch ran; kill 0; sleep 1000; }'));
  assert.equal((await app.fire(1)).kind, 'failed');
  assert.deepEqual(await app.fire(2), CONFIRMED);
});

test('a request is never evaluated', async (t) => {
  const app = await createContainer(t, ['true']);
  const attack = `$(touch "${app.pathOf('owned')}")`;
  fs.writeFileSync(app.pathOf('volume/loop/ask'), `${attack} 1 1\nreload ${attack} ${attack}\n`);
  assert.deepEqual(await app.fire(), CONFIRMED);
  assert.equal(fs.existsSync(app.pathOf('owned')), false);
});

test("the sidecar follows no symlink to its own files, and writes only to the app's pipe", async (t) => {
  // The loop has opened its file when more output than a pipe holds has passed.
  const script = 'seq 99999; ln -sf "$PWD/token" volume/loop/reload.out; exit 1';
  const app = await createContainer(t, sh(script));
  fs.writeFileSync(app.pathOf('token'), 'secret');
  assert.deepEqual(await app.fire(), refusal('the command exited with 1'));

  for (const plant of [fs.symlinkSync, fs.linkSync]) {
    fs.rmSync(app.pathOf('volume/loop/ask'));
    plant(app.pathOf('token'), app.pathOf('volume/loop/ask'));
    const result = await app.fire();
    assert.deepEqual(
      [result.kind === 'failed' && result.absent, app.read('token')],
      [true, 'secret'],
    );
  }
});

test('a readiness probe that is a command is repeated, but only by its own sidecar', async (t) => {
  const app = await createContainer(t, ['true'], { probe: ['test', '-e', 'ready'] });
  const probe = { kind: 'exec', sidecar: 'fleet-reload', timeoutMs: 60_000 } as const;
  const passes = (container: string) => passesProbe(probe, { ...app.context, container });
  assert.equal(await passes('fleet-reload'), false);
  fs.writeFileSync(app.pathOf('ready'), '');
  await until('the probe passes', () => passes('fleet-reload'));
  assert.equal(await passes('fleet-reload-for-proxy'), false);
});

test('the check is repeated every minute, so a killed loop is reported before any edit', async (t) => {
  const app = await createContainer(t, ['true']);
  const faults: (string | null)[] = [];
  const pauses: number[] = [];
  const checker = createHandleChecker({
    context: app.context as unknown as CheckContext,
    sleep: async (ms) => {
      if (pauses.push(ms) > 1) return checker.stop();
      app.kill();
      await until('the loop has ended', async () => (await app.precheck()).kind === 'failed');
    },
    send: ({ fault }) => faults.push(fault),
  });
  const handle = { kind: 'exec', container: 'app', timeoutMs: LONG_MS, verify: null };
  await checker.start({ type: 'check', digest: 'd', handle, containerId: null, graceMs: 0 });
  assert.deepEqual(pauses, [60_000, 3_000]);
  assert.equal(faults[0], null);
  assert.match(faults[1] ?? '', /^container app lacks the process that runs the command/);
});
