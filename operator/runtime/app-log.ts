/**
 * Helps to find the log of an app that failed on an edit. Any log may contain credentials, so the
 * status only names the command that shows it, and the Reload keeps it encrypted.
 */

import { checkOf, commandOf, handleKindIn, targetContainer } from '../../crds/handles/handle.ts';
import type { Command } from '../../crds/handles/handle-kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sidecarOf } from '../../lib/inject/claim.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { clause, joinMessages } from '../../lib/model/clauses.ts';
import type { Measured, Progress, TargetPod } from '../../lib/model/situation.ts';
import { encryptLog } from '../../lib/policy/encrypted-log.ts';
import { REFUSAL_FILE } from '../../lib/protocol/command-loop.ts';
import { readSecretMask } from '../../lib/sources/secret-mask.ts';
import { mayQuote } from '../../lib/text/one-line.ts';
import { findFailedContainer, readFailedLog } from '../../lib/workloads/pod-log.ts';
import { commandMountPath } from '../../lib/workloads/pod-marks.ts';
import { hasSecret } from '../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { listCanaries } from '../act/rollout-notes.ts';
import type { Observed } from '../observe/observe.ts';
import type { Context } from './context.ts';
import { findNewFailure } from './new-failure.ts';

/**
 * Adds `kubectl logs` to each pod that refused an edit, or whose app has exited in the rollout. An
 * app that reloads on a signal or a file change reports errors only in its log, and so does any app
 * that exits.
 */
export function withLogCommands(observed: Observed): Observed {
  const { policy, situation } = observed;
  const hasAppAnswered = handleKindIn(policy.spec.handle)?.kind.respondsAfterReload;
  const runsCommand = listHandleCommands(policy).length > 0;
  const pods = situation.pods.map((pod): TargetPod => {
    const { refused, pin, startedAt, endedAt } = pod;
    const mayHaveExited = pin === undefined && (startedAt.length > 1 || endedAt.length > 0);
    const cached = refused !== null || mayHaveExited ? observed.pods.get(pod.uid) : undefined;
    if (cached === undefined) return pod;

    const { container, exit } = findFailedContainer(cached, describeSuspicion(observed, pod));
    const isDown = exit !== undefined || refused?.isAppDown === true;
    const hasCommandFailed = runsCommand && refused?.isUnfired === true;
    if (!isDown && hasCommandFailed) return withOutputCommand(pod, cached, policy);
    if (container === undefined || (!isDown && hasAppAnswered)) return pod;
    // By the time a person reads this, the kubelet has restarted the container.
    const command = `kubectl logs -n ${cached.namespace} ${pod.name} -c ${container.name}${isDown ? ' --previous' : ''}`;
    const cause = exit
      ? [clause('Exit', `container ${container.name} exited with code ${exit.code}`)]
      : [];
    const said = joinMessages([...cause, clause('Log', `${command} may say why`)]);
    return {
      ...pod,
      ...(exit && { exit: { at: exit.at, ...said } }),
      refused: refused && { ...refused, ...joinMessages([refused, said]) },
    };
  });
  return { ...observed, situation: { ...situation, pods } };
}

/** The message quotes no output if the pod has a Secret. The output then stays in the container. */
function withOutputCommand(pod: TargetPod, cached: Pod, policy: ReloadPolicy): TargetPod {
  const { refused, name } = pod;
  const sidecar = sidecarOf(policy)(cached);
  if (refused === null || sidecar === null || (!hasSecret(cached) && mayQuote(policy))) return pod;
  const byContainer = Map.groupBy(listHandleCommands(policy), (it) => it.container);
  const command = Array.from(byContainer, ([container, commands]) => {
    const files = commands.map((it) => `${commandMountPath(sidecar, it)}/${REFUSAL_FILE}`);
    return `kubectl exec -n ${cached.namespace} ${name} -c ${container} -- tail ${files.join(' ')}`;
  }).join(' or ');
  return { ...pod, refused: { ...refused, ...joinMessages([refused, `${command} may say why`]) } };
}

function listHandleCommands({ spec: { handle } }: ReloadPolicy): readonly Command[] {
  return [checkOf(handle), commandOf(handle)].filter((it) => it !== null);
}

function describeSuspicion({ policy, situation }: Observed, { refused }: TargetPod) {
  const named = targetContainer(policy.spec.handle);
  return { named, since: situation.progress?.startedAt ?? 0, hasRefused: refused !== null };
}

/** The kubelet counts back from the time at which our request reaches it. */
const LOG_MARGIN_SECONDS = 2;

/**
 * Keeps the last log lines of a container that failed on the candidate, for the rollout's Reload.
 * It runs in the reconcile in which the candidate fails, before the rollback removes the pod.
 */
export async function keepFailedLog(
  observed: Observed,
  progress: Progress,
  { kube, cache, now }: Pick<Context, 'kube' | 'cache' | 'now'>,
): Promise<void> {
  const { policy, pods, situation } = observed;
  const { rollout } = progress;
  if (situation.progress === null || findNewFailure(situation.progress, progress) === null) return;
  const canaries = listCanaries(situation.pods, situation.progress);
  const failing = canaries.find(
    ({ ready, refused, exit }) => !ready || refused !== null || exit !== undefined,
  );
  const chosen = failing ?? canaries[0];
  const pod = chosen && pods.get(chosen.uid);
  if (chosen === undefined || pod === undefined) return;
  // A command has refused the files, and the app never got them. Its log has only usual traffic.
  // An app that has ended during the command may still count as Ready, or may be Ready again.
  const hasAppExited = chosen.refused?.isAppDown === true || chosen.exit !== undefined;
  const isAppUntouched = chosen.refused?.isUnfired && chosen.ready && !hasAppExited;
  if (isAppUntouched && listHandleCommands(policy).length > 0) return;
  // The log of a reloaded pod also has the errors of earlier rollouts. A replaced pod may have
  // logged its error before this rollout began.
  const { startedAt } = situation.progress;
  const isReloaded = chosen.pin === undefined && startedAt !== null;
  const sinceSeconds = isReloaded
    ? Math.ceil(Math.max(0, now() - startedAt) / 1000) + LOG_MARGIN_SECONDS
    : undefined;
  const suspicion = describeSuspicion(observed, chosen);
  const delivered = observed.contents.flatMap(({ sources }) => sources);
  const { mask, isMasked } = await readSecretMask(kube, pod, delivered);
  const log = await readFailedLog(kube, pod, suspicion, sinceSeconds, mask).catch(() => null);
  if (!log || log.lines.length === 0) return;
  const lines = [...quoteShapes(situation.measured).map(mask), ...log.lines];
  cache.logsToEncrypt.set(policy.metadata.uid, { rollout, log: { ...log, lines, isMasked } });
}

/** The log lines that a gate has found too often. Its verdict may not quote them. */
function quoteShapes(measured: Measured | null): readonly string[] {
  return [...(measured?.measurements ?? [])].flatMap(([gate, measurements]) => {
    const shape = measurements.findLast((it) => it.kind === 'compared')?.shape;
    return shape === undefined ? [] : `(gate ${gate} counted lines like: ${shape})`;
  });
}

/**
 * Encrypts the failed log. It runs after the rollback has begun, and an error only loses the log.
 */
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
