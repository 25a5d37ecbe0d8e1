/**
 * Waits until the pods of a failed rollout are back on stable, and gives the status reasons
 * meanwhile. move/assign.ts sends the pods back.
 */

import { asText, joinReasons, phaseOf } from '../../../lib/model/reasons.ts';
import type { Reason, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { earliest, listMessages } from '../../../lib/model/words.ts';
import {
  findRollbackBlockers,
  hasNoRoom,
  returnsAtOnce,
  whyReplacementsWait,
} from '../move/index.ts';
import {
  byOwner,
  countedRevision,
  findAwaitedSuccessors,
  hasRefused,
  isExhausted,
  isFailing,
  isSentBack,
  isServing,
  maxUnavailablePods,
  reportsDeadline,
  runsStable,
  sayStartingApps,
  servingDetached,
  startedPods,
  unreportedPods,
} from '../pods/index.ts';
import { waitingReleases } from '../releases/index.ts';
import {
  endAs,
  findAccepted,
  lastFailure,
  type PodAnswer,
  pendingEdit,
  recallFailure,
  type State,
  type StepResult,
  type View,
  withReasons,
} from '../state/index.ts';
import { readAnswer } from '../waves/index.ts';
import { describeRemovedOffStable } from './pods-behind.ts';

/** These reasons are not carried over. `sayWaiting` adds them again while they apply. */
const TRANSIENT_REASONS: ReadonlySet<Reason['reason']> = new Set([
  'RevisionComesNext',
  'PodsWait',
  'AppStarting',
  'NoSignalHandler',
  'BudgetExhausted',
]);

/** Returning → Idle, when no pod is awaited any more. */
export function awaitReturn(view: View, stable: Revision): StepResult {
  const { state, source, pods } = view;
  if (unreportedPods(view).length > 0) return { state, wakeAt: reportsDeadline(view) };
  const returning = startedPods(pods).filter((pod) => hasToReturn(view, pod, stable));
  const blockers = findRollbackBlockers(view);
  const answers = returning.map((pod) =>
    blockers.length > 0 && !returnsAtOnce(view, pod) && !isExhausted(view, pod, stable)
      ? sayKept(pod, blockers)
      : readAnswerIgnoringHealth(view, pod, stable),
  );
  const awaited = returning.filter((_, i) => answers[i]?.kind === 'awaited');
  const deadline = earliest(answers.map((it) => (it.kind === 'awaited' ? it.until : null)));
  // A detached or terminating pod that still serves the candidate keeps the rollback open, too.
  const isWaiting = awaited.length > 0 || describeRemovedOffStable(view, stable).length > 0;

  // A fault of the sources, such as a conflict, is reported if it may explain one of two things:
  // - The rollback is waiting without a deadline.
  // - No pod is left, because another policy has taken them before they were back on stable.
  const mayBeBlockedBySources = isWaiting ? deadline === null : pods.length === 0;
  if (source.kind === 'blocked' && mayBeBlockedBySources)
    return withReasons(state, [{ reason: source.reason, ...asText(source) }]);
  if (isWaiting) return withReasons(state, sayWaiting(view, stable, awaited), deadline);
  return { state: recordOutcome(view, stable, answers), wakeAt: view.now };
}

/** A pod is back when it has applied stable, even if it is unready or restarts there. */
function readAnswerIgnoringHealth(view: View, pod: TargetPod, stable: Revision): PodAnswer {
  // The pod's health says whether an obstacle is only a part of its start.
  if (pod.refused?.obstacle) return readAnswer(view, pod, stable);
  // Only a Ready pod gets more time for an open reload request.
  const ready = pod.ready || pod.asked?.openAt === undefined;
  return readAnswer(view, { ...pod, ready, startedAt: [] }, stable);
}

/** The rollback ends without this pod, so that a fix can begin. It follows once others recover. */
function sayKept({ name }: TargetPod, blockers: readonly TargetPod[]): PodAnswer {
  const names = blockers.length === 1 ? blockers[0]?.name : `${blockers.length} pods`;
  const message = `${name} still serves the edit, because going back has made ${names} unready`;
  return { kind: 'failed', failure: { reason: 'PodNotReady', message } };
}

function recordOutcome(view: View, stable: Revision, answers: readonly PodAnswer[]): State {
  const { state, rollout } = view;
  const reasons = sayLastFailure(state) ?? whyGoingBack(state, stable);
  const failures = [
    ...answers.flatMap((it) => (it.kind === 'failed' ? it.failure : [])),
    ...sayRefusedInlineConfig(view),
  ];
  const outcomeIfBack = findAccepted(rollout, 'abort') ? 'Aborted' : 'RolledBack';
  const outcome = failures.length > 0 ? 'RollbackFailed' : outcomeIfBack;
  const ended = { ...state, rollout: endAs(rollout, { kind: 'Idle', outcome }), reasons };
  if (failures.length === 0) return ended;
  const notBack = asText(listMessages(failures));
  return {
    ...ended,
    reasons: [...reasons, { reason: 'PodsNotBack', revision: stable, ...notBack }],
  };
}

/** Whether the pod is a part of the rollback, and is not back yet. */
function hasToReturn(view: View, pod: TargetPod, stable: Revision): boolean {
  if (isBack(view, pod, stable) || isLeftToController(view, pod)) return false;
  switch (pod.link.kind) {
    case 'connected':
      // The rollback waits for the pods that it sends back. Any other pod is only catching
      // up after an earlier rollout, and may be delayed by the budget or a hold. Such a pod is
      // included only if it has refused stable and has no retries left, so that its failure is
      // reported.
      return isSentBack(pod, view) || isExhausted(view, pod, stable);
    case 'away':
      return wasReachedByRollout(view, pod);
    case 'unreported':
      // `awaitReturn` has already waited for this sidecar until the deadline for reports.
      return false;
  }
}

function isBack(view: View, pod: TargetPod, stable: Revision): boolean {
  const hasAnswered = pod.asked === null;
  return countedRevision(pod) === stable && hasAnswered && !hasRefused(pod, stable, view);
}

function wasReachedByRollout({ rollout }: View, { asked, running }: TargetPod): boolean {
  const hasOpenAssignment = asked !== null;
  const hasChangedInRollout = (running?.at ?? 0) >= (rollout.startedAt ?? 0);
  return hasOpenAssignment || hasChangedInRollout;
}

/**
 * A failing pod of an old template, after the new template has passed. Only its controller removes
 * it, and does not do so while the new pods fail. So the rollback does not wait for this pod.
 */
function isLeftToController(view: View, pod: TargetPod): boolean {
  if (pod.role !== 'ignored') return false;
  const release = view.releases.find(({ owner }) => owner.name === pod.owner);
  // Argo Rollouts may keep the pods of an aborted template for any time.
  if (release?.owner.promotion) return true;
  return release?.stage === 'passed' && isFailing(pod, view);
}

/**
 * Why the pods are going back, what stops them, and which revision begins afterwards. `awaited` has
 * the pods that are not back on stable yet.
 */
function sayWaiting(
  view: View,
  stable: Revision,
  awaited: readonly TargetPod[],
): readonly Reason[] {
  const { state, source } = view;
  const stuck =
    whyReplacementsWait(view, {
      outside: [...sayFailingSuccessors(view, awaited), ...sayWithoutRoom(view, stable, awaited)],
      next: awaited,
    }) ?? sayStartingApps(view, awaited);
  const next = pendingEdit(view);
  return joinReasons(
    source.kind === 'present' ? whyGoingBack(state, stable) : state.reasons,
    stuck === null ? [] : [stuck],
    next === null ? [] : [{ reason: 'RevisionComesNext', revision: next }],
  );
}

/**
 * One message for each failing pod on stable that blocks the rollback. A detached pod, or a pod of
 * an abandoned template, serves until its successor is Ready. No deadline ends that wait.
 */
function sayFailingSuccessors(view: View, awaited: readonly TargetPod[]): readonly string[] {
  const ofDetached = view.owners.flatMap((owner) => findAwaitedSuccessors(view, owner));
  // A pod of an abandoned template is `ignored`. Any pod of its workload may be its successor.
  const abandoned = awaited.filter(({ role }) => role === 'ignored');
  const owners = new Set(abandoned.map(({ owner }) => owner));
  const ofAbandoned = view.pods.filter(({ owner }) => owners.has(owner));
  return [...new Set([...ofDetached, ...ofAbandoned])]
    .filter((pod) => runsStable(pod, view) && isFailing(pod, view))
    .map(({ name }) => `the rollback waits until ${name} is Ready on stable, or for a fix`);
}

/**
 * Why the rollout was given up. The status usually still has those reasons. They are built again
 * if a fault of the sources, such as a missing ConfigMap, has replaced them in the meantime.
 */
function whyGoingBack(state: State, stable: Revision): readonly Reason[] {
  const reasons = state.reasons.filter(({ reason }) => !TRANSIENT_REASONS.has(reason));
  // Of the reasons that are left, only a fault of the sources has the phase Paused.
  const wereReplacedByFault = phaseOf(reasons) === 'Paused';
  if (wereReplacedByFault)
    return sayLastFailure(state) ?? [{ reason: 'GoingBack', revision: stable }];
  return reasons;
}

function sayLastFailure(state: State): readonly Reason[] | null {
  const last = lastFailure(state);
  return last === undefined ? null : [recallFailure(state, last)];
}

/**
 * Names the pods that keep a refused change of inline config, such as `env`, after the
 * rollback. In a StatefulSet or DaemonSet, only a person can take that change out.
 */
function sayRefusedInlineConfig(view: View): readonly string[] {
  // The failed target had stable's content, so only its template was new.
  const hasOnlyTemplateFailed = lastFailure(view)?.revision === view.stable;
  if (!hasOnlyTemplateFailed) return [];
  const refused = waitingReleases(view)
    .filter(({ keepsOldTemplate }) => !keepsOldTemplate)
    .filter(({ template, from }) => template.inlineConfig !== from.inlineConfig)
    .map(({ template }) => template.name);
  return view.pods
    .filter(({ template = '' }) => refused.includes(template))
    .map(({ name }) => `${name} keeps the refused env, command or args`);
}

/** `maxUnavailable` holds in a rollback, too. So the status names the pod that has to stay. */
function sayWithoutRoom(
  view: View,
  stable: Revision,
  awaited: readonly TargetPod[],
): readonly string[] {
  const podsOf = byOwner(view.pods);
  // A pod that reloads needs a successor only if its template was abandoned.
  const replaced = awaited.filter(({ role }) => view.replacesPods || role === 'ignored');
  const servingOf = byOwner(replaced.filter(isServing));
  return view.workloads.flatMap((owner) => {
    if (maxUnavailablePods(view, owner) > 0 || !hasNoRoom(owner, podsOf(owner))) return [];
    const detached = servingDetached(view, owner).filter(({ on }) => !on.includes(stable));
    const [pod] = [...detached, ...servingOf(owner)];
    if (pod === undefined) return [];
    const advice = owner.wanted > 1 ? ': delete it if the other pods can take its load' : '';
    return `${pod.name} still serves the change, because its successor cannot start and no pod may stop${advice}`;
  });
}
