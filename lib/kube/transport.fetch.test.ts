/** client-node sends with `fetch`, which is made for browsers. These tests cover its habits. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { NO_TIMEOUT_MS } from '../process/testing/no-timeout.ts';
import { connectAs } from './client.ts';

test('a field that client-node does not know survives a write and its answer', async (t) => {
  const kube = await start(t, (request, response) => request.pipe(response));
  const pod = { apiVersion: 'v1', kind: 'Pod', spec: { future: 'ü' } };
  assert.deepEqual(await kube.replace('/api/v1/namespaces/n/pods/a', pod), pod);
});

test('a redirect is not followed', async (t) => {
  const paths: unknown[] = [];
  const kube = await start(t, ({ url }, response) => {
    paths.push(url);
    response.writeHead(307, { location: '/api/v1/secrets' }).end();
  });
  await assert.rejects(kube.get('/proxy'), /redirect/);
  await assert.rejects(kube.watch('/proxy', { signal: t.signal }), /redirect/);
  assert.deepEqual(paths, ['/proxy', '/proxy?watch=true']);
});

for (const [status, message] of [
  [407, /407 Proxy Authentication Required$/],
  [421, /421 Misdirected Request$/],
] as const)
  test(`a ${status} is an outage that names its status`, async (t) => {
    const kube = await start(t, (_, response) => response.writeHead(status).end());
    const expected = { kind: 'outage', status: null, reason: 'NoAnswer', message };
    await assert.rejects(kube.get('/pods'), expected);
    await assert.rejects(kube.watch('/pods', { signal: t.signal }), expected);
  });

test('a write that gets a 401 is a refusal, and is sent once', async (t) => {
  let requests = 0;
  const kube = await start(t, (_, response) => {
    requests += 1;
    response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
  });
  await assert.rejects(kube.create('/pods', {}), { kind: 'refusal', status: 401 });
  assert.equal(requests, 1);
});

test('a port that browsers refuse is dialed', async (t) => {
  const kube = connectTo(t, 1);
  await assert.rejects(kube.get('/version'), { reason: 'ECONNREFUSED', message: /127.0.0.1:1$/ });
});

test('an answer that breaks off has the code of the network error', async (t) => {
  const kube = await start(t, ({ socket }, response) => response.write('{', () => socket.end()));
  await assert.rejects(kube.get('/pods'), { kind: 'outage', reason: 'UND_ERR_SOCKET' });
  await assert.rejects(kube.list('/pods', { maxSize: 100 }), { reason: 'UND_ERR_SOCKET' });
  const watch = await kube.watch('/pods', { signal: t.signal });
  await assert.rejects(text(watch), { code: 'UND_ERR_SOCKET' });
});

test('after a garbage collection, a watch still delivers, and an abort closes it', async (t) => {
  const closed = Promise.withResolvers<void>();
  const kube = await start(t, (_, response) => response.on('close', closed.resolve).write('event'));
  const stop = new AbortController();
  const watch = (await kube.watch('/pods', { signal: stop.signal }))[Symbol.asyncIterator]();
  setFlagsFromString('--expose-gc');
  for (let i = 0; i < 3; i++) {
    runInNewContext('gc()');
    await setImmediate();
  }
  assert.equal(Buffer.from((await watch.next()).value).toString(), 'event');
  const next = watch.next();
  stop.abort(new Error('enough'));
  await assert.rejects(next);
  await closed.promise;
});

test('a reader that leaves a watch closes its connection', async (t) => {
  const closed = Promise.withResolvers<void>();
  const kube = await start(t, (_, response) => response.on('close', closed.resolve).write('event'));
  for await (const _ of await kube.watch('/pods', { signal: t.signal })) break;
  await closed.promise;
});

async function start(t: TestContext, answer: RequestListener) {
  const server = createServer(answer);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return connectTo(t, (server.address() as AddressInfo).port);
}

function connectTo(t: TestContext, port: number) {
  const server = new URL(`http://127.0.0.1:${port}`);
  const read = async () => ({ headers: {}, route: { type: 'none' } as const });
  const kube = connectAs(
    { server, namespace: 'n', read },
    { version: 'test', timeoutMs: NO_TIMEOUT_MS },
  );
  t.after(kube.close);
  return kube;
}
