/**
 * Gives a pod its role (see roles.ts) while its workload has a release: a new pod template. The
 * release is `waiting` for its rollout, is `open` during it, and has `passed` afterwards.
 *
 * | Stage   | The pod has                   | Deployment | StatefulSet, DaemonSet             |
 * | ------- | ----------------------------- | ---------- | ---------------------------------- |
 * | waiting | the stable template           | no role    | no role                            |
 * | waiting | another template              | ignored    | no role                            |
 * | open    | new template, new content     | released   | released                           |
 * | open    | new template, old content     | ignored    | ignored                            |
 * | open    | the stable template           | stable     | stable if it reloads, else ignored |
 * | passed  | old template, outdated config | ignored    | ignored                            |
 *
 * The columns differ because a Deployment can still create pods of its old template
 * (`keepsOldTemplate`). The other two create each pod from the newest one, except as
 * pods/old-template.ts describes.
 *
 * `released` pods are judged as canaries, `stable` pods are sent to stable, and `ignored` pods are
 * left alone. Without a role, the waves pick the pod, unless it is marked as `blocked`.
 */

import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import {
  bootsFromSidecar,
  isFailing,
  isOnSuperseded,
  isPinnedTo,
  isServing,
  isSince,
  isStarted,
  mayGetContentFirst,
  mustRunAlone,
  reloadsInPlace,
  reportsDeadline,
  returnsOnOldTemplate,
  runsCandidate,
  runsStable,
} from '../pods/index.ts';
import { type Facts, isActive, pendingEdit, type Release } from '../state/index.ts';
import { isLeftToArgo } from './argo-releases.ts';
import { isUnbounded } from './release-stages.ts';

/** Stands for any revision that is neither stable nor the candidate. */
export const OTHER_REVISION = 'other';

export function withReleaseRole(facts: Facts, pod: TargetPod, release: Release): TargetPod {
  if (release.owner.promotion && release.stage !== 'open')
    return isLeftToArgo(facts, pod, release) ? { ...pod, role: 'ignored' } : pod;
  switch (release.stage) {
    case 'waiting':
      return withWaitingRole(facts, pod, release);
    case 'open':
      return pod.template === release.template.name
        ? withNewPodRole(facts, pod)
        : withOldPodRole(facts, pod, release);
    case 'passed':
      return withPassedRole(facts, pod, release);
  }
}

function withWaitingRole(facts: Facts, pod: TargetPod, release: Release): TargetPod {
  // The controller moves these pods at its own pace, so we do not hold the template back.
  if (isUnbounded(release, facts.rollout)) return pod;
  if (!release.keepsOldTemplate) return blockIfSpecWouldChange(facts, pod, release);
  if (pod.template === release.from.name) return pod;
  // All other ReplicaSets are being scaled down. Their pods are not on the stable target.
  return { ...countAs(pod, OTHER_REVISION), role: 'ignored' };
}

/**
 * A StatefulSet or DaemonSet creates each successor from the waiting template. Replacing a pod
 * would therefore roll that template out without a wave.
 */
function blockIfSpecWouldChange(
  facts: Facts,
  pod: TargetPod,
  { template, isSameSpec, owner }: Release,
): TargetPod {
  const keepsItsSpec = pod.template === template.name || isSameSpec;
  if (pod.pin === undefined || keepsItsSpec) return pod;
  // A canary of the old template can go back to stable if its successor has that template, too.
  const isOldCanary = pod.template === owner.oldTemplate?.name && !runsStable(pod, facts);
  if (isOldCanary && returnsOnOldTemplate(pod, owner)) return pod;

  // A failing canary has nothing to lose, unless an edit comes next.
  const isFailedCanary = !runsStable(pod, facts) && isFailing(pod, facts);
  // During an undo, the sources still have the undone edit. That edit does not come next.
  const undone = isActive(facts.rollout) ? facts.rollout.undone : null;
  const hasNextEdit = ![null, undone].includes(pendingEdit(facts));
  if (isFailedCanary && !hasNextEdit) return pod;

  const blocked = `it would come back on ${template.name}, a template that has not passed`;
  return { ...pod, pin: { ...pod.pin, blocked } };
}

