/**
 * If pods fail in the last wave, none is left on stable to compare with. A trial then shows whether
 * the edit is at fault, or whether the pods only needed a restart:
 * 1. Replace one failed pod by a pod on stable.
 * 2. Replace another failed pod by a new pod on the candidate.
 * 3. If that pod gets Ready, keep the candidate. If it fails while stable is healthy, refuse it.
 * 4. If all pods have gone back and fail on stable too, the trial ends undecided.
 * Only the start time is stored: pods that are younger than the trial are its replacements.
 */

import type { Millis, TargetPod, Uid } from '../../../lib/model/situation.ts';
import type { AnsweredPod, Snapshot, Trial } from '../snapshot.ts';
import { isFailing } from './pod-health.ts';
import { runsCandidate, runsStable } from './pod-revision.ts';
import { isInWaves, isSince, reloadsInPlace, startedPods, timeoutMs } from './state.ts';

const NO_STEP = { onStable: new Set<Uid>(), stableWanted: 0, restart: [] };

/** Returns the verdict of the trial and its next step, or null if no trial is running. */
export function judgeTrial(snapshot: Snapshot, answers: readonly AnsweredPod[]): Trial | null {
  const { rollout, stable, policy, now } = snapshot;
  if (rollout.kind !== 'Comparing' || stable === null) return null;
  const pods = groupTrialPods(snapshot, answers, rollout.since);
  const { onStable, restarted, unhealthy, hasFailedAgain, isAnyReady, isAnyMissing } = pods;
  // Step 3: a restart was all that it took, so the other failed pods get one too.
  if (restarted.some(({ ready }) => ready))
    return { ...NO_STEP, verdict: 'keep', restart: unhealthy };

  // No failed pod is left for step 2. `NO_STEP` keeps no pod on stable, so the wave replaces the
  // pod of step 1, and its successor serves as the restarted pod.
  const haveRecovered = isAnyReady && !isAnyMissing && unhealthy.length + restarted.length === 0;
  if (haveRecovered) return { ...NO_STEP, verdict: 'wait' };

  // Step 4.
  if (pods.haveAllFailedOnStable && !isAnyMissing)
    return { ...nextStep(pods, onStable.length), verdict: 'undecided' };
  // The workload has shrunk to one pod, which would go back and forth for ever.
  if (hasFailedAgain && snapshot.pods.length === 1) return { ...NO_STEP, verdict: 'refuse' };

  // Steps 1 and 2 go on until the restarted pod has failed beside a healthy one.
  // Without a pod on stable, any Ready pod shows that there is no general outage.
  const isStableHealthy = onStable.length === 0 ? isAnyReady : onStable.some(({ ready }) => ready);
  const elapsedTimeouts = Math.floor((now - rollout.since) / timeoutMs(policy));
  return {
    verdict: isStableHealthy && hasFailedAgain ? 'refuse' : 'wait',
    ...nextStep(pods, countWantedOnStable(pods, elapsedTimeouts)),
  };
}

type TrialPods = ReturnType<typeof groupTrialPods>;

function groupTrialPods(snapshot: Snapshot, answers: readonly AnsweredPod[], since: Millis) {
  const pods = startedPods(snapshot.pods).filter((pod) => !reloadsInPlace(pod) && isInWaves(pod));
  const isNew = ({ bornAt }: TargetPod) => isSince(bornAt, since);
  const failed = answers.filter(({ answer }) => answer.kind === 'failed').map(({ pod }) => pod);
  const isAnyReady = pods.some(({ ready }) => ready);
  return {
    onStable: pods.filter((pod) => runsStable(pod, snapshot)),
    /** The trial's new pods on the candidate. */
    restarted: pods.filter((pod) => runsCandidate(pod, snapshot) && isNew(pod)),
    /** The pods that the trial may replace. While no pod is Ready, that includes its new pods. */
    unhealthy: isAnyReady ? failed.filter((pod) => !isNew(pod)) : failed,
    hasFailedAgain: failed.some(isNew),
    haveAllFailedOnStable:
      pods.length > 0 && pods.every((pod) => runsStable(pod, snapshot) && isFailing(pod, snapshot)),
    isAnyReady,
    isAnyMissing: snapshot.owners.some(({ missing }) => missing > 0),
  };
}

function countWantedOnStable(
  { onStable, unhealthy, isAnyReady }: TrialPods,
  elapsedTimeouts: number,
): number {
  // While no pod serves, one more pod may go back after each timeout. That cannot make things
  // worse.
  if (!isAnyReady) return 1 + elapsedTimeouts;
  // A single unhealthy pod is only restarted. The healthy ones show that the candidate can run.
  return onStable.length > 0 || unhealthy.length > 1 ? 1 : 0;
}

function nextStep(pods: TrialPods, stableWanted: number): Omit<Trial, 'verdict'> {
  const { onStable, restarted, unhealthy, isAnyMissing } = pods;
  // No pod is replaced while a workload has yet to create one.
  const replaceable = isAnyMissing ? [] : unhealthy;
  const goingBack = replaceable.slice(0, Math.max(0, stableWanted - onStable.length));
  const isFirstStepDone = stableWanted === 0 || onStable.length > 0;
  const mayRestart = isFirstStepDone && restarted.length === 0;
  return {
    onStable: new Set([...onStable, ...goingBack].map(({ uid }) => uid)),
    stableWanted,
    restart: mayRestart ? replaceable.slice(goingBack.length, goingBack.length + 1) : [],
  };
}
