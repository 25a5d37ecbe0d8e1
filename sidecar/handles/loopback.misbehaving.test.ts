/** Misbehaving servers. Each must cause a one-line refusal within the timeout. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import net, { type AddressInfo, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import tls from 'node:tls';
import { gzipSync } from 'node:zlib';
import { markQuote, withoutMarks, withoutQuotes } from '../../lib/text/quote.ts';
import { holdClock } from '../../test/support/held-clock.ts';
import { skipUnlessIpv6 } from '../../test/support/skip-unless.ts';
import { testCa } from '../testing/certificate.ts';
import { askApp } from './loopback.ts';
import { checkOverHttp } from './verify.ts';

const CONTEXT = { quote: (text: string) => text.replaceAll('hunter2', '…'), logins: '/nowhere' };

type Behaviour = (socket: Socket) => void;

/** The sidecar reads far less than this, but the kernel buffers several megabytes on each side. */
const MAX_SENT_BYTES = 16 * 1024 * 1024;
const OK = 'HTTP/1.1 200 OK\r\n';

const staysSilent: Behaviour = () => undefined;
const sends =
  (...pieces: readonly (string | Buffer)[]): Behaviour =>
  (socket) => {
    for (const piece of pieces) socket.write(piece);
  };
const sendsAndCloses =
  (...pieces: readonly (string | Buffer)[]): Behaviour =>
  (socket) => {
    sends(...pieces)(socket);
    socket.end();
  };

const REFUSED: readonly (readonly [
  title: string,
  behaviour: Behaviour,
  message: string | RegExp,
])[] = [
  ['answers 500', sends('HTTP/1.1 500 X\r\nContent-Length: 4\r\n\r\nno 1'), 'answered 500: no 1'],
  [
    'answers 404 without a body',
    sends('HTTP/1.1 404 X\r\nContent-Length: 0\r\n\r\n'),
    'answered 404',
  ],
  [
    'answers an unknown status',
    sends('HTTP/1.1 999 X\r\nContent-Length: 0\r\n\r\n'),
    'answered 999',
  ],
  [
    'redirects',
    sends('HTTP/1.1 301 X\r\nLocation: http://example.com/\r\nContent-Length: 0\r\n\r\n'),
    'answered 301: redirects are not followed',
  ],
  [
    'switches protocols',
    sends('HTTP/1.1 101 X\r\nUpgrade: x\r\nConnection: upgrade\r\n\r\n'),
    'answered 101: that is another protocol',
  ],
  [
    'says 100 for ever',
    (socket) => repeat(socket, 'HTTP/1.1 100 Continue\r\n\r\n'),
    'did not answer within 0.3s',
  ],
  ['hangs before its headers', staysSilent, 'did not answer within 0.3s'],
  ['hangs in its headers', sends(`${OK}X: y\r\n`), 'did not answer within 0.3s'],
  [
    'hangs after its headers',
    sends(`${OK}Content-Length: 5\r\n\r\n`),
    'did not answer within 0.3s',
  ],
  [
    'drips its headers',
    (socket) => drip(socket, 'HTTP/1.1 200 OK and many more words of it'),
    'did not answer within 0.3s',
  ],
  [
    'drips its body',
    (socket) => (sends(`${OK}\r\n`)(socket), drip(socket, 'x')),
    'did not answer within 0.3s',
  ],
  [
    'has a body that is too large',
    sends(`${OK}Content-Length: 65537\r\n\r\n`, Buffer.alloc(65_537, 'x')),
    'answered 200 with more than 64 KiB',
  ],
  [
    'has chunks without an end',
    (socket) => (
      sends(`${OK}Transfer-Encoding: chunked\r\n\r\n`)(socket), repeat(socket, chunk(16_384))
    ),
    'answered 200 with more than 64 KiB',
  ],
  [
    'has trailers without an end',
    (socket) => (
      sends(`${OK}Transfer-Encoding: chunked\r\n\r\n0\r\n`)(socket), repeat(socket, 'X: y\r\n')
    ),
    /^did not answer with HTTP: .*overflow/i,
  ],
  [
    'has an invalid chunk',
    sends(`${OK}Transfer-Encoding: chunked\r\n\r\nzz\r\nxx\r\n`),
    /^did not answer with HTTP: Parse Error: Invalid character in chunk size$/,
  ],
  [
    'has headers without an end',
    (socket) => (sends(OK)(socket), repeat(socket, 'X: y\r\n')),
    /^did not answer with HTTP: Parse Error: Header overflow$/,
  ],
  [
    'has a header that is too large',
    sends(`${OK}X: ${'y'.repeat(20_000)}\r\n\r\n`),
    /^did not answer with HTTP: Parse Error: Header overflow$/,
  ],
  [
    'has an invalid status line',
    sends('HELLO\r\n\r\n'),
    /^did not answer with HTTP: Parse Error: Expected HTTP\//,
  ],
  [
    'has an invalid length',
    sends(`${OK}Content-Length: -1\r\n\r\n`),
    /^did not answer with HTTP: Parse Error: Invalid character in Content-Length$/,
  ],
  [
    'has two lengths',
    sends(`${OK}Content-Length: 1\r\nContent-Length: 2\r\n\r\nxx`),
    /^did not answer with HTTP: Parse Error/,
  ],
  [
    'sends more than it promises',
    sends(`${OK}Content-Length: 2\r\n\r\nok, and more of it`),
    /^did not answer with HTTP: Parse Error: Expected HTTP\//,
  ],
  [
    'promises more than it sends',
    sendsAndCloses(`${OK}Content-Length: 100\r\n\r\nhalf`),
    'broke off: aborted',
  ],
  [
    'resets in its headers',
    (socket) => (sends('HTTP/1.1 20')(socket), setImmediate(() => socket.resetAndDestroy())),
    /^broke off: (read ECONNRESET|socket hang up)$/,
  ],
  [
    'resets in its body',
    (socket) => socket.write(`${OK}Content-Length: 9\r\n\r\nhalf`, () => socket.resetAndDestroy()),
    /^broke off: (aborted|read ECONNRESET)$/,
  ],
  ['closes without a word', (socket) => void socket.end(), 'broke off: socket hang up'],
  [
    'answers with colours and a bell',
    sends('HTTP/1.1 400 X\r\nContent-Length: 15\r\n\r\n\u001b[31mred\u0007\r\nmore'),
    String.raw`answered 400: \u001b[31mred\u0007`,
  ],
  [
    'repeats what is secret',
    sends('HTTP/1.1 400 X\r\nContent-Length: 14\r\n\r\nbad: "hunter2"'),
    'answered 400: bad: "…"',
  ],
];

