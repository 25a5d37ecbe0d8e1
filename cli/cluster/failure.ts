/**
 * Reads the evidence that the status of a failed policy lacks, with the user's own rights: the
 * app's error, and the tool that made the change. lib/policy/explain.ts makes the words.
 */

import type { CoreV1Event } from '@kubernetes/client-node';
import { targetContainer } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import type { ApiJson } from '../../lib/kube/api-types.ts';
import { EVENTS, pathOf } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { isByPerson } from '../../lib/model/reasons.ts';
import { decryptLog, type EncryptedLog } from '../../lib/policy/encrypted-log.ts';
import {
  type Evidence,
  type Explanation,
  explain,
  isCauseInLog,
} from '../../lib/policy/explain.ts';
import { readChange } from '../../lib/policy/last-edit.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { readSecretMask } from '../../lib/sources/secret-mask.ts';
import { mayQuote, oneLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import {
  type AppLog,
  findCauseLine,
  findFailedContainer,
  readFailedLog,
} from '../../lib/workloads/pod-log.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { describeError } from '../terminal/outcome.ts';
import { type Cluster, listAll } from './cluster.ts';
import { findReload } from './objects.ts';
import { isReady, listPods } from './pods.ts';

/** `log` is null unless the user may read it. */
export type ReadExplanation = Explanation & {
  readonly log: AppLog | null;
  /** There is a log, but it may show a Secret, and the user has not asked for it. */
  readonly isLogWithheld?: true;
};

type ReadOptions = Pick<Evidence, 'isOnPage'> & {
  /** The output may reach people who have no right to the pod's log, as in a pipeline. */
  readonly hidesLog?: boolean;
  /** The user has asked for the log, even if it may show a Secret. */
  readonly isLogRequested?: boolean | undefined;
};

const KUBELET_LAG_MS = 10_000;

/**
 * Details that the user has no right to read are left out. `knownPods`, the policy's pods, may save
 * a list of all pods in the namespace.
 */
export async function readExplanation(
  cluster: Cluster,
  policy: ReloadPolicy,
  { isOnPage, hidesLog = false, isLogRequested }: ReadOptions = {},
  knownPods?: readonly Pod[],
): Promise<ReadExplanation> {
  const { phase, conditions = [] } = policy.status ?? {};
  const plain = { ...explain(policy, { isOnPage }), log: null };
  // A failure from before `off` is out of date. The advice to revert could now undo its fix.
  if (phase === undefined || phase === 'Healthy' || hasReason(policy, 'SwitchedOff')) return plain;
  const pods = knownPods ?? (await listPods(cluster, policy).catch(nullIf('Forbidden'))) ?? [];
  const mountError = await findMountError(cluster, policy, pods).catch(nullIf('Forbidden'));
  const mountErrors = mountError === null ? [] : [oneLine(mountError)];
  const reason = conditions.find(({ type }) => type === 'Ready')?.reason;
  const hasFailed =
    findFailedRollout(policy) !== null || reason === 'PreflightFailed' || reason === 'PodsFailing';
  // No pod has got an edit that preflight has held.
  const options = { isOnPage, isLogRequested, hidesLog: hidesLog || reason === 'PreflightFailed' };
  const found = hasFailed ? await readFailure(cluster, policy, pods, options) : plain;
  return { ...found, details: [...mountErrors, ...found.details] };
}

export async function readFailure(
  cluster: Cluster,
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { isOnPage, hidesLog, isLogRequested }: ReadOptions,
): Promise<ReadExplanation> {
  const { name, namespace } = policy.metadata;
  const rollout = findFailedRollout(policy);
  const reload =
    rollout === null
      ? null
      : await findReload(cluster, `${name}-${rollout}`).catch(nullIf('Forbidden'));
  const change = await readChange(cluster.kube, policy, reload, pods[0]?.owner);
  const crash = findCrash(policy, pods, rollout);
  const clauses = policy.status?.reasons?.flatMap((it) => it.clauses ?? []) ?? [];
  const hasExitCode = clauses.some(({ kind }) => kind === 'Exit');
  const explainWith = (appLine: string | undefined, notes: readonly string[] = []) => {
    const explanation = explain(policy, { change, isOnPage, appLine });
    const exits =
      crash === null || hasExitCode
        ? []
        : [`Container ${crash.container} exited with code ${crash.code}.`];
    return { ...explanation, details: [...exits, ...explanation.details, ...notes] };
  };
  const withoutLog = (...notes: readonly string[]) => ({
    ...explainWith(undefined, notes),
    log: null,
  });
  if (hidesLog)
    return isCauseInLog(policy)
      ? withoutLog(`To see the app's own error, run kubectl reload get ${name} -n ${namespace}`)
      : withoutLog();
  const log = await readAppLog(cluster, policy, reload?.status?.log, pods, crash).catch(
    explainMissingLog,
  );
  if (log instanceof Problem) return withoutLog(log.message);
  if (log !== null && !log.isMasked && !isLogRequested) {
    const command = ` To see it, run kubectl reload get ${name} -n ${namespace} --show-log`;
    const note = `The app's log may show a Secret that we cannot hide.${isOnPage ? '' : command}`;
    return { ...withoutLog(note), isLogWithheld: true };
  }
  const appLine = findCauseLine(log?.lines ?? []);
  return { ...explainWith(appLine), log };
}

type Crash = {
  readonly pod: Pod;
  readonly container: string;
  readonly code: number;
  readonly at: number;
};

/**
 * The exit of a failed pod's container during the rollout. The sidecar reports a crash before the
 * kubelet does, so the failure's message may lack the exit code.
 */
function findCrash(
  { spec, status = {} }: ReloadPolicy,
  pods: readonly Pod[],
  rollout: number | null,
): Crash | null {
  const failure = status.quarantined?.findLast((it) => it.rollout === rollout);
  if (failure === undefined || rollout !== status.rollout) return null;
  const [first] = rememberedIn(status).podFailures;
  const pod = pods.find(({ name }) => name === first?.pod);
  if (pod === undefined) return null;
  const since = Date.parse(status.startTime ?? '');
  const named = targetContainer(spec.handle);
  const { container, exit } = findFailedContainer(pod, { named, since });
  if (container === undefined || exit === undefined) return null;
  const isLater = exit.at > Date.parse(failure.failureTime) + KUBELET_LAG_MS;
  return isLater ? null : { pod, container: container.name, code: exit.code, at: exit.at };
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
 * pod that has crashed in the rollout, or else of one that has started and is not Ready.
 */
async function readAppLog(
  { kube, namespace }: Cluster,
  policy: ReloadPolicy,
  kept: EncryptedLog | undefined,
  pods: readonly Pod[],
  crash: Crash | null,
): Promise<AppLog | null> {
  if (kept !== undefined)
    return { ...kept, isMasked: kept.masked, lines: await decryptLog(kube, namespace, kept) };
  const pod = crash?.pod ?? pods.find((it) => !isReady(it) && it.begunAt !== undefined);
  if (pod === undefined) return null;
  const named = crash?.container ?? targetContainer(policy.spec.handle);
  // The kubelet may notice an exit some seconds late.
  const since = crash?.at ?? (pod.unreadySince ?? 0) - KUBELET_LAG_MS;
  const { mask, isMasked } = await readSecretMask(kube, pod);
  const log = await readFailedLog(kube, pod, { named, since }, undefined, mask);
  // Only the operator knows the values that it has sent to a sidecar.
  const hasSentSecret = (pod.managed || pod.sidecars !== undefined) && !mayQuote(policy);
  return { ...log, isMasked: isMasked && !hasSentSecret };
}

/** The log that the operator has kept for a failed rollout, or why it cannot be shown. */
export type PastLog = Pick<AppLog, 'lines'> | { readonly message: string };

export async function readPastLog(cluster: Cluster, reloadName: string): Promise<PastLog> {
  const kept = (await findReload(cluster, reloadName))?.status?.log;
  if (kept === undefined) return { message: 'The log is no longer kept.' };
  const lines = await decryptLog(cluster.kube, cluster.namespace, kept).catch(explainMissingLog);
  return lines instanceof Problem ? { message: lines.message } : { lines };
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
  const path = pathOf(EVENTS, { namespace });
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
  const cause = describeError(error).replace(/^.* denied request: /, '');
  return new Problem(`The app's log is not shown: ${oneLine(cause)}`);
}
