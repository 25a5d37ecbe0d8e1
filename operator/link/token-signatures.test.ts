/**
 * A review is a request to the API server. Here it accepts only the first token, so any other
 * accepted token passed by its signature.
 */

import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { AUDIENCE } from '../../lib/protocol/protocol.ts';
import { type SignatureOptions, withSignatureCheck } from './token-signatures.ts';

const NOW_S = 1_800_000_000;
const KEYS = {
  RS256: generateKeyPairSync('rsa', { modulusLength: 2048 }),
  ES256: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
};
const FORGERS_KEY = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
const REFUSED = { kind: 'refused', reason: 'invalid_token' } as const;

for (const alg of ['RS256', 'ES256'] as const)
  test(`after one review, another pod's ${alg} token needs none for a minute`, async () => {
    const { check, clock } = await afterReviewOf(aToken({ alg, uid: 'first' }));
    clock.turn(59_000);
    const pod = { uid: 'second', namespace: 'shop', name: 'web-second' };
    assert.deepEqual(await check(aToken({ alg })), { kind: 'pod', pod });
    clock.turn(1_000);
    assert.deepEqual(await check(aToken({ alg })), REFUSED);
  });

for (const [what, token] of Object.entries({
  'is forged': aToken({ key: FORGERS_KEY }),
  'is unsigned': aToken().replace(/[^.]+$/, ''),
  'has a stray character': `${aToken()}~`,
  'has a padded signature': `${aToken()}==`,
  'names another algorithm': aToken({ header: { alg: 'HS256' } }),
  'names no key': aToken({ header: { kid: undefined } }),
  'never expires': aToken({ claims: { exp: undefined } }),
  'has a key that no review vouched for': aToken({ alg: 'RS256' }),
  'has another issuer': aToken({ claims: { iss: 'other' } }),
  'has another audience': aToken({ claims: { aud: ['other'] } }),
  'has expired': aToken({ claims: { exp: NOW_S } }),
  'is not valid yet': aToken({ claims: { nbf: NOW_S + 1 } }),
  'has another ServiceAccount': aToken({ account: 'deleted' }),
  'has a pod that is gone': aToken({ uid: 'gone' }),
}))
  test(`the API server decides about a token that ${what}`, async () => {
    const { check } = await afterReviewOf(aToken({ uid: 'first' }));
    // The second call shows that a refused review vouches for nothing.
    assert.deepEqual([await check(token), await check(token)], [REFUSED, REFUSED]);
  });

for (const [what, readKeys] of Object.entries({
  'are forbidden': () => Promise.reject(new Error('403')),
  'are not served': () => Promise.resolve(null),
  'never arrive': () => new Promise(() => {}),
}))
  test(`every token is reviewed if the keys ${what}`, async () => {
    const { check } = await afterReviewOf(aToken({ uid: 'first' }), { readKeys });
    assert.deepEqual(await check(aToken()), REFUSED);
  });

async function afterReviewOf(first: string, more: Partial<SignatureOptions> = {}) {
  const clock = turnedClock(NOW_S * 1000);
  const keys = Object.entries(KEYS).map(([kid, { publicKey }]) => ({
    kid,
    ...publicKey.export({ format: 'jwk' }),
  }));
  const pod = { uid: 'first', namespace: 'shop', name: 'web-first' };
  const check = withSignatureCheck({
    review: (token) => Promise.resolve(token === first ? { kind: 'pod', pod } : REFUSED),
    readKeys: () => Promise.resolve({ keys }),
    isAlive: (uid) => uid !== 'gone',
    clock,
    ...more,
  });
  assert.deepEqual(await check(first), { kind: 'pod', pod });
  await setImmediate();
  return { check, clock };
}

type TokenOptions = {
  readonly alg?: keyof typeof KEYS;
  readonly key?: typeof FORGERS_KEY;
  readonly uid?: string;
  readonly account?: string;
  readonly header?: object;
  readonly claims?: object;
};

function aToken(options: TokenOptions = {}): string {
  const { alg = 'ES256', key = KEYS[alg].privateKey, uid = 'second', account = 'web' } = options;
  const bound = {
    namespace: 'shop',
    serviceaccount: { uid: account },
    pod: { uid, name: `web-${uid}` },
  };
  const claims = {
    iss: 'cluster',
    aud: [AUDIENCE],
    nbf: NOW_S,
    exp: NOW_S + 3600,
    'kubernetes.io': bound,
    ...options.claims,
  };
  const signed = [{ alg, kid: alg, ...options.header }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const signature = sign('sha256', Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' });
  return `${signed}.${signature.toString('base64url')}`;
}
