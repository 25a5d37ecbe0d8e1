/** Gives the status reasons of a rollback. await-return.ts decides when the rollback ends. */

import { joinReasons, phaseOf } from '../../../lib/model/reasons.ts';
import type { Reason, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { whyReplacementsWait } from '../move/index.ts';
import { findAwaitedSuccessors, isFailing, runsStable } from '../pods/index.ts';
import { waitingReleases } from '../releases/index.ts';
import { lastFailure, pendingEdit, recallFailure, type State, type View } from '../state/index.ts';

/** These reasons are not carried over. `sayWaiting` adds them again while they apply. */
const TRANSIENT_REASONS: ReadonlySet<Reason['reason']> = new Set([
  'RevisionComesNext',
  'PodsWait',
  'BudgetExhausted',
]);

/**
 * Why the pods are going back, what stops them, and which revision begins afterwards. `awaited` has
 * the pods that are not back on stable yet.
 */
export function sayWaiting(
  view: View,
  stable: Revision,
  awaited: readonly TargetPod[],
): readonly Reason[] {
  const { state, source } = view;
  const stuck = whyReplacementsWait(view, {
    outside: sayFailingSuccessors(view, awaited),
    next: awaited,
  });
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
export function whyGoingBack(state: State, stable: Revision): readonly Reason[] {
  const reasons = state.reasons.filter(({ reason }) => !TRANSIENT_REASONS.has(reason));
  // Of the reasons that are left, only a fault of the sources has the phase Paused.
  const wereReplacedByFault = phaseOf(reasons) === 'Paused';
  if (wereReplacedByFault)
    return sayLastFailure(state) ?? [{ reason: 'GoingBack', revision: stable }];
  return reasons;
}

export function sayLastFailure(state: State): readonly Reason[] | null {
  const last = lastFailure(state);
  return last === undefined ? null : [recallFailure(state, last)];
}

/**
 * Names the pods that keep a refused change of inline config, such as `env`, after the
 * rollback. In a StatefulSet or DaemonSet, only a person can take that change out.
 */
export function sayRefusedInlineConfig(view: View): readonly string[] {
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
