/**
 * The sidecar's share of a pod's requests. An autoscaler on utilisation divides the pod's usage by
 * the requests of all its containers. So an idle sidecar with a large request hides a busy app.
 */

import { parseQuantity } from '../../crds/quantity.ts';
import {
  type Autoscaler,
  type ContainerBounds,
  RESOURCES,
  type Resource,
  UNIT_SIZES,
} from './namespace-limits.ts';
import { isSidecarContainer } from './pod-marks.ts';
import { type Container, containersIn, type Referring } from './pod-spec.ts';
import type { WorkloadId } from './workload-id.ts';

/** The sidecar's requests in a pod that is not Guaranteed, in millicores and MiB. */
export const USUAL_REQUESTS = { cpu: 5, memory: 24 } as const;

/** Under an autoscaler, the sidecars may add this part of the app's request. */
const MAX_SHARE = 1 / 20;

/** What the sidecars of a pod request, and a twentieth of what its other containers request. */
export function measureShare({ containers = [], initContainers = [] }: Referring, what: Resource) {
  // An autoscaler counts only the containers that keep running.
  const running = [...containers, ...initContainers.filter((it) => it.restartPolicy === 'Always')];
  const sum = (counted: readonly Container[]) =>
    counted.reduce((total, { resources }) => {
      const request = resources?.requests?.[what] ?? resources?.limits?.[what];
      return total + Math.round(parseQuantity(request) / UNIT_SIZES[what]);
    }, 0);
  return {
    added: sum(running.filter(isSidecarContainer)),
    allowed: sum(running.filter((it) => !isSidecarContainer(it))) * MAX_SHARE,
  };
}

/** Without a request, the limit is the request. */
export function isGuaranteed({ resources: { requests = {}, limits = {} } = {} }: Container) {
  return RESOURCES.every(
    (what) => limits[what] !== undefined && (requests[what] ?? limits[what]) === limits[what],
  );
}

export type SidecarShare = {
  /** The sidecars' requests that would mislead an autoscaler. */
  readonly excess: Readonly<Partial<Record<Resource, number>>>;
  /** `lost`: the pod would be Guaranteed without the sidecars. `none`: it would not. */
  readonly guarantee: 'kept' | 'lost' | 'none';
};

/** Undefined for a usual pod: its sidecars request little, and have not changed its QoS class. */
export function readSidecarShare(spec: Referring): SidecarShare | undefined {
  const { sidecars = [], others = [] } = Object.groupBy(containersIn(spec), (it) =>
    isSidecarContainer(it) ? 'sidecars' : 'others',
  );
  if (sidecars.length === 0) return undefined;
  const excesses = RESOURCES.flatMap((what) => {
    const { added, allowed } = measureShare(spec, what);
    const isSmall = added <= Math.max(allowed, USUAL_REQUESTS[what] * sidecars.length);
    return isSmall ? [] : [[what, added] as const];
  });
  const excess = Object.fromEntries(excesses);
  if (!others.every(isGuaranteed))
    return excesses.length === 0 ? undefined : { excess, guarantee: 'none' };
  return { excess, guarantee: sidecars.every(isGuaranteed) ? 'kept' : 'lost' };
}

/** The resources by whose utilisation the workload is scaled. */
export function findScaledResources(
  autoscalers: readonly Autoscaler[],
  owner: WorkloadId | null,
): readonly Resource[] {
  return autoscalers.flatMap(({ scales, utilisation }) =>
    scales === owner?.key ? utilisation : [],
  );
}

type SharingPod = { readonly owner: WorkloadId | null; readonly sidecarShare?: SidecarShare };

/** Says what the sidecar and an autoscaler do to each other, once for each workload. */
export function sayAutoscaling(
  pods: readonly SharingPod[],
  autoscalers: readonly Autoscaler[],
  bounds: ContainerBounds,
): readonly string[] {
  const notable = pods.filter(({ sidecarShare }) => sidecarShare !== undefined);
  const byTarget = Map.groupBy(autoscalers, ({ scales }) => scales);
  const notes = notable.flatMap(({ owner, sidecarShare: share }) => {
    const scaled = findScaledResources(byTarget.get(owner?.key ?? '') ?? [], owner);
    return owner && share && scaled.length > 0 ? sayShare(owner, share, scaled, bounds) : [];
  });
  return [...new Set(notes)].toSorted();
}

/** The sidecar hides load from the autoscaler, and that of a new pod would not. */
export function isAvoidable(
  { excess, guarantee }: SidecarShare,
  what: Resource,
  bounds: ContainerBounds,
): boolean {
  const { min = 0, ratio } = bounds[what] ?? {};
  const isDemanded = min >= (excess[what] ?? 0) || ratio === 1;
  return guarantee === 'kept' && !isDemanded;
}

const CONTAINER_METRIC = 'give the autoscaler a ContainerResource metric';

function sayShare(
  { key }: WorkloadId,
  share: SidecarShare,
  scaled: readonly Resource[],
  bounds: ContainerBounds,
): readonly string[] {
  const { excess, guarantee } = share;
  const what = scaled.find((it) => excess[it] !== undefined);
  if (what === undefined)
    return guarantee === 'lost'
      ? [
          `pods of ${key} are Burstable, because a Guaranteed sidecar would hide their load from the autoscaler: to keep them Guaranteed, ${CONTAINER_METRIC}`,
        ]
      : [];
  const remedy = isAvoidable(share, what, bounds)
    ? 'these pods are older than the autoscaler, so restart them'
    : `relax the namespace's LimitRange, or ${CONTAINER_METRIC}`;
  return [`the sidecar's ${what} request hides load from the autoscaler of ${key}: ${remedy}`];
}
