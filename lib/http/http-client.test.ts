/** Tests the HTTP client `ask` against misbehaving servers and forbidden addresses. */

import assert from 'node:assert/strict';
import type http from 'node:http';
import { test } from 'node:test';
import { aServer } from '../gates/testing/a-bake.ts';
import { turnedClock } from '../process/testing/turned-clock.ts';
import { createHttpClient, type HttpRequest, isAllowedAddress } from './http-client.ts';

const neverAborted = new AbortController().signal;
/** The test servers listen on loopback, which the client blocks by default. */
const allowAnyAddress = () => true;

const misbehaving: readonly [string, http.RequestListener, RegExp][] = [
  [
    'a redirect is returned, not followed',
    (_, response) => response.writeHead(301, { location: '/elsewhere' }).end('moved'),
    /^301 moved$/,
  ],
  [
    'an error status is returned with its body',
    (_, response) => response.writeHead(500).end('out of memory'),
    /^500 out of memory$/,
  ],
  [
    'reading stops when the body is too large',
    (_, response) => flood(response),
    /^answered 200 with more than 64 KiB$/,
  ],
  [
    'a connection reset is a failure',
    (request) => request.socket.resetAndDestroy(),
    /^does not answer: ECONNRESET$/,
  ],
  [
    'a connection reset during the body is a failure',
    (request, response) => void response.write('half', () => request.socket.resetAndDestroy()),
    /^does not answer: ./,
  ],
  [
    'a truncated body is a failure',
    (request, response) =>
      void response
        .writeHead(200, { 'content-length': 9 })
        .write('half', () => request.socket.end()),
    /^does not answer: .*content-length/,
  ],
  [
    'a response that is not HTTP is a failure',
    (request) => void request.socket.end('hello\r\n\r\n'),
    /^does not answer: .*HTTP/,
  ],
];
for (const [title, answer, expected] of misbehaving) {
  test(title, async (t) => {
    const server = await aServer(t, answer);
    assert.match(
      describeAnswer(
        await createHttpClient(turnedClock(), allowAnyAddress)(
          requestTo(server.port),
          neverAborted,
        ),
      ),
      expected,
    );
    assert.equal(server.asked.length, 1);
  });
}

const hanging: readonly [string, http.RequestListener][] = [
  ['a server that hangs times out after five seconds', () => {}],
  ['a server that trickles its body times out after five seconds', (_, response) => drip(response)],
];
for (const [title, answer] of hanging) {
  test(title, async (t) => {
    const clock = turnedClock();
    const server = await aServer(t, answer);
    const pending = createHttpClient(clock, allowAnyAddress)(requestTo(server.port), neverAborted);
    await server.next();
    clock.turn(5_000);
    assert.equal(describeAnswer(await pending), 'does not answer within 5s');
  });
}

test('a refused connection is a failure', async (t) => {
  // The server listens on another address, so its port is closed on 127.0.0.1.
  const { port } = await aServer(t, () => {}, { host: '127.0.0.2' });
  assert.equal(
    describeAnswer(
      await createHttpClient(turnedClock(), allowAnyAddress)(requestTo(port), neverAborted),
    ),
    'does not answer: ECONNREFUSED',
  );
});

test('at most 32 requests run at once, and the rest are queued', async (t) => {
  const { port } = await aServer(t, (_, response) => response.end('ok'));
  const clock = turnedClock();
  let started = 0;
  // A request sets its deadline when it starts, so timers count the started requests.
  const after = (ms: number, run: () => void) => {
    started += 1;
    return clock.after(ms, run);
  };
  const ask = createHttpClient({ ...clock, after }, allowAnyAddress);
  const answers = Promise.all(Array.from({ length: 40 }, () => ask(requestTo(port), neverAborted)));
  await Promise.resolve();
  assert.equal(started, 32);
  assert.deepEqual(new Set((await answers).map(describeAnswer)), new Set(['200 ok']));
  assert.equal(started, 40);
});

