/**
 * The driver for a Deployment's release. We never write to the Deployment. We size its ReplicaSets
 * ("sets"), and put a bound on each, which our webhook enforces against the Deployment's
 * controller. This file decides which sets are written, and in which order. set-sizes.ts computes
 * the sizes during a release.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Millis, Owner, SetChange, TargetPod } from '../../../lib/model/situation.ts';
import { byOwner, isFailing, isServing, isSince, unpinnedSince } from '../pods/index.ts';
import { hasTwoTemplates, isEmptyDeployment, isUnbounded } from '../releases/index.ts';
import { hasReplicaSets, type Release, type View } from '../state/index.ts';
import { sizeSetsInWave } from './set-sizes.ts';
import { type Sized, sizeOf } from './stable-set.ts';

/** Unless there is a hold, we let a new template pass or start its rollout within this time. */
const DECISION_MS: Millis = 10_000;

/** The ReplicaSets whose bound or size has to change, in the order in which they are written. */
export function sizeSets(view: View): readonly SetChange[] {
  // Without the webhook no bound holds, and the controller would undo each write.
  if (view.isWebhookAway === true) return [];
  // `ownPace: 'Unbounded'`: another policy may have put bounds on the sets. We must not clear them.
  const deployments = view.workloads.filter(
    (owner) => hasReplicaSets(owner) && owner.ownPace !== 'Unbounded',
  );
  const needsWrite = ({ set, bound, size }: Sized) =>
    size !== sizeOf(set) || !isDeepStrictEqual(bound, set.bound ?? null);
  return deployments.flatMap((owner) =>
    wantedSets(view, owner)
      .filter(needsWrite)
      .toSorted((a, b) => writeOrder(a) - writeOrder(b))
      .map(({ set, bound, size }) => ({ owner: owner.name, template: set.name, bound, size })),
  );
}

/** The times at which a ReplicaSet may have to change without an event. */
export function scalingTimes(view: View): readonly Millis[] {
  return view.releases.map((release) => leftAloneUntil(view, release));
}

/**
 * Sets shrink before others grow, so that the surge holds. The stable set's floor comes first, or
 * the controller might lower that set while we lower another.
 */
const WRITE_ORDER = { stableFloor: 0, shrinking: 1, growingStable: 2, other: 3 };

function writeOrder({ set, bound, size }: Sized): number {
  if (size < sizeOf(set)) return WRITE_ORDER.shrinking;
  if (bound?.role !== 'stable') return WRITE_ORDER.other;
  return size === sizeOf(set) ? WRITE_ORDER.stableFloor : WRITE_ORDER.growingStable;
}

/** The size and the bound that each set should have. Empty while we leave the sets alone. */
function wantedSets(view: View, owner: Owner): readonly Sized[] {
  const release = view.releases.find((it) => it.owner.name === owner.name);
  if (release === undefined || !hasTwoTemplates(release)) return setsOutsideWaves(owner);
  if (isUnbounded(release, view.rollout)) return setsOutsideWaves(owner, oldSetCap(view, release));
  return view.now < leftAloneUntil(view, release) ? [] : sizeSetsInWave(view, release);
}

/**
 * Our hold must not cost a new template its room, as in a full quota. So an unready old pod goes if
 * it was created during the hold. It also goes if the previous template got no pods: without us,
 * that one would have filled the surge, and the controller would have removed the unready pod.
 * A pod that is starting stays if the new spec may not work.
 */
function oldSetCap(view: View, { owner, template, isSameSpec }: Release): number {
  const isJustBlocked = owner.stuck !== null && view.now < template.since + DECISION_MS;
  if (!isJustBlocked || owner.isPaused || owner.ownPace !== undefined) return Infinity;
  const old = byOwner(view.situation.pods)(owner).filter((pod) => pod.template !== template.name);
  const isDueToHold = (pod: TargetPod) =>
    owner.templates[1]?.size === 0 || isSince(pod.bornAt, template.since);
  const mayGo = (pod: TargetPod) => !isServing(pod) && (isSameSpec || isFailing(pod, view));
  const going = old.filter(isDueToHold).filter(mayGo).length;
  const floor = owner.wanted - owner.unavailable - owner.surge;
  return going === 0 ? Infinity : Math.max(old.length - going, floor);
}

/** Until when we write none of the release's ReplicaSets. 0 if there is no such wait. */
function leftAloneUntil(view: View, release: Release): Millis {
  return Math.max(awaitsDecisionUntil(view, release), webhookInDoubtUntil(view, release));
}

/**
 * No pod serves, and we will decide about a new template in a moment. Until then a resize protects
 * nothing. It would only swap pods that are starting for younger ones, or start old code on data
 * that the new version has migrated. The wait has a limit, so that a hold does not keep the app
 * down.
 */
function awaitsDecisionUntil(view: View, { owner, template, triedWith }: Release): Millis {
  const awaitsFirstWave = triedWith === null && owner.ownPace === undefined;
  if (!awaitsFirstWave) return 0;
  const pods = byOwner(view.situation.pods)(owner);
  const isAnyServing = owner.detachedReady > 0 || pods.some(isServing);
  return isEmptyDeployment(owner) || !isAnyServing ? template.since + DECISION_MS : 0;
}

/**
 * Outside of waves, the sets keep their sizes, the older ones up to `oldCap`. They have no bounds.
 * The exception is a Deployment without a surge. Its controller would take pods away as soon as the
 * next template comes, before we have decided about it. So the newest set keeps a floor of all
 * replicas, which is written as `{ role: 'rest', pods: 0 }`: between rollouts, the set may lack 0
 * replicas.
 */
function setsOutsideWaves(owner: Owner, oldCap = Infinity): readonly Sized[] {
  const { templates, surge, wanted, ownPace } = owner;
  const canGoInWaves = ownPace === undefined;
  const areOlderSetsEmpty = templates.slice(1).every((set) => sizeOf(set) === 0);
  const needsFloor = surge === 0 && wanted > 0 && canGoInWaves && areOlderSetsEmpty;
  return templates.map((set, i) => {
    const isNewest = i === 0;
    // The set gets its floor when it has all replicas, and keeps it when the Deployment is scaled.
    const isOrWasComplete = sizeOf(set) === wanted || set.bound?.role === 'rest';
    const hasFloor = needsFloor && isNewest && isOrWasComplete;
    const size = isNewest ? sizeOf(set) : Math.min(sizeOf(set), oldCap);
    return { set, bound: hasFloor ? { role: 'rest', pods: 0 } : null, size };
  });
}

/** The operator needs up to this long to notice that the webhook's pods are down. */
const WEBHOOK_DOUBT_MS: Millis = 20_000;

/**
 * If the newest pod came without a pin, the webhook is probably away and enforces no bounds. The
 * controller would undo each of our writes, and each such round would delete pods. So we wait for
 * `WEBHOOK_DOUBT_MS` after that pod's creation. 0 if there is no such pod.
 */
function webhookInDoubtUntil(view: View, { owner, template }: Release): Millis {
  // Only pods since the release or its rollout count. Older pods may be from before the policy.
  const since = Math.min(template.since, view.rollout.startedAt ?? template.since);
  const unpinned = unpinnedSince(byOwner(view.pods)(owner), since);
  if (unpinned === null) return 0;
  return Math.max(...unpinned.pods.map(({ bornAt }) => bornAt)) + WEBHOOK_DOUBT_MS;
}
