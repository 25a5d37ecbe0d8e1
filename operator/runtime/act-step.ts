/** The fifth step of a reconcile: it carries out the plan. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { keyOf } from '../../lib/kube/cache.ts';
import type { Millis, Plan } from '../../lib/model/situation.ts';
import { earliest } from '../../lib/model/words.ts';
import { policyIn } from '../../lib/policy/read-policy.ts';
import { checkHandles } from '../act/check-handles.ts';
import { publish } from '../act/publish.ts';
import { findUnseenDeletes, restart } from '../act/restart.ts';
import { shieldPods } from '../act/shield-pods.ts';
import { writeSets } from '../act/write-bounds.ts';
import type { Observed } from '../observe/observe.ts';
import { mayChangeDriver } from '../plan/move/index.ts';
import type { Context } from './context.ts';

/** The pause after a ReplicaSet could not be sized. */
const SIZING_RETRY_MS: Millis = 2_000;

/**
 * Sends assignments to sidecars, or replaces pods. Returns when to try again if the API server
 * refused, or null.
 */
export async function act(
  observed: Observed,
  planned: Plan,
  context: Context,
): Promise<Millis | null> {
  const { policy, situation } = observed;
  const { progress, restarts, forSidecars } = planned;
  const { restart: replacesAlways, restartOn } = policy.spec.handle;
  // The first reconcile after `kubectl reload on` moves no pod. Its sources have had no preflight,
  // and its stable may be outdated.
  if (situation.wasOff || isDeleted(policy, context)) return null;
  // With `restartOn`, whether an edit replaces pods is known only for revisions that this reconcile
  // has observed. A new revision waits for the next reconcile, which comes at once. So does an edit
  // that interrupts the adding of sidecars.
  const hasTwoDrivers = restartOn !== undefined || observed.isAddingSidecars;
  if (hasTwoDrivers && mayChangeDriver(situation.progress, progress)) return null;
  const { uid } = policy.metadata;
  const { cache } = context;
  context.slots.fence(uid, adaptDeletions(observed, planned, context));
  // `restarts` is null only for a policy that observes. A policy with sidecars has it too.
  if (restarts === null) {
    markFinished(uid, new Set(), context);
    return null;
  }
  // If one of the next steps throws, no hold is renewed.
  cache.unmoved.set(uid, new Set(planned.fencedTemplates?.map(({ owner }) => owner)));
  const tryAgainAt = await restart(observed, planned, restarts, context);
  // A ReplicaSet grows only after the webhook has the offer, which says what its pods start with.
  const unsized = await writeSets(observed, planned.sets, context);
  if (isDeleted(policy, context)) return null;
  const sizeAgainAt = unsized.size === 0 ? null : context.now() + SIZING_RETRY_MS;
  cache.unmoved.set(uid, unsized.union(findUnreplacedOwners(observed, planned, context)));
  markFinished(uid, unsized, context);
  cache.failingSince.delete(uid);
  if (replacesAlways === undefined && situation.isLeaving !== true) {
    await publish(observed, { progress, assignments: forSidecars }, context);
    checkHandles(observed, context);
  }
  const shieldAgainAt = await shieldPods(observed, planned.shielded, context);
  return earliest([tryAgainAt, sizeAgainAt, shieldAgainAt]);
}

/**
 * The policy may be deleted while its reconcile waits for a write. The leader has then forgotten
 * its slots and assignments, and nothing would remove new ones.
 */
function isDeleted(policy: ReloadPolicy, { policies }: Context): boolean {
  return policyIn(policies.get(keyOf(policy)))?.metadata.uid !== policy.metadata.uid;
}

/**
 * Adapts the controllers' deletes to our own. None is allowed while the plan has counted on a pod
 * that we have already deleted. The watch will report that pod, and start the next reconcile.
 *
 * A controller may delete the pod that we are about to delete. If its request waited until the pod
 * is gone, a StatefulSet's status would still count that pod. Without `rollingUpdate`, the pod
 * would then return on the old template, and be replaced again.
 */
function adaptDeletions(
  observed: Observed,
  { deletions, restarts }: Plan,
  context: Context,
): Plan['deletions'] {
  if (deletions.size === 0) return deletions;
  if (findUnseenDeletes(observed, context).length > 0)
    return new Map([...deletions].map(([pod, it]) => [pod, it === 'allowed' ? 'deciding' : it]));
  const uids = new Set(restarts?.replace.flatMap(({ uid, way }) => (way === 'delete' ? uid : [])));
  const adapted = new Map(deletions);
  for (const { uid, name } of observed.selected)
    if (uids.has(uid) && deletions.has(name)) adapted.set(name, 'allowed');
  return adapted;
}

/** The workloads that may not delete a pod, although our own delete of that pod was refused. */
function findUnreplacedOwners(
  { policy, selected }: Observed,
  { deletions }: Plan,
  { cache }: Context,
): ReadonlySet<string> {
  const unreplaced = cache.unreplaced.get(policy.metadata.uid);
  const pods = selected.filter(
    ({ uid, name }) => unreplaced?.has(uid) && deletions.get(name) === 'refused',
  );
  return new Set(pods.flatMap(({ owner }) => owner?.key ?? []));
}

/** `act` removes the mark. If it stays, the webhook stops relying on the leader for this policy. */
export function markUnfinished(uid: string, { cache, now }: Context): void {
  if (!cache.unfinishedSince.has(uid)) cache.unfinishedSince.set(uid, now());
}

/** A refused write to a ReplicaSet counts only against its own Deployment. */
function markFinished(uid: string, unsized: ReadonlySet<string>, { cache, now }: Context): void {
  const before = cache.unsizedSince.get(uid);
  cache.unsizedSince.set(uid, new Map([...unsized].map((it) => [it, before?.get(it) ?? now()])));
  cache.unfinishedSince.delete(uid);
}
