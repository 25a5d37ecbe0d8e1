/**
 * Previews the policy that the operator would generate for a workload if its Namespace had the
 * label `fleetreload.dev/protect=true`. The preview needs neither the label nor the operator.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import {
  chooseDeliveries,
  type Deliveries,
  type SourceState,
} from '../../lib/delivery/choose-deliveries.ts';
import type { ConfigShape } from '../../lib/delivery/config-shape.ts';
import { type DeliveryFields, toPolicyFields } from '../../lib/delivery/delivery-fields.ts';
import { isRenderedAtStart, profilesOfClass } from '../../lib/delivery/recognize-programs.ts';
import { categorize } from '../../lib/delivery/source-category.ts';
import { injectEach } from '../../lib/inject/inject.ts';
import { CLASSES, pathOf } from '../../lib/kube/client.ts';
import { isKube, nullIf } from '../../lib/kube/errors.ts';
import { HARMS, type SourceDelivery } from '../../lib/model/delivery.ts';
import { findBans } from '../../lib/policy/binding-bans.ts';
import {
  bindingClassOf,
  classNamedBy,
  generatePolicy,
  readProtectable,
} from '../../lib/policy/protection.ts';
import {
  type ClassEntry,
  type ClassLookup,
  inherit,
  readClass,
  splitOwnSpec,
} from '../../lib/policy/read-policy.ts';
import { type SourceData, sourcePath } from '../../lib/sources/source-kinds.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import {
  type RawWorkload,
  stripWorkload,
  type WorkloadKind,
} from '../../lib/workloads/workloads.ts';
import { type Cluster, listAll, withLeanMetadata } from '../cluster/cluster.ts';
import { HIDDEN_CLASS } from '../cluster/objects.ts';
import { getNamespace } from '../cluster/operators.ts';
import { DRY_RUN_INJECTION, parsePolicy } from '../manifests/files.ts';
import type { ProposedCommand } from './reload-commands.ts';

/** Everything outside the workload that affects its generated policy. */
export type Surroundings = {
  /** The category of each ConfigMap and Secret, such as `certificate`, by `kind/name`. */
  readonly categories: ReadonlyMap<string, SourceState>;
  readonly classOf: ClassLookup;
  /** The class that the Namespace names. */
  readonly className?: string | null;
  readonly bindingClass?: string | null;
};

export type LabelPreview = {
  readonly className: string;
  /** How an edit of each source would reach the pods. */
  readonly deliveries: Deliveries;
  /** The same deliveries, as fields of a policy's spec. */
  readonly fields: DeliveryFields;
  /** The policy that the operator would generate, with the fields of its class. */
  readonly policy: ReloadPolicy | null;
  /** Why the webhook would not add the sidecar that the policy needs, or null. */
  readonly sidecarRefusal: string | null;
};

export const NO_SURROUNDINGS: Surroundings = { categories: new Map(), classOf: () => undefined };

/** With `command`, the policy gets the handle `exec`, which the label itself never uses. */
export function previewLabel(
  kind: WorkloadKind,
  raw: RawWorkload,
  surroundings: Surroundings,
  command?: ProposedCommand,
): LabelPreview {
  const { categories, classOf } = surroundings;
  const protectable = readProtectable(kind, raw);
  const { shape, owner } = protectable;
  const className = protectable.className ?? surroundings.className ?? 'default';
  const profiles = profilesOfClass(classOf(className));

  const chosen = chooseDeliveries({
    workload: stripWorkload(kind, raw),
    shape,
    profiles,
    categories,
    liveBan: findBans('', { classOf, bindingClassIn: () => surroundings.bindingClass ?? null })
      .live,
  });
  const deliveries = command ? reloadSources(chosen, shape, command) : chosen;
  const fields = withCommand(toPolicyFields(deliveries, shape), command);
  const manifest = generatePolicy(protectable, className, fields);
  const { name } = manifest.metadata;
  const policy = parsePolicy({ ...manifest, metadata: { name } })?.policy ?? null;
  if (policy === null) return { className, deliveries, fields, policy, sidecarRefusal: null };

  const template = raw.spec?.template as PodManifest;
  const [injection] = injectEach(template, [policy], DRY_RUN_INJECTION, owner);
  const { spec } = inherit(splitOwnSpec(policy.spec, manifest.spec), classOf);
  return {
    className,
    deliveries,
    fields,
    policy: { ...policy, spec },
    sidecarRefusal: injection.kind === 'refused' ? injection.message : null,
  };
}

