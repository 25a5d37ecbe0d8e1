/**
 * LimitRanges, ResourceQuotas, PodDisruptionBudgets and autoscalers: the limits that a namespace
 * sets for its pods.
 */

import type {
  V1LimitRangeItem,
  V1PodDisruptionBudgetStatus,
  V2HorizontalPodAutoscalerSpec,
} from '@kubernetes/client-node';
import { parseQuantity } from '../../crds/quantity.ts';
import type { ApiFields, ApiJson } from '../kube/api-types.ts';
import type { KubeObject, Labels } from '../kube/client.ts';
import { cut } from '../text/cut.ts';
import { MAX_NAME_LENGTH } from './pod-marks.ts';
import { conditionsIn, matches, type Selector } from './selector.ts';
import { workloadId } from './workload-id.ts';

/**
 * A LimitRange's bounds on one resource of a container: CPU in millicores, or memory in MiB.
 * `ratio` is `maxLimitRequestRatio`.
 */
export type Bounds = {
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  readonly ratio?: number | undefined;
};
export type ContainerBounds = { readonly [resource in Resource]?: Bounds | undefined };

/** What the operator keeps of a LimitRange. */
export type LimitRange = { readonly namespace: string; readonly bounds: ContainerBounds };

/** A quantity may also be written as a number. */
type Quantities = Readonly<Partial<Record<string, string | number>>>;
type LimitRangeItem = ApiJson<Pick<V1LimitRangeItem, 'type'>> &
  Readonly<Partial<Record<'min' | 'max' | 'maxLimitRequestRatio', Quantities>>>;
export type RawLimitRange = KubeObject & {
  readonly spec?: { readonly limits?: readonly LimitRangeItem[] };
};

/** The units of `Bounds`: a millicore in cores, and a MiB in bytes. */
export const UNIT_SIZES = { cpu: 1 / 1000, memory: 2 ** 20 } as const;
export const RESOURCES = ['cpu', 'memory'] as const;
export type Resource = (typeof RESOURCES)[number];

export function stripLimitRange({ metadata, spec }: RawLimitRange): LimitRange {
  const items = (spec?.limits ?? []).filter(({ type }) => type === 'Container');
  const readBounds = ({ min, max, maxLimitRequestRatio }: LimitRangeItem, resource: Resource) => ({
    min: Math.ceil(parseQuantity(min?.[resource]) / UNIT_SIZES[resource]),
    max: Math.floor(parseQuantity(max?.[resource]) / UNIT_SIZES[resource]),
    ratio: Math.floor(parseQuantity(maxLimitRequestRatio?.[resource])),
  });
  const ranges = items.map((item) => ({
    bounds: { cpu: readBounds(item, 'cpu'), memory: readBounds(item, 'memory') },
  }));
  return { namespace: metadata.namespace ?? '', bounds: joinBounds(ranges) };
}

/**
 * Returns the tightest bounds, because a container must satisfy every LimitRange of its namespace.
 * A resource without bounds is left out.
 */
export function joinBounds(ranges: readonly Pick<LimitRange, 'bounds'>[]): ContainerBounds {
  const joined: Partial<Record<Resource, Bounds>> = {};
  for (const resource of RESOURCES) {
    const limits = tightest(ranges.flatMap(({ bounds }) => bounds[resource] ?? []));
    if (Object.keys(limits).length > 0) joined[resource] = limits;
  }
  return joined;
}

function tightest(all: readonly Bounds[]): Bounds {
  // 0 stands for a bound that is not set.
  const valuesOf = (field: keyof Bounds) =>
    all.flatMap((bounds) => (bounds[field] ? [bounds[field]] : []));
  const [mins, maxes, ratios] = [valuesOf('min'), valuesOf('max'), valuesOf('ratio')];
  return {
    ...(mins.length > 0 && { min: Math.max(...mins) }),
    ...(maxes.length > 0 && { max: Math.min(...maxes) }),
    ...(ratios.length > 0 && { ratio: Math.min(...ratios) }),
  };
}

/**
 * What the operator keeps of a ResourceQuota: how many ConfigMaps must go, so that enough of it is
 * free.
 */
