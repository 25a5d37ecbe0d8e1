/**
 * Reads which workloads of a cluster are protected. `kubectl reload status` prints the rows, and
 * `doctor` sums them up.
 */

import pLimit from 'p-limit';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Labels, PODS, pathIn } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { indexPolicies } from '../../lib/policy/protection.ts';
import { type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import { type Cluster, listAll } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { createNamespaceLookup, listExcludedNamespaces } from '../cluster/operators.ts';
import { listWorkloads } from '../cluster/workloads.ts';
import { lookUpClasses, readSurroundings, type Surroundings } from '../manifests/surroundings.ts';
import { type Finding, runCheck, undecided } from './checks.ts';
import {
  describeOtherWorkloads,
  describeWorkload,
  findProblem,
  hasTemplate,
  type ListedWorkload,
  readWorkload,
} from './describe-workload.ts';
import { readJobs } from './jobs.ts';
import { hasOtherWorkload, readsConfig } from './other-workloads.ts';
import type { ProtectionRow, WorkloadState } from './protection-row.ts';
import { findStrandedPods } from './stranded-pods.ts';
import { findApiReads } from './workload-gaps.ts';

const MAX_NAMESPACES_AT_ONCE = 16;

type WorkloadWithPods = ListedWorkload & Pick<WorkloadState, 'pods' | 'classOf'>;

/** Leaves out the namespaces of {@link listExcludedNamespaces}. */
export async function readProtection(
  cluster: Cluster,
  everywhere = false,
): Promise<readonly ProtectionRow[]> {
  const scope = everywhere ? null : cluster.namespace;
  // Without the operator, the cluster does not know this kind.
  const policies = (await listPolicies(cluster, { everywhere }).catch(nullIf('UnknownKind'))) ?? [];
  const [allWorkloads, pods, excluded] = await Promise.all([
    listWorkloads(cluster, { everywhere }),
    listLivePods(cluster, scope),
    listExcludedNamespaces(cluster),
  ]);
  const workloads = allWorkloads.filter(hasTemplate).map((it) => readWorkload(it.kind, it));
  const classOf = await lookUpClasses(cluster);
  const canBeProtected = ({ namespace }: { readonly namespace: string }) =>
    !excluded.has(namespace);

  // Pods that belong to none of the listed workloads get rows of their own.
  const listedKeys = new Set(workloads.map(ownerKey));
  const otherPods = pods.filter((pod) => pod.hasConfig && hasOtherWorkload(pod, listedKeys));
  const rows = describeOtherWorkloads(otherPods.filter(canBeProtected), policies);
  rows.push(...(await readJobs(cluster, scope, pods)).filter(canBeProtected));

  const podsByOwner = Map.groupBy(pods, (pod) => `${pod.namespace} ${pod.owner?.key}`);
  const shown = workloads
    .filter(canBeProtected)
    .map((it) => ({ ...it, classOf, pods: podsByOwner.get(ownerKey(it)) ?? [] }))
    .filter(needsRow);
  const policiesIn = Map.groupBy(policies, ({ metadata }) => metadata.namespace);
  const findNamespace = createNamespaceLookup(cluster);
  const described = await pLimit(MAX_NAMESPACES_AT_ONCE).map(
    Map.groupBy(shown, (it) => it.namespace),
    async ([name, inNamespace]) => {
      const found = await findNamespace({ name }).catch(() => null);
      const namespace = { name, labels: found && (found.metadata.labels ?? {}) };
      return await describeNamespace(cluster, namespace, inNamespace, policiesIn.get(name) ?? []);
    },
  );
  rows.push(...described.flat());

  return rows.toSorted(
    (a, b) => a.namespace.localeCompare(b.namespace) || a.workload.localeCompare(b.workload),
  );
}

function ownerKey({ namespace, workload }: ListedWorkload): string {
  return `${namespace} ${workload.owner.key}`;
}

/** A broken workload gets a row even without config: it may be the reason why the others fail. */
function needsRow(listed: WorkloadWithPods): boolean {
  const state = { ...listed, policies: [] };
  const usesConfig = state.workload.readsConfig || findApiReads(state).length > 0;
  return usesConfig || findProblem(state, state.workload.ref.name) !== null;
}

/** One row for each workload. Without a policy, the row previews what the label would do. */
async function describeNamespace(
  cluster: Cluster,
  { name: namespace, labels: namespaceLabels }: { name: string; labels: Labels | null },
  workloads: readonly WorkloadWithPods[],
  policies: readonly ReloadPolicy[],
): Promise<readonly ProtectionRow[]> {
  const policiesOf = indexPolicies(policies);
  const needsPreview = ({ workload }: ListedWorkload) =>
    workload.readsConfig && policiesOf(workload).length === 0;
  let surroundings: Promise<Surroundings> | undefined;
  const readOnce = () => (surroundings ??= readSurroundings(cluster, namespace));
  const rows: ProtectionRow[] = [];
  for (const it of workloads) {
    const state = { ...it, namespaceLabels, policies: policiesOf(it.workload) };
    const preview = needsPreview(it) ? it.previewIn(await readOnce()) : undefined;
    const row = describeWorkload({ ...state, preview });
    rows.push({ ...row, gap: (await findStrandedPods(cluster, state, readOnce)) ?? row.gap });
  }
  return rows;
}

async function listLivePods({ kube }: Cluster, namespace: string | null) {
  const strip = (raw: RawPod) => ({ ...stripPod(raw), hasConfig: readsConfig(raw.spec) });
  const pods = await listAll(kube, pathIn(PODS, namespace), strip);
  return pods.filter(({ terminating, phase }) => !terminating && phase !== 'ended');
}

/** The workload has no policy, and the label would give it one. */
export function needsLabel({ isExamined, policies, gap }: ProtectionRow): boolean {
  return isExamined && policies.length === 0 && !gap?.isChosen;
}

/** Fails only if the label would help. Other workloads without a policy count as unknown. */
export async function checkProtection(cluster: Cluster): Promise<Finding> {
  const title = 'each workload that reads config has a policy';
  const exclusion = (await listExcludedNamespaces(cluster)).get(cluster.namespace);
  if (exclusion !== undefined) return undecided(title, exclusion);
  let rows: readonly ProtectionRow[] = [];
  const finding = await runCheck(title, async () => {
    rows = await readProtection(cluster);
    const [first, ...others] = rows.filter(needsLabel);
    if (first === undefined) return null;
    const verb = others.length > 0 ? `and ${others.length} more have` : 'has';
    return `${first.workload} ${verb} none, so a bad edit reaches all pods: see kubectl reload status`;
  });
  const [first, ...others] = rows.filter(
    ({ policies, gap }) => policies.length === 0 && !gap?.readsNoConfig,
  );
  if (finding.problem !== null || first === undefined) return finding;
  const more = others.length > 0 ? ` and ${others.length} more` : '';
  return undecided(
    title,
    `see kubectl reload status for ${first.workload} (${first.gap?.message})${more}`,
  );
}
