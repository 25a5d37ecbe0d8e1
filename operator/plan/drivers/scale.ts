/**
 * The driver for a Deployment's release. Nobody writes to the Deployment: we size its ReplicaSets, and a bound on each keeps its controller from
 * undoing that. The candidate set has at most the pods that the wave reaches, and the stable set at least the others.
 */

import { isDeepStrictEqual } from 'node:util';
import { byOwner } from '../pods/state.ts';
import { isUnbounded, type Release, isEmptyDeployment } from '../releases.ts';
import type { Bound, Millis, Owner, SetChange, Template } from '../../../lib/model/situation.ts';
import type { View } from '../view.ts';
import { allowedInRelease, countOldCanaries } from './release.ts';
import { mustRunAlone } from '../harm.ts';

/** A new template that nothing holds has passed, or has its rollout, within this time. */
const DECISION_MS: Millis = 10_000;

type Sized = { readonly set: Template; readonly bound: Bound | null; readonly size: number };

/** The ReplicaSets whose bound or size has to change: first those that shrink, so that the surge holds, and then the stable one. */
export function sizeSets(view: View): readonly SetChange[] {
  // Without the webhook no bound holds, and the controller would undo each write.
  if (view.isWebhookAway === true) return [];
  const deployments = view.workloads.filter(
    ({ kind, ownPace }) => kind === 'Deployment' && ownPace !== 'Unbounded',
  );
  const rank = ({ set, bound, size }: Sized) => {
    if (size < sizeOf(set)) return 0;
    return bound?.role === 'stable' ? 1 : 2;
  };
  return deployments.flatMap((owner) => {
    const release = view.releases.find((it) => it.owner.name === owner.name);
    const isFree =
      release === undefined ||
      release.from === release.template ||
      isUnbounded(release, view.progress);
    if (!isFree && view.now < staysEmptyUntil(release)) return [];
    return (isFree ? atRest(owner) : inWave(view, release))
      .filter(
        ({ set, bound, size }) =>
          size !== sizeOf(set) || !isDeepStrictEqual(bound, set.bound ?? null),
      )
      .toSorted((a, b) => rank(a) - rank(b))
      .map(({ set, bound, size }) => ({ owner: owner.name, template: set.name, bound, size }));
  });
}

/**
 * Until when a Deployment without pods gets none of its old template. The new template passes in a
 * moment, and old code must not start after a migration. A longer hold must not keep the app down.
 */
export function staysEmptyUntil({ owner, template, triedWith }: Release): Millis {
  const isAboutToPass =
    triedWith === null && owner.ownPace === undefined && isEmptyDeployment(owner);
  return isAboutToPass ? template.since + DECISION_MS : 0;
}

/** Without a surge, the controller takes pods away before anybody has decided about a new template. So the one set that has pods keeps a floor. */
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

/**
 * One rule serves the way forward and the way back, since a template that waits or has failed has a reach of 0. Pods beyond the reach go at once if
 * they are not Ready, and otherwise as soon as `maxUnavailable` allows.
 */
function inWave(view: View, release: Release): readonly Sized[] {
  const { owner, template, from, triedWith, state } = release;
  const { wanted, surge, unavailable, templates, ownPace, stuck } = owner;
  const pods = byOwner(view.pods)(owner);
  // An app may be ready while a readiness gate keeps its pod from serving.
  const ready = pods.filter((pod) => pod.ready && pod.unreadySince === null);
  const countReady = (set: Template) =>
    Math.min(sizeOf(set), ready.filter((pod) => pod.template === set.name).length);
  const allowed = state === 'open' ? allowedInRelease(view, release) : 0;
  const reach = Math.max(
    Math.min(sizeOf(template), allowed),
    allowed - countOldCanaries(view, release),
  );

  let needed = wanted - unavailable - countReady(from);
  const others = templates
    .filter((set) => set !== from)
    .map((set): Sized => {
      const cap = Math.max(set === template ? reach : 0, Math.min(countReady(set), needed));
      needed -= Math.min(cap, countReady(set));
      const role =
        set === template && (state === 'open' || triedWith === null) ? 'candidate' : 'refused';
      return {
        set,
        bound: cap > 0 || set === template ? { role, pods: cap } : null,
        size: Math.min(sizeOf(set), cap),
      };
    });
  // Recreate never runs two templates at once, and its controller makes no new set while the old one has pods.
  if (ownPace === 'Recreate' && (view.isChanging === true || others.some(({ set }) => set.hasPods)))
    return [...others, { set: from, bound: null, size: sizeOf(from) }];

  const taken = others.reduce((sum, { bound }) => sum + (bound?.pods ?? 0), 0);
  const hasNoRoom =
    stuck !== null ||
    pods.some(({ role, pin }) => role === 'released' && pin?.trouble?.isUnschedulable);
  // One stable pod more stays where the surge allows. Otherwise the Deployment would be complete before the verdict.
  const keepsSpare =
    surge > 0 &&
    !mustRunAlone(owner) &&
    (sizeOf(from) > wanted - taken || sizeOf(template) === 0) &&
    !(hasNoRoom && needed < 0);
  const floor = Math.max(
    0,
    Math.min(wanted, wanted - taken + (taken > reach ? surge : Number(keepsSpare))),
  );
  // The controller lowers the stable set only when the surge is used up, which a quota may prevent.
  const lowered = Math.min(wanted, sizeOf(from) + (hasNoRoom ? Math.min(0, needed) : 0));
  // The controller of a paused Deployment fills the surge at each sync. We would take turns with it for ever.
  const size = Math.max(floor, owner.isPaused ? sizeOf(from) : lowered);
  return [...others, { set: from, bound: { role: 'stable', pods: wanted - floor }, size }];
}

function sizeOf({ size = 0 }: Template): number {
  return size;
}
