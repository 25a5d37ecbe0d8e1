/**
 * Stores each revision of a ConfigMap or Secret as an immutable copy, `<source>-<digest>`, and
 * loads it again. A pod that refers to such a copy is pinned, and the copy's name is its pin. This
 * file also builds and recognizes these names, and those of `<source>-stable` (see stable.ts).
 *
 * A digest is an HMAC with the namespace's secret "digest key". A copy that was restored from
 * another namespace or installation therefore has a name that differs from "our own" digest of its
 * content.
 */

import { MAX_WATCH_LAG_MS } from '../kube/cache.ts';
import type { Kube } from '../kube/client.ts';
import { isKube, KubeError } from '../kube/errors.ts';
import { createExpiring } from '../limits/limiters.ts';
import { type RevokedVersion } from '../model/source-table.ts';
import { Problem } from '../text/problem.ts';
import { MANAGED_BY, PIN_SUFFIX, shortHash } from '../workloads/pod-marks.ts';
import { pickBackupLabels } from './backup-labels.ts';
import {
  createWeakCache,
  type DigestKeys,
  digestOf,
  keyPrint,
  type RevisionContent,
  revisionOf,
  type SourceContent,
  type SourceKind,
} from './content.ts';
import { latestEdit, listDataWrites } from './source-cache.ts';
import {
  isRenewed,
  kinds,
  labelsFromCopy,
  type SourceData,
  sourcePath,
  type VersionOf,
} from './source-kinds.ts';

/**
 * This label is on every object that the operator stores. An object without it is never rewritten
 * or collected.
 */
export const COPY_LABEL = 'fleetreload.dev/copy';

export function isStableCopy({ metadata }: Pick<SourceData, 'metadata'>): boolean {
  return metadata.labels?.[COPY_LABEL] === 'stable';
}

/**
 * This annotation names the source of a copy. It tells a later policy which source a pinned pod
 * reads.
 */
export const SOURCE_ANNOTATION = 'fleetreload.dev/source';

/**
 * This annotation has the fingerprint of the digest key. If a copy does not match its name, it
 * shows whether the copy was made with another key or was altered. It does not authenticate it.
 */
export const KEY_ANNOTATION = 'fleetreload.dev/digest-key';

/** An object's name has at most 253 characters. These leave room for a digest, or `-stable`. */
const MAX_PREFIX_LENGTH = 200;
const MAX_STABLE_PREFIX_LENGTH = 246;

const MAX_CACHE_ENTRIES = 10_000;
const MAX_CHECKED_COPIES = 50_000;

type CheckedCopy = {
  readonly version: string;
  /** Our own digest of the content, if the copy was named with another key. */
  readonly ownDigest?: string;
  /** Why the content cannot be trusted to match the name, or null. */
  readonly fault: string | null;
};

/** One source of a revision, as the status lists it. */
export type SourceRef = {
  readonly kind: SourceKind;
  readonly name: string;
  readonly digest?: string | null | undefined;
};

/** Whether no further pod may get this version of a source. */
export function isRevoked(
  revoked: readonly RevokedVersion[],
  { kind, name, digest }: SourceRef,
): boolean {
  return revoked.some(
    (it) => (it.kind ?? 'Secret') === kind && it.name === name && it.digest === digest,
  );
}

/** The value has no copy any more. Only the Secret itself can bring the value back. */
export function isDropped(revoked: readonly RevokedVersion[], source: SourceRef): boolean {
  return revoked.some((it) => it.isDropped && isRevoked([it], source));
}

/**
 * Revisions, content-addressed: an immutable object of the source's own kind for each source and
 * digest.
 */
export type Revisions = ReturnType<typeof createRevisions>;

/**
 * `web-config` with digest 3f2a… is stored in `web-config-3f2a…`. A long name is cut, so that the
 * digest fits.
 */
export function keptName(source: string, digest: string): string {
  return `${startOfCopies(source)}-${digest}`;
}

/** The prefix that the names of all copies of the source share, including the stable copies. */
export function startOfCopies(source: string): string {
  return shortName(source, MAX_PREFIX_LENGTH);
}

