import { randomUUID } from 'node:crypto';
import type { TemplateRule } from '../../plan/pods/order.ts';
import type { Renewed } from '../../../lib/sources/read.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';

/** What new pods of a policy may start with, as its last reconcile says. */
export type Offer = {
  readonly stable: Content | null;
  readonly candidate: Content | null;
  /** What machines renew: pods read it live. */
  readonly renewed?: readonly Renewed[];
  /** So many more pods may start on the candidate. */
  readonly room: number;
  /** The leader is new, and is yet to see what the one before did: there may be room in a moment. */
  readonly isEarly?: boolean;
  /** Places of the pods that the reconcile has seen: these are counted already. */
  readonly seen: ReadonlySet<string>;
  /** By ReplicaSet or ControllerRevision: what its pods start with, whatever room there is. `waves`: it depends on the room. */
  readonly templates: ReadonlyMap<string, ReturnType<TemplateRule>>;
  /** What pods may refer to that the reconcile has looked at; null where the policy names its sources. */
  readonly known: ReadonlySet<string> | null;
};

export type Content = { readonly revision: string; readonly sources: readonly SourceRef[] };

/** What a pod starts with, and the slot by which it is known until a reconcile has seen the pod. */
export type Given = Content & { readonly slot: string; readonly renewed?: readonly Renewed[] | undefined };

/** What new pods of a release wait for. `known`: the templates that the reconcile has looked at. `held`: those whose new pods wait. */
type Holding = { readonly known: ReadonlySet<string>; readonly held: ReadonlySet<string> };

/** The leader gives each new pod a slot. So a hundred pods that are created at once do not get the candidate beyond the wave's room. */
export type Slots = {
  readonly offer: (policyUid: string, offer: Offer) => void;
  /** Null where there is no stable yet, or no such policy. */
  readonly take: (policyUid: string, asking?: Asking) => Promise<Given | null>;
  readonly hold: (policyUid: string, holding: Holding) => void;
  /** Whether a new pod of that template waits for the first one. */
  readonly waits: (policyUid: string, template: string, isHurried?: boolean) => Promise<boolean>;
  /** What pods refer to that are being made. */
  readonly expected: (policyUid: string) => ReadonlySet<string>;
  readonly forget: (policyUid: string) => void;
};

type Asking = {
  /** The slot that this pod was given before. */
  readonly slot?: string | null;
  /** Nothing may come of it. */
  readonly isTrial?: boolean;
  /** The answer does not wait for a reconcile. */
  readonly isHurried?: boolean | undefined;
  /** The webhook waits for the answer no more: the pod starts on stable, and takes no slot. */
  readonly isGivenUp?: () => boolean;
  /** What the pod refers to, such as `ConfigMap/web`. */
  readonly refersTo?: readonly string[];
  /** The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. */
  readonly template?: string | null;
};

type Ledger = {
  offer: Offer | null;
  holding: Holding | null;
  /** Places in the open wave whose pods no reconcile has seen yet: never more than the wave has room for. */
  readonly taken: Map<string, { readonly content: Content; readonly at: number; wasAskedAgain: boolean }>;
  readonly expected: Set<string>;
  readonly offered: Set<() => void>;
};

/** A slot is free again if its pod does not appear in this time. A quota, for one, is checked after the webhooks. */
const UNSEEN_MS = 60_000;
/** A pod waits so long for the first reconcile over its policy, since both may be created together. */
const FIRST_MS = 800;
/** A pod of a new template waits so long for the reconcile that looks at it. */
const KNOWN_MS = 3_000;
/** Of a policy. The next reconcile finds what else its pods refer to, when they are there. */
const MAX_EXPECTED = 100;

export type SlotsOptions = {
  readonly now: () => number;
  /** A pod asks for what no reconcile has looked at yet. False: there is no such policy. */
  readonly look?: (policyUid: string) => boolean;
  readonly newSlot?: () => string;
};

