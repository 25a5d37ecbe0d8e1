/**
 * Decides whether a pod can get the sidecar, which fills the volumes of the policy's ConfigMaps and
 * Secrets (its sources) with files. Each `check…` function returns a message for the user, or null
 * if the pod passes.
 */

import { posix } from 'node:path';
import { handleKindIn, signalTarget } from '../../crds/handles/handle.ts';
import { listCommands, type ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Source } from '../../crds/source.ts';
import type { Exemption } from '../model/starts.ts';
import { findSource } from '../sources/content.ts';
import { mountsAny } from '../workloads/pod-additions.ts';
import { isSidecarContainer } from '../workloads/pod-marks.ts';
import {
  allContainers,
  type Container,
  isForGvisor,
  isForWindows,
  listMountedVolumes,
  type PodManifest,
  usesNodeDns,
  type Volume,
  variableSources,
} from '../workloads/pod-spec.ts';
import { templateOf } from '../workloads/templates.ts';
import { isForOtherOwner } from './claim.ts';
import { checkCommands } from './command-hook.ts';
import { checkAppArmor } from './confinement.ts';
import {
  allFilledBy,
  alreadyFilled,
  type FilledVolume,
  findUnknownField,
  MAX_VARIABLE_KIB,
  shownBy,
  shownByProjection,
  showsAnySource,
  singlePathOf,
} from './filled-volumes.ts';
import { appsOf } from './identity.ts';
import { filledVariable, type InjectionInput, ownVolumes } from './sidecar-container.ts';
import { LEAST_MEMORY_MIB, lacksMemory } from './sidecar-resources.ts';

/** Returns the first reason why the pod cannot get the sidecar, with a remedy, or else null. */
export function checkEligibility(input: InjectionInput): string | null {
  return (
    checkPodSize(input) ??
    checkNode(input) ??
    checkMemory(input) ??
    checkNames(input) ??
    checkInitOnlyReaders(input) ??
    checkVolumes(input) ??
    checkReadOnce(input) ??
    checkFilledVolumes(input) ??
    checkModelVolume(input) ??
    checkProcesses(input) ??
    checkAppArmor(input) ??
    checkCommands(input) ??
    checkDns(input)
  );
}

function checkNode({ pod: { spec } }: InjectionInput): string | null {
  if (isForGvisor(spec))
    return 'the pod runs in gVisor (runtimeClassName), which cannot start the sidecar: let the policy restart the pods (handle.restart)';
  return isForWindows(spec)
    ? 'the pod is for Windows nodes, and the sidecar is a Linux program: exclude the pod from the policy'
    : null;
}

function checkMemory({ bounds, found }: InjectionInput): string | null {
  if (!lacksMemory(bounds) || found.kind === 'injected') return null;
  return `a LimitRange allows a container only ${bounds.memory?.max}Mi of memory, and the sidecar needs at least ${LEAST_MEMORY_MIB}Mi: raise that maximum`;
}

/** The sidecar and its volumes have fixed names, so nobody else may use these names. */
function checkNames(input: InjectionInput): string | null {
  const { pod, found, container } = input;
  if (found.kind === 'foreign')
    return `the pod has a container ${container} that is not ours, and the sidecar needs that name: rename the container`;
  if (found.kind === 'injected') return null;
  const sidecarVolumes = new Set(ownVolumes(input).map(({ volume }) => volume.name));
  // Several sidecars of one pod share the volumes of the token and the CA.
  const shared = listMountedVolumes(allContainers(pod).filter(isSidecarContainer));
  const taken = pod.spec.volumes?.find(({ name }) => sidecarVolumes.has(name) && !shared.has(name));
  return taken
    ? `the pod has a volume ${taken.name}, and the sidecar needs that name: rename the volume`
    : null;
}

/**
 * Refuses a pod without a writable volume for downloaded models. `writes` is that volume's name, or
 * null if none is needed.
 */
function checkModelVolume({ pod: { spec }, writes }: InjectionInput): string | null {
  if (writes === null) return null;
  const volume = spec.volumes?.find(({ name }) => name === writes);
  if (volume === undefined)
    return `the pod has no volume ${writes}, which handle.model.fetch names: add one, such as an emptyDir`;
  const isReadOnly = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'].some(
    (kind) => kind in volume,
  );
  return isReadOnly
    ? `volume ${writes} cannot be written, and handle.model.fetch names it: name another one, such as an emptyDir`
    : null;
}

function checkProcesses({ pod: { spec }, handle }: InjectionInput): string | null {
  if (spec.hostPID === true)
    return 'the pod has hostPID: true, with which the sidecar would see every process of the node: remove it';
  if (signalTarget(handle) !== null && spec.shareProcessNamespace === false)
    return 'the pod has shareProcessNamespace: false, and the handle of its policy is a signal, which would not reach the app: remove it, or reload by http';
  return null;
}

