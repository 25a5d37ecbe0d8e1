/**
 * Every change is a rollout: it moves the pods from the stable target to the candidate. Waves,
 * gates, limits and holds are the same for each cause. The table here has all that differs.
 */

import type { Reason, Revision, StartCause, TargetPod } from '../../../lib/model/situation.ts';
import { isActive, type Rollout } from './rollout.ts';
import { type ActiveSnapshot, areAllUnmanaged, hasCandidate, type Snapshot } from './snapshot.ts';

export type Cause = {
  readonly waitsForWindow: boolean;
  readonly waitsForApproval: boolean;
  /** It replaces no pod of a paused Deployment. */
  readonly waitsForResume: boolean;
  /** With `onNewRevision: Finish`, it waits for the end of the present rollout. */
  readonly waitsForFinish: boolean;
  /**
   * It pauses when another policy refuses its edit. Two refusals must not block each other's
   * retries.
   */
  readonly obeysRefusals: boolean;
  /** Pod templates that wait for a rollout are a part of this one. */
  readonly takesTemplates: boolean;
  /** A new pod template began the rollout, and not a change of the sources or a request. */
  readonly isStartedByTemplate: boolean;
  /** `ifStableBefore`: only if the candidate is a recent stable target. */
  readonly skipsWaves: 'never' | 'ifStableBefore' | 'always';
  /** A candidate that only the gate `errors` has refused is tried once more. */
  readonly getsSecondTry: boolean;
  /** The candidate has failed before, so no bake ends early. */
  readonly followsFailure: boolean;
  /** A canary that exits at every start may get one start fewer: see early-refusal.ts. */
  readonly refusesEarly: boolean;
  /** The candidate must prove itself on a pod, and a failure is final. */
  readonly isLastTry: boolean;
  /** The candidate was proved bad once, so its first wave bakes even if it ends an outage. */
  readonly wasRefused: boolean;
  /** The gate `errors` compares the canary with a stable pod that has just started, too. */
  readonly comparesFreshPods: boolean;
  /** A person named the revision, so it may bring back a change that was undone. */
  readonly isNamedByPerson: boolean;
  /** The candidate does not come from the sources, so a fault of their edit does not hold it. */
  readonly bypassesSources: boolean;
  /** The candidate has new credentials, so those of earlier targets may have stopped working. */
  readonly renews: boolean;
  /** Null unless the cause is a restart. */
  readonly restart: Restart | null;
};

/**
 * Pods are replaced although the target stays the same. It cannot roll back: after a failure, the
 * rollout waits until the pods recover.
 */
export type Restart = {
  readonly isWanted: (snapshot: Snapshot) => boolean;
  /** Whether the pod counts in the waves. */
  readonly concerns: (pod: TargetPod) => boolean;
  /** Whether the pod has yet to be replaced. */
  readonly isBehind: (pod: TargetPod, stable: Revision | null) => boolean;
  /** The new pods are unmanaged. Such a restart ends any other rollout, instead of waiting. */
  readonly leaves: boolean;
  /** The status shows this reason during the restart. */
  readonly reason: Reason;
};

/** Each row of the table lists how its cause differs from this. */
const USUAL: Cause = {
  waitsForWindow: true,
  waitsForApproval: true,
  waitsForResume: true,
  waitsForFinish: true,
  obeysRefusals: false,
  takesTemplates: true,
  isStartedByTemplate: false,
  skipsWaves: 'never',
  getsSecondTry: false,
  followsFailure: false,
  refusesEarly: false,
  isLastTry: false,
  wasRefused: false,
  comparesFreshPods: false,
  isNamedByPerson: false,
  bypassesSources: false,
  renews: false,
  restart: null,
};
const WITHOUT_WAITING = {
  ...USUAL,
  waitsForWindow: false,
  waitsForApproval: false,
  waitsForFinish: false,
};

