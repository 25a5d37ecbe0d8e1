/**
 * Tests how a sidecar's ServiceAccount token is checked. A review is a TokenReview request to the
 * API server. Tests create distinct tokens by varying the expiry time.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { createAuthenticator } from './authenticate.ts';
import { aPod, tokenOf } from './testing/a-link.ts';
import {
  type LinkPod,
  parseTokenReview,
  type Review,
  type TokenReview,
  tokenReview,
} from './token-review.ts';

const MINUTE = 60_000;

test('a token is reviewed once, then cached until shortly before it expires', async () => {
  const { clock, check, reviews } = anAuthenticator();
  const token = aToken(clock.now() + 60 * MINUTE);
  for (const minutes of [0, 1, 57]) {
    clock.turn(minutes * MINUTE);
    assert.deepEqual(await check(token), { kind: 'pod', pod: aPod('1') });
  }
  assert.equal(reviews.length, 1);
  clock.turn(1.5 * MINUTE);
  await check(token);
  assert.equal(reviews.length, 2);
});

test('concurrent uses of a token share one review', async () => {
  const { clock, check, reviews } = anAuthenticator();
  const token = aToken(clock.now() + 60 * MINUTE);
  await Promise.all([check(token), check(token)]);
  assert.equal(reviews.length, 1);
});

for (const [what, token, reason] of [
  ['is not a JWT', () => 'opaque', 'invalid_token'],
  [
    'has another audience',
    (exp) => tokenOf('1', { exp, aud: ['https://kubernetes.default.svc'] }),
    'invalid_token',
  ],
  ['has no expiry', () => tokenOf('1', { exp: undefined }), 'invalid_token'],
  ['expired more than a minute ago', (exp) => tokenOf('1', { exp: exp - 3660 }), 'invalid_token'],
  [
    'is bound to no pod',
    (exp) => tokenOf('1', { exp, 'kubernetes.io': { node: { name: 'n', uid: '1' } } }),
    'not_a_pod',
  ],
] as const satisfies readonly (readonly [string, (exp: number) => string, string])[])
  test(`the API server is not asked about a token that ${what}`, async () => {
    const { clock, check, reviews } = anAuthenticator();
    assert.deepEqual(await check(token(clock.now() / 1000 + 3600)), { kind: 'refused', reason });
    assert.equal(reviews.length, 0);
  });

test('the pod is identified by the token review, not by the claims in the token', async () => {
  const { clock, check, pods, answer } = anAuthenticator();
  pods.set('2', aPod('2'));
  answer.review = async () => ({ kind: 'pod', pod: aPod('2') });
  assert.deepEqual(await check(aToken(clock.now() + 60 * MINUTE)), { kind: 'pod', pod: aPod('2') });
  answer.review = async () => ({ kind: 'refused', reason: 'invalid_token' });
  assert.deepEqual(await check(aToken(clock.now() + 61 * MINUTE)), {
    kind: 'refused',
    reason: 'invalid_token',
  });
});

test('the token of an unknown pod is reviewed: a new pod is accepted once cached, and a deleted pod is rejected', async () => {
  const { clock, check, pods, reviews, answer } = anAuthenticator();
  pods.clear();
  const token = aToken(clock.now() + 60 * MINUTE);
  assert.deepEqual(await check(token), { kind: 'refused', reason: 'unknown_pod', pod: aPod('1') });
  pods.set('1', aPod('1'));
  assert.equal((await check(token)).kind, 'pod');
  assert.equal(reviews.length, 1);
  pods.clear();
  answer.review = async () => ({ kind: 'refused', reason: 'invalid_token' });
  assert.deepEqual(await check(aToken(clock.now() + 61 * MINUTE)), {
    kind: 'refused',
    reason: 'invalid_token',
  });
});

test('tokens of unknown pods have a separate review budget', async () => {
  const { clock, check, pods, reviews, answer } = anAuthenticator();
  pods.clear();
  answer.review = async () => ({ kind: 'refused', reason: 'invalid_token' });
  for (let i = 0; i < 200; i++) await check(aToken(clock.now() + 60 * MINUTE + i * 1_000));
  // The budget for unknown pods allows a burst of 100 reviews.
  assert.equal(reviews.length, 100);
  pods.set('1', aPod('1'));
  answer.review = async () => ({ kind: 'pod', pod: aPod('1') });
  assert.equal((await check(aToken(clock.now() + 90 * MINUTE))).kind, 'pod');
});

test('a terminated pod is rejected even though it exists and its token is valid', async () => {
  const { clock, check, pods } = anAuthenticator();
  pods.set('1', { ...aPod('1'), phase: 'ended' });
  assert.deepEqual(await check(aToken(clock.now() + 60 * MINUTE)), {
    kind: 'refused',
    reason: 'ended_pod',
    pod: aPod('1'),
  });
});

test('a rejected token is cached for ten seconds', async () => {
  const { clock, check, reviews, answer } = anAuthenticator();
  answer.review = async () => ({ kind: 'refused', reason: 'invalid_token' });
  const bad = aToken(clock.now() + 60 * MINUTE);
  await check(bad);
  clock.turn(9_000);
  assert.deepEqual(await check(bad), { kind: 'refused', reason: 'invalid_token' });
  assert.equal(reviews.length, 1);
  clock.turn(1_000);
  await check(bad);
  assert.equal(reviews.length, 2);
});

test('a failed review throws and is not cached', async () => {
  const { clock, check, answer } = anAuthenticator();
  const token = aToken(clock.now() + 60 * MINUTE);
  answer.review = async () => Promise.reject(new Error('no answer'));
  await assert.rejects(check(token), /no answer/);
  answer.review = async () => ({ kind: 'pod', pod: aPod('1') });
  assert.equal((await check(token)).kind, 'pod');
});

test('a cached token is rejected if its pod is gone or has another name or namespace', async () => {
  const { clock, check, pods } = anAuthenticator();
  const token = aToken(clock.now() + 60 * MINUTE);
  await check(token);
  pods.set('1', { ...aPod('1'), name: 'other' });
  assert.deepEqual(await check(token), { kind: 'refused', reason: 'other_pod', pod: aPod('1') });
  pods.set('1', { ...aPod('1'), namespace: 'other' });
  assert.deepEqual(await check(token), { kind: 'refused', reason: 'other_pod', pod: aPod('1') });
  pods.delete('1');
  assert.deepEqual(await check(token), { kind: 'refused', reason: 'unknown_pod', pod: aPod('1') });
});

test('new tokens beyond 500 a second are rejected without a review', async () => {
  const { clock, check, reviews } = anAuthenticator();
  const verdicts = [];
  for (let i = 0; i < 510; i++)
    verdicts.push(await check(aToken(clock.now() + 60 * MINUTE + i * 1_000)));
  assert.equal(reviews.length, 500);
  assert.deepEqual(verdicts.at(-1), { kind: 'refused', reason: 'busy' });
  clock.turn(1_000);
  await check(aToken(clock.now() + 90 * MINUTE));
  assert.equal(reviews.length, 501);
});

for (const authorization of [
  undefined,
  '',
  'Basic dXNlcjpwYXNz',
  'Bearer',
  'Bearer two words',
  `Bearer ${'x'.repeat(20_000)}`,
])
  test(`no review for: ${authorization?.slice(0, 20) ?? 'no header'}`, async () => {
    const { authenticate, reviews } = anAuthenticator();
    assert.deepEqual(await authenticate(authorization), { kind: 'refused', reason: 'no_token' });
    assert.equal(reviews.length, 0);
  });

/** Answers every review with pod 1, unless told otherwise. */
function anAuthenticator() {
  const clock = turnedClock();
  const pods = new Map<string, LinkPod & { readonly phase?: string }>([['1', aPod('1')]]);
  const reviews: string[] = [];
  const answer: { review: Review } = { review: async () => ({ kind: 'pod', pod: aPod('1') }) };
  const authenticate = createAuthenticator({
    review: (token) => {
      reviews.push(token);
      return answer.review(token);
    },
    podOf: (uid) => pods.get(uid),
    clock,
    counters: { reviewed: () => {} },
  });
  return {
    clock,
    pods,
    reviews,
    answer,
    authenticate,
    check: (token: string) => authenticate(`Bearer ${token}`),
  };
}

