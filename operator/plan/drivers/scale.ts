/**
 * The driver for a Deployment's release. We never write to the Deployment. We size its ReplicaSets
 * ("sets"), and put a "bound" on each, which our webhook enforces against the Deployment's
 * controller. The stable set's bound is a floor, and that of any other set is a cap. The "reach" is
 * the number of pods that the open wave gives to the new template.
 *
 * For 10 replicas with a surge:
 *
 * | The release             | Reach | New set   | Stable set                      |
 * | ----------------------- | ----- | --------- | ------------------------------- |
 * | waits, or has failed    | 0     | no pod    | 10                              |
 * | is in a wave of 30%     | 3     | at most 3 | at least 7, and one spare pod   |
 * | has passed              |       | no bound  | no bound                        |
 */

import { isDeepStrictEqual } from 'node:util';
import type {
  Bound,
  Millis,
  Owner,
  SetChange,
  TargetPod,
  Template,
} from '../../../lib/model/situation.ts';
import { mustRunAlone } from '../harm.ts';
import { isEmptyDeployment } from '../pods/serving.ts';
import { byOwner } from '../pods/state.ts';
import { webhookInDoubtUntil } from '../pods/unpinned.ts';
import { hasTwoTemplates, isUnbounded } from '../releases/find-releases.ts';
import { allowedInRelease, countOldCanaries } from '../releases/reach.ts';
import type { Driver, Release, View } from '../snapshot.ts';

/** A new template that nothing holds has passed, or has its rollout, within this time. */
const DECISION_MS: Millis = 10_000;

type Sized = { readonly set: Template; readonly bound: Bound | null; readonly size: number };

/** The Deployment's own controller replaces the pods. */
export const scaleDriver: Driver = {
  replacesPods: true,
  keepsOldTemplate: true,
  move: (view) => ({ sets: sizeSets(view) }),
  wakeTimes: (view) => view.releases.map((release) => leftAloneUntil(view, release)),
};

/** The ReplicaSets whose bound or size has to change, in the order in which they are written. */
function sizeSets(view: View): readonly SetChange[] {
  // Without the webhook no bound holds, and the controller would undo each write.
  if (view.isWebhookAway === true) return [];
  const deployments = view.workloads.filter(
    (owner) => view.driverOfRelease(owner) === scaleDriver && owner.ownPace !== 'Unbounded',
  );
  return deployments.flatMap((owner) =>
    wantedSets(view, owner)
      .filter(needsWrite)
      .toSorted((a, b) => writeOrder(a) - writeOrder(b))
      .map(({ set, bound, size }) => ({ owner: owner.name, template: set.name, bound, size })),
  );
}

function needsWrite({ set, bound, size }: Sized): boolean {
  return size !== sizeOf(set) || !isDeepStrictEqual(bound, set.bound ?? null);
}

/** Sets shrink before others grow, so that the surge holds. */
function writeOrder({ set, bound, size }: Sized): number {
  const isStable = bound?.role === 'stable';
  // Its floor comes first. Otherwise the controller may lower it while we lower another set.
  if (isStable && size === sizeOf(set)) return 0;
  if (size < sizeOf(set)) return 1;
  return isStable ? 2 : 3;
}

function wantedSets(view: View, owner: Owner): readonly Sized[] {
  const release = view.releases.find((it) => it.owner.name === owner.name);
  if (release === undefined || !hasTwoTemplates(release)) return atRest(owner);
  if (isUnbounded(release, view.rollout)) return atRest(owner);
  return view.now < leftAloneUntil(view, release) ? [] : inWave(view, release);
}

/** Until when we write none of the release's ReplicaSets. */
function leftAloneUntil(view: View, release: Release): Millis {
  return Math.max(staysEmptyUntil(release), webhookInDoubtUntil(view, release) ?? 0);
}

/**
 * Until when a Deployment without pods gets none of its old template. The new template passes in a
 * moment, and old code must not start after a migration. A longer hold must not keep the app down.
 */
function staysEmptyUntil({ owner, template, triedWith }: Release): Millis {
  const isAboutToPass =
    triedWith === null && owner.ownPace === undefined && isEmptyDeployment(owner);
  return isAboutToPass ? template.since + DECISION_MS : 0;
}

/**
 * Without a surge, the controller takes pods away before anybody has decided about a new template.
 * So the one set that has pods keeps a floor.
 */
function atRest({ templates, surge, wanted, ownPace }: Owner): readonly Sized[] {
  const needsFloor =
    surge === 0 &&
    wanted > 0 &&
    ownPace === undefined &&
    templates.slice(1).every((set) => sizeOf(set) === 0);
  return templates.map((set, i) => {
    const hasFloor =
      needsFloor && i === 0 && (sizeOf(set) === wanted || set.bound?.role === 'rest');
    return { set, bound: hasFloor ? { role: 'rest', pods: 0 } : null, size: sizeOf(set) };
  });
}

