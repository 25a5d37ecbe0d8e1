/**
 * Tests the demo's load generator, at 100 requests a second. The app responds with its version and
 * the name of its pod.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { until } from '../../test/support/until.ts';
import { startLoad } from './load.ts';

const NO_TIMEOUT = 0;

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
    NO_TIMEOUT,
  );
  await until('three requests have failed', async () => (await load.report()).failed >= 3);
  end.abort();
  const { requests, lastFailure, servedBy } = await load.report();
  await until('all requests are answered', () => answered === requests);
  server.close();
  assert.equal(connections, answered);
  assert.ok(requests >= 6);
  assert.equal(lastFailure, 'status 503');
  assert.deepEqual(servedBy, { v7: ['pod-1'] });
});
