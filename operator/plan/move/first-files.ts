/**
 * With `handle.restartOn`, an app reloads most keys, and reads a few only at startup. An edit of
 * such a key replaces the pods (see choose-driver.ts). Each new pod still has a sidecar, which does
 * not let the app start before it has its first files. This file says which revision those are.
 */

import type { Assignment, Revision, TargetPod } from '../../../lib/model/situation.ts';
import { createAssignment, isPinnedTo } from '../pods/index.ts';
import type { View } from '../state/index.ts';
import { bootsOnCandidate } from './new-release-pods.ts';

/** An assignment for each new pod whose sidecar is waiting. */
export function assignFirstFiles(view: View): readonly Assignment[] {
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
