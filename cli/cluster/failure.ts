/**
 * Collects the details that `kubectl reload get` and `wait` print after a failure: the app's own
 * error, and how to revert the change with the tool that made it, such as Helm or Argo CD.
 */

import type { CoreV1Event } from '@kubernetes/client-node';
import { targetContainer } from '../../crds/handles/handle.ts';
import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import type { ApiJson } from '../../lib/kube/api-types.ts';
import { type Metadata, pathOf } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { isByPerson } from '../../lib/model/reasons.ts';
import { decryptLog, type EncryptedLog } from '../../lib/policy/encrypted-log.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { hasOldCommands, hasUnusableHandle } from '../../lib/policy/protection.ts';
import { kinds } from '../../lib/sources/source-kinds.ts';
import { Problem } from '../../lib/text/problem.ts';
import { type AppLog, readFailedLog } from '../../lib/workloads/pod-log.ts';
import { isOtherOwner } from '../../lib/workloads/pod-owner.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { describeError } from '../terminal/outcome.ts';
import { type Cluster, listAll } from './cluster.ts';
import { findReload } from './objects.ts';
import { isReady, listPods } from './pods.ts';
import { findWorkload, formatWorkload, HELM_RELEASE } from './workloads.ts';

export type Failure = {
  /** A Problem says why the user does not get the log. */
  readonly log: AppLog | Problem | null;
  /** Why the kubelet could not mount a volume of the failed pod, such as a missing key. */
  readonly mountError: string | null;
  readonly nextStep: string;
};

const KUBELET_LAG_MS = 10_000;

/** A revert would bring back a value that may have leaked. */
const AFTER_REVOCATION = 'fix the change, but do not revert the Secret: its old value is revoked';

/**
 * Returns null unless an edit has failed, pods are failing, or a pod cannot mount its config.
 * Details that the user has no right to read are left out.
 */
export async function readFailure(cluster: Cluster, policy: ReloadPolicy): Promise<Failure | null> {
  const { phase, conditions = [] } = policy.status ?? {};
  if (phase === undefined || phase === 'Healthy') return null;
  // The failure is from before `off`. The advice to revert could now undo its fix.
  if (hasReason(policy, 'SwitchedOff')) return null;
  const pods = (await listPods(cluster, policy).catch(nullIf('Forbidden'))) ?? [];
  const mountError = await findMountError(cluster, policy, pods).catch(nullIf('Forbidden'));
  const reason = conditions.find(({ type }) => type === 'Ready')?.reason;
  const rollout = findFailedRollout(policy);
  const isChangeAtFault = rollout !== null || reason === 'PreflightFailed';
  const hasFailed = phase === 'Degraded' && (isChangeAtFault || reason === 'PodsFailing');
  if (!hasFailed && mountError === null) return null;

  const name = `${policy.metadata.name}-${rollout}`;
  const reload =
    rollout === null ? null : await findReload(cluster, name).catch(nullIf('Forbidden'));
  const advice = adviseRevert(await readChange(cluster, policy, reload, pods));
  return {
    log: await readAppLog(cluster, policy, reload?.status?.log, pods).catch(explainMissingLog),
    mountError,
    nextStep: sayNextStep(policy, isChangeAtFault, advice),
  };
}

function sayNextStep(policy: ReloadPolicy, isChangeAtFault: boolean, revert: string): string {
  if (hasReason(policy, 'SecretRevoked')) return AFTER_REVOCATION;
  if (hasOldCommands(policy))
    return `give the pods the present command: kubectl reload pin ${policy.metadata.name} -n ${policy.metadata.namespace}`;
  if (hasUnusableHandle(policy)) return 'correct spec.handle of the policy';
  return `${isChangeAtFault ? 'fix the change, or' : 'if the last change is the cause,'} ${revert}`;
}

/**
 * The number of the rollout in which the current sources or pod template failed. Null if there is
 * none, if the change has been reverted, or if a person aborted or undid it.
 */
