/** Reads which workloads of a cluster are protected. `kubectl reload status` prints the rows, and `doctor` sums them up. */

import { nullIf } from '../../lib/kube/errors.ts';
import { listInPages, pathIn, type Resource, PODS } from '../../lib/kube/client.ts';
import { type RawPod, stripPod } from '../../lib/kube/pods.ts';
import { type RawWorkload, WORKLOADS } from '../../lib/kube/workloads.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { findOperatorNamespace, getNamespace } from '../cluster/operators.ts';
import {
  findSurroundings,
  listClasses,
  NO_SURROUNDINGS,
  readSurroundings,
} from '../preview/label.ts';
import { type Finding, runCheck } from './checks.ts';
import { hasOtherWorkload, readsConfig } from './other-workloads.ts';
import { ifServed, withReferredTemplate } from '../cluster/workloads.ts';
import type { ProtectionRow, WorkloadState } from './protection-row.ts';
import {
  readWorkload,
  describeWorkload,
  describeOtherWorkloads,
  hasTemplate,
  findProblem,
} from './describe-workload.ts';
import { findApiReads } from './workload-gaps.ts';

const PAGE_SIZE = 500;

/** Leaves out kube-system and the operator's namespace, where no pod can be protected. */
export async function readProtection(
  cluster: Cluster,
  everywhere = false,
): Promise<readonly ProtectionRow[]> {
  const { kube } = cluster;
  const listAll = async <Raw, T>(
    resource: Resource,
    strip: (raw: Raw) => T,
  ): Promise<readonly T[]> => {
    const all: T[] = [];
    const path = pathIn(resource, everywhere ? null : cluster.namespace);
    for await (const { items } of listInPages<Raw>(kube, path, PAGE_SIZE))
      all.push(...items.map((item) => strip(item)));
    return all;
  };
  // Without the operator, the cluster does not know this kind.
  const policies = (await listPolicies(cluster, { everywhere }).catch(nullIf('UnknownKind'))) ?? [];
  const workloadLists = WORKLOADS.map(({ kind, ...resource }) =>
    ifServed(
      kind,
      listAll(resource, (raw: RawWorkload) => ({ ...raw, kind })),
    ),
  );
  const [pods, operatorNamespace, ...lists] = await Promise.all([
    listAll(PODS, (raw: RawPod) => ({ ...stripPod(raw), hasConfig: readsConfig(raw.spec) })),
    findOperatorNamespace(cluster),
    ...workloadLists,
  ]);
  const workloads = lists
    .flatMap((list) => list ?? [])
    .map((it, _, all) => withReferredTemplate(it, all))
    .filter(hasTemplate)
    .map((it) => readWorkload(it.kind, it));
  const examined = new Set(workloads.map((it) => `${it.namespace} ${it.workload.owner.key}`));
  const { classOf } = findSurroundings(await listClasses(cluster));
  const canBeProtected = (namespace: string) =>
    namespace !== 'kube-system' && namespace !== operatorNamespace;
  const livePods = pods.filter(({ terminating, phase }) => !terminating && phase !== 'ended');
  const podsByOwner = Map.groupBy(livePods, (pod) => `${pod.namespace} ${pod.owner?.key}`);
  const podsOf = ({ namespace, workload }: Pick<WorkloadState, 'namespace' | 'workload'>) =>
    podsByOwner.get(`${namespace} ${workload.owner.key}`) ?? [];
  // A broken workload without config may be the reason why the others fail.
  const shown = workloads.filter(
    (it) =>
      it.workload.readsConfig ||
      findApiReads({ ...it, policies: [], classOf }).length > 0 ||
      findProblem({ ...it, policies: [], pods: podsOf(it) }, it.workload.ref.name) !== null,
  );
  const otherPods = livePods.filter(
    (pod) => pod.hasConfig && hasOtherWorkload(pod, examined) && canBeProtected(pod.namespace),
  );
  const rows = describeOtherWorkloads(otherPods, policies);
  for (const [namespace, found] of Map.groupBy(shown, (it) => it.namespace)) {
    if (!canBeProtected(namespace)) continue;
    const namespaceObject = await getNamespace(cluster, namespace).catch(() => null);
    const namespaceLabels = namespaceObject && (namespaceObject.metadata.labels ?? {});
    const policiesOf = indexPolicies(
      policies.filter(({ metadata }) => metadata.namespace === namespace),
    );
    const needsPreview = ({ workload }: (typeof found)[number]) =>
      workload.readsConfig && policiesOf(workload).length === 0;
    const surroundings = found.some(needsPreview)
      ? await readSurroundings(cluster, namespace)
      : NO_SURROUNDINGS;
    for (const it of found) {
      rows.push(
        describeWorkload({
          ...it,
          namespaceLabels,
          classOf,
          policies: policiesOf(it.workload),
          pods: podsOf(it),
          preview: needsPreview(it) ? it.previewIn(surroundings) : undefined,
        }),
      );
    }
  }
  return rows.toSorted(
    (a, b) => a.namespace.localeCompare(b.namespace) || a.workload.localeCompare(b.workload),
  );
}

/** The workload has no policy, and the label would give it one. */
export function needsLabel({ isExamined, policies, gap }: ProtectionRow): boolean {
  return isExamined && policies.length === 0 && !gap?.isChosen;
}

export function checkProtection(cluster: Cluster): Promise<Finding> {
  return runCheck('each workload that reads config has a policy', async () => {
    const rows = await readProtection(cluster);
    const [first, ...others] = rows.filter(needsLabel);
    if (first === undefined) return null;
    return `${first.workload}${others.length > 0 ? ` and ${others.length} more have` : ' has'} none, so a bad edit reaches all pods: see kubectl reload status`;
  });
}
