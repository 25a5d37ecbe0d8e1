/**
 * Some apps reject a bad config and keep running with the old one. The gate `refusal` searches
 * their logs for the phrases that they print in that case.
 */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { findPhrase, refusalGate } from './refusal-gate.ts';

test('a phrase counts in a log line from the app, but not in a logged request', () => {
  const logs = [
    'started\nERR bad config: line 3\n',
    '10.0.0.1 "GET / HTTP/1.1" 200 "bad config"\n',
  ];
  assert.deepEqual(
    logs.map((log) => findPhrase(log, ['bad config'])),
    ['bad config', undefined],
  );
});

test('a wave with a truncated log is not judged, but a later refusal still counts', async () => {
  // Each measurement reads the next log. The first one reaches the read limit of 1 MiB.
  const logs = ['x'.repeat(1024 * 1024), 'fine', 'bad config'];
  const context = {
    kube: { watch: async () => Readable.from(logs.splice(0, 1)) },
    podOf: () => ({ name: 'web-1', ip: '10.0.0.1' }),
  };
  const gate = refusalGate({ container: 'app', phrases: ['bad config'] }, context as never);
  const wave = {
    policy: { metadata: { namespace: 'shop' } },
    measure: { since: 0, canary: ['1'] },
  };
  const measure = async () =>
    JSON.stringify(await gate.measure(wave as never, new AbortController().signal));

  assert.match(await measure(), /not judged/);
  assert.match(await measure(), /not judged/);
  assert.match(await measure(), /web-1 refused the config/);
});
