/**
 * Pins a pod: its references to ConfigMaps and Secrets are renamed to the immutable copies of one
 * revision, `<source>-<digest>`.
 */

import { type Source, withoutHash } from '../../crds/source.ts';
import { type RevokedVersion } from '../model/source-table.ts';
import { findSource, type SourceKind } from '../sources/content.ts';
import { type Names, objectFor } from '../sources/names.ts';
import {
  isPin,
  isRevoked,
  isStableOf,
  pinnedName,
  type SourceRef,
  stableName,
  stableNameFor,
  withoutDigest,
} from '../sources/revisions.ts';
import {
  LIVE_SECRET_ANNOTATION,
  PINNED_SECRETS_ANNOTATION,
  SLOT_ANNOTATION,
} from '../workloads/pod-marks.ts';
import {
  allContainers,
  type Container,
  type EnvVar,
  isLiveVolume,
  optionalIn,
  type PodManifest,
  referencesIn,
  type Volume,
  variableSources,
} from '../workloads/pod-spec.ts';
import { checkVolumeKeys, describeSource } from './eligibility.ts';

/** An annotation of a pinned pod with the revision that it was made with. It is for people only. */
export const REVISION_ANNOTATION = 'fleetreload.dev/revision';

export type PinOptions = {
  readonly revision: string;
  readonly sources: readonly SourceRef[];
  /** The pod gets no copy of these versions, and reads the source's present object instead. */
  readonly revoked?: readonly RevokedVersion[] | undefined;
  /** The pod reads the Secrets of these names live, because a rotation would go unnoticed. */
  readonly liveSecrets?: readonly string[] | undefined;
  /**
   * The leader's permission for this pod to start on the revision. It is recorded in an annotation.
   */
  readonly slot: string;
  /** Other names by which the pod's template refers to the sources. */
  readonly names?: Names | undefined;
  /**
   * Set if a sidecar delivers the pod's files. The pin then replaces `<source>-stable`, from which
   * the sidecar takes its first files. With `variables`, direct references are pinned too.
   */
  readonly sidecar?: { readonly policy: string; readonly variables: boolean };
};

/**
 * Points the pod's volumes and variables at the revision's immutable copies: `web-config` becomes
 * `web-config-<digest>`. References that are already pinned, as in a cloned pod, move to this
 * revision too. Returns null if there is no reference to pin.
 */
export function pinPod(pod: PodManifest, options: PinOptions): PodManifest | null {
  const { revision, sources, revoked = [], liveSecrets = [], slot, sidecar } = options;
  const { names: aliasesBySource = {} } = options;
  // Each of these lists costs a walk through all variables, and most pods need neither.
  const refersTo = new Set(sidecar ? referencesIn(pod.spec) : []);
  const optional = new Set(sources.some((it) => it.digest == null) ? optionalIn(pod.spec) : []);
  /** The names by which the pod refers to a source before it is pinned. */
  const namesOf = (source: SourceRef): readonly string[] => {
    const aliases = aliasesBySource[`${source.kind}/${source.name}`] ?? [];
    const withoutKind = (reference: string) => reference.slice(source.kind.length + 1);
    const live = [source.name, ...aliases.map(withoutKind)];
    if (sidecar === undefined) return live;
    // If policies share a source, all but the oldest use `<source>-for-<policy>-stable`.
    const perPolicyName = stableNameFor(source.name, sidecar.policy);
    const bootstrapName = refersTo.has(`${source.kind}/${perPolicyName}`)
      ? perPolicyName
      : stableName(source.name);
    return sidecar.variables ? [bootstrapName, ...live] : [bootstrapName];
  };
  // A pod may have thousands of references, so the names of each source are worked out once.
  const candidates = sources.map((source) => ({
    source,
    names: namesOf(source),
    pinPrefix: withoutDigest(pinnedName(source.name, null)),
  }));
  let liveMark: 'true' | 'unwatched' | undefined;
  const pinnedSecrets = new Set<string>();
  const renamed = withRenamedSources(pod, (kind, name) => {
    const prefix = isPin(name) ? withoutDigest(name) : null;
    const source = candidates.find(
      ({ source, names, pinPrefix }) =>
        source.kind === kind && (pinPrefix === prefix || names.includes(name)),
    )?.source;
    if (source === undefined) return null;
    const isOurs = prefix !== null || isStableOf(source.name, name);
    // The pod still gets its slot, or it would seem to have missed the webhook.
    if (isRevoked(revoked, source)) {
      liveMark = 'true';
      // With kustomize, an old template names the ConfigMap that it was released with.
      const keepsName = isStableOf(source.name, name) || (kind === 'ConfigMap' && !isOurs);
      return keepsName ? name : objectFor(aliasesBySource, source);
    }
    if (kind === 'Secret' && liveSecrets.includes(source.name)) {
      liveMark ??= 'unwatched';
      return isOurs ? objectFor(aliasesBySource, source) : name;
    }
    // A required source that is absent keeps its name. The pod then waits for it, and starts as
    // soon as it is created.
    const isRequiredButAbsent = source.digest == null && !optional.has(`${kind}/${name}`);
    if (isRequiredButAbsent) return null;
    if (kind === 'Secret') pinnedSecrets.add(isOurs ? objectFor(aliasesBySource, source) : name);
    return pinnedName(source.name, source.digest);
  });
  if (renamed === null) return null;
  // A mark that came from the template would have each pod replaced again.
  const {
    [LIVE_SECRET_ANNOTATION]: _,
    [PINNED_SECRETS_ANNOTATION]: __,
    ...ownAnnotations
  } = pod.metadata?.annotations ?? {};
  const annotations = {
    ...ownAnnotations,
    ...(liveMark && { [LIVE_SECRET_ANNOTATION]: liveMark }),
    ...(pinnedSecrets.size > 0 && {
      [PINNED_SECRETS_ANNOTATION]: [...pinnedSecrets].toSorted().join(','),
    }),
    [REVISION_ANNOTATION]: revision,
    [SLOT_ANNOTATION]: slot,
  };
  return { ...renamed, metadata: { ...pod.metadata, annotations } };
}

