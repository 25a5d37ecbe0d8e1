/**
 * Writes and reads the objects `<source>-stable`. Each is a copy of a ConfigMap or Secret with the
 * last content that passed all waves. Sidecars start on these objects while the operator does not
 * answer. A policy that has lost its status finds its stable revision there.
 */

import type { Source } from '../../crds/source.ts';
import type { Kube, Labels } from '../kube/client.ts';
import { isRefused } from '../kube/errors.ts';
import { Problem } from '../text/problem.ts';
import { POLICY_LABEL } from '../workloads/pod-marks.ts';
import { pickBackupLabels } from './backup-labels.ts';
import {
  type DigestKeys,
  digestOf,
  findSource,
  keyPrint,
  type RevisionContent,
  revisionOf,
  type SourceContent,
  type SourceFile,
  type SourceKind,
} from './content.ts';
import {
  isStableCopy,
  KEY_ANNOTATION,
  metadataOf,
  SOURCE_ANNOTATION,
  type SourceRef,
  stableName,
  stableNameFor,
} from './revisions.ts';
import {
  kinds,
  labelsFromCopy,
  type SourceData,
  sourcePath,
  type VersionOf,
} from './source-kinds.ts';
import {
  type LiveHold,
  parseRecord,
  RECORD_ANNOTATION,
  type StableRecord,
} from './stable-record.ts';

/**
 * This annotation has an HMAC of the policy's name and the content of all its sources. It reveals a
 * set of objects that was only partly written, or was edited. Objects that were restored from
 * another namespace or installation have another HMAC key, and are accepted unchecked. So forgery
 * is prevented not by the signature, but by the admission rule that restricts who may set
 * COPY_LABEL.
 */
const SIGNATURE_ANNOTATION = 'fleetreload.dev/signature';
/** The source does not exist. An empty object takes the name, so that nobody else can make it. */
const ABSENT_ANNOTATION = 'fleetreload.dev/absent';

export type Stables = ReturnType<typeof createStables>;

/**
 * One revision that the operator wrote for pods to start on, and the policy for which it wrote it.
 */
export type StoredStable = {
  readonly policy: string;
  readonly content: RevisionContent;
  /** By `ConfigMap/web`: the digest that the live source had. */
  readonly live: ReadonlyMap<string, string | null>;
  /** Why the live content was being kept from the pods, or null. */
  readonly hold: LiveHold | null;
  /** The stable values that were revoked. `content` has the live values in their place. */
  readonly revoked: readonly SourceRef[];
  /** The objects were restored from another namespace or installation. */
  readonly hasOtherKey: boolean;
};

/** The sources as they are in the cluster now. */
type LiveContent = {
  readonly sources: readonly SourceContent[];
  readonly hold: LiveHold | null;
  readonly revoked?: readonly SourceRef[];
};

export type StableOwner = {
  readonly namespace: string;
  readonly policy: string;
  /**
   * Whether an older policy has the source too. That policy owns `<source>-stable`, and this one
   * gets `<source>-for-<policy>-stable`.
   */
  readonly isSecondOn: (source: Pick<SourceContent, 'kind' | 'name'>) => boolean;
  /**
   * Whether the policy of that name was deleted. The owner may then be the same policy under a new
   * name.
   */
  readonly isGone?: (policy: string) => boolean;
  /**
   * The policy needs no new objects. Those that exist are kept up to date until they are collected.
   */
  readonly updatesOnly?: boolean;
};

/** The stable object of a source. `version` is null if the watch does not know the object. */
type StableObject = {
  readonly source: Source;
  readonly name: string;
  readonly version: string | null;
  readonly standIn: SourceContent | undefined;
};

/** The last read of a policy's objects. It keeps no content alive. */
type CachedRead = {
  /** Names the objects and their versions. */
  readonly requestKey: string;
  /** Null if the objects do not form a revision. */
  readonly found: { readonly policy: string; readonly stored: WeakRef<StoredStable> } | null;
};

type Storage = {
  readonly kube: Pick<Kube, 'get' | 'create' | 'replace'>;
  readonly digestKeys: DigestKeys;
  readonly labelRules: readonly string[];
};

