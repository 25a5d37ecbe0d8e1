/**
 * Finds a policy's sources from its pods. A pod may be "pinned": it refers to an immutable copy of
 * a source, whose name ends in a digest. Such a reference is traced back to its source.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { stableIn } from '../../../crds/reload-policy-status.ts';
import { type Source, sourcesOfPolicy } from '../../../crds/source.ts';
import type { SourceState } from '../../../lib/delivery/choose-deliveries.ts';
import {
  type Categorized,
  categoryFor,
  isConfig,
  readCategory,
} from '../../../lib/delivery/source-category.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import { createExpiring, inBatches } from '../../../lib/limits/limiters.ts';
import { findSource, type SourceKind } from '../../../lib/sources/content.ts';
import { type Names, objectFor, sourceFor } from '../../../lib/sources/names.ts';
import {
  absentIn,
  COPY_LABEL,
  isPin,
  isPinOf,
  pinPrefixOf,
  SOURCE_ANNOTATION,
  withoutDigest,
} from '../../../lib/sources/revisions.ts';
import { latestEdit, listDataWrites } from '../../../lib/sources/source-cache.ts';
import { type SourceData, sourcePath, type VersionOf } from '../../../lib/sources/source-kinds.ts';
import { MAX_NAME_LENGTH } from '../../../lib/workloads/pod-marks.ts';
import { CLUSTER_CONFIG_MAPS, usedInVariables } from '../../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import type { Sees } from '../installation/rights.ts';

/**
 * Finds the sources of a policy that names none: the ConfigMaps and Secrets that its pods refer to.
 */
export type Discovery = ReturnType<typeof createDiscovery>;

type DiscoveryInput = {
  readonly pods: readonly Pod[];
  /** The references of pods that are being created. */
  readonly newPodReferences: ReadonlySet<string>;
  /** The uids of the pods' workloads and of their controllers. */
  readonly workloadUids: ReadonlySet<string>;
  readonly names: Names;
  /** The newest template of each workload. */
  readonly templates: readonly Template[];
  /**
   * By source: true if the operator rolls its edits out, false if pods read it directly. A source
   * without an entry is judged by its category.
   */
  readonly isDelivered: ReadonlyMap<string, boolean>;
};

/**
 * A category is read again after `ttlMs`, or after its object was missing. An edit alone causes no
 * read: a leader lock changes every few seconds. Only the category is cached, because annotations
 * may hold the whole content.
 */
const CACHE = { max: 10_000, ttlMs: 600_000 };

