/**
 * Saves TokenReviews when many sidecars connect at once. One review vouches for a ServiceAccount,
 * an issuer and a signing key. For a minute, other tokens with the same three only need a valid
 * signature. The pod watch proves that their pods exist.
 * See docs/design/decisions/0027-many-sidecars-share-the-work.md.
 */

import { createPublicKey, type KeyObject, verify } from 'node:crypto';
import { z } from 'zod';
import type { Kube } from '../../lib/kube/client.ts';
import { createExpiring, createReadCache } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import { AUDIENCE } from '../../lib/protocol/protocol.ts';
import { parseJson } from '../../lib/text/json.ts';
import type { Review } from './token-review.ts';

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
  const cachedKeys = createReadCache<PublicKeys>(1, VOUCH_MS, clock.now);
  let keys: PublicKeys = new Map();

  /** Nobody waits for this, so a server that does not serve its keys delays no sidecar. */
  const refreshKeys = async () => {
    keys = await cachedKeys(KEYS_PATH, () =>
      readKeys()
        .then(parseKeys)
        .catch(() => new Map()),
    );
  };

  return async (text) => {
    const token = parseToken(text, clock.now());
    if (token === null) return await review(text);
    const { origin, pod, keyId } = token;
    if (vouched.get(origin) && isAlive(pod.uid) && isSignedBy(text, keys.get(keyId)))
      return { kind: 'pod', pod };

    const answer = await review(text);
    if (answer.kind !== 'pod') return answer;
    vouched.set(origin, true, clock.now() + VOUCH_MS);
    void refreshKeys();
    return answer;
  };
}

/** By key id. */
type PublicKeys = ReadonlyMap<string, KeyObject>;

const keySetSchema = z.object({
  keys: z.array(z.looseObject({ kid: z.string(), kty: z.string() })),
});

function parseKeys(json: unknown): PublicKeys {
  const keys = keySetSchema.parse(json).keys.filter(({ kty }) => kty === 'RSA' || kty === 'EC');
  return new Map(keys.map((key) => [key.kid, importKey(key)]));
}

/**
 * An ECDSA signature in a token has this encoding. `verify` also takes the option from the key
 * itself, and is then a third quicker. If a later Node ignores it, those tokens are reviewed.
 */
function importKey(key: z.output<typeof keySetSchema>['keys'][number]): KeyObject {
  return Object.assign(createPublicKey({ key, format: 'jwk' }), { dsaEncoding: 'ieee-p1363' });
}

const headerSchema = z.object({ alg: z.enum(['RS256', 'ES256']), kid: z.string() });
const claimsSchema = z.object({
  iss: z.string(),
  aud: z.array(z.string()),
  nbf: z.number(),
  exp: z.number(),
  'kubernetes.io': z.object({
    namespace: z.string(),
    serviceaccount: z.object({ uid: z.string() }),
    pod: z.object({ name: z.string(), uid: z.string() }),
  }),
});

/**
 * Null unless the token claims to be a pod's, for us, and valid now. `origin` is what a review
 * vouches for.
 */
function parseToken(text: string, now: number) {
  const [headerJson, claimsJson] = text
    .split('.', 2)
    .map((part) => parseJson(Buffer.from(part, 'base64url').toString('utf8')));
  const header = headerSchema.safeParse(headerJson).data;
  const claims = claimsSchema.safeParse(claimsJson).data;
  if (header === undefined || claims === undefined) return null;
  const { iss, aud, nbf, exp } = claims;
  if (!aud.includes(AUDIENCE) || now < nbf * 1000 || now >= exp * 1000) return null;
  const { namespace, serviceaccount, pod } = claims['kubernetes.io'];
  const origin = JSON.stringify([namespace, serviceaccount.uid, iss, header.kid]);
  return { origin, keyId: header.kid, pod: { uid: pod.uid, namespace, name: pod.name } };
}

/** The key's type selects RSA or ECDSA. The token's own `alg` selects nothing. */
function isSignedBy(text: string, key: KeyObject | undefined): boolean {
  if (key === undefined) return false;
  const at = text.lastIndexOf('.');
  const signature = Buffer.from(text.slice(at + 1), 'base64url');
  // Decoding skips stray characters. Such variants of one token could fill the cache of tokens.
  if (signature.toString('base64url') !== text.slice(at + 1)) return false;
  const signed = Buffer.from(text.slice(0, at));
  return verify('sha256', signed, key, signature);
}
