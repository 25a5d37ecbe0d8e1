/**
 * Helps to find the log of an app that failed on an edit. Any log may contain credentials, so the
 * status only names the command that shows it, and the Reload keeps it encrypted.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { handleKindIn, signalTarget } from '../../crds/handles/handle.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Observed } from '../observe/observe.ts';
import type { Measured, Millis, TargetPod, Progress } from '../../lib/model/situation.ts';
import type { Context } from './context.ts';
import { readFailedLog } from '../../lib/kube/pod-log.ts';
import { encryptLog } from '../../lib/policy/encrypted-log.ts';
import { isByPerson, isHealthFailure } from '../../lib/model/reasons.ts';
import { type FailedProbe, readFailedProbe } from '../../lib/kube/failed-probe.ts';

/**
 * Adds `kubectl logs` to the message of each pod that refused an edit. An app that reloads on a
 * signal or a file change reports errors only in its log.
 */
export function withLogCommands(observed: Observed): Observed {
  const { policy, situation } = observed;
  const { handle } = policy.spec;
  if (handleKindIn(handle)?.kind.respondsAfterReload) return observed;
  const pods = situation.pods.map((pod) => {
    if (pod.refused === null) return pod;
    const container =
      signalTarget(handle)?.container ?? observed.pods.get(pod.uid)?.containers[0]?.name ?? '';
    const command = `kubectl logs -n ${policy.metadata.namespace} ${pod.name} -c ${container}`;
    const message = `${pod.refused.message}; ${command} may say why`;
    return { ...pod, refused: { ...pod.refused, message } };
  });
  return { ...observed, situation: { ...situation, pods } };
}

/**
 * Keeps the last log lines of a container that failed on the candidate, for the rollout's Reload.
 * It runs in the reconcile in which the candidate fails, before the rollback removes the pod.
 */
export async function keepFailedLog(
  { policy, pods, situation }: Observed,
  progress: Progress,
  { kube, cache }: Pick<Context, 'kube' | 'cache'>,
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
  const lines = [...quoteShapes(situation.measured), ...log.lines];
  cache.logsToEncrypt.set(policy.metadata.uid, { rollout, log: { ...log, lines } });
}

/** A reconcile follows after this time, to record a probe's answer that has come late. */
const PROBE_LOOKUP_MS: Millis = 3_000;
/** The kubelet's Event may arrive after the pod's status. These are the waits between lookups. */
const PROBE_RETRIES_MS = [50, 150, 400, 1_400];

/**
 * Begins to look up the probe that a canary has just failed. Nothing waits for the answer, and an
 * error only loses it. Returns when to reconcile again, or null if no lookup is under way.
 */
export function lookUpFailedProbe(
  { policy, pods, situation }: Observed,
  progress: Progress,
  { kube, cache }: Pick<Context, 'kube' | 'cache'>,
): Millis | null {
  const { rollout, startedAt } = progress;
  const { uid } = policy.metadata;
  const failure = findFailure(progress);
  if (!failure || !isHealthFailure(failure.reason)) return null;
  if (newlyFailedCandidate(situation.progress, progress) === null) {
    // Each reconcile of the rollback replaces the timer of the one before it.
    const endsAt = cache.probeLookupEnds.get(uid) ?? 0;
    return endsAt > situation.now ? endsAt : null;
  }
  const named = situation.pods.find(({ name }) => failure.message.startsWith(`${name} `));
  const pod = named && pods.get(named.uid);
  if (!pod) return null;
  const hasEnded = failure.reason === 'PodRestarted' || pod.trouble?.cause === 'ended';
  pollForProbe(() => readFailedProbe(kube, pod, { since: startedAt ?? 0, hasEnded }))
    .then((probe) => probe && cache.failedProbes.set(uid, { rollout, probe }))
    .catch(() => null);
  cache.probeLookupEnds.set(uid, situation.now + PROBE_LOOKUP_MS);
  return situation.now + PROBE_LOOKUP_MS;
}

async function pollForProbe(read: () => Promise<FailedProbe | null>): Promise<FailedProbe | null> {
  for (const waitMs of PROBE_RETRIES_MS) {
    const probe = await read();
    if (probe !== null) return probe;
    await sleep(waitMs, undefined, { ref: false });
  }
  return await read();
}

function findFailure({ failed, quarantined, rollout }: Progress) {
  return failed ?? quarantined.findLast((it) => it.rollout === rollout);
}

/** The log lines that a gate has found too often. Its verdict may not quote them. */
function quoteShapes(measured: Measured | null): readonly string[] {
  return [...(measured?.measurements ?? [])].flatMap(([gate, measurements]) => {
    const shape = measurements.findLast((it) => it.kind === 'compared')?.shape;
    return shape === undefined ? [] : `(gate ${gate} counted lines like: ${shape})`;
  });
}

/** Encrypts the failed log. It runs after the rollback has begun, and an error only loses the log. */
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
  const failure = findFailure(after);
  return failure === undefined || isByPerson(failure.reason) ? null : before.candidate;
}
