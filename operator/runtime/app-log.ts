/** Quotes an app's log in a policy's status and in a Reload, to show why an edit failed. Text that could contain a Secret is left out or encrypted. */

import { handleKindIn, handleKeys, signalTarget } from '../../crds/handles/handle.ts';
import { firstLine, mayQuote } from '../../lib/text/one-line.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { hasSecret } from '../../lib/kube/pod-spec.ts';
import { selects } from '../../lib/kube/selector.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Observed } from '../observe/observe.ts';
import type { TargetPod, Millis, Progress } from '../../lib/model/situation.ts';
import type { Context } from './context.ts';
import type { PolicyEntry } from '../../lib/policy/read-policy.ts';
import { isErrorLine, MAX_BYTES, readFailedLog, readLog } from '../../lib/kube/pod-log.ts';
import { encryptLog } from '../../lib/policy/encrypted-log.ts';
import { isByPerson } from '../../lib/model/reasons.ts';

/** The most pods whose log is read in one reconcile. The other pods usually logged the same error. */
const MAX_LOGS_PER_RECONCILE = 3;
const MAX_LINE_LENGTH = 200;
/** A timestamp at the start of a line, such as `2026/12/19 18:04:11 `. */
const LEADING_TIMESTAMP = /^[-\d/:.,+TZ ]+ /;

/**
 * Adds a line of the app's log to the message of each pod that refused an edit.
 * An app that reloads on a signal or a file change reports errors only there.
 * If the log may not be read or quoted, the message names the command that shows it.
 */
export async function withAppLogs(
  observed: Observed,
  context: Pick<Context, 'kube' | 'policies' | 'cache' | 'now'>,
): Promise<Observed> {
  const { policy, situation } = observed;
  const { uid } = policy.metadata;
  // Some kinds of handle, such as an HTTP call, get an answer from the app. Their refusals need no log.
  const refusingPods = handleKindIn(policy.spec.handle)?.kind.respondsAfterReload
    ? []
    : situation.pods.filter(({ refused }) => refused !== null);
  if (refusingPods.length === 0) {
    context.cache.appLogs.delete(uid);
    return observed;
  }
  const cachedHints = context.cache.appLogs.get(uid);
  let readsLeft = MAX_LOGS_PER_RECONCILE;
  const hints = await Promise.all(
    refusingPods.map(async (pod) => {
      const key = attemptKeyOf(pod);
      const cached = cachedHints?.get(key);
      if (cached !== undefined) return [key, cached] as const;
      const mayRead = readsLeft > 0;
      readsLeft -= 1;
      return [key, await logHintFor(pod, observed, mayRead, context)] as const;
    }),
  );
  const hintsByAttempt = new Map(hints);
  // The log is read once for each attempt, so that the message stays the same between reconciles.
  context.cache.appLogs.set(uid, hintsByAttempt);
  const pods = situation.pods.map((pod) => {
    const hint = pod.refused && hintsByAttempt.get(attemptKeyOf(pod));
    return hint
      ? { ...pod, refused: { ...pod.refused, message: `${pod.refused.message}; ${hint}` } }
      : pod;
  });
  return { ...observed, situation: { ...situation, pods } };
}

function attemptKeyOf({ uid, refused }: TargetPod): string {
  return `${uid} ${refused?.revision} ${refused?.attempt}`;
}

/** The text to add to the pod's refusal: an error line of its log, or else the kubectl command that shows the log. */
async function logHintFor(
  { uid, name, refused }: TargetPod,
  { policy, pods }: Observed,
  mayRead: boolean,
  { kube, policies, now }: Pick<Context, 'kube' | 'policies' | 'now'>,
): Promise<string> {
  const pod = pods.get(uid);
  const container = signalTarget(policy.spec.handle)?.container ?? pod?.containers[0]?.name ?? '';
  const askedAt = refused?.askedAt;
  const isQuotable =
    mayRead && askedAt !== undefined && pod !== undefined && mayQuoteLog(pod, policies);
  const line = isQuotable ? await findErrorLine(kube, pod, container, now() - askedAt) : null;
  return line === null
    ? `kubectl logs -n ${policy.metadata.namespace} ${name} -c ${container} may say why`
    : `its log says: ${line}`;
}

