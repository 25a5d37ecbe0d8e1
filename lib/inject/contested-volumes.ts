/**
 * Decides which policy owns a volume, if several policies select one pod and have the same
 * ConfigMap or Secret as a source.
 */

import { targetContainer } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import type { SourcePath } from '../protocol/protocol.ts';
import { pathOfSource } from '../sources/content.ts';
import { byName } from '../workloads/containers.ts';
import { isSidecarContainer } from '../workloads/pod-marks.ts';
import { allContainers, type PodManifest, type Volume } from '../workloads/pod-spec.ts';
import { describeSource } from './eligibility.ts';
import { findSidecar, shownBy } from './filled-volumes.ts';
import { appsOf } from './identity.ts';

export type Contested = {
  /** Maps each volume that the policy has lost to the name of the policy that owns it. */
  readonly lost: ReadonlyMap<string, string>;
  /** A message if other policies own every volume of one of its sources. Otherwise null. */
  readonly conflict: string | null;
};

/**
 * By volume: the sources in it, such as `configmaps/web`. The volume shows them itself, or one of
 * our sidecars writes them there.
 */
type SourcesByVolume = ReadonlyMap<string, ReadonlySet<SourcePath>>;

/**
 * Returns a function that lists the volumes that a policy loses to other policies. `policies` are
 * those that select the pod, oldest first. A pod may have thousands of volumes and mounts, so the
 * owners are worked out once for all policies.
 */
export function contestedIn(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
): (policy: ReloadPolicy) => Contested {
  if (policies.length < 2) return () => ({ lost: new Map(), conflict: null });
  const mountedBy = containersByVolume(pod);
  const sources = policies.map((policy) => ({
    policy,
    paths: new Set(sourcesOf(policy.spec.sources).map(pathOfSource)),
  }));
  const byVolume = sourcesByVolume(pod);
  const volumes = [...byVolume].map(([volume, paths]) => ({
    volume,
    apps: mountedBy.get(volume) ?? new Set<string>(),
    claimants: sources.flatMap(({ policy, paths: wanted }) =>
      paths.isDisjointFrom(wanted) ? [] : policy,
    ),
  }));
  const appsByPolicy = new Map(policies.map((policy) => [policy, findOwnApps(policy, volumes)]));
  const owners = volumes.flatMap(({ volume, apps, claimants }) => {
    const [oldest] = claimants;
    if (oldest === undefined || claimants.length < 2) return [];
    // If exactly one policy's apps include every container that mounts the volume, that policy
    // owns it. Otherwise the oldest does.
    const soleUsers = claimants.filter(
      (policy) => apps.size > 0 && apps.isSubsetOf(appsByPolicy.get(policy) ?? new Set()),
    );
    const soleUser = soleUsers.length === 1 ? soleUsers[0] : undefined;
    return [{ volume, claimants, owner: soleUser ?? oldest }];
  });
  return (policy) => {
    const ofOthers = owners.filter(
      ({ claimants, owner }) => owner !== policy && claimants.includes(policy),
    );
    const lost = new Map(ofOthers.map(({ volume, owner }) => [volume, owner.metadata.name]));
    return { lost, conflict: findConflict(byVolume, sourcesOf(policy.spec.sources), lost) };
  };
}

type ClaimedVolume = {
  /** The names of the containers that mount the volume. */
  readonly apps: ReadonlySet<string>;
  /** The policies that have a source in the volume, oldest first. */
  readonly claimants: readonly ReloadPolicy[];
};

/**
 * The containers that a policy is for: the one that its handle names, or else those that mount
 * a volume that no other policy claims.
 */
function findOwnApps(policy: ReloadPolicy, volumes: readonly ClaimedVolume[]): ReadonlySet<string> {
  const named = targetContainer(policy.spec.handle);
  if (named !== undefined) return new Set([named]);
  const uncontested = volumes.filter(
    ({ claimants }) => claimants.length === 1 && claimants[0] === policy,
  );
  return new Set(uncontested.flatMap(({ apps }) => [...apps]));
}

/**
 * A real pod has at most 8 sidecars. A forged one may have thousands, each with 127 KiB of JSON in
 * its variable.
 */
const MAX_INSPECTED_SIDECARS = 16;

/** By volume: the containers of the app that mount it. */
function containersByVolume(pod: PodManifest): ReadonlyMap<string, ReadonlySet<string>> {
  const users = new Map<string, Set<string>>();
  for (const app of appsOf(pod))
    for (const { name } of app.volumeMounts ?? [])
      users.set(name, (users.get(name) ?? new Set()).add(app.name));
  return users;
}

function findConflict(
  byVolume: SourcesByVolume,
  sources: readonly Source[],
  lost: Contested['lost'],
): string | null {
  if (lost.size === 0) return null;
  for (const source of sources) {
    const path = pathOfSource(source);
    const volumes = [...byVolume].flatMap(([volume, paths]) => (paths.has(path) ? volume : []));
    const [firstVolume] = volumes;
    if (firstVolume === undefined || !volumes.every((volume) => lost.has(volume))) continue;
    return `volume ${firstVolume} shows ${describeSource(source)}, which belongs to policy ${lost.get(firstVolume)} in this pod: give each app a volume of its own for it, or let one policy have the sources of both`;
  }
  return null;
}

/**
 * Reduces these volumes to their names, so that injection skips them. `restore` puts their
 * definitions back into the changed pod.
 */
export function hideVolumes(pod: PodManifest, names: ReadonlySet<string>) {
  if (names.size === 0) return { pod, restore: (same: PodManifest) => same };
  const hidden = byName(pod.spec.volumes?.filter(({ name }) => names.has(name)));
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
  const byVolume = new Map<string, Set<SourcePath>>();
  const add = (volume: string, path: SourcePath) =>
    byVolume.get(volume)?.add(path) ?? byVolume.set(volume, new Set([path]));
  for (const volume of pod.spec.volumes ?? [])
    for (const it of shownBy(volume)) add(volume.name, pathOfSource(it));
  const sidecars = new Set(
    allContainers(pod).flatMap((it) => (isSidecarContainer(it) ? it.name : [])),
  );
  for (const name of [...sidecars].slice(0, MAX_INSPECTED_SIDECARS)) {
    const found = findSidecar(pod, name);
    if (found.kind === 'injected')
      for (const volume of found.filled)
        for (const { source } of volume.sources) add(volume.name, source);
  }
  return byVolume;
}
