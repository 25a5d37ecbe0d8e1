/**
 * Saves TokenReviews when many sidecars connect at once. One review vouches for a ServiceAccount,
 * an issuer and a signing key. For a minute, other tokens with the same three only need a valid
 * signature. The pod watch proves that their pods exist.
 * See docs/design/decisions/0027-many-sidecars-share-the-work.md.
 */

import {
  createLocalJWKSet,
  decodeJwt,
  decodeProtectedHeader,
  type JSONWebKeySet,
  type JWTVerifyGetKey,
  jwtVerify,
} from 'jose';
import { z } from 'zod';
import type { Kube } from '../../lib/kube/client.ts';
import { createExpiring, createReadCache } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import { AUDIENCE } from '../../lib/protocol/protocol.ts';
import type { LinkPod, Review } from './token-review.ts';

export type SignatureOptions = {
  readonly review: Review;
  /** Reads the API server's public keys, as a JSON Web Key Set. It may throw. */
  readonly readKeys: () => Promise<unknown>;
  /** Whether the pod watch has a pod with this uid that is not terminating. */
  readonly isAlive: (podUid: string) => boolean;
  readonly clock: Pick<Clock, 'now'>;
};

/** By default, every ServiceAccount may read this path. */
const KEYS_PATH = '/openid/v1/jwks';

export function keysReader(kube: Pick<Kube, 'get'>): SignatureOptions['readKeys'] {
  return () => kube.get(KEYS_PATH, { accept: 'application/jwk-set+json' });
}

/**
 * For this long, a token of a deleted ServiceAccount or a withdrawn key can still be accepted for
 * the first time.
 */
const VOUCH_MS = 60_000;
const MAX_VOUCHED = 10_000;

/** Wraps `review`. A signature can only accept a token: in any doubt, the API server decides. */
export function withSignatureCheck({ review, readKeys, isAlive, clock }: SignatureOptions): Review {
  const vouched = createExpiring<true>(MAX_VOUCHED, clock.now);
  const noKeys = createLocalJWKSet({ keys: [] });
  const cachedKeys = createReadCache<JWTVerifyGetKey>(1, VOUCH_MS, clock.now);
  let keys: JWTVerifyGetKey = noKeys;

  /** Nobody waits for this, so a server that does not serve its keys delays no sidecar. */
  const refreshKeys = async () => {
    keys = await cachedKeys(KEYS_PATH, () =>
      readKeys()
        .then((json) => createLocalJWKSet(json as JSONWebKeySet))
        .catch(() => noKeys),
    );
  };

  return async (text) => {
    const token = readToken(text);
    if (token === null) return await review(text);
    const { origin, pod } = token;
    if (vouched.get(origin) && isAlive(pod.uid) && (await isValid(text, keys, clock.now())))
      return { kind: 'pod', pod };

    const answer = await review(text);
    if (answer.kind !== 'pod') return answer;
    vouched.set(origin, true, clock.now() + VOUCH_MS);
    void refreshKeys();
    return answer;
  };
}

const claimsSchema = z.object({
  iss: z.string(),
  'kubernetes.io': z.object({
    namespace: z.string(),
    serviceaccount: z.object({ uid: z.string() }),
    pod: z.object({ name: z.string(), uid: z.string() }),
  }),
});

/**
 * Reads a token, and verifies nothing. Null unless it claims to be a pod's. `origin` is what a
 * review vouches for.
 */
function readToken(text: string): { readonly origin: string; readonly pod: LinkPod } | null {
  try {
    const keyId = z.string().parse(decodeProtectedHeader(text).kid);
    const claims = claimsSchema.parse(decodeJwt(text));
    const { namespace, serviceaccount, pod } = claims['kubernetes.io'];
    const origin = JSON.stringify([namespace, serviceaccount.uid, claims.iss, keyId]);
    return { origin, pod: { uid: pod.uid, namespace, name: pod.name } };
  } catch {
    return null;
  }
}

/** Whether one of the keys has signed the token, and the token is for us and valid now. */
async function isValid(text: string, keys: JWTVerifyGetKey, now: number): Promise<boolean> {
  const signature = text.slice(text.lastIndexOf('.') + 1);
  // Decoding allows padding and spaces. Such variants of one token could fill the cache of tokens.
  if (Buffer.from(signature, 'base64url').toString('base64url') !== signature) return false;
  try {
    await jwtVerify(text, keys, {
      algorithms: ['RS256', 'ES256'],
      audience: AUDIENCE,
      requiredClaims: ['nbf', 'exp'],
      currentDate: new Date(now),
    });
    return true;
  } catch {
    return false;
  }
}
