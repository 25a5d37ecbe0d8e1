/** Builders for the table of sources, as a part of `status.memory`. */

import type { LiveVerdict } from '../reason-traits.ts';
import type { RevokedVersion, SourceRecord } from '../source-table.ts';

type Table = { readonly sources: readonly SourceRecord[] };

export function withUnedited(name: string, digest: string): Table {
  const versions = [{ digest, since: 0, verdict: 'stable' }] as const;
  return { sources: [{ source: `Secret/${name}`, versions }] };
}

export function withRevoked({ kind, name, ...version }: RevokedVersion): Table {
  const versions = [{ ...version, since: 0, verdict: 'revoked' }] as const;
  return { sources: [{ source: `${kind ?? 'Secret'}/${name}`, versions }] };
}

export function withNames(names: Readonly<Record<string, readonly string[]>>): Table {
  return { sources: Object.entries(names).map(([source, objects]) => ({ source, objects })) };
}

/** A part of the progress. */
export function withVerdict(verdict: LiveVerdict) {
  return { edit: { verdict, isBypassFree: false, seen: null } };
}
