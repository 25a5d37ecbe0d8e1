/**
 * The table of sources, `status.memory.sources`. It has one record for each ConfigMap and Secret of
 * a policy. operator/plan/sources/ writes it, and decides from it what a new pod reads.
 */

import type { Millis } from './policy.ts';

export type SourceRecord = {
  /** Such as `Secret/db`. */
  readonly source: string;
  /** Its last contents, oldest first. While the sources cannot be read, no version is added. */
  readonly versions?: readonly SourceVersion[] | undefined;
  /** Its objects, if a tool such as kustomize renames them. See lib/sources/names.ts. */
  readonly objects?: readonly string[] | undefined;
  /** A machine renews it, and its renewal has neither failed nor needs an approval. */
  readonly isRenewed?: true | undefined;
  /** It changes too often to be config. */
  readonly isRestless?: true | undefined;
  /** While the sources differ from stable: the keys of this ConfigMap's stable copy. */
  readonly stableKeys?: readonly string[] | undefined;
  readonly refused?: RefusedContent | undefined;
  /** Only for a Live source, which is no part of a revision. */
  readonly live?: LiveHistory | undefined;
};

export type SourceVersion = Revocation & {
  /** The keyed digest that also names the copy. Null while an optional source is absent. */
  readonly digest: string | null;
  /** When it was written. 0 if that is unknown. */
  readonly since: Millis;
  /** `stable` lasts. Any other version keeps the verdict that it had when it was replaced. */
  readonly verdict: 'stable' | 'trial' | 'held' | 'refused' | 'revoked';
};

type Revocation = {
  /** The Secret's object, if its deletion has revoked the version. */
  readonly deleted?: string | undefined;
  /** No pod has the revoked version any more, so its copy is deleted. */
  readonly isDropped?: true | undefined;
  /** The serving pods have left the version in an outage: see plan/sources/lost-versions.ts. */
  readonly isLost?: true | undefined;
};

/** A version that no further pod may get. Without a `kind`, it is that of a Secret. */
export type RevokedVersion = Revocation & {
  readonly kind?: 'ConfigMap' | undefined;
  readonly name: string;
  readonly digest: string;
};

/** What the webhook compares with a ConfigMap: see lib/sources/refused-config-maps.ts. */
export type RefusedContent = {
  readonly object: string;
  /** The keys that the policy takes, if it takes only some. */
  readonly keys?: readonly string[] | undefined;
  readonly digest: string;
};

/** `keys` is a fingerprint of the keys that pods read, and `values` has their last contents. */
type LiveHistory = {
  readonly version: string;
  readonly writtenAt: Millis;
  readonly keys: string;
  readonly values: readonly { readonly digest: string; readonly since: Millis }[];
};

export type StartupSource = LiveHistory & { readonly source: string };

/** The columns that one observation gives for a source. */
export type PartialRecord = readonly [source: string, columns: Omit<SourceRecord, 'source'>];

/** One record for each source, sorted so that equal tables cause no write. */
export function joinRecords(parts: readonly PartialRecord[]): readonly SourceRecord[] {
  const table = new Map<string, SourceRecord>();
  for (const [source, columns] of parts)
    table.set(source, { source, ...table.get(source), ...columns });
  return [...table.values()].toSorted((a, b) => (a.source < b.source ? -1 : 1));
}

type WithTable = {
  readonly memory?: { readonly sources?: readonly SourceRecord[] | undefined } | undefined;
};

export function listRecords(status: WithTable | undefined): readonly SourceRecord[] {
  return status?.memory?.sources ?? [];
}

export function findRecord(
  status: WithTable | undefined,
  source: string,
): SourceRecord | undefined {
  return listRecords(status).find((it) => it.source === source);
}

export function listRevoked(status: WithTable | undefined): readonly RevokedVersion[] {
  return listRecords(status).flatMap(({ source, versions = [] }) =>
    versions.flatMap((version) => {
      const { digest, since: _, verdict, ...revocation } = version;
      if (verdict !== 'revoked' || digest === null) return [];
      const [kind, name = ''] = source.split('/');
      return {
        ...(kind === 'ConfigMap' && { kind: 'ConfigMap' as const }),
        name,
        digest,
        ...revocation,
      };
    }),
  );
}

export function listStartupSources(status: WithTable | undefined): readonly StartupSource[] {
  return listRecords(status).flatMap(({ source, live }) => (live ? { source, ...live } : []));
}

/** By source: its objects. A source with only its own name has no entry. */
export function readNames(
  status: WithTable | undefined,
): Readonly<Record<string, readonly string[]>> {
  const renamed = listRecords(status).filter(({ objects }) => objects !== undefined);
  return Object.fromEntries(renamed.map(({ source, objects = [] }) => [source, objects]));
}