function aToken(expiresAt: number): string {
  return tokenOf('1', { exp: expiresAt / 1000 });
}

const status = {
  authenticated: true,
  audiences: ['fleetreload.dev'],
  user: {
    username: 'system:serviceaccount:shop:default',
    extra: {
      'authentication.kubernetes.io/pod-name': ['web-1'],
      'authentication.kubernetes.io/pod-uid': ['1'],
    },
  },
};

const table: [why: string, status: TokenReview['status'], answer: string][] = [
  ['the ServiceAccount token of a pod', status, 'pod'],
  ['an unauthenticated token', { ...status, authenticated: false }, 'invalid_token'],
  ['no status', undefined, 'invalid_token'],
  ['a token on a server without audience support', { ...status, audiences: [] }, 'invalid_token'],
  [
    'a token for another audience',
    { ...status, audiences: ['https://kubernetes.default.svc'] },
    'invalid_token',
  ],
  [
    'a token that is not bound to a pod',
    { ...status, user: { username: status.user.username, extra: {} } },
    'not_a_pod',
  ],
  [
    'a user who has the extra fields of a pod',
    { ...status, user: { ...status.user, username: 'mallory' } },
    'not_a_pod',
  ],
];
for (const [why, given, answer] of table)
  test(`a token review of ${why} is ${answer}`, () => {
    const result = parseTokenReview({ ...(given && { status: given }) });
    assert.equal(result.kind === 'pod' ? 'pod' : result.reason, answer);
  });

test('the review requests our audience and takes the identity of the pod from the response', async () => {
  const asked: object[] = [];
  const review = tokenReview({
    create: async <T>(path: string, body: object) => {
      asked.push({ path, ...body });
      return { status } as T;
    },
  });
  assert.deepEqual(await review('abc'), {
    kind: 'pod',
    pod: { uid: '1', namespace: 'shop', name: 'web-1' },
  });
  assert.deepEqual(asked, [
    {
      path: '/apis/authentication.k8s.io/v1/tokenreviews',
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      spec: { token: 'abc', audiences: ['fleetreload.dev'] },
    },
  ]);
});