function findFailedRollout({ status = {} }: ReloadPolicy): number | null {
  const { rollout = 0, quarantined = [], sourceRevision, stableRevision } = status;
  const { failed, releases } = rememberedIn(status);
  if (failed !== null) return isByPerson(failed.reason) ? null : rollout;
  const isReverted = sourceRevision === stableRevision && releases.every((it) => it.isPassed);
  const failure = quarantined.findLast(({ revision }) => revision === sourceRevision);
  if (isReverted || failure === undefined || isByPerson(failure.reason)) return null;
  return failure.rollout ?? null;
}

/**
 * Prefers the encrypted log that the operator kept in the Reload. Without it, reads the log of a
 * pod that has started and is not Ready.
 */
async function readAppLog(
  { kube, namespace }: Cluster,
  { spec }: ReloadPolicy,
  kept: EncryptedLog | undefined,
  pods: readonly Pod[],
): Promise<AppLog | null> {
  if (kept !== undefined) return { ...kept, lines: await decryptLog(kube, namespace, kept) };
  const failing = pods.find((pod) => !isReady(pod) && pod.begunAt !== undefined);
  if (failing === undefined) return null;
  const named = targetContainer(spec.handle);
  // The kubelet may notice an exit some seconds late.
  const since = (failing.unreadySince ?? 0) - KUBELET_LAG_MS;
  return await readFailedLog(kube, failing, { named, since });
}

type PodEvent = ApiJson<Required<Pick<CoreV1Event, 'message' | 'lastTimestamp'>>> & {
  readonly involvedObject: { readonly name: string };
};

/**
 * Searches the Events, because a pod's status does not show mount errors. An Event is kept for an
 * hour, even after its pod is gone.
 */
async function findMountError(
  { kube, namespace }: Cluster,
  { status = {} }: ReloadPolicy,
  pods: readonly Pod[],
): Promise<string | null> {
  const waiting = pods.filter(({ begunAt }) => begunAt === undefined).map(({ name }) => name);
  // The pods that failed may be gone.
  const failures = status.phase === 'Degraded' ? rememberedIn(status).podFailures : [];
  const names = new Set([...waiting, ...failures.map(({ pod }) => pod)]);
  if (names.size === 0) return null;
  const path = pathOf({ apiVersion: 'v1', plural: 'events' }, { namespace });
  // A StatefulSet reuses the names of its pods, so Events of earlier rollouts are left out.
  // The start time is rounded down, because Events have timestamps in whole seconds.
  const since = Math.floor(Date.parse(status.startTime ?? '') / 1000) * 1000 || 0;
  const readMessage = ({ involvedObject, lastTimestamp, message }: PodEvent) =>
    names.has(involvedObject.name) && Date.parse(lastTimestamp) >= since ? [message] : [];
  const query = { fieldSelector: 'reason=FailedMount' };
  const messages = (await listAll(kube, path, readMessage, { query })).flat();
  return messages.findLast((message) => /non-existent|not found/.test(message)) ?? null;
}

/** If an admission policy denied the request, only that policy's own message is kept. */
function explainMissingLog(error: unknown): Problem {
  return new Problem(describeError(error).replace(/^.* denied request: /, ''));
}

/** The last change of the sources or of the pod template, and the tool that made it. */
export type Change = {
  readonly namespace: string;
  /** The field manager that made the change. */
  readonly manager: string | undefined;
  readonly helmRelease: string | undefined;
  /** The workload, if its pod template has changed. */
  readonly workload: string | undefined;
  /** The sources differ from stable. */
  readonly hasEdit?: boolean;
  readonly policy: string;
};

/**
 * A GitOps tool applies the change again unless it is reverted in Git. `helm-controller` belongs to
 * Flux.
 */
const GITOPS_MANAGER = /^(argocd|kustomize-controller|helm-controller)/;