/**
 * Remembers what was written and read for each policy, so that unchanged objects cost no request.
 */
export function createStables(
  kube: Storage['kube'],
  digestKeys: DigestKeys,
  versionOf: VersionOf,
  labelRules: readonly string[] = [],
) {
  const storage = { kube, digestKeys, labelRules };
  /** By the policy's key. */
  const lastReads = new Map<string, CachedRead>();
  /**
   * By the policy's key, then by kind and name: the resourceVersion of each object that we wrote,
   * or found as we would write it.
   */
  const writtenVersions = new Map<string, Map<string, string>>();

  return { isStableWritten, writeStable, loadStable, forgetStable };

  /**
   * Whether all stable objects exist and are unchanged since we wrote them, as far as the watch
   * knows.
   */
  function isStableWritten(owner: StableOwner, { sources }: RevisionContent): boolean {
    const isUnchanged = (kind: SourceKind, name: string) => {
      const watched = versionOf(kind, owner.namespace, name);
      const written = writtenVersions.get(keyOf(owner))?.get(`${kind}/${name}`);
      // The watch may still have an older version.
      return watched !== null && written !== undefined && BigInt(watched) <= BigInt(written);
    };
    return sources.every((it) =>
      namesToWrite(owner, it).every((name) => isUnchanged(it.kind, name)),
    );
  }

  /** Returns a problem if an object belongs to a user, or if the API server refuses a write. */
  async function writeStable(
    owner: StableOwner,
    { sources }: RevisionContent,
    live: LiveContent = { sources, hold: null },
  ): Promise<Problem | null> {
    const signature = signSources(owner, sources, digestKeys(owner.namespace, 'signature'));
    lastReads.delete(keyOf(owner));
    const versions = new Map<string, string>();
    writtenVersions.set(keyOf(owner), versions);
    let problem: Problem | null = null;
    // A problem with one source does not stop the others.
    for (const source of sources) {
      const liveSource = findSource(live.sources, source);
      const labels = liveSource?.labels ?? source.labels ?? {};
      const revoked = findSource(live.revoked, source)?.digest ?? undefined;
      const record: StableRecord = {
        stable: source.digest,
        live: liveSource?.digest ?? null,
        hold: live.hold,
        revoked,
      };
      const annotations = {
        [SIGNATURE_ANNOTATION]: signature,
        [RECORD_ANNOTATION]: JSON.stringify(record),
        [KEY_ANNOTATION]: keyPrint(digestKeys, owner.namespace),
        [SOURCE_ANNOTATION]: source.name,
      };
      const labelled = { ...source, labels };
      for (const name of namesToWrite(owner, source)) {
        try {
          const stored = await writeObject(storage, owner, labelled, name, annotations);
          if (stored instanceof Problem) problem = stored;
          else if (stored !== null)
            versions.set(`${source.kind}/${name}`, stored.metadata.resourceVersion);
        } catch (error) {
          if (!isRefused(error)) throw error;
          problem = new Problem(`${source.kind} ${name} could not be written: ${error.message}`);
        }
      }
    }
    return problem;
  }

  /**
   * Returns null if a required source has no stable object, or if the objects belong to another
   * policy or to different revisions. Backups leave out the objects of Secrets, so a Secret without
   * one may have its content from `standIns`.
   */
  async function loadStable(
    owner: StableOwner,
    sources: readonly Source[],
    standIns: readonly SourceContent[] = [],
  ): Promise<StoredStable | null> {
    const objects = sources.map((source): StableObject => {
      const [name] = namesFor(owner, source);
      const version = versionOf(source.kind, owner.namespace, name);
      const isLeftOut = version === null && source.kind === 'Secret';
      const standIn = isLeftOut ? findSource(standIns, source) : undefined;
      return { source, name, version, standIn };
    });
    if (objects.some((it) => it.version === null && !it.source.optional && !it.standIn))
      return null;

    const requestKey = JSON.stringify(
      objects.map(({ source, name, version, standIn }) => [
        source.kind,
        source.name,
        source.optional,
        name,
        version ?? standIn?.digest,
      ]),
    );
    const last = lastReads.get(keyOf(owner));
    if (last?.requestKey === requestKey) {
      if (last.found === null || !mayUse(owner, last.found.policy)) return null;
      const cached = last.found.stored.deref();
      if (cached !== undefined) return cached;
    }
    const stored = await readStables(storage, owner.namespace, objects);
    const found = stored && { policy: stored.policy, stored: new WeakRef(stored) };
    lastReads.set(keyOf(owner), { requestKey, found });
    return stored !== null && mayUse(owner, stored.policy) ? stored : null;
  }

  /** Forgets a deleted policy. `policy` is `NAMESPACE/NAME`. */
  function forgetStable(policy: string): void {
    lastReads.delete(policy);
    writtenVersions.delete(policy);
  }

  /**
   * Returns the names to write for a source. The first one is also the one to read. When an older
   * policy with the same source is gone, this policy takes over `<source>-stable`. It still updates
   * its `<source>-for-<policy>-stable`, because pods may mount that.
   */
  function namesFor(
    owner: StableOwner,
    source: Pick<SourceContent, 'kind' | 'name'>,
  ): readonly [string, ...string[]] {
    const own = stableNameFor(source.name, owner.policy);
    if (owner.isSecondOn(source)) return [own];
    return versionOf(source.kind, owner.namespace, own) === null
      ? [stableName(source.name)]
      : [stableName(source.name), own];
  }

  function namesToWrite(owner: StableOwner, source: SourceContent): readonly string[] {
    const exists = (name: string) => versionOf(source.kind, owner.namespace, name) !== null;
    return namesFor(owner, source).filter((name) => !owner.updatesOnly || exists(name));
  }
}

