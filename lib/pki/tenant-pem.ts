/**
 * Checks a tenant's keys and certificates before OpenSSL reads them. Their author chooses what the
 * reading costs: an encrypted key names its number of rounds, and a certificate can define a curve.
 * OpenSSL then blocks the event loop for minutes.
 *
 * So only known algorithms pass, and each number has a limit. The checked bytes are encoded again,
 * so OpenSSL never sees a block or a header that this file has skipped.
 */

import { Problem } from '../text/problem.ts';

/** All public CAs together are 150 certificates in 220 KiB. OpenSSL reads them in 100 ms. */
const MAX_CA_KIB = 256;
const MAX_CAS = 300;
const MAX_CHAIN_KIB = 64;
const MAX_CHAIN_CERTIFICATES = 10;
const MAX_KEY_KIB = 8;
const MAX_PUBLIC_RSA_BITS = 8_192;
/** Each handshake signs with the key. Twice the bits take eight times as long. */
const MAX_PRIVATE_RSA_BITS = 4_096;
const MAX_EXPONENT_BITS = 64;
const MAX_CURVE_BITS = 528;
/** OpenSSL copies the issuer's name for each CRL address, so both have a limit. */
const MAX_NAME_BYTES = 1_024;
const MAX_CRL_ADDRESS_BYTES = 2_048;
/** For all certificates of a file. OpenSSL compares each constraint with each name below it. */
const MAX_CONSTRAINT_BYTES = 4_096;
const MAX_CONSTRAINED_NAME_BYTES = 16_384;

const TAG = { integer: 2, bits: 3, bytes: 4, oid: 6, sequence: 0x30, first: 0xa0, fourth: 0xa3 };

// Object identifiers, in hex.
/** Plain RSA and RSA-PSS. */
const RSA = ['2a864886f70d010101', '2a864886f70d01010a'];
const ECDSA = '2a8648ce3d0201';
/** P-256, P-384 and P-521. */
const CURVES = ['2a8648ce3d030107', '2b81040022', '2b81040023'];
/** Ed25519 and Ed448. */
const EDDSA = ['2b6570', '2b6571'];
const NAME_CONSTRAINTS = '551d1e';
const ALTERNATIVE_NAMES = '551d11';
const CRL_ADDRESSES = '551d1f';

const UNKNOWN_ALGORITHM =
  'has an unsupported algorithm: use RSA, Ed25519, or ECDSA with P-256, P-384 or P-521';
const MALFORMED = 'is malformed';

/**
 * Returns the usable certificates of a CA bundle, as PEM. The others are left out, because a
 * company's bundle may have one old CA that nothing needs.
 */
export function checkCa(pem: string): string | Problem {
  const advice = "give only the CAs that sign the server's certificate";
  if (pem.length > MAX_CA_KIB * 1024)
    return new Problem(`ca has more than ${MAX_CA_KIB} KiB: ${advice}`);
  const all = decodeCertificates(pem);
  if (all.length > MAX_CAS)
    return new Problem(`ca has more than ${MAX_CAS} certificates: ${advice}`);
  const usable = all.filter((certificate) => findChainFault([certificate]) === null);
  // An empty result must not pass: Node would then trust all public CAs.
  const fault = findFault(() => assertCertificates(usable.length > 0 ? usable : all));
  return fault === null ? encodeCertificates(usable) : new Problem(`ca ${fault}`);
}

/** Returns a client's certificate chain and its key, as PEM. */
export function checkKeyPair(
  cert: string,
  key: string,
): { readonly cert: string; readonly key: string } | Problem {
  if (cert.length > MAX_CHAIN_KIB * 1024)
    return new Problem(`tls.crt has more than ${MAX_CHAIN_KIB} KiB`);
  const chain = decodeCertificates(cert);
  const chainFault = findChainFault(chain);
  if (chainFault !== null) return new Problem(`tls.crt ${chainFault}`);

  if (key.length > MAX_KEY_KIB * 1024)
    return new Problem(`tls.key has more than ${MAX_KEY_KIB} KiB`);
  const block = decodePem(key).find(({ label }) => /^(RSA |EC )?PRIVATE KEY$/.test(label));
  if (block === undefined) return new Problem('tls.key has no unencrypted PEM key');
  const keyFault = findFault(() => assertPrivateKey(block));
  if (keyFault !== null) return new Problem(`tls.key ${keyFault}`);
  return { cert: encodeCertificates(chain), key: encodePem(block) };
}

