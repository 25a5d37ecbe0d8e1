/**
 * Tests how failed API requests are classified. A `refusal` means that the API server rejected the
 * request itself. An `outage` means that it could not handle the request at that time.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ApiStatus, backoffMs, isExpired, KubeError, outageOf, refusalOf } from './errors.ts';

const status = (code: number, reason: string, rest: Partial<ApiStatus> = {}): ApiStatus => ({
  kind: 'Status',
  code,
  reason,
  ...rest,
});

for (const [http, body, kind, reason, why] of [
  [409, status(409, 'Conflict'), 'refusal', 'Conflict', 'another write was faster'],
  [422, status(422, 'Invalid', { details: {} }), 'refusal', 'Conflict', 'a JSON patch test failed'],
  [
    422,
    status(422, 'Invalid', { details: { name: 'a', causes: [] } }),
    'refusal',
    'Invalid',
    'the object breaks its schema',
  ],
  [
    403,
    status(403, 'Forbidden'),
    'refusal',
    'Forbidden',
    'a quota or a missing right does not heal by itself',
  ],
  [
    429,
    status(429, 'TooManyRequests'),
    'outage',
    'TooManyRequests',
    'the request can be retried later',
  ],
  [
    500,
    status(500, 'InternalError'),
    'outage',
    'InternalError',
    'an unreachable webhook causes this status',
  ],
  [503, null, 'outage', 'HTTP503', 'a load balancer answers without a Status'],
  [
    404,
    status(404, 'NotFound', { details: { name: 'a' } }),
    'refusal',
    'NotFound',
    'that object is missing',
  ],
  [404, null, 'refusal', 'UnknownKind', 'the CRD is not installed'],
] as const) {
  test(`HTTP ${http} with reason ${body?.reason ?? 'none'} is a ${kind} '${reason}', since ${why}`, () => {
    const error = refusalOf('GET /api/v1/pods/a', http, body);
    assert.deepEqual([error.kind, error.status, error.reason], [kind, http, reason]);
  });
}

test('a network failure is an outage with the network error code', () => {
  const error = outageOf(
    'GET /x',
    Object.assign(new Error('connect ECONNREFUSED 10.0.0.1:6443'), { code: 'ECONNREFUSED' }),
  );
  assert.deepEqual([error.kind, error.status, error.reason], ['outage', null, 'ECONNREFUSED']);
  assert.equal(error.message, 'GET /x: no answer: connect ECONNREFUSED 10.0.0.1:6443');
});

test('a terminating namespace is distinguished from a missing permission', () => {
  const causes = [
    {
      reason: 'NamespaceTerminating',
      message: 'namespace shop is being terminated',
      field: 'metadata.namespace',
    },
  ];
  const error = refusalOf('POST /api/v1/namespaces/shop/events', 403, {
    kind: 'Status',
    code: 403,
    reason: 'Forbidden',
    details: { causes },
  });
  assert.deepEqual([error.kind, error.reason], ['refusal', 'NamespaceTerminating']);
});

test('the retry delay comes from the Status, or else from the Retry-After header', () => {
  const withDelay = status(429, 'TooManyRequests', { details: { retryAfterSeconds: 3 } });
  assert.equal(refusalOf('x', 429, withDelay, '9').retryAfterMs, 3_000);
  assert.equal(refusalOf('x', 429, null, '9').retryAfterMs, 9_000);
  assert.equal(refusalOf('x', 429, null, null).retryAfterMs, null);
  assert.equal(refusalOf('x', 429, null, 'Wed, 21 Oct 2026 07:28:00 GMT').retryAfterMs, null);
});

test('a resource version that is too old or too new counts as expired', () => {
  const tooNew = status(504, 'Timeout', {
    details: { causes: [{ reason: 'ResourceVersionTooLarge' }] },
  });
  assert.equal(isExpired(refusalOf('x', 410, status(410, 'Expired'))), true);
  assert.equal(isExpired(refusalOf('x', 504, tooNew)), true);
  assert.equal(isExpired(refusalOf('x', 504, status(504, 'Timeout'))), false);
});

test('the server message about a malformed Secret is dropped, because it may quote the Secret', () => {
  const quotingSecret = {
    message: 'cannot unmarshal "hunter2"',
    details: { causes: [{ field: 'data.password', message: 'hunter2' }] },
  };
  for (const code of [400, 422]) {
    const { message } = refusalOf(
      'POST /api/v1/namespaces/shop/secrets?fieldManager=x',
      code,
      status(code, 'Invalid', quotingSecret),
    );
    assert.equal(
      message,
      `POST /api/v1/namespaces/shop/secrets?fieldManager=x: ${code} Invalid: data.password`,
    );
  }
  const configMapError = refusalOf(
    'POST /api/v1/configmaps',
    422,
    status(422, 'Invalid', quotingSecret),
  );
  assert.ok(configMapError instanceof KubeError);
  assert.match(configMapError.message, /cannot unmarshal "hunter2"/);
  assert.match(
    refusalOf('PUT /api/v1/secrets/a', 403, status(403, 'Forbidden', { message: 'exceeded quota' }))
      .message,
    /exceeded quota/,
  );
});

for (const [message, kept] of [
  [
    'admission webhook "guard.example" denied the request: no hunter2 here',
    'admission webhook "guard.example" denied the request',
  ],
  [
    "secrets \"a\" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: hunter2",
    "ValidatingAdmissionPolicy 'p' with binding 'b' denied request",
  ],
] as const)
  test(`the error for a denied Secret names the admission check and drops its message: ${kept}`, () => {
    for (const code of [400, 403, 422, 500]) {
      const error = refusalOf(
        'PUT /api/v1/namespaces/shop/secrets/a',
        code,
        status(code, 'Denied', { message, details: { name: 'a' } }),
      );
      assert.equal(error.message, `PUT /api/v1/namespaces/shop/secrets/a: ${code} Denied: ${kept}`);
    }
  });

test('details of other denials and webhook failures are also dropped for a Secret', () => {
  const redactedMessage = (message: string) =>
    refusalOf('PUT /api/v1/secrets/a', 500, status(500, 'InternalError', { message })).message;
  assert.match(
    redactedMessage('plugin x denied the request: hunter2'),
    /: plugin x denied the request$/,
  );
  assert.match(
    redactedMessage('failed calling webhook "x": an error on the server ("hunter2")'),
    /: failed calling webhook$/,
  );
  assert.match(
    redactedMessage('etcdserver: request timed out'),
    /: etcdserver: request timed out$/,
  );
});

const waits = (random: number) =>
  [1, 2, 3, 4, 99].map((failures) =>
    backoffMs(failures, { baseMs: 100, maxMs: 1_000, random: () => random }),
  );

test('the backoff doubles up to its maximum', () =>
  assert.deepEqual(waits(1), [100, 200, 400, 800, 1_000]));
test('jitter shortens the backoff by half at most', () =>
  assert.deepEqual(waits(0), [50, 100, 200, 400, 500]));
