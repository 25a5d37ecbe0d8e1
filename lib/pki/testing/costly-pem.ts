/** Builds small keys and certificates that OpenSSL needs a long time for. */

import { checkPrimeSync } from 'node:crypto';

export const hex = (text: string) => Buffer.from(text, 'hex');

export function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  const { length } = body;
  const size = length < 128 ? [length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.from([tag, ...size]), body]);
}

export const sequence = (...parts: readonly Buffer[]) => der(0x30, ...parts);
export const oid = (text: string) => der(6, hex(text));

export function integer(value: bigint): Buffer {
  const digits = value.toString(16);
  const even = digits.length % 2 === 0 ? digits : `0${digits}`;
  return der(2, hex(/^[0-7]/.test(even) ? even : `00${even}`));
}

/** The largest number with that many bits. */
export const ones = (bits: number) => integer(2n ** BigInt(bits) - 1n);

export function pem(label: string, bytes: Buffer): string {
  const lines = bytes.toString('base64').replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}

export const RSA = sequence(oid('2a864886f70d010101'), der(5));
export const ECDSA = oid('2a8648ce3d0201');

export const rsaPublicKey = (bits = 2048, exponent = integer(65_537n)) =>
  sequence(RSA, der(3, hex('00'), sequence(ones(bits), exponent)));

/** A compressed point. Its reader has to compute a square root. */
const POINT = hex(`02${'00'.repeat(82)}01`);

/** A square root is slow modulo a prime of the form k * 2^640 + 1. */
export function slowCurve(): Buffer {
  let prime = (2n ** 17n + 1n) * 2n ** 640n + 1n;
  while (!checkPrimeSync(prime)) prime += 2n ** 641n;
  const field = sequence(oid('2a8648ce3d0101'), integer(prime));
  const factors = sequence(der(4, hex('01')), der(4, hex('07')));
  return sequence(integer(1n), field, factors, der(4, POINT), ones(8), integer(1n));
}

export const slowPublicKey = () => sequence(sequence(ECDSA, slowCurve()), der(3, hex('00'), POINT));

/** Its signature is wrong, which OpenSSL finds out only after it has read the key. */
export function aCertificate(publicKey: Buffer, extensions: readonly Buffer[] = [], name = 'a') {
  const algorithm = sequence(oid('2a8648ce3d040302'));
  const subject = sequence(der(0x31, sequence(oid('550403'), der(12, Buffer.from(name)))));
  const time = der(0x17, Buffer.from('400101000000Z'));
  const body = sequence(
    der(0xa0, integer(2n)),
    integer(1n),
    algorithm,
    subject,
    sequence(time, time),
    subject,
    publicKey,
    der(0xa3, sequence(...extensions)),
  );
  return sequence(body, algorithm, der(3, hex('00')));
}
