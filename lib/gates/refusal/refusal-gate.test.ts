import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPhrase } from './refusal-gate.ts';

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
