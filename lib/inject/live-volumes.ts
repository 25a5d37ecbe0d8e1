/**
 * Mounts the user's own (live) ConfigMaps and Secrets into the sidecar, as a fallback.
 *
 * This is for policies that the operator generates in a namespace with the label
 * `fleetreload.dev/protect=true`. Their pods must keep getting edits without the operator, so a
 * disconnected sidecar copies from these mounts. See sidecar/runtime/follow-live.ts.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf, withoutHash } from '../../crds/source.ts';
import { pathOfSource } from '../sources/content.ts';
import { keyOfSource } from '../sources/source-cache.ts';
import { LIVE_VOLUME_PREFIX, SIDECAR_CONTAINER } from '../workloads/pod-marks.ts';
import {
  type Container,
  isLiveVolume,
  type PodManifest,
  referencesIn,
  type Volume,
} from '../workloads/pod-spec.ts';
import { alreadyFilled, findSidecar, shownBy, withOriginalMounts } from './filled-volumes.ts';
import { bootstrapVolume, readOnlyAt } from './sidecar-container.ts';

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
      const volume = bootstrapVolume(`${LIVE_VOLUME_PREFIX}${i}`, source, objectName);
      return readOnlyAt(`/fleet/live/${pathOfSource(source)}`, volume);
    });

  const { env = [], volumeMounts = [] } = found.sidecar;
  const sidecar: Container = {
    ...found.sidecar,
    // operator/webhook/apply-reads.ts then says which of them the sidecar may start on.
    env: [...env, { name: 'FLEETRELOAD_LIVE', value: 'refused' }],
    volumeMounts: [...volumeMounts, ...live.map(({ mount }) => mount)],
  };
  const spec = {
    ...pod.spec,
    initContainers: initContainers.map((it) => (it === found.sidecar ? sidecar : it)),
    volumes: [...volumes, ...live.map(({ volume }) => volume)],
  };
  return { ...pod, spec };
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
