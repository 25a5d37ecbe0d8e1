import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:http';
import { connect, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import {
  METRICS_LIMITS,
  metricsEndpoints,
  type Endpoints,
  PROBE_LIMITS,
  probeEndpoints,
  serveHttp,
} from './endpoints.ts';
import { type Clock, machineClock } from '../process/process.ts';
import type { Limits } from './listener.ts';
import { turnedClock } from '../process/testing/turned-clock.ts';

const metrics = { metrics: async () => 'up 1\n', contentType: 'text/plain' };

for (const [what, path, endpoints, limits] of [
  ['probes', '/healthz', probeEndpoints(() => null), PROBE_LIMITS],
  ['metrics', '/metrics', metricsEndpoints(metrics, Date.now), METRICS_LIMITS],
] as const) {
  test(`${what}: a stranger who holds 300 connections and says nothing, or half of something, keeps nobody else from an answer`, async (t) => {
    const { ask, crowd } = await served(t, endpoints, limits);
    await crowd('127.0.0.2', 300);
    assert.equal(await ask(path), 200);
  });

  test(`${what}: strangers of ten addresses who fill it all make room for one who has no connection`, async (t) => {
    // None of them is cut because it takes too long.
    const { ask, crowd } = await served(
      t,
      endpoints,
      { ...limits, timeoutMs: 3_600_000 },
      machineClock,
    );
    for (let i = 10; i < 20; i++) await crowd(`127.0.0.${i}`, 40);
    assert.equal(await ask(path), 200);
  });
}

test('who takes the metrics and does not read them is cut off, and what was kept for it is free again', async (t) => {
  const clock = turnedClock();
  const long = { ...metrics, metrics: async () => 'x'.repeat(64 << 20) };
  const { port } = await served(t, metricsEndpoints(long, Date.now), METRICS_LIMITS, clock);
  const reader = connect({ port, host: '127.0.0.1' }).on('error', () => {});
  reader.write('GET /metrics HTTP/1.1\r\nhost: a\r\n\r\n');
  await once(reader, 'readable');
  clock.turn(METRICS_LIMITS.timeoutMs);
  const closed = once(reader, 'close');
  reader.resume();
  await closed;
  assert.ok(reader.bytesRead < 64 << 20);
});

test('metrics are made anew for a tenth of the time at most, however many ask', async () => {
  let [now, made] = [0, 0];
  const text = async () => {
    now += 100;
    return `made ${++made}`;
  };
  const endpoint = metricsEndpoints({ ...metrics, metrics: text }, () => now)['/metrics'];
  const body = async () => (await endpoint?.())?.body;
  assert.deepEqual(await Promise.all([body(), body(), body()]), ['made 1', 'made 1', 'made 1']);
  now += 800;
  assert.equal(await body(), 'made 1');
  now += 100;
  assert.equal(await body(), 'made 2');
});

test('where there is a token, the metrics are told to nobody without it', async () => {
  const endpoint = metricsEndpoints(metrics, Date.now, 's3cret')['/metrics'];
  const asked = [undefined, 'Bearer other', 'Bearer s3cret'].map(
    async (authorization) => (await endpoint?.(authorization))?.status,
  );
  assert.deepEqual(await Promise.all(asked), [401, 401, 200]);
});

async function served(
  t: TestContext,
  endpoints: Endpoints,
  limits: Limits,
  clock: Clock = turnedClock(),
) {
  const http = await serveHttp(0, endpoints, limits, clock);
  const sockets: Socket[] = [];
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    void http.close();
  });
  return {
    port: http.port,
    ask: async (path: string) => {
      const [response] = await once(
        get({ port: http.port, host: '127.0.0.1', path, agent: false }),
        'response',
      );
      response.resume();
      return response.statusCode as number;
    },
    crowd: async (localAddress: string, many: number) => {
      const more = Array.from({ length: many }, (_, i) => {
        const socket = connect({ port: http.port, host: '127.0.0.1', localAddress }).on(
          'error',
          () => {},
        );
        if (i % 2) socket.write('GET /healthz HTTP/1.1\r\nhost:');
        return socket;
      });
      sockets.push(...more);
      await Promise.all(more.map((socket) => once(socket, 'connect')));
    },
  };
}

test('a connection gets one page, however many requests it sends at once', async (t) => {
  let made = 0;
  const { port } = await served(
    t,
    { '/': () => ({ status: 200, type: 'text/plain', body: `${++made}` }) },
    METRICS_LIMITS,
  );
  const client = connect({ port, host: '127.0.0.1' }).on('error', () => {});
  client.write('GET / HTTP/1.1\r\nhost: a\r\n\r\n'.repeat(1_000));
  await new Promise((closed) => client.resume().once('close', closed));
  assert.equal(made, 1);
});
