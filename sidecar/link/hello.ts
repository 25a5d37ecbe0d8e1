/**
 * What the sidecar needs to connect to the operator: the CAs that it trusts, and its first frame.
 * The frame `hello` reports the journal, which is the sidecar's persistent state, so that a new leader learns what this pod runs.
 */

import path from 'node:path';
import { hash } from 'node:crypto';
import { type Journal, writeAtomically } from '../state/journal.ts';
import { type Hello, PROTOCOL_VERSION } from '../../lib/protocol/protocol.ts';
import { readOrEmpty } from '../files/folder.ts';

const VERSION = '0.1.0';

/**
 * Builds the frame. `now` is monotonic, in ms.
 * `storedCaDigest` is the sha256 of the last CA certificate that the operator sent, or null. The operator need not send that CA again.
 */
export function hello(
  { epoch, good, unsure, refused, booted, try: currentTry }: Journal,
  now: number,
  storedCaDigest: string | null,
): Hello {
  const msSince = (at: number) => Math.max(0, now - at);
  const idOf = ({ content, revision, attempt }: NonNullable<Hello['trying']>) => ({ content, revision, attempt });
  return {
    type: 'hello',
    protocol: PROTOCOL_VERSION,
    sidecar: VERSION,
    epoch,
    running:
      good === null || unsure ? null : { content: good.content, revision: good.revision, proof: good.proof, agoMs: msSince(good.at) },
    refused: refused && { ...idOf(refused), because: refused.because, agoMs: msSince(refused.at) },
    // The step `leave` undoes a try that a newer assignment has replaced. Such a try is not reported.
    trying: currentTry === null || currentTry.step === 'leave' ? null : idOf(currentTry.assign),
    booted,
    trusts: storedCaDigest,
  };
}

/** Returns the CAs that may sign the operator's certificate: the mounted one, and the one from an earlier stream. Either may be missing. */
export function trusted(mountedCaFile: string, stateFolder: string): string[] {
  const pems = [readOrEmpty(mountedCaFile), readOrEmpty(path.join(stateFolder, STORED_CA_FILE))];
  return pems.filter((pem) => pem.includes('-----BEGIN CERTIFICATE-----'));
}

/** Stores the CA of the operator's next certificate. The kubelet may update the mounted CA too late. */
export function keepCa(stateFolder: string, pem: string): void {
  writeAtomically(path.join(stateFolder, STORED_CA_FILE), pem);
}

/** Returns the sha256 of the stored CA in hex, or null if there is none. */
export function keptCa(stateFolder: string): string | null {
  const pem = readOrEmpty(path.join(stateFolder, STORED_CA_FILE));
  return pem === '' ? null : hash('sha256', pem);
}

const STORED_CA_FILE = 'ca.pem';
