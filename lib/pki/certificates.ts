/** Creates CAs and serving certificates, and renews a serving certificate before it expires. */

import 'reflect-metadata'; // The next import needs it.
import { createPrivateKey, X509Certificate as Parsed, type webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import pLimit from 'p-limit';
import type { Clock, Log } from '../process/process.ts';

/** The certificate and key of a TLS server, in PEM. */
export type Serving = { readonly cert: string; readonly key: string };

/** Signs serving certificates. `cert` and `key` are PEM and belong together. */
export type Authority = { readonly cert: string; readonly key: string };

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const AUTHORITY_LIFE_MS = 3650 * DAY;
const SERVING_LIFE_MS = 30 * DAY;
/** A certificate is valid from an hour before it was made, for pods whose clock is behind ours. */
export const BACKDATE_MS = 60 * MINUTE;
const P256 = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

/** Makes a CA that signs servers and no other CAs. It has an ECDSA P-256 key. */
export async function makeAuthority(now: number, lifeMs = AUTHORITY_LIFE_MS): Promise<Authority> {
  const keys = await crypto.subtle.generateKey(P256, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: 'CN=fleet-reload',
    keys,
    signingAlgorithm: P256,
    ...validity(now, lifeMs),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: pemOf(certificate), key: await keyOf(keys) };
}

/**
 * Makes a key, and a certificate for these DNS names or IP addresses. It never outlives its CA.
 * `renewAt`: a third of its life is left.
 */
export async function issue(
  authority: Authority,
  names: readonly string[],
  now: number,
  lifeMs = SERVING_LIFE_MS,
) {
  const issuer = new x509.X509Certificate(authority.cert);
  const caKey = createPrivateKey(authority.key).export({ type: 'pkcs8', format: 'der' });
  const validMs = Math.min(lifeMs, issuer.notAfter.getTime() - now);
  const keys = await crypto.subtle.generateKey(P256, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${names[0]}`,
    issuer: issuer.subject,
    publicKey: keys.publicKey,
    signingKey: await crypto.subtle.importKey('pkcs8', caKey, P256, false, ['sign']),
    signingAlgorithm: P256,
    ...validity(now, validMs),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        names.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value })),
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(await issuer.publicKey.export()),
    ],
  });
  return { cert: pemOf(certificate), key: await keyOf(keys), renewAt: now + (validMs * 2) / 3 };
}

/** The certificates in a text of PEMs, each once. */
export function certificatesIn(pem: string): readonly string[] {
  const found = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return [...new Set(found.map((certificate) => `${certificate.replaceAll('\r', '')}\n`))];
}

/** Why this CA cannot sign; null where it can. */
export function faultOf({ cert, key }: Authority, now: number): string | null {
  try {
    const parsed = new Parsed(cert);
    if (!parsed.ca) return 'tls.crt is not a CA';
    if (parsed.validToDate.getTime() <= now)
      return `tls.crt expired at ${parsed.validToDate.toISOString()}`;
    const privateKey = createPrivateKey(key);
    if (privateKey.asymmetricKeyDetails?.namedCurve !== 'prime256v1')
      return 'tls.key must be an ECDSA key of the curve P-256';
    return parsed.checkPrivateKey(privateKey) ? null : 'tls.key does not belong to tls.crt';
  } catch {
    return 'tls.crt or tls.key is not readable PEM';
  }
}

function validity(now: number, ms: number) {
  return { notBefore: new Date(now - BACKDATE_MS), notAfter: new Date(now + ms) };
}

/** The PEM ends with a newline, so that PEMs can be joined. */
function pemOf(certificate: x509.X509Certificate): string {
  return `${certificate.toString('pem')}\n`;
}

async function keyOf({ privateKey }: webcrypto.CryptoKeyPair): Promise<string> {
  return `${x509.PemConverter.encode(await crypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY')}\n`;
}

/**
 * The CA that signs, and the PEMs that pods are told to trust: more than one while a CA is changed.
 */
export type Trusted = { readonly authority: Authority; readonly bundle: string };

export type RenewOptions = {
  /**
   * Reads the CA again, since it may have changed. `publishedSince`: when the current bundle was
   * first published, or null.
   */
  readonly authority: (publishedSince: number | null) => Promise<Trusted>;
  /** DNS names, or IP addresses. */
  readonly dnsNames: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
  /** The life of a serving certificate. Default: 30 days. */
  readonly lifeMs?: number | undefined;
  /** Called with each new certificate. */
  readonly onServing: (serving: Serving) => void;
  readonly onBundle: (bundle: string) => void;
};

const REFRESH_INTERVAL_MS = 60 * MINUTE;
/** This leaves four attempts at renewal in the last third of a short-lived certificate's life. */
const MIN_REFRESHES_PER_LIFE = 12;

/**
 * Issues a serving certificate, and checks it each hour, or more often if its life is short.
 * The certificate is renewed when a third of its life is left, or when the CA has changed.
 */
export async function keepServing(options: RenewOptions) {
  const { authority, dnsNames, clock, log, lifeMs = SERVING_LIFE_MS } = options;
  let trusted = await authority(null);
  let publishedSince = clock.now();
  let serving = await issue(trusted.authority, dnsNames, clock.now(), lifeMs);

  const refreshOnce = async () => {
    const before = trusted;
    trusted = await authority(publishedSince);
    if (trusted.bundle !== before.bundle) {
      publishedSince = clock.now();
      log.info(
        { certificates: trusted.bundle.split('BEGIN CERTIFICATE').length - 1 },
        'the CA bundle for pods has changed',
      );
      options.onBundle(trusted.bundle);
    }
    if (clock.now() < serving.renewAt && trusted.authority.cert === before.authority.cert) return;
    serving = await issue(trusted.authority, dnsNames, clock.now(), lifeMs);
    log.info({ renewAt: new Date(serving.renewAt).toISOString() }, 'serving certificate renewed');
    options.onServing(serving);
  };
  /** Refreshes run one after another, because each compares with the result of the last. */
  const inTurn = pLimit(1);
  const refresh = () => inTurn(refreshOnce);
  const intervalMs = Math.min(REFRESH_INTERVAL_MS, lifeMs / MIN_REFRESHES_PER_LIFE);
  const stop = clock.every(intervalMs, () => {
    // The current certificate has a third of its life left, so the next refresh is soon enough.
    refresh().catch((error: unknown) =>
      log.warn({ error: String(error) }, 'serving certificate could not be renewed yet'),
    );
  });
  return {
    /** The first certificate. Later ones are passed to `onServing`. */
    serving,
    /** The present CA and bundle. */
    get trusted() {
      return trusted;
    },
    /**
     * Reads the CA now: a new leader must not publish a bundle that is an hour old. Throws if that
     * fails.
     */
    refresh,
    stop,
  };
}
