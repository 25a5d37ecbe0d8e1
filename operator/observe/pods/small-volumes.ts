/**
 * A sidecar's volumes and memory are sized for the keys at its pod's creation, and cannot grow. An
 * edit that adds thousands of keys therefore waits for new pods. These start on stable, with room
 * for the edit, and then reload it in waves.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sidecarOf } from '../../../lib/inject/claim.ts';
import { neededVolumeMib, volumeSizeMib } from '../../../lib/inject/sidecar-resources.ts';
import { HARMS, type Harm } from '../../../lib/model/delivery.ts';
import type { Owner, Uid } from '../../../lib/model/situation.ts';
import { sentence } from '../../../lib/model/words.ts';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Readings } from '../find-source-fault.ts';
import { blockedBy } from '../sources/edits.ts';
import { isChangingTemplate } from '../workloads/observe-workloads.ts';
import type { HarmOf, PodInput } from './restarting-pods.ts';

/** The edit that rolls out next, if it needs more than the smallest volumes. Otherwise null. */
export function findLargeEdit({ listed, stored }: Readings): RevisionContent | null {
  const { reading, progress } = stored;
  const { mode } = listed.policy.spec;
  if (reading.kind !== 'present' || progress?.stable == null) return null;
  if (mode === 'Observe' || mode === 'Leave') return null;
  // The edit goes with a release, whose pods are created with room for it.
  if (listed.workloads.owners.some(awaitsRelease)) return null;
  const { name, files } = reading.revision;
  const refused = progress.quarantined.map(({ revision }) => revision);
  const isPending = ![progress.stable, progress.candidate, ...refused].includes(name);
  return isPending && neededVolumeMib(files) > volumeSizeMib(0) ? reading.revision : null;
}

/**
 * Whether a new template waits for us. If Kubernetes is already rolling it out, the edit cannot
 * join it.
 */
function awaitsRelease(owner: Owner): boolean {
  const [newest] = owner.templates;
  const isLeftToKubernetes = newest?.hasPods && (newest.bound?.role ?? 'rest') === 'rest';
  return isChangingTemplate(owner) && !isLeftToKubernetes;
}

/** Why an undo cannot go to this revision, or null. Only an edit gets new pods first. */
export function sayNoRoom(
  revision: RevisionContent | undefined,
  policy: ReloadPolicy,
  pods: readonly Pod[],
): string | null {
  if (revision === undefined || revision.name === policy.status?.stableRevision) return null;
  return findSmallPods(revision, policy, pods).length === 0
    ? null
    : `${revision.name} has ${revision.files.length} keys, and needs new pods with larger volumes: write its content into the sources instead`;
}

function findSmallPods({ files }: RevisionContent, policy: ReloadPolicy, pods: readonly Pod[]) {
  const neededMib = neededVolumeMib(files);
  const findSidecar = sidecarOf(policy);
  const sizeOf = (pod: Pod) => pod.volumeMib?.[findSidecar(pod) ?? ''] ?? Infinity;
  return pods.filter((pod) => sizeOf(pod) < neededMib && pod.lostAt === undefined);
}

/** The pods that we replace to make room for the edit, and the fault until all have room. */
export function makeRoom(
  edit: RevisionContent | null,
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { harm, workloadOf }: Pick<PodInput, 'harm' | 'workloadOf'>,
  harmOf: HarmOf,
) {
  const replaced = new Set<Uid>();
  if (edit === null) return { replaced, fault: null };
  const kept = new Map<string, Harm>();
  for (const pod of findSmallPods(edit, policy, pods)) {
    const workload = pod.owner === null ? undefined : workloadOf(pod.owner.key);
    const podHarm = workload === undefined ? 'OtherOwner' : (harm ?? harmOf(workload));
    if (podHarm === null) replaced.add(pod.uid);
    else kept.set(pod.name, podHarm);
  }
  const cause = `the edit has ${edit.files.length} keys, and needs new pods with larger volumes`;
  if (replaced.size > 0) return { replaced, fault: blockedBy('MakingRoom', cause) };
  const stay = sentence([...kept].map(([name, why]) => `${name} stays, because ${HARMS[why]}`));
  const fault = blockedBy('PodsTooSmall', kept.size === 0 ? null : `${cause}: ${stay}`);
  return { replaced, fault };
}
