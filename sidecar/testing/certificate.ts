import 'reflect-metadata';
import { webcrypto } from 'node:crypto';
import {
  BasicConstraintsExtension,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export type TestCa = {
  /** The CA's certificate, in PEM. */
  readonly ca: string;
  /** Issues a server certificate for these DNS names or IPv4 addresses. */
  readonly issue: (
    names: readonly string[],
    namedCurve?: string,
  ) => Promise<{ readonly cert: string; readonly key: string }>;
};

/** Creates a throwaway CA. It and its certificates are valid for an hour. */
export async function testCa(): Promise<TestCa> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const validity = {
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + 3600_000),
  };
  const name = 'CN=test CA';
  const extensions = [new BasicConstraintsExtension(true, 0, true)];
  const root = await X509CertificateGenerator.createSelfSigned(
    { name, keys, ...validity, signingAlgorithm: ALGORITHM, extensions },
    webcrypto,
  );
  const issue = async (names: readonly string[], namedCurve: string = ALGORITHM.namedCurve) => {
    const leafKeys = await webcrypto.subtle.generateKey({ ...ALGORITHM, namedCurve }, true, [
      'sign',
      'verify',
    ]);
    const altNames = new SubjectAlternativeNameExtension(
      names.map((value) => ({ type: /^[\d.]+$/.test(value) ? 'ip' : 'dns', value })),
    );
    const leaf = await X509CertificateGenerator.create(
      {
        subject: 'CN=operator',
        issuer: name,
        publicKey: leafKeys.publicKey,
        signingKey: keys.privateKey,
        ...validity,
        signingAlgorithm: ALGORITHM,
        extensions: [altNames],
      },
      webcrypto,
    );
    const key = Buffer.from(
      await webcrypto.subtle.exportKey('pkcs8', leafKeys.privateKey),
    ).toString('base64');
    return {
      cert: leaf.toString('pem'),
      key: `-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`,
    };
  };
  return { ca: root.toString('pem'), issue };
}