/**
 * Renames the ConfigMaps and Secrets that a pod refers to. Returns null if none is renamed.
 * `newNameFor` gives the new name, or null to keep an object.
 */
export function withRenamedSources(
  pod: PodManifest,
  newNameFor: (kind: SourceKind, name: string) => string | null,
): PodManifest | null {
  let hasRenamed = false;
  /**
   * Returns `holder` with a new name in its reference `field`. A volume calls the name of a Secret
   * `secretName`.
   */
  const renameIn = <T extends object>(
    holder: T,
    field: keyof T,
    kind: SourceKind,
    nameField = 'name',
  ): T => {
    const ref = holder[field] as Readonly<Record<string, string | undefined>> | undefined;
    const name = ref?.[nameField];
    const newName = name === undefined ? null : newNameFor(kind, name);
    if (newName === null) return holder;
    hasRenamed = true;
    return { ...holder, [field]: { ...ref, [nameField]: newName } };
  };
  const renameInEnv = (variable: EnvVar): EnvVar => {
    if (!variable.valueFrom) return variable;
    const withConfigMap = renameIn(variable.valueFrom, 'configMapKeyRef', 'ConfigMap');
    const valueFrom = renameIn(withConfigMap, 'secretKeyRef', 'Secret');
    // The patch is found without walking the objects that both pods share.
    return valueFrom === variable.valueFrom ? variable : { ...variable, valueFrom };
  };
  const renameInContainer = (before: Container): Container => ({
    ...before,
    ...(before.env && { env: before.env.map(renameInEnv) }),
    ...(before.envFrom && {
      envFrom: before.envFrom.map((it) =>
        renameIn(renameIn(it, 'configMapRef', 'ConfigMap'), 'secretRef', 'Secret'),
      ),
    }),
  });
  const renameInVolume = (volume: Volume): Volume => {
    if (isLiveVolume(volume)) return volume;
    const sources = volume.projected?.sources?.map((it) =>
      renameIn(renameIn(it, 'configMap', 'ConfigMap'), 'secret', 'Secret'),
    );
    if (sources) return { ...volume, projected: { ...volume.projected, sources } };
    return renameIn(renameIn(volume, 'configMap', 'ConfigMap'), 'secret', 'Secret', 'secretName');
  };
  const { initContainers, containers, volumes } = pod.spec;
  const spec = {
    ...pod.spec,
    ...(initContainers && { initContainers: initContainers.map(renameInContainer) }),
    containers: containers.map(renameInContainer),
    ...(volumes && { volumes: volumes.map(renameInVolume) }),
  };
  return hasRenamed ? { ...pod, spec } : null;
}

/**
 * Renames `web-5d9c7b8f4k`, a name with kustomize's hash, to its source `web`. `restore` reverses
 * that for the references that remain.
 */
export function withoutHashes(pod: PodManifest, sources: readonly Pick<Source, 'kind' | 'name'>[]) {
  const references = new Set(referencesIn(pod.spec));
  if (references.values().every((it) => withoutHash(it) === it))
    return { pod, restore: (changed: PodManifest) => changed };
  const originalNames = new Map<string, string>();
  const renamed = withRenamedSources(pod, (kind, name) => {
    const source = withoutHash(name);
    const ref = `${kind}/${source}`;
    // Two objects whose names differ only in the hash cannot both be the source.
    const isNameTaken = references.has(ref) || (originalNames.get(ref) ?? name) !== name;
    if (isNameTaken || !findSource(sources, { kind, name: source })) return null;
    originalNames.set(ref, name);
    return source;
  });
  const restore = (changed: PodManifest) =>
    withRenamedSources(changed, (kind, name) => originalNames.get(`${kind}/${name}`) ?? null) ??
    changed;
  return { pod: renamed ?? pod, restore };
}

/**
 * Returns why the pod cannot be pinned, or null. If a source lists `keys`, its copies contain only
 * those keys, so the pod must not read any others.
 */
export function checkPinnable(manifest: PodManifest, sources: readonly Source[]): string | null {
  if (!sources.some(({ keys }) => keys)) return null;
  const { pod } = withoutHashes(manifest, sources);
  // Only the first message is built, because each lists all keys of a source.
  for (const volume of pod.spec.volumes ?? []) {
    const message = checkVolumeKeys(volume, sources);
    if (message !== null) return message;
  }
  for (const container of allContainers(pod))
    for (const { what, kind, name, key } of variableSources(container)) {
      const source = findSource(sources, { kind, name });
      if (!source?.keys || (key !== undefined && source.keys.includes(key))) continue;
      const read = key === undefined ? 'every key' : `the key ${key}`;
      return `container ${container.name} takes its ${what} from ${read} of ${describeSource(source)}, and the policy takes only ${source.keys.join(', ')} of it: add the keys to the policy`;
    }
  return null;
}