/** A source that the label would leave to the kubelet, such as a certificate, stays live. */
function reloadSources(
  deliveries: Deliveries,
  { uses }: ConfigShape,
  command: ProposedCommand,
): Deliveries {
  const rendered = uses.filter((use) =>
    deliveries.programs.some((it) => isRenderedAtStart(it, use)),
  );
  const reloadable = new Set(command.sources).difference(new Set(rendered.map((it) => it.source)));
  const isReloaded = ({ source, delivery, reason }: SourceDelivery) =>
    reloadable.has(source) && (delivery !== 'Live' || reason in HARMS);
  const sources = deliveries.sources.map(
    (it): SourceDelivery => (isReloaded(it) ? { ...it, delivery: 'Reload' } : it),
  );
  return { ...deliveries, sources, reloaded: null };
}

function withCommand(fields: DeliveryFields, command?: ProposedCommand): DeliveryFields {
  if (command === undefined || fields.handle === undefined) return fields;
  const { fileWatch: _, ...others } = fields.handle as { readonly fileWatch?: object };
  return { ...fields, handle: { ...command.handle, ...others } };
}

/**
 * Reads the surroundings from the cluster. Only the metadata of ConfigMaps and Secrets is fetched.
 * Those that the user may not list count as ordinary config.
 */
export async function readSurroundings(cluster: Cluster, namespace: string): Promise<Surroundings> {
  const { kube } = cluster;
  const listSources = async (kind: 'ConfigMap' | 'Secret', type?: string) => {
    const query = type && { query: { fieldSelector: `type=${type}` } };
    const convert = (item: SourceData) => ({
      ...withLeanMetadata(item),
      kind,
      ...(type && { type }),
    });
    const list = listAll(kube, sourcePath(kind, namespace), convert, {
      metadataOnly: true,
      ...query,
    });
    return (await list.catch(nullIf('Forbidden', 'UnknownKind'))) ?? [];
  };

  const surroundings = findSurroundings([
    ...(await listClasses(cluster)),
    ...(await listSources('ConfigMap')),
    ...(await listSources('Secret')),
    // Metadata lacks a Secret's type, so TLS Secrets are listed again. The later entry wins.
    ...(await listSources('Secret', 'kubernetes.io/tls')),
  ]);
  const namespaceObject = await getNamespace(cluster, namespace).catch(nullIf('Forbidden'));
  return {
    ...surroundings,
    className: namespaceObject && classNamedBy(namespaceObject.metadata),
    bindingClass: namespaceObject && bindingClassOf(namespaceObject.metadata),
  };
}

/** Empty if the user may not list classes, or if the operator is not installed. */
export async function listClasses({ kube, warn }: Cluster): Promise<readonly AnyObject[]> {
  const withKind = (item: SourceData) => ({ ...item, kind: 'ReloadClass' });
  const list = await listAll(kube, pathOf(CLASSES), withKind).catch((error: unknown) => {
    if (isKube(error, 'Forbidden')) warn?.(HIDDEN_CLASS.message);
    return nullIf('Forbidden', 'UnknownKind')(error);
  });
  return list ?? [];
}

export type AnyObject = SourceData & {
  readonly kind: string;
  readonly spec?: { readonly secretName?: string };
};

export function findSurroundings(objects: readonly AnyObject[]): Surroundings {
  const categories = new Map<string, SourceState>();
  const classes = new Map<string, ClassEntry>();
  for (const object of objects) {
    const { kind, metadata, spec } = object;
    if (kind === 'ConfigMap' || kind === 'Secret')
      categories.set(`${kind}/${metadata.name}`, categorize(object));
    // cert-manager will create this Secret.
    if (kind === 'Certificate') categories.set(`Secret/${spec?.secretName}`, 'certificate');
    if (kind === 'ReloadClass') classes.set(metadata.name, readClass(object));
  }
  return { categories, classOf: (name) => classes.get(name) };
}