/** Creates or updates one stable object, and returns it. Null if the owner does not need it. */
async function writeObject(
  { kube, digestKeys }: Storage,
  owner: StableOwner,
  source: SourceContent,
  stable: string,
  ownAnnotations: Labels,
): Promise<SourceData | Problem | null> {
  const { namespace, policy } = owner;
  const { kind, digest, files, labels: copied } = source;
  const { bodyOf } = kinds[kind];
  const path = sourcePath(kind, namespace, stable);
  const existing = await kube.get<SourceData>(path);
  const { labels } = metadataOf(stable, 'stable', copied);
  const annotations = {
    ...pickBackupLabels(copied),
    ...ownAnnotations,
    ...(digest === null && { [ABSENT_ANNOTATION]: 'true' }),
  };
  const body = {
    ...bodyOf(files),
    metadata: { name: stable, labels: { ...labels, [POLICY_LABEL]: policy }, annotations },
  };
  if (owner.updatesOnly && (existing === null || !isStableCopy(existing))) return null;
  if (existing === null) return await kube.create<SourceData>(sourcePath(kind, namespace), body);
  if (!isStableCopy(existing))
    return new Problem(`${kind} ${stable} is not ours, and pods may start on it: delete it`);
  const isUpToDate =
    existing.metadata.labels?.[POLICY_LABEL] === policy &&
    hasAnnotations(existing, ownAnnotations) &&
    hasContent(existing, source, digestKeys(namespace, kind));
  const metadata = { ...body.metadata, resourceVersion: existing.metadata.resourceVersion };
  return isUpToDate ? existing : await kube.replace<SourceData>(path, { ...body, metadata });
}

function hasContent(
  object: SourceData,
  { kind, digest, files }: SourceContent,
  key: Buffer,
): boolean {
  if (isAbsent(object) !== (digest === null)) return false;
  return digestOf(kinds[kind].filesOf(object), key) === digestOf(files, key);
}

/**
 * Reads the objects one by one, because a tenant may have made 64 large ones. Stops at the first
 * object that is not part of the same revision.
 */
