/**
 * The driver for apps that reload: each sidecar gets an assignment. A pod with a sidecar may still
 * be replaced, for a key that its app reads only at startup. choose-driver.ts says when that is so,
 * and the sidecar then delivers only the first files.
 */

import type { Assignment, Millis, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import { createAssignment, needsSending, retryWaitsUntil } from '../pods/attempts.ts';
import { isPinnedTo } from '../pods/pod-revision.ts';
import { cutOffAt } from '../pods/sidecar-reports.ts';
import { reloadsInPlace, timeoutMs } from '../pods/state.ts';
import type { Driver, View } from '../snapshot.ts';
import { bootsOnCandidate } from './new-release-pods.ts';
import { replaceForReleases } from './release.ts';

export const reloadDriver: Driver = {
  replacesPods: false,
  keepsOldTemplate: true,
  move: (view, assignments) => ({ forSidecars: sidecarAssignments(view, assignments) }),
  wakeTimes: (view, assignments) => [
    ...retryTimes(view),
    earliest(
      view.pods.map((pod) => cutOffAt(view, pod)).filter((at) => at !== null && at > view.now),
    ),
    earliest(answerDeadlines(view, assignments).filter((at) => at !== null && at > view.now)),
  ],
};

/** The sidecar of a pod that is replaced gets only the files that its app starts with. */
function sidecarAssignments(view: View, assignments: readonly Assignment[]): readonly Assignment[] {
  const replaced = view.situation.pods.filter((pod) => !reloadsInPlace(pod));
  const replacedUids = new Set([...replaced, ...replaceForReleases(view)].map(({ uid }) => uid));
  if (replacedUids.size === 0) return assignments;
  const starts = replaced
    .filter(({ pin }) => pin?.sidecar === 'starting')
    .flatMap((pod) => {
      const revision = startingRevision(view, pod);
      return revision === null ? [] : createAssignment(view, pod, revision);
    });
  return [...assignments.filter(({ uid }) => !replacedUids.has(uid)), ...starts];
}

/** Null if the pod is pinned to a revision that was given up. Such a pod is replaced again. */
function startingRevision(view: View, pod: TargetPod): Revision | null {
  const { candidate, stable, releases } = view;
  // The files must agree with the pinned variables.
  if (pod.pin?.on != null) return [candidate, stable].find((it) => isPinnedTo(pod, it)) ?? null;
  const release = releases.find(({ template }) => template.name === pod.template);
  return release && bootsOnCandidate(view, release) ? candidate : stable;
}

function retryTimes(view: View): readonly Millis[] {
  const refusing = view.pods.filter(({ refused }) => refused?.revision === view.stable);
  return refusing.flatMap((pod) => retryWaitsUntil(view, pod) ?? []);
}

/** No event reports the silence of a sidecar, so each open assignment needs a timer. */
function answerDeadlines(
  { pods, policy, now }: View,
  assignments: readonly Assignment[],
): readonly (Millis | null)[] {
  const assigned = new Map<string, Assignment>();
  for (const assignment of assignments) assigned.set(assignment.uid, assignment);
  return pods.map((pod) => {
    const assignment = assigned.get(pod.uid);
    const isAskedNow = assignment && pod.link.kind === 'connected' && needsSending(pod, assignment);
    const askedAt = isAskedNow ? now : pod.asked?.at;
    return askedAt === undefined ? null : askedAt + timeoutMs(policy);
  });
}
