/**
 * Looks up which probe a canary has failed. Nothing waits for the answer, and an error only loses
 * it.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { isHealthFailure } from '../../lib/model/reasons.ts';
import type { Millis, Progress } from '../../lib/model/situation.ts';
import { type FailedProbe, readFailedProbe } from '../../lib/workloads/failed-probe.ts';
import type { ProbeLookup } from '../act/rollout-notes.ts';
import type { Observed } from '../observe/observe.ts';
import type { Context } from './context.ts';
import { findNewFailure } from './new-failure.ts';

/** A reconcile follows after this time, to record an answer that has come late. */
const LOOKUP_MS: Millis = 3_000;
/** The kubelet's Event may arrive after the pod's status. These are the waits between reads. */
const RETRIES_MS = [50, 150, 400, 1_400];

/**
 * Begins at most one lookup for each rollout. Returns when to reconcile again, or null if none is
 * under way.
 */
export function lookUpFailedProbe(
  observed: Observed,
  progress: Progress,
  { kube, cache: { probeLookups } }: Pick<Context, 'kube' | 'cache'>,
): Millis | null {
  const { uid } = observed.policy.metadata;
  const known = probeLookups.get(uid);
  const lookup = known?.rollout === progress.rollout ? known : begin(observed, progress, kube);
  if (lookup === null) return null;
  probeLookups.set(uid, lookup);
  return lookup.endsAt > observed.situation.now ? lookup.endsAt : null;
}

function begin(
  { pods, situation }: Observed,
  progress: Progress,
  kube: Context['kube'],
): ProbeLookup | null {
  const failure = findNewFailure(situation.progress, progress);
  if (failure === null || !isHealthFailure(failure.reason)) return null;
  const named = situation.pods.find(({ name }) => name === progress.podFailures[0]?.pod);
  const pod = named && pods.get(named.uid);
  if (!pod) return null;

  const { rollout, startedAt } = progress;
  // Any trouble counts, because an app that the kubelet stops may exit with 0.
  const hasEnded = failure.reason === 'PodRestarted' || pod.trouble != null;
  const lookup: ProbeLookup = { rollout, endsAt: situation.now + LOOKUP_MS, probe: null };
  poll(() => readFailedProbe(kube, pod, { since: startedAt ?? 0, hasEnded }))
    .then((probe) => (lookup.probe = probe))
    .catch(() => null);
  return lookup;
}

async function poll(read: () => Promise<FailedProbe | null>): Promise<FailedProbe | null> {
  for (const waitMs of RETRIES_MS) {
    const probe = await read();
    if (probe !== null) return probe;
    await sleep(waitMs, undefined, { ref: false });
  }
  return await read();
}
