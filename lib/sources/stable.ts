/**
 * Writes and reads the objects `<source>-stable`. Each is a copy of a ConfigMap or Secret with the last content that passed all waves.
 * Sidecars start on these objects while the operator does not answer. A policy that has lost its status finds its stable revision there.
 */

import type { Source } from '../../crds/source.ts';
import type { Kube, Labels } from '../kube/client.ts';
import { isRefused } from '../kube/errors.ts';
import {
  digestOf,
  type RevisionContent,
  revisionOf,
  type SourceContent,
  type SourceFile,
  type SourceKind,
  findSource,
  keyPrint,
} from './content.ts';
import { kinds, type SourceData, sourcePath, type VersionOf } from './source-kinds.ts';
import {
  KEPT_LABEL,
  KEY_ANNOTATION,
  metadataOf,
  SOURCE_ANNOTATION,
  stableName,
  stableNameFor,
} from './revisions.ts';
import { POLICY_LABEL } from '../kube/pod-marks.ts';

/**
 * This annotation has a keyed digest of the policy's name and all its sources. It shows objects that
 * are half written or edited. It cannot be checked for objects that name another key, as after a
 * restore. So the admission rule for KEPT_LABEL is what stops a forgery.
 */
const SIGNATURE_ANNOTATION = 'fleetreload.dev/together';
/** The source does not exist. An empty object takes the name, so that nobody else can make it. */
const ABSENT_ANNOTATION = 'fleetreload.dev/absent';
/** `<digest of this content> <digest of the live content>`, and `refused` if the live content is in quarantine. A backup has it, unlike the status. */
const RECORD_ANNOTATION = 'fleetreload.dev/record';

export type Stables = ReturnType<typeof createStables>;

/** One revision that the operator wrote for pods to start on, and the policy for which it wrote it. */
export type StoredStable = {
  readonly policy: string;
  readonly content: RevisionContent;
  /** By `ConfigMap/web`: the digest that the live source had. */
  readonly live: ReadonlyMap<string, string | null>;
  readonly isLiveRefused: boolean;
  /** Another installation wrote the objects, and they were restored here. */
  readonly hasOtherKey: boolean;
};

/** The sources as they are in the cluster now. `isRefused`: that content is in quarantine. */
type LiveContent = { readonly sources: readonly SourceContent[]; readonly isRefused: boolean };

export type StableOwner = {
  readonly namespace: string;
  readonly policy: string;
  /** Whether an older policy has the source too. That policy owns `<source>-stable`, and this one gets `<source>-for-<policy>-stable`. */
  readonly isSecondOn: (source: Pick<SourceContent, 'kind' | 'name'>) => boolean;
  /** Whether the policy of that name was deleted. The owner may then be the same policy under a new name. */
  readonly isGone?: (policy: string) => boolean;
};

