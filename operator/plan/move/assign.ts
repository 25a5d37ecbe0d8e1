/**
 * Decides which revision each pod should run now. A pod without an assignment stays as it is.
 * 1. `admitPods` shares the budget (`maxUnavailable`) among the pods that the open wave has
 *    reached. For example, a wave of 10 pods with a budget of 2 admits two more whenever two have
 *    finished. In a rollback no pod is admitted, and `chooseReturning` says which pods go back now.
 * 2. `classifyPod` names the one case that each pod is in. It changes nothing.
 * 3. `MOVES` says what a pod in that case gets.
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

/** A move with `needsBudget` happens only if the wave has left some budget. */
type Move = { readonly to: 'trial' | 'candidate' | 'stable'; readonly needsBudget?: true };

/** The cases of a pod. Null means that it gets no assignment. */
const MOVES = {
  /** The pod takes no part, is lost, or has not reported what it runs. */
  LeftAlone: null,
  /** The pod is down, and tries an earlier revision: see steps/first-start.ts. */
  OnTrial: { to: 'trial' },
  /** In some workloads, new pods start on the candidate whatever the wave: see next-start.ts. */
  BootsOnCandidate: { to: 'candidate' },
  Admitted: { to: 'candidate' },
  /** The pod is waiting on a superseded revision for budget, or stable may break it. */
  SkipsStable: null,
  /** The pod is booting, or has stable or its assignment already. */
  NeedsNoReload: { to: 'stable' },
  /** In a restart the candidate is stable, so the pod waits for its wave. */
  AwaitsRestart: null,
  Returns: { to: 'stable' },
  /** The pod has to go back, but other pods go first. */
  AwaitsReturn: null,
  /** The rollout is taking all pods off stable, so there is no point in moving a pod to it. */
  AwaitsUndo: null,
  HasNoFiles: { to: 'stable' },
  CatchesUp: { to: 'stable', needsBudget: true },
  /** The pod would catch up, but must not take budget while it cannot answer. */
  Disconnected: null,
} as const satisfies Record<string, Move | null>;
type PodCase = keyof typeof MOVES;

type Admission = {
  readonly admitted: ReadonlyMap<Uid, Attempt>;
  /** Pods that stay on a superseded revision: there is no budget yet, or stable may break them. */
  readonly staying: ReadonlySet<Uid>;
  /** The other pods of the wave. */
  readonly turnedAway: readonly TargetPod[];
  /** Pods that go back to stable now. */
  readonly returning: ReadonlySet<TargetPod>;
  /** What is left for pods that catch up with stable. */
  readonly budget: ReloadBudget;
};

export function assignRevisions(view: View): readonly Assignment[] {
  const { candidate, stable } = view;
  const inWave = new Set(view.reached);
  const pods = view.pods.filter((pod) =>
    mayBeAssigned(view, pod, inWave.has(pod) ? candidate : (triedRevision(view, pod) ?? stable)),
  );
  const admission = admitPods(view);
  const assignments: Assignment[] = [];
  // The pods take budget in turn, so their order must be the same in each reconcile.
  for (const pod of pods.toSorted(byName)) {
    const podCase = classifyPod(view, pod, admission);
    const move: Move | null = MOVES[podCase];
    if (move === null) continue;
    const revision = move.to === 'trial' ? triedRevision(view, pod) : view[move.to];
    if (revision === null) continue;
    if (move.needsBudget && !admission.budget.take(pod)) continue;
    const admitted = podCase === 'Admitted' ? admission.admitted.get(pod.uid) : undefined;
    const attempt = admitted ?? nextAttempt(view, pod, revision);
    const assignment = { uid: pod.uid, pod: pod.name, revision, attempt };
    assignments.push(markGoingBack(view, pod, assignment));
  }
  return assignments;
}

/** The first case that fits. */
function classifyPod(view: View, pod: TargetPod, admission: Admission): PodCase {
  const { uid, managed, link, role, phase } = pod;
  if (!managed || role === 'ignored' || pod.isLost) return 'LeftAlone';
  if (link.kind === 'unreported') return 'LeftAlone';
  if (triedRevision(view, pod) !== null) return 'OnTrial';
  if (view.candidate !== null && phase === 'booting' && doAllStartOnCandidate(view))
    return 'BootsOnCandidate';
  return admission.admitted.has(uid) ? 'Admitted' : classifyForStable(view, pod, admission);
}

