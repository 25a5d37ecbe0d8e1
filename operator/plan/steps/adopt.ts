/**
 * "Adopts" a target: makes it stable without a rollout. That happens in four cases:
 * - A new policy needs its first stable target. If its pods run other content, a rollout begins.
 * - The first rollout has no pod left to test its candidate.
 * - Kubernetes has finished a release that we did not hold to waves.
 * - The kubelet delivers the edit, because no pod of a generated policy has a working sidecar.
 */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { ReasonCode } from '../../../lib/model/reasons.ts';
import type { Revision, TargetPod } from '../../../lib/model/situation.ts';
import {
  byOwner,
  followsLiveSources,
  hasLostReadiness,
  isCutOff,
  isFailing,
  isServing,
  startedPods,
  unreportedPods,
} from '../pods/state.ts';
import { isEditHidden } from '../renewals.ts';
import { endAs, type State } from '../rollout.ts';
import {
  type ActiveView,
  hasCandidate,
  liveRevision,
  pendingEdit,
  type View,
} from '../snapshot.ts';
import { isSameTarget, targetOf } from '../targets.ts';
import { createView } from '../view.ts';
import { holdForPair } from './pacing.ts';
import { startIfAllowed } from './start.ts';
import { succeed } from './succeed.ts';
import { withMarksUsed } from './urgency.ts';

/**
 * A policy without a stable target takes the sources' revision if no pod runs another one.
 * Otherwise it takes `bootable`: the stable revision that an earlier policy left behind.
 */
export function findFirstStable(view: View, live: Revision): State | null {
  const { bootable, situation } = view;
  if (unreportedPods(view).length > 0) return null;
  if (bootable === null || servesOnly(view, live)) {
    const needsRollout = runsOtherThan(view, live) || isQuarantined(view, live);
    // Adopting changes no pod, so it is safe to recreate a policy, or to add one to running pods.
    return needsRollout ? startIfAllowed(view, live) : adopt(view, live, 'Adopted');
  }
  // Without this stable, all new pods would start on the sources' content at once.
  const restored = adopt(view, bootable, 'AdoptedAgain');
  if (live === bootable) return restored;
  return startIfAllowed(createView(situation, restored), live) ?? restored;
}

/**
 * No started pod is left to test the first candidate, and new pods are waiting for a stable target.
 */
export function adoptCandidate(view: ActiveView): State {
  const rollout = endAs(view.rollout, { kind: 'Idle', outcome: 'Aborted' });
  return { ...adopt(view, view.candidate, 'AdoptedUnproved'), rollout };
}

/**
 * Kubernetes rolled a new pod spec out on the live content, while the leader or the webhook was
 * away. Waves would now give that spec older content, or start old code again. Null if that is not
 * the case.
 */
export function adoptUnheldRelease(view: View): State | null {
  const { state, now } = view;
  const live = pendingEdit(view);
  if (live === null || isEditHidden(view) || state.stable?.specs === undefined) return null;
  const hasNewSpec = targetOf(view, live).specs !== state.stable.specs;
  if (!hasNewSpec || !runsLiveContent(view)) return null;

  const adopted = adopt(view, live, 'AdoptedRelease');
  if (!hasCandidate(view)) {
    const { revision, specs } = state.stable;
    return { ...adopted, earlier: [{ revision, specs, templates: null, leftAt: now }] };
  }
  const isSameRelease = isSameTarget(view.rollout.candidate, targetOf(view, live));
  return isSameRelease ? { ...succeed(view), reasons: adopted.reasons } : null;
}

/**
 * Each workload has moved to its newest template, whose pods started on the sources as they are
 * now.
 */
function runsLiveContent(view: View): boolean {
  const { situation, releases, driver } = view;
  const { workloads } = situation;
  if (!driver.replacesPods || workloads.length === 0) return false;
  const podsOf = byOwner(situation.pods);
  const readsLive = ({ managed, pin }: TargetPod) =>
    managed && pin?.isPinned === false && !pin.mayBeOlder;
  return workloads.every((owner) => {
    const newPods = podsOf(owner).filter(({ template }) => template === owner.templates[0]?.name);
    const hasOldPods = newPods.length < podsOf(owner).length;
    const canStillBeHeld = hasOldPods && releases.some((it) => it.owner.name === owner.name);
    const isHealthy = newPods.some(isServing) && !newPods.some((pod) => isFailing(pod, view));
    return isHealthy && newPods.every(readsLive) && !canStillBeHeld;
  });
}

/**
 * The pods are older than the label, were left out by the webhook, or cannot reach the operator.
 * They follow the live sources. Stable has to follow too, or the next pod would get old content.
 */
export function adoptLiveEdit(view: View): State | null {
  const { rollout, stable, source } = view;
  const live = liveRevision(source);
  if (stable === null || live === null || isQuarantined(view, live)) return null;
  if (!doNewestPodsReadLive(view)) return null;
  // A sidecar that is cut off copies live files, but cannot change an environment variable. Such an
  // edit gets its rollout, because replacing a pod needs no connection to its sidecar.
  const needsNewPods =
    view.isReplacingNext === true && view.pods.some((pod) => isCutOff(view, pod));
  if (needsNewPods && !hasCandidate(view)) return null;

  const adopted = adopt(view, live, 'AdoptedLive');
  if (hasCandidate(view)) return { ...succeed(view), reasons: adopted.reasons };
  // A template may follow, and its pods would have the sidecar.
  const mayAdopt = live !== stable && rollout.kind === 'Idle' && holdForPair(view) === null;
  return mayAdopt ? adopted : null;
}

function doNewestPodsReadLive(view: View): boolean {
  const { situation } = view;
  const newest = situation.workloads[0]?.templates[0]?.name;
  const pods = situation.pods.filter(({ template }) => newest === undefined || template === newest);

  // A canary that fails, or that has only missed the webhook, must not pass its release.
  const isUndecided = ({ ready, managed, readsLive }: TargetPod) =>
    !ready || (managed && readsLive);
  if (view.candidate !== null && pods.some(isUndecided)) return false;
  // The candidate itself may have cut its canary off.
  if (view.reached.some(({ link }) => link.kind === 'away')) return false;
  return pods.length > 0 && pods.every((pod) => followsLiveSources(view, pod));
}

function adopt(
  view: View,
  revision: Revision,
  reason: Extract<ReasonCode, `Adopted${string}`>,
): State {
  const stable = { ...targetOf(view, revision), since: view.now };
  return { ...withMarksUsed(view), stable, reasons: [{ reason, revision }] };
}

/** The revision has served on some pod, and no pod runs another one. */
function servesOnly(view: View, revision: Revision): boolean {
  const { pods, departed } = view;
  // An only pod may be the canary of a rollout that was forgotten. If it never served, it proves
  // nothing.
  const onRevision = startedPods(pods).filter(({ running }) => running?.revision === revision);
  const hasServed = onRevision.some((pod) => isServing(pod) || hasLostReadiness(pod));
  const isOtherDeparting = departed.some(
    ({ state, on }) => state === 'serving' && !on.includes(revision),
  );
  return hasServed && !runsOtherThan(view, revision) && !isOtherDeparting;
}

function runsOtherThan({ pods }: View, revision: Revision): boolean {
  return startedPods(pods).some(
    ({ running }) => running?.revision != null && running.revision !== revision,
  );
}
