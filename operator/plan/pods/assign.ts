/**
 * Decides which revision each pod should run now. The pods that admit-pods.ts admits get the
 * candidate, and the others get stable. A pod without an assignment stays as it is.
 *
 * A rollback needs no special case: without a candidate, no pod is admitted.
 */

import type { Assignment, TargetPod } from '../../../lib/model/situation.ts';
import { doAllStartOnCandidate } from '../drivers/new-pods.ts';
import type { View } from '../snapshot.ts';
import { type Admission, admitNobody, admitPods } from './admit-pods.ts';
import { createAssignment, needsSending } from './attempts.ts';
import { returnsAtOnce } from './pod-revision.ts';
import type { ReloadBudget } from './reload-budget.ts';
import { isOldCanary, podsThatSkipStable } from './skip-stable.ts';

export function assignRevisions(view: View): readonly Assignment[] {
  const { pods, candidate, reached } = view;
  const admission = candidate === null ? admitNobody(view) : admitPods(view, candidate, reached);
  const skipping = podsThatSkipStable(view).map(({ uid }) => uid);
  const withSkipping = { ...admission, waiting: admission.waiting.union(new Set(skipping)) };
  return pods
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((pod) => assignPod(view, pod, withSkipping))
    .filter((assignment) => assignment !== null);
}

function assignPod(view: View, pod: TargetPod, admission: Admission): Assignment | null {
  const { trial, candidate, stable } = view;
  const { uid, name, managed, link, role } = pod;
  if (!managed || role === 'ignored' || pod.isLost) return null;
  // We do not know yet what the pod runs.
  if (link.kind === 'unreported') return null;
  // A trial puts a failed pod back on stable, to see whether it recovers there.
  if (stable !== null && trial?.onStable.has(uid)) return createAssignment(view, pod, stable);

  if (candidate !== null && pod.phase === 'booting' && doAllStartOnCandidate(view))
    return createAssignment(view, pod, candidate);

  const attempt = admission.admitted.get(uid);
  if (candidate !== null && attempt !== undefined)
    return { uid, pod: name, revision: candidate, attempt };
  if (stable === null || admission.waiting.has(uid)) return null;
  const toStable = createAssignment(view, pod, stable);
  return getsStableNow(view, pod, toStable, admission.budget) ? toStable : null;
}

/**
 * Whether a pod outside the wave gets stable in this reconcile:
 * - At once, if that needs no reload, or if the pod is rolled back.
 * - Not at all, if the rollout is just undoing stable.
 * - At once, if it has no files, or if a new template needs its slot.
 * - Otherwise it is only catching up, and waits for budget.
 */
function getsStableNow(
  view: View,
  pod: TargetPod,
  toStable: Assignment,
  budget: ReloadBudget,
): boolean {
  const { phase, link, running } = pod;
  const needsReload = phase === 'running' && needsSending(pod, toStable);
  if (!needsReload || returnsAtOnce(pod, view)) return true;
  const isStableBeingUndone = view.candidate !== null && view.rollout.noWaves === 'GoingBack';
  if (isStableBeingUndone) return false;
  const hasNoFiles = !running?.revision;
  if (hasNoFiles || isOldCanary(pod, view)) return true;
  return link.kind === 'connected' && budget.take(pod);
}
