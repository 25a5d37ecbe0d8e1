import { isKube } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Referring } from '../../lib/kube/references.ts';
import type { Cluster } from '../cluster/cluster.ts';

/** The fields of a workload, ConfigMap, Secret or Service that the other tools read. */
export type AnnotatedObject = {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: {
    /** A workload has `matchLabels` and `matchExpressions` here. A Service has plain labels. */
    readonly selector?: Readonly<Record<string, unknown>>;
    readonly ports?: readonly { readonly port: number; readonly targetPort?: number | string }[];
    readonly template?: WorkloadTemplate;
  };
};

export type WorkloadTemplate = {
  readonly metadata?: Partial<AnnotatedObject['metadata']>;
  readonly spec?: Omit<Referring, 'containers'> & { readonly containers?: readonly Container[] };
};
type Container = NonNullable<Referring['containers']>[number] & {
  readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[];
};

/** Another tool's setup for one workload, in the terms of a ReloadPolicy. */
export type ToolSetup = {
  readonly tool: string;
  readonly workload: AnnotatedObject;
  /** Each source is written as `ConfigMap/web-config`. */
  readonly sources: readonly string[];
  readonly handle: { readonly restart: object } | { readonly http: { readonly port: number; readonly path: string } };
  /** The shortest time between two rollouts, such as `5m`. */
  readonly minInterval?: string;
  /** One sentence for each setting that a policy cannot express. */
  readonly gaps: readonly string[];
};

export function nameOf({ kind, metadata }: AnnotatedObject): string {
  return `${kind} ${metadata.name}`;
}

/** Splits `a, b` into `a` and `b`. */
export function splitList(text: string | undefined): readonly string[] {
  return (text ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

export function isTrue(text: string | undefined): boolean {
  return text?.toLowerCase() === 'true';
}

const KINDS = [
  { kind: 'Deployment', apiVersion: 'apps/v1', plural: 'deployments' },
  { kind: 'StatefulSet', apiVersion: 'apps/v1', plural: 'statefulsets' },
  { kind: 'DaemonSet', apiVersion: 'apps/v1', plural: 'daemonsets' },
  { kind: 'Service', apiVersion: 'v1', plural: 'services' },
  { kind: 'ConfigMap', apiVersion: 'v1', plural: 'configmaps' },
  { kind: 'Secret', apiVersion: 'v1', plural: 'secrets' },
] as const;

/** Lists the objects that other tools read. Only the metadata of ConfigMaps and Secrets is fetched. Secrets are skipped if they are forbidden. */
export async function readNamespace(cluster: Cluster): Promise<readonly AnnotatedObject[]> {
  return (await Promise.all(KINDS.map((each) => readKind(cluster, each)))).flat();
}

async function readKind({ kube, namespace }: Cluster, { kind, ...where }: (typeof KINDS)[number]): Promise<readonly AnnotatedObject[]> {
  const options = { metadataOnly: kind === 'ConfigMap' || kind === 'Secret' };
  const { items } = await kube.list<AnnotatedObject>(pathOf(where, { namespace }), options).catch((error: unknown) => {
    if (kind === 'Secret' && isKube(error, 'Forbidden')) return { items: [] };
    throw error;
  });
  // Items of a list have no `kind`.
  return items.map((item) => ({ ...item, kind }));
}
