/**
 * The sidecar verifies the operator with a CA from a mounted ConfigMap. The operator also sends its next CA over the connection.
 * The sidecar stores that CA in its state folder, and trusts both.
 */

import { hash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { writeAtomically } from '../state/journal-file.ts';

/** Returns the CAs that may sign the operator's certificate: the mounted one, and the one from an earlier stream. Either may be missing. */
export function trusted(mountedCaFile: string, stateFolder: string): string[] {
  return [mountedCaFile, path.join(stateFolder, STORED_CA_FILE)].flatMap((file) => {
    const pem = readOrNull(file);
    return pem?.includes('-----BEGIN CERTIFICATE-----') ? [pem] : [];
  });
}

/** Stores the CA of the operator's next certificate. The kubelet may update the mounted CA too late. */
export function keepCa(stateFolder: string, pem: string): void {
  writeAtomically(path.join(stateFolder, STORED_CA_FILE), pem);
}

/** Returns the sha256 of the stored CA in hex, or null if there is none. */
export function keptCa(stateFolder: string): string | null {
  const pem = readOrNull(path.join(stateFolder, STORED_CA_FILE));
  return pem === null ? null : hash('sha256', pem);
}

const STORED_CA_FILE = 'ca.pem';

function readOrNull(file: string): string | null {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}
