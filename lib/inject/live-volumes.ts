/**
 * Mounts the user's own (live) ConfigMaps and Secrets into the sidecar, as a fallback.
 *
 * This is for policies that the operator generates in a namespace with the label
 * `fleetreload.dev/protect=true`. Their pods must keep getting edits without the operator, so a
 * disconnected sidecar copies from these mounts. See sidecar/runtime/follow-live.ts.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';
import { sourcesOf, withoutHash } from '../../crds/source.ts';
import { pathOfSource } from '../sources/content.ts';
import { isRevoked } from '../sources/revisions.ts';
import { keyOfSource } from '../sources/source-cache.ts';
import { LIVE_VOLUME_PREFIX, SIDECAR_CONTAINER } from '../workloads/pod-marks.ts';
import {
  type Container,
  type EnvVar,
  isLiveVolume,
  type PodManifest,
  referencesIn,
  type Volume,
} from '../workloads/pod-spec.ts';
import { templateOf } from '../workloads/templates.ts';
import { hasReason, hasUnfinishedEdit, keepsLiveOut } from './claim.ts';
import { alreadyFilled, findSidecar, shownBy, withOriginalMounts } from './filled-volumes.ts';
import { bootstrapVolume } from './sidecar-container.ts';

/** `original` is the pod before the injection, with the names of the objects that it reads. */
export function withLiveVolumes(
  pod: PodManifest,
  original: PodManifest,
  policy: ReloadPolicy,
): PodManifest {
  const { volumes = [], initContainers = [] } = pod.spec;
  const found = findSidecar(pod, SIDECAR_CONTAINER);
  if (found.kind !== 'injected' || volumes.some(isLiveVolume)) return pod;

  const filledSources = new Set(
    found.filled.flatMap(({ sources }) => sources.map(({ source }) => source)),
  );
  const references = referencesIn(original.spec);
  const live = sourcesOf(policy.spec.sources)
    .filter((source) => filledSources.has(pathOfSource(source)))
    .map((source, i) => {
      // The object's real name may end in kustomize's hash: `ConfigMap/web-5d9c7b8f4k`.
      const reference = references.find((it) => withoutHash(it) === keyOfSource(source));
      const objectName = reference?.split('/')[1] ?? source.name;
      const name = `${LIVE_VOLUME_PREFIX}${i}`;
      const volume: Volume = bootstrapVolume(name, source, objectName);
      return {
        volume,
        mount: { name, mountPath: `/fleet/live/${pathOfSource(source)}`, readOnly: true },
      };
    });

  const { env = [], volumeMounts = [] } = found.sidecar;
  const sidecar: Container = {
    ...found.sidecar,
    env: [...env, ...describeLiveSources(policy, original)],
    volumeMounts: [...volumeMounts, ...live.map(({ mount }) => mount)],
  };
  const spec = {
    ...pod.spec,
    initContainers: initContainers.map((it) => (it === found.sidecar ? sidecar : it)),
    volumes: [...volumes, ...live.map(({ volume }) => volume)],
  };
  return { ...pod, spec };
}

/** Tells the sidecar whether it may start on the live sources if the operator does not answer. */
function describeLiveSources(policy: ReloadPolicy, { metadata = {} }: PodManifest) {
  if (!keepsLiveOut(policy, metadata.annotations) && !awaitsItsWave(policy, templateOf(metadata)))
    return [{ name: 'FLEETRELOAD_LIVE', value: 'usable' }];
  // As with a pin, a rotation must not be missed, and a revoked value must not come back.
  const { uneditedSecrets = [], revoked = [] } = policy.status?.memory ?? {};
  const liveSecrets = (stableIn(policy.status)?.sources ?? [])
    .filter(({ kind }) => kind === 'Secret')
    .filter((it) => uneditedSecrets.includes(it.name) || isRevoked(revoked, it));
  const value = liveSecrets.map(pathOfSource).join(',');
  return [
    { name: 'FLEETRELOAD_LIVE', value: 'refused' },
    ...(value === '' ? [] : [{ name: 'FLEETRELOAD_LIVE_EXCEPT', value }]),
  ];
}

/**
 * For a new pod that has the sidecar already, as after a restore from a backup. The pod was told
 * long ago that it may start on the live sources, which may have a refused edit by now.
 */
export function withoutLiveStart(pod: PodManifest): PodManifest {
  const { initContainers = [] } = pod.spec;
  const isUsable = ({ name, value }: EnvVar) => name === 'FLEETRELOAD_LIVE' && value === 'usable';
  const sidecar = initContainers.find((it) => it.name === SIDECAR_CONTAINER);
  if (!sidecar?.env?.some(isUsable)) return pod;
  const env = sidecar.env.map((it) => (isUsable(it) ? { ...it, value: 'refused' } : it));
  const changed = initContainers.map((it) => (it === sidecar ? { ...it, env } : it));
  return { ...pod, spec: { ...pod.spec, initContainers: changed } };
}

/** The sources have an edit on trial, and a rollout will bring it to the pods of this template. */
function awaitsItsWave(policy: ReloadPolicy, template: string | null): boolean {
  if (!hasUnfinishedEdit(policy) || hasReason(policy, 'AwaitingNextStart')) return false;
  const { memory, pods } = policy.status ?? {};
  const { canaries = [], releases = [] } = memory?.progress ?? {};
  // Sidecars that never reach the operator get edits only from the live sources.
  const canReachSidecars = (pods?.connected ?? 0) > 0 || canaries.length > 0;
  // A new template may need the edit that came with it.
  const isNew = template !== null && memory?.templates?.includes(template) === false;
  const isInRelease = releases.some((it) => it.template === template && !it.isPassed);
  return canReachSidecars && !isNew && !isInRelease;
}

/** The containers and sources that the pod had before a generated policy gave it the sidecar. */
export function withoutSidecar(pod: PodManifest): PodManifest {
  const found = findSidecar(pod, SIDECAR_CONTAINER);
  if (found.kind !== 'injected') return pod;
  const { volumes = [], initContainers = [] } = pod.spec;
  const { volumeMounts = [] } = found.sidecar;
  const volumeByName = new Map(volumes.map((it) => [it.name, it]));
  const volumeAt = new Map(volumeMounts.map((it) => [it.mountPath, volumeByName.get(it.name)]));
  const restored = found.filled.flatMap(({ name, sources: [first] }): readonly Volume[] => {
    const live = volumeAt.get(`/fleet/live/${first?.source}`);
    // We add no projected volume there, and many entries may lead to the same long one.
    const [shown] = live && !live.projected ? shownBy({ ...live, name }) : [];
    if (!shown || !first) return [];
    const { optional } = first;
    return shown.kind === 'Secret'
      ? [{ name, secret: { secretName: shown.name, optional } }]
      : [{ name, configMap: { name: shown.name, optional } }];
  });
  const filled = alreadyFilled(found);
  const restore = (container: Container) => withOriginalMounts(container, filled);
  const ours = new Set(volumeAt.values());
  const spec = {
    ...pod.spec,
    initContainers: initContainers.filter((it) => it !== found.sidecar).map(restore),
    containers: pod.spec.containers.map(restore),
    volumes: [...volumes.filter((it) => !ours.has(it)), ...restored],
  };
  return { ...pod, spec };
}
