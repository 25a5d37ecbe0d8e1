/**
 * Decides which revision a new pod starts with: stable, or the candidate that is rolling out. A slot is the permission for one new pod to
 * start on the candidate. Each reconcile says how many slots are free (the offer), and the webhook takes one for each pod.
 */

import { randomUUID } from 'node:crypto';
import type { Names } from '../../../lib/sources/names.ts';
import { revisionOfNewPod } from '../../plan/drivers/replace.ts';
import type { Renewed } from '../../../lib/sources/read.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import type { SlotAnswer, SlotQuestion } from './ask-slot.ts';

/** The revisions that new pods of a policy may start with. Each reconcile replaces the offer. */
export type Offer = {
  readonly stable: OfferedRevision | null;
  readonly candidate: OfferedRevision | null;
  /** Sources that a controller renews, such as certificates. Pods read them live. */
  readonly renewed?: readonly Renewed[];
  readonly names?: Names;
  /** The number of further pods that may start on the candidate. */
  readonly freeSlots: number;
  /** The leader is new, and has not yet seen the last changes of the previous leader. `freeSlots` may rise in a moment. */
  readonly isEarly?: boolean;
  /** The slots of pods that the reconcile has seen. `freeSlots` already accounts for them. */
  readonly seen: ReadonlySet<string>;
  /** The revision that pods of each ReplicaSet or ControllerRevision start with. `waves` means that it depends on `freeSlots`. */
  readonly templates: ReadonlyMap<string, 'candidate' | 'stable' | 'waves'>;
  /** The ConfigMaps and Secrets that the reconcile has examined as possible sources. Null if the policy names its sources. */
  readonly known: ReadonlySet<string> | null;
};

export type OfferedRevision = { readonly revision: string; readonly sources: readonly SourceRef[] };

/**
 * Whether a pod's StatefulSet or DaemonSet may delete it. `deciding`: its new template waits for an edit. `surplus`: the DaemonSet has a pod too
 * many, so it may delete one, but only after another reconcile has counted again.
 */
export type Deletion = 'allowed' | 'surplus' | 'deciding' | 'refused';

/** The leader gives each new pod a slot. So a hundred pods that are created at once cannot get the candidate beyond the wave's size. */
export type Slots = ReturnType<typeof createSlots>;

type SlotRequest = Partial<Omit<SlotQuestion, 'policy'>> & {
  /** The webhook has stopped waiting. Its pod starts on stable, and takes no slot. */
  readonly isGivenUp?: () => boolean;
};

/** The state of one policy. */
class PolicySlots {
  offer: Offer | null = null;
  deletions: ReadonlyMap<string, Deletion> = new Map();
  /** Since when a question about a delete waits for a reconcile. */
  askedAt: number | null = null;
  /** Slots of the open wave whose pods no reconcile has seen yet. */
  readonly taken = new Map<
    string,
    { readonly content: OfferedRevision; readonly at: number; wasAskedAgain: boolean }
  >();
  readonly expected = new Set<string>();
  /** Callbacks of requests that wait for the next reconcile. */
  readonly offered = new Set<() => void>();
}

/** A slot is free again if its pod does not appear in this time. For example, a quota can refuse the pod after the webhook. */
const SLOT_EXPIRY_MS = 60_000;
/** How long a pod waits for a stable revision that its policy did not have in the last reconcile. */
const FIRST_STABLE_MS = 800;
/** How long a pod waits for a reconcile that has seen its new policy, template or sources. */
const NEW_TEMPLATE_MS = 3_000;
/** A controller can act on a change before our watches have it. They almost always have it after this time. */
const WATCH_LAG_MS = 250;
/** A delete is refused for at most this time while no reconcile answers. */
const LATE_RECONCILE_MS = 30_000;
/** How long a question about a delete waits for the reconcile's decision. */
const DECISION_MS = 3_750;
/** The limit for each policy. A later reconcile finds further references in the pods themselves. */
const MAX_EXPECTED = 100;

export type SlotsOptions = {
  readonly now: () => number;
  /** Queues a reconcile of the policy. Returns false if there is no such policy. */
  readonly requestReconcile?: (policyUid: string) => boolean;
  readonly newSlot?: () => string;
};

