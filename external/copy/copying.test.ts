/**
 * Tests when the program polls. The fake Consul servers never answer a request with `index`, which
 * is a long poll.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { until } from '../../test/support/until.ts';
import { aProgramWithoutTimeouts } from '../testing/a-program.ts';
import { aConfig, aSource } from '../testing/a-shop.ts';

test('editing the spec cancels the long poll and sends the new request at once', async (t) => {
  const server = await aSource(t);
  server.answers((request, response) => {
    if (!request.url?.includes('index'))
      response
        .writeHead(200, { 'x-consul-index': '7' })
        .end('[{"Key":"a/x","Value":"MQ==","ModifyIndex":7}]');
  });
  const { apply } = aProgramWithoutTimeouts(t);
  const config = aConfig({ consul: { address: server.address, prefix: 'a/' } });
  apply(config);
  await until('the long poll has arrived', () => server.asked.length >= 2);
  const [, waiting] = server.asked;
  assert.ok(waiting);
  assert.match(waiting.url ?? '', /^\/v1\/kv\/a\/\?recurse=true&index=7/);
  const ended = once(waiting.socket, 'close');
  apply({
    ...config,
    metadata: { ...config.metadata, generation: 2 },
    spec: aConfig({ consul: { address: server.address, key: 'b' } }).spec,
  });
  await ended;
  await until('the new request has arrived', () => server.asked.length >= 3);
  assert.equal(server.asked[2]?.url, '/v1/kv/b');
});

test('a failing server is polled at most once a second, and the status gives the reason', async (t) => {
  const server = await aSource(t);
  server.answers((_, response) => response.writeHead(500).end());
  const { apply, statuses } = aProgramWithoutTimeouts(t);
  // The second counts from the start of a poll. The first request may arrive much later.
  const firstPollAt = performance.now();
  apply(aConfig({ http: { address: server.address, file: 'a' } }));
  await server.next();
  await server.next();
  const elapsedMs = performance.now() - firstPollAt;
  assert.ok(elapsedMs >= 990, `after ${elapsedMs} ms`);
  const [condition] = statuses[0]?.conditions ?? [];
  assert.equal(condition?.status, 'False');
  assert.equal(statuses[0]?.observedGeneration, 1);
  assert.equal(condition?.reason, 'Unreachable');
});

test('the status reports an invalid address, such as a port out of range', async (t) => {
  const { apply, statuses } = aProgramWithoutTimeouts(t);
  apply(aConfig({ http: { address: 'http://config.example.com:99999/a', file: 'a' } }));
  await until('the status is written', () => statuses.length > 0);
  assert.equal(statuses[0]?.conditions?.[0]?.reason, 'AddressRefused');
});

test('Retry-After is honored even if a change notification arrives', async (t) => {
  const server = await aSource(t);
  const answeredAt: number[] = [];
  server.answers((_, response) => {
    answeredAt.push(performance.now());
    response.writeHead(429, { 'retry-after': '4' }).end();
  });
  const { apply, pollNow } = aProgramWithoutTimeouts(t);
  apply(aConfig({ http: { address: server.address, file: 'a' } }));
  await server.next();
  const hinting = setInterval(() => pollNow('shop/app'), 100);
  t.after(() => clearInterval(hinting));
  await server.next();
  const [first = 0, second = 0] = answeredAt;
  assert.ok(second - first >= 3_900);
});

test('an ExternalConfig that is being deleted does not create its ConfigMap', async (t) => {
  const server = await aSource(t);
  server.answers((_, response) => response.end('limit: 5'));
  const { apply, shop } = aProgramWithoutTimeouts(t);
  const config = aConfig({ http: { address: server.address, file: 'a' } });
  apply({ ...config, metadata: { ...config.metadata, deletionTimestamp: '2026-12-22T12:00:00Z' } });
  apply({
    ...config,
    metadata: { ...config.metadata, name: 'other' },
    spec: { ...config.spec, to: { configMap: { name: 'other' } } },
  });
  await until('the other one is copied', () => shop.writes.length > 0);
  assert.deepEqual(shop.writes, ['create other']);
});

test('long polls leave workers free: the 101st ExternalConfig is copied and reacts to a hint', async (t) => {
  const server = await aSource(t);
  // Consul sends values in base64: MQ== is "1", and Mg== is "2".
  let value = 'MQ==';
  server.answers((request, response) => {
    if (!request.url?.includes('index'))
      response.writeHead(200, { 'x-consul-index': '7' }).end(`[{"Key":"a","Value":"${value}"}]`);
  });
  const { apply, shop, pollNow } = aProgramWithoutTimeouts(t);
  const applyNamed = (name: string) => {
    const config = aConfig(
      { consul: { address: server.address, key: name } },
      { to: { configMap: { name } }, refresh: '1h' },
    );
    apply({ ...config, metadata: { ...config.metadata, name } });
  };
  for (let at = 0; at < 100; at++) applyNamed(`app-${at}`);
  // A namespace has 100 workers, of which at most 80 may wait in a long poll.
  const waiting = () => server.asked.filter(({ url }) => url?.includes('index')).length;
  await until('all are copied, and most wait', () => shop.writes.length === 100 && waiting() >= 80);
  applyNamed('late');
  await until('the late one is copied', () => shop.writes.includes('create late'));
  value = 'Mg==';
  pollNow('shop/late');
  await until('the change is copied', () => shop.read('configmaps', 'late')?.data?.['a'] === '2');
  assert.equal(waiting(), 80);
});
