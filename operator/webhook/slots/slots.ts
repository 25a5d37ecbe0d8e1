/**
 * Decides which revision a new pod starts with: stable, or the candidate that is rolling out. A
 * slot is the permission for one new pod to start on the candidate. Each reconcile says how many
 * slots are free (the offer), and the webhook takes one for each pod.
 *
 * This is the leader's memory between reconciles. Two sides use it:
 * - A reconcile writes its decisions with `offer` and `hold`.
 * - The webhook asks with `take` (which revision does this new pod get?) and `keeps` (must this
 *   delete be refused?).
 * If the last reconcile did not know the pod, the question waits briefly for the next one.
 */

import { randomUUID } from 'node:crypto';
import type { RevokedSecret } from '../../../crds/memory.ts';
import type { Deletion } from '../../../lib/model/situation.ts';
import { OUTAGE_AFTER_MS } from '../../../lib/policy/stored-holds.ts';
import type { Names } from '../../../lib/sources/names.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { revisionOfNewPod } from '../../plan/move/index.ts';
import { failingKey, type SlotAnswer, type SlotQuestion } from './ask-slot.ts';

/** The revisions that new pods of a policy may start with. Each reconcile replaces the offer. */
export type Offer = {
  readonly stable: OfferedRevision | null;
  readonly candidate: OfferedRevision | null;
  /** The objects that stand for each source, if a tool such as kustomize renames them. */
  readonly names?: Names;
  readonly revoked?: readonly RevokedSecret[];
  /** The number of further pods that may start on the candidate. */
  readonly freeSlots: number;
  /**
   * The offer is about to change, so new pods wait for the next one. For example, a new leader has
   * not yet seen the previous leader's last changes, and `freeSlots` may rise in a moment.
   */
  readonly isEarly?: boolean;
  /**
   * The time when `seen` was read. Set only while the API server is refusing new pods, for example
   * because a quota is full.
   */
  readonly refusingAt?: number;
  /** The slots of pods that the reconcile has seen. `freeSlots` already accounts for them. */
  readonly seen: ReadonlySet<string>;
  /**
   * The revision that pods of each ReplicaSet or ControllerRevision start with. `waves` means that
   * it depends on `freeSlots`.
   */
  readonly templates: ReadonlyMap<string, 'candidate' | 'stable' | 'waves'>;
  /**
   * The uids of the pod controllers that the reconcile has judged. Other pods wait for the next
   * one.
   */
  readonly controllers?: ReadonlySet<string> | undefined;
  /**
   * The ConfigMaps and Secrets that the reconcile has examined as possible sources. Null if the
   * policy names its sources.
   */
  readonly known: ReadonlySet<string> | null;
};

type OfferedRevision = { readonly revision: string; readonly sources: readonly SourceRef[] };

/**
 * The leader gives each new pod a slot. So a hundred pods that are created at once cannot get the
 * candidate beyond the wave's size.
 */
export type Slots = ReturnType<typeof createSlots>;

type SlotRequest = Partial<Omit<SlotQuestion, 'policy'>> & {
  /** The webhook has stopped waiting. Its pod starts on stable, and takes no slot. */
  readonly isGivenUp?: () => boolean;
};

/** The revision that a new pod gets, and the id by which a reconcile will recognize that pod. */
type Grant = { readonly content: OfferedRevision; readonly slot: string };

type TakenSlot = { readonly content: OfferedRevision; readonly at: number; wasAskedAgain: boolean };

/** The state of one policy. */
class PolicySlots {
  offer: Offer | null = null;
  isDeleted = false;
  deletions: ReadonlyMap<string, Deletion> = new Map();
  /**
   * When the oldest question about a delete began to wait for a reconcile. Each reconcile resets it
   * to null.
   */
  deleteAskedAt: number | null = null;
  /** The pods whose delete was refused since a reconcile last acted. */
  refused = new Set<string>();
  /** Slots of the open wave whose pods no reconcile has seen yet. */
  readonly taken = new Map<string, TakenSlot>();
  /**
   * The ConfigMaps and Secrets of pods that are being created, until a reconcile has examined them.
   */
  readonly expected = new Set<string>();
  /** Callbacks of requests that wait for the next reconcile. */
  readonly waiters = new Set<() => void>();
}