for (const [title, behaviour, message] of REFUSED) {
  test(`a server that ${title} refuses the reload`, async (t) => {
    const clock = holdClock(t);
    const hangs = message === 'did not answer within 0.3s';
    const { port, sent } = await listen(t, (socket) => {
      behaviour(socket);
      if (hangs) void clock.turnBetweenReads(300);
    });
    const answer = await askApp(post(port), {
      ...CONTEXT,
      timeoutMs: 300,
      signal: new AbortController().signal,
    });
    assert.ok(answer.kind === 'failed' && answer.appReached, JSON.stringify(answer));
    const reason = answer.message.replace(`POST 127.0.0.1:${port}/-/reload `, '');
    if (typeof message === 'string') assert.equal(reason, message);
    else assert.match(reason, message);
    assert.match(answer.message, /^[\x20-\x7e…]{1,400}$/);
    assert.ok(sent() < MAX_SENT_BYTES, `it could send ${sent()} bytes`);
  });
}

test('a server that resets the connection at once fails the request, but does not count as absent', async (t) => {
  const server = net.createServer((socket) => void socket.resetAndDestroy());
  const answer = await askApp(post(await portOf(t, server)), {
    ...CONTEXT,
    timeoutMs: 30_000,
    signal: new AbortController().signal,
  });
  assert.ok(answer.kind === 'failed' && answer.absent !== true, JSON.stringify(answer));
  assert.match(
    answer.message,
    /(could not connect: connect|broke off: read) ECONNRESET|broke off: socket hang up/,
  );
});

test('plain HTTP to a TLS port fails', async (t) => {
  const ca = await testCa();
  const server = tls.createServer(await ca.issue(['127.0.0.1']));
  const port = await portOf(t, server);
  const answer = await askApp(post(port), {
    ...CONTEXT,
    timeoutMs: 30_000,
    signal: new AbortController().signal,
  });
  assert.ok(answer.kind === 'failed', JSON.stringify(answer));
  assert.match(
    answer.message,
    /\/-\/reload (did not answer with HTTP: Parse Error: Expected HTTP\/.*|broke off: .*)$/,
  );
});

