import { isKube } from '../../lib/kube/errors.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Referring } from '../../lib/kube/references.ts';
import type { Cluster } from '../cluster/cluster.ts';

/** As much of an object as another tool's annotations need: of a workload, a ConfigMap, a Secret or a Service. */
export type AnnotatedObject = {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: {
    /** Of a workload: `matchLabels` and `matchExpressions`. Of a Service: labels. */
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

/** What another tool does for one workload, in the words of a ReloadPolicy. */
export type ToolSetup = {
  readonly tool: string;
  readonly workload: AnnotatedObject;
  /** `ConfigMap/web-config`. */
  readonly sources: readonly string[];
  readonly handle: { readonly restart: object } | { readonly http: { readonly port: number; readonly path: string } };
  /** A duration such as `5m`: at least so long from one rollout to the next. */
  readonly minInterval?: string;
  /** What a policy cannot do of it, a sentence each. */
  readonly gaps: readonly string[];
};

export function nameOf({ kind, metadata }: AnnotatedObject): string {
  return `${kind} ${metadata.name}`;
}

/** `a, b` → `a` and `b`. */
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

/** What other tools look at in a namespace. Of ConfigMaps and Secrets only the metadata is read, and a Secret's only by who may list them. */
export async function readNamespace(cluster: Cluster): Promise<readonly AnnotatedObject[]> {
  return (await Promise.all(KINDS.map((each) => readKind(cluster, each)))).flat();
}

async function readKind({ kube, namespace }: Cluster, { kind, ...where }: (typeof KINDS)[number]): Promise<readonly AnnotatedObject[]> {
  const options = { metadataOnly: kind === 'ConfigMap' || kind === 'Secret' };
  const { items } = await kube.list<AnnotatedObject>(pathOf(where, { namespace }), options).catch((error: unknown) => {
    if (kind === 'Secret' && isKube(error, 'Forbidden')) return { items: [] };
    throw error;
  });
  // Items of a list do not say their kind.
  return items.map((item) => ({ ...item, kind }));
}
