/**
 * A pod that is older than its policy has no sidecar, and only its successor can get one. This file
 * finds such pods. The status names them, and `mode: Pin` replaces them.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { alwaysReplacesPods, sidecarOf } from '../../lib/inject/claim.ts';
import { hasOptedIn } from '../../lib/kube/pod-marks.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Uid } from '../../lib/model/situation.ts';
import { templateOfPod } from './observe-workloads.ts';
import type { PodInput } from './restarting-pods.ts';
import { whyWithoutSidecar } from './selected-pods.ts';

/** The pods without the policy's sidecar that we may replace, and whose successors will have it. */
export function findAwaitingSidecar(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { harm, isLabelled, workloadOf }: Pick<PodInput, 'harm' | 'isLabelled' | 'workloadOf'>,
): ReadonlySet<Uid> {
  if (alwaysReplacesPods(policy) || harm != null) return new Set();
  const findSidecar = sidecarOf(policy);
  const withoutSidecar = pods.filter((pod) => findSidecar(pod) === null);
  // If the webhook has left one pod out, it will leave out the next pod of that template, too.
  const leftOutTemplates = new Set(
    withoutSidecar.filter((pod) => whyWithoutSidecar(policy, pod) !== null).map(templateOfPod),
  );
  const awaiting = withoutSidecar.filter((pod) => {
    const hasSuccessor = pod.owner !== null && workloadOf(pod.owner.key) !== undefined;
    const isInjected = hasOptedIn(pod.labels, isLabelled);
    const isReachable = pod.lostAt === undefined;
    return hasSuccessor && isInjected && isReachable && !leftOutTemplates.has(templateOfPod(pod));
  });
  return new Set(awaiting.map(({ uid }) => uid));
}
