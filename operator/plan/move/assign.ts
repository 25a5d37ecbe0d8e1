/**
 * Decides which revision each pod should run now. The pods that admit-pods.ts admits get the
 * candidate, and the others get stable. A pod without an assignment stays as it is.
 *
 * A rollback needs no special case: without a candidate, no pod is admitted.
 */

import type { Assignment, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { createAssignment, needsSending, returnsAtOnce } from '../pods/index.ts';
import type { View } from '../state/index.ts';
import { type Admission, admitNobody, admitPods } from './admit-pods.ts';
import { doAllStartOnCandidate } from './new-pods.ts';
import type { ReloadBudget } from './reload-budget.ts';
import { isOldCanary, podsThatSkipStable } from './skip-stable.ts';

export function assignRevisions(view: View): readonly Assignment[] {
  const { pods, candidate, reached } = view;
  const admission = candidate === null ? admitNobody(view) : admitPods(view, candidate, reached);
  const keptOffStable = new Set(podsThatSkipStable(view).map(({ uid }) => uid));
  // The pods take budget in turn, so their order must be the same in each reconcile.
  return pods
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((pod) => assignPod(view, pod, admission, keptOffStable))
    .filter((assignment) => assignment !== null);
}

function assignPod(
  view: View,
  pod: TargetPod,
  admission: Admission,
  keptOffStable: ReadonlySet<Uid>,
): Assignment | null {
  const { candidate, stable } = view;
  const { uid, name, managed, link, role } = pod;
  if (!managed || role === 'ignored' || pod.isLost) return null;
  // We do not know yet what the pod runs.
  if (link.kind === 'unreported') return null;

  // In some workloads, each new pod starts on the candidate whatever the wave: see next-start.ts.
  if (candidate !== null && pod.phase === 'booting' && doAllStartOnCandidate(view))
    return createAssignment(view, pod, candidate);

  const attempt = admission.admitted.get(uid);
  if (candidate !== null && attempt !== undefined)
    return { uid, pod: name, revision: candidate, attempt };

  // The pod waits for budget on a superseded revision, or stable may break it.
  const keepsItsRevision = admission.waiting.has(uid) || keptOffStable.has(uid);
  if (stable === null || keepsItsRevision) return null;
  const toStable = createAssignment(view, pod, stable);
  return getsStableNow(view, pod, toStable, admission.budget) ? toStable : null;
}

/** Whether a pod outside the wave gets stable in this reconcile. That may take from the budget. */
function getsStableNow(
  view: View,
  pod: TargetPod,
  toStable: Assignment,
  budget: ReloadBudget,
): boolean {
  const { phase, link, running } = pod;
  // A pod that is booting, or has stable or its assignment already, needs no budget.
  const needsReload = phase === 'running' && needsSending(pod, toStable);
  if (!needsReload) return true;
  // A rollback does not wait for budget.
  if (returnsAtOnce(pod, view)) return true;

  // The rollout is taking all pods off stable, so there is no point in catching up with it.
  const isStableBeingUndone = view.candidate !== null && view.rollout.noWaves === 'GoingBack';
  if (isStableBeingUndone) return false;

  const hasNoFiles = !running?.revision;
  if (hasNoFiles) return true;
  // The pod has the candidate in an old template. A pod of the new template needs its slot.
  if (isOldCanary(pod, view)) return true;

  // The pod is only catching up, so it can wait for budget.
  return link.kind === 'connected' && budget.take(pod);
}
