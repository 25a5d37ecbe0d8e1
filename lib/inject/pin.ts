import {
  allContainers,
  type Container,
  type EnvFrom,
  type EnvVar,
  type PodManifest,
  type Projection,
  type Volume,
  optionalIn,
  referencesIn,
} from '../kube/pod-spec.ts';
import type { SourceKind } from '../sources/content.ts';
import { isPin, pinnedName, type SourceRef, stableName, stableNameFor, withoutDigest } from '../sources/revisions.ts';
import { SLOT_ANNOTATION, RENEWED_ANNOTATION } from '../kube/pod-marks.ts';
import { type Source, withoutHash } from '../../crds/source.ts';
import type { Names } from '../sources/names.ts';
import type { Renewed } from '../sources/read.ts';
import { sourceIn } from './filled-volumes.ts';
import { checkVolumeKeys, describeSource } from './eligibility.ts';

/** An annotation of a pinned pod with the revision that it was made with. It is for people only. */
export const REVISION_ANNOTATION = 'fleetreload.dev/revision';

export type PinOptions = {
  readonly revision: string;
  readonly sources: readonly SourceRef[];
  /** The leader's permission for this pod to start on the revision. It is recorded in an annotation. */
  readonly slot: string;
  /** The sources that a controller renews. The pod reads them live, and an annotation records the digests that it started with. */
  readonly renewed?: readonly Renewed[] | undefined;
  /** The objects that stand for sources in the pod's template. */
  readonly names?: Names | undefined;
  /** The policy's sidecar fills the pod's files: the sidecar then starts on this revision in place of `<source>-stable`. */
  readonly sidecar?: { readonly policy: string; readonly variables: boolean };
};

/**
 * Pins a pod to one revision: its volumes and variables refer to the revision's immutable objects in place of the sources. The kubelet mounts them as any other.
 * A copy of a pinned pod is pinned again. Null where the pod refers to no source.
 */
export function pinPod(
  pod: PodManifest,
  { revision, sources, slot, renewed = [], names: objects = {}, sidecar }: PinOptions,
): PodManifest | null {
  const refersTo = new Set(referencesIn(pod.spec));
  const optional = new Set(optionalIn(pod.spec));
  /** The names by which the pod refers to a source before it is pinned. */
  const namesOf = (source: SourceRef): readonly string[] => {
    const live = [source.name, ...(objects[`${source.kind}/${source.name}`] ?? []).map((object) => object.slice(source.kind.length + 1))];
    if (sidecar === undefined) return live;
    const own = stableNameFor(source.name, sidecar.policy);
    const bootstrapName = refersTo.has(`${source.kind}/${own}`) ? own : stableName(source.name);
    return sidecar.variables ? [bootstrapName, ...live] : [bootstrapName];
  };
  // A pod may have thousands of references, so the names of each source are worked out once.
  const candidates = sources.map((source) => ({ source, names: namesOf(source), pinPrefix: withoutDigest(pinnedName(source.name, null)) }));
  const renamed = withRenamedSources(pod, (kind, name) => {
    const prefix = isPin(name) ? withoutDigest(name) : null;
    const source = candidates.find(
      ({ source, names, pinPrefix }) => source.kind === kind && (pinPrefix === prefix || names.includes(name)),
    )?.source;
    // A required source that is absent keeps its name. The pod then waits for it, and starts as soon as it is created.
    if (source === undefined || (source.digest == null && !optional.has(`${kind}/${name}`))) return null;
    return pinnedName(source.name, source.digest);
  });
  const renewedDigests = renewed.filter(({ source }) => refersTo.has(source)).map(({ source, digest }) => `${source}=${digest}`);
  if (renamed === null && renewedDigests.length === 0) return null;
  const annotations = {
    ...pod.metadata?.annotations,
    [REVISION_ANNOTATION]: revision,
    [SLOT_ANNOTATION]: slot,
    ...(renewedDigests.length > 0 && { [RENEWED_ANNOTATION]: renewedDigests.join(',') }),
  };
  return { ...(renamed ?? pod), metadata: { ...pod.metadata, annotations } };
}

/**
 * Renames the ConfigMaps and Secrets that a pod refers to. Returns null if none is renamed.
 * `newNameFor` gives the new name, or null to keep an object.
 */
