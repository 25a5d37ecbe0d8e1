/** Decides which policy owns a volume, if several policies select one pod and have the same ConfigMap or Secret as a source. */

import { signalTarget } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import type { SourcePath } from '../protocol/protocol.ts';
import { isSidecar } from '../kube/pod-marks.ts';
import { shownBy, findSidecar } from './filled-volumes.ts';
import { pathOfSource } from '../sources/content.ts';
import { appsOf } from './identity.ts';
import { allContainers, type PodManifest, type Volume } from '../kube/pod-spec.ts';
import { describeSource } from './eligibility.ts';
import { byName } from '../kube/containers.ts';

/** Volumes that contain sources of this policy and belong to another one: the volume's name, and the other policy's. */
export type Contested = ReadonlyMap<string, string>;

/** By volume: the sources in it, such as `configmaps/web`. The volume shows them itself, or one of our sidecars writes them there. */
type SourcesByVolume = ReadonlyMap<string, readonly SourcePath[]>;

/**
 * Two policies may have the same source, such as a certificate. Each policy owns the volumes that only its own app mounts. Other volumes belong to the oldest
 * policy. `policies`: all that select the pod, the oldest first. A pod may have thousands of volumes and mounts, so each is looked at once.
 */
export function contestedIn(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
): (policy: ReloadPolicy) => Contested {
  if (policies.length < 2) return () => new Map();
  const mountedBy = containersByVolume(pod);
  const sources = policies.map((policy) => ({
    policy,
    paths: new Set(sourcesOf(policy.spec.sources).map(pathOfSource)),
  }));
  const volumes = [...sourcesByVolume(pod)].map(([volume, paths]) => ({
    volume,
    apps: mountedBy.get(volume) ?? new Set<string>(),
    claimants: sources.flatMap(({ policy, paths: wanted }) =>
      paths.some((path) => wanted.has(path)) ? policy : [],
    ),
  }));
  /** A policy's app is the container that its handle names. Else it is the containers that mount a volume which no other policy claims. */
  const appsByPolicy = new Map(
    policies.map((policy) => {
      const container = signalTarget(policy.spec.handle)?.container;
      const uncontested = volumes.filter(
        ({ claimants }) => claimants.length === 1 && claimants[0] === policy,
      );
      const ownApps =
        container === undefined ? uncontested.flatMap(({ apps }) => [...apps]) : [container];
      return [policy, new Set(ownApps)];
    }),
  );
  const owners = volumes.flatMap(({ volume, apps, claimants }) => {
    const [oldest] = claimants;
    if (oldest === undefined || claimants.length < 2) return [];
    // A policy gets the volume if no other app mounts it, and if that is true of no other policy. Otherwise the oldest gets it.
    const soleUsers = claimants.filter(
      (policy) => apps.size > 0 && apps.isSubsetOf(appsByPolicy.get(policy) ?? new Set()),
    );
    const soleUser = soleUsers.length === 1 ? soleUsers[0] : undefined;
    return [{ volume, claimants, owner: soleUser ?? oldest }];
  });
  return (policy) => {
    const lost = owners.filter(
      ({ claimants, owner }) => owner !== policy && claimants.includes(policy),
    );
    return new Map(lost.map(({ volume, owner }) => [volume, owner.metadata.name]));
  };
}

/** A real pod has one sidecar for each policy. The limit keeps a forged pod with thousands from blocking the webhook. */
const MAX_SIDECARS = 64;

/** By volume: the containers of the app that mount it. */
function containersByVolume(pod: PodManifest): ReadonlyMap<string, ReadonlySet<string>> {
  const users = new Map<string, Set<string>>();
  for (const app of appsOf(pod))
    for (const { name } of app.volumeMounts ?? [])
      users.set(name, (users.get(name) ?? new Set()).add(app.name));
  return users;
}

/** Why the policy cannot have one of its sources: another policy owns all volumes that show it. Null where it can have them all. */
export function checkContested(
  pod: PodManifest,
  sources: readonly Source[],
  contested: Contested,
): string | null {
  if (contested.size === 0) return null;
  const byVolume = sourcesByVolume(pod);
  for (const source of sources) {
    const volumes = [...byVolume].flatMap(([volume, paths]) =>
      paths.includes(pathOfSource(source)) ? volume : [],
    );
    const [firstVolume] = volumes;
    if (firstVolume === undefined || !volumes.every((volume) => contested.has(volume))) continue;
    return `volume ${firstVolume} shows ${describeSource(source)}, which belongs to policy ${contested.get(firstVolume)} in this pod: give each app a volume of its own for it, or let one policy have the sources of both`;
  }
  return null;
}

/** The pod with these volumes emptied, and a function that fills them again. */
export function withoutVolumes(pod: PodManifest, contested: Contested) {
  if (contested.size === 0) return { pod, restore: (same: PodManifest) => same };
  const hidden = byName(pod.spec.volumes?.filter(({ name }) => contested.has(name)));
  const withVolumes = (before: PodManifest, volumeOf: (volume: Volume) => Volume): PodManifest => ({
    ...before,
    spec: { ...before.spec, volumes: (before.spec.volumes ?? []).map(volumeOf) },
  });
  return {
    pod: withVolumes(pod, (volume) => (hidden.has(volume.name) ? { name: volume.name } : volume)),
    restore: (changed: PodManifest) =>
      withVolumes(changed, (volume) => hidden.get(volume.name) ?? volume),
  };
}

function sourcesByVolume(pod: PodManifest): SourcesByVolume {
  const byVolume = new Map<string, SourcePath[]>();
  const add = (volume: string, path: SourcePath) =>
    byVolume.get(volume)?.push(path) ?? byVolume.set(volume, [path]);
  for (const volume of pod.spec.volumes ?? [])
    for (const it of shownBy(volume)) if (it !== null) add(volume.name, pathOfSource(it));
  const sidecars = new Set(allContainers(pod).flatMap(({ name }) => (isSidecar(name) ? name : [])));
  for (const name of [...sidecars].slice(0, MAX_SIDECARS)) {
    const found = findSidecar(pod, name);
    if (found.kind === 'injected')
      for (const volume of found.filled)
        for (const { source } of volume.sources) add(volume.name, source);
  }
  return byVolume;
}