async function readStables(
  storage: Storage,
  namespace: string,
  objects: readonly StableObject[],
): Promise<StoredStable | null> {
  const { kube, digestKeys } = storage;
  const contents: SourceContent[] = [];
  const origins: Origin[] = [];
  const live = new Map<string, string | null>();
  const revoked: SourceRef[] = [];
  let hold: LiveHold | null = null;
  const isPartial = objects.some(({ standIn }) => standIn !== undefined);
  // Only a partial revision is trusted by its records.
  let matchesRecords = isPartial;
  for (const { source, name, version, standIn } of objects) {
    if (standIn !== undefined) {
      contents.push(standIn);
      live.set(`${source.kind}/${source.name}`, standIn.digest);
      continue;
    }
    const path = sourcePath(source.kind, namespace, name);
    const object = version === null ? null : await kube.get<SourceData>(path);
    if (object !== null) {
      origins.push(originOf(object));
      if (!isStableCopy(object) || !areWrittenTogether(origins)) return null;
    }
    const content = contentOf(storage, namespace, source, object);
    if (content.digest === null && !source.optional) return null;
    contents.push(content);
    const record = parseRecord(object?.metadata.annotations?.[RECORD_ANNOTATION]);
    live.set(`${source.kind}/${source.name}`, record.live);
    matchesRecords &&= record.stable === content.digest;
    // If only a missing Secret was refused, there is nothing to go back to.
    if (!isPartial || record.live !== record.stable) hold ??= record.hold;
    if (record.revoked !== undefined)
      revoked.push({ kind: source.kind, name: source.name, digest: record.revoked });
  }
  const [origin] = origins;
  if (origin === undefined) return null;
  const ownKey = keyPrint(digestKeys, namespace);
  const hasOtherKey = origins.every(({ key = ownKey }) => key !== ownKey);
  // The signature covers the missing Secrets, too.
  const isTrusted =
    hasOtherKey ||
    matchesRecords ||
    origin.signature === signSources(origin, contents, digestKeys(namespace, 'signature'));
  if (!isTrusted) return null;
  return {
    policy: origin.policy,
    content: revisionOf(contents),
    live,
    hold,
    revoked,
    hasOtherKey,
  };
}

function contentOf(
  { digestKeys, labelRules }: Storage,
  namespace: string,
  { kind, name }: Source,
  object: SourceData | null,
): SourceContent {
  if (object === null || isAbsent(object)) return { kind, name, digest: null, files: [] };
  const files = kinds[kind].filesOf(object);
  const { [POLICY_LABEL]: _, ...labels } = object.metadata.labels ?? {};
  return {
    kind,
    name,
    digest: digestOf(files, digestKeys(namespace, kind)),
    files,
    labels: labelsFromCopy(kind, labels, labelRules),
  };
}

/** For which policy, in which revision and with which digest key an object was written. */
type Origin = ReturnType<typeof originOf>;

function originOf({ metadata: { labels, annotations } }: SourceData) {
  return {
    policy: labels?.[POLICY_LABEL] ?? '',
    signature: annotations?.[SIGNATURE_ANNOTATION],
    key: annotations?.[KEY_ANNOTATION],
  };
}

function areWrittenTogether([first, ...others]: readonly Origin[]): boolean {
  return others.every((it) => it.policy === first?.policy && it.signature === first.signature);
}

/** A policy may use its own objects, and those of a deleted policy. */
function mayUse(owner: StableOwner, writtenFor: string): boolean {
  return writtenFor === owner.policy || owner.isGone?.(writtenFor) === true;
}

function signSources(
  { policy }: Pick<StableOwner, 'policy'>,
  sources: readonly SourceContent[],
  digestKey: Buffer,
): string {
  const owner = { key: 'policy', bytes: Buffer.from(policy) };
  const files = sources.flatMap(({ kind, name, files: sourceFiles }): readonly SourceFile[] =>
    sourceFiles.map(({ key, bytes }) => ({ key: `${kind}/${name}/${key}`, bytes })),
  );
  return digestOf([owner, ...files], digestKey);
}

function keyOf({ namespace, policy }: StableOwner): string {
  return `${namespace}/${policy}`;
}

function hasAnnotations({ metadata }: SourceData, wanted: Labels): boolean {
  return Object.entries(wanted).every(([key, value]) => metadata.annotations?.[key] === value);
}

function isAbsent({ metadata }: SourceData): boolean {
  return metadata.annotations?.[ABSENT_ANNOTATION] !== undefined;
}
