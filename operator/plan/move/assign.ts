/**
 * Decides which revision each pod should run now. A pod without an assignment stays as it is.
 * 1. `admitPods` chooses the pods that get the candidate. A pod is "reached" if the open wave
 *    includes it, and "admitted" if the budget (`maxUnavailable`) also lets it change. For example,
 *    a wave of 10 pods with a budget of 2 admits two more whenever two have finished.
 * 2. The other pods get stable. In a rollback no pod is admitted, and `chooseReturning` says which
 *    pods go back now.
 *
 * A pod is on a "superseded" revision if it has neither stable nor the candidate, for example
 * because a newer edit interrupted its rollout.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type {
  Assignment,
  Attempt,
  Revision,
  TargetPod,
  Uid,
} from '../../../lib/model/situation.ts';
import { currentHold, currentStop, stopsLoginRetries } from '../holds/index.ts';
import {
  awaitsApp,
  awaitsLogin,
  byName,
  createAssignment,
  hasRefused,
  isExhausted,
  isOnSuperseded,
  isSentBack,
  isStarted,
  needsSending,
  nextAttempt,
  retryWaitsUntil,
  startingUntil,
  triedRevision,
} from '../pods/index.ts';
import { currentRestart, type View } from '../state/index.ts';
import { hasSlot } from '../waves/index.ts';
import { doAllStartOnCandidate } from './new-pods.ts';
import {
  chooseReturning,
  createBudget,
  type ReloadBudget,
  returnsAtOnce,
} from './reload-budget.ts';
import { isOldCanary, podsThatSkipStable } from './skip-stable.ts';

type Admission = {
  readonly admitted: ReadonlyMap<Uid, Attempt>;
  /** Pods that stay on a superseded revision: there is no budget yet, or stable may break them. */
  readonly staying: ReadonlySet<Uid>;
  /** Pods that go back to stable now. */
  readonly returning: ReadonlySet<TargetPod>;
  /** What is left for pods that catch up with stable. */
  readonly budget: ReloadBudget;
};

export function assignRevisions(view: View): readonly Assignment[] {
  const { candidate, stable } = view;
  const reached = view.reached.filter((pod) => mayBeAssigned(view, pod, candidate));
  const inWave = new Set(view.reached);
  const pods = view.pods.filter((pod) =>
    mayBeAssigned(view, pod, inWave.has(pod) ? candidate : (triedRevision(view, pod) ?? stable)),
  );
  const admission = admitPods(view, reached);
  // The pods take budget in turn, so their order must be the same in each reconcile.
  return pods.toSorted(byName).flatMap((pod) => {
    const assignment = assignPod(view, pod, admission);
    return assignment === null ? [] : markGoingBack(view, pod, assignment);
  });
}

/** A pod goes back in a rollback, in a trial, and in a rollout to a recent stable target. */
function markGoingBack(view: View, pod: TargetPod, assignment: Assignment): Assignment {
  // `handle.check` cannot run in a container that is down, and these files have passed it before.
  if (view.state.started?.trial?.uid === pod.uid) return { ...assignment, isGoingBack: true };
  const isGoingBack =
    assignment.revision === view.stable
      ? pod.phase === 'running' && pod.running?.revision !== view.stable && hasToGoBack(view, pod)
      : isStableBeingUndone(view);
  return isGoingBack ? { ...assignment, isGoingBack } : assignment;
}

/** An app that is starting gets no new assignment, and so takes no budget from other pods. */
function mayBeAssigned(view: View, pod: TargetPod, wanted: Revision | null): boolean {
  if (startingUntil(view, pod) === null) return true;
  return wanted !== null && !needsSending(pod, createAssignment(view, pod, wanted));
}

function assignPod(view: View, pod: TargetPod, admission: Admission): Assignment | null {
  const { candidate, stable } = view;
  const { uid, name, managed, link, role } = pod;
  if (!managed || role === 'ignored' || pod.isLost) return null;
  // We do not know yet what the pod runs.
  if (link.kind === 'unreported') return null;

  // The pod is down, so it needs no budget: see steps/first-start.ts.
  const tried = triedRevision(view, pod);
  if (tried !== null) return createAssignment(view, pod, tried);

  // In some workloads, each new pod starts on the candidate whatever the wave: see next-start.ts.
  if (candidate !== null && pod.phase === 'booting' && doAllStartOnCandidate(view))
    return createAssignment(view, pod, candidate);

  const attempt = admission.admitted.get(uid);
  if (candidate !== null && attempt !== undefined)
    return { uid, pod: name, revision: candidate, attempt };

  if (stable === null || admission.staying.has(uid)) return null;
  const toStable = createAssignment(view, pod, stable);
  // A pod that is booting, or has stable or its assignment already, needs no budget.
  const needsReload = pod.phase === 'running' && needsSending(pod, toStable);
  return !needsReload || reloadsStableNow(view, pod, admission) ? toStable : null;
}

