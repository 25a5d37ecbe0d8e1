/**
 * Judges workloads for `kubectl reload wait`. Right after a `helm upgrade` or a `kubectl apply`, a
 * policy's status may still describe the previous pod template. So each verdict is checked against
 * the workload's own status.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { pathOf } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { indexPolicies, readProtectable } from '../../lib/policy/protection.ts';
import { PROTECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import { stripTemplate } from '../../lib/workloads/templates.ts';
import { ownsPodsDirectly } from '../../lib/workloads/workload-id.ts';
import { stripWorkload } from '../../lib/workloads/workloads.ts';
import { type Cluster, listAll } from './cluster.ts';
import { listPolicies } from './objects.ts';
import { getNamespace } from './operators.ts';
import { listPods } from './pods.ts';
import {
  type Goal,
  isPending,
  judgeProgress,
  type Progress,
  readSourceVersions,
  type SourceVersions,
} from './progress.ts';
import { formatWorkload, listWorkloads, type NamedWorkload, releaseOf } from './workloads.ts';

export type WorkloadProgress = {
  readonly name: string;
  readonly policy: ReloadPolicy | null;
  readonly progress: Progress;
};

/** One entry for each policy of each workload, and one for a workload without a policy. */
export async function judgeRelease(
  cluster: Cluster,
  release: string,
  goal: Goal = 'succeeded',
): Promise<readonly WorkloadProgress[]> {
  const workloads = (await listWorkloads(cluster)).filter((it) => releaseOf(it) === release);
  if (workloads.length === 0)
    throw new Error(`the release ${release} has no workload in the namespace ${cluster.namespace}`);
  // The policies are read second, so that their status is not older than the workloads.
  const policiesOf = indexPolicies(await listPolicies(cluster));
  const entries = workloads.flatMap((workload) => {
    const policies = policiesOf(readProtectable(workload.kind, workload));
    return (policies.length > 0 ? policies : [null]).map(async (policy) => ({
      name: formatWorkload(workload.kind, workload.metadata.name),
      policy,
      progress: await (policy
        ? judgeWithPolicy(cluster, workload, policy, goal)
        : judgeWithoutPolicy(cluster, workload)),
    }));
  });
  return await Promise.all(entries);
}

/**
 * The verdict of one policy. An older change must not block it, so a workload counts only while its
 * controller is bringing in a new template. Without the right to list workloads, the policy alone
 * decides.
 */
export async function judgePolicy(
  cluster: Cluster,
  policy: ReloadPolicy,
  versions: SourceVersions,
  goal: Goal,
): Promise<Progress> {
  const progress = judgeProgress(policy, versions, { goal });
  if (isPending(progress) || goal === 'undone') return progress;
  const all = (await listWorkloads(cluster).catch(nullIf('Forbidden'))) ?? [];
  const policiesOf = indexPolicies([policy]);
  const changing = all.filter(
    (it) => isUpdating(it) && policiesOf(readProtectable(it.kind, it)).length > 0,
  );
  const verdicts = await Promise.all(
    changing.map((workload) => checkVerdict(cluster, workload, policy, progress)),
  );
  return verdicts.find(({ kind }) => kind === 'failed') ?? verdicts[0] ?? progress;
}

function isUpdating(workload: NamedWorkload): boolean {
  const { wanted, isChanging, isOnDelete, isPaused } = stripWorkload(workload.kind, workload);
  if (isChanging) return true;
  if (isOnDelete || isPaused) return false;
  // An only pod counts as updated as soon as it exists.
  return !isUpdated(workload, wanted) || (wanted > 0 && countPods(workload).available === 0);
}

async function judgeWithPolicy(
  cluster: Cluster,
  workload: NamedWorkload,
  policy: ReloadPolicy,
  goal: Goal,
): Promise<Progress> {
  const versions = await readSourceVersions(cluster, policy);
  const progress = judgeProgress(policy, versions, { hasWorkload: true, goal });
  return isPending(progress) ? progress : await checkVerdict(cluster, workload, policy, progress);
}

/** Takes the policy's verdict, unless the workload shows that it is premature or out of date. */
async function checkVerdict(
  cluster: Cluster,
  workload: NamedWorkload,
  policy: ReloadPolicy,
  progress: Progress,
): Promise<Progress> {
  const unfinished = findUnfinished(workload);
  if (unfinished?.kind === 'unseen') return unfinished;
  // Even if the policy is done, the workload's controller may still be updating pods.
  if (progress.kind !== 'failed')
    return unfinished === null ? progress : await withTrouble(cluster, policy, unfinished);

  if (await isFailedTemplateReplaced(cluster, workload, policy))
    return { kind: 'unseen', message: 'the operator has not judged the new pod template yet' };
  // The failing pods may be old ones, which this upgrade is about to fix. So while the workload is
  // updating, keep waiting unless a pod of the new template fails too.
  const arePodsFailing = policy.status?.conditions?.some(({ reason }) => reason === 'PodsFailing');
  if (!arePodsFailing || unfinished?.kind !== 'waits') return progress;
  const isAtFault = await hasFailingNewPod(cluster, workload, policy);
  return isAtFault ? progress : { ...progress, kind: 'waits' };
}