export function createSlots({ now, look = () => true, newSlot = randomUUID }: SlotsOptions): Slots {
  const ledgers = new Map<string, Ledger>();
  const ledgerOf = (uid: string): Ledger => {
    const ledger = ledgers.get(uid) ?? { offer: null, holding: null, taken: new Map(), expected: new Set(), offered: new Set() };
    ledgers.set(uid, ledger);
    return ledger;
  };

  return {
    offer: (uid, offer) => {
      const ledger = ledgerOf(uid);
      ledger.offer = offer;
      for (const [slot, { at }] of ledger.taken) if (offer.seen.has(slot) || now() >= at + UNSEEN_MS) ledger.taken.delete(slot);
      for (const ref of offer.known ?? ledger.expected) ledger.expected.delete(ref);
      for (const onOffer of ledger.offered) onOffer();
    },
    take: async (
      uid,
      { slot = null, isTrial = false, isHurried = false, isGivenUp = () => false, refersTo = [], template = null } = {},
    ) => {
      if (!ledgers.has(uid) && !look(uid)) return null;
      const ledger = ledgerOf(uid);
      const isTemplateKnown = () => template === null || !ledger.offer?.templates.size || ledger.offer.templates.has(template);
      const isLookedAt = () =>
        ledger.offer?.stable != null &&
        ledger.offer.isEarly !== true &&
        isTemplateKnown() &&
        refersTo.every((ref) => ledger.offer?.known?.has(ref) ?? true);
      if (!isLookedAt()) {
        if (!isTrial) for (const ref of refersTo) if (ledger.expected.size < MAX_EXPECTED) ledger.expected.add(ref);
        look(uid);
        if (!isHurried) await until(isLookedAt, ledger.offered, isTemplateKnown() ? FIRST_MS : KNOWN_MS);
      }
      const { offer, taken } = ledger;
      if (offer === null || offer.stable === null) return null;
      const known = slot === null ? undefined : taken.get(slot);
      // The API server may ask twice about one pod. A third question with the same place comes from a copied annotation, and is treated as a new pod.
      if (slot !== null && known?.wasAskedAgain === false) {
        known.wasAskedAgain = true;
        return { ...known.content, slot, renewed: offer.renewed };
      }
      const { stable, candidate, room, templates } = offer;
      const away = [...taken.values()].filter(({ content }) => content.revision === candidate?.revision);
      const given = templates.get(template ?? '') ?? 'waves';
      const isInWave = candidate !== null && given === 'waves' && !isTrial && !isGivenUp() && away.length < room;
      const content = candidate !== null && (isInWave || given === 'candidate') ? candidate : stable;
      const own = newSlot();
      // Only slots in the wave are counted. Other answers do not depend on earlier ones, so they are not stored.
      if (isInWave) taken.set(own, { content, at: now(), wasAskedAgain: false });
      return { ...content, slot: own, renewed: offer.renewed };
    },
    hold: (uid, holding) => {
      const ledger = ledgerOf(uid);
      ledger.holding = holding;
      for (const onOffer of ledger.offered) onOffer();
    },
    waits: async (uid, template, isHurried = false) => {
      if (!ledgers.has(uid) && !look(uid)) return false;
      const ledger = ledgerOf(uid);
      const isKnown = () => ledger.holding?.known.has(template) === true;
      if (!isKnown()) {
        look(uid);
        if (!isHurried) await until(isKnown, ledger.offered, KNOWN_MS);
      }
      return ledger.holding?.held.has(template) === true;
    },
    expected: (uid) => ledgers.get(uid)?.expected ?? new Set(),
    forget: (uid) => void ledgers.delete(uid),
  };
}

function until(holds: () => boolean, told: Set<() => void>, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      told.delete(look);
      resolve();
    };
    const look = () => {
      if (holds()) end();
    };
    const timer = setTimeout(end, ms);
    told.add(look);
  });
}
