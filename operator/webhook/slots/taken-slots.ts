/**
 * Counts the slots of one policy between two reconciles. A slot is the permission for one new pod
 * to start on the candidate. So a hundred pods that are created at once cannot exceed the wave.
 *
 * A slot is counted from the moment that it is taken, until an offer accounts for its pod.
 */

import type { Offer, OfferedRevision, SlotRequest } from './offer.ts';

/** The revision that a new pod gets, and the id by which a reconcile will recognize that pod. */
type Grant = { readonly content: OfferedRevision; readonly slot: string };

type TakenSlot = { readonly content: OfferedRevision; readonly at: number; wasAskedAgain: boolean };

/** By the slot's id. */
export type TakenSlots = Map<string, TakenSlot>;

/**
 * A slot is free again if its pod does not appear in this time. For example, a quota can refuse the
 * pod after the webhook.
 */
const SLOT_EXPIRY_MS = 60_000;
/** The same, while pods are being refused. A pod that was created is in our cache by then. */
export const REFUSED_SLOT_EXPIRY_MS = 1_000;

/**
 * The API server may ask twice about one pod, and gets the same answer. Null if the pod is a new
 * one.
 */
export function repeatGrant(taken: TakenSlots, request: SlotRequest): Grant | null {
  const slot = request.slot ?? '';
  const earlier = taken.get(slot);
  if (earlier === undefined) return null;
  // A repeated review asks by a dry run, and may do so more than once.
  if (request.isTrial) return { content: earlier.content, slot };
  // One pod causes at most two questions. A third comes from a pod that copied the slot annotation.
  if (earlier.wasAskedAgain) return null;
  earlier.wasAskedAgain = true;
  return { content: earlier.content, slot };
}

/**
 * Returns the candidate, or null if the new pod must start on stable. If the pod counts in the
 * wave, its `slot` is added to `taken`.
 */
export function takeCandidate(
  taken: TakenSlots,
  offer: Offer,
  request: SlotRequest,
  { slot, now }: { readonly slot: string; readonly now: number },
): OfferedRevision | null {
  const { candidate } = offer;
  const allowed = findAllowance(offer, request);
  if (candidate === null || allowed === 'stable') return null;
  if (allowed === 'candidate') return candidate;
  const inUse = [...taken.values()].filter((it) => it.content.revision === candidate.revision);
  if (request.isTrial || request.isGivenUp?.() || inUse.length >= allowed) return null;
  taken.set(slot, { content: candidate, at: now, wasAskedAgain: false });
  return candidate;
}

/** The revision of the pod's template, or the number of slots for such pods. */
function findAllowance({ templates, freeSlots }: Offer, { template }: SlotRequest) {
  const rule = templates.get(template ?? '') ?? 'waves';
  return rule === 'waves' ? freeSlots : rule;
}

/** Forgets each slot whose pod the offer already counts, or whose pod has not appeared in time. */
export function dropSettledSlots(taken: TakenSlots, offer: Offer, now: number): void {
  const { seen, refusingAt } = offer;
  const arePodsRefused = refusingAt !== undefined;
  const expiredUpTo = arePodsRefused ? refusingAt - REFUSED_SLOT_EXPIRY_MS : now - SLOT_EXPIRY_MS;
  for (const [slot, { at }] of taken) {
    if (seen.has(slot) || at <= expiredUpTo) taken.delete(slot);
  }
}

/** The wave looks full, but the pods that took its slots may never have been created. */
export function mayHaveRefusedSlots(
  taken: TakenSlots,
  offer: Offer | null,
  request: SlotRequest,
): boolean {
  if (offer?.refusingAt === undefined) return false;
  const { slot, isTrial, isHurried } = request;
  const hasSlot = taken.has(slot ?? '');
  if (isTrial || isHurried || hasSlot) return false;
  const allowed = findAllowance(offer, request);
  return typeof allowed === 'number' && taken.size > 0 && taken.size >= allowed;
}
