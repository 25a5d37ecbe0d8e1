import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { answerTo, askedIn, type Operation, patchOf } from './admission-review.ts';
import { answerIn, aPod, aReview } from '../testing/a-review.ts';

test('the namespace is that of the request: a pod that a controller makes does not say its own', () => {
  assert.deepEqual(askedIn(aReview()), { uid: 'review-1', namespace: 'shop', dryRun: false, pod: aPod });
});

const malformed: [body: string, says: string, because: string][] = [
  ['', 'the body', 'nothing was sent'],
  ['{"apiVersion":', 'the body', 'it is cut off'],
  ['[]', 'the body', 'a list'],
  ['null', 'the body', 'null'],
  [aReview().replace('admission.k8s.io/v1', 'admission.k8s.io/v1beta1'), 'apiVersion', 'an older version'],
  [aReview({ uid: '' }), 'request.uid', 'without a uid'],
  [aReview({ operation: 'UPDATE' }), 'request.operation', 'a pod that is there already cannot be injected'],
  [aReview({ subResource: 'ephemeralcontainers' }), 'request.subResource', 'only a part of a pod'],
  [aReview({ resource: { group: 'apps', version: 'v1', resource: 'deployments' } }), 'request.resource.group', 'another kind'],
  [aReview({ namespace: '' }), 'request.namespace', 'without a namespace'],
  [aReview({ object: null }), 'request.object', 'without a pod'],
  [aReview({ object: { metadata: {}, spec: { containers: 'all' } } }), 'request.object.spec.containers', 'a pod of another shape'],
];

for (const [body, says, because] of malformed) {
  test(`a review is not understood: ${because}`, () => {
    const asked = askedIn(body);
    assert.ok(typeof asked === 'string', 'it was understood');
    assert.ok(asked.startsWith(`no review of a new pod: ${says}`), asked);
  });
}

test('thousands of wrong containers are one fault', () => {
  const object = { metadata: {}, spec: { containers: Array(5_000).fill(0) } };
  assert.equal(askedIn(aReview({ object })), 'no review of a new pod: request.object.spec.containers');
});

test('what is said of a malformed review quotes nothing of the pod', () => {
  const secret = { spec: { containers: [{ name: 'a', env: [{ name: 'PASSWORD', value: 'hunter2' }] }] } };
  assert.doesNotMatch(JSON.stringify(askedIn(aReview({ operation: 'hunter2', object: secret }))), /hunter2/);
});

test('without a change there is neither a patch nor its type, which the API server would refuse without the other', () => {
  const answer = JSON.parse(answerTo({ uid: '1', namespace: 'shop', dryRun: false, pod: {} }, [], null));
  assert.deepEqual(answer, { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response: { uid: '1', allowed: true } });
});

test('a long warning is cut, and the pod is let in', () => {
  const { allowed, warnings } = answerIn(answerTo({ uid: '1', namespace: 'shop', dryRun: false, pod: {} }, [], 'x'.repeat(5000)));
  assert.equal(allowed, true);
  assert.equal(warnings?.[0]?.length, 1024);
});

const cases: [before: unknown, after: unknown, patch: readonly Operation[], because: string][] = [
  [{ a: 1 }, { a: 1 }, [], 'nothing is said of what is equal'],
  [{ a: 1 }, { a: 1, b: undefined }, [], 'a key without a value is not there'],
  [{}, { 'a/b~c': 1 }, [{ op: 'add', path: '/a~1b~0c', value: 1 }], 'slash and tilde of a key are escaped'],
  [
    { a: 1, b: 2 },
    { b: 3 },
    [
      { op: 'remove', path: '/a' },
      { op: 'replace', path: '/b', value: 3 },
    ],
    'keys come, go and change',
  ],
  [['a'], ['s', 'a'], [{ op: 'add', path: '/0', value: 's' }], 'what comes first moves nothing else'],
  [['a', 'b'], ['a', 'b', 'c'], [{ op: 'add', path: '/2', value: 'c' }], 'what comes last is added there'],
  [[{ n: 1, big: 2 }], [{ n: 3, big: 2 }], [{ op: 'replace', path: '/0/n', value: 3 }], 'in a list, only what differs is written'],
  [
    ['a', 'b', 'c'],
    ['c'],
    [
      { op: 'remove', path: '/1' },
      { op: 'remove', path: '/0' },
    ],
    'from the end',
  ],
  [null, { a: 1 }, [{ op: 'replace', path: '', value: { a: 1 } }], 'null is a value'],
  [[], {}, [{ op: 'replace', path: '', value: {} }], 'a list is no object'],
];

for (const [before, after, patch, because] of cases) {
  test(`${JSON.stringify(before)} to ${JSON.stringify(after)}: ${because}`, () => assert.deepEqual(patchOf(before, after), patch));
}

test('the patch of any two values makes the one into the other', () => {
  fc.assert(
    fc.property(aValue, aValue, (before, after) => {
      assert.deepEqual(applied(before, patchOf(before, after)), after);
    }),
    { numRuns: 2000 },
  );
});

/** Small alphabets, so that two of them have much in common. */
const { value: aValue } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'medium', withCrossShrink: true },
    fc.constantFrom(null, true, 0, 1, 'a'),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(fc.constantFrom('a', 'b', '/', '~', '__proto__'), tie('value'), { maxKeys: 3, noNullPrototype: true }),
  ),
}));

/** As RFC 6902 says it. */
function applied(document: unknown, patch: readonly Operation[]): unknown {
  const root = { '': structuredClone(document) };
  for (const step of patch) {
    const keys = step.path.split('/').map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
    const last = keys.pop() ?? '';
    const parent = keys.reduce<unknown>((at, key) => (at as Record<string, unknown>)[key], root) as unknown[] | Record<string, unknown>;
    if (Array.isArray(parent)) {
      if (step.op === 'add') parent.splice(Number(last), 0, structuredClone(step.value));
      else if (step.op === 'remove') parent.splice(Number(last), 1);
      else parent[Number(last)] = structuredClone(step.value);
    } else if (step.op === 'remove') delete parent[last];
    else Object.defineProperty(parent, last, { value: structuredClone(step.value), enumerable: true, writable: true, configurable: true });
  }
  return root[''];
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
    const [before, after] = [0, 1].map((value) => ({ [key]: Array(count).fill(value) }));
    assert.deepEqual(patchOf(before, after), [{ op: 'replace', path: `/${key}`, value: after?.[key] }]);
  });