/**
 * Keeps the last log lines of a container that failed on the candidate, for the rollout's Reload.
 * It runs in the reconcile in which the candidate fails, before the rollback removes the pod.
 */
export async function keepFailedLog(
  { policy, pods, situation }: Observed,
  progress: Progress,
  { kube, policies, cache }: Pick<Context, 'kube' | 'policies' | 'cache'>,
): Promise<void> {
  const { rollout } = progress;
  const candidate = newlyFailedCandidate(situation.progress, progress);
  if (candidate === null) return;
  const isOnCandidate = ({ pin, running, refused }: TargetPod) =>
    pin?.on?.includes(candidate) === true ||
    running?.revision === candidate ||
    refused?.revision === candidate;
  const canaries = situation.pods.filter(isOnCandidate);
  const failing = canaries.find(({ ready, refused }) => !ready || refused !== null);
  const chosen = failing ?? canaries[0];
  const pod = chosen && pods.get(chosen.uid);
  const log = pod && (await readFailedLog(kube, pod).catch(() => null));
  if (!log || log.lines.length === 0) return;
  const logs = mayQuoteLog(pod, policies) ? cache.failedLogs : cache.logsToEncrypt;
  logs.set(policy.metadata.uid, { rollout, log });
}

/** Encrypts a failed log that could contain a Secret. It runs after the rollback has begun, and an error only loses the log. */
export async function encryptFailedLog(
  { policy: { metadata } }: Observed,
  { kube, cache, reloads, log }: Pick<Context, 'kube' | 'cache' | 'reloads' | 'log'>,
): Promise<void> {
  const { uid, namespace, name } = metadata;
  const failed = cache.logsToEncrypt.get(uid);
  const reload = failed && reloads.get(`${namespace}/${name}-${failed.rollout}`);
  if (!reload) return;
  cache.logsToEncrypt.delete(uid);
  try {
    cache.failedLogs.set(uid, {
      ...failed,
      log: await encryptLog(kube, reload.metadata, failed.log),
    });
  } catch (error) {
    // The message of an admission webhook could quote the key.
    const reason = error instanceof KubeError ? error.reason : 'Unknown';
    log.warn({ policy: `${namespace}/${name}`, reason }, 'could not create a LogKey');
  }
}

/** The candidate, if it fails in this reconcile. Null also if a person took it back. */
function newlyFailedCandidate(before: Progress | null, after: Progress): string | null {
  if (before?.rollout !== after.rollout) return null;
  if (before.failed !== null) return null;
  const failure = after.failed ?? after.quarantined.findLast((it) => it.rollout === after.rollout);
  return failure === undefined || isByPerson(failure.reason) ? null : before.candidate;
}

/** Log lines go into a status. So a log is quoted only if the app can know no Secret. */
function mayQuoteLog(pod: Pod, policies: Context['policies']): boolean {
  return (
    !hasSecret(pod) && policies.list(pod.namespace).every((entry) => givesNoSecret(entry, pod))
  );
}

/** Whether the policy gives no Secret to the pod. False if this version cannot parse the policy. */
function givesNoSecret(entry: PolicyEntry, pod: Pod): boolean {
  if (entry.kind === 'unreadable') return false;
  const { targets, handle } = entry.policy.spec;
  return !selects(targets, pod) || (mayQuote(entry.policy) && handleKeys(handle).length === 0);
}

/** The first log line that looks like an error, or null. It also reads the previous container's log: the edit may have crashed the app. */
async function findErrorLine(
  kube: Pick<Kube, 'watch'>,
  pod: Pod,
  container: string,
  agoMs: Millis,
): Promise<string | null> {
  // `sinceSeconds` is relative, so the node's clock may differ from ours.
  const query = { container, sinceSeconds: Math.ceil(agoMs / 1000) + 1, limitBytes: MAX_BYTES };
  for (const previous of [false, true]) {
    // The log line is optional, so a missing right, a missing container or a timeout is ignored.
    const text = await readLog(kube, pod, { ...query, previous }).catch(() => '');
    const line = text.split('\n').find(isErrorLine);
    if (line !== undefined) return firstLine(line.replace(LEADING_TIMESTAMP, ''), MAX_LINE_LENGTH);
  }
  return null;
}
