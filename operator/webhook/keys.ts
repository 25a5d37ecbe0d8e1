/**
 * The Secret through which the leader gives the webhook its certificate, our CA, and the token for
 * calls to the leader.
 */

import { createHmac, createPrivateKey, X509Certificate } from 'node:crypto';
import { decodeSecret, type Secret, type SecretTexts } from '../../lib/access/secret-keys.ts';
import { type Kube, type KubeObject, pathIn, SECRETS } from '../../lib/kube/client.ts';
import { reflect } from '../../lib/kube/reflector.ts';
import type { Serving } from '../../lib/pki/certificates.ts';
import type { Log } from '../../lib/process/process.ts';

/**
 * The keys that the leader writes beside `tls.crt` and `tls.key`: the CA of the leader's
 * certificate, and the webhook's bearer token.
 */
export const CA = 'ca.crt';
export const TOKEN = 'token';

/**
 * Derives the webhook's token from `digestKey`, a secret key that all replicas of the operator
 * share. So they all get the same token.
 */
export function webhookToken(digestKey: Buffer): string {
  return createHmac('sha256', digestKey).update('the webhook asks the leader').digest('base64url');
}

/** The certificate and its key. Null if one is missing, or if they do not belong together. */
export function servingIn({ 'tls.crt': cert, 'tls.key': key }: SecretTexts): Serving | null {
  try {
    return cert && key && new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))
      ? { cert, key }
      : null;
  } catch {
    return null;
  }
}

type FollowOptions = {
  readonly kube: Pick<Kube, 'list' | 'watch'>;
  readonly namespace: string;
  readonly name: string;
  /** Called when the Secret is first read, and on each change. */
  readonly onTexts: (texts: SecretTexts) => void;
  readonly log: Log;
  readonly signal: AbortSignal;
};

/**
 * Watches one Secret, so that a renewed certificate is served at once. A deletion of the Secret is
 * ignored.
 */
export function followSecret({ namespace, name, onTexts, ...options }: FollowOptions): void {
  reflect<KubeObject & Secret, SecretTexts>({
    ...options,
    path: pathIn(SECRETS, namespace),
    query: { fieldSelector: `metadata.name=${name}` },
    strip: decodeSecret,
    onChange: ({ kind, object }) => {
      if (kind !== 'removed') onTexts(object);
    },
  });
}
