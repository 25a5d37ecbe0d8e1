/** The storage of the simulated API server. kube.ts is the operator's client for it. */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import type { SourceData } from '../../../lib/sources/source-kinds.ts';
import type { Pod as KubePod } from '../../../lib/workloads/pods.ts';
import { textOfBytes } from './content.ts';

/** The type of object in each table. Pods are keyed by uid, and all other objects by name. */
export type Objects = {
  readonly policies: ReloadPolicy;
  readonly reloads: Reload;
  readonly requests: ReloadRequest;
  /** The source, `<source>-stable`, and revisions that are kept. */
  readonly configmaps: ConfigMap;
  readonly pods: KubePod;
  readonly namespaces: { readonly annotations: Readonly<Record<string, string>> };
  readonly nodes: Readonly<Record<string, string>>;
};
export type ConfigMap = SourceData & {
  readonly metadata: { readonly uid: string; readonly creationTimestamp: string };
};

export type Table = keyof Objects;
export const TABLES = [
  'policies',
  'reloads',
  'requests',
  'configmaps',
  'pods',
  'namespaces',
  'nodes',
] as const satisfies readonly Table[];

/** One watch event. `object` is null for a deletion. */
type Change = { readonly key: string; readonly object: Objects[Table] | null };

export type Api = {
  readonly tables: { readonly [T in Table]: Map<string, Objects[T]> };
  /** The full history of each table, from which the watches read. */
  readonly changes: Readonly<Record<Table, Change[]>>;
  /** If false, every GET and LIST fails. */
  readable: boolean;
  /** The operator's writes are refused if their description has this word, such as `configmaps`. */
  denied: string;
  /** The latest resourceVersion. */
  version: number;
};

export const NAMESPACE = 'shop';
export const SYSTEM = 'fleet-reload-system';
export const POLICY = 'web';
export const SOURCE = 'web';
export const STABLE = 'web-stable';

export function createApi(): Api {
  const tables: Api['tables'] = {
    policies: new Map(),
    reloads: new Map(),
    requests: new Map(),
    configmaps: new Map(),
    pods: new Map(),
    namespaces: new Map(),
    nodes: new Map(),
  };
  const changes = {
    policies: [],
    reloads: [],
    requests: [],
    configmaps: [],
    pods: [],
    namespaces: [],
    nodes: [],
  };
  return { tables, changes, readable: true, denied: 'nothing', version: 1 };
}

export function put<T extends Table>(
  { tables, changes }: Api,
  table: T,
  key: string,
  object: Objects[T] | null,
): void {
  if (object === null) tables[table].delete(key);
  else tables[table].set(key, object);
  changes[table].push({ key, object });
}

/** Returns undefined if the policy does not exist. */
export function policyIn({ tables }: Api): ReloadPolicy | undefined {
  return tables.policies.get(POLICY);
}

/** The text in the source ConfigMap, such as `good-7`, or null if the source does not exist. */
export function sourceText({ tables }: Api): string | null {
  return textOfBytes(tables.configmaps.get(SOURCE)?.data?.['app.conf']);
}

/** Allocates the metadata of a new object. */
export function metadataIn(
  api: Api,
  now: number,
): { readonly uid: string; readonly resourceVersion: string; readonly creationTimestamp: string } {
  const version = ++api.version;
  return {
    uid: `u${version}`,
    resourceVersion: String(version),
    creationTimestamp: new Date(Math.floor(now / 1000) * 1000).toISOString().replace('.000Z', 'Z'),
  };
}
