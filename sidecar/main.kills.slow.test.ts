/**
 * Kills a test build of the sidecar with SIGKILL before and after each effect, and counts the app's
 * reloads.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { build } from 'esbuild';
import { bundle } from '../hack/images/programs.ts';
import type { Ack, Assign, Handle } from '../lib/protocol/protocol.ts';
import { until } from '../test/support/until.ts';
import { anAssignment, type Bytes, HUP } from './testing/operator-double.ts';
import { aPod, type Pod } from './testing/pod.ts';

type Kind = (typeof KINDS)[number];
/** `outcome` matches the ack. `loaded` lists each config that the app read, from its start on. */
type Expected = { readonly outcome: RegExp; readonly loaded: readonly string[] };

const KINDS = ['signal', 'http', 'fileWatch'] as const;
const main = path.resolve(import.meta.dirname, 'main.ts');
let program = '';

before(async () => {
  program = path.join(fs.mkdtempSync(path.join(os.tmpdir(), 'sidecar-kills-')), 'sidecar.cjs');
  await build({
    entryPoints: [main],
    outfile: program,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    logLevel: 'silent',
  });
});

after(() => fs.rmSync(path.dirname(program), { recursive: true }));

describe('a sidecar that is killed while applying a good revision finishes or reports why not, and reloads it at most once', {
  concurrency: 2,
}, () => {
  for (const failpoint of [
    'in verify',
    ...aroundEach('stage', 'receive', 'precheck', 'swap', 'fire', 'verify', 'ack'),
  ])
    for (const kind of KINDS)
      test(`${kind}, ${failpoint}`, (t) =>
        killAndRecover(t, kind, 'two', failpoint, expectedWhileApplying(kind, failpoint)));
});

describe('a sidecar that is killed during a rollback ends on the last good revision, and reloads it at most once', {
  concurrency: 2,
}, () => {
  for (const failpoint of [
    'in verifyBack',
    ...aroundEach('back', 'precheckBack', 'fireBack', 'verifyBack', 'ack'),
  ])
    for (const kind of KINDS)
      test(`${kind}, ${failpoint}`, (t) =>
        killAndRecover(t, kind, 'bad', failpoint, expectedDuringRollback(kind, failpoint)));
});

test('the release build contains no failpoints', async () => {
  const released = (await bundle(main, 'cjs')).toString();
  assert.match(fs.readFileSync(program, 'utf8'), /FLEETRELOAD_FAILPOINT/);
  assert.doesNotMatch(released, /FAILPOINT|SIGKILL|\bin verify\b/);
});

function aroundEach(...steps: readonly string[]): string[] {
  return steps.flatMap((step) => [`before ${step}`, `after ${step}`]);
}

function expectedWhileApplying(kind: Kind, failpoint: string): Expected {
  // The journal records the intent to reload, but not whether it happened. The sidecar verifies and
  // does not repeat it. With fileWatch, the disk shows whether the swap happened.
  if (failpoint === 'before fire' && kind !== 'fileWatch')
    return {
      outcome: /^unknown: the sidecar was restarted while it told the app, and .*; back on/,
      loaded: ['one', 'one'],
    };
  return { outcome: /^Confirmed$/, loaded: ['one', 'two'] };
}

function expectedDuringRollback(kind: Kind, failpoint: string): Expected {
  if (failpoint === 'before fireBack' && kind === 'signal')
    return {
      outcome: /; going back to [0-9a-f]{16} failed: .* kept its workers \d+ for/,
      loaded: ['one', 'bad'],
    };
  // The app never accepted the bad config, so it still reports the old version.
  if (failpoint === 'before fireBack' && kind === 'http')
    return { outcome: /; back on [0-9a-f]{16}$/, loaded: ['one', 'bad'] };
  return { outcome: /; back on [0-9a-f]{16}$/, loaded: ['one', 'bad', 'one'] };
}

/**
 * Boots a pod on the config `one`, and assigns `text`. The sidecar kills itself at `failpoint`.
 * Then a new sidecar starts, and gets the same assignment again.
 */
