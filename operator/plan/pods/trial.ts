/**
 * If pods fail in the last wave, none is left on stable to compare with. A trial then shows whether
 * the edit is at fault, or whether the pods only needed a restart:
 * 1. Replace one failed pod by a pod on stable.
 * 2. Replace another failed pod by a new pod on the candidate.
 * 3. If that pod gets Ready, keep the candidate. If it fails while stable is healthy, refuse it.
 * 4. If all pods have gone back and fail on stable too, the trial ends undecided.
 *
 * While no pod is Ready, step 1 is repeated after each timeout, which can lead to step 4.
 * Only the start time is stored: pods that are younger than the trial are its replacements.
 */

import type { Millis, TargetPod, Uid } from '../../../lib/model/situation.ts';
import type { AnsweredPod, Snapshot, Trial } from '../snapshot.ts';
import { isFailing } from './pod-health.ts';
import { runsCandidate, runsStable } from './pod-revision.ts';
import { isInWaves, isSince, reloadsInPlace, startedPods, timeoutMs } from './state.ts';

/** A step that keeps no pod on stable, and restarts none. */
const NONE_ON_STABLE = { onStable: new Set<Uid>(), stableWanted: 0, restart: [] };

/**
 * Returns the verdict of the trial and its next step, or null if no trial is running. The step says
 * which pods belong `onStable`, and which ones `restart` on the candidate. `keep` and `refuse` are
 * verdicts on the candidate. With `wait`, the trial goes on.
 */
export function judgeTrial(snapshot: Snapshot, answers: readonly AnsweredPod[]): Trial | null {
  const { rollout, stable, policy, now } = snapshot;
  if (rollout.kind !== 'Comparing' || stable === null) return null;
  const pods = groupTrialPods(snapshot, answers, rollout.since);

  // A new pod on the candidate is Ready (step 3), so the other failed pods get a restart too.
  const hasRestartHelped = pods.restarted.some(({ ready }) => ready);
  if (hasRestartHelped) return { ...NONE_ON_STABLE, verdict: 'keep', restart: pods.unhealthy };

  // Step 2 has no failed pod to replace, so the pod of step 1 takes that part. We stop keeping it
  // on stable, and the wave replaces it by a new pod on the candidate.
  if (isNoPodLeftToRestart(pods)) return { ...NONE_ON_STABLE, verdict: 'wait' };

  // Step 4. A pod that is still missing might yet become Ready.
  if (pods.haveAllFailedOnStable && !pods.isAnyMissing)
    return { ...nextStep(pods, pods.onStable.length), verdict: 'undecided' };

  // The app was scaled down during the trial, so the two versions cannot run side by side. The
  // candidate has failed twice, and further tries would send the only pod back and forth for ever.
  const hasShrunkToOnePod = snapshot.pods.length === 1;
  if (pods.hasFailedAgain && hasShrunkToOnePod) return { ...NONE_ON_STABLE, verdict: 'refuse' };

  // The usual case: steps 1 and 2 go on, until step 3 can refuse the candidate.
  const elapsedTimeouts = Math.floor((now - rollout.since) / timeoutMs(policy));
  const step = nextStep(pods, countWantedOnStable(pods, elapsedTimeouts));
  const isCandidateAtFault = pods.hasFailedAgain && isOutageRuledOut(pods);
  return { ...step, verdict: isCandidateAtFault ? 'refuse' : 'wait' };
}

type TrialPods = ReturnType<typeof groupTrialPods>;

function groupTrialPods(snapshot: Snapshot, answers: readonly AnsweredPod[], since: Millis) {
  const pods = startedPods(snapshot.pods).filter((pod) => !reloadsInPlace(pod) && isInWaves(pod));
  const isFromTrial = ({ bornAt }: TargetPod) => isSince(bornAt, since);
  const failed = answers.filter(({ answer }) => answer.kind === 'failed').map(({ pod }) => pod);
  const isAnyReady = pods.some(({ ready }) => ready);
  return {
    onStable: pods.filter((pod) => runsStable(pod, snapshot)),
    /** The trial's new pods on the candidate. */
    restarted: pods.filter((pod) => runsCandidate(pod, snapshot) && isFromTrial(pod)),
    /** The pods that the trial may replace. While no pod is Ready, that includes its new pods. */
    unhealthy: isAnyReady ? failed.filter((pod) => !isFromTrial(pod)) : failed,
    /** One of the trial's new pods has failed on the candidate. */
    hasFailedAgain: failed.some(isFromTrial),
    haveAllFailedOnStable:
      pods.length > 0 && pods.every((pod) => runsStable(pod, snapshot) && isFailing(pod, snapshot)),
    isAnyReady,
    isAnyMissing: snapshot.owners.some(({ missing }) => missing > 0),
  };
}

/** The failed pods have recovered or gone before step 2 could replace one. */
function isNoPodLeftToRestart(pods: TrialPods): boolean {
  const { unhealthy, restarted, isAnyReady, isAnyMissing } = pods;
  if (unhealthy.length > 0 || restarted.length > 0) return false;
  return isAnyReady && !isAnyMissing;
}

/** A Ready pod on stable rules out a general outage. With none on stable, any Ready pod does. */
function isOutageRuledOut({ onStable, isAnyReady }: TrialPods): boolean {
  return onStable.length === 0 ? isAnyReady : onStable.some(({ ready }) => ready);
}

function countWantedOnStable(
  { onStable, unhealthy, isAnyReady }: TrialPods,
  elapsedTimeouts: number,
): number {
  // While no pod serves, one more pod may go back after each timeout. That cannot make things
  // worse.
  if (!isAnyReady) return 1 + elapsedTimeouts;
  // One pod goes back to stable, and stays there. But a single unhealthy pod is only restarted,
  // because the healthy ones show that the candidate can run.
  const needsPodOnStable = onStable.length > 0 || unhealthy.length > 1;
  return needsPodOnStable ? 1 : 0;
}

/** Sends pods back until `stableWanted` are on stable (step 1), and restarts one (step 2). */
function nextStep(pods: TrialPods, stableWanted: number): Omit<Trial, 'verdict'> {
  const { onStable, restarted, unhealthy, isAnyMissing } = pods;
  // No pod is replaced while a workload has yet to create one.
  const replaceable = isAnyMissing ? [] : unhealthy;
  const goingBack = replaceable.slice(0, Math.max(0, stableWanted - onStable.length));
  const remaining = replaceable.slice(goingBack.length);
  const isFirstStepDone = stableWanted === 0 || onStable.length > 0;
  const mayRestart = isFirstStepDone && restarted.length === 0;
  return {
    onStable: new Set([...onStable, ...goingBack].map(({ uid }) => uid)),
    stableWanted,
    restart: mayRestart ? remaining.slice(0, 1) : [],
  };
}