/** Only the cluster's DNS knows the operator's name. */
function checkDns({ pod: { spec }, options: { operator } }: InjectionInput): string | null {
  const { hostNetwork = false, dnsPolicy = 'ClusterFirst' } = spec;
  if (!operator.includes('.svc') || !usesNodeDns(spec)) return null;
  const settings = `${hostNetwork ? 'hostNetwork: true, ' : ''}dnsPolicy: ${dnsPolicy}`;
  const neededPolicy = hostNetwork ? 'ClusterFirstWithHostNet' : 'ClusterFirst';
  return `the pod asks its node's DNS (${settings}), which does not know ${operator}: set dnsPolicy to ${neededPolicy}`;
}

/** Ten times what a pod needs to mount 400 files one by one. The API server would allow 3 MiB. */
const MAX_VOLUMES_KIB = 256;

/** Refuses a pod that is so large that its review would delay other pods. */
function checkPodSize({ pod, found }: InjectionInput): string | null {
  const mounts = allContainers(pod).map(({ volumeMounts }) => volumeMounts);
  const kib = Math.ceil(JSON.stringify([pod.spec.volumes, mounts, found]).length / 1024);
  return kib <= MAX_VOLUMES_KIB
    ? null
    : `the pod's volumes and mounts are ${kib} KiB of JSON, and the limit is ${MAX_VOLUMES_KIB}: mount whole folders, without items`;
}

function checkFilledVolumes({ pod, sources, found }: InjectionInput): string | null {
  const filled = allFilledBy(sources, pod, found);
  return checkMountPoints(filled) ?? checkVariableSize(filled);
}

/**
 * Refuses a mount inside a filled volume if the sidecar cannot create its folder, because the name
 * is taken.
 */
function checkMountPoints(filled: readonly FilledVolume[]): string | null {
  const firstSegment = (path: string) => path.split('/', 1)[0];
  for (const { name, sources: mounted, mountPoints } of filled) {
    if (mountPoints === undefined) continue;
    const items = new Map(
      mounted.flatMap(({ items = [] }) =>
        items.map(({ path }) => [firstSegment(posix.normalize(path)), path]),
      ),
    );
    for (const mountPoint of mountPoints) {
      const inside = `the pod mounts something at ${mountPoint} inside volume ${name}`;
      if (mountPoint.startsWith('..'))
        return `${inside}, and names that begin with '..' are the sidecar's there: mount it elsewhere`;
      const hidden = items.get(firstSegment(mountPoint));
      if (hidden !== undefined)
        return `${inside}, which hides the volume's item ${hidden}: mount it elsewhere, or give the item another path`;
    }
  }
  return null;
}

/** Refuses a pod whose list of volumes is too long for the sidecar's environment variable. */
function checkVariableSize(filled: readonly FilledVolume[]): string | null {
  const kib = Math.ceil(Buffer.byteLength(filledVariable(filled)) / 1024);
  return kib <= MAX_VARIABLE_KIB
    ? null
    : `the sidecar's list of the pod's volumes is ${kib} KiB, and an environment variable holds at most ${MAX_VARIABLE_KIB} KiB: mount whole folders, without items`;
}

/**
 * Refuses a pod in which only init containers read the sources. No reload would bring an edit to
 * the app.
 */
function checkInitOnlyReaders({ pod, sources, found }: InjectionInput): string | null {
  if (found.kind === 'injected') return null;
  const names = new Set(volumesWithSources(pod, sources).map(({ name }) => name));
  // A reader mounts a source, or takes a variable from one.
  const isReader = (container: Container) =>
    mountsAny(container, names) || checkVariables(container, sources) !== null;
  const first = allContainers(pod).find(isReader);
  if (first === undefined || appsOf(pod).some(isReader)) return null;
  return `only init container ${first.name} reads the sources of the policy, and it ends before the app starts, so a reload cannot deliver an edit: let the policy restart the pods (handle.restart)`;
}

/**
 * Refuses a container that would not see updated config: one that reads a source through variables
 * (unless `restartOn.variables` is set), or through a subPath that the sidecar cannot update.
 */
function checkReadOnce({ pod, sources, handle, found }: InjectionInput): string | null {
  const filled = alreadyFilled(found);
  const names = new Set([...volumesWithSources(pod, sources).map(({ name }) => name), ...filled]);
  for (const container of allContainers(pod)) {
    for (const mount of container.volumeMounts?.filter(({ name }) => names.has(name)) ?? []) {
      const subPath = mount.subPathExpr || singlePathOf(mount, filled.has(mount.name));
      if (!subPath) continue;
      const description = `container ${container.name} mounts volume ${mount.name} with subPath ${subPath}`;
      if (mount.subPathExpr || subPath.startsWith('..'))
        return `${description}, which is never updated in a running container: mount the whole folder`;
      const handleKind = handleKindIn(handle);
      // `reloadsOnSwap`: the app notices the atomic swap of its folder by itself. A file with a
      // subPath is written in place, with no swap.
      if (handleKind?.kind.reloadsOnSwap)
        return `${description}, and a file that is mounted alone is not swapped at once, as ${handleKind.name} needs it: mount the whole folder`;
    }
    const message = handle.restartOn?.variables ? null : checkVariables(container, sources);
    if (message !== null) return message;
  }
  return null;
}