const UNPROVED: readonly (readonly [
  title: string,
  headers: string,
  body: string | Buffer,
  shown: string,
])[] = [
  [
    'another type than JSON',
    'Content-Type: text/html',
    '<html>r2</html>',
    'no JSON ("<html>r2</html>")',
  ],
  ['JSON that is cut', '', '{"version":"r', String.raw`no JSON ("{\"version\":\"r")`],
  ['JSON with that key twice', '', '{"version":"r2","version":"r1"}', '"r1"'],
  ['JSON nested deeply', '', `${'['.repeat(32_000)}${']'.repeat(32_000)}`, 'nothing at $.version'],
  [
    'JSON whose value is nested deeply',
    '',
    `{"version":${'['.repeat(32_000)}${']'.repeat(32_000)}}`,
    '"[',
  ],
  ['an inherited key', '', '{"__proto__":{"version":"r2"}}', 'nothing at $.version'],
  ['bytes that are not UTF-8', '', Buffer.from([0x7b, 0xff, 0xfe]), 'bytes that are not UTF-8'],
  [
    'gzip that nobody asked for',
    'Content-Encoding: gzip',
    gzipSync('{"version":"r2"}'),
    'a body in "gzip" (the sidecar does not decode it)',
  ],
  ['nothing at all', '', '', 'no JSON ("")'],
];

for (const [title, headers, body, shown] of UNPROVED) {
  test(`verification does not pass if the app answers with ${title}`, async (t) => {
    const length = `Content-Length: ${Buffer.byteLength(body)}\r\n`;
    const { port } = await listen(
      t,
      sends(`${OK}${length}${headers === '' ? '' : `${headers}\r\n`}\r\n`, body),
    );
    const check = await verifyAt(port);
    assert.ok(
      check.kind === 'not yet' &&
        withoutMarks(check.message).startsWith(`GET 127.0.0.1:${port}/version answered ${shown}`),
      JSON.stringify(check),
    );
    // For a pod with a Secret, the operator must find each quote of the app.
    const quotesLeft = withoutQuotes(check.message).match(/"[^"]*"?/g);
    assert.deepEqual(quotesLeft, ['"r2"'], 'only the expected value is left');
  });
}

test('each request uses a new connection, so a server may close it despite keep-alive', async (t) => {
  const { port } = await listen(
    t,
    sendsAndCloses(`${OK}Connection: keep-alive\r\nContent-Length: 16\r\n\r\n{"version":"r2"}`),
  );
  for (let i = 0; i < 3; i++) assert.deepEqual(await verifyAt(port), { kind: 'proved' });
});

test('an app that listens on IPv6 alone is asked there', async (t) => {
  const reason = await skipUnlessIpv6();
  if (reason) return t.skip(reason);
  const server = net.createServer((socket) =>
    sends(`${OK}Content-Length: 16\r\n\r\n{"version":"r2"}`)(socket),
  );
  const port = await portOf(t, server, '::1');
  assert.deepEqual(await verifyAt(port), { kind: 'proved' });
});

function verifyAt(port: number) {
  const verify = {
    kind: 'http',
    port,
    path: '/version',
    jsonPath: '$.version',
    equals: 'Revision',
  } as const;
  return checkOverHttp(verify, 'r2', 100, {
    ...CONTEXT,
    quote: markQuote,
    timeoutMs: 30_000,
    signal: new AbortController().signal,
  });
}

function post(port: number) {
  return { port, path: '/-/reload', method: 'POST', headers: [] };
}

async function listen(
  t: TestContext,
  behaviour: Behaviour,
): Promise<{ readonly port: number; readonly sent: () => number }> {
  const sockets: Socket[] = [];
  const server = net.createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => undefined);
    // Respond only after the request has arrived.
    socket.once('data', () => behaviour(socket));
  });
  const port = await portOf(t, server);
  t.after(() => sockets.forEach((socket) => socket.destroy()));
  return { port, sent: () => sockets.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0) };
}

async function portOf(t: TestContext, server: net.Server, host = '127.0.0.1'): Promise<number> {
  server.listen(0, host);
  await once(server, 'listening');
  t.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}

function repeat(socket: Socket, text: string): void {
  // Write in large batches, because it takes megabytes to fill the kernel's buffers.
  const texts = text.repeat(Math.ceil(16_384 / text.length));
  const more = (): void => {
    while (!socket.destroyed && socket.write(texts));
  };
  socket.on('drain', more);
  more();
}

/** Writes one character in each turn of the event loop. */
function drip(socket: Socket, text: string, at = 0): void {
  if (!socket.writable) return;
  socket.setNoDelay().write(text[at % text.length] ?? '');
  setImmediate(drip, socket, text, at + 1);
}

function chunk(bytes: number): string {
  return `${bytes.toString(16)}\r\n${'x'.repeat(bytes)}\r\n`;
}
