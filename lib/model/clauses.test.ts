import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clause, cutMessage, joinMessages, readClauses } from './clauses.ts';

const MESSAGE = joinMessages([
  clause('Gate', 'errors: like stable; latency not judged', 'errors'),
  clause('Gate', 'refusal: none', 'refusal'),
  'a plain end',
]);

test('a message is never longer than its limit, wherever it is cut', () => {
  for (let max = 1; max <= MESSAGE.message.length; max++)
    assert.ok(cutMessage(MESSAGE, max).message.length <= max, `a cut at ${max}`);
});

test('a cut message keeps the kinds of its remaining clauses', () => {
  assert.deepEqual(readClauses(cutMessage(MESSAGE, 49)), [
    { kind: 'Gate', gate: 'errors', text: 'errors: like stable; latency not judged' },
    { kind: 'Gate', gate: 'refusal', text: 'refusal…' },
  ]);
});