/** Returns the first certificate of a PEM text as DER, or null if it is missing or refused. */
export function checkLeaf(pem: string): Buffer | null {
  const [leaf] = decodeCertificates(pem);
  return leaf !== undefined && findChainFault([leaf]) === null ? leaf : null;
}

/** Says why a chain of DER certificates is refused, such as `is malformed`. Null if it is not. */
export function findChainFault(chain: readonly Buffer[]): string | null {
  if (chain.length > MAX_CHAIN_CERTIFICATES)
    return `has more than ${MAX_CHAIN_CERTIFICATES} certificates`;
  return findFault(() => assertCertificates(chain));
}

/** Carries a fault out of the nested checks. It does not leave this file. */
class Fault extends Error {}

function findFault(check: () => void): string | null {
  try {
    check();
    return null;
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}

function assertCertificates(certificates: readonly Buffer[]): void {
  if (certificates.length === 0) throw new Fault('has no PEM certificate');
  let constraintBytes = 0;
  let nameBytes = 0;
  for (const certificate of certificates) {
    const fields = readSequence(readSequence(readOne(certificate))[0]);
    // A certificate of version 1 lacks the first field.
    const [_serial, _signature, issuer, _validity, subject, publicKey, ...optional] =
      fields[0]?.tag === TAG.first ? fields.slice(1) : fields;
    assertPublicKey(publicKey);
    if ([issuer, subject].some((name) => contentOf(name, TAG.sequence).length > MAX_NAME_BYTES))
      throw new Fault(`has a subject or issuer of more than ${MAX_NAME_BYTES} bytes`);

    const extensions = optional
      .filter(({ tag }) => tag === TAG.fourth)
      .flatMap(({ content }) => readSequence(readOne(content)));
    const countBytes = (oid: string) =>
      extensions
        .filter((extension) => readOid(readSequence(extension)[0]) === oid)
        .reduce((sum, { content }) => sum + content.length, 0);
    if (countBytes(CRL_ADDRESSES) > MAX_CRL_ADDRESS_BYTES)
      throw new Fault(`has more than ${MAX_CRL_ADDRESS_BYTES} bytes of CRL addresses`);
    constraintBytes += countBytes(NAME_CONSTRAINTS);
    nameBytes += countBytes(ALTERNATIVE_NAMES);
  }
  if (constraintBytes > MAX_CONSTRAINT_BYTES)
    throw new Fault(`has more than ${MAX_CONSTRAINT_BYTES} bytes of name constraints`);
  if (constraintBytes > 0 && nameBytes > MAX_CONSTRAINED_NAME_BYTES)
    throw new Fault(`has name constraints, and over ${MAX_CONSTRAINED_NAME_BYTES} bytes of names`);
}

function assertPublicKey(publicKey: Element | undefined): void {
  const [algorithm, key] = readSequence(publicKey);
  if (readAlgorithm(algorithm) !== 'RSA') return;
  // The first byte of a bit string counts its unused bits.
  const [modulus, exponent] = readSequence(readOne(contentOf(key, TAG.bits).subarray(1)));
  assertRsaSize(modulus, exponent, MAX_PUBLIC_RSA_BITS);
}

function assertPrivateKey({ label, der }: Block): void {
  const fields = readSequence(readOne(der));
  if (label === 'RSA PRIVATE KEY') return assertRsaKey(fields);
  if (label === 'EC PRIVATE KEY') return assertEcdsaKey(fields);
  // PKCS #8 wraps those two formats. An encrypted key has no version.
  const [version, algorithm, wrapped] = fields;
  contentOf(version, TAG.integer);
  const key = readOne(contentOf(wrapped, TAG.bytes));
  switch (readAlgorithm(algorithm)) {
    case 'RSA':
      return assertRsaKey(readSequence(key));
    case 'ECDSA':
      return assertEcdsaKey(readSequence(key));
    case 'EdDSA':
      return;
  }
}

function assertRsaKey([_version, modulus, exponent, secret, ...factors]: readonly Element[]): void {
  assertRsaSize(modulus, exponent, MAX_PRIVATE_RSA_BITS);
  // Two primes, an exponent for each, and a coefficient.
  if (factors.length !== 5) throw new Fault('must be an RSA key with two primes');
  const isOversized =
    countBits(secret) > MAX_PRIVATE_RSA_BITS ||
    factors.some((factor) => countBits(factor) > MAX_PRIVATE_RSA_BITS / 2);
  if (isOversized) throw new Fault(MALFORMED);
}

function assertRsaSize(
  modulus: Element | undefined,
  exponent: Element | undefined,
  maxBits: number,
): void {
  if (countBits(modulus) > maxBits) throw new Fault(`has an RSA key of more than ${maxBits} bits`);
  if (countBits(exponent) > MAX_EXPONENT_BITS)
    throw new Fault(`has an RSA exponent of more than ${MAX_EXPONENT_BITS} bits`);
}

function assertEcdsaKey([version, secret, ...optional]: readonly Element[]): void {
  contentOf(version, TAG.integer);
  if (8 * contentOf(secret, TAG.bytes).length > MAX_CURVE_BITS) throw new Fault(MALFORMED);
  // This curve overrides the one that PKCS #8 names.
  for (const { tag, content } of optional) if (tag === TAG.first) assertCurve(readOne(content));
}

function readAlgorithm(algorithm: Element | undefined): 'RSA' | 'ECDSA' | 'EdDSA' {
  const [name, parameters] = readSequence(algorithm);
  const oid = readOid(name);
  if (RSA.includes(oid)) return 'RSA';
  if (EDDSA.includes(oid)) return 'EdDSA';
  if (oid !== ECDSA) throw new Fault(UNKNOWN_ALGORITHM);
  assertCurve(parameters);
  return 'ECDSA';
}

function assertCurve(curve: Element | undefined): void {
  const isKnown = curve?.tag === TAG.oid && CURVES.includes(readOid(curve));
  if (!isKnown) throw new Fault(UNKNOWN_ALGORITHM);
}

type Element = { readonly tag: number; readonly content: Buffer };

/**
 * Reads the DER elements that follow each other. OpenSSL also accepts long tags and open lengths.
 * They are refused here, so that both parsers find the same elements.
 */
function readElements(der: Buffer): readonly Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < der.length; ) {
    const [tag = 0, size = 0] = [der[at], der[at + 1]];
    const lengthBytes = size < 0x80 ? 0 : size - 0x80;
    const start = at + 2 + lengthBytes;
    const isLongTag = (tag & 0x1f) === 0x1f;
    const isOpenLength = size === 0x80;
    if (isLongTag || isOpenLength || lengthBytes > 3 || start > der.length)
      throw new Fault(MALFORMED);
    at = start + (lengthBytes === 0 ? size : der.readUIntBE(at + 2, lengthBytes));
    if (at > der.length) throw new Fault(MALFORMED);
    elements.push({ tag, content: der.subarray(start, at) });
  }
  return elements;
}

