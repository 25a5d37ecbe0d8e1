import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import https from 'node:https';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { FromOperator } from '../../lib/protocol/protocol.ts';
import { holdClock } from '../../test/support/held-clock.ts';
import { until } from '../../test/support/until.ts';
import { EMPTY_JOURNAL } from '../state/journal.ts';
import { type TestCa, testCa } from '../testing/certificate.ts';
import { anAssignment, operatorDouble } from '../testing/operator-double.ts';
import { buildHello } from './operator-frames.ts';
import {
  createStream,
  notLeaderDelayMs,
  reconnectDelayMs,
  type StreamOptions,
} from './operator-stream.ts';

test('the sidecar connects with the current token and CA, sends hello, and receives frames and bytes', async (t) => {
  const { operator, frames, bytes, tokens } = await anOperator(t);
  const { booted } = await operator.next('hello');
  assert.equal(booted, false);
  const assign = anAssignment({ 'configmaps/web': { a: 'A' } });
  operator.send(assign);
  operator.send(Buffer.from('piece'));
  operator.send({ type: 'from the future' });
  operator.send({ type: 'ca', pem: 'PEM' });
  await until('all came', () => frames.length === 2);
  assert.deepEqual(frames, [assign, { type: 'ca', pem: 'PEM' }]);
  assert.deepEqual(bytes.map(String), ['piece']);
  tokens.push('second');
  operator.streams()[0]?.close(1012, 'not leader');
  await operator.next('hello');
  assert.deepEqual(operator.tokens, ['Bearer first', 'Bearer second']);
});

test('an assignment with an unknown handle does not close the stream', async (t) => {
  const { operator, frames, warnings } = await anOperator(t);
  await operator.next('hello');
  const assign = anAssignment({ 'configmaps/web': { a: 'A' } });
  operator.send({ ...assign, handle: { kind: 'tomorrow', verify: null } });
  operator.send(assign);
  await until('both came', () => frames.length === 2);
  assert.deepEqual([warnings, operator.tokens.length], [[], 1]);
});

test('a malformed or oversized frame ends the stream, and it is dialled again', async (t) => {
  const { operator, warnings } = await anOperator(t);
  await operator.next('hello');
  operator.send({ type: 'assign', epoch: [1] });
  await operator.next('hello');
  operator.send(Buffer.alloc(256 * 1024 + 1));
  await operator.next('hello');
  assert.ok(
    warnings.some((line) => line.startsWith('a frame of the operator was not understood: ')),
  );
});

test('no token is sent to an operator whose certificate has the wrong name or CA', async (t) => {
  const ca = await testCa();
  const other = await operatorDouble(ca, { names: ['elsewhere.test'] });
  t.after(() => other.close());
  const { warnings } = aSession(t, other.address, () => [ca.ca]);
  await until('the name is complained of', () =>
    warnings.some((line) => /does not match certificate's altnames/.test(line)),
  );
  const stranger = aSession(t, (await anOperator(t)).operator.address, () => [ca.ca]);
  await until('the CA is complained of', () =>
    stranger.warnings.some((line) =>
      /: (certificate signature failure|unable to verify|self.signed certificate)/.test(line),
    ),
  );
  assert.deepEqual(other.tokens, [], 'no token was shown');
});

test('a missing CA is logged once, and is used when it appears', async (t) => {
  const ca = await testCa();
  const operator = await operatorDouble(ca);
  t.after(() => operator.close());
  const trusted: string[] = [];
  const { warnings } = aSession(t, operator.address, () => trusted);
  await until('it was looked for in vain', () => warnings.length > 0);
  trusted.push(ca.ca);
  await operator.next('hello');
  assert.deepEqual(warnings.filter((line) => line.includes('no CA yet')).length, 1);
});

test("the operator's reason for rejecting a connection is logged", async (t) => {
  const ca = await testCa();
  const server = https.createServer(
    await ca.issue(['127.0.0.1']),
    (_, response) => void response.end(),
  );
  server.on('upgrade', (_, socket) =>
    socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 18\r\n\r\nthe pod is unknown'),
  );
  const { warnings } = aSession(t, await listen(t, server), () => [ca.ca]);
  await until('it is said', () =>
    warnings.includes(
      'not connected to the operator: the operator answered 403: the pod is unknown',
    ),
  );
});

test('a not_leader response is retried quickly, regardless of its body', async (t) => {
  const ca = await testCa();
  const server = https.createServer(await ca.issue(['127.0.0.1']));
  let dials = 0;
  server.on('upgrade', (_, socket) => {
    dials++;
    socket.end('HTTP/1.1 503 not_leader\r\nContent-Length: 7\r\n\r\ngo away');
  });
  const timers = t.mock.method(globalThis, 'setTimeout');
  aSession(t, await listen(t, server), () => [ca.ca], {
    random: () => 1,
  });
  await until('it is dialled three times', () => dials >= 3);
  const [quickMs, backoffMs] = [notLeaderDelayMs(1), reconnectDelayMs(0, 1)];
  const delays = timers.mock.calls
    .map((call) => call.arguments[1])
    .filter((ms) => ms === quickMs || ms === backoffMs);
  assert.ok(quickMs < backoffMs);
  assert.deepEqual(delays.slice(0, 2), [quickMs, quickMs]);
});

test('the sidecar reconnects if the operator goes silent', async (t) => {
  const { operator, warnings } = await anOperator(t, { silenceMs: 60 });
  await operator.next('hello');
  await operator.next('hello');
  assert.ok(
    warnings.includes('not connected to the operator: the operator was silent for 0.1s'),
    warnings.join('\n'),
  );
});

test('connecting to an unresponsive address, such as a deleted pod, times out quickly', async (t) => {
  // This server never accepts, so the kernel ignores new connections once the backlog is full.
  const script = `require('net').createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, function () {
    require('fs').writeSync(1, String(this.address().port));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  })`;
  const stuck = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => stuck.kill('SIGKILL'));
  const [port] = (await once(stuck.stdout, 'data')) as [Buffer];
  const waiting = Array.from({ length: 4 }, () =>
    connect(Number(port), '127.0.0.1').on('error', () => {}),
  );
  t.after(() => waiting.map((socket) => socket.destroy()));
  await once(waiting[0] as Socket, 'connect');
  const { warnings } = aSession(t, `127.0.0.1:${String(port)}`, () => ['a CA'], { connectMs: 200 });
  await until('it is given up', () => warnings.some((line) => line.includes('no answer within')));
});

