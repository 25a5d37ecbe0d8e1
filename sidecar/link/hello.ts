/**
 * The sidecar sends a `hello` frame each time it connects to the operator. The frame reports the journal, which is the sidecar's
 * persistent state, so that a new leader learns what this pod runs.
 */

import type { Journal } from '../state/journal.ts';
import { type Hello, PROTOCOL_VERSION } from '../../lib/protocol/protocol.ts';

const VERSION = '0.1.0';

/**
 * Builds the frame. `now` is monotonic, in ms.
 * `storedCaDigest` is the sha256 of the last CA certificate that the operator sent, or null. The operator need not send that CA again.
 */
export function hello(
  { epoch, good: lastApplied, unsure: appMayRunOtherFiles, refused, booted, try: currentTry }: Journal,
  now: number,
  storedCaDigest: string | null,
): Hello {
  const msSince = (at: number) => Math.max(0, now - at);
  return {
    type: 'hello',
    protocol: PROTOCOL_VERSION,
    sidecar: VERSION,
    epoch,
    running:
      lastApplied === null || appMayRunOtherFiles
        ? null
        : { content: lastApplied.content, revision: lastApplied.revision, proof: lastApplied.proof, agoMs: msSince(lastApplied.at) },
    refused: refused && {
      content: refused.content,
      revision: refused.revision,
      attempt: refused.attempt,
      because: refused.because,
      agoMs: msSince(refused.at),
    },
    // The step `leave` undoes a try that a newer assignment has replaced. Such a try is not reported.
    trying:
      currentTry === null || currentTry.step === 'leave'
        ? null
        : { content: currentTry.assign.content, revision: currentTry.assign.revision, attempt: currentTry.assign.attempt },
    // True once the startup probe has passed.
    booted,
    trusts: storedCaDigest,
  };
}
