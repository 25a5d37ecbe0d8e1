/**
 * The types of a pod's manifest, and the search for the ConfigMaps and Secrets that a pod refers
 * to.
 */

import type {
  V1ConfigMapEnvSource,
  V1ConfigMapProjection,
  V1Container,
  V1EnvVar,
  V1KeyToPath,
  V1PodSpec,
  V1ResourceRequirements,
  V1SecurityContext,
  V1Volume,
  V1VolumeMount,
  V1VolumeProjection,
} from '@kubernetes/client-node';
import { SOURCES_MAX } from '../../crds/source.ts';
import type { ApiFields, ApiJson } from '../kube/api-types.ts';
import type { Metadata } from '../kube/client.ts';
import { LIVE_VOLUME_PREFIX, MAX_NAME_LENGTH } from './pod-marks.ts';

/** The part of a pod that we read. All other fields are kept as they are. */
export type PodManifest = { readonly metadata?: Metadata; readonly spec: PodSpec };

export type PodSpec = ApiJson<V1PodSpec>;

export type User = ApiFields<V1SecurityContext, 'runAsUser' | 'runAsGroup' | 'runAsNonRoot'>;

export type Container = ApiJson<V1Container>;

export type Resources = ApiJson<V1ResourceRequirements>;

export type EnvVar = ApiJson<V1EnvVar>;
type Ref = ApiJson<V1ConfigMapEnvSource>;

export type Mount = ApiJson<V1VolumeMount>;

export type Volume = ApiJson<V1Volume>;

/** A part of a projected volume. We look at ConfigMaps and Secrets only. */
export type Projection = ApiJson<V1VolumeProjection>;

/**
 * The keys that a volume shows, and their paths. Without `items` it shows all keys under their own
 * names.
 */
export type ShownKeys = ApiFields<V1ConfigMapProjection, 'items' | 'optional'>;
export type Item = ApiJson<V1KeyToPath>;

export function allContainers({ spec }: PodManifest): readonly Container[] {
  return containersIn(spec);
}