export function createStables(
  kube: Pick<Kube, 'get' | 'create' | 'replace'>,
  digestKey: Buffer,
  versionOf: VersionOf,
) {
  const ownKey = keyPrint(digestKey);
  /** By the policy's key: the revision that was found, and the objects and versions that were read. This cache keeps no content alive. */
  const loaded = new Map<
    string,
    {
      readonly requestKey: string;
      readonly policy: string | null;
      readonly found?: WeakRef<StoredStable>;
    }
  >();
  /** By the policy's key, then by kind and name: the resourceVersion of each object that we wrote, or found as we would write it. */
  const writtenVersions = new Map<string, Map<string, string>>();

  return {
    /** Whether all stable objects exist and are unchanged since we wrote them, as far as the watch knows. */
    isStableWritten: (owner: StableOwner, { sources }: RevisionContent): boolean =>
      sources.every((source) =>
        namesFor(owner, source).every((stable) => {
          const version = versionOf(source.kind, owner.namespace, stable);
          const last = writtenVersions.get(keyOf(owner))?.get(`${source.kind}/${stable}`);
          // The watch may still have an older version.
          return version !== null && last !== undefined && BigInt(version) <= BigInt(last);
        }),
      ),
    /** Returns null, or a message if an object belongs to a user or the API server refuses the write. */
    writeStable: async (
      owner: StableOwner,
      { sources }: RevisionContent,
      live: LiveContent = { sources, isRefused: false },
    ) => {
      const signature = signSources(owner, sources, digestKey);
      // A policy that writes its stable knows it, and does not read it again.
      loaded.delete(keyOf(owner));
      writtenVersions.set(keyOf(owner), new Map());
      let refused: string | null = null;
      // A refusal for one source does not stop the others.
      for (const source of sources) {
        const { digest, labels = source.labels ?? {} } = findSource(live.sources, source) ?? {};
        const record = `${source.digest ?? '-'} ${digest ?? '-'}${live.isRefused ? ' refused' : ''}`;
        const ownAnnotations = {
          [SIGNATURE_ANNOTATION]: signature,
          [RECORD_ANNOTATION]: record,
          [KEY_ANNOTATION]: ownKey,
          [SOURCE_ANNOTATION]: source.name,
        };
        for (const stable of namesFor(owner, source))
          try {
            refused =
              (await write(owner, { ...source, labels }, stable, ownAnnotations)) ?? refused;
          } catch (error) {
            if (!isRefused(error)) throw error;
            refused = `${source.kind} ${stable} could not be written: ${error.message}`;
          }
      }
      return refused;
    },
    /** Returns null if a required source has no stable object, or if the objects belong to another policy or to different revisions. */
    loadStable: async (
      owner: StableOwner,
      sources: readonly Source[],
    ): Promise<StoredStable | null> => {
      const stables = sources.map((source) => {
        const [stable] = namesFor(owner, source);
        return { source, stable, version: versionOf(source.kind, owner.namespace, stable) };
      });
      if (stables.some(({ source, version }) => version === null && !source.optional)) return null;
      const requestKey = JSON.stringify(
        stables.map(({ source, stable, version }) => [
          source.kind,
          source.name,
          source.optional,
          stable,
          version,
        ]),
      );
      const last = loaded.get(keyOf(owner));
      const isOwn = (policy: string | null) =>
        policy !== null && (policy === owner.policy || owner.isGone?.(policy) === true);
      if (last?.requestKey === requestKey) {
        // Null: the objects are not this policy's. Undefined: the content was garbage-collected, and is read again.
        const known = isOwn(last.policy) ? last.found?.deref() : null;
        if (known !== undefined) return known;
      }
      const found = await readStables(owner.namespace, stables);
      loaded.set(keyOf(owner), {
        requestKey,
        policy: found?.policy ?? null,
        ...(found && { found: new WeakRef(found) }),
      });
      return found !== null && isOwn(found.policy) ? found : null;
    },
    /** Forgets a deleted policy. `policy` is `NAMESPACE/NAME`. */
    forgetStable: (policy: string): void => {
      loaded.delete(policy);
      writtenVersions.delete(policy);
    },
  };

  /** Returns the stable objects of a source. The policy's own object stays up to date after the older policy is gone: pods may mount it. */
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

  async function write(
    owner: StableOwner,
    source: SourceContent,
    stable: string,
    ownAnnotations: Labels,
  ): Promise<string | null> {
    const { namespace, policy } = owner;
    const { kind, digest, files, labels: copied } = source;
    const { bodyOf, filesOf } = kinds[kind];
    const rememberVersion = ({ metadata }: SourceData) =>
      writtenVersions.get(keyOf(owner))?.set(`${kind}/${stable}`, metadata.resourceVersion);
    const path = sourcePath(kind, namespace, stable);
    const existing = await kube.get<SourceData>(path);
    const { labels } = metadataOf(stable, 'stable', copied);
    const annotations = {
      ...ownAnnotations,
      ...(digest === null && { [ABSENT_ANNOTATION]: 'true' }),
    };
    const body = {
      ...bodyOf(files),
      metadata: { name: stable, labels: { ...labels, [POLICY_LABEL]: policy }, annotations },
    };
    if (existing === null) {
      rememberVersion(await kube.create<SourceData>(sourcePath(kind, namespace), body));
      return null;
    }
    if (!isOurs(existing))
      return `${kind} ${stable} is not ours, and pods may start on it: delete it`;
    const writtenFor = existing.metadata.labels?.[POLICY_LABEL];
    const isUpToDate =
      writtenFor === policy &&
      Object.entries(ownAnnotations).every(
        ([key, value]) => existing.metadata.annotations?.[key] === value,
      ) &&
      isAbsent(existing) === (digest === null) &&
      digestOf(filesOf(existing), digestKey) === digestOf(files, digestKey);
    const { resourceVersion } = existing.metadata;
    rememberVersion(
      isUpToDate
        ? existing
        : await kube.replace<SourceData>(path, {
            ...body,
            metadata: { ...body.metadata, resourceVersion },
          }),
    );
    return null;
  }

  /** Reads the objects one by one, because a tenant may have made 64 large ones. Stops at the first object that is not part of the same revision. */
  async function readStables(
    namespace: string,
    stables: readonly {
      readonly source: Source;
      readonly stable: string;
      readonly version: string | null;
    }[],
  ): Promise<StoredStable | null> {
    const contents: SourceContent[] = [];
    const live = new Map<string, string | null>();
    let [hasOtherKey, isLiveRefused] = [true, false];
    let first: { readonly policy: string; readonly signature: string | undefined } | undefined;
    for (const { source, stable, version } of stables) {
      const path = sourcePath(source.kind, namespace, stable);
      const object = version === null ? null : await kube.get<SourceData>(path);
      if (object !== null) {
        const origin = originOf(object);
        first ??= origin;
        hasOtherKey &&= (origin.key ?? ownKey) !== ownKey;
        if (
          !isOurs(object) ||
          origin.policy !== first.policy ||
          origin.signature !== first.signature
        )
          return null;
      }
      const content = contentOf(source.kind, source.name, object);
      if (content.digest === null && !source.optional) return null;
      contents.push(content);
      const record = recordIn(object);
      live.set(`${source.kind}/${source.name}`, record.liveDigest);
      isLiveRefused ||= record.isRefused;
    }
    // Objects of our own installation must have a valid signature.
    if (
      first === undefined ||
      (!hasOtherKey && first.signature !== signSources(first, contents, digestKey))
    )
      return null;
    return {
      policy: first.policy,
      content: revisionOf(contents),
      live,
      isLiveRefused,
      hasOtherKey,
    };
  }

  function contentOf(kind: SourceKind, name: string, object: SourceData | null): SourceContent {
    if (object === null || isAbsent(object)) return { kind, name, digest: null, files: [] };
    const files = kinds[kind].filesOf(object);
    const { [POLICY_LABEL]: _, ...labels } = object.metadata.labels ?? {};
    return { kind, name, digest: digestOf(files, digestKey), files, labels };
  }
}

function originOf({ metadata: { labels, annotations } }: SourceData) {
  return {
    policy: labels?.[POLICY_LABEL] ?? '',
    signature: annotations?.[SIGNATURE_ANNOTATION],
    key: annotations?.[KEY_ANNOTATION],
  };
}

function recordIn(object: SourceData | null) {
  const [, live = '-', refused] =
    object?.metadata.annotations?.[RECORD_ANNOTATION]?.split(' ') ?? [];
  return { liveDigest: live === '-' ? null : live, isRefused: refused !== undefined };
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

function isOurs({ metadata }: SourceData): boolean {
  return metadata.labels?.[KEPT_LABEL] === 'stable';
}

function isAbsent({ metadata }: SourceData): boolean {
  return metadata.annotations?.[ABSENT_ANNOTATION] !== undefined;
}