/**
 * A slot is free again if its pod does not appear in this time. For example, a quota can refuse the
 * pod after the webhook.
 */
const SLOT_EXPIRY_MS = 60_000;
/** The same, while pods are being refused. A pod that was created is in our cache by then. */
const REFUSED_SLOT_EXPIRY_MS = 1_000;
/**
 * How long a pod waits for a stable revision that its policy did not have in the last reconcile.
 */
const FIRST_STABLE_MS = 800;
/** How long a pod waits for a reconcile that has seen its new policy, template or sources. */
const NEW_TEMPLATE_MS = 3_000;
/**
 * A controller can act on a change before our watches have it. They almost always have it after
 * this time.
 */
const WATCH_LAG_MS = 250;
/** How long a question about a delete waits for the reconcile's decision. */
const DECISION_MS = 2_250;
/** The limit for each policy. A later reconcile finds further references in the pods themselves. */
const MAX_EXPECTED = 100;
/** The limit for each policy, because reviews can be forged. */
const MAX_REFUSED = 100;

export type SlotsOptions = {
  readonly now: () => number;
  /** Queues a reconcile of the policy. Returns false if there is no such policy. */
  readonly requestReconcile?: (policyUid: string) => boolean;
  /** By policy uid. `createLeaderCache` describes them. */
  readonly failingSince?: ReadonlyMap<string, number>;
  readonly unfinishedSince?: ReadonlyMap<string, number>;
  readonly unsizedSince?: ReadonlyMap<string, ReadonlyMap<string, number>>;
  readonly newSlot?: () => string;
};

