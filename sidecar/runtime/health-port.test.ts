import assert from 'node:assert/strict';
import { once } from 'node:events';
import type http from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { until } from '../../test/support/until.ts';
import { serveHealth } from './health-port.ts';

const ready = () => ({ ready: true, message: '' });
/** For tests in which no connection is meant to time out. */
const NO_TIMEOUTS = { headersTimeout: 0, requestTimeout: 0 };

test('a health port that is in use is reported, and bound once it is free', async (t) => {
  const other = net.createServer().listen(0);
  await once(other, 'listening');
  const { port } = other.address() as AddressInfo;
  const { promise: listening, resolve } = Promise.withResolvers<number>();
  const message = await new Promise<string>((failed) => {
    const server = serveHealth(port, ready, resolve, (error) => failed(error.message));
    Object.assign(server, NO_TIMEOUTS);
    t.after(() => server.close());
  });
  assert.match(message, /EADDRINUSE/);
  other.close();
  assert.equal(await listening, port);
  assert.equal((await fetch(`http://127.0.0.1:${port}/startup`)).status, 200);
});

test('a client that never finishes its request is disconnected', async (t) => {
  const socket = net.connect(await listen(t), '127.0.0.1').on('error', () => undefined);
  socket.write('GET /startup HTTP/1.1\r\nX: ');
  socket.resume();
  await once(socket, 'close');
});

test('beyond 32 connections the oldest is closed, so the kubelet always gets an answer', async (t) => {
  const port = await listen(t, NO_TIMEOUTS);
  const sockets = Array.from({ length: 40 }, () =>
    net.connect(port, '127.0.0.1').on('error', () => undefined),
  );
  t.after(() => sockets.forEach((socket) => socket.destroy()));
  await Promise.all(sockets.map((socket) => once(socket.resume(), 'connect')));
  assert.equal((await fetch(`http://127.0.0.1:${port}/startup`)).status, 200);
  // 40 idle connections and the probe make 41, which is nine over the limit.
  await until('nine are hung up on', () => sockets.filter(({ closed }) => closed).length >= 9);
});

function listen(t: TestContext, timeouts = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const server: http.Server = serveHealth(0, ready, resolve, reject);
    Object.assign(server, timeouts);
    t.after(() => {
      server.closeAllConnections();
      server.close();
    });
  });
}
