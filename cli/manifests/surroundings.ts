/**
 * Collects what affects a workload's deliveries, from files or from the cluster: its sources, its
 * class and its Namespace. The operator's functions in lib/delivery/ then decide.
 */

import type { DeliveryInput, SourceState } from '../../lib/delivery/choose-deliveries.ts';
import { profilesOfClass } from '../../lib/delivery/recognize-programs.ts';
import {
  type Categorized,
  categoryFor,
  readCategory,
  SPECIAL_SECRET_TYPES,
} from '../../lib/delivery/source-category.ts';
import { CLASSES, pathOf } from '../../lib/kube/client.ts';
import { isKube, nullIf } from '../../lib/kube/errors.ts';
import { findBans } from '../../lib/policy/binding-bans.ts';
import { bindingClassOf, classNamedBy, readProtectable } from '../../lib/policy/protection.ts';
import { type ClassLookup, readClass } from '../../lib/policy/read-policy.ts';
import { type SourceData, sourcePath } from '../../lib/sources/source-kinds.ts';
import { DELIVERY_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import {
  type RawWorkload,
  stripWorkload,
  type WorkloadKind,
} from '../../lib/workloads/workloads.ts';
import { type Cluster, listAll, withLeanMetadata } from '../cluster/cluster.ts';
import { HIDDEN_CLASS } from '../cluster/objects.ts';
import { getNamespace } from '../cluster/operators.ts';
import { predictSources } from './predict-sources.ts';

export type Surroundings = {
  /** By `ConfigMap/web`. */
  readonly sources: ReadonlyMap<string, Categorized>;
  /** A Secret without an entry does not exist. Files cannot tell that. */
  readonly hasAllSecrets?: boolean;
  readonly classOf: ClassLookup;
  /** The class that the Namespace names. */
  readonly className?: string | null;
  readonly bindingClass?: string | null;
  readonly namespaceDelivery?: string | undefined;
};

export type AnyObject = SourceData & { readonly kind: string };

/** The input of `chooseDeliveries` for a policy that is new. An unknown source counts as config. */
export function collectInput(
  kind: WorkloadKind,
  raw: RawWorkload,
  className: string,
  { sources, hasAllSecrets, classOf, bindingClass = null, namespaceDelivery }: Surroundings,
): DeliveryInput {
  const workload = stripWorkload(kind, raw);
  const { shape } = readProtectable(kind, raw);
  const categories = new Map<string, SourceState>();
  for (const { source } of shape.uses) {
    const found = sources.get(source);
    if (found !== undefined) categories.set(source, categoryFor(found, workload, false));
    else if (hasAllSecrets && source.startsWith('Secret/')) categories.set(source, 'missing');
  }
  return {
    workload,
    shape,
    profiles: profilesOfClass(classOf(className)),
    categories,
    liveBan: findBans('', { classOf, bindingClassIn: () => bindingClass }).live,
    namespaceDelivery,
  };
}

/**
 * Returns a function that finds the surroundings in a namespace. An object without a namespace
 * belongs to each, and a workload without one sees all objects.
 */
export function indexSurroundings(
  objects: readonly AnyObject[],
): (namespace?: string) => Surroundings {
  const ofKind = (...kinds: readonly string[]) => objects.filter((it) => kinds.includes(it.kind));
  const classes = new Map(ofKind('ReloadClass').map((it) => [it.metadata.name, readClass(it)]));
  // The later entry wins: a controller also marks a Secret that the files create for it.
  const allSources = [...ofKind('ConfigMap', 'Secret'), ...objects.flatMap(predictSources)];
  const find = (namespace: string): Surroundings => {
    const isHere = ({ metadata }: AnyObject) =>
      !namespace || !metadata.namespace || metadata.namespace === namespace;
    const own = ofKind('Namespace').find(({ metadata }) => metadata.name === namespace);
    return {
      sources: new Map(
        allSources.filter(isHere).map((it) => [`${it.kind}/${it.metadata.name}`, readCategory(it)]),
      ),
      classOf: (name) => classes.get(name),
      className: own ? classNamedBy(own.metadata) : null,
      bindingClass: own ? bindingClassOf(own.metadata) : null,
      namespaceDelivery: own?.metadata.annotations?.[DELIVERY_ANNOTATION],
    };
  };
  const found = new Map<string, Surroundings>();
  return (namespace = '') => {
    const surroundings = found.get(namespace) ?? find(namespace);
    found.set(namespace, surroundings);
    return surroundings;
  };
}

/**
 * Only the metadata of ConfigMaps and Secrets is fetched. Those that the user may not list count as
 * ordinary config. `toApply` has objects from files, which replace those of the cluster.
 */
export async function readSurroundings(
  cluster: Cluster,
  namespace: string,
  toApply: readonly AnyObject[] = [],
): Promise<Surroundings> {
  const listSources = (kind: 'ConfigMap' | 'Secret', type?: string) => {
    const query = type && { query: { fieldSelector: `type=${type}` } };
    const convert = (item: SourceData): AnyObject => ({
      ...withLeanMetadata(item),
      kind,
      ...(type && { type }),
    });
    return listAll(cluster.kube, sourcePath(kind, namespace), convert, {
      metadataOnly: true,
      ...query,
    }).catch(nullIf('Forbidden', 'UnknownKind'));
  };

  const classes = await listClasses(cluster);
  const configMaps = await listSources('ConfigMap');
  const secrets = await listSources('Secret');
  // Metadata lacks a Secret's type, so the Secrets of each special type are listed again.
  const types = secrets?.length ? SPECIAL_SECRET_TYPES : [];
  const typed = await Promise.all(types.map((type) => listSources('Secret', type)));
  const own = await getNamespace(cluster, namespace).catch(nullIf('Forbidden'));
  const ofNamespace = own && [
    { kind: 'Namespace', metadata: { ...own.metadata, name: namespace } } as AnyObject,
  ];
  const lists = [classes, configMaps, secrets, ...typed, ofNamespace, toApply];
  const surroundingsIn = indexSurroundings(lists.flatMap((list) => list ?? []));
  return { ...surroundingsIn(namespace), hasAllSecrets: secrets !== null };
}

/** Finds no class if the user may not list classes, or if the operator is not installed. */
export async function lookUpClasses(cluster: Cluster): Promise<ClassLookup> {
  return indexSurroundings(await listClasses(cluster))().classOf;
}

async function listClasses({ kube, warn }: Cluster): Promise<readonly AnyObject[]> {
  const withKind = (item: SourceData) => ({ ...item, kind: 'ReloadClass' });
  const list = await listAll(kube, pathOf(CLASSES), withKind).catch((error: unknown) => {
    if (isKube(error, 'Forbidden')) warn?.(HIDDEN_CLASS.message);
    return nullIf('Forbidden', 'UnknownKind')(error);
  });
  return list ?? [];
}