export function createSlots({
  now,
  requestReconcile = () => true,
  failingSince = new Map(),
  unfinishedSince = new Map(),
  unsizedSince = new Map(),
  newSlot = randomUUID,
}: SlotsOptions) {
  const stateByPolicy = new Map<string, PolicySlots>();
  const stateOf = (uid: string): PolicySlots => {
    const state = stateByPolicy.get(uid) ?? new PolicySlots();
    stateByPolicy.set(uid, state);
    return state;
  };
  /**
   * The last reconcile failed before it had acted, so the offer and the deletions may be outdated.
   */
  const hasFailed = (uid: string) => failingSince.has(uid) && unfinishedSince.has(uid);
  const isOutage = (since?: number | null) => now() >= (since ?? Infinity) + OUTAGE_AFTER_MS;
  const cannotDecide = (uid: string, { deleteAskedAt }: PolicySlots) =>
    isOutage(unfinishedSince.get(uid)) || isOutage(deleteAskedAt);
  const keysInOutage = (sinceByKey: ReadonlyMap<string, number>) =>
    [...sinceByKey].flatMap(([key, since]) => (isOutage(since) ? key : []));

  return {
    offer: (uid: string, offer: Offer): void => {
      const state = stateOf(uid);
      state.offer = offer;
      dropSettledSlots(state, offer, now());
      const examined = offer.known ?? state.expected;
      for (const ref of examined) state.expected.delete(ref);
      for (const wake of state.waiters) wake();
    },
    /**
     * Gives a new pod its revision. It may wait up to 3 s for a reconcile. Null if the policy is
     * unknown or has no stable revision yet.
     */
    take: async (uid: string, request: SlotRequest = {}): Promise<SlotAnswer> => {
      if (!stateByPolicy.has(uid) && !requestReconcile(uid)) return null;
      const state = stateOf(uid);
      if (!knowsPod(state.offer, request)) await awaitReconcile(uid, request);
      else if (mayHaveRefusedSlots(state, request)) await awaitRefusedSlots(uid, request);
      return grant(state, request);
    },
    /**
     * Sets, by pod name, whether a StatefulSet or DaemonSet may delete the pod. Each reconcile
     * calls this. `deciding` means that the new template is waiting for a config edit that may
     * follow it.
     */
    hold: (uid: string, deletions: ReadonlyMap<string, Deletion>): void => {
      const state = stateOf(uid);
      state.deletions = deletions;
      state.deleteAskedAt = null;
      for (const wake of state.waiters) wake();
    },
    /**
     * Whether the pod's controller must keep it. It waits up to 2.5 s for a decision, because a
     * controller backs off for minutes after refusals.
     */
    keeps: async (
      uid: string,
      pod: string,
      isHurried: boolean = false,
    ): Promise<boolean | 'undecided'> => {
      if (!stateByPolicy.has(uid) && !requestReconcile(uid)) return false;
      const state = stateOf(uid);
      const deletion = () => state.deletions.get(pod);
      if (deletion() !== 'allowed' && !isHurried) {
        await new Promise((resolve) => setTimeout(resolve, WATCH_LAG_MS));
        state.deleteAskedAt ??= now();
        requestReconcile(uid);
        await waitUntil(
          () => state.deleteAskedAt === null && (deletion() ?? 'deciding') !== 'deciding',
          state.waiters,
          DECISION_MS,
        );
      }
      if (cannotDecide(uid, state)) return 'undecided';
      // While the reconcile is late or being retried, the delete is refused, and the controller
      // tries again.
      const awaitsReconcile = deletion() !== 'allowed' && state.deleteAskedAt !== null;
      const isKept = awaitsReconcile || deletion() === 'refused' || deletion() === 'deciding';
      if (isKept && state.refused.size < MAX_REFUSED) state.refused.add(pod);
      return isKept;
    },
    /**
     * By policy uid: the pods whose delete was refused just before an outage. Each is returned
     * once.
     */
    takeStalled: (): ReadonlyMap<string, ReadonlySet<string>> => {
      const stalled = new Map<string, ReadonlySet<string>>();
      for (const [uid, state] of stateByPolicy) {
        if (state.refused.size === 0) continue;
        if (cannotDecide(uid, state)) stalled.set(uid, state.refused);
        const hasActed = !unfinishedSince.has(uid) && state.deleteAskedAt === null;
        if (hasActed || stalled.has(uid)) state.refused = new Set();
      }
      return stalled;
    },
    /**
     * Reconciles are failing, and none has seen the pod's template. That template may need newer
     * content than the offer has.
     */
    isUndecided: (uid: string, request: SlotRequest): boolean =>
      hasFailed(uid) && !knowsPod(stateByPolicy.get(uid)?.offer ?? null, request),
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
    /**
     * The references of pods that are being created. The next reconcile examines them as possible
     * sources.
     */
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
      for (const wake of state.waiters) wake();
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
    await waitUntil(canAnswer, state.waiters, Math.min(waitMs, reconcileWaitMs(state, request)));
    // The webhook will now look for a policy that has replaced the deleted one. Give its watch time
    // to see the deletion.
    if (state.isDeleted) await new Promise((resolve) => setTimeout(resolve, WATCH_LAG_MS));
  }

  /** Waits until a reconcile has seen the pods of the taken slots, or has freed these slots. */
  async function awaitRefusedSlots(uid: string, { waitMs = Infinity }: SlotRequest): Promise<void> {
    const stepMs = Math.min(waitMs / 2, REFUSED_SLOT_EXPIRY_MS);
    const { taken, waiters } = stateOf(uid);
    await waitUntil(() => taken.size === 0, waiters, stepMs);
    if (taken.size === 0) return;
    requestReconcile(uid);
    await waitUntil(() => taken.size === 0, waiters, stepMs);
  }

  function grant(state: PolicySlots, request: SlotRequest): SlotAnswer {
    const { offer } = state;
    if (offer?.stable == null) return null;
    const { stable, names, revoked } = offer;
    const { content, slot } = repeatGrant(state, request) ??
      grantCandidate(state, offer, request) ?? { content: stable, slot: newSlot() };
    return { ...content, slot, ...(names && { names }), ...(revoked && { revoked }) };
  }

  /** Null if the pod must start on stable. */
  function grantCandidate(state: PolicySlots, offer: Offer, request: SlotRequest): Grant | null {
    const { candidate, templates } = offer;
    const takesNoSlot = request.isTrial || request.isGivenUp?.();
    const slotsLeft = takesNoSlot ? 0 : countSlotsLeft(state, offer);
    const templateRule = templates.get(request.template ?? '') ?? 'waves';
    const choice = revisionOfNewPod(templateRule, slotsLeft);
    if (choice === 'stable' || candidate === null) return null;

    const slot = newSlot();
    const countsInWave = choice === 'slot';
    if (countsInWave)
      state.taken.set(slot, { content: candidate, at: now(), wasAskedAgain: false });
    return { content: candidate, slot };
  }
}

