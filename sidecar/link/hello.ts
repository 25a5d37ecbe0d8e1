import type { Journal } from '../state/journal.ts';
import { type Hello, PROTOCOL_VERSION } from '../../lib/protocol/protocol.ts';

const VERSION = '0.1.0';

/** Builds the first frame of a stream. `running` is null if the app may not run the last good files. `trusts`: see `keptCa`. */
export function hello({ epoch, good, unsure, refused, booted, try: t }: Journal, now: number, trusts: string | null): Hello {
  const ago = (at: number) => Math.max(0, now - at);
  return {
    type: 'hello',
    protocol: PROTOCOL_VERSION,
    sidecar: VERSION,
    epoch,
    running: good === null || unsure ? null : { content: good.content, revision: good.revision, proof: good.proof, agoMs: ago(good.at) },
    refused: refused && {
      content: refused.content,
      revision: refused.revision,
      attempt: refused.attempt,
      because: refused.because,
      agoMs: ago(refused.at),
    },
    trying: t === null || t.step === 'leave' ? null : { content: t.assign.content, revision: t.assign.revision, attempt: t.assign.attempt },
    booted,
    trusts,
  };
}
