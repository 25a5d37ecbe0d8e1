/** Asks the API server which pod a token belongs to. */

import type { V1TokenReview } from '@kubernetes/client-node';
import type { ApiFields } from '../../lib/kube/api-types.ts';
import { AUDIENCE } from '../../lib/protocol/protocol.ts';
import type { Refusal } from './counters.ts';

/** A refusal has `pod` only if the token is known to belong to that pod. */
export type AuthResult =
  | { readonly kind: 'pod'; readonly pod: LinkPod }
  | { readonly kind: 'refused'; readonly reason: Refusal; readonly pod?: LinkPod };

/**
 * The pod of a stream. Only the token decides which pod it is, and nothing that the sidecar sends.
 */
export type LinkPod = { readonly uid: string; readonly namespace: string; readonly name: string };

/** Asks the API server about a token. An outage throws. */
export type Review = (token: string) => Promise<AuthResult>;

export type TokenReview = ApiFields<V1TokenReview, 'status'>;

/** Asks the API server, by a TokenReview for our audience. */
export function tokenReview(kube: { create<T>(path: string, body: object): Promise<T> }): Review {
  return async (token) => {
    const body = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      spec: { token, audiences: [AUDIENCE] },
    };
    return parseTokenReview(
      await kube.create<TokenReview>('/apis/authentication.k8s.io/v1/tokenreviews', body),
    );
  };
}

export function parseTokenReview({ status }: TokenReview): AuthResult {
  // A server that does not know audiences leaves them out: then the token may be for anybody.
  if (!status?.authenticated || !status.audiences?.includes(AUDIENCE))
    return { kind: 'refused', reason: 'invalid_token' };
  const extra = (name: string) => status.user?.extra?.[`authentication.kubernetes.io/${name}`]?.[0];
  const namespace = /^system:serviceaccount:([^:]+):[^:]+$/.exec(status.user?.username ?? '')?.[1];
  const [name, uid] = [extra('pod-name'), extra('pod-uid')];
  // A pod has a ServiceAccount of its own namespace, so the user's name tells the pod's namespace.
  return namespace && name && uid
    ? { kind: 'pod', pod: { uid, namespace, name } }
    : { kind: 'refused', reason: 'not_a_pod' };
}
