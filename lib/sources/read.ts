/**
 * Reads a policy's ConfigMaps and Secrets (its sources), and builds a revision: their content at
 * this moment, named by its digest.
 */

import { hash } from 'node:crypto';
import type { Source } from '../../crds/source.ts';
import { namespaceOf } from '../kube/cache.ts';
import type { Kube } from '../kube/client.ts';
import { KubeError } from '../kube/errors.ts';
import type { SourceFault } from '../model/reasons.ts';
import { MAX_REVISION_BYTES, MAX_REVISION_FILES } from '../protocol/protocol.ts';
import { Problem } from '../text/problem.ts';
import {
  createWeakCache,
  type DigestKeys,
  digestOf,
  type RevisionContent,
  revisionOf,
  type SourceContent,
  type SourceFile,
} from './content.ts';
import {
  createSourceCache,
  keyOfSource,
  latestEdit,
  MAX_NAMESPACE_BYTES,
  type ReadObject,
  sizeOfValues,
} from './source-cache.ts';
import { MAX_KEYS, type VersionOf } from './source-kinds.ts';

/**
 * The current content of a policy's sources.
 * - `present`: the sources give a revision.
 * - `unknown`: the API server could not be read.
 * - `blocked`: a source is missing or too large, so the pods keep their config.
 */
export type Reading =
  | {
      readonly kind: 'present';
      readonly revision: RevisionContent;
      readonly observed: readonly ObservedSource[];
      /** The field manager of the last edit, such as `argocd-controller`. */
      readonly changedBy: string | null;
      /** The different values of the sources' annotation `fleetreload.dev/change`. */
      readonly changes?: readonly string[];
      /** The same annotations, by source. */
      readonly changeBySource?: ReadonlyMap<string, string>;
      /** By `ConfigMap/web`: when the object was edited last. */
      readonly editedAt: ReadonlyMap<string, number>;
      /** The sources that a machine renews, such as `Secret/db`. */
      readonly renewed?: readonly string[];
      /** By source: the digest of its annotation `fleetreload.dev/urgent`, which skips bakes. */
      readonly urgentMarks?: ReadonlyMap<string, string | undefined>;
    }
  | { readonly kind: 'unknown'; readonly message: string }
  | {
      readonly kind: 'blocked';
      readonly reason: SourceFault;
      readonly message: string;
      readonly observed: readonly ObservedSource[];
    };

export type ObservedSource = {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly resourceVersion: string;
};

/** Reads sources. `policy` is the policy's key, `NAMESPACE/NAME`. */
export type SourceReader = ReturnType<typeof sourceReader>;

/** `object` is null if it does not exist. */
type FoundSource = { readonly source: Source; readonly object: ReadObject | null };

/** Only changed objects are read again. */
export function sourceReader(
  kube: Pick<Kube, 'get'>,
  versionOf: VersionOf,
  digestKeys: DigestKeys,
  labelRules: readonly string[] = [],
) {
  const objects = createSourceCache(kube, versionOf, labelRules);
  /**
   * Holds revisions weakly, so it needs no size limit. An entry lasts while the leader keeps the
   * revision for a policy, where it already counts against the namespace's limit.
   */
  const revisions = createWeakCache<RevisionContent>();

  return {
    /** Drops the cached objects that only this policy names. */
    forget: objects.forget,
    /** `isFresh` reads each object even if the watch knows of no change. The watch may lag. */
    read: async (
      policy: string,
      sources: readonly Source[],
      { isFresh = false } = {},
    ): Promise<Reading> => {
      try {
        const byObjectName = sources.map(({ object, ...source }) => ({
          ...source,
          name: object ?? source.name,
        }));
        const read = await objects.read(policy, byObjectName, isFresh);
        const found = sources.map((source, i) => ({ source, object: read[i] ?? null }));
        return await buildReading(namespaceOf(policy), found);
      } catch (error) {
        // A read error is never a change.
        if (error instanceof KubeError) return { kind: 'unknown', message: error.message };
        throw error;
      }
    },
  };

  /** The same objects are digested once, however many reconciles and policies look at them. */
  function cachedRevision(namespace: string, found: readonly FoundSource[]) {
    const versions = found.map(({ source, object }) => [source, object?.resourceVersion]);
    const key = hash('sha256', JSON.stringify([namespace, versions]));
    return revisions(key, async () => buildRevision(namespace, found, digestKeys));
  }

  async function buildReading(namespace: string, found: readonly FoundSource[]): Promise<Reading> {
    const observed = found.flatMap(({ source, object }) => {
      if (object === null) return [];
      const { resourceVersion } = object;
      return { kind: source.kind, name: source.object ?? source.name, resourceVersion };
    });
    const blocked = (reason: SourceFault, message: string): Reading => ({
      kind: 'blocked',
      reason,
      message,
      observed,
    });
    const missing = found
      .filter(({ source, object }) => object === null && !source.optional)
      .map(({ source }) => `${source.kind} ${source.object ?? source.name}`);
    if (missing.length > 0)
      return blocked(
        'SourceMissing',
        `${missing.toSorted().join(', ')} does not exist: the pods keep their config`,
      );

    const overMemoryLimit = found.find(({ object }) => object?.isLeftOut)?.source;
    if (overMemoryLimit !== undefined) {
      const message = `there is no room for ${overMemoryLimit.kind} ${overMemoryLimit.name}: the sources of a namespace have at most ${MAX_NAMESPACE_BYTES} bytes together`;
      return blocked('SourceTooLarge', message);
    }
    const withTooManyKeys = found.find(
      ({ object }) => object !== null && object.files.length > MAX_KEYS,
    )?.source;
    if (withTooManyKeys !== undefined) {
      const message = `${withTooManyKeys.kind} ${withTooManyKeys.name} has more than ${MAX_KEYS} keys, the limit for all sources of a policy together: remove keys`;
      return blocked('SourceTooLarge', message);
    }

    const revision = await cachedRevision(namespace, found);
    if (revision instanceof Problem) return blocked('SourceTooLarge', revision.message);
    return { kind: 'present', revision, observed, ...readMetadata(found) };
  }
}

