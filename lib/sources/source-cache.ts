/**
 * Caches the content of the ConfigMaps and Secrets that policies name. The watch has only their
 * metadata, and says when to read again.
 */

import { CHANGE, CHANGE_MAX, URGENT } from '../../crds/names.ts';
import { type Source, withoutHash } from '../../crds/source.ts';
import { namespaceOf } from '../kube/cache.ts';
import type { Kube, Labels } from '../kube/client.ts';
import { cut } from '../text/cut.ts';
import { shortHash } from '../workloads/pod-marks.ts';
import { withBackupAnnotations } from './backup-labels.ts';
import type { SourceFile } from './content.ts';
import {
  editorOf,
  isRenewed,
  kinds,
  labelsForCopy,
  type SourceData,
  sourcePath,
  type VersionOf,
} from './source-kinds.ts';

/** The cached part of a ConfigMap or Secret. */
export type ReadObject = {
  readonly resourceVersion: string;
  readonly files: readonly SourceFile[];
  readonly lastEdit: Edit | null;
  /** The annotation `fleetreload.dev/change`, or empty. */
  readonly change: string;
  /** A digest of the annotation `fleetreload.dev/urgent`, if the object has it. */
  readonly urgentMark?: string;
  /** The files were dropped, because the namespace is over MAX_NAMESPACE_BYTES. */
  readonly isLeftOut: boolean;
  /** A controller, such as cert-manager, renews the object. */
  readonly isRenewed: boolean;
  /** The labels for the object's copies. */
  readonly labels: Labels;
};
type Edit = { readonly manager?: string | undefined; readonly time?: string | undefined };

/**
 * The memory for all sources of one namespace. Stable revisions and candidates can take as much
 * again.
 */
export const MAX_NAMESPACE_BYTES = 64 * 1024 * 1024;

type NamespaceCache = {
  /** By kind and name. */
  readonly objects: Map<string, ReadObject>;
  /** By policy: the sources that it names. */
  readonly named: Map<string, readonly string[]>;
  /** By kind and name: how many policies name the source. */
  readonly readers: Map<string, number>;
};

/** Each object is kept once, for as long as a policy names it. */
export function createSourceCache(
  kube: Pick<Kube, 'get'>,
  versionOf: VersionOf,
  labelRules: readonly string[],
) {
  const caches = new Map<string, NamespaceCache>();
  const inFlight = new Map<string, Promise<ReadObject | null>>();

  return {
    /**
     * Returns the object of each source, or null if it does not exist. `policy` is
     * `NAMESPACE/NAME`. An object is read once for each resourceVersion, unless `isFresh` is set.
     */
    read: async (
      policy: string,
      sources: readonly Source[],
      isFresh: boolean,
    ): Promise<readonly (ReadObject | null)[]> => {
      const namespace = namespaceOf(policy);
      const cache: NamespaceCache = caches.get(namespace) ?? {
        objects: new Map(),
        named: new Map(),
        readers: new Map(),
      };
      caches.set(namespace, cache);
      const sourceKeys = sources.map(keyOfSource);
      const before = cache.named.get(policy) ?? [];
      cache.named.set(policy, sourceKeys);
      countReaders(cache, sourceKeys, 1);
      countReaders(cache, before, -1);
      if (before.some((sourceKey) => !sourceKeys.includes(sourceKey))) dropUnused(cache);
      return await Promise.all(
        sources.map((source) => readIfChanged(namespace, cache, source, isFresh)),
      );
    },
    /** Drops the objects that only this policy names. */
    forget: (policy: string): void => {
      const namespace = namespaceOf(policy);
      const cache = caches.get(namespace);
      const sourceKeys = cache?.named.get(policy);
      if (cache === undefined || sourceKeys === undefined) return;
      cache.named.delete(policy);
      countReaders(cache, sourceKeys, -1);
      if (cache.named.size === 0) caches.delete(namespace);
      else dropUnused(cache);
    },
  };

  async function readIfChanged(
    namespace: string,
    cache: NamespaceCache,
    source: Source,
    isFresh: boolean,
  ): Promise<ReadObject | null> {
    const sourceKey = keyOfSource(source);
    const version = versionOf(source.kind, namespace, source.name);
    const cached = cache.objects.get(sourceKey);
    if (isFresh) return await fetchObject(namespace, cache, source);
    // A cached object that the watch lacks is read again: it was deleted, or a fresh read was
    // quicker than the watch.
    if (version === null && cached === undefined) return null;
    if (cached?.resourceVersion === version) return cached;
    // Concurrent reads share one request: many policies may name the object, and a new leader
    // reconciles them all at once.
    const key = `${namespace}/${sourceKey} ${version}`;
    const pending =
      inFlight.get(key) ??
      fetchObject(namespace, cache, source).finally(() => inFlight.delete(key));
    inFlight.set(key, pending);
    return await pending;
  }

  /** Reads the object from the API server. The watch has only metadata. */
  async function fetchObject(
    namespace: string,
    { objects }: NamespaceCache,
    { kind, name }: Source,
  ): Promise<ReadObject | null> {
    const raw = await kube.get<SourceData>(sourcePath(kind, namespace, name));
    const sourceKey = keyOfSource({ kind, name });
    objects.delete(sourceKey);
    if (raw === null) return null;
    const { resourceVersion, managedFields = [], annotations = {} } = raw.metadata;
    const files = kinds[kind].filesOf(raw);
    const cachedBytes = [...objects.values()].reduce((sum, it) => sum + bytesOf(it.files), 0);
    const isLeftOut = cachedBytes + bytesOf(files) > MAX_NAMESPACE_BYTES;
    // An object without keys has no such entry.
    const dataWrites = listDataWrites(raw);
    const edits = (dataWrites.length > 0 ? dataWrites : managedFields).map(({ manager, time }) => ({
      manager: manager === undefined ? undefined : editorOf(manager, raw.metadata),
      time,
    }));
    const object = {
      resourceVersion,
      files: isLeftOut ? [] : files,
      lastEdit: latestEdit(edits),
      change: cut(annotations[CHANGE] ?? '', CHANGE_MAX),
      ...readUrgentMark(name, annotations[URGENT]),
      isLeftOut,
      // Only a Secret can be a renewal. A ConfigMap's editor must not skip windows by an
      // annotation.
      isRenewed: kind === 'Secret' && isRenewed(raw.metadata),
      labels: labelsForCopy(kind, withBackupAnnotations(raw.metadata), labelRules),
    };
    objects.set(sourceKey, object);
    return object;
  }
}

