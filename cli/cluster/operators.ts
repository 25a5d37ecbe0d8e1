/**
 * Finds the installed operators by their Deployments. Also sets and reads freezes, which depend on
 * the operator's namespace. A freeze is an annotation on a Namespace that makes its rollouts wait.
 * A freeze of the operator's namespace applies to all namespaces.
 */

import type {
  V1Container,
  V1DeploymentSpec,
  V1DeploymentStatus,
  V1Lease,
  V1ObjectMeta,
  V1PodSpec,
} from '@kubernetes/client-node';
import type { ApiFields, ApiJson } from '../../lib/kube/api-types.ts';
import {
  type Kube,
  type KubeObject,
  LEASES,
  NAMESPACES,
  pathIn,
  pathOf,
} from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { FREEZE_ANNOTATION, freezeIn, freezeOf } from '../../lib/policy/planned-policy.ts';
import { sayExcluded } from '../../lib/workloads/pod-marks.ts';
import { type Cluster, listAll, patchMetadata, withLeanMetadata } from './cluster.ts';
import { createLookup, type Lookup } from './lookup.ts';

/** Where to look for the operator if the user may not list Deployments in all namespaces. */
const DEFAULT_NAMESPACE = 'fleet-reload-system';

/** The chart puts this label on the objects that it installs. */
export const CHART_LABEL = 'app.kubernetes.io/name=fleet-reload';
export const DEPLOYMENTS = { apiVersion: 'apps/v1', plural: 'deployments' };

export const WEBHOOKS = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  plural: 'mutatingwebhookconfigurations',
};
export const CRDS = { apiVersion: 'apiextensions.k8s.io/v1', plural: 'customresourcedefinitions' };

/** An installed operator, read from its Deployment. */
export type Operator = {
  readonly namespace: string;
  readonly name: string;
  readonly version: string | null;
  readonly sidecarImage: string | null;
  readonly sidecarPullSecrets: readonly string[];
  /** The names of the leader's Lease and of the MutatingWebhookConfiguration. */
  readonly lease: string;
  readonly webhook: string;
  /** The namespaces that the operator watches. Null means all. */
  readonly namespaces: readonly string[] | null;
  /** The namespaces of the Helm value `excludedNamespaces`. */
  readonly excludedNamespaces: readonly string[];
  readonly usesSecrets: boolean;
  /** The number of Ready replicas. */
  readonly ready: number;
  readonly replicas: number;
  /** The number of Ready replicas of the webhook. */
  readonly webhookReady: number;
  /** The port of the webhook's pods. Null if the operator has no flag for it. */
  readonly webhookPort: string | null;
};

/**
 * Finds operators by the labels of their Deployments: in `operatorNamespace` if given, else in all
 * namespaces, else in the default one.
 */
export async function findOperators(
  { kube }: Cluster,
  operatorNamespace?: string,
): Promise<readonly Operator[]> {
  const listOperators = async (namespace: string | null) => {
    const path = pathIn(DEPLOYMENTS, namespace);
    const query = { labelSelector: CHART_LABEL };
    const items = await listAll(kube, path, withLeanMetadata<Deployment>, { query });
    return items.flatMap((it) => parseOperator(it, items) ?? []);
  };
  if (operatorNamespace !== undefined) return await listOperators(operatorNamespace);
  return (
    (await listOperators(null).catch(nullIf('Forbidden'))) ??
    (await listOperators(DEFAULT_NAMESPACE))
  );
}

/**
 * The operator's namespace, or the default one if no operator is found. A freeze of this namespace
 * freezes all namespaces.
 */
export async function findOperatorNamespace(cluster: Cluster): Promise<string> {
  const [operator] = await findOperators(cluster).catch(() => []);
  return operator?.namespace ?? DEFAULT_NAMESPACE;
}

/** The namespaces that their operator leaves out, whatever their labels. */
export function listExcludedBy(operators: readonly Operator[]): readonly string[] {
  return operators.flatMap((operator) =>
    operator.excludedNamespaces.filter((namespace) => isWatching(operator, namespace)),
  );
}

/** The namespaces in which no pod can be protected, each with a message that says so. */
export async function listExcludedNamespaces(
  cluster: Cluster,
): Promise<ReadonlyMap<string, string>> {
  const operators = await findOperators(cluster).catch(() => []);
  const always = ['kube-system', operators[0]?.namespace ?? DEFAULT_NAMESPACE];
  return new Map([
    ...always.map((it) => [it, `no pod in ${it} can be protected`] as const),
    ...listExcludedBy(operators).map((it) => [it, sayExcluded(it)] as const),
  ]);
}

type Container = ApiJson<V1Container>;
export type Deployment = {
  readonly metadata: ApiFields<V1ObjectMeta, 'labels', 'name' | 'namespace'>;
  readonly spec: ApiFields<V1DeploymentSpec, 'replicas'> & {
    readonly template: { readonly spec: ApiJson<V1PodSpec> };
  };
  readonly status?: ApiJson<V1DeploymentStatus>;
};

/**
 * Returns null for other Deployments with our labels, such as the webhook. The Deployment of this
 * operator's webhook is looked up in `deployments`.
 */
