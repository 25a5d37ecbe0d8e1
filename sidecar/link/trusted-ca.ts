import { hash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { writeAtomically } from '../state/journal-file.ts';

/** Returns the CAs that may sign the operator's certificate: the mounted one, and the one from an earlier stream. Either may be missing. */
export function trusted(mounted: string, state: string): string[] {
  return [mounted, path.join(state, KEPT)].flatMap((file) => {
    const pem = read(file);
    return pem?.includes('-----BEGIN CERTIFICATE-----') ? [pem] : [];
  });
}

/** Stores the CA of the operator's next certificate. The kubelet may update the mounted CA too late. */
export function keepCa(state: string, pem: string): void {
  writeAtomically(path.join(state, KEPT), pem);
}

/** Returns the sha256 of the stored CA in hex, or null if there is none. */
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