/** What the objects say besides their content. */
function readMetadata(found: readonly FoundSource[]) {
  const bySource = found.map(({ source, object }) => ({ key: keyOfSource(source), ...object }));
  const editTimes = bySource.flatMap(({ key, lastEdit }) =>
    lastEdit?.time === undefined ? [] : [[key, Date.parse(lastEdit.time)] as const],
  );
  return {
    changes: [...new Set(bySource.flatMap(({ change }) => change || []))],
    changeBySource: new Map(bySource.map(({ key, change = '' }) => [key, change])),
    changedBy: latestEdit(bySource.flatMap(({ lastEdit }) => lastEdit ?? []))?.manager ?? null,
    editedAt: new Map(editTimes),
    urgentMarks: new Map(bySource.map(({ key, urgentMark }) => [key, urgentMark])),
    renewed: bySource.filter(({ isRenewed }) => isRenewed).map(({ key }) => key),
  };
}

/**
 * The revision, or why it would be too large. The size is checked first: to digest 300,000 keys
 * takes seconds.
 */
function buildRevision(
  namespace: string,
  found: readonly FoundSource[],
  digestKeys: DigestKeys,
): RevisionContent | Problem {
  const selected = found.map((it) => ({
    ...it,
    files: selectFiles(it.object?.files ?? [], it.source.keys),
  }));
  const size = selected.reduce((sum, { files }) => sum + sizeOfValues(files), 0);
  if (size > MAX_REVISION_BYTES)
    return new Problem(
      `the sources have ${size} bytes together, and a revision is at most ${MAX_REVISION_BYTES}`,
    );
  const keys = selected.reduce((sum, { files }) => sum + files.length, 0);
  if (keys > MAX_REVISION_FILES)
    return new Problem(
      `the sources have ${keys} keys together, and a revision is at most ${MAX_REVISION_FILES}`,
    );
  return revisionOf(
    selected.map(({ source: { kind, name }, object, files }): SourceContent => {
      if (object === null) return { kind, name, digest: null, files };
      return {
        kind,
        name,
        digest: digestOf(files, digestKeys(namespace, kind)),
        files,
        labels: object.labels,
        ...(object.isRenewed && { isRenewed: true }),
      };
    }),
  );
}

/** With null for `keys`, a source has all files of its object. */
export function selectFiles(
  files: readonly SourceFile[],
  keys: Source['keys'],
): readonly SourceFile[] {
  if (keys === null) return files;
  const wanted = new Set(keys);
  return files.filter(({ key }) => wanted.has(key));
}

/** Returns who last edited the sources, or null if their current content is not this revision. */
export function editorOfRevision(reading: Reading, revision: string | null): string | null {
  return reading.kind === 'present' && reading.revision.name === revision
    ? reading.changedBy
    : null;
}
