/** A real server holds the reload request open. The timeout is 20 s, on a held clock. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { OPEN_REQUEST_MS } from '../../lib/protocol/protocol.ts';
import { holdClock } from '../../test/support/held-clock.ts';
import { step } from '../decide/decide.ts';
import { enterStep } from '../decide/enter-step.ts';
import type { PodContext } from '../handles/kind.ts';
import { EMPTY_JOURNAL } from '../state/journal.ts';
import type { Decision, WorkResult } from '../state/work.ts';
import { anIdleWatcher } from '../testing/idle-watcher.ts';
import { anAssignment } from '../testing/operator-double.ts';
import { createEffectRunner } from './effects.ts';

async function aSlowApp(t: TestContext) {
  const server = http.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const clock = holdClock(t);
  const frames: string[] = [];
  let ended = Promise.withResolvers<WorkResult>();
  const runner = createEffectRunner({
    reads: anIdleWatcher(),
    folders: new Map(),
    context: { now: clock.now, wallClock: clock.now, logins: '' } as PodContext,
    send: ({ type }) => frames.push(type) > 0,
    ended: (_, result) => ended.resolve(result),
  });
  const handle = { kind: 'http', port, path: '/-/reload', method: 'POST', headers: [] };
  const assign = anAssignment(
    {},
    {
      handle: { ...handle, verify: { kind: 'workers' } },
      timeoutMs: 20_000,
      openRequestMs: OPEN_REQUEST_MS,
    },
  );
  const run = (decision: Decision) => {
    for (const effect of decision.effects) runner.run(effect);
    return decision.state;
  };
  const reload = async () => {
    ended = Promise.withResolvers();
    const onDisk = { content: assign.content, revision: assign.revision, files: [], folders: [] };
    const idle = { journal: { ...EMPTY_JOURNAL, booted: true }, next: null, ticket: 0 };
    const fire = { step: 'fire', assign, onDisk, before: null, since: clock.now() } as const;
    const state = run(enterStep(idle, fire, clock.now()));
    const [, response] = (await once(server, 'request')) as [unknown, http.ServerResponse];
    return { state, response, result: ended.promise };
  };
  return { clock, frames, assign, run, reload };
}

test('a reload may take two minutes, and then leaves time to verify it', async (t) => {
  const { clock, frames, reload } = await aSlowApp(t);
  const { state, response, result } = await reload();
  clock.turn(120_000);
  response.end();
  const done = { kind: 'done', ticket: state.ticket, result: await result } as const;
  assert.equal(done.result.kind, 'fired');
  assert.deepEqual(frames, Array(24).fill('reloading'));
  assert.partialDeepStrictEqual(step(state, done, clock.now()).effects, [
    { work: { kind: 'verify', timeoutMs: 10_000 } },
  ]);
  clock.turn(60_000);
  assert.equal(frames.length, 24);
});

test('an app that hangs gets five minutes once, and then only the timeout', async (t) => {
  const { clock, reload } = await aSlowApp(t);
  for (const seconds of [300, 20, 20]) {
    const { result } = await reload();
    clock.turn(1000 * seconds);
    assert.match(JSON.stringify(await result), new RegExp(`did not answer within ${seconds}s`));
  }
});

test('a rollback does not wait for the open request', async (t) => {
  const { clock, assign, run, reload } = await aSlowApp(t);
  const { state, result } = await reload();
  clock.turn(60_000);
  run(step(state, { kind: 'assign', assign: { ...assign, attempt: '9.r1' } }, clock.now()));
  clock.turn(5_000);
  assert.match(JSON.stringify(await result), /was left/);
});

test('a request may still end within its timeout if a rollback is waiting', async (t) => {
  const { clock, assign, run, reload } = await aSlowApp(t);
  const { state, response, result } = await reload();
  run(step(state, { kind: 'assign', assign: { ...assign, attempt: '9.r1' } }, clock.now()));
  clock.turn(14_000);
  response.end();
  assert.equal((await result).kind, 'fired');
});
