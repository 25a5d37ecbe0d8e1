import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import jsonPatch, { type Operation } from 'fast-json-patch';
import { answerIn, aPod, aReview } from '../../lib/inject/testing/a-review.ts';
import { Problem } from '../../lib/text/problem.ts';
import { buildResponse, parseReview, patchOf } from './admission-review.ts';

test('the namespace comes from the request, because a pod from a controller has none', () => {
  assert.deepEqual(parseReview(aReview()), {
    uid: 'review-1',
    namespace: 'shop',
    dryRun: false,
    pod: aPod,
  });
});

const malformed: [body: string, field: string, message: string][] = [
  ['', 'the body', 'an empty body'],
  ['{"apiVersion":', 'the body', 'a truncated body'],
  ['[]', 'the body', 'a list'],
  ['null', 'the body', 'null'],
  [
    aReview().replace('admission.k8s.io/v1', 'admission.k8s.io/v1beta1'),
    'apiVersion',
    'an older version',
  ],
  [aReview({ uid: '' }), 'request.uid', 'without a uid'],
  [aReview({ operation: 'UPDATE' }), 'request.operation', 'an update of an existing pod'],
  [aReview({ subResource: 'ephemeralcontainers' }), 'request.subResource', 'a subresource'],
  [
    aReview({ resource: { group: 'apps', version: 'v1', resource: 'deployments' } }),
    'request.resource.group',
    'another kind',
  ],
  [aReview({ namespace: '' }), 'request.namespace', 'without a namespace'],
  [aReview({ object: null }), 'request.object', 'without a pod'],
  [
    aReview({ object: { metadata: {}, spec: { containers: 'all' } } }),
    'request.object.spec.containers',
    'a pod with an invalid field',
  ],
];

for (const [body, field, message] of malformed) {
  test(`a malformed review is rejected: ${message}`, () => {
    const parsed = parseReview(body);
    assert.ok(parsed instanceof Problem, 'the review was accepted');
    assert.ok(parsed.message.startsWith(`no review of a new pod: ${field}`), parsed.message);
  });
}

test('thousands of invalid containers produce one error', () => {
  const object = { metadata: {}, spec: { containers: Array(5_000).fill(0) } };
  assert.deepEqual(
    parseReview(aReview({ object })),
    new Problem('no review of a new pod: request.object.spec.containers'),
  );
});

test('the error for a malformed review contains no values from the pod', () => {
  const secret = {
    spec: { containers: [{ name: 'a', env: [{ name: 'PASSWORD', value: 'hunter2' }] }] },
  };
  assert.doesNotMatch(
    JSON.stringify(parseReview(aReview({ operation: 'hunter2', object: secret }))),
    /hunter2/,
  );
});

test('a response without changes has neither patch nor patchType', () => {
  const answer = JSON.parse(buildResponse({ uid: '1' }, [], null));
  assert.deepEqual(answer, {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    response: { uid: '1', allowed: true },
  });
});

test('a long warning is truncated, and the pod is admitted', () => {
  const { allowed, warnings } = answerIn(buildResponse({ uid: '1' }, [], 'x'.repeat(5000)));
  assert.equal(allowed, true);
  assert.equal(warnings?.[0]?.length, 1024);
});

const cases: [before: object, after: object, patch: readonly Operation[], message: string][] = [
  [{ a: 1 }, { a: 1 }, [], 'equal values need no patch'],
  [{ a: 1 }, { a: 1, b: undefined }, [], 'an undefined value counts as absent'],
  [
    {},
    { 'a/b~c': 1 },
    [{ op: 'add', path: '/a~1b~0c', value: 1 }],
    'slash and tilde of a key are escaped',
  ],
  [
    { a: 1, b: 2 },
    { b: 3 },
    [
      { op: 'replace', path: '/b', value: 3 },
      { op: 'remove', path: '/a' },
    ],
    'keys are replaced and removed',
  ],
  [
    ['a', 'b'],
    ['a', 'b', 'c'],
    [{ op: 'add', path: '/2', value: 'c' }],
    'a new last item is appended',
  ],
  [
    [{ n: 1, big: 2 }],
    [{ n: 3, big: 2 }],
    [{ op: 'replace', path: '/0/n', value: 3 }],
    'in a list, only what differs is written',
  ],
  [
    ['a', 'b', 'c'],
    ['a'],
    [
      { op: 'remove', path: '/2' },
      { op: 'remove', path: '/1' },
    ],
    'items are removed from the end',
  ],
  [
    { v: null },
    { v: { a: 1 } },
    [{ op: 'replace', path: '/v', value: { a: 1 } }],
    'null is a value',
  ],
  [
    { v: [] },
    { v: {} },
    [{ op: 'replace', path: '/v', value: {} }],
    'an empty list differs from an empty object',
  ],
];

for (const [before, after, patch, message] of cases) {
  test(`${JSON.stringify(before)} to ${JSON.stringify(after)}: ${message}`, () =>
    assert.deepEqual(patchOf(before, after), patch));
}

test('applying the patch between any two values turns the first into the second', () => {
  fc.assert(
    fc.property(aValue, aValue, (before, after) => {
      assert.deepEqual(applied({ v: before }, patchOf({ v: before }, { v: after })), { v: after });
    }),
    { numRuns: 2000 },
  );
});

/** Uses few keys and values, so that two generated values often overlap. */
const { value: aValue } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'medium', withCrossShrink: true },
    fc.constantFrom(null, true, 0, 1, 'a'),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(fc.constantFrom('a', 'b', '/', '~', '__proto__'), tie('value'), {
      maxKeys: 3,
      noNullPrototype: true,
    }),
  ),
}));

/** The copy has no prototypes, so that `__proto__` is a key like any other. */
function applied(document: object, patch: readonly Operation[]): unknown {
  const copy: unknown = JSON.parse(JSON.stringify(document), (_, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.setPrototypeOf(value, null)
      : value,
  );
  return JSON.parse(
    JSON.stringify(jsonPatch.applyPatch(copy, [...patch], false, true, false).newDocument),
  );
}

test('equal objects that are nested 100 deep are compared in one walk', () => {
  const nested = () => JSON.parse(`${'{"a":'.repeat(100)}{}${'}'.repeat(100)}`) as unknown;
  assert.deepEqual(patchOf([nested()], [nested()]), []);
});

for (const [what, key, count] of [
  ['a long key', 'k'.repeat(50_000), 500],
  ['very many differences', 'k', 50_000],
] as const)
  test(`a patch is hardly larger than the pod, also with ${what}`, () => {
    const [before, after] = [{ [key]: Array(count).fill(0) }, { [key]: Array(count).fill(1) }];
    assert.deepEqual(patchOf(before, after), [
      { op: 'replace', path: `/${key}`, value: after[key] },
    ]);
  });

test('a sidecar before large init containers replaces that list, and no other field', () => {
  const initContainers = [0, 1].map((i) => ({
    name: `init-${i}`,
    ['k'.repeat(400_000)]: Array(100_000).fill(i),
  }));
  const spec = {
    terminationGracePeriodSeconds: 2 ** 63,
    containers: [{ name: 'app' }],
    initContainers,
  };
  const value = [{ name: 'fleet-reload' }, ...initContainers];
  const patch = patchOf({ spec }, { spec: { ...spec, initContainers: value } });
  assert.equal(patch.length, 1);
  assert.deepEqual(patch, [{ op: 'replace', path: '/spec/initContainers', value }]);
});