export const CAUSES: Readonly<Record<StartCause['kind'], Cause>> = {
  /** The sources changed. */
  Edit: { ...USUAL, obeysRefusals: true, getsSecondTry: true, refusesEarly: true },
  /** A workload has a new pod template. Its own controller is held to the waves. */
  Release: { ...USUAL, obeysRefusals: true, isStartedByTemplate: true, refusesEarly: true },
  /** A machine renewed a Secret: see renewals.ts. The policy may waive approvals. */
  Renewal: { ...WITHOUT_WAITING, waitsForApproval: true, waitsForResume: false, renews: true },
  /**
   * The first try was inconclusive: pods on stable were unhealthy too, or the canary may only have
   * been warming up.
   */
  SecondTry: {
    ...USUAL,
    waitsForWindow: false,
    followsFailure: true,
    isLastTry: true,
    comparesFreshPods: true,
  },
  /** Stable has stopped working, and the refused content may be the password that is valid now. */
  Rescue: {
    ...WITHOUT_WAITING,
    waitsForApproval: true,
    followsFailure: true,
    isLastTry: true,
    wasRefused: true,
  },
  /** A person asked for a failed revision again. */
  Retry: {
    ...USUAL,
    waitsForWindow: false,
    getsSecondTry: true,
    followsFailure: true,
    isNamedByPerson: true,
  },
  /** A person asked for another revision than the sources have. */
  Undo: {
    ...USUAL,
    waitsForWindow: false,
    waitsForResume: false,
    takesTemplates: false,
    skipsWaves: 'ifStableBefore',
    isNamedByPerson: true,
    bypassesSources: true,
  },
  /** The sources went back to an earlier stable target. */
  Rollback: { ...WITHOUT_WAITING, waitsForResume: false, skipsWaves: 'always' },
  /**
   * `mode: Leave`: pods with a sidecar or a pin are replaced by pods that read the live objects.
   */
  Leave: {
    ...USUAL,
    waitsForResume: false,
    takesTemplates: false,
    restart: {
      isWanted: ({ isLeaving = false }) => isLeaving,
      concerns: () => true,
      isBehind: ({ managed }) => managed,
      leaves: true,
      reason: { reason: 'Leaving' },
    },
  },
  /** `mode: Pin`: pods that read the live objects are replaced by pods with a pin or a sidecar. */
  Pin: {
    ...USUAL,
    waitsForResume: false,
    takesTemplates: false,
    restart: {
      // If the webhook leaves all pods out, a wave would wait for ever.
      isWanted: ({ isPinning = false, pods }) => isPinning && !areAllUnmanaged(pods),
      concerns: ({ managed }) => managed,
      // `mayBeOlder`: the pod reads a live object, and started before its last edit.
      isBehind: ({ managed, pin }) =>
        managed && (pin?.isPinned === false || pin?.mayBeOlder === true),
      leaves: false,
      reason: { reason: 'Pinning' },
    },
  },
  /** A source has become Live (see backlog.ts), so the pods that have its copy are replaced. */
  Unpin: {
    ...USUAL,
    takesTemplates: false,
    restart: {
      isWanted: ({ harm, isLeaving = false, pods }) =>
        harm === undefined && !isLeaving && !areAllUnmanaged(pods),
      concerns: ({ managed }) => managed,
      isBehind: ({ managed, pin }) => managed && pin?.needsUnpin === true,
      leaves: false,
      reason: { reason: 'Unpinning' },
    },
  },
  /** A change became stable without waves, and no gate has judged it. The other pods follow. */
  CatchUp: {
    ...USUAL,
    takesTemplates: false,
    restart: {
      isWanted: ({ state: { rollout, reasons }, harm, pods, stable }) => {
        // Kubernetes may replace the last old pod while the first wave waits for its approval.
        if (rollout.kind === 'Pending' && !pods.some((pod) => mayLackStable(pod, stable)))
          return false;
        const isDue = isActive(rollout) || reasons.some((it) => it.reason === 'AdoptedRelease');
        return isDue && harm === undefined && !areAllUnmanaged(pods);
      },
      concerns: ({ managed }) => managed,
      isBehind: mayLackStable,
      leaves: false,
      reason: { reason: 'CatchingUp' },
    },
  },
};

function mayLackStable({ managed, pin, running }: TargetPod, stable: Revision | null): boolean {
  if (!managed) return false;
  if (pin === undefined) return (running?.revision ?? stable) !== stable;
  return pin.mayBeOlder === true || pin.on?.includes(stable ?? '') === false;
}

/** Looks up the rollout's entry in `CAUSES`. This also works after the rollout has ended. */
export function causeOf({ startedBy }: Pick<Rollout, 'startedBy'>): Cause {
  return CAUSES[startedBy?.kind ?? 'Edit'];
}

/** The active rollout's entry in `CAUSES`. Between rollouts, this is the entry for an edit. */
export function currentCause(rollout: Rollout): Cause {
  return isActive(rollout) ? causeOf(rollout) : CAUSES.Edit;
}

/** Null unless the active rollout is a restart. */
export function currentRestart(rollout: Rollout): Restart | null {
  return currentCause(rollout).restart;
}

/** A rollout is active, and is not just a restart. */
export function isChangingTarget<T extends Snapshot>(snapshot: T): snapshot is T & ActiveSnapshot {
  return hasCandidate(snapshot) && currentRestart(snapshot.rollout) === null;
}
