import { isKube } from '../../lib/kube/errors.ts';
import { pathOf, NAMESPACES } from '../../lib/kube/client.ts';
import { type Cluster, MANAGER } from './cluster.ts';
import { FREEZE_ANNOTATION, freezeIn, freezeOf } from '../../lib/policy/planned-policy.ts';

/** The operator is searched here if the user may not list Deployments in all namespaces. */
const DEFAULT_NAMESPACE = 'fleet-reload-system';

const LABELS = 'app.kubernetes.io/name=fleet-reload';
const DEPLOYMENTS = { apiVersion: 'apps/v1', plural: 'deployments' };

/** An installed operator, read from its Deployment. */
export type Operator = {
  readonly namespace: string;
  readonly name: string;
  readonly version: string | null;
  readonly image: string;
  readonly sidecarImage: string | null;
  /** The names of the leader's Lease and of the MutatingWebhookConfiguration. */
  readonly lease: string;
  readonly webhook: string;
  /** The namespaces that the operator watches, and those in which it reads Secrets. Null means all. */
  readonly namespaces: readonly string[] | null;
  readonly secretsIn: readonly string[] | null;
  /** The number of Ready replicas. */
  readonly ready: number;
  readonly replicas: number;
  /** The number of Ready replicas of the webhook. */
  readonly webhookReady: number;
};

/** Finds operators by the labels of their Deployments: in `operatorNamespace` if given, else in all namespaces, else in the default one. */
export async function findOperators({ kube }: Cluster, operatorNamespace?: string): Promise<readonly Operator[]> {
  const listOperators = async (namespace?: string) => {
    const path = pathOf(DEPLOYMENTS, namespace === undefined ? {} : { namespace });
    const { items } = await kube.list<Deployment>(path, { query: { labelSelector: LABELS } });
    return items.flatMap((it) => parseOperator(it, items) ?? []);
  };
  if (operatorNamespace !== undefined) return await listOperators(operatorNamespace);
  try {
    return await listOperators();
  } catch (error) {
    if (!isKube(error, 'Forbidden')) throw error;
    return await listOperators(DEFAULT_NAMESPACE);
  }
}

/** The operator's namespace, or the default one if no operator is found. A freeze of this namespace freezes all namespaces. */
export async function findOperatorNamespace(cluster: Cluster): Promise<string> {
  const [operator] = await findOperators(cluster).catch(() => []);
  return operator?.namespace ?? DEFAULT_NAMESPACE;
}

type Container = { readonly name: string; readonly image?: string; readonly args?: readonly string[] };
export type Deployment = {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly labels?: Readonly<Record<string, string>> };
  readonly spec: {
    readonly replicas?: number;
    readonly template: {
      readonly spec: { readonly containers: readonly Container[] };
    };
  };
  readonly status?: { readonly readyReplicas?: number };
};

/** Returns null for other Deployments with our labels, such as the webhook. The operator's webhook is searched in `deployments`. */
export function parseOperator({ metadata, spec, status }: Deployment, deployments: readonly Deployment[] = []): Operator | null {
  const container = findContainer(spec, 'operator');
  if (!container) return null;
  const flagValue = (flag: string) => readFlag(container, flag);
  const webhook = deployments.find((it) => it.metadata.namespace === metadata.namespace && it.metadata.name === `${metadata.name}-webhook`);
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    version: metadata.labels?.['app.kubernetes.io/version'] ?? null,
    image: container.image ?? '',
    sidecarImage: readFlag(webhook && findContainer(webhook.spec, 'webhook'), 'sidecar-image') ?? null,
    lease: flagValue('lease') ?? 'fleet-reload',
    webhook: flagValue('webhook-configuration') || metadata.name,
    webhookReady: webhook?.status?.readyReplicas ?? 0,
    namespaces: parseNamespaces(flagValue('namespaces') || '*'),
    secretsIn: parseNamespaces(flagValue('secrets-in') ?? '*'),
    ready: status?.readyReplicas ?? 0,
    replicas: spec.replicas ?? 1,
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

type Namespace = { readonly metadata: { readonly annotations?: Readonly<Record<string, string>> } };

// A freeze is an annotation on a Namespace that makes its rollouts wait. A freeze of the operator's namespace applies to all namespaces.

/**
 * Sets the freeze annotation of a Namespace, or removes it if `reason` is null. Returns the previous value. Throws if the Namespace does
 * not exist.
 */
export async function annotateFreeze({ kube }: Cluster, name: string, reason: string | null): Promise<string | undefined> {
  const path = pathOf(NAMESPACES, { name });
  const found = await kube.get<Namespace>(path);
  if (found === null) throw new Error(`there is no namespace ${name}`);
  await kube.patch(path, { metadata: { annotations: { [FREEZE_ANNOTATION]: reason } } }, 'merge', { query: MANAGER });
  return found.metadata.annotations?.[FREEZE_ANNOTATION];
}

/** The message for a freeze of this namespace or of the operator's. Null if neither is frozen, or if the user may not read Namespaces. */
export async function readFreeze({ kube, namespace }: Cluster, operatorNamespace: string): Promise<string | null> {
  const reasonOf = async (name: string) =>
    freezeIn((await kube.get<Namespace>(pathOf(NAMESPACES, { name })).catch(() => null))?.metadata.annotations);
  const reasons = new Map(await Promise.all([namespace, operatorNamespace].map(async (name) => [name, await reasonOf(name)] as const)));
  return freezeOf(namespace, operatorNamespace, (name) => reasons.get(name));
}
