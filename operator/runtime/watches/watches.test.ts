/** Runs all the operator's watches against a fake API server, whose etcd is restored. */

import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CallOptions } from '../../../lib/kube/client.ts';
import { createLog } from '../../../lib/process/process.ts';
import { ALL_RIGHTS } from '../../observe/testing/all-rights.ts';
import { createWatches } from './watches.ts';

const CONFIG_MAPS = '/api/v1/configmaps';

function endOfListAt(resourceVersion: string): string {
  const metadata = { resourceVersion, annotations: { 'k8s.io/initial-events-end': 'true' } };
  return `${JSON.stringify({ type: 'BOOKMARK', object: { metadata } })}\n`;
}

test('after a restore of etcd, no namespace is current until its ConfigMaps are listed again', {
  timeout: 30_000,
}, async (t) => {
  const stopping = new AbortController();
  t.after(() => stopping.abort());
  const streams = new Map<string, PassThrough>();
  const reopened = Promise.withResolvers<CallOptions['query']>();
  const kube = {
    // The watches have seen version 5.
    list: async () => ({ metadata: { resourceVersion: '4' }, items: [] }),
    watch: async (path: string, { query, signal }: CallOptions) => {
      const stream = new PassThrough({ signal });
      if (streams.has(path)) reopened.resolve(query);
      else stream.write(endOfListAt('5'));
      streams.set(path, stream);
      return stream;
    },
  };
  const watches = createWatches({
    kube: kube as never,
    rights: ALL_RIGHTS,
    namespace: 'fleet-reload-system',
    listener: {} as never,
    log: createLog('silent', 'watches'),
    signal: stopping.signal,
  });
  await watches.known();
  assert.equal(watches.sees.isCurrent('shop'), true);

  streams.get(CONFIG_MAPS)?.destroy(new Error('connection reset'));
  assert.equal((await reopened.promise)?.['sendInitialEvents'], true);
  assert.equal(watches.sees.isCurrent('shop'), false);

  streams.get(CONFIG_MAPS)?.write(endOfListAt('4'));
  while (!watches.sees.isCurrent('shop')) await sleep(1, null, { signal: t.signal });
});