/** The init containers, and then the others. */
export function containersIn(spec: Referring = {}): readonly Container[] {
  return [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
}

export function listMounts(containers: readonly Container[]): readonly Mount[] {
  return containers.flatMap(({ volumeMounts }) => volumeMounts ?? []);
}

/** The names of the volumes that these containers mount. */
export function listMountedVolumes(containers: readonly Container[]): ReadonlySet<string> {
  return new Set(listMounts(containers).map(({ name }) => name));
}

/** The part of a pod's spec that can refer to ConfigMaps and Secrets. */
export type Referring = Partial<Pick<PodSpec, 'volumes' | 'initContainers' | 'containers'>>;

export type PodTemplate = { readonly metadata?: Metadata; readonly spec?: Referring };

/** Whether a container can write to a PersistentVolumeClaim. */
export function hasWritableClaim(spec: Referring): boolean {
  const mountsByVolume = Map.groupBy(listMounts(containersIn(spec)), ({ name }) => name);
  return (spec.volumes ?? []).some(({ name, persistentVolumeClaim: claim }) => {
    if (claim === undefined || claim.readOnly === true) return false;
    // A claim without a mount is a block device.
    return mountsByVolume.get(name)?.some(({ readOnly }) => readOnly !== true) ?? true;
  });
}

/**
 * References that a container reads only as it starts: variables, and files that are mounted by
 * subPath.
 */
export function readOnceIn(spec: Referring): readonly string[] {
  const all = containersIn(spec);
  const subPathMounts = listMounts(all).filter((it) => it.subPath || it.subPathExpr);
  const subPathVolumes = new Set(subPathMounts.map(({ name }) => name));
  return referencesIn({
    containers: all,
    volumes: (spec.volumes ?? []).filter(({ name }) => subPathVolumes.has(name)),
  });
}

/**
 * The keys that containers take variables from: `ConfigMap/NAME/KEY`, or `ConfigMap/NAME/*` for all
 * keys.
 */
export function variablesIn(spec: Referring): readonly string[] {
  const keys = new Set<string>();
  for (const container of containersIn(spec))
    for (const { kind, name, key = '*' } of variableSources(container))
      keys.add(`${kind}/${name}/${key}`);
  return [...keys].toSorted();
}

/**
 * The keys without which the kubelet cannot mount the pod's volumes: `ConfigMap/NAME/KEY`. It skips
 * unused volumes.
 */
export function requiredItemsIn(spec: Referring): readonly string[] {
  const mounted = listMountedVolumes(containersIn(spec));
  const keys = new Set<string>();
  const used = (spec.volumes ?? []).filter(({ name }) => mounted.has(name));
  forEachReference({ volumes: used }, (object, { optional, items = [] }: ShownKeys) => {
    // Kubernetes accepts a name of any length here, and each key would repeat it.
    const canExist = object.length <= 'ConfigMap/'.length + MAX_NAME_LENGTH;
    if (canExist && !optional) for (const { key } of items) keys.add(`${object}/${key}`);
  });
  return [...keys];
}

/** `what` names the variable for a message. Without a `key`, the container takes all keys. */
type VariableSource = {
  readonly what: string;
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly key?: string;
};

/**
 * The ConfigMaps and Secrets that a container takes variables from: first those of `env`, and then
 * those of `envFrom`.
 */
export function* variableSources({ env = [], envFrom = [] }: Container): Generator<VariableSource> {
  for (const { name, valueFrom } of env) {
    const what = `variable ${name}`;
    const { configMapKeyRef: configMap, secretKeyRef: secret } = valueFrom ?? {};
    if (configMap?.name)
      yield { what, kind: 'ConfigMap', name: configMap.name, key: configMap.key };
    if (secret?.name) yield { what, kind: 'Secret', name: secret.name, key: secret.key };
  }
  for (const { configMapRef, secretRef } of envFrom) {
    const what = 'variables (envFrom)';
    if (configMapRef?.name) yield { what, kind: 'ConfigMap', name: configMapRef.name };
    if (secretRef?.name) yield { what, kind: 'Secret', name: secretRef.name };
  }
}

/**
 * All ConfigMaps and Secrets that a pod mounts or takes variables from, sorted: `ConfigMap/NAME`.
 */
export function referencesIn(spec: Referring): readonly string[] {
  return [...optionalByReference(spec).keys()].toSorted();
}

/** Returns the references that are optional everywhere in the pod. */
export function optionalIn(spec: Referring): readonly string[] {
  return [...optionalByReference(spec)]
    .flatMap(([name, isOptional]) => (isOptional ? name : []))
    .toSorted();
}

/** By `ConfigMap/NAME`: whether every reference to it is optional. */
function optionalByReference(spec: Referring): ReadonlyMap<string, boolean> {
  const found = new Map<string, boolean>();
  forEachReference(spec, (name, { optional = false }) =>
    found.set(name, optional && found.get(name) !== false),
  );
  return found;
}

/**
 * Maps each `ConfigMap/NAME` or `Secret/NAME` to an id of the first place that uses it. The id is
 * the kind's initial and a usage (see `forEachReference`), such as `C config/0`. Another object
 * with the same id in a later template is probably the same source, renamed. At most SOURCES_MAX
 * entries are kept.
 */
export function usagesIn(spec: Referring): Readonly<Record<string, string>> {
  const usages = new Map<string, string>();
  forEachReference(spec, (name, _, usage) => {
    const fits = name.length + usage.length <= 2 * MAX_NAME_LENGTH && usages.size < SOURCES_MAX;
    if (fits && !usages.has(name)) usages.set(name, `${name[0]} ${usage}`);
  });
  return Object.fromEntries(usages);
}

/**
 * The objects among the result of `usagesIn` that no volume uses. Only a volume's id has a slash.
 */
export function usedInVariables(usages: Readonly<Record<string, string>>): readonly string[] {
  return Object.keys(usages).filter((object) => !usages[object]?.includes('/'));
}

/**
 * Visits each reference to a ConfigMap or Secret. `usage` says where the reference is:
 * - `<volume>/<i>`: a volume (0), or one of its projected sources (from 1)
 * - `<container>.<i>`: an entry of `envFrom`
 * - `<container>:<variable>`: an entry of `env`
 *
 * It uses plain loops: with flatMap, a pod with 8,000 variables blocked the leader for 200 ms.
 */
function forEachReference(
  spec: Referring,
  visit: (name: string, ref: Ref, usage: string) => void,
): void {
  const add = (
    usage: string,
    configMap: Ref | undefined,
    secret: (Ref & { readonly secretName?: string | undefined }) | undefined,
  ) => {
    const secretName = secret?.secretName ?? secret?.name;
    if (configMap?.name !== undefined) visit(`ConfigMap/${configMap.name}`, configMap, usage);
    if (secretName !== undefined) visit(`Secret/${secretName}`, secret ?? {}, usage);
  };
  for (const volume of (spec.volumes ?? []).filter((it) => !isLiveVolume(it))) {
    const parts = [volume, ...(volume.projected?.sources ?? [])];
    for (const [i, { configMap, secret }] of parts.entries())
      add(`${volume.name}/${i}`, configMap, secret);
  }
  for (const { name, env = [], envFrom = [] } of containersIn(spec)) {
    for (const [i, { configMapRef, secretRef }] of envFrom.entries())
      add(`${name}.${i}`, configMapRef, secretRef);
    for (const { name: variable, valueFrom } of env)
      add(`${name}:${variable}`, valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef);
  }
}

type SecretUse = {
  /** The result of {@link referencesIn}. */
  readonly refersTo?: readonly string[];
  /** The result of {@link hasOutsideSecret}. */
  readonly hasOutsideSecret?: boolean;
};

/** Whether the pod has any Secret: then its app's output may contain it. */
export function hasSecret(pod: SecretUse): boolean {
  const { refersTo = [] } = pod;
  return pod.hasOutsideSecret === true || refersTo.some((ref) => ref.startsWith('Secret/'));
}

/**
 * Whether the pod may get credentials without a Secret: from an inline CSI volume, as of the
 * Secrets Store driver, or from Vault's agent.
 */
export function hasOutsideSecret({ metadata, spec }: PodTemplate): boolean {
  const hasVaultAgent = metadata?.annotations?.['vault.hashicorp.com/agent-inject'] !== undefined;
  return hasVaultAgent || (spec?.volumes ?? []).some(({ csi }) => csi !== undefined);
}

/** ConfigMaps that the cluster itself puts into every namespace. */
export const CLUSTER_CONFIG_MAPS = new Set([
  'kube-root-ca.crt',
  'openshift-service-ca.crt',
  'istio-ca-root-cert',
  'fleetreload-ca',
]);

/** Like `referencesIn`, without the cluster's own ConfigMaps. */
export function configIn(spec: Referring): readonly string[] {
  return referencesIn(spec).filter((reference) => !isClusterConfig(reference));
}

export function isClusterConfig(reference: string): boolean {
  return CLUSTER_CONFIG_MAPS.has(reference.slice(reference.indexOf('/') + 1));
}

/** Whether the pod has config in its own spec: arguments, or variables with a value. */
export function hasInlineConfig({ containers = [] }: Referring): boolean {
  return containers.some(
    // The first word of `command` is the program, and the others are its arguments.
    ({ env = [], command = [], args = [] }) =>
      command.length > 1 || args.length > 0 || env.some(({ value }) => value !== undefined),
  );
}

export function isForWindows({ os, nodeSelector }: PodSpec): boolean {
  return os?.name === 'windows' || nodeSelector?.['kubernetes.io/os'] === 'windows';
}

/**
 * gVisor must read a program to run it, and our Node.js is not readable: see SECURITY.md. A pod
 * does not name its runtime, so this goes by the usual names of the RuntimeClass.
 */
export function isForGvisor({ runtimeClassName = '' }: PodSpec): boolean {
  return /gvisor|runsc/.test(runtimeClassName);
}

/** The pod asks its node's DNS server, which knows no Services. */
export function usesNodeDns({ hostNetwork = false, dnsPolicy = 'ClusterFirst' }: PodSpec): boolean {
  return dnsPolicy === 'Default' || (hostNetwork && dnsPolicy === 'ClusterFirst');
}

/**
 * Whether we added this volume, so that the sidecar can read a source without the operator (see
 * lib/inject/live-volumes.ts). It does not count as the app's use of that source.
 */
export function isLiveVolume({ name = '' }: Partial<Volume>): boolean {
  return name.startsWith(LIVE_VOLUME_PREFIX);
}
