/**
 * The first step after `kubectl reload on`. People switch us off to release a fix, and waves would
 * bring back the config that it has replaced. So the user's objects become stable if all of this
 * holds:
 * 1. They have changed while we were off: the sources, or a template that has not passed.
 * 2. A Ready pod reads them directly.
 * 3. They were not refused before.
 *
 * Pods that may have older content then follow in waves: see `CatchUp` in causes.ts.
 */

import type { Owner, Situation, Target, TargetPod } from '../../../lib/model/situation.ts';
import { byOwner, readsAllOf, unreportedPods } from '../pods/index.ts';
import { isEditHidden, recordAsPassed, unpassedReleases } from '../releases/index.ts';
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
  return adoptChange(view) ?? restartClocks(view);
}

/** The time without us counts neither as a bake nor against the deadline. */
function restartClocks({ state, rollout, now }: View): State {
  if (!isActive(rollout)) return state;
  return { ...state, rollout: { ...withoutBake(rollout), progressedAt: now } };
}

function adoptChange(view: View): State | null {
  const { state, stable, situation, now } = view;
  const live = liveRevision(view.source);
  if (live === null || state.stable === null || isEditHidden(view)) return null;
  // A pod of an older template does not count, because the edit may need the newest one.
  const podsOf = byOwner(situation.pods);
  const hasReader = (owner: Owner) =>
    podsOf(owner).some((pod) => isOfNewest(pod, owner) && pod.ready && readsDirectly(view, pod));
  const moved = new Set(view.workloads.filter(hasReader).map(({ name }) => name));
  const unpassed = unpassedReleases(view);
  const released = unpassed.filter(({ owner }) => moved.has(owner.name));
  const isEdited = live !== stable && live !== situation.sourceBeforeOff;
  const hasChanged = released.length > 0 || (isEdited && moved.size > 0);
  const heldBack = unpassed.filter((it) => !released.includes(it));
  const target = targetOf(view, live, heldBack);
  if (!hasChanged || isRefused(state, target)) return null;

  return {
    ...withMarksUsed(view),
    stable: { ...target, since: live === stable ? state.stable.since : now },
    earlier: historyAfterAdvance(view, live, released),
    rollout: endRollout(view.rollout, target),
    releases: [
      ...state.releases.filter(({ owner }) => !moved.has(owner)),
      ...released.map((release) => recordAsPassed(release, live)),
    ],
    reasons: [{ reason: 'AdoptedRelease', revision: live }],
  };
}

/** A workload with OnDelete lists no templates. */
function isOfNewest({ template }: TargetPod, { templates: [newest] }: Owner): boolean {
  return newest === undefined || template === newest.name;
}

/**
 * The pod has neither a pin nor a sidecar. Or its sidecar has copied an edit while the operator was
 * down, which only that of a generated policy does. It then reports no revision.
 */
function readsDirectly({ isGenerated, source }: View, pod: TargetPod): boolean {
  const { pin, managed, link, running, asked, refused } = pod;
  const isAtRest = link.kind === 'connected' && asked === null && refused === null;
  if (isGenerated && isAtRest && running?.revision === null) return true;
  return pin === undefined
    ? !managed
    : readsAllOf(pod, liveRevision(source)) && pin.sidecar === undefined;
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
