import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { readHead, sendAnswer } from './request-head.ts';

const GET = 'GET /a HTTP/1.1\r\nHost: a:80\r\n\r\n';
const HEAD = { method: 'GET', url: '/a', headers: { host: 'a:80' } };

for (const [title, writes, expected] of [
  ['of 1,000 requests in one write, only the first is read', [GET.repeat(1_000)], HEAD],
  ['a head that comes byte by byte is read', GET.split(''), HEAD],
  [
    'a head of more than 16 KiB is not read',
    [`GET /${'a'.repeat(16_384)} HTTP/1.1\r\n\r\n`],
    'too large',
  ],
  ['another protocol is malformed', ['PRI * HTTP/2.0\r\n\r\n'], 'malformed'],
] as const)
  test(title, async (t) => {
    const heads: unknown[] = [];
    const server = createServer((socket) =>
      readHead(socket, (head) => {
        heads.push(head);
        sendAnswer(socket, { status: 200, body: 'ü' });
      }),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const client = connect({
      port: (server.address() as AddressInfo).port,
      host: '127.0.0.1',
      noDelay: true,
    });
    await once(client, 'connect');
    const answer = text(client);
    for (const write of writes) await setImmediate(client.write(write));
    assert.match(await answer, /^HTTP\/1.1 200 OK\r\n.*content-length: 2\r\n\r\nü$/s);
    assert.deepEqual(heads, [expected]);
  });
