/**
 * A pod that is older than its policy has no sidecar, or lacks one of the policy's commands. Only
 * its successor can get them. This file finds such pods. The status names them, and `mode: Pin`
 * replaces them.
 */

import { listCommands, type ReloadPolicy } from '../../../crds/reload-policy.ts';
import { alwaysReplacesPods, sidecarOf } from '../../../lib/inject/claim.ts';
import type { Harm } from '../../../lib/model/delivery.ts';
import type { Uid } from '../../../lib/model/situation.ts';
import { digestCommand, hasOptedIn } from '../../../lib/workloads/pod-marks.ts';
import { listAppNames, type Pod } from '../../../lib/workloads/pods.ts';
import { templateOfPod } from '../workloads/observe-workloads.ts';
import type { HarmOf, PodInput } from './restarting-pods.ts';
import { whyWithoutSidecar } from './selected-pods.ts';

/** Pods without the policy's sidecar or command, whose successors will have it. */
export type MissingSidecars = {
  /** These have the sidecar, which goes on with the command that the pod was created with. */
  readonly withOldCommand: ReadonlySet<Uid>;
  /** We may replace these. */
  readonly awaitingSidecar: ReadonlySet<Uid>;
  /** Only a person may replace these. */
  readonly unsafeToRestart: ReadonlyMap<Uid, Harm>;
};

export function findPodsWithoutSidecar(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { harm, isLabelled, workloadOf }: Pick<PodInput, 'harm' | 'isLabelled' | 'workloadOf'>,
  harmOf: HarmOf,
): MissingSidecars {
  const findSidecar = sidecarOf(policy);
  const withoutSidecar = alwaysReplacesPods(policy)
    ? []
    : pods.filter((pod) => findSidecar(pod) === null);
  const withOldCommand = listOldCommands(policy, pods);
  // If the webhook has left one pod out, it will leave out the next pod of that template, too.
  const leftOutTemplates = new Set(
    withoutSidecar.filter((pod) => whyWithoutSidecar(policy, pod) !== null).map(templateOfPod),
  );
  const awaitingSidecar = new Set<Uid>();
  const unsafeToRestart = new Map<Uid, Harm>();
  for (const pod of [...withoutSidecar, ...withOldCommand]) {
    const workload = pod.owner === null ? undefined : workloadOf(pod.owner.key);
    const isInjected =
      hasOptedIn(pod.labels, isLabelled) && !leftOutTemplates.has(templateOfPod(pod));
    if (workload === undefined || !isInjected || pod.lostAt !== undefined) continue;
    // A written policy that reloads has no `harm`, so the workload says whether a restart is safe.
    const podHarm = harm ?? harmOf(workload);
    if (podHarm === null) awaitingSidecar.add(pod.uid);
    else unsafeToRestart.set(pod.uid, podHarm);
  }
  return {
    awaitingSidecar,
    unsafeToRestart,
    withOldCommand: new Set(withOldCommand.map(({ uid }) => uid)),
  };
}

function listOldCommands(policy: ReloadPolicy, pods: readonly Pod[]): readonly Pod[] {
  const commands = listCommands(policy.spec);
  if (commands.length === 0) return [];
  const digests = commands.map(digestCommand);
  const findSidecar = sidecarOf(policy);
  const outdated = pods.filter(
    (pod) => findSidecar(pod) !== null && !digests.every((it) => pod.commands?.includes(it)),
  );
  // With a wrong name of a container, a successor would get no sidecar at all.
  const hasContainers = (pod: Pod) =>
    commands.every(({ container }) => listAppNames(pod).includes(container));
  return outdated.filter((pod) => pod.phase === 'Pending' || hasContainers(pod));
}
