/**
 * Decides which revision each pod should run now. The pods that admit-pods.ts admits get the
 * candidate, and the others get stable. A pod without an assignment stays as it is.
 *
 * A rollback needs no special case: without a candidate, no pod is admitted.
 */

import type { Assignment, TargetPod } from '../../../lib/model/situation.ts';
import { doAllStartOnCandidate } from '../drivers/new-pods.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import { hasCandidate, type Release, type View } from '../snapshot.ts';
import { type Admission, admitNobody, admitPods } from './admit-pods.ts';
import { createAssignment, needsSending } from './attempts.ts';
import { isFailing } from './pod-health.ts';
import { isOnSuperseded, returnsAtOnce, runsStable } from './pod-revision.ts';
import type { ReloadBudget } from './reload-budget.ts';

export function assignRevisions(view: View): readonly Assignment[] {
  const { pods, candidate, reached } = view;
  const admission = candidate === null ? admitNobody(view) : admitPods(view, candidate, reached);
  const skipping = podsThatSkipStable(view).map(({ uid }) => uid);
  const waiting = admission.waiting.union(new Set(skipping));
  return pods
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((pod) => assignPod(view, pod, { ...admission, waiting }) ?? []);
}

/**
 * A pod that serves on another revision does not reload stable if stable may break it: all pods
 * on stable crash, or the pod's spec is newer than stable.
 */
export function podsThatSkipStable(view: View): readonly TargetPod[] {
  if (view.driver.replacesPods) return [];
  const serving = view.pods.filter(
    (pod) => pod.ready && (isOnSuperseded(pod, view) || isOldCanaryWithoutWaves(pod, view)),
  );
  if (serving.length === 0) return [];
  const isStableBroken = doAllCrashOnStable(view);
  const newer = new Set(view.candidate === null ? [] : view.releases.flatMap(findNewerTemplates));
  return serving
    .filter(({ template = '' }) => isStableBroken || newer.has(template))
    .filter((pod) => !returnsAtOnce(pod, view));
}

/** In waves, an old canary has to go back, because the new template needs its slot. */
function isOldCanaryWithoutWaves(pod: TargetPod, view: View): boolean {
  if (!isOldCanary(pod, view)) return false;
  return view.releases.some((it) => it.owner.name === pod.owner && isUnbounded(it, view.rollout));
}

function doAllCrashOnStable(view: View): boolean {
  const onStable = view.pods.filter((pod) => runsStable(pod, view));
  if (onStable.length > 0) return onStable.every((pod) => isFailing(pod, view));
  // Crashing pods get the candidate first, so they may all have left stable.
  return hasCandidate(view) && view.rollout.unhealthy.length > 0;
}

/** The templates that came after the stable one, and have another pod spec. */
function findNewerTemplates({ stage, owner: { templates }, from }: Release): readonly string[] {
  if (stage === 'passed') return [];
  const newer = templates.slice(0, templates.indexOf(from));
  return newer.filter(({ spec }) => spec !== from.spec).map(({ name }) => name);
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
 * A pod that is rolled back gets stable at once. One that only catches up takes from the budget.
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

/** The pod got the candidate, which then turned out to belong to a newer template. */
function isOldCanary({ role, running }: TargetPod, { candidate }: View): boolean {
  return role === 'stable' && running?.revision === candidate;
}