async function killAndRecover(
  t: TestContext,
  kind: Kind,
  text: string,
  failpoint: string,
  expected: Expected,
): Promise<void> {
  const pod = await aPod(['configmaps/web'], [program]);
  t.after(() => pod.close());
  const sidecar = await pod.start({ FLEETRELOAD_FAILPOINT: `${failpoint} of 2.1` });
  await pod.operator.next('hello');
  // No reload is sent before the app starts, so any port works here.
  const booted = await assign(pod, config('one'), { handle: handleOf(kind, pod, 1) });
  assert.equal(describeOutcome(booted), 'Booted');
  assert.equal((await sidecar.startup()).status, 200);
  const app = await anApp(t, kind, pod);

  const assignment = anAssignment(config(text), {
    handle: app.handle,
    epoch: [1, 2],
    attempt: '2.1',
    timeoutMs: text === 'bad' ? 400 : 2000,
  });
  pod.operator.assign(assignment, config(text));
  await sidecar.ended();
  assert.equal(sidecar.process.signalCode, 'SIGKILL');

  await pod.start();
  const hello = await pod.operator.next('hello');
  assert.ok(hello.trying === null || hello.trying.attempt === '2.1');
  pod.operator.assign({ ...assignment, epoch: [1, 3] }, config(text));
  const ack = await ackOf(pod, 3);
  assert.match(describeOutcome(ack), expected.outcome);
  // An app that watches its files may notice the swap after the sidecar's check.
  await until('the app was told', () => app.loaded().length >= expected.loaded.length);
  assert.deepEqual(app.loaded(), expected.loaded);
  const finalText = ack.outcome.kind === 'applied' ? text : 'one';
  assert.equal(read(pod), finalText);

  // The operator sends this assignment next if the ack names no running revision.
  const settled = await assign(pod, config(finalText), {
    handle: app.handle,
    epoch: [1, 4],
    attempt: '2.r1',
  });
  assert.match(describeOutcome(settled), /^(Confirmed|Booted)$/);
  assert.deepEqual(
    app.loaded(),
    ack.running === null ? [...expected.loaded, finalText] : expected.loaded,
  );
}

type RunningApp = { readonly handle: Handle; readonly loaded: () => readonly string[] };

async function anApp(t: TestContext, kind: Kind, pod: Pod): Promise<RunningApp> {
  if (kind === 'signal') {
    const app = await pod.startApp();
    return { handle: handleOf(kind, pod, 1), loaded: () => app.told() };
  }
  const log = path.join(pod.root, 'app.log');
  const script = path.resolve(import.meta.dirname, 'testing/reporting-app.ts');
  const how = kind === 'fileWatch' ? ['watch'] : [];
  const child = spawn(process.execPath, [script, pod.file('configmaps/web', ''), log, ...how], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => child.kill('SIGKILL'));
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  return {
    handle: handleOf(kind, pod, Number(port.toString())),
    loaded: () => fs.readFileSync(log, 'utf8').split('\n').slice(0, -1),
  };
}

function handleOf(kind: Kind, pod: Pod, port: number): Handle {
  const equals = { source: 'configmaps/web', key: 'app.conf' } as const;
  const verify = { kind: 'http', port, path: '/version', jsonPath: null, equals } as const;
  switch (kind) {
    case 'signal':
      return { ...HUP, process: pod.appName } as Handle;
    case 'http':
      return { kind, port, path: '/-/reload', method: 'POST', headers: [], verify };
    case 'fileWatch':
      return { kind, verify };
  }
}

const config = (text: string): Bytes => ({ 'configmaps/web': { 'app.conf': `${text}\n` } });

function assign(pod: Pod, bytes: Bytes, more: Partial<Assign>): Promise<Ack> {
  const assignment = anAssignment(bytes, more);
  pod.operator.assign(assignment, bytes);
  return ackOf(pod, assignment.epoch[1]);
}

/** Waits for the ack with this sequence number, skipping any from before the kill. */
async function ackOf(pod: Pod, sequence: number): Promise<Ack> {
  for (;;) {
    const ack = await pod.operator.next('ack');
    if (ack.epoch[1] === sequence) return ack;
  }
}

function describeOutcome({ outcome }: Ack): string {
  return outcome.kind === 'applied' ? outcome.proof : outcome.message;
}

function read(pod: Pod): string {
  return fs.readFileSync(pod.file('configmaps/web', 'app.conf'), 'utf8').trim();
}
