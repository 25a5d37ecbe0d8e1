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
    logs.map((log) => findPhrase(log, { phrases: ['bad config'] }, 0)),
    ['bad config', undefined],
  );
});

test('an ignored line does not count, and does not hide a refusal in another line', () => {
  const spec = { phrases: ['bad config'], ignore: ['no such file'] };
  const vanished = 'ERR bad config: open a.yml: no such file\n';
  assert.equal(findPhrase(vanished, spec, 0), undefined);
  assert.equal(findPhrase(`${vanished}ERR bad config: line 3\n`, spec, 0), 'bad config');
});

test('an error in the files from before the rollout is not a refusal of the edit', () => {
  const oldFile = '/etc/app/..2026_11_24_22_47_00.a1B2c3/a.yml';
  const newFile = '/etc/app/..2026_11_24_22_48_30.x7Kq2a/a.yml';
  const isRefusal = (files: string) => {
    const line = `2026-11-24T23:48:35.900000000+01:00 ERR bad config: ${files}`;
    return findPhrase(line, { phrases: ['bad config'] }, 5_000) !== undefined;
  };
  assert.equal(isRefusal(oldFile), false);
  assert.equal(isRefusal(newFile), true);
  assert.equal(isRefusal(`${newFile} conflicts with ${oldFile}`), true);
  assert.equal(isRefusal('/etc/app/a.yml'), true);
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
