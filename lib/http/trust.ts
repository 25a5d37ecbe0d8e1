import { createSecureContext, type SecureContext } from 'node:tls';
import type { InTurn } from './ask.ts';

/** All public CAs together fit. They take 100 ms to read, and nothing else runs meanwhile. */
const MAX_KIB = 256;

/** Reads a gate's CA certificates (PEM) once for all requests of a round, in its namespace's turn. Returns a message if they are too large. */
export async function trustIn(certificates: string, inTurn: InTurn): Promise<SecureContext | string> {
  return caFault(certificates) ?? (await inTurn(async () => createSecureContext({ ca: certificates })));
}

/** Why CA certificates are too large to read; null if they are not. */
export function caFault(certificates: string): string | null {
  return certificates.length > MAX_KIB * 1024
    ? `ca has more than ${MAX_KIB} KiB: give only the CAs that sign the server's certificate`
    : null;
}