/** The cases of a pod that belongs on stable. */
function classifyForStable(view: View, pod: TargetPod, admission: Admission): PodCase {
  const { stable } = view;
  const { uid, link, phase, running } = pod;
  if (stable === null || admission.staying.has(uid)) return 'SkipsStable';
  const needsReload = phase === 'running' && needsSending(pod, createAssignment(view, pod, stable));
  if (!needsReload) return 'NeedsNoReload';
  if (currentRestart(view.rollout)?.isBehind(pod, stable)) return 'AwaitsRestart';
  if (hasToGoBack(view, pod))
    return returnsAtOnce(view, pod) || admission.returning.has(pod) ? 'Returns' : 'AwaitsReturn';
  if (isStableBeingUndone(view)) return 'AwaitsUndo';
  if (!running?.revision) return 'HasNoFiles';
  return link.kind === 'connected' ? 'CatchesUp' : 'Disconnected';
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

/** An old canary has the candidate in an old template. A pod of the new template needs its slot. */
function hasToGoBack(view: View, pod: TargetPod): boolean {
  return isSentBack(pod, view) || (isOldCanary(pod, view) && !isStableBeingUndone(view));
}

function isStableBeingUndone({ candidate, rollout }: View): boolean {
  return candidate !== null && rollout.noWaves === 'GoingBack';
}

/**
 * A pod that is turned away may have to go back to stable, which uses budget too. So the budget is
 * shared again, with that pod outside the wave. The wave shrinks in each round, so the loop ends.
 */
function admitPods(view: View): Admission {
  let wave = view.reached.filter((pod) => mayBeAssigned(view, pod, view.candidate));
  for (;;) {
    const admission = shareBudget(view, wave);
    const sentBack = new Set(findSentBack(view, admission.turnedAway));
    if (sentBack.size === 0) return admission;
    wave = wave.filter((pod) => !sentBack.has(pod));
  }
}

/** Pods that go back come first. Then each pod of the wave is admitted, stays or is turned away. */
function shareBudget(view: View, wave: readonly TargetPod[]): Admission {
  const { candidate } = view;
  const inWave = new Set(wave);
  const outsideWave = view.pods.filter((pod) => !inWave.has(pod) && !hasSlot(view, pod));
  const returning = chooseReturning(view, findSentBack(view, outsideWave));
  // Between rollouts, pods may catch up with stable even while a source is missing.
  const hold = candidate === null ? currentStop(view) : currentHold(view);
  const budget = createBudget(view, hold !== null, returning);
  const admitted = new Map<Uid, Attempt>();
  const staying = new Set(podsThatSkipStable(view).map(({ uid }) => uid));
  const turnedAway: TargetPod[] = [];
  const admission = { admitted, staying, turnedAway, returning: new Set(returning), budget };
  if (candidate === null) return admission;

  // A failed login holds the rollout, and only a retry can end that hold.
  const loginBudget = wave.some((pod) => awaitsLogin(view, pod) && pod.link.kind === 'connected')
    ? createBudget(view, stopsLoginRetries(view), returning)
    : budget;
  for (const pod of wave) {
    const { uid, refused } = pod;
    const need = classifyNeed(view, pod, candidate);
    const ownBudget = awaitsLogin(view, pod) ? loginBudget : budget;
    const mayTry = need === 'Nothing' || ownBudget.take(pod);
    if (mayTry) admitted.set(uid, nextAttempt(view, pod, candidate));
    // Repeating the refused attempt keeps a pod in the wave, and sends nothing.
    else if (need === 'Retry' && refused !== null) admitted.set(uid, refused.attempt);
    else if (mayWaitOnSuperseded(view, pod) && budget.isFreedSoon()) staying.add(uid);
    else turnedAway.push(pod);
  }
  return admission;
}

/** What a pod of the wave needs budget for. A pod that needs none holds a slot, and keeps it. */
function classifyNeed(
  view: View,
  pod: TargetPod,
  candidate: Revision,
): 'FirstTry' | 'Retry' | 'Nothing' {
  const owesAnswer = pod.asked !== null;
  const wantsRetry =
    !owesAnswer && hasRefused(pod, candidate, view) && !isExhausted(view, pod, candidate);
  if (!hasSlot(view, pod)) return wantsRetry ? 'Retry' : 'FirstTry';
  // Between its repeats, a pod that is waiting for its app leaves the budget to other pods.
  const isBetweenRepeats = awaitsApp(view, pod) && retryWaitsUntil(view, pod) !== null;
  return wantsRetry && !isBetweenRepeats ? 'Retry' : 'Nothing';
}

/** A pod may wait on a superseded revision that has not failed. That saves it one reload. */
function mayWaitOnSuperseded(view: View, pod: TargetPod): boolean {
  return isOnSuperseded(pod, view) && !isQuarantined(view, pod.running?.revision ?? '');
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