/**
 * The start of a name, without dashes and dots at its end. Not a regular expression: `[-.]+$` takes
 * quadratic time.
 */
function shortName(name: string, max: number): string {
  let end = Math.min(max, name.length);
  while (name[end - 1] === '-' || name[end - 1] === '.') end -= 1;
  return name.slice(0, end);
}

/** Returns the name of the object that pods start on while the operator does not answer. */
export function stableName(source: string): string {
  return `${shortName(source, MAX_STABLE_PREFIX_LENGTH)}-stable`;
}

/**
 * Like `stableName`, for a source that an older policy has too. Content that passed one policy's
 * gates may have failed the other's.
 */
export function stableNameFor(source: string, policy: string): string {
  const name = `${source}${POLICY_INFIX}${policy}`;
  if (name.length <= MAX_STABLE_PREFIX_LENGTH) return stableName(name);
  return stableName(`${ownStablePrefix(source)}${shortHash(name, 16)}`);
}

/** Whether pods of any policy start on that object in place of the source. */
export function isStableOf(source: string, object: string): boolean {
  return (
    object.endsWith('-stable') &&
    (object === stableName(source) || object.startsWith(ownStablePrefix(source)))
  );
}

/** `web-for-`: each name that `stableNameFor` gives for the source begins with this prefix. */
function ownStablePrefix(source: string): string {
  return `${source.slice(0, MAX_PREFIX_LENGTH)}${POLICY_INFIX}`;
}

const POLICY_INFIX = '-for-';

/**
 * `versionOfCopy` returns null unless the object exists and has our label. It reads the watch's
 * cache, which may lag.
 */
