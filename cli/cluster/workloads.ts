/** Finds workloads by the names that users type, and by their release. */

import { pathIn, pathOf } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { HELM_RELEASE } from '../../lib/policy/last-edit.ts';
import { ARGO_ROLLOUTS, findReferredDeployment } from '../../lib/workloads/argo-rollouts.ts';
import { type RawWorkload, WORKLOADS } from '../../lib/workloads/workloads.ts';
import { Misuse } from '../terminal/outcome.ts';
import { type Cluster, listAll, withLeanMetadata } from './cluster.ts';

type WorkloadType = (typeof WORKLOADS)[number];
export type NamedWorkload = RawWorkload & Pick<WorkloadType, 'kind'>;

const SHORT_KINDS: Readonly<Record<string, string>> = {
  deploy: 'deployment',
  sts: 'statefulset',
  ds: 'daemonset',
};

/**
 * The workloads that a name can stand for: one for `deploy/web`, and one of each kind for `web`.
 */
export function parseWorkload(
  typed: string,
): readonly (WorkloadType & { readonly name: string })[] {
  const [first = '', name] = typed.split('/');
  if (name === undefined) return WORKLOADS.map((it) => ({ ...it, name: typed }));
  const word = first.toLowerCase().replace(/\.(apps|argoproj\.io)$/, '');
  const found = WORKLOADS.find(({ plural }) =>
    [plural, plural.slice(0, -1)].includes(SHORT_KINDS[word] ?? word),
  );
  if (found === undefined || name === '')
    throw new Misuse(
      'name the workload as deployment/NAME, statefulset/NAME, daemonset/NAME or rollout/NAME',
    );
  return [{ ...found, name }];
}

/** As kubectl names it: `deployment/web`. */
export function formatWorkload(kind: string, name: string): string {
  return `${kind.toLowerCase()}/${name}`;
}

/** Throws `Misuse` if workloads of several kinds have the name. */
export async function findWorkload(cluster: Cluster, typed: string): Promise<NamedWorkload | null> {
  const { kube, namespace } = cluster;
  const reads = parseWorkload(typed).map(async ({ kind, name, ...resource }) => {
    const raw = await ifServed(kind, kube.get<RawWorkload>(pathOf(resource, { namespace, name })));
    if (raw === null) return [];
    const referred = findReferredDeployment(raw.spec);
    const deployment = referred ? await findWorkload(cluster, `deployment/${referred}`) : null;
    return [withReferredTemplate({ ...raw, kind }, deployment ? [deployment] : [])];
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

/** Lists the workloads of all kinds that the cluster serves. */
export async function listWorkloads(
  { kube, namespace }: Cluster,
  { everywhere = false } = {},
): Promise<readonly NamedWorkload[]> {
  const lists = WORKLOADS.map(({ kind, ...resource }) => {
    const path = pathIn(resource, everywhere ? null : namespace);
    return ifServed(
      kind,
      listAll(kube, path, (raw: RawWorkload) => ({ ...withLeanMetadata(raw), kind })),
    );
  });
  const all = (await Promise.all(lists)).flatMap((list) => list ?? []);
  return all.map((it) => withReferredTemplate(it, all));
}

/** A cluster without Argo Rollouts does not serve that kind, and its roles do not grant it. */
function ifServed<T>(kind: string, read: Promise<T>): Promise<T | null> {
  return kind === ARGO_ROLLOUTS.kind ? read.catch(nullIf('UnknownKind', 'Forbidden')) : read;
}

/** Gives a Rollout with `workloadRef` the template of its Deployment, if that is among `others`. */
export function withReferredTemplate(
  workload: NamedWorkload,
  others: readonly NamedWorkload[],
): NamedWorkload {
  const { metadata, spec } = workload;
  const name = findReferredDeployment(spec);
  if (name === undefined) return workload;
  const deployment = others.find(
    (it) =>
      it.kind === 'Deployment' &&
      it.metadata.name === name &&
      it.metadata.namespace === metadata.namespace,
  );
  const template = deployment?.spec?.template;
  if (template === undefined) return workload;
  const annotations = { ...deployment?.metadata.annotations, ...metadata.annotations };
  return { ...workload, metadata: { ...metadata, annotations }, spec: { ...spec, template } };
}

/** Helm sets the annotation. A chart that another tool has rendered has only the label. */
export function releaseOf({ metadata }: RawWorkload): string | undefined {
  return metadata.annotations?.[HELM_RELEASE] ?? metadata.labels?.['app.kubernetes.io/instance'];
}