export function withRenamedSources(pod: PodManifest, newNameFor: (kind: SourceKind, name: string) => string | null): PodManifest | null {
  let hasRenamed = false;
  const resolveName = (kind: SourceKind, name: string | undefined) => {
    const newName = name === undefined ? null : newNameFor(kind, name);
    if (newName === null) return name;
    hasRenamed = true;
    return newName;
  };
  /** The reference with its new name. */
  const renamed = <T extends { readonly name?: string | undefined }>(kind: SourceKind, ref: T): T => {
    const name = resolveName(kind, ref.name);
    return name === ref.name ? ref : { ...ref, name };
  };
  const { spec } = pod;
  const renameInContainer = (before: Container): Container => ({
    ...before,
    ...(before.env && { env: before.env.map(renameInEnv) }),
    ...(before.envFrom && { envFrom: before.envFrom.map(renameInEnvFrom) }),
  });
  const result: PodManifest = {
    ...pod,
    spec: {
      ...spec,
      ...(spec.initContainers && { initContainers: spec.initContainers.map(renameInContainer) }),
      containers: spec.containers.map(renameInContainer),
      ...(spec.volumes && { volumes: spec.volumes.map(renameInVolume) }),
    },
  };
  return hasRenamed ? result : null;

  function renameInEnv(ref: EnvVar): EnvVar {
    const { configMapKeyRef, secretKeyRef } = ref.valueFrom ?? {};
    if (configMapKeyRef) return { ...ref, valueFrom: { ...ref.valueFrom, configMapKeyRef: renamed('ConfigMap', configMapKeyRef) } };
    return secretKeyRef ? { ...ref, valueFrom: { ...ref.valueFrom, secretKeyRef: renamed('Secret', secretKeyRef) } } : ref;
  }

  function renameInEnvFrom(ref: EnvFrom): EnvFrom {
    if (ref.configMapRef) return { ...ref, configMapRef: renamed('ConfigMap', ref.configMapRef) };
    return ref.secretRef ? { ...ref, secretRef: renamed('Secret', ref.secretRef) } : ref;
  }

  function renameInVolume(ref: Volume): Volume {
    if (ref.configMap) return { ...ref, configMap: renamed('ConfigMap', ref.configMap) };
    if (ref.secret) return { ...ref, secret: { ...ref.secret, ...withSecretName(resolveName('Secret', ref.secret.secretName)) } };
    return ref.projected?.sources
      ? { ...ref, projected: { ...ref.projected, sources: ref.projected.sources.map(renameInProjection) } }
      : ref;
  }

  function renameInProjection(ref: Projection): Projection {
    if (ref.configMap) return { ...ref, configMap: renamed('ConfigMap', ref.configMap) };
    return ref.secret ? { ...ref, secret: renamed('Secret', ref.secret) } : ref;
  }
}

/** Gives references with kustomize's hash the names of their sources. `restore` gives the references that are left their names back. */
export function withoutHashes(pod: PodManifest, sources: readonly Source[]) {
  const references = new Set(referencesIn(pod.spec));
  const objects = new Map<string, string>();
  const renamed = withRenamedSources(pod, (kind, name) => {
    const source = withoutHash(name);
    const ref = `${kind}/${source}`;
    // A pod that uses two objects of one name does not mean the same source by them.
    if (references.has(ref) || (objects.get(ref) ?? name) !== name || !sourceIn(sources, { kind, name: source })) return null;
    objects.set(ref, name);
    return source;
  });
  const restore = (changed: PodManifest) => withRenamedSources(changed, (kind, name) => objects.get(`${kind}/${name}`) ?? null) ?? changed;
  return { pod: renamed ?? pod, restore };
}

function withSecretName(secretName: string | undefined): { readonly secretName?: string } {
  return secretName === undefined ? {} : { secretName };
}

/** Why a pod cannot be pinned; null where it can. A source with `keys` is kept with these keys only, and the pod must read no others. */
export function checkPinnable(manifest: PodManifest, sources: readonly Source[]): string | null {
  const { pod } = withoutHashes(manifest, sources);
  for (const volume of pod.spec.volumes ?? []) {
    const message = checkVolumeKeys(volume, sources);
    if (message !== null) return message;
  }
  for (const container of allContainers(pod)) {
    const message = checkVariableKeys(container, sources);
    if (message !== null) return message;
  }
  return null;
}

function checkVariableKeys({ name, env = [], envFrom = [] }: Container, sources: readonly Source[]): string | null {
  const variables = env.flatMap(({ name: variable, valueFrom: { configMapKeyRef, secretKeyRef } = {} }) => [
    { what: `variable ${variable}`, kind: 'ConfigMap', ref: configMapKeyRef, key: configMapKeyRef?.key },
    { what: `variable ${variable}`, kind: 'Secret', ref: secretKeyRef, key: secretKeyRef?.key },
  ]);
  const groups = envFrom.flatMap(({ configMapRef, secretRef }) => [
    { what: 'variables (envFrom)', kind: 'ConfigMap', ref: configMapRef, key: undefined },
    { what: 'variables (envFrom)', kind: 'Secret', ref: secretRef, key: undefined },
  ]);
  for (const { what, kind, ref, key } of [...variables, ...groups]) {
    const source = ref && sourceIn(sources, { kind, name: ref.name ?? '' });
    if (!source?.keys || (key !== undefined && source.keys.includes(key))) continue;
    const read = key === undefined ? 'every key' : `the key ${key}`;
    return `container ${name} takes its ${what} from ${read} of ${describeSource(source)}, and the policy takes only ${source.keys.join(', ')} of it: let the policy take more keys`;
  }
  return null;
}
