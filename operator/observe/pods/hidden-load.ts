/**
 * The sidecar of a Guaranteed pod has a large request, which hides load from an autoscaler that is
 * added later. Kubernetes cannot change the class of a running pod, so such pods are replaced.
 */

import type { Uid } from '../../../lib/model/situation.ts';
import { joinBounds } from '../../../lib/workloads/namespace-limits.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { isAvoidable } from '../../../lib/workloads/sidecar-share.ts';
import type { ObserveContext } from '../observe-context.ts';
import type { HarmOf, PodInput } from './restarting-pods.ts';

/** `isScaled` stays true after the last replacement, so that the restart can finish its bake. */
export function findHidingLoad(
  pods: readonly Pod[],
  { harm, workloadOf }: Pick<PodInput, 'harm' | 'workloadOf'>,
  harmOf: HarmOf,
  context: Pick<ObserveContext, 'autoscalers' | 'limitRanges'>,
) {
  const replaced = new Set<Uid>();
  // Only an injected sidecar has `volumeMib`. One from the template would come back as it is.
  const notable = pods.filter((pod) => pod.sidecarShare && pod.volumeMib);
  const namespace = notable[0]?.namespace;
  if (namespace === undefined || harm != null) return { replaced, isScaled: false };
  const byTarget = Map.groupBy(context.autoscalers.list(namespace), ({ scales }) => scales);
  const bounds = joinBounds(context.limitRanges.list(namespace));
  const scaled = notable.filter(({ owner }) => owner !== null && byTarget.has(owner.key));
  for (const { uid, owner, bornAt, lostAt, sidecarShare: share } of scaled) {
    const workload = workloadOf(owner?.key ?? '');
    if (!workload || !share || lostAt !== undefined || harmOf(workload) !== null) continue;
    // A newer pod is never replaced, so a webhook that cannot see the autoscaler causes no loop.
    const later = (byTarget.get(workload.owner.key) ?? []).filter(
      ({ since = 0 }) => bornAt <= since,
    );
    if (later.some(({ utilisation }) => utilisation.some((it) => isAvoidable(share, it, bounds))))
      replaced.add(uid);
  }
  return { replaced, isScaled: scaled.length > 0 };
}
