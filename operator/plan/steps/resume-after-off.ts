/**
 * The first step after `kubectl reload on`. People switch us off to release a fix, so a target that
 * Kubernetes has released meanwhile becomes stable. Waves would bring back older config.
 */

import type {
  Owner,
  Revision,
  Situation,
  Target,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { byOwner, unreportedPods } from '../pods/index.ts';
import { isEditHidden, openReleases, recordAsPassed, unpassedReleases } from '../releases/index.ts';
import {
  endAs,
  historyAfterAdvance,
  isActive,
  isSameTarget,
  liveRevision,
  type Rollout,
  type State,
  targetOf,
  type View,
  withoutBake,
} from '../state/index.ts';
import { withMarksUsed } from './urgency.ts';

/** The step is taken only once, so it waits until the sources and the sidecars' files are known. */
export function isTooEarlyToResume(situation: Situation): boolean {
  const { wasOff, source, isGenerated, progress } = situation;
  if (!wasOff) return false;
  const maySidecarsHaveFix = isGenerated === true && liveRevision(source) !== progress?.stable;
  return source.kind === 'unknown' || (maySidecarsHaveFix && unreportedPods(situation).length > 0);
}

export function resumeAfterOff(view: View): State {
  return adoptReleasedTarget(view) ?? restartClocks(view);
}

/** The time without us counts neither as a bake nor against the deadline. */
function restartClocks({ state, rollout, now }: View): State {
  if (!isActive(rollout)) return state;
  return { ...state, rollout: { ...withoutBake(rollout), progressedAt: now } };
}

function adoptReleasedTarget(view: View): State | null {
  const { state, stable, now } = view;
  const live = liveRevision(view.source);
  if (live === null || state.stable === null || isEditHidden(view)) return null;
  const podsOf = byOwner(view.situation.pods);
  const moved = view.workloads.filter((owner) => hasMoved(view, owner, podsOf(owner), live));
  const hasOwnerMoved = (name: string) => moved.some((owner) => owner.name === name);
  const unpassed = unpassedReleases(view);
  const released = unpassed.filter(({ owner }) => hasOwnerMoved(owner.name));
  const heldBack = unpassed.filter((it) => !released.includes(it));
  const target = targetOf(view, live, heldBack);
  const isNew = live !== stable || released.length > 0;
  if (moved.length === 0 || !isNew || isRefused(state, target)) return null;

  return {
    ...withMarksUsed(view),
    stable: { ...target, since: live === stable ? state.stable.since : now },
    earlier: historyAfterAdvance(view, live, released),
    rollout: endRollout(view.rollout, target),
    releases: [
      ...state.releases.filter(({ owner }) => !hasOwnerMoved(owner)),
      ...released.map((release) => recordAsPassed(release, live)),
    ],
    reasons: [{ reason: 'AdoptedRelease', revision: live }],
  };
}

/**
 * A pod of the newest template serves without us, and no pod of that template is tied to older
 * config. So a restart counts even if it is unfinished, but one evicted pod among many does not.
 */
function hasMoved(view: View, owner: Owner, pods: readonly TargetPod[], live: Revision): boolean {
  const newest = pods.filter(({ template }) => template === owner.templates[0]?.name);
  if (view.isGenerated && live !== view.stable && newest.some(hasCopiedEdit)) return true;
  const stableSince = view.state.stable?.since ?? 0;
  const cameWithoutUs = (pod: TargetPod) => pod.bornAt > stableSince && !hasPinOrSidecar(pod);
  const areOthersCanaries =
    view.candidate === live && openReleases(view).some((it) => it.owner.name === owner.name);
  // A pod that started before the last edit proves nothing about it.
  const editedAt = live === view.stable ? 0 : (view.situation.editedAt ?? 0);
  const hasReadLive = (pod: TargetPod) => hasPinOrSidecar(pod) || pod.bornAt >= editedAt;
  const isServing = newest.some((pod) => pod.ready && cameWithoutUs(pod) && hasReadLive(pod));
  return isServing && (areOthersCanaries || newest.every(cameWithoutUs));
}

/**
 * While the operator is down, the sidecar of a generated policy copies edits as the kubelet would.
 * It then reports no revision, because it has not told the app to reload.
 */
function hasCopiedEdit({ ready, link, running, asked, refused }: TargetPod): boolean {
  const isAtRest = ready && link.kind === 'connected' && asked === null && refused === null;
  return isAtRest && running?.revision === null;
}

function hasPinOrSidecar({ pin, managed }: TargetPod): boolean {
  return pin === undefined ? managed : pin.isPinned || pin.sidecar !== undefined;
}

function isRefused({ quarantined, rollout }: State, target: Target): boolean {
  // With `onFailure: Pause`, a candidate that has failed is not in quarantine yet.
  const failed = isActive(rollout) && rollout.failed !== null ? [rollout.candidate] : [];
  return [...quarantined, ...failed].some(({ revision, specs = target.specs }) =>
    isSameTarget({ revision, specs }, target),
  );
}

function endRollout(rollout: Rollout, adopted: Target): Rollout {
  if (rollout.kind === 'Returning') return endAs(rollout, { kind: 'Idle', outcome: 'RolledBack' });
  if (!isActive(rollout)) return rollout;
  const outcome = isSameTarget(rollout.candidate, adopted) ? 'Succeeded' : 'Aborted';
  return endAs(rollout, { kind: 'Idle', outcome });
}
