/**
 * Reads workloads of custom kinds, such as CloneSets and DeploymentConfigs, through their `scale`
 * subresource. If the selector in that subresource selects a pod, the controller recreates the pod.
 * So the operator may replace such pods, one by one.
 */

import type { V1Scale } from '@kubernetes/client-node';
import type { ApiJson } from '../kube/api-types.ts';
import { groupPath, type Kube, type Labels, pathOf } from '../kube/client.ts';
import { nullIf } from '../kube/errors.ts';
import { createReadCache } from '../limits/limiters.ts';
import type { Controller } from './pod-owner.ts';
import type { Pod } from './pods.ts';
import { workloadId } from './workload-id.ts';
import type { Workload } from './workloads.ts';

export type Scales = ReturnType<typeof createScales>;

type Scale = ApiJson<V1Scale>;
type Resources = {
  readonly resources?: readonly { readonly name: string; readonly kind: string }[];
};

const SCALE_CACHE_MS = 30_000;
const RESOURCES_CACHE_MS = 600_000;
const MAX_CACHED = 1_000;
/**
 * A selector is kept, and compared with each pod in each reconcile. Pods of a controller with a
 * longer one are left alone.
 */
const MAX_SELECTOR_LENGTH = 1_024;
/**
 * A pod's author chooses its owner's apiVersion, which becomes a part of a path. `v1%2Fconfigmaps`
 * would list a whole cluster.
 */
const API_VERSION = /^([a-z0-9][-.a-z0-9]*\/)?v[0-9][a-z0-9]*$/;

export function createScales(kube: Pick<Kube, 'get'>, now: () => number = Date.now) {
  const scales = createReadCache<Scale | null>(MAX_CACHED, SCALE_CACHE_MS, now);
  const plurals = createReadCache<ReadonlyMap<string, string>>(MAX_CACHED, RESOURCES_CACHE_MS, now);

  return {
    /**
     * Returns the pod's workload, or null if its controller has no `scale` that selects the pod.
     * Each controller's `scale` is cached for 30 s.
     */
    workloadFor: async (
      { namespace, labels }: Pick<Pod, 'namespace' | 'labels'>,
      controller: Controller,
    ): Promise<Workload | null> => {
      const { kind, name } = controller;
      if (!API_VERSION.test(controller.apiVersion)) return null;
      const key = `${namespace}/${controller.apiVersion}/${kind}/${name}`;
      const scale = await scales(key, () =>
        readScale(namespace, controller).catch(nullIfNotServed),
      );
      if (scale === null || !matchesSelectorText(scale.status?.selector ?? '', labels)) return null;
      return {
        namespace,
        owner: workloadId(kind, name),
        wanted: scale.spec?.replicas ?? 0,
        surge: 0,
        unavailable: 1,
        firstOrdinal: 0,
        minReadyMs: 0,
        stuck: null,
      };
    },
  };

  async function readScale(
    namespace: string,
    { apiVersion, kind, name }: Controller,
  ): Promise<Scale | null> {
    const plural = (await plurals(apiVersion, () => readPlurals(apiVersion))).get(kind);
    if (plural === undefined) return null;
    const scale = await kube
      .get<Scale>(pathOf({ apiVersion, plural }, { namespace, name, subresource: 'scale' }))
      .catch(nullIfRefused);
    return (scale?.status?.selector ?? '').length > MAX_SELECTOR_LENGTH ? null : scale;
  }

  /** The plural names of kinds that have a `scale`. */
  async function readPlurals(apiVersion: string): Promise<ReadonlyMap<string, string>> {
    const found = await kube.get<Resources>(groupPath(apiVersion)).catch(nullIfRefused);
    const resources = found?.resources ?? [];
    const resourceNames = new Set(resources.map(({ name }) => name));
    return new Map(
      resources
        .filter(({ name }) => resourceNames.has(`${name}/scale`))
        .map(({ name, kind }) => [kind, name]),
    );
  }
}

/**
 * For `.catch`: null if the object does not exist, or we may not read it. Its pods are then left
 * alone.
 */
const nullIfRefused = nullIf('NotFound', 'Forbidden');
/**
 * An API version may be missing only while its CRD is reinstalled, so the long cache of plurals
 * must not remember that.
 */
const nullIfNotServed = nullIf('UnknownKind');

/**
 * Whether the labels match a selector in the syntax of `kubectl get -l`. An empty selector matches
 * nothing here, because it does not show that the controller would recreate the pod.
 */
export function matchesSelectorText(selector: string, labels: Labels): boolean {
  // Split at the commas that are outside parentheses.
  const terms = selector.match(/(?:[^,(]|\([^)]*\))+/g) ?? [];
  return terms.length > 0 && terms.every((term) => matchesTerm(term.trim(), labels));
}

/** Matches one term of a selector: `a in (x,y)`, `a notin (x)`, `a=x`, `a!=x`, `a` or `!a`. */
function matchesTerm(term: string, labels: Labels): boolean {
  const set = /^(\S+)\s+(in|notin)\s+\(([^)]*)\)$/.exec(term);
  if (set !== null) {
    const [, key = '', operator, values = ''] = set;
    const isIn = values.split(',').some((value) => value.trim() === labels[key]);
    return operator === 'in' ? isIn : !isIn;
  }
  const [, key = '', isNot, value] = /^([^=!\s]+)\s*(?:(!)?={1,2}\s*(.*))?$/.exec(term) ?? [];
  if (term.startsWith('!')) return labels[term.slice(1).trim()] === undefined;
  if (value === undefined) return labels[key] !== undefined;
  return isNot === undefined ? labels[key] === value : labels[key] !== value;
}
