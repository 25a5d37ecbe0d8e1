import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCircuitBreaker } from './copying.ts';
import { refused } from '../presets/preset.ts';

const AWAY = {
  ...refused('Unreachable', 'consul:8500 does not answer: ECONNREFUSED'),
  isServerDown: true,
} as const;
const SERVER = 'shop http://consul:8500';

test('where nobody answers, one goes on asking, and the others wait for it', () => {
  const { lastFailure, record } = createCircuitBreaker();
  for (const key of ['a', 'b', 'c']) {
    assert.equal(lastFailure(SERVER, key), key === 'a' ? null : AWAY);
    if (key === 'a') record(SERVER, key, AWAY);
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

const others: readonly [
  string,
  Parameters<ReturnType<typeof createCircuitBreaker>['record']>[2],
][] = [
  ['an answer, also a bad one', refused('NotFound', '')],
  ['trouble with its own certificate', refused('Unreachable', '')],
  ['a ConfigMap that is taken', refused('TargetTaken', '')],
];
for (const [title, result] of others) {
  test(`one that has ${title} keeps nobody else from asking`, () => {
    const { lastFailure, record } = createCircuitBreaker();
    record(SERVER, 'a', AWAY);
    record(SERVER, 'a', result);
    assert.equal(lastFailure(SERVER, 'b'), null);
  });
}

test('when the one that asks is deleted, another one asks', () => {
  const { lastFailure, record, leave } = createCircuitBreaker();
  record(SERVER, 'a', AWAY);
  leave('a');
  assert.equal(lastFailure(SERVER, 'b'), null);
});

const FAILING = { ...refused('Unreachable', 'consul:8500 answered 503'), isFailing: true } as const;

test('of those that got 503 or no answer in time, one asks at a time', () => {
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

test('a path that always answers 503 keeps no other path from being asked', () => {
  const { lastFailure, record } = createCircuitBreaker();
  record(SERVER, 'broken', FAILING);
  assert.equal(lastFailure(SERVER, 'healthy'), null);
  record(SERVER, 'healthy', FAILING);
  record(SERVER, 'broken', FAILING);
  assert.equal(lastFailure(SERVER, 'healthy'), null, 'after an outage, its turn comes');
  assert.deepEqual(record(SERVER, 'healthy', { kind: 'copied' }), ['broken']);
});
