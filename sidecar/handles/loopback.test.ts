/**
 * Tests the sidecar's HTTP requests to the app in its own pod. `askApp` sends a request, and
 * `checkOverHttp` verifies which config the app is running. In a failure, `appReached` means that
 * the app may have received the request, `late` that it timed out, and `absent` that the port is
 * closed.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { Verify } from '../../lib/protocol/protocol.ts';
import { holdClock } from '../../test/support/held-clock.ts';
import { type AppRequest, askApp } from './loopback.ts';
import { checkOverHttp } from './verify.ts';

const CONTEXT = { quote: (text: string) => text, logins: '/nowhere' };

type Answer = (request: http.IncomingMessage, response: http.ServerResponse) => void;

for (const [title, answer, message] of [
  [
    'answers 500',
    (_, response) => response.writeHead(500).end('cannot parse line 3\nstack…'),
    'answered 500: cannot parse line 3',
  ],
  ['answers 404 without a body', (_, response) => response.writeHead(404).end(), 'answered 404'],
  [
    'answers 503 with an escape sequence',
    (_, response) => response.writeHead(503).end('\u001b[31mred'),
    'answered 503: \\u001b[31mred',
  ],
  [
    'redirects',
    (_, response) => response.writeHead(301, { location: 'http://example.com/' }).end(),
    'answered 301: redirects are not followed',
  ],
  ['hangs', () => undefined, 'did not answer within 0.2s'],
  ['drips', (_, response) => drip(response), 'did not answer within 0.2s'],
  [
    'answers without an end',
    (_, response) => flood(response),
    'answered 200 with more than 64 KiB',
  ],
  ['breaks off', (request) => request.socket.destroy(), 'broke off: socket hang up'],
  ['breaks off half way', (_, response) => breakOff(response), 'broke off: aborted'],
] as const satisfies readonly (readonly [string, Answer, string])[]) {
  test(`a reload endpoint that ${title} fails the reload, and the app counts as reached`, async (t) => {
    const clock = holdClock(t);
    const late = message.endsWith('within 0.2s');
    const port = await serve(t, (request, response) => {
      answer(request, response);
      if (late) void clock.turnBetweenReads(200);
    });
    const result = await askApp(post(port), {
      ...CONTEXT,
      timeoutMs: 200,
      signal: new AbortController().signal,
    });
    assert.deepEqual(result, {
      kind: 'failed',
      message: `POST 127.0.0.1:${port}/-/reload ${message}`,
      appReached: true,
      ...(late && { late }),
    });
  });
}

test('a closed port means that the app is absent and was not reached', async (t) => {
  holdClock(t);
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  const result = await askApp(post(port), {
    ...CONTEXT,
    timeoutMs: 1000,
    signal: new AbortController().signal,
  });
  assert.deepEqual(result, {
    kind: 'failed',
    message: `POST 127.0.0.1:${port}/-/reload could not connect: connect ECONNREFUSED 127.0.0.1:${port}`,
    appReached: false,
    absent: true,
  });
});

test('2xx is an answer; method, path, headers arrive as given', async (t) => {
  holdClock(t);
  let got: unknown;
  const port = await serve(t, (request, response) => {
    got = [request.method, request.url, request.headers['x-token'], request.headers.host];
    response.writeHead(202).end('ok');
  });
  const result = await askApp(
    { ...post(port), method: 'PUT', headers: [{ name: 'X-Token', value: 'abc' }] },
    { ...CONTEXT, timeoutMs: 1000, signal: new AbortController().signal },
  );
  assert.equal(result.kind === 'answer' && result.body.toString(), 'ok');
  assert.deepEqual(got, ['PUT', '/-/reload', 'abc', `127.0.0.1:${port}`]);
});

test('an invalid header is refused before the request is sent', async (t) => {
  const port = await serve(t, () => undefined);
  const result = await askApp(
    { ...post(port), headers: [{ name: 'X', value: 'a\r\nb' }] },
    { ...CONTEXT, timeoutMs: 1000, signal: new AbortController().signal },
  );
  assert.equal(
    result.kind === 'failed' && !result.appReached && /cannot be asked/.test(result.message),
    true,
  );
});

test('an aborted request ends at once', async (t) => {
  const port = await serve(t, () => undefined);
  const controller = new AbortController();
  const result = askApp(post(port), { ...CONTEXT, timeoutMs: 60_000, signal: controller.signal });
  controller.abort();
  assert.deepEqual(await result, {
    kind: 'failed',
    message: `POST 127.0.0.1:${port}/-/reload was left`,
    appReached: false,
  });
});

const verify = (port: number, more: Partial<Extract<Verify, { kind: 'http' }>> = {}) =>
  ({ kind: 'http', port, path: '/version', jsonPath: null, equals: 'Revision', ...more }) as const;

for (const [title, body, more, expected, message] of [
  ['the whole body, trimmed, is the revision', ' r2\n', {}, 'r2', null],
  [
    'a value in JSON is it',
    '{"config":[{"version":2}]}',
    { jsonPath: "$.config[0]['version']" },
    '2',
    null,
  ],
  ['the old one is shown', 'r1', {}, 'r2', 'answered "r1" for 0.1s, not "r2"'],
  [
    'no JSON is shown',
    '<html>',
    { jsonPath: '$.version' },
    'r2',
    'answered no JSON ("<html>") for 0.1s, not "r2"',
  ],
  [
    'nothing is there',
    '{"other":1}',
    { jsonPath: '$.version' },
    'r2',
    'answered nothing at $.version for 0.1s, not "r2"',
  ],
  [
    'a Secret’s value is not shown',
    'hunter1',
    { equals: { source: 'secrets/tls', key: 'a' } },
    'hunter2',
    'did not answer with the value expected within 0.1s',
  ],
] as const) {
  test(`verify over http: ${title}`, async (t) => {
    holdClock(t);
    const port = await serve(t, (_, response) => response.end(body));
    const check = await checkOverHttp(verify(port, more), expected, 100, {
      ...CONTEXT,
      timeoutMs: 1000,
      signal: new AbortController().signal,
    });
    if (message === null) return assert.deepEqual(check, { kind: 'proved' });
    assert.ok(
      check.kind === 'not yet' &&
        check.message.startsWith(`GET 127.0.0.1:${port}/version ${message}`),
      JSON.stringify(check),
    );
    assert.doesNotMatch(check.message, /hunter/);
  });
}

for (const [title, jsonPath, body, message] of [
  [
    'a value that is not the one expected',
    null,
    'r1 of hunter2',
    'answered something else for 0.1s, not "r2"',
  ],
  [
    'an answer that is not valid JSON',
    '$.version',
    'hunter2',
    'answered no JSON for 0.1s, not "r2"',
  ],
] as const) {
  test(`verify over http: ${title} is not quoted where the app has a Secret`, async (t) => {
    holdClock(t);
    const port = await serve(t, (_, response) => response.end(body));
    const check = await checkOverHttp(verify(port, { jsonPath }), 'r2', 100, {
      ...CONTEXT,
      quote: () => null,
      timeoutMs: 1000,
      signal: new AbortController().signal,
    });
    assert.equal(
      check.kind === 'not yet' ? check.message : '',
      `GET 127.0.0.1:${port}/version ${message}`,
    );
  });
}

function post(port: number): AppRequest {
  return { port, path: '/-/reload', method: 'POST', headers: [] };
}

async function serve(t: TestContext, answer: Answer): Promise<number> {
  const server = http.createServer(answer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

/** Writes one byte in each turn of the event loop. */
function drip(response: http.ServerResponse): void {
  if (response.destroyed) return;
  response.write('x');
  setImmediate(drip, response);
}

function flood(response: http.ServerResponse): void {
  const more = () => {
    if (!response.destroyed && response.write('x'.repeat(16 * 1024))) setImmediate(more);
  };
  response.on('drain', more);
  more();
}

function breakOff(response: http.ServerResponse): void {
  response.writeHead(200, { 'content-length': '100' }).write('half');
  setImmediate(() => response.destroy());
}
