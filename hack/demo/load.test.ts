/**
 * Tests the demo's load generator, at 100 requests a second. The app responds with its version and
 * the name of its pod. `until` waits up to 20 s for a result other than null.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { startLoad } from './load.ts';
import { until } from './kubectl.ts';

test('every request has a connection of its own, and what is not answered 200 is a failed one', async () => {
  let connections = 0;
  let answered = 0;
  const server = createServer((_, response) => {
    answered += 1;
    if (answered % 2 === 0) response.writeHead(503);
    response.end('v7 pod-1');
  });
  server.on('connection', () => (connections += 1)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const end = new AbortController();
  const load = startLoad(
    `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    100,
    end.signal,
  );
  assert.ok(await until(() => load.failed() >= 3 || null, 20));
  end.abort();
  assert.ok(await until(() => answered === load.requests() || null, 20));
  server.close();
  assert.equal(connections, answered);
  assert.ok(load.requests() >= 6);
  assert.equal(load.lastFailure(), 'status 503');
  assert.deepEqual([...load.servedBy('v7')], ['pod-1']);
});