export function parseOperator(
  { metadata, spec, status }: Deployment,
  deployments: readonly Deployment[] = [],
): Operator | null {
  const container = findContainer(spec, 'operator');
  if (!container) return null;
  const webhook = deployments.find(
    (it) =>
      it.metadata.namespace === metadata.namespace &&
      it.metadata.name === `${metadata.name}-webhook`,
  );
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    version: metadata.labels?.['app.kubernetes.io/version'] ?? null,
    ...parseSidecarFlags(webhook && findContainer(webhook.spec, 'webhook')),
    lease: readFlag(container, 'lease') ?? 'fleet-reload',
    webhook: readFlag(container, 'webhook-configuration') || metadata.name,
    webhookReady: webhook?.status?.readyReplicas ?? 0,
    webhookPort: readFlag(container, 'webhook-port') ?? null,
    namespaces: parseNamespaces(readFlag(container, 'namespaces') || '*'),
    excludedNamespaces: parseNamespaces(readFlag(container, 'excluded-namespaces') ?? '') ?? [],
    usesSecrets: readFlag(container, 'secrets') !== 'false',
    ready: status?.readyReplicas ?? 0,
    replicas: spec.replicas ?? 1,
  };
}

function parseSidecarFlags(webhook: Container | undefined) {
  return {
    sidecarImage: readFlag(webhook, 'sidecar-image') ?? null,
    sidecarPullSecrets: readFlag(webhook, 'sidecar-pull-secrets')?.split(',') ?? [],
  };
}

function findContainer({ template }: Deployment['spec'], program: string): Container | undefined {
  return template.spec.containers.find(({ name }) => name === program);
}

function readFlag(container: Container | undefined, flag: string): string | undefined {
  return container?.args?.find((arg) => arg.startsWith(`--${flag}=`))?.slice(flag.length + 3);
}

function parseNamespaces(text: string): readonly string[] | null {
  return text === '*' ? null : text.split(',').filter((name) => name !== '');
}

export function isWatching({ namespaces }: Operator, namespace: string): boolean {
  return namespaces === null || namespaces.includes(namespace);
}

type Lease = ApiJson<V1Lease>;

export function getLease(kube: Kube, { namespace, lease }: Operator): Promise<Lease | null> {
  return kube.get<Lease>(pathOf(LEASES, { namespace, name: lease }));
}

/** A Lease counts as abandoned after this many lease durations without a renewal. */
const MAX_LEASE_DURATIONS = 3;

/** The problem and its remedy, or null if the operator has a leader. */
export function leaderMissing(
  lease: Lease | null,
  { namespace, lease: name }: Operator,
  now: number,
): string | null {
  const { holderIdentity, renewTime = '', leaseDurationSeconds = 15 } = lease?.spec ?? {};
  if (!holderIdentity)
    return `nobody holds the Lease ${name} in ${namespace}: a running replica should acquire it, so check their logs`;
  if (now - Date.parse(renewTime) <= leaseDurationSeconds * 1000 * MAX_LEASE_DURATIONS) return null;
  return `${holderIdentity} has not renewed the Lease in ${namespace} since ${renewTime}: look at the pods there, kubectl get pods -n ${namespace}`;
}

export type Namespace = KubeObject;

export function getNamespace({ kube }: Cluster, name: string): Promise<Namespace | null> {
  return kube.get<Namespace>(pathOf(NAMESPACES, { name }));
}

/** {@link getNamespace} for many names. */
export function createNamespaceLookup({ kube }: Cluster): Lookup<Namespace> {
  return createLookup(kube, NAMESPACES, null, withLeanMetadata<Namespace>);
}

/** A mistyped namespace must not look empty. A user may lack the right to read a Namespace. */
export async function requireNamespace(cluster: Cluster): Promise<void> {
  const isMissing = await getNamespace(cluster, cluster.namespace)
    .then((found) => found === null)
    .catch(nullIf('Forbidden'));
  if (isMissing) throw new Error(`there is no namespace ${cluster.namespace}`);
}

/**
 * Sets the freeze annotation of a Namespace, or removes it if `reason` is null. Returns the
 * previous value. Throws if the Namespace does not exist.
 */
export async function annotateFreeze(
  cluster: Cluster,
  name: string,
  reason: string | null,
): Promise<string | undefined> {
  const found = await getNamespace(cluster, name);
  if (found === null) throw new Error(`there is no namespace ${name}`);
  const annotations = { [FREEZE_ANNOTATION]: reason };
  await patchMetadata(cluster.kube, NAMESPACES, { name }, { annotations });
  return found.metadata.annotations?.[FREEZE_ANNOTATION];
}

/**
 * The message for a freeze of this namespace or of the operator's. Null if neither is frozen, or if
 * the user may not read Namespaces.
 */
export async function readFreeze(cluster: Cluster): Promise<string | null> {
  const { namespace } = cluster;
  const operatorNamespace = await findOperatorNamespace(cluster);
  const readReason = async (name: string) =>
    freezeIn((await getNamespace(cluster, name).catch(() => null))?.metadata.annotations);
  const [own, ofOperator] = await Promise.all([namespace, operatorNamespace].map(readReason));
  return freezeOf(namespace, operatorNamespace, (name) => (name === namespace ? own : ofOperator));
}