function volumesWithSources({ spec }: PodManifest, sources: readonly Source[]): readonly Volume[] {
  return (spec.volumes ?? []).filter((volume) => showsAnySource(volume, sources));
}

/** Refuses a container that takes an environment variable from a source. */
function checkVariables(container: Container, sources: readonly Source[]): string | null {
  for (const { what, kind, name, key } of variableSources(container)) {
    const source = findSource(sources, { kind, name });
    if (source === undefined) continue;
    const isKeyExcluded = key !== undefined && source.keys?.includes(key) === false;
    if (isKeyExcluded) continue;
    return `container ${container.name} takes its ${what} from ${describeSource(source)}, and variables never change in a running container: read a file instead, take it from an object that is not a source, or set handle.restartOn.variables`;
  }
  return null;
}

/**
 * Refuses a pod without a volume for the sources, or with a volume that shows more than the sidecar
 * can fill in.
 */
function checkVolumes({ pod, sources, found }: InjectionInput): string | null {
  const volumes = volumesWithSources(pod, sources);
  if (volumes.length === 0 && found.kind !== 'injected')
    return `no volume of the pod contains a source of its policy (${sources.map(describeSource).join(', ')}): mount one, or exclude the pod from the policy`;
  for (const volume of volumes) {
    const message =
      checkProjection(volume, sources) ?? checkFields(volume) ?? checkVolumeKeys(volume, sources);
    if (message !== null) return message;
  }
  return null;
}

function checkFields(volume: Volume): string | null {
  const field = findUnknownField(volume);
  if (field === undefined) return null;
  return `volume ${volume.name} has the field ${field}, which the sidecar does not know: let the policy restart the pods (handle.restart)`;
}

/** `ConfigMap web-config` */
export function describeSource({ kind, name }: Pick<Source, 'kind' | 'name'>): string {
  return `${kind} ${name}`;
}

/** Refuses a projected volume that mixes the policy's sources with anything else. */
function checkProjection({ name, projected }: Volume, sources: readonly Source[]): string | null {
  for (const projection of projected?.sources ?? []) {
    const shown = shownByProjection(projection);
    if (shown && findSource(sources, shown)) continue;
    const other = shown ? describeSource(shown) : `a ${Object.keys(projection).join()}`;
    return `the projected volume ${name} shows ${other} beside the policy's sources, and the sidecar has these only: split it into two volumes`;
  }
  return null;
}

/**
 * If a policy lists a source's `keys`, only those are delivered. So this refuses a volume that
 * mounts any other key. A volume without `items` mounts every key.
 */
export function checkVolumeKeys(volume: Volume, sources: readonly Source[]): string | null {
  for (const mounted of shownBy(volume)) {
    const keys = findSource(sources, mounted)?.keys ?? null;
    if (keys === null) continue;
    const { items = [] } = mounted;
    const missing = items.find(({ key }) => !keys.includes(key));
    if (missing !== undefined || items.length === 0)
      return `volume ${volume.name} shows ${missing ? `the key ${missing.key}` : 'every key'} of ${describeSource(mounted)}, and the policy takes only ${keys.join(', ')} of it: name these in the volume's items, or add the keys to the policy`;
  }
  return null;
}

/**
 * A pod template is exempted from the sidecar or pin after one of its pods failed to start with it,
 * or was refused. Returns the explanation if this pod's template is exempted, or else null.
 */
export function exemptedBy(
  policy: ReloadPolicy,
  { metadata = {} }: PodManifest,
  part: 'sidecar' | 'pin',
): string | null {
  const template = isForOtherOwner(policy) ? policy.metadata.name : templateOf(metadata);
  const exemption = policy.status?.memory?.exemptions?.find(
    (it) => it.template === template && it.verdict !== 'Cleared',
  );
  if (exemption === undefined) return null;
  const isCauseUnknown = exemption.cause === 'NotStarted' && exemption.verdict === 'Trying';
  const why = isCauseUnknown
    ? `this pod tests whether the app starts without the ${part}. Last time, ${exemption.message}. If this pod fails, too, the cause is the app or its config. If it starts, the cause was the ${part}`
    : `with the ${part} ${exemption.message}`;
  const [command] = exemption.cause === 'NotStarted' ? listCommands(policy.spec) : [];
  const shell = command ? `${command.field ?? 'The handle exec'} needs sh in the image. ` : '';
  return `${why}. ${shell}${sayHowToRetry(policy, exemption)}`;
}

function sayHowToRetry(policy: ReloadPolicy, { cause }: Exemption): string {
  if (!isForOtherOwner(policy))
    return "Pods of the workload's next template, as after kubectl rollout restart, get it again";
  const reset = cause === 'NoImage' ? 'wait an hour' : 'delete the policy';
  return `Fix that, ${reset}, and delete this pod when it is safe`;
}