/** One rule serves both directions, since a template that waits or has failed has a reach of 0. */
function inWave(view: View, release: Release): readonly Sized[] {
  const { owner, template, from, stage } = release;
  const pods = byOwner(view.pods)(owner);
  const allowed = stage === 'open' ? allowedInRelease(view, release) : 0;
  // Canaries of the old template count in the wave, but take no pod away that the new one has.
  const reach = Math.max(
    Math.min(sizeOf(template), allowed),
    allowed - countOldCanaries(view, release),
  );
  const { capped, spareReady } = capOtherSets(release, pods, reach);

  // Recreate never runs two templates at once, and makes no new set while the old one has pods.
  const isSwitching = view.isChanging === true || capped.some(({ set }) => set.hasPods);
  if (owner.ownPace === 'Recreate' && isSwitching)
    return [...capped, { set: from, bound: null, size: sizeOf(from) }];

  const isUnschedulable = pods.some(
    ({ role, pin }) => role === 'released' && pin?.trouble?.isUnschedulable,
  );
  // The controller lowers the stable set only when the surge is used up, which a quota may prevent.
  const evictable = owner.stuck !== null || isUnschedulable ? spareReady : 0;
  const elsewhere = capped.reduce((sum, { bound }) => sum + (bound?.pods ?? 0), 0);
  return [...capped, sizeStableSet(release, { reach, elsewhere, evictable })];
}

/**
 * Caps each set but the stable one. Pods beyond the reach go at once, unless `maxUnavailable` still
 * needs them. `spareReady` is the number of Ready pods that the Deployment can lose after that.
 */
function capOtherSets(release: Release, pods: readonly TargetPod[], reach: number) {
  const { owner, template, from, triedWith, stage } = release;
  const isRefused = stage !== 'open' && triedWith !== null;
  const capped: Sized[] = [];
  let neededReady = owner.wanted - owner.unavailable - countAvailable(pods, from);
  for (const set of owner.templates.filter((it) => it !== from)) {
    const isNewest = set === template;
    const available = countAvailable(pods, set);
    const cap = Math.max(isNewest ? reach : 0, Math.min(available, neededReady));
    neededReady -= Math.min(cap, available);
    const bound: Bound = { role: isNewest && !isRefused ? 'candidate' : 'refused', pods: cap };
    capped.push({
      set,
      bound: isNewest || cap > 0 ? bound : null,
      size: Math.min(sizeOf(set), cap),
    });
  }
  return { capped, spareReady: Math.max(0, -neededReady) };
}

type PodCounts = {
  /** The pods that the wave gives to the new template. */
  readonly reach: number;
  /** The pods that other sets may have. In a rollback these are more than the reach. */
  readonly elsewhere: number;
  /** The stable pods that may go to make room for new ones. */
  readonly evictable: number;
};

function sizeStableSet(release: Release, counts: PodCounts): Sized {
  const { owner, from } = release;
  const { wanted, isPaused } = owner;
  const share = wanted - counts.elsewhere + countExtraPods(release, counts);
  const floor = Math.max(0, Math.min(wanted, share));
  // The controller of a paused Deployment fills the surge at each sync. We would take turns with
  // it.
  const lowered = isPaused ? sizeOf(from) : Math.min(wanted, sizeOf(from) - counts.evictable);
  return {
    set: from,
    // A floor is written as the number of replicas that the set may lack.
    bound: { role: 'stable', pods: wanted - floor },
    size: Math.max(floor, lowered),
  };
}

/** How much of the surge the stable set uses. */
function countExtraPods(
  { owner, template, from }: Release,
  { reach, elsewhere, evictable }: PodCounts,
): number {
  const isRollingBack = elsewhere > reach;
  if (isRollingBack) return owner.surge;
  // One spare pod stays. Otherwise the Deployment would be complete before the verdict.
  const mayHaveSpare = owner.surge > 0 && !mustRunAlone(owner) && evictable === 0;
  const stillHasSpare = sizeOf(from) > owner.wanted - elsewhere || sizeOf(template) === 0;
  return mayHaveSpare && stillHasSpare ? 1 : 0;
}

function countAvailable(pods: readonly TargetPod[], set: Template): number {
  // An app may be ready while a readiness gate keeps its pod from serving.
  const available = pods.filter(
    (pod) => pod.template === set.name && pod.ready && pod.unreadySince === null,
  );
  return Math.min(sizeOf(set), available.length);
}

function sizeOf({ size = 0 }: Template): number {
  return size;
}