export function createDiscovery(
  kube: Pick<Kube, 'get'>,
  versionOf: VersionOf,
  sees: Pick<Sees, 'secrets'>,
  now: () => number = Date.now,
) {
  /** The key is `kind/namespace/name`. */
  const categories = createExpiring<Categorized>(CACHE.max, now);
  /** The source's name for each pinned copy, or '' if the object is not a copy. */
  const sourceNamesByCopy = createExpiring<string>(CACHE.max, now);
  /** The key is `namespace/name resourceVersion`. */
  const secretWrites = createExpiring<number>(CACHE.max, now);

  return {
    versionOf,
    sourcesFor: async (
      policy: ReloadPolicy,
      { pods, newPodReferences, workloadUids, names, templates, isDelivered }: DiscoveryInput,
    ): Promise<readonly Source[]> => {
      const { namespace } = policy.metadata;
      const previousSources = sourcesOfPolicy(policy);
      const pinned = await findPinnedSources(namespace, previousSources, pods, newPodReferences);
      /** The source behind a reference: a pinned pod refers to a copy with another name. */
      const sourceIn = (ref: string) =>
        sourceFor(names, (isPin(ref) ? pinned.get(withoutDigest(ref)) : undefined) ?? ref);
      const { refs, required, readAtStartup } = await classifyReferences(
        pods,
        newPodReferences,
        sourceIn,
      );
      // The first pod must be pinned, too, and only its template is known yet.
      for (const ref of templates.flatMap(({ usages = {} }) => usedInVariables(usages)))
        readAtStartup.add(sourceIn(ref));
      // A workload that is scaled to zero keeps its sources.
      if (pods.length === 0)
        for (const { kind, name } of previousSources) refs.add(`${kind}/${name}`);
      const inStable = listStableSources(policy);
      const isFollowed = (ref: string, { category }: Categorized) =>
        isDelivered.get(ref) ??
        (inStable.has(ref) || isConfig(category, readAtStartup.has(ref), policy));

      const sources: Source[] = [];
      for await (const ref of inBatches([...refs].toSorted())) {
        const [kind, name] = ref.split('/') as [Source['kind'], string];
        if (CLUSTER_CONFIG_MAPS.has(name) || isHidden(kind, namespace)) continue;
        const previous = findSource(previousSources, { kind, name });
        const isOptional = pods.length > 0 && !required.has(ref);
        const found = await findCategory(kind, namespace, objectFor(names, { kind, name }));
        // An object that the pods' own controller writes is not a source. That controller delivers
        // its changes itself.
        const isOfOwnController = found !== null && workloadUids.has(found.controller ?? '');
        if (isOfOwnController && !inStable.has(ref)) continue;
        // A missing object is a source if it was one before, or if it is optional and may be
        // created later.
        const isAwaited = previous !== undefined || isOptional;
        const isSource = found === null ? isAwaited : isFollowed(ref, found);
        // A source becomes required only once a revision contains it.
        const isInRevision = previous !== undefined && !previous.optional;
        if (isSource)
          sources.push({ kind, name, keys: null, optional: isOptional || !isInRevision });
      }
      return sources;
    },

    /**
     * Classifies an object that the workload's pods read, such as `ConfigMap/web`, so that its
     * delivery can be chosen. `unseen` means that the operator may not read it.
     */
    stateOf: async (
      source: string,
      workload: Workload,
      isInStable: boolean,
    ): Promise<SourceState> => {
      const { namespace } = workload;
      const [kind, name] = source.split('/') as [Source['kind'], string];
      if (isHidden(kind, namespace)) return 'unseen';
      const found = await findCategory(kind, namespace, name);
      return found === null ? 'missing' : categoryFor(found, workload, isInStable);
    },

    /** When the Secret's data was last written. 0 if it is missing, or we may not read it. */
    secretWrittenAt: async (namespace: string, name: string): Promise<number> => {
      const version = isHidden('Secret', namespace) ? null : versionOf('Secret', namespace, name);
      if (version === null) return 0;
      const key = `${namespace}/${name} ${version}`;
      const cached = secretWrites.get(key);
      if (cached !== undefined) return cached;
      const object = await kube.get<SourceData>(sourcePath('Secret', namespace, name));
      const time = latestEdit(object === null ? [] : listDataWrites(object))?.time;
      const at = time === undefined ? 0 : Date.parse(time);
      secretWrites.set(key, at, now() + CACHE.ttlMs);
      return at;
    },
  };

  function isHidden(kind: SourceKind, namespace: string): boolean {
    return kind === 'Secret' && !sees.secrets(namespace);
  }

  /** Maps the prefix of each pinned copy to its source, such as `ConfigMap/web`. */
  async function findPinnedSources(
    namespace: string,
    previousSources: readonly Source[],
    pods: readonly Pod[],
    newPodReferences: ReadonlySet<string>,
  ): Promise<ReadonlyMap<string, string>> {
    const pinned = new Map<string, string>();
    for (const source of previousSources) {
      const prefix = pinPrefixOf(source);
      // Long names are cut, so two sources may share a prefix. The first source keeps it.
      if (!pinned.has(prefix)) pinned.set(prefix, `${source.kind}/${source.name}`);
    }
    // An earlier policy may have pinned the pods to copies of other sources.
    const lists = new Set(pods.map(({ refersTo = [] }) => refersTo));
    for await (const references of inBatches([newPodReferences, ...lists])) {
      for (const ref of references) {
        const [kind, pin] = ref.split('/') as [Source['kind'], string];
        if (!isPin(pin) || pinned.has(withoutDigest(ref)) || isHidden(kind, namespace)) continue;
        const name = absentIn(pin) ?? (await findCopiedSource(kind, namespace, pin));
        if (name !== null && isPinOf(name, pin)) pinned.set(withoutDigest(ref), `${kind}/${name}`);
      }
    }
    return pinned;
  }

  /** The name of the source that the object is a copy of, or null. */
  async function findCopiedSource(
    kind: Source['kind'],
    namespace: string,
    pin: string,
  ): Promise<string | null> {
    const key = `${kind}/${namespace}/${pin}`;
    const last = sourceNamesByCopy.get(key);
    if (last !== undefined) return last || null;
    if (versionOf(kind, namespace, pin) === null) return null;
    const object = await kube.get<SourceData>(sourcePath(kind, namespace, pin));
    const { labels = {}, annotations = {} } = object?.metadata ?? {};
    const annotated =
      labels[COPY_LABEL] === 'revision' ? (annotations[SOURCE_ANNOTATION] ?? '') : '';
    const name = annotated.length <= MAX_NAME_LENGTH ? annotated : '';
    sourceNamesByCopy.set(key, name, now() + CACHE.ttlMs);
    return name || null;
  }

  /** Null where there is no such object. */
  async function findCategory(
    kind: SourceKind,
    namespace: string,
    name: string,
  ): Promise<Categorized | null> {
    const key = `${kind}/${namespace}/${name}`;
    if (versionOf(kind, namespace, name) === null) {
      categories.delete(key);
      return null;
    }
    const last = categories.get(key);
    if (last !== undefined) return last;
    const object = await kube.get<SourceData>(sourcePath(kind, namespace, name));
    if (object === null) return null;
    const found = readCategory(object);
    categories.set(key, found, now() + CACHE.ttlMs);
    return found;
  }
}

/**
 * The sources that have content in the stable revision. They stay sources, whatever their metadata
 * says.
 */
export function listStableSources(policy: ReloadPolicy | undefined): ReadonlySet<string> {
  const sources = stableIn(policy?.status)?.sources ?? [];
  return new Set(sources.flatMap(({ kind, name, digest }) => (digest ? `${kind}/${name}` : [])));
}

/** What the pods refer to, what they cannot start without, and what they read only at startup. */
async function classifyReferences(
  pods: readonly Pod[],
  newPodReferences: ReadonlySet<string>,
  sourceIn: (ref: string) => string,
) {
  const required = new Set([...newPodReferences].map(sourceIn));
  const [refs, readAtStartup] = [new Set(required), new Set<string>()];
  for await (const { refersTo = [], startsOn = [], optional = [] } of inBatches(pods)) {
    for (const ref of refersTo) refs.add(sourceIn(ref));
    for (const ref of startsOn) readAtStartup.add(sourceIn(ref));
    for (const ref of new Set(refersTo).difference(new Set(optional))) required.add(sourceIn(ref));
  }
  return { refs, required, readAtStartup };
}