/**
 * The API server may ask twice about one pod, and gets the same answer. Null if the pod is a new
 * one.
 */
function repeatGrant({ taken }: PolicySlots, request: SlotRequest): Grant | null {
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

function countSlotsLeft({ taken }: PolicySlots, { candidate, freeSlots }: Offer): number {
  const inUse = [...taken.values()].filter(
    ({ content }) => content.revision === candidate?.revision,
  );
  return freeSlots - inUse.length;
}

/** Forgets each slot whose pod the offer already counts, or whose pod has not appeared in time. */
function dropSettledSlots({ taken }: PolicySlots, { seen, refusingAt }: Offer, now: number): void {
  const arePodsRefused = refusingAt !== undefined;
  const expiredUpTo = arePodsRefused ? refusingAt - REFUSED_SLOT_EXPIRY_MS : now - SLOT_EXPIRY_MS;
  for (const [slot, { at }] of taken) {
    if (seen.has(slot) || at <= expiredUpTo) taken.delete(slot);
  }
}

function expectReferences({ expected }: PolicySlots, references: readonly string[]): void {
  for (const reference of references) {
    if (expected.size < MAX_EXPECTED) expected.add(reference);
  }
}

/**
 * A pod waits longer if the next reconcile is sure to learn its template or sources. That reconcile
 * may be queued behind those of other new workloads.
 */
function reconcileWaitMs({ offer, expected }: PolicySlots, request: SlotRequest): number {
  if (offer === null || !knowsTemplate(offer, request)) return NEW_TEMPLATE_MS;
  const hasNewSource = request.refersTo?.some((ref) => expected.has(ref) && !offer.known?.has(ref));
  return hasNewSource ? NEW_TEMPLATE_MS : FIRST_STABLE_MS;
}

/** Whether the offer is recent enough to decide about this pod. */
function knowsPod(offer: Offer | null, request: SlotRequest): boolean {
  if (offer?.stable == null || offer.isEarly) return false;
  const knowsSources = (request.refersTo ?? []).every((ref) => offer.known?.has(ref) ?? true);
  return knowsSources && knowsTemplate(offer, request);
}

function knowsTemplate(
  { templates, controllers }: Offer,
  { template, controller }: SlotRequest,
): boolean {
  if (template == null) return true;
  const isNewController = controller !== undefined && controllers?.has(controller) === false;
  if (isNewController) return false;
  return templates.size === 0 || templates.has(template);
}

/** The wave looks full, but the pods that took its slots may never have been created. */
function mayHaveRefusedSlots(
  { offer, taken }: PolicySlots,
  { slot, isTrial, isHurried }: SlotRequest,
): boolean {
  if (offer?.refusingAt === undefined) return false;
  const hasSlot = taken.has(slot ?? '');
  if (isTrial || isHurried || hasSlot) return false;
  return taken.size > 0 && taken.size >= offer.freeSlots;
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