/** A new image alone has no rollout of ours, so only the pods tell why it does not come up. */
async function withTrouble(
  cluster: Cluster,
  policy: ReloadPolicy,
  unfinished: Progress,
): Promise<Progress> {
  const pods = (await listPods(cluster, policy).catch(nullIf('Forbidden'))) ?? [];
  const [cause] = pods.flatMap(({ name, trouble }) =>
    trouble ? `${name}: ${trouble.message}` : [],
  );
  return cause ? { ...unfinished, message: `${unfinished.message} (${cause})` } : unfinished;
}

/** Whether a pod of the newest template is failing. Unscheduled pods do not count. */
async function hasFailingNewPod(
  cluster: Cluster,
  workload: NamedWorkload,
  policy: ReloadPolicy,
): Promise<boolean> {
  const newest = await findNewestTemplate(cluster, workload);
  const pods = (await listPods(cluster, policy).catch(nullIf('Forbidden'))) ?? [];
  const newPods = pods.filter((it) => it.templateHash && newest?.name.endsWith(it.templateHash));
  return newPods.some(({ node, trouble }) => node !== null && trouble !== undefined);
}

async function judgeWithoutPolicy(cluster: Cluster, workload: NamedWorkload): Promise<Progress> {
  const unfinished = findUnfinished(workload);
  if (unfinished !== null) return unfinished;
  const { readsConfig, isOptedOut } = readProtectable(workload.kind, workload);
  if (!readsConfig) return { kind: 'succeeded', message: 'it reads no config' };
  if (isOptedOut) return { kind: 'succeeded', message: 'it opts out of protection' };
  const namespace = await getNamespace(cluster, cluster.namespace).catch(nullIf('Forbidden'));
  const willGetPolicy = namespace?.metadata.labels?.[PROTECT_LABEL] === 'true';
  return { kind: willGetPolicy ? 'unseen' : 'unprotected', message: 'it has no policy' };
}

/** Null if the workload's controller has finished, as in `kubectl rollout status`. */
function findUnfinished(workload: NamedWorkload): Progress | null {
  const { wanted, isChanging, isOnDelete, isPaused } = stripWorkload(workload.kind, workload);
  if (isChanging) return { kind: 'unseen', message: 'its controller has not seen the change yet' };
  const { updated, available } = countPods(workload);
  const hasNewPods = isUpdated(workload, wanted);
  if (hasNewPods && available >= wanted) return null;
  const message = `${updated} of ${wanted} pods are updated, and ${available} are available`;
  if (!hasNewPods && (isOnDelete || isPaused)) {
    const cause = isPaused ? 'it is paused' : 'its strategy is OnDelete';
    return {
      kind: 'unprotected',
      message: `${cause}, so its new template is not judged: ${message}`,
    };
  }
  const isStuck = workload.status?.conditions?.some(
    (it) => it.reason === 'ProgressDeadlineExceeded',
  );
  return isStuck
    ? { kind: 'failed', message: `its progress deadline has passed: ${message}` }
    : { kind: 'waits', message };
}

/** A StatefulSet does not update pods below its partition. `total` includes old surplus pods. */
function isUpdated(workload: NamedWorkload, wanted: number): boolean {
  const { updated, total } = countPods(workload);
  const partition = workload.spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
  return updated >= Math.max(wanted, total) - partition;
}

/** A DaemonSet names its counts differently from a Deployment or StatefulSet. */
function countPods({ status = {} }: NamedWorkload) {
  return {
    updated: status.updatedReplicas ?? status.updatedNumberScheduled ?? 0,
    available: status.availableReplicas ?? status.numberAvailable ?? 0,
    total: status.replicas ?? 0,
  };
}

/** Right after a fix or a rollback, the status still reports the failure of the template before. */
async function isFailedTemplateReplaced(
  cluster: Cluster,
  workload: NamedWorkload,
  { status }: ReloadPolicy,
): Promise<boolean> {
  const failed = rememberedIn(status).releases.find(
    ({ owner, isPassed }) => owner === `${workload.kind} ${workload.metadata.name}` && !isPassed,
  );
  if (failed === undefined) return false;
  const newest = await findNewestTemplate(cluster, workload);
  return newest !== undefined && newest.name !== failed.template;
}

async function findNewestTemplate({ kube, namespace }: Cluster, { kind, metadata }: NamedWorkload) {
  const plural = ownsPodsDirectly({ kind }) ? 'controllerrevisions' : 'replicasets';
  const path = pathOf({ apiVersion: 'apps/v1', plural }, { namespace });
  const [newest] = (await listAll(kube, path, stripTemplate))
    .filter(({ ownerUid }) => ownerUid === metadata.uid)
    .toSorted((a, b) => b.number - a.number);
  return newest;
}
