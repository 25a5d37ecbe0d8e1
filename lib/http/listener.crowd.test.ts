/** Tests the sockets of a listener that expects thousands of clients at once. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type ListenOptions, Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { freePorts } from '../../test/support/free-ports.ts';
import { machineClock } from '../process/process.ts';
import { LISTENER_LIMITS } from './connection-queue.ts';
import { createListener } from './listener.ts';

const host = '127.0.0.1';

async function aListener(t: TestContext, port: number) {
  const listener = await createListener({
    host,
    port,
    limits: LISTENER_LIMITS,
    clock: machineClock,
    enter: (socket) => socket.end('hello'),
    expectsCrowd: true,
  });
  t.after(listener.close);
  return listener;
}

test('a crowd is served by several sockets, and all of them close', async (t) => {
  const [port = 0] = await freePorts(1);
  const { mock } = t.mock.method(Server.prototype, 'listen');
  const listener = await aListener(t, port);
  const listening = mock.calls.filter(({ result }) => result?.listening);
  assert.equal(listening.length, process.platform === 'linux' ? 8 : 1);
  assert.equal(listener.lacksSockets, process.platform !== 'linux');
  const answers = await Promise.all(Array.from({ length: 40 }, () => text(connect(port, host))));
  assert.deepEqual(new Set(answers), new Set(['hello']));

  await listener.close();
  await assert.rejects(once(connect(port, host), 'connect'), { code: 'ECONNREFUSED' });
});

test('a crowd is served although the kernel refuses to share a port', async (t) => {
  const [port = 0] = await freePorts(1);
  const listen = Reflect.get(Server.prototype, 'listen');
  t.mock.method(Server.prototype, 'listen', function (this: Server, ...args: [ListenOptions]) {
    if (args[0].reusePort) this.emit('error', new Error('ENOTSUP'));
    else Reflect.apply(listen, this, args);
  });
  const { lacksSockets } = await aListener(t, port);
  assert.equal(lacksSockets, true);
  assert.equal(await text(connect(port, host)), 'hello');
});

test('a port that another server has taken is an error', async (t) => {
  const { port } = await aListener(t, 0);
  await assert.rejects(aListener(t, port), { code: 'EADDRINUSE' });
});
