/** Finds workloads by the names that users type, and by their release. */

import { pathOf } from '../../lib/kube/client.ts';
import { type RawWorkload, WORKLOADS } from '../../lib/kube/workloads.ts';
import { Misuse } from '../terminal/outcome.ts';
import type { Cluster } from './cluster.ts';

type WorkloadType = (typeof WORKLOADS)[number];
export type NamedWorkload = RawWorkload & Pick<WorkloadType, 'kind'>;

export const HELM_RELEASE = 'meta.helm.sh/release-name';
const SHORT_KINDS: Readonly<Record<string, string>> = {
  deploy: 'deployment',
  sts: 'statefulset',
  ds: 'daemonset',
};

/** The workloads that a name can stand for: one for `deploy/web`, and one of each kind for `web`. */
export function parseWorkload(
  typed: string,
): readonly (WorkloadType & { readonly name: string })[] {
  const [first = '', name] = typed.split('/');
  if (name === undefined) return WORKLOADS.map((it) => ({ ...it, name: typed }));
  const word = first.toLowerCase().replace(/\.apps$/, '');
  const found = WORKLOADS.find(({ plural }) =>
    [plural, plural.slice(0, -1)].includes(SHORT_KINDS[word] ?? word),
  );
  if (found === undefined || name === '')
    throw new Misuse('name the workload as deployment/NAME, statefulset/NAME or daemonset/NAME');
  return [{ ...found, name }];
}

/** As kubectl names it: `deployment/web`. */
export function formatWorkload(kind: string, name: string): string {
  return `${kind.toLowerCase()}/${name}`;
}

/** Throws `Misuse` if workloads of several kinds have the name. */
export async function findWorkload(
  { kube, namespace }: Cluster,
  typed: string,
): Promise<NamedWorkload | null> {
  const reads = parseWorkload(typed).map(async ({ kind, plural, name }) => {
    const raw = await kube.get<RawWorkload>(
      pathOf({ apiVersion: 'apps/v1', plural }, { namespace, name }),
    );
    return raw === null ? [] : [{ ...raw, kind }];
  });
  const found = (await Promise.all(reads)).flat();
  return requireAtMostOne(typed, found, (it) => formatWorkload(it.kind, it.metadata.name));
}

export function requireAtMostOne<T>(
  typed: string,
  found: readonly T[],
  nameOf: (it: T) => string,
): T | null {
  if (found.length > 1)
    throw new Misuse(`${typed} is ambiguous: use ${found.map(nameOf).join(' or ')}`);
  return found[0] ?? null;
}

export async function listWorkloads({
  kube,
  namespace,
}: Cluster): Promise<readonly NamedWorkload[]> {
  const lists = WORKLOADS.map(async ({ kind, plural }) => {
    const { items } = await kube.list<RawWorkload>(
      pathOf({ apiVersion: 'apps/v1', plural }, { namespace }),
    );
    return items.map((raw) => ({ ...raw, kind }));
  });
  return (await Promise.all(lists)).flat();
}

/** Helm sets the annotation. A chart that another tool has rendered has only the label. */
export function releaseOf({ metadata }: RawWorkload): string | undefined {
  return metadata.annotations?.[HELM_RELEASE] ?? metadata.labels?.['app.kubernetes.io/instance'];
}
