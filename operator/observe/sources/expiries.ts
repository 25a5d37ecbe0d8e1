/**
 * A stored revision may contain a certificate that has since been renewed in the live Secret. This
 * file tells the planner when such old certificates expire.
 */

import { X509Certificate } from 'node:crypto';
import type { Millis, Revision } from '../../../lib/model/situation.ts';
import { checkLeaf } from '../../../lib/pki/tenant-pem.ts';
import {
  findSource,
  type RevisionContent,
  type SourceContent,
} from '../../../lib/sources/content.ts';

const CERTIFICATE_KEY = 'tls.crt';
/** The leaf comes first in a chain, and tenants choose the size of the file. */
const MAX_PARSED_BYTES = 16_384;

/**
 * Maps each revision to the earliest expiry of its certificates. Only certificates that differ from
 * those in `live` count, so nothing is parsed unless a certificate was replaced.
 */
export function findExpiries(
  contents: readonly RevisionContent[],
  live: RevisionContent,
): ReadonlyMap<Revision, Millis> {
  const expiries = new Map<Revision, Millis>();
  for (const { name, sources } of contents) {
    const times = sources.flatMap((source) => {
      const stored = certificateIn(source);
      const current = certificateIn(findSource(live.sources, source));
      const isReplaced = stored !== undefined && current !== undefined && !stored.equals(current);
      return isReplaced ? (expiryOf(stored) ?? []) : [];
    });
    if (times.length > 0) expiries.set(name, Math.min(...times));
  }
  return expiries;
}

function certificateIn(source: SourceContent | undefined): Buffer | undefined {
  if (source?.kind !== 'Secret') return undefined;
  return source.files.find(({ key }) => key === CERTIFICATE_KEY)?.bytes;
}

/** Null if the bytes are not a certificate that is safe to parse. */
function expiryOf(bytes: Buffer): Millis | null {
  const leaf = checkLeaf(bytes.toString('latin1', 0, MAX_PARSED_BYTES));
  if (leaf === null) return null;
  try {
    return Date.parse(new X509Certificate(leaf).validTo);
  } catch {
    return null;
  }
}