function readOne(der: Buffer): Element {
  const [element, next] = readElements(der);
  if (element === undefined || next !== undefined) throw new Fault(MALFORMED);
  return element;
}

function contentOf(element: Element | undefined, tag: number): Buffer {
  if (element?.tag !== tag) throw new Fault(MALFORMED);
  return element.content;
}

function readSequence(element: Element | undefined): readonly Element[] {
  return readElements(contentOf(element, TAG.sequence));
}

function readOid(element: Element | undefined): string {
  return contentOf(element, TAG.oid).toString('hex');
}

/** Rounds up to whole bytes. A leading zero byte is only the sign. */
function countBits(integer: Element | undefined): number {
  const bytes = contentOf(integer, TAG.integer);
  return 8 * (bytes[0] === 0 ? bytes.length - 1 : bytes.length);
}

type Block = { readonly label: string; readonly der: Buffer };

/** A block with a header, such as `Proc-Type: 4,ENCRYPTED`, does not match. */
const PEM_BLOCK = /-----BEGIN ([A-Z ]{1,40})-----([A-Za-z0-9+/=\s]*)-----END \1-----/g;

function decodePem(text: string): readonly Block[] {
  return [...text.matchAll(PEM_BLOCK)].map(([, label = '', base64 = '']) => ({
    label,
    der: Buffer.from(base64, 'base64'),
  }));
}

function encodePem({ label, der }: Block): string {
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}

function decodeCertificates(pem: string): readonly Buffer[] {
  return decodePem(pem).flatMap(({ label, der }) => (label === 'CERTIFICATE' ? [der] : []));
}

function encodeCertificates(certificates: readonly Buffer[]): string {
  return certificates.map((der) => encodePem({ label: 'CERTIFICATE', der })).join('');
}
