/**
 * An "other owner" is a controller of pods whose kind we do not know, such as a database's
 * operator. We may not read it, so its pods stand in for its template. They are never replaced.
 */

import { WorkloadRef } from '../../crds/reload-policy.ts';
import { withoutHash } from '../../crds/source.ts';
import { withoutSidecar } from '../inject/live-volumes.ts';
import { MAX_NAME_LENGTH } from '../workloads/pod-marks.ts';
import { qualifyKind } from '../workloads/pod-owner.ts';
import type { Pod, RawPod } from '../workloads/pods.ts';
import type { Workload } from '../workloads/workloads.ts';
import { type Protectable, readProtectable } from './protection.ts';

/** `otherOwner` describes the owner as this one pod shows it. */
export type OwnedPod = Pod & { readonly otherOwner?: Protectable };

export function withOtherOwner(pod: Pod, { metadata, spec }: RawPod): OwnedPod {
  const { controller, controllerUid: uid, refersTo, isJob } = pod;
  if (!controller || !uid || !refersTo || isJob || pod.phase === 'ended') return pod;
  // The pod's author has written the reference, so it may have any content.
  const { apiVersion, name } = controller;
  const ref = WorkloadRef.safeParse({ kind: qualifyKind(controller), name }).data;
  if (ref === undefined || apiVersion.length > MAX_NAME_LENGTH) return pod;
  // Our sidecar may have taken the pod over the limit. That must not end its owner's policy.
  if (pod.isTooLarge && pod.hasLiveVolumes) return pod;
  const manifest = { metadata, spec: { containers: [], ...spec } };
  const template = pod.isTooLarge ? manifest : withoutSidecar(manifest);
  const read = readProtectable(ref.kind, {
    metadata: { ...metadata, name, uid },
    spec: { template },
  });
  const uses = read.shape.uses.filter(({ source }) => !pod.addedSources?.includes(source));
  if (uses.length === 0) return pod;
  return {
    ...pod,
    otherOwner: { ...read, shape: { ...read.shape, uses }, apiVersion, isDeleted: false },
  };
}

/**
 * One workload for each owner. It has the shape of its newest pod, and the sources that all its
 * pods read.
 */
export function findOtherOwners(pods: readonly OwnedPod[]) {
  const owned = pods.filter((pod): pod is Pod & { otherOwner: Protectable } => 'otherOwner' in pod);
  const groups = Map.groupBy(owned, (pod) => `${pod.namespace}/${pod.otherOwner.owner.key}`);
  return [...groups.values()].map((group) => {
    const { namespace, otherOwner } = group.reduce((a, b) => (b.bornAt > a.bornAt ? b : a));
    const { owner, uid, shape } = otherOwner;
    const shared = findSharedSources(group.map((pod) => pod.otherOwner));
    const uses = shape.uses.filter(({ source }) => shared.has(withoutHash(source)));
    // Pods may outlive their owner for a moment, and must not bring its policy back.
    const isDeleted = group.every(({ terminating }) => terminating);
    const protectable = { ...otherOwner, namespace, isDeleted, shape: { ...shape, uses } };
    return { ...NEVER_REPLACED, namespace, owner, uid, wanted: group.length, protectable };
  });
}

const NEVER_REPLACED = {
  isOtherOwner: true,
  surge: 0,
  unavailable: 0,
  firstOrdinal: 0,
  minReadyMs: 0,
  stuck: null,
} as const satisfies Partial<Workload>;

/** The sources that all of them read, without kustomize's hash. `owners` is not empty. */
function findSharedSources(owners: readonly Protectable[]): ReadonlySet<string> {
  return owners
    .values()
    .map(({ shape }) => new Set(shape.uses.map(({ source }) => withoutHash(source))))
    .reduce((shared, sources) => shared.intersection(sources));
}
