/**
 * What the leader remembers between reconciles, to answer the webhook's questions:
 * - Which revision does this new pod get? See grants.ts.
 * - Must this delete of a pod be refused? See fenced-deletes.ts.
 * - For which policies can the webhook not rely on the leader? This file answers that.
 */

import { randomUUID } from 'node:crypto';
import { OUTAGE_AFTER_MS } from '../../../lib/policy/stored-fences.ts';
import { failingKey } from './ask-slot.ts';
import { createFencedDeletes } from './fenced-deletes.ts';
import { createGrants } from './grants.ts';
import { knowsPod, type SlotRequest } from './offer.ts';

export type Slots = ReturnType<typeof createSlots>;

type SlotsOptions = {
  readonly now: () => number;
  /** Queues a reconcile of the policy. Returns false if there is no such policy. */
  readonly requestReconcile?: (policyUid: string) => boolean;
  /** By policy uid. runtime/context.ts describes them. */
  readonly failingSince?: ReadonlyMap<string, number>;
  readonly unfinishedSince?: ReadonlyMap<string, number>;
  readonly unsizedSince?: ReadonlyMap<string, ReadonlyMap<string, number>>;
  readonly hasFreeEdit?: ReadonlyMap<string, boolean>;
  readonly newSlot?: () => string;
};

export function createSlots({
  now,
  requestReconcile = () => true,
  failingSince = new Map(),
  unfinishedSince = new Map(),
  unsizedSince = new Map(),
  hasFreeEdit = new Map(),
  newSlot = randomUUID,
}: SlotsOptions) {
  const isOutage = (since?: number | null) => now() >= (since ?? Infinity) + OUTAGE_AFTER_MS;
  const keysInOutage = (sinceByKey: ReadonlyMap<string, number>) =>
    [...sinceByKey].flatMap(([key, since]) => (isOutage(since) ? key : []));
  const grants = createGrants({ now, requestReconcile, newSlot });
  const deletes = createFencedDeletes({ now, requestReconcile, unfinishedSince, isOutage });
  return {
    ...grants,
    ...deletes,
    forget: (uid: string): void => {
      grants.forget(uid);
      deletes.forget(uid);
    },
    /**
     * The last reconcile failed before it had acted, and none has seen the pod's template. That
     * template may need newer content than the offer has.
     */
    isUndecided: (uid: string, request: SlotRequest): boolean => {
      const hasFailed = failingSince.has(uid) && unfinishedSince.has(uid);
      return hasFailed && !knowsPod(grants.lastOffer(uid), request);
    },
    hasFreeEdit: (uid: string): boolean => hasFreeEdit.get(uid) === true,
    /**
     * The policies (by uid) and single Deployments whose plans have not been carried out for a
     * while.
     */
    listFailing: (): readonly string[] => [
      ...keysInOutage(unfinishedSince),
      ...[...unsizedSince].flatMap(([uid, workloads]) =>
        keysInOutage(workloads).map((workload) => failingKey(uid, workload)),
      ),
    ],
  };
}