/** A pod of the new template is `released` if it has the candidate's content, or may have it. */
function withNewPodRole(facts: Facts, pod: TargetPod): TargetPod {
  const { candidate, rollout, now } = facts;
  const released: TargetPod = { ...countAs(pod, candidate), role: 'released' };
  if (runsCandidate(pod, facts)) return released;

  // The pod's sidecar has not said which revision it has.
  const hasSilentSidecar = bootsFromSidecar(pod) && pod.pin?.on === null;
  // A sidecar that starts in this rollout gets the content of its template.
  const startsInRollout =
    pod.pin?.sidecar === 'starting' || isSince(pod.bornAt, rollout.startedAt ?? 0);
  if (hasSilentSidecar && startsInRollout) return released;
  // An older sidecar may have an earlier candidate. As `unreported`, it makes the wave wait.
  if (hasSilentSidecar && now < reportsDeadline(facts))
    return { ...released, link: { kind: 'unreported' } };

  // The pod was created before its content came. move/release.ts replaces it.
  return markBehind(facts, pod, 'ignored');
}

/**
 * A pod of an old template belongs on stable. It is ignored if it cannot get there, because its
 * successor would have another template.
 */
function withOldPodRole(facts: Facts, pod: TargetPod, release: Release): TargetPod {
  const { keepsOldTemplate, from, owner } = release;
  // The pod is a canary of the content, until its StatefulSet can give it the new template.
  if (getsContentFirst(facts, pod, release))
    return returnsOnOldTemplate(pod, owner)
      ? { ...pod, role: 'released' }
      : markBehind(facts, pod, 'ignored');
  if (mustRunAlone(owner) && mayAwaitItsSuccessor(facts, pod))
    return markBehind(facts, pod, 'ignored');

  const canGetStable = keepsOldTemplate ? pod.template === from.name : reloadsInPlace(pod);
  return markBehind(facts, pod, canGetStable ? 'stable' : 'ignored');
}

/** The pod has got the candidate in its old template during this rollout, or reloads it now. */
function getsContentFirst(facts: Facts, pod: TargetPod, release: Release): boolean {
  const { rollout, candidate, stable, situation } = facts;
  if (!mayGetContentFirst(pod.template, release.owner) || rollout.kind === 'Pending') return false;
  if (candidate === stable || isPinnedTo(pod, stable)) return false;
  if (runsCandidate(pod, facts)) return isSince(pod.running?.at ?? 0, rollout.startedAt ?? 0);

  // A pod without a sidecar is replaced instead: see move/release.ts.
  if (!reloadsInPlace(pod) || !isStarted(pod) || isServing(pod)) return false;
  if (!returnsOnOldTemplate(pod, release.owner)) return false;
  const earlier = situation.pods.filter(
    (it) => it.owner === pod.owner && (it.ordinal ?? 0) < (pod.ordinal ?? 0),
  );
  return isUnbounded(release, rollout) || (isFailing(pod, facts) && earlier.every(isServing));
}

/**
 * The single replica serves on a superseded edit, and the open wave is about to replace it. Sending
 * it to stable first would start a third pod, beside this one and its successor.
 */
function mayAwaitItsSuccessor(facts: Facts, pod: TargetPod): boolean {
  if (facts.rollout.kind === 'Pending' || reloadsInPlace(pod)) return false;
  return isServing(pod) && isOnSuperseded(pod, facts);
}

/** Gives the pod its role, and notes that it lacks a part of the candidate (`isBehind`). */
function markBehind({ stable }: Facts, pod: TargetPod, role: 'stable' | 'ignored'): TargetPod {
  // A pin that fits both revisions counts as stable here.
  const counted = isPinnedTo(pod, stable) ? countAs(pod, stable) : pod;
  return { ...counted, role, isBehind: true };
}

/**
 * A pod with an old template and outdated config is ignored, because its controller is about to
 * remove it. Returning `pod` as it is leaves it without a role.
 */
function withPassedRole(facts: Facts, pod: TargetPod, { owner, template }: Release): TargetPod {
  const { candidate, stable } = facts;
  const revision = pod.running?.revision;
  const isOutdated = pod.template !== template.name && revision !== stable;
  if (!isOutdated) return pod;
  // But a StatefulSet waits for an unready pod, which may need stable to start or to recover.
  const needsStable = pod.phase === 'booting' || isFailing(pod, facts);
  if (owner.kind === 'StatefulSet' && needsStable) return pod;

  // During a later rollout, the waves pick the pod as usual.
  return candidate === null ? { ...pod, role: 'ignored' } : pod;
}

/** Makes the rest of the planner treat the pod as running that revision. */
function countAs(pod: TargetPod, revision: Revision | null): TargetPod {
  return { ...pod, running: pod.running && { ...pod.running, revision } };
}
