import { isKube } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Cluster } from './cluster.ts';

/** Where it is looked for by whoever may not look everywhere. */
const DEFAULT_NAMESPACE = 'fleet-reload-system';

const LABELS = 'app.kubernetes.io/name=fleet-reload';
const DEPLOYMENTS = { apiVersion: 'apps/v1', plural: 'deployments' };

/** An operator as it is installed, whatever its release is called. */
export type Operator = {
  readonly namespace: string;
  readonly name: string;
  readonly version: string | null;
  readonly image: string;
  readonly sidecarImage: string | null;
  readonly lease: string;
  readonly webhook: string;
  /** Where it looks for policies, and where these may name Secrets; null: in all. */
  readonly namespaces: readonly string[] | null;
  readonly secretsIn: readonly string[] | null;
  /** Replicas that are Ready, of so many. */
  readonly ready: number;
  readonly replicas: number;
  /** Replicas of the webhook that are Ready. */
  readonly webhookReady: number;
};

/** By the labels of its Deployment: of that namespace, or of all; of the usual one where all may not be looked at. */
export async function findOperators({ kube }: Cluster, system?: string): Promise<readonly Operator[]> {
  const found = async (namespace?: string) => {
    const at = pathOf(DEPLOYMENTS, namespace === undefined ? {} : { namespace });
    const { items } = await kube.list<Deployment>(at, { query: { labelSelector: LABELS } });
    return items.flatMap((it) => parseOperator(it, items) ?? []);
  };
  if (system !== undefined) return await found(system);
  try {
    return await found();
  } catch (error) {
    if (!isKube(error, 'Forbidden')) throw error;
    return await found(DEFAULT_NAMESPACE);
  }
}

/** The namespace of the operator: a freeze of that one is a freeze of all. The usual one where nobody may say. */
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

/** Null for what only bears its labels, such as its webhook, and the app that `helm test` rolls out to. `beside`: Deployments with these labels. */
export function parseOperator({ metadata, spec, status }: Deployment, beside: readonly Deployment[] = []): Operator | null {
  const container = findContainer(spec, 'operator');
  if (!container) return null;
  const flagValue = (flag: string) => readFlag(container, flag);
  const webhook = beside.find((it) => it.metadata.namespace === metadata.namespace && it.metadata.name === `${metadata.name}-webhook`);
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