test('an abort signal cancels a pending request', async (t) => {
  const server = await aServer(t, () => {});
  const controller = new AbortController();
  const pending = createHttpClient(turnedClock(), allowAnyAddress)(
    requestTo(server.port),
    controller.signal,
  );
  await server.next();
  controller.abort(new Error('over'));
  await assert.rejects(pending, /over/);
});

function requestTo(port: number): HttpRequest {
  return {
    origin: `http://127.0.0.1:${port}`,
    path: '/health',
    method: 'GET',
    tls: {},
    timeoutMs: 5_000,
    maxBytes: 64 * 1024,
  };
}

function describeAnswer(answer: Awaited<ReturnType<ReturnType<typeof createHttpClient>>>): string {
  return answer.kind === 'answer' ? `${answer.status} ${answer.body}` : answer.message;
}

function flood(response: http.ServerResponse): void {
  while (response.write(Buffer.alloc(16 * 1024))) continue;
  response.once('drain', () => flood(response));
}

function drip(response: http.ServerResponse): void {
  if (response.destroyed) return;
  response.write('.', () => setImmediate(drip, response));
}

for (const [address, expected] of [
  ['127.0.0.1', false],
  ['127.8.8.8', false],
  ['0.0.0.0', false],
  ['169.254.169.254', false],
  ['::1', false],
  ['::', false],
  ['fe80::1', false],
  ['fe80::1%eth0', false],
  ['::ffff:127.0.0.1', false],
  ['::ffff:a9fe:a9fe', false],
  ['::127.0.0.1', false],
  ['64:ff9b::7f00:1', false],
  // The metadata services of cloud providers, in IPv4 and IPv6 notation.
  ['100.100.100.200', false],
  ['168.63.129.16', false],
  ['::ffff:168.63.129.16', false],
  ['64:ff9b::a83f:8110', false],
  ['fd00:ec2::254', false],
  ['fd20:ce::254', false],
  ['fd00:c1::a9fe:a9fe', false],
  // Ordinary private addresses, such as those of pods.
  ['10.0.0.7', true],
  ['::ffff:10.0.0.7', true],
  ['fd00::7', true],
  ['64:ff9b::a00:7', true],
] as const)
  test(`a gate ${expected ? 'may' : 'may not'} connect to ${address}`, () =>
    assert.equal(isAllowedAddress(address), expected));

test('loopback addresses are blocked in any notation, without revealing which ports are open', async (t) => {
  const { port, asked } = await aServer(t, (_, response) => response.end('ok'));
  const ask = createHttpClient(turnedClock());
  for (const host of [
    '127.0.0.1',
    'localhost',
    '2130706433',
    '0x7f.1',
    '[::1]',
    '[::ffff:127.0.0.1]',
    '0',
  ])
    for (const targetPort of [port, 1]) {
      const { origin } = new URL(`http://${host}:${targetPort}`);
      const request = {
        origin,
        path: '/',
        method: 'GET',
        tls: {},
        timeoutMs: 5_000,
        maxBytes: 1024,
      } as const;
      const answer = await ask(request, new AbortController().signal);
      assert.match(
        answer.kind === 'never asked' ? answer.message : answer.kind,
        /^is not allowed: /,
        `${host}:${targetPort}`,
      );
    }
  assert.equal(asked.length, 0);
});

test('a server that sends 64 KB around each byte of its body is cut off', async (t) => {
  const chunk = `1;a=${'x'.repeat(65_000)}\r\nX\r\n`;
  const server = await aServer(t, ({ socket }) =>
    socket.end(
      `HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n${chunk.repeat(200)}0\r\n\r\n`,
    ),
  );
  assert.match(
    describeAnswer(
      await createHttpClient(turnedClock(), allowAnyAddress)(requestTo(server.port), neverAborted),
    ),
    /far more bytes than its body has/,
  );
});
