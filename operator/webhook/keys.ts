import { createHmac, createPrivateKey, X509Certificate } from 'node:crypto';
import type { Kube } from '../../lib/kube/client.ts';
import { pathIn } from '../../lib/kube/paths.ts';
import { reflect, type Store } from '../../lib/kube/reflector.ts';
import type { KubeObject } from '../../lib/kube/watch-events.ts';
import type { Serving } from '../../lib/pki/certificates.ts';
import type { Log } from '../../lib/process/process.ts';

/** The texts of a Secret. */
export type Texts = Readonly<Record<string, string | undefined>>;
export type Secret = KubeObject & { readonly data?: Readonly<Record<string, string>> };

export const SECRETS = { apiVersion: 'v1', plural: 'secrets' };

/** What the leader writes for the webhook, beside `tls.crt` and `tls.key`: the CA of its own certificate, and the token by which it knows the webhook. */
export const CA = 'ca.crt';
export const TOKEN = 'token';

/** All replicas of the operator have the key of digests. */
export function webhookToken(digestKey: Buffer): string {
  return createHmac('sha256', digestKey).update('the webhook asks the leader').digest('base64url');
}

export function textsIn({ data = {} }: Secret): Texts {
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString('utf8')]));
}

/** Null where there is no certificate, or the key is that of another one. */
export function servingIn({ 'tls.crt': cert, 'tls.key': key }: Texts): Serving | null {
  try {
    return cert && key && new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)) ? { cert, key } : null;
  } catch {
    return null;
  }
}

type FollowOptions = {
  readonly kube: Pick<Kube, 'list' | 'watch'>;
  readonly namespace: string;
  readonly name: string;
  /** At first, and at each change. */
  readonly onTexts: (texts: Texts) => void;
  readonly log: Log;
  readonly signal: AbortSignal;
};

/** Follows one Secret: a certificate that was renewed is served at once. A Secret that was deleted changes nothing. */
export function followSecret({ kube, namespace, name, onTexts, log, signal }: FollowOptions): Pick<Store<Texts>, 'health'> {
  return reflect<Secret, Texts>({
    kube,
    path: pathIn(SECRETS, namespace),
    query: { fieldSelector: `metadata.name=${name}` },
    strip: textsIn,
    onChange: ({ kind, object }) => {
      if (kind !== 'removed') onTexts(object);
    },
    log,
    signal,
  });
}
