import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { test } from 'node:test';
import { stopReadingAfter } from './listener.ts';

const GET = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n';
const CHUNKED = `POST / HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\n${'1\r\na\r\n'.repeat(1_000)}0\r\n\r\n`;

for (const [what, sent, last, expected] of [
  ['of 1,000 requests in one write, only the first is read', GET.repeat(1_000), 1, { requests: 1, chunks: 0 }],
  ['the body of the last request is not read', CHUNKED, 1, { requests: 1, chunks: 0 }],
  ['a request before the last one is read with its body', CHUNKED + GET.repeat(1_000), 2, { requests: 2, chunks: 1_000 }],
] as const)
  test(what, async (t) => {
    const read = { requests: 0, chunks: 0 };
    const server = createServer((request, response) => {
      read.requests += 1;
      request.on('data', ({ length }: Buffer) => (read.chunks += length));
      setImmediate(() => response.writeHead(200, { connection: 'close' }).end());
    });
    stopReadingAfter(server, (_, nth) => nth === last);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {});
    t.after(() => (client.destroy(), server.close()));
    client.write(sent);
    const [answer] = await once(client, 'data');
    assert.match(String(answer), /^HTTP\/1.1 200/);
    assert.deepEqual(read, expected);
  });
