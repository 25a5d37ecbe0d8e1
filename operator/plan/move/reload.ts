/**
 * The driver for apps that reload. move/assign.ts has said which revision each pod should run. This
 * driver passes those assignments on to the sidecars, and sets timers for the ones that stay
 * silent.
 *
 * With `handle.restartOn`, an app reloads most keys, and reads a few only at startup. An edit of
 * such a key replaces the pods (see choose-driver.ts). Each new pod still has a sidecar, which does
 * not let the app start before it has its first files. `assignFirstFiles` chooses them.
 */

import type { Assignment, Millis, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { earliestAfter } from '../../../lib/model/words.ts';
import { currentHold } from '../holds/index.ts';
import {
  ackDeadline,
  createAssignment,
  cutOffAt,
  isPinnedTo,
  needsSending,
  reloadingUntil,
  reloadsInPlace,
  retryWaitsUntil,
  startingUntil,
  timeoutMs,
} from '../pods/index.ts';
import { hasRevokedVersion, type View } from '../state/index.ts';
import { bootsOnCandidate } from './new-release-pods.ts';
import { replaceForReleases } from './release.ts';
import { comingUpUntil } from './reload-budget.ts';

/** The assignments that sidecars get. */
export function assignToSidecars(
  view: View,
  assignments: readonly Assignment[],
): readonly Assignment[] {
  const reloads = withoutReplaced(view, assignments);
  if (view.revoked === undefined) return reloads;
  // A new pod that gets no assignment starts on `<source>-stable`, which has no revoked value.
  const running = new Map(view.situation.pods.map((pod) => [pod.uid, pod.running?.revision]));
  return reloads.filter(
    ({ uid, revision }) => !hasRevokedVersion(view, revision) || running.get(uid) === revision,
  );
}

/**
 * A pod that gets its revision by being replaced must not also reload it. Its sidecar gets just
 * one assignment, for the files that its app starts with.
 */
function withoutReplaced(view: View, assignments: readonly Assignment[]): readonly Assignment[] {
  const replacedForContent = view.situation.pods.filter((pod) => !reloadsInPlace(pod));
  const replacedForTemplate = replaceForReleases(view);
  const replaced = new Set([...replacedForContent, ...replacedForTemplate].map(({ uid }) => uid));
  // A shortcut for large workloads. Only a pod that is replaced can be waiting for its first files.
  if (replaced.size === 0) return assignments;
  const reloads = assignments.filter(({ uid }) => !replaced.has(uid));
  return [...reloads, ...assignFirstFiles(view), ...restoreWhileHeld(view)];
}

/**
 * With `restartOn.auto`, a pod that is waiting to be replaced may have a typo in its files: see
 * pods/loads.ts. During a hold it gets stable back, because its container may restart.
 */
function restoreWhileHeld(view: View): readonly Assignment[] {
  const { policy, candidate, stable, situation } = view;
  if (policy.auto === undefined || candidate === null || stable === null) return [];
  if (currentHold(view) === null) return [];
  return situation.pods
    .filter(({ pin }) => pin?.sidecar === 'running' && pin.on?.length === 0)
    .map((pod) => ({ ...createAssignment(view, pod, stable), isGoingBack: true }));
}

/** When a retry is due, a sidecar is cut off, a start or reload ends, or an answer is overdue. */
export function sidecarTimes(
  view: View,
  assignments: readonly Assignment[],
): readonly (Millis | null)[] {
  const nextOf = (times: readonly (Millis | null)[]) => earliestAfter(view.now, times);
  // A pod that refused a rollback, could not log in, or met an obstacle is asked after a pause.
  const isAskedAgain = ({ refused }: TargetPod) =>
    refused?.isLoginFailure || refused?.obstacle || refused?.revision === view.stable;
  return [
    nextOf(view.pods.filter(isAskedAgain).map((pod) => retryWaitsUntil(view, pod))),
    nextOf(view.pods.map((pod) => cutOffAt(view, pod))),
    nextOf(view.pods.map((pod) => reloadingUntil(view, pod))),
    nextOf(view.pods.map((pod) => startingUntil(view, pod))),
    nextOf(view.pods.map((pod) => comingUpUntil(view, pod))),
    nextOf(answerDeadlines(view, assignments)),
  ];
}

/** No event reports the silence of a sidecar, so each open assignment needs a timer. */
function answerDeadlines(
  { pods, policy, now }: View,
  assignments: readonly Assignment[],
): readonly (Millis | null)[] {
  // A shortcut for large workloads, in which all pods usually run what they should.
  const revision = assignments[0]?.revision;
  const isSettled = ({ asked, refused, running }: TargetPod) =>
    asked === null && refused === null && running?.revision === revision;
  if (assignments.every((it) => it.revision === revision) && pods.every(isSettled)) return [];

  const assigned = new Map<string, Assignment>();
  for (const assignment of assignments) assigned.set(assignment.uid, assignment);
  return pods.map((pod) => {
    const assignment = assigned.get(pod.uid);
    const isAskedNow = assignment && pod.link.kind === 'connected' && needsSending(pod, assignment);
    return isAskedNow ? now + timeoutMs(policy) : ackDeadline(pod, policy);
  });
}

/** An assignment for each new pod whose sidecar is waiting. */
function assignFirstFiles(view: View): readonly Assignment[] {
  return view.situation.pods
    .filter(({ pin }) => pin?.sidecar === 'starting')
    .flatMap((pod) => {
      const revision = startingRevision(view, pod);
      return revision === null ? [] : createAssignment(view, pod, revision);
    });
}

/** Null if the pod is pinned to a revision that was given up. Such a pod is replaced again. */
function startingRevision(view: View, pod: TargetPod): Revision | null {
  const { candidate, stable, releases } = view;
  // The webhook has pinned the pod's environment variables, and its files must agree with them.
  // The candidate wins if the pin fits both revisions.
  const hasPinnedVariables = pod.pin?.on != null;
  if (hasPinnedVariables) return [candidate, stable].find((it) => isPinnedTo(pod, it)) ?? null;

  // Without a pin, only a pod of a release's new template can get the candidate.
  const release = releases.find(({ template }) => template.name === pod.template);
  return release && bootsOnCandidate(view, release) ? candidate : stable;
}
