/**
 * The circuit breaker limits the polls of a failing server. `lastFailure` returns null if an
 * ExternalConfig may poll, and `record` returns the ExternalConfigs that can stop waiting.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refused } from '../presets/preset.ts';
import { createCircuitBreaker } from './circuit-breaker.ts';

const SERVER_DOWN = {
  ...refused('Unreachable', 'consul:8500 does not answer: ECONNREFUSED'),
  isServerDown: true,
} as const;
const SERVER = 'shop http://consul:8500';

test('while a server is down, one ExternalConfig keeps polling and the others wait', () => {
  const { lastFailure, record } = createCircuitBreaker();
  for (const key of ['a', 'b', 'c']) {
    assert.equal(lastFailure(SERVER, key), key === 'a' ? null : SERVER_DOWN);
    if (key === 'a') record(SERVER, key, SERVER_DOWN);
  }
  assert.equal(lastFailure(SERVER, 'a'), null);
  assert.equal(
    lastFailure('blog http://consul:8500', 'd'),
    null,
    'another namespace has another consul',
  );
  assert.deepEqual(record(SERVER, 'a', { kind: 'copied' }), ['b', 'c']);
  assert.equal(lastFailure(SERVER, 'b'), null);
});

const nonBlockingResults: readonly [
  string,
  Parameters<ReturnType<typeof createCircuitBreaker>['record']>[2],
][] = [
  ['an answer, also a bad one', refused('NotFound', '')],
  ['trouble with its own certificate', refused('Unreachable', '')],
  ['a ConfigMap that is taken', refused('TargetTaken', '')],
];
for (const [title, result] of nonBlockingResults) {
  test(`an ExternalConfig that has ${title} does not block the others`, () => {
    const { lastFailure, record } = createCircuitBreaker();
    record(SERVER, 'a', SERVER_DOWN);
    record(SERVER, 'a', result);
    assert.equal(lastFailure(SERVER, 'b'), null);
  });
}

test('when the polling ExternalConfig is deleted, another one takes over', () => {
  const { lastFailure, record, leave } = createCircuitBreaker();
  record(SERVER, 'a', SERVER_DOWN);
  leave('a');
  assert.equal(lastFailure(SERVER, 'b'), null);
});

const FAILING = { ...refused('Unreachable', 'consul:8500 answered 503'), isFailing: true } as const;

test('ExternalConfigs that got a 503 or a timeout take turns polling', () => {
  const { lastFailure, record } = createCircuitBreaker();
  const keys = ['a', 'b', 'c'];
  for (const key of keys) record(SERVER, key, FAILING);
  for (const asking of [...keys, 'a']) {
    assert.deepEqual(
      keys.filter((key) => lastFailure(SERVER, key) === null),
      [asking],
    );
    record(SERVER, asking, FAILING);
  }
});

test('a path that always returns 503 does not block other paths', () => {
  const { lastFailure, record } = createCircuitBreaker();
  record(SERVER, 'broken', FAILING);
  assert.equal(lastFailure(SERVER, 'healthy'), null);
  record(SERVER, 'healthy', FAILING);
  record(SERVER, 'broken', FAILING);
  assert.equal(lastFailure(SERVER, 'healthy'), null, 'after an outage, its turn comes');
  assert.deepEqual(record(SERVER, 'healthy', { kind: 'copied' }), ['broken']);
});