function countReaders(
  { readers }: NamespaceCache,
  sourceKeys: readonly string[],
  change: 1 | -1,
): void {
  for (const sourceKey of sourceKeys) {
    const count = (readers.get(sourceKey) ?? 0) + change;
    if (count > 0) readers.set(sourceKey, count);
    else readers.delete(sourceKey);
  }
}

/**
 * Drops the objects that no policy names. It also drops those that were left out, so that they are
 * read again.
 */
function dropUnused({ objects, readers }: NamespaceCache): void {
  for (const [sourceKey, { isLeftOut }] of objects)
    if (isLeftOut || !readers.has(sourceKey)) objects.delete(sourceKey);
}

/** The managedFields entries that own content. A controller's annotation is no edit. */
export function listDataWrites({ metadata: { managedFields = [] } }: SourceData) {
  return managedFields.filter(({ fieldsV1 = {} }) =>
    ['f:data', 'f:binaryData', 'f:stringData'].some((field) => field in fieldsV1),
  );
}

/** Returns the newest of an object's managedFields entries. */
export function latestEdit(edits: readonly Edit[]): Edit | null {
  const [last] = edits.toSorted((a, b) => ((a.time ?? '') < (b.time ?? '') ? 1 : -1));
  return last === undefined ? null : { manager: last.manager, time: last.time };
}

/**
 * Estimates the memory of these files. With many small values, the keys take more than the values.
 */
function bytesOf(files: readonly SourceFile[]): number {
  return Math.max(sizeOfValues(files), files.length * KEY_BYTES);
}

export function sizeOfValues(files: readonly SourceFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes.length, 0);
}

/** The memory that a key takes besides its value. */
export const KEY_BYTES = 512;

export function keyOfSource({ kind, name }: Pick<Source, 'kind' | 'name'>): string {
  return `${kind}/${name}`;
}

/**
 * Digests the annotation `fleetreload.dev/urgent`. The hash in the object's name is left out:
 * kustomize changes it with each edit, and an old annotation would then look like a new one.
 */
function readUrgentMark(name: string, reason = ''): Pick<ReadObject, 'urgentMark'> {
  if (reason === '' || reason === 'false') return {};
  return { urgentMark: shortHash(`${withoutHash(name)} ${reason}`, 8) };
}
