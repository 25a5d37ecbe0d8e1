import { hash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { writeAtomically } from '../state/journal-file.ts';

/** Whose certificates the operator may show: the mounted CA, which may be absent, and what came over an earlier stream. */
export function trusted(mounted: string, state: string): string[] {
  return [mounted, path.join(state, KEPT)].flatMap((file) => {
    const pem = read(file);
    return pem?.includes('-----BEGIN CERTIFICATE-----') ? [pem] : [];
  });
}

/** Keeps the CA that signs the operator's next certificate: the kubelet may bring it later than it is used. */
export function keepCa(state: string, pem: string): void {
  writeAtomically(path.join(state, KEPT), pem);
}

/** The sha256 in hex of what is kept, as a hello says it; null where there is nothing. */
export function keptCa(state: string): string | null {
  const pem = read(path.join(state, KEPT));
  return pem === null ? null : hash('sha256', pem);
}

const KEPT = 'ca.pem';

function read(file: string): string | null {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}
