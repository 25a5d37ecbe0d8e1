/** Finds out which pod a connecting sidecar belongs to, from its ServiceAccount token. */

import { hash } from 'node:crypto';
import { decodeJwt } from 'jose';
import { z } from 'zod';
import { createBucket, createExpiring } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import { AUDIENCE } from '../../lib/protocol/protocol.ts';
import type { Counters } from './counters.ts';
import type { AuthResult, LinkPod, Review } from './token-review.ts';
import { type SignatureOptions, withSignatureCheck } from './token-signatures.ts';

export type Authenticate = (authorization: string | undefined) => Promise<AuthResult>;

export type AuthenticateOptions = {
  readonly review: Review;
  /** Without this, every token is reviewed. */
  readonly readKeys?: SignatureOptions['readKeys'] | undefined;
  /** Looks in our own cache of pods: a token is good only as long as its pod is there. */
  readonly podOf: (uid: string) => WatchedPod | undefined;
  readonly clock: Pick<Clock, 'now'>;
  readonly counters: Pick<Counters, 'reviewed'>;
};

export type WatchedPod = Omit<LinkPod, 'uid'> & {
  readonly phase?: string;
  readonly terminating?: boolean;
};

const MAX_TOKEN_BYTES = 16 * 1024;
/**
 * A token leaves the cache this long before it expires, so that we never accept an expired one. The
 * kubelet has renewed it by then.
 */
const CACHE_EXPIRY_MARGIN_MS = 60_000;
/**
 * A token is refused without a review only this long after it expired, because the API server's
 * clock may be behind ours.
 */
const CLOCK_SKEW_MS = 60_000;
/** A refused token is not reviewed again for this long. */
const REFUSAL_CACHE_MS = 10_000;
const MAX_ACCEPTED = 100_000;
const MAX_REFUSED = 10_000;
const REVIEW_RATE = { perSecond: 500, burst: 500 };
/**
 * Tokens whose pod we do not see have their own limit: made-up tokens must not use up the reviews
 * of others.
 */
const UNKNOWN_POD_REVIEW_RATE = { perSecond: 20, burst: 100 };

/**
 * Authenticates sidecars by checking each new token once. The result is cached by the token's hash
 * until the token expires. A token whose claims name another audience is refused without a review.
 * The function rejects if the API server does not answer.
 */
export function createAuthenticator({
  review,
  readKeys = () => Promise.resolve(null),
  podOf,
  clock,
  counters,
}: AuthenticateOptions): Authenticate {
  const mayReview = createBucket(REVIEW_RATE, clock);
  const mayReviewUnknownPod = createBucket(UNKNOWN_POD_REVIEW_RATE, clock);
  const accepted = createExpiring<AuthResult>(MAX_ACCEPTED, clock.now);
  const refused = createExpiring<AuthResult>(MAX_REFUSED, clock.now);
  const inFlight = new Map<string, Promise<AuthResult>>();
  const check = withSignatureCheck({
    review: (token) => {
      counters.reviewed();
      return review(token);
    },
    readKeys,
    isAlive: (uid) => podOf(uid)?.terminating === false,
    clock,
  });

  const reviewAndCache = async (
    token: string,
    tokenHash: string,
    { expiresAt }: Claims,
  ): Promise<AuthResult> => {
    const answer = await check(token);
    if (answer.kind !== 'pod') refused.set(tokenHash, answer, clock.now() + REFUSAL_CACHE_MS);
    else accepted.set(tokenHash, answer, expiresAt - CACHE_EXPIRY_MARGIN_MS);
    return answer;
  };

  const lookUp = async (
    token: string,
    claims: Claims,
    isPodKnown: boolean,
  ): Promise<AuthResult> => {
    const tokenHash = hash('sha256', token, 'base64');
    const cached = accepted.get(tokenHash) ?? refused.get(tokenHash) ?? inFlight.get(tokenHash);
    if (cached) return cached;
    if (!isPodKnown && !mayReviewUnknownPod()) return { kind: 'refused', reason: 'unknown_pod' };
    if (!mayReview()) return { kind: 'refused', reason: 'busy' };
    const answer = reviewAndCache(token, tokenHash, claims).finally(() =>
      inFlight.delete(tokenHash),
    );
    inFlight.set(tokenHash, answer);
    return answer;
  };

  return async (authorization) => {
    const token = /^Bearer ([-._~+/=a-z0-9]+)$/i.exec(authorization ?? '')?.[1];
    if (!token || token.length > MAX_TOKEN_BYTES) return { kind: 'refused', reason: 'no_token' };

    const claims = claimsOf(token);
    if (claims === null || !claims.forUs || claims.expiresAt + CLOCK_SKEW_MS <= clock.now())
      return { kind: 'refused', reason: 'invalid_token' };
    if (claims.podUid === null) return { kind: 'refused', reason: 'not_a_pod' };

    const found = await lookUp(token, claims, podOf(claims.podUid) !== undefined);
    return found.kind === 'pod' ? checkPod(found.pod, podOf) : found;
  };
}

/**
 * Checks the token's pod against the pod watch. An unknown pod is refused only for now, because the
 * watch may be late.
 */
function checkPod(pod: LinkPod, podOf: AuthenticateOptions['podOf']): AuthResult {
  const watchedPod = podOf(pod.uid);
  if (!watchedPod) return { kind: 'refused', reason: 'unknown_pod', pod };
  if (watchedPod.namespace !== pod.namespace || watchedPod.name !== pod.name)
    return { kind: 'refused', reason: 'other_pod', pod };
  // The API server still accepts the token of an ended pod, as long as the pod's object is there.
  if (watchedPod.phase === 'ended') return { kind: 'refused', reason: 'ended_pod', pod };
  return { kind: 'pod', pod };
}

/** A token's unverified claims. They only save a review that would certainly fail. */
type Claims = {
  readonly forUs: boolean;
  /** In ms since 1970. */
  readonly expiresAt: number;
  /** Null if the token is not bound to a pod. */
  readonly podUid: string | null;
};

const claimsSchema = z.object({
  aud: z.union([z.string(), z.array(z.string())]),
  exp: z.number(),
  'kubernetes.io': z.object({ pod: z.object({ uid: z.string() }).optional() }).optional(),
});

/** Null if the token does not look like one that the API server makes. */
export function claimsOf(token: string): Claims | null {
  try {
    const { aud, exp, 'kubernetes.io': kubernetes } = claimsSchema.parse(decodeJwt(token));
    return {
      forUs: [aud].flat().includes(AUDIENCE),
      expiresAt: exp * 1000,
      podUid: kubernetes?.pod?.uid ?? null,
    };
  } catch {
    return null;
  }
}

/**
 * The link's name for a sidecar: the uid of its pod. Where several policies give a pod a sidecar
 * each, the container's name is added. Wherever the link says `uid`, it means this address.
 */
export function linkAddress(podUid: string, container: string): string {
  return `${podUid}/${container}`;
}

export function partsOf(address: string): {
  readonly podUid: string;
  readonly container: string | null;
} {
  const slash = address.indexOf('/');
  if (slash === -1) return { podUid: address, container: null };
  return { podUid: address.slice(0, slash), container: address.slice(slash + 1) };
}
