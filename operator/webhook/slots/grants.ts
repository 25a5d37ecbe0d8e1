/**
 * Answers which revision a new pod starts with: stable, or the candidate that is rolling out.
 *
 * Each reconcile calls `offer`, and the webhook calls `take` for each new pod. If the last offer
 * does not know the pod, `take` waits briefly for the next one.
 */

import type { SourceRef } from '../../../lib/sources/revisions.ts';
import type { SlotAnswer } from './ask-slot.ts';
import { knowsPod, knowsTemplate, type Offer, type SlotRequest } from './offer.ts';
import {
  dropSettledSlots,
  mayHaveRefusedSlots,
  REFUSED_SLOT_EXPIRY_MS,
  repeatGrant,
  type TakenSlots,
  takeCandidate,
} from './taken-slots.ts';
import { awaitWatches, Waiters } from './waiters.ts';

class PolicyGrants {
  offer: Offer | null = null;
  isDeleted = false;
  readonly taken: TakenSlots = new Map();
  /** The ConfigMaps and Secrets of pods that are being created, until a reconcile examines them. */
  readonly expected = new Set<string>();
  readonly waiters = new Waiters();
}

/** How long a pod waits for a stable revision that the last reconcile did not have. */
const FIRST_STABLE_MS = 800;
/** How long a pod waits for a reconcile that has seen its new policy, template or sources. */
const NEW_TEMPLATE_MS = 3_000;
/** The limit for each policy. A later reconcile finds further references in the pods themselves. */
const MAX_EXPECTED = 100;

type GrantsOptions = {
  readonly now: () => number;
  readonly requestReconcile: (policyUid: string) => boolean;
  readonly newSlot: () => string;
};

export function createGrants({ now, requestReconcile, newSlot }: GrantsOptions) {
  const stateByPolicy = new Map<string, PolicyGrants>();
  const stateOf = (uid: string): PolicyGrants => {
    const state = stateByPolicy.get(uid) ?? new PolicyGrants();
    stateByPolicy.set(uid, state);
    return state;
  };
  return {
    offer: (uid: string, offer: Offer): void => {
      const state = stateOf(uid);
      state.offer = offer;
      dropSettledSlots(state.taken, offer, now());
      const examined = offer.known ?? state.expected;
      for (const ref of examined) state.expected.delete(ref);
      state.waiters.wake();
    },
    /**
     * Lowers the last offer to the slots of a plan that could not be recorded. The wave may have
     * shrunk, or be on hold. That plan gives no further slots.
     */
    limit: (uid: string, { freeSlots, seen }: Pick<Offer, 'freeSlots' | 'seen'>): void => {
      const state = stateByPolicy.get(uid);
      if (state?.offer == null) return;
      // A pod that the plan has seen is already subtracted from `freeSlots`. Its slot is still in
      // `taken`, so it is added back, or it would count twice.
      const allowed = freeSlots + seen.intersection(state.taken).size;
      state.offer = { ...state.offer, freeSlots: Math.min(state.offer.freeSlots, allowed) };
    },
    /**
     * Gives a new pod its revision. It may wait up to 3 s for a reconcile. Null if the policy is
     * unknown or has no stable revision yet.
     */
    take: async (uid: string, request: SlotRequest = {}): Promise<SlotAnswer> => {
      if (!stateByPolicy.has(uid) && !requestReconcile(uid)) return null;
      const state = stateOf(uid);
      const { taken, offer } = state;
      if (!knowsPod(offer, request)) await awaitReconcile(uid, request);
      else if (mayHaveRefusedSlots(taken, offer, request)) await awaitRefusedSlots(uid, request);
      return grant(state, request);
    },
    lastOffer: (uid: string): Offer | null => stateByPolicy.get(uid)?.offer ?? null,
    /** The references of pods that are being created, which may be new sources. */
    expected: (uid: string): ReadonlySet<string> => stateByPolicy.get(uid)?.expected ?? new Set(),
    /** The sources of the revisions that new pods may get. */
    offeredSources: (uid: string): readonly SourceRef[] => {
      const { stable, candidate } = stateByPolicy.get(uid)?.offer ?? {};
      return [stable, candidate].flatMap((revision) => revision?.sources ?? []);
    },
    /** Drops a deleted policy. Calls of `take` that are waiting for it resolve to null. */
    forget: (uid: string): void => {
      const state = stateOf(uid);
      stateByPolicy.delete(uid);
      state.offer = null;
      state.isDeleted = true;
      state.waiters.wake();
    },
  };

  /** Waits for a reconcile that knows the pod's template and references. */
  async function awaitReconcile(uid: string, request: SlotRequest): Promise<void> {
    const { isTrial: isDryRun, isHurried, refersTo = [], waitMs = Infinity } = request;
    const state = stateOf(uid);
    if (!isDryRun) expectReferences(state, refersTo);
    requestReconcile(uid);
    if (isHurried) return;
    const canAnswer = () => state.isDeleted || knowsPod(state.offer, request);
    await state.waiters.until(canAnswer, Math.min(waitMs, reconcileWaitMs(state, request)));
    // The webhook will now look for a policy that has replaced the deleted one. Give its watch time
    // to see the deletion.
    if (state.isDeleted) await awaitWatches();
  }

  /** Waits until a reconcile has seen the pods of the taken slots, or has freed these slots. */
  async function awaitRefusedSlots(uid: string, { waitMs = Infinity }: SlotRequest): Promise<void> {
    const stepMs = Math.min(waitMs / 2, REFUSED_SLOT_EXPIRY_MS);
    const { taken, waiters } = stateOf(uid);
    await waiters.until(() => taken.size === 0, stepMs);
    if (taken.size === 0) return;
    requestReconcile(uid);
    await waiters.until(() => taken.size === 0, stepMs);
  }

  /** This does not yield, so two pods never take the same slot. */
  function grant({ offer, taken }: PolicyGrants, request: SlotRequest): SlotAnswer {
    if (offer?.stable == null) return null;
    const { stable, names, revoked, liveSecrets } = offer;
    const repeated = repeatGrant(taken, request);
    const slot = repeated?.slot ?? newSlot();
    const content =
      repeated?.content ?? takeCandidate(taken, offer, request, { slot, now: now() }) ?? stable;
    return {
      ...content,
      slot,
      ...(offer.needsSidecar && { needsSidecar: true }),
      ...(names && { names }),
      ...(revoked && { revoked }),
      ...(liveSecrets && { liveSecrets }),
    };
  }
}

function expectReferences({ expected }: PolicyGrants, references: readonly string[]): void {
  for (const reference of references) {
    if (expected.size < MAX_EXPECTED) expected.add(reference);
  }
}

/**
 * A pod waits longer if the next reconcile is sure to learn its template or sources. That reconcile
 * may be queued behind those of other new workloads.
 */
function reconcileWaitMs({ offer, expected }: PolicyGrants, request: SlotRequest): number {
  if (offer === null || !knowsTemplate(offer, request)) return NEW_TEMPLATE_MS;
  const hasNewSource = request.refersTo?.some((ref) => expected.has(ref) && !offer.known?.has(ref));
  return hasNewSource ? NEW_TEMPLATE_MS : FIRST_STABLE_MS;
}
