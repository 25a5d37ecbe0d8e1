/** Tests which keys and certificates of a tenant may reach OpenSSL. */

import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { Problem } from '../text/problem.ts';
import { makeAuthority } from './certificates.ts';
import { checkCa, checkKeyPair, checkLeaf } from './tenant-pem.ts';
import {
  aCertificate,
  der,
  ECDSA,
  hex,
  integer,
  oid,
  ones,
  pem,
  RSA,
  rsaPublicKey,
  sequence,
  slowCurve,
  slowPublicKey,
} from './testing/costly-pem.ts';

const good = await makeAuthority(Date.now());
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
const ecdsa = generateKeyPairSync('ec', { namedCurve: 'P-521' }).privateKey;
const eddsa = generateKeyPairSync('ed25519').privateKey;
const messageOf = (result: unknown) => (result instanceof Problem ? result.message : 'accepted');

const usualKeys = [
  [rsa, 'pkcs1'],
  [rsa, 'pkcs8'],
  [ecdsa, 'sec1'],
  [ecdsa, 'pkcs8'],
  [eddsa, 'pkcs8'],
] as const;

for (const [privateKey, type] of usualKeys)
  test(`a usual key passes unchanged: ${privateKey.asymmetricKeyType} as ${type}`, () => {
    const key = privateKey.export({ type, format: 'pem' }).toString();
    assert.deepEqual(checkKeyPair(good.cert, key.replaceAll('\n', '\r\n')), {
      cert: good.cert,
      key,
    });
  });

const encrypt = (type: 'pkcs1' | 'pkcs8') =>
  rsa.export({ type, format: 'pem', cipher: 'aes-256-cbc', passphrase: 'a' }).toString();
const pkcs8 = (algorithm: Buffer, key: Buffer) =>
  pem('PRIVATE KEY', sequence(integer(0n), algorithm, der(4, key)));
const rsaKey = (...bits: readonly number[]) => pkcs8(RSA, sequence(integer(0n), ...bits.map(ones)));
const P256 = sequence(ECDSA, oid('2a8648ce3d030107'));
const DSA = sequence(oid('2a8648ce380401'), sequence(ones(8000), ones(160), integer(2n)));
const ownCurveKey = sequence(integer(1n), der(4, hex('01')), der(0xa0, slowCurve()));

const costlyKeys: readonly [string, string, RegExp][] = [
  ['encrypted', encrypt('pkcs8'), /no unencrypted PEM key/],
  ['encrypted, with Proc-Type', encrypt('pkcs1'), /no unencrypted PEM key/],
  ['encrypted, under a plain label', encrypt('pkcs8').replaceAll('ENCRYPTED ', ''), /malformed/],
  ['DSA', pkcs8(DSA, ones(8000)), /unsupported algorithm/],
  ['its own curve', pem('EC PRIVATE KEY', ownCurveKey), /unsupported algorithm/],
  ['its own curve, inside of P-256', pkcs8(P256, ownCurveKey), /unsupported algorithm/],
  ['a long scalar', pkcs8(P256, sequence(integer(1n), der(4, Buffer.alloc(4000, 1)))), /malformed/],
  ['a long modulus', rsaKey(4104, 17, 8, 8, 8, 8, 8, 8), /more than 4096 bits/],
  ['a long exponent', rsaKey(2048, 2000, 8, 8, 8, 8, 8, 8), /exponent of more than 64 bits/],
  ['a long prime', rsaKey(2048, 17, 8, 16_000, 8, 8, 8, 8), /malformed/],
  ['more primes', rsaKey(2048, 17, 8, 8, 8, 8, 8, 8, 8), /two primes/],
  ['an open length', pem('PRIVATE KEY', hex('30800201000000')), /malformed/],
];

for (const [what, key, message] of costlyKeys)
  test(`a costly key is refused: ${what}`, () => {
    assert.match(messageOf(checkKeyPair(good.cert, key)), message);
  });

const certificate = (...fields: Parameters<typeof aCertificate>) =>
  pem('CERTIFICATE', aCertificate(...fields));
const withExtension = (id: string, bytes: number) =>
  certificate(rsaPublicKey(), [sequence(oid(id), der(4, Buffer.alloc(bytes)))]);
const slow = certificate(slowPublicKey());

const costlyCertificates: readonly [string, string, RegExp][] = [
  ['its own curve', slow, /unsupported algorithm/],
  ['DSA', certificate(sequence(DSA, der(3, hex('00'), ones(8)))), /unsupported algorithm/],
  ['a long modulus', certificate(rsaPublicKey(16_384)), /more than 8192 bits/],
  ['a long exponent', certificate(rsaPublicKey(3072, ones(3000))), /exponent/],
  ['a long name', certificate(rsaPublicKey(), [], 'a'.repeat(2000)), /subject or issuer/],
  ['many name constraints', withExtension('551d1e', 5000), /name constraints/],
  ['many CRL addresses', withExtension('551d1f', 3000), /CRL addresses/],
];

for (const [what, text, message] of costlyCertificates)
  test(`a costly certificate is refused as a CA, in a chain and as a leaf: ${what}`, () => {
    assert.match(messageOf(checkCa(text)), message);
    assert.match(messageOf(checkKeyPair(good.cert + text, good.key)), message);
    assert.equal(checkLeaf(text), null);
  });

test('only the checked blocks of a file reach OpenSSL', () => {
  const hidden = slow.replaceAll('CERTIFICATE', 'TRUSTED CERTIFICATE');
  const keys = encrypt('pkcs8') + good.key + pkcs8(DSA, ones(8000));
  assert.deepEqual(checkKeyPair(hidden + good.cert, keys), good);
  assert.equal(checkCa(`# old\n${hidden}${slow}${good.cert}`), good.cert);
});

test('the number of certificates is limited, and a CA needs at least one', () => {
  assert.match(messageOf(checkKeyPair(good.cert.repeat(11), good.key)), /more than 10 cert/);
  assert.match(messageOf(checkCa(good.cert.repeat(301))), /more than 300 certificates/);
  assert.equal(messageOf(checkCa('none')), 'ca has no PEM certificate');
});

test('name constraints are not compared with very many names', () => {
  const names = withExtension('551d11', 10_000).repeat(2);
  assert.equal(checkCa(names), names);
  assert.match(messageOf(checkCa(names + withExtension('551d1e', 100))), /bytes of names/);
});

test('all public CAs pass', () => {
  assert.equal(messageOf(checkCa(rootCertificates.join('\n'))), 'accepted');
  for (const root of rootCertificates)
    assert.deepEqual(checkLeaf(root), new X509Certificate(root).raw);
});