export function createRevisions(
  kube: Pick<Kube, 'get' | 'create'>,
  digestKeys: DigestKeys,
  versionOfCopy: VersionOf,
  now: () => number = Date.now,
  labelRules: readonly string[] = [],
) {
  /** Copies that we made a moment ago, and that the watch may not know yet. */
  const recentlyCreated = createExpiring<true>(Infinity, now);
  /**
   * Copies that we have deleted, and that the watch may still show. Each promise ends with its
   * request.
   */
  const deletions = createExpiring<Promise<unknown>>(MAX_CACHE_ENTRIES, now);
  const keyFingerprint = (namespace: string) => keyPrint(digestKeys, namespace);
  /** Policies with the same sources share one loaded revision. */
  const loadShared = createWeakCache<RevisionContent>();
  /**
   * An immutable copy can be deleted and created again with other content. So each resourceVersion
   * is read once.
   */
  const checks = createExpiring<CheckedCopy>(MAX_CHECKED_COPIES, now);

  return {
    /**
     * Stores the copy of one source, or recreates it. Returns null, or a message if the copy is
     * refused or exists with other content.
     */
    store: storeSource,
    /**
     * Notes a request that deletes a copy. The next `store` of that copy waits for it, and creates
     * the copy again.
     */
    noteDeletion: (
      kind: SourceKind,
      namespace: string,
      name: string,
      request: Promise<unknown>,
    ): void => {
      // A request without an answer may have deleted the copy, too.
      deletions.set(`${kind}/${namespace}/${name}`, Promise.allSettled([request]), Infinity);
    },
    /**
     * Loads the copies and checks their digests. Returns a Problem if a copy is gone or has other
     * content.
     */
    load: (namespace: string, refs: readonly SourceRef[]): Promise<RevisionContent | Problem> =>
      loadShared(
        `${namespace} ${JSON.stringify(refs.map(({ kind, name, digest }) => [kind, name, digest]))}`,
        async () => {
          const loaded = await Promise.all(refs.map((ref) => loadSource(namespace, ref)));
          const problems = loaded.filter((it) => it instanceof Problem);
          if (problems.length > 0)
            return new Problem(problems.map(({ message }) => message).join('; '));
          return revisionOf(loaded.flatMap((it) => (it instanceof Problem ? [] : it)));
        },
      ),
    /**
     * Loads the copy that pods are pinned to, whichever digest key named it. The result has our own
     * digest. Null if the copy is gone or forged.
     */
    loadPin: async (
      namespace: string,
      { kind, name, digest }: SourceRef,
    ): Promise<SourceContent | null> => {
      if (digest == null) return { kind, name, digest: null, files: [] };
      const copy = await readCopy(namespace, kind, keptName(name, digest));
      // Only accounts that may write a policy's status can set COPY_LABEL, so a restored copy is
      // trusted as the status is.
      const isUsable = copy !== null && (copy.fault === null || copy.ownDigest !== undefined);
      return isUsable ? { kind, name, ...copy.content } : null;
    },
    /** The digest that a copy of the object would have now. Null if the object does not exist. */
    digestLive: async (namespace: string, { kind, name }: Named): Promise<string | null> => {
      const object = await kube.get<SourceData>(sourcePath(kind, namespace, name));
      return object && digestOf(kinds[kind].filesOf(object), digestKeys(namespace, kind));
    },
    /** Digests some keys of the object. A missing object has no keys, and an empty `version`. */
    digestKeysRead: async (
      namespace: string,
      { kind, name }: Named,
      isRead: (key: string) => boolean,
    ) => {
      const object = await kube.get<SourceData>(sourcePath(kind, namespace, name));
      const files = object === null ? [] : kinds[kind].filesOf(object);
      const lastEdit = object && latestEdit(listDataWrites(object));
      return {
        version: object?.metadata.resourceVersion ?? '',
        digest: digestOf(
          files.filter(({ key }) => isRead(key)),
          digestKeys(namespace, kind),
        ),
        writtenAt: Date.parse(lastEdit?.time ?? '') || 0,
        isRenewed: object !== null && isRenewed(object.metadata),
      };
    },
    /**
     * Returns a reference such as `ConfigMap/web-0123456789abcdef` with our own digest of the
     * copy's content.
     */
    withOwnDigest: async (namespace: string, pin: string): Promise<string> => {
      const [kind, name] = pin.split('/') as [SourceKind, string];
      const version = versionOfCopy(kind, namespace, name);
      const checked = version === null ? null : await checkVersion(namespace, kind, name, version);
      return checked?.ownDigest === undefined ? pin : `${withoutDigest(pin)}${checked.ownDigest}`;
    },
    /**
     * Whether the operator created the object. The label alone can be forged, so the object must
     * also be immutable and have the right digest.
     */
    isKept: (kind: SourceKind, object: SourceData): boolean => {
      const { namespace, name, labels } = object.metadata;
      if (labels?.[COPY_LABEL] !== 'revision' || object.immutable !== true) return false;
      return name.endsWith(
        `-${digestOf(kinds[kind].filesOf(object), digestKeys(namespace, kind))}`,
      );
    },
    /**
     * The fingerprint of a namespace's digest key. The status stores it with the revisions' names.
     */
    keyFingerprint,
    /**
     * A digest that is equal in all namespaces of the fleet. No namespace has a `/` in its name.
     */
    digestInFleet: (fleet: string, listed: string, { kind, files }: SourceContent): string =>
      digestOf(files, digestKeys(`fleet/${fleet}/${listed.slice(kind.length + 1)}`, kind)),
    hasOtherKey,
  };

  /** Whether the copy says that it was made in another namespace or installation. */
  function hasOtherKey(namespace: string, { metadata }: SourceData): boolean {
    const fingerprint = metadata.annotations?.[KEY_ANNOTATION];
    return fingerprint !== undefined && fingerprint !== keyFingerprint(namespace);
  }

  /** Checks the copy, unless this version or a later one was checked. Null if the copy is gone. */
  async function checkVersion(
    namespace: string,
    kind: SourceKind,
    name: string,
    version: string,
  ): Promise<CheckedCopy | null> {
    const last = checks.get(`${kind}/${namespace}/${name}`);
    const isChecked = last !== undefined && BigInt(version) <= BigInt(last.version);
    return isChecked ? last : await readCopy(namespace, kind, name);
  }

  /** Reads a copy, and compares its content with its name. Null if it does not exist. */
  async function readCopy(namespace: string, kind: SourceKind, name: string) {
    const object = await kube.get<SourceData>(sourcePath(kind, namespace, name));
    if (object === null) return null;
    const { resourceVersion: version, labels = {} } = object.metadata;
    const files = kinds[kind].filesOf(object);
    const digest = digestOf(files, digestKeys(namespace, kind));
    const checked = { version, ...judgeCopy(namespace, `${kind} ${name}`, object, digest) };
    checks.set(`${kind}/${namespace}/${name}`, checked, Infinity);
    return {
      ...checked,
      content: { digest, files, labels: labelsFromCopy(kind, labels, labelRules) },
    };
  }

  /** `what` is the copy's kind and name. `digest` is our own digest of its content. */
  function judgeCopy(
    namespace: string,
    what: string,
    object: SourceData,
    digest: string,
  ): Omit<CheckedCopy, 'version'> {
    // The user who created the object could replace it later, while pods run on it.
    if (object.metadata.labels?.[COPY_LABEL] !== 'revision')
      return { fault: `${what} is not ours, and has the name of a revision` };
    if (digestIn(what) === digest) return { fault: null };
    if (!hasOtherKey(namespace, object))
      return { fault: `${what} does not match the digest in its name` };
    const fault = `${what} was named with another digest key, and so its content cannot be checked`;
    return { fault, ownDigest: digest };
  }

  async function storeSource(
    namespace: string,
    { kind, name, digest, files, labels }: SourceContent,
  ): Promise<string | null> {
    if (digest === null) return null;
    const copyName = keptName(name, digest);
    const cacheKey = `${kind}/${namespace}/${copyName}`;
    // Skip the request if the copy is known to exist. After a deletion, the watch may be stale.
    const deletion = deletions.get(cacheKey);
    const version = versionOfCopy(kind, namespace, copyName);
    if (deletion !== undefined) await deletion;
    else if (version !== null) {
      recentlyCreated.delete(cacheKey);
      const checked = await checkVersion(namespace, kind, copyName, version);
      if (checked !== null) return adviceFor(checked);
    } else if (recentlyCreated.get(cacheKey)) return null;
    try {
      const annotations = {
        ...pickBackupLabels(labels),
        [SOURCE_ANNOTATION]: name,
        [KEY_ANNOTATION]: keyFingerprint(namespace),
      };
      const metadata = { ...metadataOf(copyName, 'revision', labels), annotations };
      const created = await kube.create<SourceData>(sourcePath(kind, namespace), {
        ...kinds[kind].bodyOf(files),
        immutable: true,
        metadata,
      });
      deletions.delete(cacheKey);
      checks.set(cacheKey, { version: created.metadata.resourceVersion, fault: null }, Infinity);
      recentlyCreated.set(cacheKey, true, now() + MAX_WATCH_LAG_MS);
      return null;
    } catch (error) {
      if (isKube(error, 'AlreadyExists')) {
        deletions.delete(cacheKey);
        return adviceFor(await readCopy(namespace, kind, copyName));
      }
      // An admission webhook that hangs causes a timeout, and one that is down causes a 500. The
      // API server still accepts our status then, and the status has to name this write.
      if (!(error instanceof KubeError)) throw error;
      const mayBeAdmission = error.reason === 'Timeout' || error.status === 500;
      if (error.kind === 'refusal' || mayBeAdmission)
        return `${kind} ${copyName} could not be kept: ${error.message}`;
      throw error;
    }
  }

  async function loadSource(
    namespace: string,
    { kind, name, digest }: SourceRef,
  ): Promise<SourceContent | Problem> {
    if (digest == null) return { kind, name, digest: null, files: [] };
    const copyName = keptName(name, digest);
    const copy = await readCopy(namespace, kind, copyName);
    if (copy === null)
      return new Problem(
        `${kind} ${copyName} is gone: somebody deleted it, or it was history that gave way to a quota`,
      );
    return copy.fault === null ? { kind, name, ...copy.content } : new Problem(copy.fault);
  }
}