export function createSlots({
  now,
  requestReconcile = () => true,
  newSlot = randomUUID,
}: SlotsOptions) {
  const stateByPolicy = new Map<string, PolicySlots>();
  const stateOf = (uid: string): PolicySlots => {
    const state = stateByPolicy.get(uid) ?? new PolicySlots();
    stateByPolicy.set(uid, state);
    return state;
  };

  return {
    offer: (uid: string, offer: Offer): void => {
      const state = stateOf(uid);
      state.offer = offer;
      for (const [slot, { at }] of state.taken)
        if (offer.seen.has(slot) || now() >= at + SLOT_EXPIRY_MS) state.taken.delete(slot);
      for (const ref of offer.known ?? state.expected) state.expected.delete(ref);
      for (const onOffer of state.offered) onOffer();
    },
    /** Gives a new pod its revision. It may wait up to 3 s for a reconcile. Null if the policy is unknown or has no stable revision yet. */
    take: async (uid: string, request: SlotRequest = {}): Promise<SlotAnswer> => {
      const {
        slot = null,
        isTrial: isDryRun,
        isHurried,
        isGivenUp,
        refersTo = [],
        template = null,
      } = request;
      if (!stateByPolicy.has(uid) && !requestReconcile(uid)) return null;
      const state = stateOf(uid);
      const isTemplateKnown = () =>
        template === null || !state.offer?.templates.size || state.offer.templates.has(template);
      const isReconciled = () =>
        state.offer?.stable != null &&
        state.offer.isEarly !== true &&
        isTemplateKnown() &&
        refersTo.every((ref) => state.offer?.known?.has(ref) ?? true);
      // 1. Wait for a reconcile that knows the pod's template and references.
      if (!isReconciled()) {
        if (!isDryRun)
          for (const ref of refersTo)
            if (state.expected.size < MAX_EXPECTED) state.expected.add(ref);
        requestReconcile(uid);
        // A reconcile will surely answer these questions, but ten new workloads at once have to take turns.
        const isSurelyAnswered =
          !isTemplateKnown() ||
          state.offer === null ||
          refersTo.some((ref) => state.expected.has(ref) && !state.offer?.known?.has(ref));
        if (!isHurried)
          await waitUntil(
            isReconciled,
            state.offered,
            isSurelyAnswered ? NEW_TEMPLATE_MS : FIRST_STABLE_MS,
          );
      }
      const { offer, taken } = state;
      if (offer === null || offer.stable === null) return null;
      const earlierGrant = slot === null ? undefined : taken.get(slot);
      // 2. The API server may ask twice about one pod, and gets the same answer.
      // A third question with the same slot comes from a copied annotation: that is a new pod.
      if (slot !== null && earlierGrant?.wasAskedAgain === false) {
        earlierGrant.wasAskedAgain = true;
        return {
          ...earlierGrant.content,
          slot,
          renewed: offer.renewed,
          ...(offer.names && { names: offer.names }),
        };
      }
      // 3. The planner chooses the revision.
      const { stable, candidate, freeSlots, templates } = offer;
      const slotsInUse = [...taken.values()].filter(
        ({ content }) => content.revision === candidate?.revision,
      );
      const slotsLeft = isDryRun || isGivenUp?.() ? 0 : freeSlots - slotsInUse.length;
      const choice = revisionOfNewPod(templates.get(template ?? '') ?? 'waves', slotsLeft);
      const content = choice === 'stable' ? stable : (candidate ?? stable);
      const slotId = newSlot();
      // Only slots in the wave are counted. Other answers do not depend on earlier ones, so they are not stored.
      if (choice === 'slot' && candidate !== null)
        taken.set(slotId, { content, at: now(), wasAskedAgain: false });
      return {
        ...content,
        slot: slotId,
        renewed: offer.renewed,
        ...(offer.names && { names: offer.names }),
      };
    },
    /** Sets the `Deletion` of each pod, by its name. Each reconcile calls this. */
    hold: (uid: string, deletions: ReadonlyMap<string, Deletion>): void => {
      const state = stateOf(uid);
      state.deletions = deletions;
      state.askedAt = null;
      for (const onOffer of state.offered) onOffer();
    },
    /** Whether the pod's controller must keep it. It waits up to 4 s for a decision, because a controller backs off for minutes after refusals. */
    keeps: async (uid: string, pod: string, isHurried: boolean = false): Promise<boolean> => {
      if (!stateByPolicy.has(uid) && !requestReconcile(uid)) return false;
      const state = stateOf(uid);
      const deletion = () => state.deletions.get(pod);
      if (deletion() !== 'allowed' && !isHurried) {
        await new Promise((resolve) => setTimeout(resolve, WATCH_LAG_MS));
        state.askedAt ??= now();
        requestReconcile(uid);
        await waitUntil(
          () => state.askedAt === null && (deletion() ?? 'deciding') !== 'deciding',
          state.offered,
          DECISION_MS,
        );
      }
      // The controller tries again after a refusal. But reconciles that keep failing must not stop it.
      const isLate =
        deletion() !== 'allowed' &&
        state.askedAt !== null &&
        now() < state.askedAt + LATE_RECONCILE_MS;
      return isLate || deletion() === 'refused' || deletion() === 'deciding';
    },
    /** The references of pods that are being created. The next reconcile examines them as possible sources. */
    expected: (uid: string): ReadonlySet<string> => stateByPolicy.get(uid)?.expected ?? new Set(),
    forget: (uid: string): void => void stateByPolicy.delete(uid),
  };
}

/** Resolves when `isDone` is true after a call of the listeners, or after `ms`. */
function waitUntil(isDone: () => boolean, listeners: Set<() => void>, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      listeners.delete(check);
      resolve();
    };
    const check = () => {
      if (isDone()) end();
    };
    const timer = setTimeout(end, ms);
    listeners.add(check);
  });
}