export function adviseRevert({
  namespace,
  manager = '',
  helmRelease = 'RELEASE',
  workload,
  hasEdit = false,
  policy,
}: Change): string {
  if (GITOPS_MANAGER.test(manager))
    return `revert the commit that ${manager} applied: git revert COMMIT`;
  // The user has to choose REVISION. By default, Helm goes back by one revision, and after two bad
  // upgrades in a row that would restore the first of them.
  if (manager === 'helm')
    return `go back to the last good revision in \`helm history\`: helm rollback ${helmRelease} -n ${namespace} REVISION`;
  const diff = `kubectl reload diff ${policy} -n ${namespace}`;
  if (workload !== undefined) {
    const undo = `kubectl rollout undo ${workload} -n ${namespace}`;
    // An undo restores no config, so the edit would get another canary.
    return hasEdit
      ? `revert the edit that \`${diff}\` shows, and then the template: ${undo}`
      : `roll it back: ${undo}`;
  }
  // A controller, such as External Secrets, would overwrite a revert by hand.
  const isByProgram = manager !== '' && !manager.startsWith('kubectl');
  if (isByProgram) return `revert the value where ${manager} gets it. To see the edit: ${diff}`;
  return `revert the edit that this command shows: ${diff}`;
}

type ManagedObject = { readonly metadata: Pick<Metadata, 'annotations' | 'managedFields'> };

/** Finds out which tool made the last change, from the Reload or else from `managedFields`. */
async function readChange(
  cluster: Cluster,
  policy: ReloadPolicy,
  reload: Reload | null,
  pods: readonly Pod[],
): Promise<Change> {
  // A release is a new pod template. Its owner, such as `Deployment web`, becomes `deployment/web`.
  const openRelease = rememberedIn(policy.status).releases.find(({ isPassed }) => !isPassed);
  const releasedWorkload = openRelease?.owner.toLowerCase().replace(' ', '/');
  const owner = policy.spec.targets.workload ?? pods[0]?.owner;
  const workload =
    releasedWorkload ??
    (owner && !isOtherOwner(owner) ? formatWorkload(owner.kind, owner.name) : undefined);
  const objects = await readChangeableObjects(cluster, policy, workload);
  const edits = listEdits(objects);
  const last = edits.at(-1);
  // A Reload records who edited the sources, but not who changed a pod template.
  const isEditorRecorded = reload !== null && reload.spec.revision !== reload.spec.from;
  return {
    namespace: cluster.namespace,
    policy: policy.metadata.name,
    manager: isEditorRecorded ? reload.spec.changedBy : last?.manager,
    // A source may belong to another Helm release, such as that of a database.
    helmRelease: edits.findLast(({ manager }) => manager === 'helm')?.helmRelease,
    workload: !isEditorRecorded && last?.isTemplate ? workload : releasedWorkload,
    hasEdit: policy.status?.sourceRevision !== policy.status?.stableRevision,
  };
}

/** The metadata of the sources, and then the workload. */
async function readChangeableObjects(
  cluster: Cluster,
  { status }: ReloadPolicy,
  workload: string | undefined,
): Promise<readonly ManagedObject[]> {
  const { kube, namespace } = cluster;
  const reads = (status?.observedSources ?? []).map(({ kind, name }) => {
    const path = pathOf({ apiVersion: 'v1', plural: kinds[kind].plural }, { namespace, name });
    return kube.get<ManagedObject>(path, { metadataOnly: true });
  });
  if (workload !== undefined) reads.push(findWorkload(cluster, workload));
  const objects = await Promise.all(reads.map((read) => read.catch(nullIf('Forbidden'))));
  return objects.filter((it) => it !== null);
}

/** `kubectl rollout restart` writes the pod template, but is never the change to take back. */
const RESTART_MANAGER = 'kubectl-rollout';

/** The last write of each manager to content or to a pod template, oldest first. */
export function listEdits(objects: readonly ManagedObject[]) {
  return objects
    .flatMap(listEditsOf)
    .filter(({ manager }) => manager !== RESTART_MANAGER)
    .toSorted((a, b) => a.time.localeCompare(b.time));
}

function listEditsOf({ metadata: { managedFields = [], annotations } }: ManagedObject) {
  const helmRelease = annotations?.[HELM_RELEASE];
  return managedFields.flatMap(({ manager, time = '', fieldsV1 = {} }) => {
    const isTemplate = 'f:template' in (fieldsV1['f:spec'] ?? {});
    const isContent = ['f:data', 'f:binaryData', 'f:stringData'].some((field) => field in fieldsV1);
    return isTemplate || isContent ? [{ manager, time, isTemplate, helmRelease }] : [];
  });
}