function adviceFor(copy: CheckedCopy | null): string | null {
  return copy?.fault ? `${copy.fault}: delete it, and it will be recreated` : null;
}

export function metadataOf(
  name: string,
  role: 'revision' | 'stable',
  labels: SourceContent['labels'] = {},
) {
  return { name, labels: { ...labels, [COPY_LABEL]: role, [MANAGED_BY]: 'fleet-reload' } };
}

/** The digest of an optional source that is absent. No object with this digest is ever created. */
const ABSENT_DIGEST = '0000000000000000';

/** The name by which a pinned pod refers to a source. */
export function pinnedName(source: string, digest: string | null | undefined): string {
  return keptName(source, digest ?? ABSENT_DIGEST);
}

/** Returns the source's name if the pin stands for an absent source, and otherwise null. */
export function absentIn(pin: string): string | null {
  return pin.endsWith(`-${ABSENT_DIGEST}`) ? pin.slice(0, -ABSENT_DIGEST.length - 1) : null;
}

/** The digest in the name of a pin; null where the source was not there. */
export function digestIn(pin: string): string | null {
  const digest = pin.slice(-ABSENT_DIGEST.length);
  return digest === ABSENT_DIGEST ? null : digest;
}

/** Whether the name is one that pinned pods have for that source, in any revision. */
export function isPinOf(source: string, name: string): boolean {
  return isPin(name) && withoutDigest(name) === withoutDigest(pinnedName(source, null));
}

