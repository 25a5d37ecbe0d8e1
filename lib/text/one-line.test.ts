/**
 * An app's output may contain a Secret. `mayQuote` decides whether it may appear in a status or
 * log, and `withoutQuotes` removes it from a sidecar's message.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { escaped, mayQuote, oneLine, withoutQuotes } from './one-line.ts';

const policy = (sources: object, revisions: object[] = []) =>
  ({ spec: { sources }, status: { revisions } }) as unknown as ReloadPolicy;
const web = { configMap: { name: 'web' } };

for (const [why, given, expected] of [
  ['its sources are ConfigMaps', policy([web]), true],
  ['a Secret is among its sources', policy([web, { secret: { name: 'db' } }]), false],
  [
    'a revision in use still has a Secret',
    policy([web], [{ name: 'r1', sources: [{ kind: 'Secret', name: 'db' }] }]),
    false,
  ],
] as const)
  test(`an app ${expected ? 'may' : 'may not'} be quoted where ${why}`, () =>
    assert.equal(mayQuote(given), expected));

for (const [message, expected] of [
  [
    'POST 127.0.0.1:80/reload answered 500: {"user":"x","password":"hunter2"}; going back to r1 failed: POST 127.0.0.1:80/reload answered 500: hunter1',
    'POST 127.0.0.1:80/reload answered 500',
  ],
  [
    'GET 127.0.0.1:80/ answered "hunter2 \\"x" for 3s, not "r2"',
    'GET 127.0.0.1:80/ answered … for 3s, not "r2"',
  ],
  [
    'GET 127.0.0.1:80/ answered no JSON ("hunter2") for 3s, not "r2"',
    'GET 127.0.0.1:80/ answered no JSON (…) for 3s, not "r2"',
  ],
  ['GET 127.0.0.1:80/ answered "hunter2 that was cut', 'GET 127.0.0.1:80/ answered …'],
  ['127.0.0.1:8500 answered status 9: bad key hunter2', '127.0.0.1:8500 answered status 9'],
  [
    'compare m-2: sample 1: the answer[0] is "hunter2" in place of "x", which m-1 answers',
    'compare m-2: sample 1',
  ],
  ['no process named nginx runs', 'no process named nginx runs'],
  [
    'POST 127.0.0.1:80/reload did not answer within 5s',
    'POST 127.0.0.1:80/reload did not answer within 5s',
  ],
] as const)
  test(`"${message}" is redacted to "${expected}"`, () =>
    assert.equal(withoutQuotes(message), expected));

test('U+FFFE and U+FFFF are kept out: SQS refuses a message that has them', () => {
  assert.equal(oneLine('a\ufffe\uffffb'), 'a b');
  assert.equal(escaped('a\uffff'), 'a\\u{ffff}');
});
