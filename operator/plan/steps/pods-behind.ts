/**
 * Without a candidate, every pod should run stable. This file names those that do not, for the
 * status.
 */

import { joinReasons } from '../../../lib/model/reasons.ts';
import type {
  Millis,
  Reason,
  RemovedPod,
  Revision,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { earliest, firstNames } from '../../../lib/model/words.ts';
import { currentStop } from '../holds/index.ts';
import { isMidReload, podsThatSkipStable, settleDeadlines, whyReloadsWait } from '../move/index.ts';
import {
  countedRevision,
  describeWait,
  findTrialPod,
  isCutOff,
  isTrialOpen,
  reloadsInPlace,
  startedPods,
} from '../pods/index.ts';
import { waitingReleases } from '../releases/index.ts';
import { hasRevokedVersion, type StepResult, type View, withReasons } from '../state/index.ts';

/**
 * Adds the pods that have not caught up with stable to `reasons`. It also adds the pause, freeze or
 * closed window that stops them, if any. `until` is the caller's own time to wake up.
 */
export function withPodsBehind(
  view: View,
  reasons: readonly Reason[],
  until: Millis | null = null,
): StepResult {
  const { stable } = view;
  const behind = stable === null ? [] : describePodsBehind(view, stable);
  if (stable === null || behind.length === 0) return withReasons(view.state, reasons, until);
  const stop = currentStop(view);
  const joined = joinReasons(reasons, stop?.reasons, [
    { reason: 'PodsBehind', revision: stable, names: firstNames(behind) },
  ]);
  return withReasons(
    view.state,
    joined,
    earliest([until, stop?.until ?? null, ...settleDeadlines(view)]),
  );
}

export function findPodsBehind({ pods, stable }: View): readonly TargetPod[] {
  return startedPods(pods).filter((pod) => pod.running !== null && countedRevision(pod) !== stable);
}

function describePodsBehind(view: View, stable: Revision): readonly string[] {
  const behind = findPodsBehind(view);
  const mayReload = currentStop(view) === null && whyReloadsWait(view, behind) === null;
  const keptOffStable = new Set(podsThatSkipStable(view));
  const described = behind.flatMap((pod) =>
    keptOffStable.has(pod) && !hasRevokedVersion(view, stable)
      ? `${pod.name} is waiting because the pods on stable are crashing`
      : (whyBehind(view, pod, mayReload) ?? []),
  );
  return [...described, ...describeRemovedOffStable(view, stable)];
}

/**
 * The pod's name, with its own problem if it has one. Null if the pod is not worth listing.
 * `mayReload` is true if neither a hold nor unready pods keep the pods from reloading.
 */
function whyBehind(view: View, pod: TargetPod, mayReload: boolean): string | null {
  const { name, link, ready, role } = pod;
  // A sidecar that is cut off from the operator copies the live sources by itself.
  // protection-gaps.ts reports that.
  if (isCutOff(view, pod)) return null;
  // first-start.ts reports the pod of a trial.
  if (isTrialOpen(view.state) && findTrialPod(view) === pod) return null;
  if (link.kind === 'away') return `${name} is away`;
  if (describeWait(view, pod) !== null) return `${name} is starting`;
  if (isMidReload(view, pod)) return null;
  if (!ready) return `${name} is not Ready`;
  const willReloadSoon = mayReload && reloadsInPlace(pod) && role !== 'ignored';
  return willReloadSoon ? null : name;
}

/**
 * Detached and terminating pods that still serve on another revision than stable, or on a template
 * of a Deployment that has not passed.
 */
export function describeRemovedOffStable(view: View, stable: Revision): readonly string[] {
  const unpassedTemplates = waitingReleases(view)
    .filter(({ keepsOldTemplate }) => keepsOldTemplate)
    .map(({ template }) => template.name);
  const isOffStable = ({ on: possibleRevisions, template = '' }: RemovedPod) =>
    !possibleRevisions.includes(stable) || unpassedTemplates.includes(template);
  return view.removed.flatMap((pod) =>
    pod.state === 'serving' && isOffStable(pod) ? `${pod.name} still serves` : [],
  );
}