/** Whether the name ends in a digest, as the name of a copy does. */
export function isPin(name: string): boolean {
  return PIN_SUFFIX.test(name);
}

/** `web-` of `web-0123456789abcdef`: it is the same for all revisions of a source. */
export function withoutDigest(pin: string): string {
  return pin.slice(0, -ABSENT_DIGEST.length);
}

type Named = Pick<SourceRef, 'kind' | 'name'>;

/**
 * Indexes references such as `ConfigMap/web`, to look up whether pods read a source directly,
 * through a pin, or through `<source>-stable`. Scanning would be slow, with up to 256 references in
 * a pod and 64 sources in a policy. Each part of the index is built on first use.
 */
export function indexReferences(references: readonly string[]) {
  let all: ReadonlySet<string> | undefined;
  let pins: ReadonlyMap<string, readonly string[]> | undefined;
  let stables: readonly string[] | undefined;
  const has = (reference: string) => (all ??= new Set(references)).has(reference);
  return {
    /** The references name the source itself. */
    isLive: ({ kind, name }: Named) => has(`${kind}/${name}`),
    /**
     * The references to copies of the source, such as `ConfigMap/web-0123456789abcdef`, in their
     * order.
     */
    pinsOf: (source: Named) => {
      pins ??= Map.groupBy(references.filter(isPin), withoutDigest);
      return pins.get(pinPrefixOf(source)) ?? [];
    },
    /**
     * The references name an object that pods start on in place of the source, such as
     * `ConfigMap/web-stable`.
     */
    hasStable: ({ kind, name }: Named) => {
      stables ??= references.filter((reference) => reference.endsWith('-stable')).toSorted();
      if (stables.length === 0) return false;
      const hasSharedStable = has(`${kind}/${stableName(name)}`);
      return hasSharedStable || hasPrefix(stables, `${kind}/${ownStablePrefix(name)}`);
    },
  };
}

/**
 * `ConfigMap/web-`: the references to all copies of the source begin with it, and end with a
 * digest.
 */
export function pinPrefixOf({ kind, name }: Named): string {
  return `${kind}/${withoutDigest(pinnedName(name, null))}`;
}

/** Whether one of the sorted texts begins with the prefix, by binary search. */
function hasPrefix(sorted: readonly string[], prefix: string): boolean {
  let [from, to] = [0, sorted.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if ((sorted[middle] ?? '') < prefix) from = middle + 1;
    else to = middle;
  }
  return sorted[from]?.startsWith(prefix) === true;
}