test('pings from the operator keep the stream open', async (t) => {
  const clock = holdClock(t);
  const silenceMs = 1_000;
  const { operator, warnings } = await anOperator(t, { silenceMs });
  await operator.next('hello');
  const [stream] = operator.streams();
  assert.ok(stream);
  while (clock.now() < 3 * silenceMs && stream.readyState === stream.OPEN) {
    clock.turn(silenceMs - 1);
    stream.ping();
    await Promise.race([once(stream, 'pong'), once(stream, 'close')]);
  }
  assert.equal(stream.readyState, stream.OPEN);
  assert.deepEqual(warnings, []);
});

for (const [answer, isReachable] of [
  ['503 busy', true],
  ['503 not_leader', false],
  ['403 unknown_pod', false],
] as const)
  test(`an operator that answers ${answer} is ${isReachable ? 'not ' : ''}lost`, async (t) => {
    const ca = await testCa();
    const server = https.createServer(await ca.issue(['127.0.0.1']));
    server.on('upgrade', (_, socket) => {
      socket.on('error', () => {}).end(`HTTP/1.1 ${answer}\r\nContent-Length: 1\r\n\r\n.`);
    });
    const afterTries: boolean[] = [];
    const onLost = (): void => void afterTries.push(link.isReachable());
    const { link } = aSession(t, await listen(t, server), () => [ca.ca], { queuedMs: 0, onLost });
    await until('it is refused', () => afterTries.length > 0);
    assert.equal(afterTries[0], isReachable);
    assert.equal(link.countSignsOfLife(), 0, 'an edit is still copied if the operator then goes');
  });

for (const [queuedMs, isReachable, title] of [
  [0, true, "a wait in the operator's queue does not count as its loss, until it is gone"],
  [Infinity, false, 'a proxy that soon drops the connection does not count as the operator'],
] as const)
  test(title, async (t) => {
    const server = createServer((socket) => {
      socket.on('error', () => {}).once('data', () => socket.destroy());
    });
    const { link, warnings } = aSession(t, await listen(t, server), () => ['a CA'], { queuedMs });
    await until('it is cut', () => warnings.length > 0);
    assert.equal(link.isReachable(), isReachable);
    server.close();
    await until('it is refused', () => warnings.some((line) => line.includes('ECONNREFUSED')));
    assert.equal(link.isReachable(), false);
  });

test('a wait in the queue counts before it has ended', async (t) => {
  const server = createServer((socket) => socket.on('error', () => {}).resume());
  const { link, warnings } = aSession(t, await listen(t, server), () => ['a CA'], { queuedMs: 0 });
  await until('it waits', link.isReachable);
  assert.deepEqual(warnings, []);
});

/** Returns HOST:PORT. */
async function listen(t: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Starts a fake operator, and a sidecar's stream that connects to it. */
async function anOperator(t: TestContext, more: Partial<StreamOptions> = {}) {
  const ca: TestCa = await testCa();
  const operator = await operatorDouble(ca);
  t.after(() => operator.close());
  return { operator, ...aSession(t, operator.address, () => [ca.ca], more) };
}

/**
 * Opens a sidecar's stream, and collects what it receives and logs. It sends the last of `tokens`.
 */
function aSession(
  t: TestContext,
  operator: string,
  ca: StreamOptions['ca'],
  more: Partial<StreamOptions> = {},
) {
  const frames: FromOperator[] = [];
  const bytes: Uint8Array[] = [];
  const warnings: string[] = [];
  const tokens = ['first'];
  const link = createStream({
    operator,
    container: null,
    token: () => tokens.at(-1) ?? '',
    ca,
    hello: () => buildHello(EMPTY_JOURNAL, 0, null),
    onFrame: (frame) => void frames.push(frame),
    onBytes: (piece) => void bytes.push(piece),
    onLost: () => undefined,
    log: (level, msg) => void (level !== 'info' && warnings.push(msg)),
    random: () => 0.01,
    // Only the test of this timeout may reach it.
    connectMs: 3_600_000,
    ...more,
  });
  t.after(() => link.close());
  return { link, frames, bytes, warnings, tokens };
}
