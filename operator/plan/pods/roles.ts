/**
 * Says how each pod takes part in the rollout. Most pods have no role: the waves pick them, and they
 * are done when they run the candidate's content. The others have one of these roles:
 * - `released`: the pod has the whole candidate, both its content and its new template.
 * - `stable`: the pod stays on stable, or goes back to it.
 * - `ignored`: the pod is about to be removed, or its failure says nothing.
 * `isBehind` marks a pod that lacks the candidate's template or pin, whatever content it has.
 */

import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import { currentRestart } from '../causes.ts';
import { isUnbounded } from '../releases/find-releases.ts';
import { type ActiveSnapshot, hasCandidate, type Release, type Snapshot } from '../snapshot.ts';
import { readAnswer } from './answer.ts';
import { hasRefused } from './attempts.ts';
import { isOn, isPinnedTo, runsCandidate } from './state.ts';

export function assignRoles(snapshot: Snapshot): readonly TargetPod[] {
  const releaseByOwner = new Map(snapshot.releases.map((it) => [it.owner.name, it]));
  return snapshot.pods.map((observed) => {
    const release = releaseByOwner.get(observed.owner ?? '');
    const isInOpenRelease = release?.stage === 'open';
    let pod = withPinnedRevision(snapshot, observed);
    if (release !== undefined) pod = placeInRelease(snapshot, pod, release);
    pod = placeWithoutEdit(snapshot, pod, isInOpenRelease);
    return excuseIfUncured(snapshot, pod, isInOpenRelease);
  });
}

/** A pinned pod has no sidecar to report its revision, so `running` comes from its pin. */
function withPinnedRevision({ candidate, stable }: Snapshot, pod: TargetPod): TargetPod {
  const { pin, bornAt } = pod;
  if (pin === undefined) return pod;
  // A pin fits several revisions if they differ only in sources that the pod does not read.
  const inUse = [candidate, stable].find((revision) => isPinnedTo(pod, revision));
  // A pod with unknown content counts as running stable, so a wave replaces it like the others.
  const revision = pin.on === null ? stable : (inUse ?? pin.on[0] ?? 'other');
  return { ...pod, running: { revision, at: bornAt, proof: 'Booted' } };
}

function placeInRelease(snapshot: Snapshot, pod: TargetPod, release: Release): TargetPod {
  const { rollout, candidate, stable } = snapshot;
  switch (release.stage) {
    case 'waiting':
      return isUnbounded(release, rollout) ? pod : placeInHeldRelease(pod, release);
    case 'open':
      return placeInOpenRelease(snapshot, pod, release);
    case 'passed': {
      // The controller is about to remove an old pod, so that pod need not catch up with stable.
      const isOld = pod.template !== release.template.name;
      const wouldCatchUp = candidate === null && pod.running?.revision !== stable;
      return isOld && wouldCatchUp ? { ...pod, role: 'ignored' } : pod;
    }
  }
}

function placeInOpenRelease(
  snapshot: Snapshot,
  pod: TargetPod,
  { driver, template, from }: Release,
): TargetPod {
  const { candidate, stable } = snapshot;
  const { pin } = pod;
  const isNew = pod.template === template.name;
  // A sidecar that has not reported yet gets the content of its template.
  const isUnreported = pin?.isStarting !== undefined && pin.on === null;
  const hasContent = isUnreported || runsCandidate(pod, snapshot);
  if (isNew && hasContent) return { ...countAs(pod, candidate), role: 'released' };

  // Pods of the old template go back to stable, unless their successors would have the new template.
  const reloadsInPlace = !isNew && pin === undefined;
  const goesBack = driver.keepsOldTemplate ? pod.template === from.name : reloadsInPlace;
  const counted = isPinnedTo(pod, stable) ? countAs(pod, stable) : pod;
  return { ...counted, role: goesBack ? 'stable' : 'ignored', isBehind: true };
}

function placeInHeldRelease(
  pod: TargetPod,
  { driver, template, from, isSameSpec }: Release,
): TargetPod {
  if (driver.keepsOldTemplate) {
    // All other ReplicaSets are being scaled down. Their pods are not on the stable target.
    return pod.template === from.name ? pod : { ...countAs(pod, 'other'), role: 'ignored' };
  }
  const keepsItsSpec = pod.template === template.name || isSameSpec;
  if (pod.pin === undefined || keepsItsSpec) return pod;
  const blocked = `it would come back on ${template.name}, a template that has not passed`;
  return { ...pod, pin: { ...pod.pin, blocked } };
}

/** If the content stays the same, it cannot tell which pods are done. */
function placeWithoutEdit(snapshot: Snapshot, pod: TargetPod, isInOpenRelease: boolean): TargetPod {
  const { rollout, candidate, stable, isLeaving = false } = snapshot;
  const restart = currentRestart(rollout);
  // A pod that has left is unmanaged, and still has to be judged.
  if (restart !== null)
    return { ...pod, isBehind: restart.isBehind(pod), managed: pod.managed || isLeaving };
  const isTemplateAlone = candidate !== null && candidate === stable;
  const isOfOtherWorkload = isTemplateAlone && !isInOpenRelease;
  return isOfOtherWorkload ? { ...pod, role: pod.role ?? 'stable', isBehind: true } : pod;
}

/** A pod that was failing before the rollout is no evidence against it. A healthy pod gets its slot. */
function excuseIfUncured(snapshot: Snapshot, pod: TargetPod, isInOpenRelease: boolean): TargetPod {
  if (!hasCandidate(snapshot) || !snapshot.rollout.unhealthy.includes(pod.name)) return pod;
  const isRestart = currentRestart(snapshot.rollout) !== null;
  const isUntried = isRestart && pod.isBehind;
  if (isUntried || !isUncured(snapshot, pod)) return pod;
  const hasEqualSuccessor = isRestart || isInOpenRelease;
  return { ...pod, role: hasEqualSuccessor ? 'ignored' : 'stable', isUncured: true };
}

function isUncured(snapshot: ActiveSnapshot, pod: TargetPod): boolean {
  const { rollout, candidate } = snapshot;
  if (rollout.uncured.includes(pod.name)) return !pod.ready;
  const wasTried = isOn(pod, candidate) || hasRefused(pod, candidate, snapshot);
  return wasTried && readAnswer(snapshot, pod, candidate).kind === 'failed';
}

function countAs(pod: TargetPod, revision: Revision | null): TargetPod {
  return { ...pod, running: pod.running && { ...pod.running, revision } };
}
