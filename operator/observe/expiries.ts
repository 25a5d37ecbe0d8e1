/** Finds out when the certificates in kept revisions expire. */

import { X509Certificate } from 'node:crypto';
import type { Millis, Revision } from '../../lib/model/situation.ts';
import { findSource, type RevisionContent, type SourceContent } from '../../lib/sources/content.ts';

const CERTIFICATE_KEY = 'tls.crt';
/** The leaf comes first in a chain, and tenants choose the size of the file. */
const MAX_PARSED_BYTES = 16_384;

/** Only certificates that `live` has replaced count, so nothing is parsed at rest. */
export function findExpiries(
  contents: readonly RevisionContent[],
  live: RevisionContent,
): ReadonlyMap<Revision, Millis> {
  const expiries = new Map<Revision, Millis>();
  for (const { name, sources } of contents) {
    const times = sources.flatMap((source) => {
      const [own, present] = [
        certificateIn(source),
        certificateIn(findSource(live.sources, source)),
      ];
      const isReplaced = own !== undefined && present !== undefined && !own.equals(present);
      return isReplaced ? (expiryOf(own) ?? []) : [];
    });
    if (times.length > 0) expiries.set(name, Math.min(...times));
  }
  return expiries;
}

function certificateIn(source: SourceContent | undefined): Buffer | undefined {
  if (source?.kind !== 'Secret') return undefined;
  return source.files.find(({ key }) => key === CERTIFICATE_KEY)?.bytes;
}

/** Null if the bytes are not a certificate. */
function expiryOf(bytes: Buffer): Millis | null {
  try {
    return Date.parse(new X509Certificate(bytes.subarray(0, MAX_PARSED_BYTES)).validTo);
  } catch {
    return null;
  }
}