export type Quota = { readonly excessConfigMaps: number };

type RawQuota = Partial<KubeObject> & {
  readonly status?: { readonly hard?: Quantities; readonly used?: Quantities };
};

/**
 * The API server refuses a user's object without asking us. So history always leaves this much of a
 * quota free.
 */
const MIN_FREE = { objects: 10, share: 0.2 };

export function stripQuota({ status: { hard = {}, used = {} } = {} }: RawQuota): Quota {
  const excesses = ['configmaps', 'count/configmaps']
    .filter((resource) => resource in hard)
    .map((resource) => {
      const limit = parseQuantity(hard[resource]);
      const free = limit - parseQuantity(used[resource]);
      return Math.max(MIN_FREE.objects, Math.ceil(limit * MIN_FREE.share)) - free;
    });
  return { excessConfigMaps: Math.max(0, ...excesses) };
}

/** What the operator keeps of a PodDisruptionBudget. */
export type DisruptionBudget = {
  readonly name: string;
  readonly namespace: string;
  readonly selector: Selector | null;
  /** How many of the budget's pods may be disrupted now. */
  readonly left: number;
};

export type RawBudget = KubeObject & {
  readonly spec?: { readonly selector?: Selector | null };
  readonly status?: ApiFields<
    V1PodDisruptionBudgetStatus,
    'disruptionsAllowed' | 'observedGeneration'
  >;
};

/**
 * The largest selector. Each pod is compared with every budget of its namespace, so that takes
 * time. A policy has the same limit.
 */
const MAX_CONDITIONS = 100;

/**
 * A budget whose selector is too large counts as one that covers all pods, and lets none be
 * disrupted.
 */
export function stripBudget({ metadata, spec, status }: RawBudget): DisruptionBudget {
  const { name, namespace = '' } = metadata;
  if (conditionsIn(spec?.selector ?? {}) > MAX_CONDITIONS)
    return { name, namespace, selector: {}, left: 0 };
  // The controller's count is of no use until it is for the present spec.
  const isStatusCurrent = (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  return {
    name,
    namespace,
    selector: spec?.selector ?? null,
    left: isStatusCurrent ? (status?.disruptionsAllowed ?? 0) : 0,
  };
}

/**
 * Whether the budget covers a pod with these labels. As in policy/v1, no selector covers no pod,
 * and an empty one covers all.
 */
export function covers({ selector }: DisruptionBudget, labels: Labels): boolean {
  return selector !== null && matches(selector, labels);
}

export const AUTOSCALERS = { apiVersion: 'autoscaling/v2', plural: 'horizontalpodautoscalers' };

type RawAutoscaler = KubeObject & {
  readonly spec?: ApiFields<
    V2HorizontalPodAutoscalerSpec,
    'maxReplicas' | 'scaleTargetRef' | 'metrics'
  >;
};

export type Autoscaler = {
  /** The key of its workload. Null unless `maxReplicas` is above 1. */
  readonly scales: string | null;
  /** The resources whose usage it compares with the requests of the whole pod. */
  readonly utilisation: readonly Resource[];
  /** When its spec was last written. */
  readonly since?: number;
};

/** The API server gives an autoscaler without metrics one for the utilisation of CPU. */
export function stripAutoscaler({
  metadata,
  spec: { maxReplicas = 1, scaleTargetRef: target, metrics = [] } = {},
}: RawAutoscaler): Autoscaler {
  const key = target && maxReplicas > 1 ? workloadId(target.kind, target.name).key : null;
  const utilisation = RESOURCES.filter((name) =>
    metrics.some(
      ({ resource }) => resource?.name === name && resource.target.averageUtilization !== undefined,
    ),
  );
  const writes = (metadata.managedFields ?? []).filter(({ fieldsV1 = {} }) => 'f:spec' in fieldsV1);
  const since = [metadata.creationTimestamp, ...writes.map(({ time }) => time)].reduce(
    (latest, time) => Math.max(latest, Date.parse(time ?? '') || 0),
    0,
  );
  return { scales: key && cut(key, 2 * MAX_NAME_LENGTH), utilisation, ...(since > 0 && { since }) };
}
