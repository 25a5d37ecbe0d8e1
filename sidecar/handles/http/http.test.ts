/**
 * Tests `handle.http.body`, which sends a config file as the body of the reload request. `precheck`
 * runs before the files are swapped, and `fire` sends the request.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { Handle, handleToWire } from '../../../crds/handles/handle.ts';
import { readHandle, runnerFor } from '../index.ts';
import type { HandleContext } from '../kind.ts';

const { signal } = new AbortController();

function aHandle(port: number) {
  return readHandle(
    handleToWire(Handle.parse({ http: { port, path: '/config', body: { key: 'kong.json' } } })),
    null,
  );
}

/** Each of these sources has the key kong.json. */
function aContext(...sources: readonly string[]): HandleContext {
  const onDisk = { files: sources.map((source) => ({ source, key: 'kong.json' })) };
  const read = (_onDisk: object, source: string, key: string) => `größer: ${source}/${key}`;
  return {
    onDisk,
    read,
    wallClock: () => 7,
    quote: () => null,
    timeoutMs: 30_000,
    signal,
  } as unknown as HandleContext;
}

test('an admin API that takes the config itself gets the file as the body', async (t) => {
  const bodies: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => bodies.push(body) && response.writeHead(201).end());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  const handle = aHandle((server.address() as AddressInfo).port);

  assert.deepEqual(await runnerFor(handle).fire(handle, null, aContext('configmaps/kong')), {
    kind: 'fired',
    at: 7,
  });
  assert.deepEqual(bodies, ['größer: configmaps/kong/kong.json']);
});

for (const [sources, message] of [
  [[], 'no source has the key kong.json, which handle.http.body names'],
  [['configmaps/a', 'secrets/b'], 'configmaps/a and secrets/b both have the key kong.json'],
] as const)
  test(`an edit is refused before any file is touched: ${message}`, async () => {
    const handle = aHandle(1);
    const found = await runnerFor(handle).precheck(handle, null, aContext(...sources));
    assert.deepEqual(found, { kind: 'failed', message, appReached: false });
  });