/** Whether a pod outside the wave gets stable in this reconcile. That may take from the budget. */
function reloadsStableNow(view: View, pod: TargetPod, { returning, budget }: Admission): boolean {
  const { link, running } = pod;
  // In a restart the candidate is stable, so the pod waits for its wave.
  if (currentRestart(view.rollout)?.isBehind(pod, view.stable)) return false;
  if (hasToGoBack(view, pod)) return returnsAtOnce(view, pod) || returning.has(pod);
  if (isStableBeingUndone(view)) return false;

  const hasNoFiles = !running?.revision;
  if (hasNoFiles) return true;

  // The pod is only catching up, so it can wait for budget.
  return link.kind === 'connected' && budget.take(pod);
}

/** An old canary has the candidate in an old template. A pod of the new template needs its slot. */
function hasToGoBack(view: View, pod: TargetPod): boolean {
  return isSentBack(pod, view) || (isOldCanary(pod, view) && !isStableBeingUndone(view));
}

/** The rollout is taking all pods off stable, so there is no point in moving a pod to it. */
function isStableBeingUndone({ candidate, rollout }: View): boolean {
  return candidate !== null && rollout.noWaves === 'GoingBack';
}

/** Each reached pod, in order, is admitted, waits on a superseded revision, or is turned away. */
function admitPods(view: View, reached: readonly TargetPod[]): Admission {
  const { candidate } = view;
  const inWave = new Set(reached);
  const outsideWave = view.pods.filter((pod) => !inWave.has(pod) && !hasSlot(view, pod));
  const returning = chooseReturning(view, findSentBack(view, outsideWave));
  // Between rollouts, pods may catch up with stable even while a source is missing.
  const hold = candidate === null ? currentStop(view) : currentHold(view);
  const budget = createBudget(view, hold !== null, returning);
  const admitted = new Map<Uid, Attempt>();
  const staying = new Set(podsThatSkipStable(view).map(({ uid }) => uid));
  const admission = { admitted, staying, returning: new Set(returning), budget };
  if (candidate === null) return admission;

  // A failed login holds the rollout, and only a retry can end that hold.
  const loginBudget = reached.some((pod) => awaitsLogin(view, pod) && pod.link.kind === 'connected')
    ? createBudget(view, stopsLoginRetries(view), returning)
    : budget;
  // A pod may wait on a superseded revision that has not failed. That saves it one reload.
  const mayWait = (pod: TargetPod) =>
    isOnSuperseded(pod, view) && !isQuarantined(view, pod.running?.revision ?? '');
  const turnedAway: TargetPod[] = [];
  for (const pod of reached) {
    const attempt = tryToAdmit(view, pod, candidate, awaitsLogin(view, pod) ? loginBudget : budget);
    if (attempt !== null) admitted.set(pod.uid, attempt);
    else if (mayWait(pod) && budget.isFreedSoon()) staying.add(pod.uid);
    else turnedAway.push(pod);
  }

  const sentBack = new Set(findSentBack(view, turnedAway));
  if (sentBack.size === 0) return admission;
  // The pods that are sent back to stable use budget too. So count again, with those pods outside
  // the wave.
  const remaining = reached.filter((pod) => !sentBack.has(pod));
  return admitPods(view, remaining);
}

/**
 * Returns the pod's attempt at the candidate, or null if the pod is not admitted. A first try and
 * a retry after a refusal need budget. Any other pod already holds a slot, and stays admitted.
 */
function tryToAdmit(
  view: View,
  pod: TargetPod,
  candidate: Revision,
  budget: ReloadBudget,
): Attempt | null {
  const { asked, refused } = pod;
  const owesAnswer = asked !== null;
  const wantsRetry =
    !owesAnswer && hasRefused(pod, candidate, view) && !isExhausted(view, pod, candidate);
  // Between its repeats, a pod that is waiting for its app leaves the budget to other pods.
  const isBetweenRepeats = awaitsApp(view, pod) && retryWaitsUntil(view, pod) !== null;
  const needsBudget = (wantsRetry && !isBetweenRepeats) || !hasSlot(view, pod);
  if (!needsBudget || budget.take(pod)) return nextAttempt(view, pod, candidate);
  // There is no budget. Repeating the refused attempt keeps a pod in the wave, and sends nothing.
  return wantsRetry && refused !== null ? refused.attempt : null;
}

/** Those of `pods` that have to go back to stable, and have not been asked yet. */
function findSentBack(view: View, pods: readonly TargetPod[]): readonly TargetPod[] {
  const { stable } = view;
  if (stable === null) return [];
  const returning = pods.filter(
    (pod) =>
      isStarted(pod) &&
      pod.link.kind === 'connected' &&
      pod.role !== 'ignored' &&
      triedRevision(view, pod) === null &&
      hasToGoBack(view, pod) &&
      startingUntil(view, pod) === null &&
      needsSending(pod, createAssignment(view, pod, stable)),
  );
  if (returning.length === 0) return [];
  const keptOffStable = new Set(podsThatSkipStable(view));
  return returning.filter((pod) => !keptOffStable.has(pod));
}
