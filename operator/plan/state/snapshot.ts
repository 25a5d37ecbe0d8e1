/** The inputs and results of steps and drivers. waves/view.ts builds the inputs. */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type {
  Failure,
  Millis,
  NoWaves,
  Owner,
  Reason,
  Revision,
  Situation,
  Source,
  TargetPod,
  Template,
} from '../../../lib/model/situation.ts';
import { firstNames } from '../../../lib/model/words.ts';
import { type ActiveRollout, isActive, type State } from './rollout.ts';

/** The situation with a state: the recorded one, or the result of a step in this reconcile. */
export type Facts = Omit<Situation, 'progress' | 'pods' | 'driver'> &
  Pick<State, 'rollout' | 'quarantined'> & {
    /** The planner's input as it was observed, with all pods and the written policy. */
    readonly situation: Situation;
    readonly state: State;
    /** Pods get new content by being replaced. If false, they reload it. */
    readonly replacesPods: boolean;
    /** The content of the stable target. */
    readonly stable: Revision | null;
    /** The content of the candidate. It equals `stable` if only templates or pins change. */
    readonly candidate: Revision | null;
  };

export type Snapshot = Facts & {
  /** The pods that take part in the rollout, each with its role. */
  readonly pods: readonly TargetPod[];
  readonly releases: readonly Release[];
  /** The workloads whose pods the rollout replaces. */
  readonly owners: readonly Owner[];
};

/**
 * The input of a step: the situation, one state, and the values that follow from both. Each value
 * is computed once, here.
 */
export type View = Snapshot & {
  /** All started pods, in the order of the rollout. Empty without a candidate. */
  readonly order: readonly TargetPod[];
  /** The pods that the open wave reaches, in that order. */
  readonly reached: readonly TargetPod[];
  /** The answer of each reached pod for the candidate. */
  readonly answers: readonly AnsweredPod[];
};

type WithCandidate = { readonly rollout: ActiveRollout; readonly candidate: Revision };
export type ActiveSnapshot = Snapshot & WithCandidate;
export type ActiveView = View & WithCandidate;

export function hasCandidate<T extends Facts>(facts: T): facts is T & WithCandidate {
  return isActive(facts.rollout);
}

/** The result of a step: the next state, and the time when it could change without an event. */
export type StepResult = { readonly state: State; readonly wakeAt: Millis | null };

/** A workload's new pod template. */
export type Release = {
  /**
   * - `waiting`: the template needs a rollout, which has not begun or has failed.
   * - `open`: that rollout is running.
   * - `passed`: the rest is left to the workload's controller.
   */
  readonly stage: 'waiting' | 'open' | 'passed';
  readonly owner: Owner;
  /** The workload can still create pods of its old template. */
  readonly keepsOldTemplate: boolean;
  readonly template: Template;
  /** The template that serves on stable. It is `template` itself if there is no other. */
  readonly from: Template;
  /** `template` and `from` differ only in annotations, labels and hashes of config. */
  readonly isSameSpec: boolean;
  readonly noWaves: NoWaves | null;
  /** The revision with which a rollout has tried this template, or null. */
  readonly triedWith: Revision | null;
};

/**
 * A Deployment or an Argo Rollout keeps a ReplicaSet for each template. A StatefulSet or DaemonSet
 * creates each pod from its newest template.
 */
export function hasReplicaSets({ kind, promotion }: Owner): boolean {
  return kind === 'Deployment' || promotion !== undefined;
}

/** How a pod is doing with a revision: it runs it, we are still waiting, or it has failed. */
export type PodAnswer =
  | { readonly kind: 'applied' }
  | {
      readonly kind: 'awaited';
      /** When the wait becomes a failure. Null if there is no deadline. */
      readonly until: Millis | null;
      readonly message: string;
      /** The pod has a problem that the revision cannot have caused, such as a missing node. */
      readonly isOutside?: true;
      /**
       * Another workload's restart excuses the pod. `until` is then only the time to look again.
       */
      readonly isExcused?: true;
      /** The pod has served on the revision, and has then crashed or stopped being Ready. */
      readonly isSuspect?: true;
    }
  /** `probe`: the kind of probe that the failure's message names. */
  | { readonly kind: 'failed'; readonly failure: Failure; readonly probe?: 'readiness' };

/** A pod that was given the revision, and its answer. */
export type AnsweredPod = { readonly pod: TargetPod; readonly answer: PodAnswer };

/** The sources' revision, or null while they cannot be used. */
export function liveRevision(source: Source): Revision | null {
  return source.kind === 'present' ? source.revision : null;
}

/** The sources' revision, if it is neither stable nor in quarantine. */
export function pendingEdit(facts: Facts): Revision | null {
  const live = liveRevision(facts.source);
  return live === null || live === facts.stable || isQuarantined(facts, live) ? null : live;
}

/** An edited source has an annotation `fleetreload.dev/urgent` that no rollout has used yet. */
export function hasNewUrgentMark({ source, state }: Facts): boolean {
  const marks = source.kind === 'present' ? (source.urgentMarks ?? []) : [];
  return marks.some((mark) => !state.usedMarks.includes(mark));
}

/**
 * The revision has an expired certificate, which the sources have replaced. A failed rollout is not
 * rolled back to such a revision.
 */
export function hasExpiredCertificate(
  { expiries, now }: Facts,
  revision: Revision | null,
): boolean {
  const expiresAt = revision === null ? undefined : expiries?.get(revision);
  return expiresAt !== undefined && now >= expiresAt;
}

/** The revision has a version that no further pod may get, as after an urgent edit or an outage. */
export function hasRevokedVersion(facts: Facts, revision: Revision | null): boolean {
  return sayRevoked(facts, revision).length > 0;
}

export function sayRevoked({ revoked }: Facts, revision: Revision | null): readonly Reason[] {
  const versions = Map.groupBy(revoked?.get(revision ?? '') ?? [], ({ isLost }) =>
    isLost ? ('StableLost' as const) : ('SecretRevoked' as const),
  );
  return [...versions].map(([reason, own]) => ({
    reason,
    names: firstNames([...new Set(own.map(({ name }) => name))]),
  }));
}

export function withReasons(
  state: State,
  reasons: readonly Reason[],
  wakeAt: Millis | null = null,
): StepResult {
  return { state: { ...state, reasons }, wakeAt };
}

export function areAllUnmanaged(pods: readonly TargetPod[]): boolean {
  return pods.length > 0 && pods.every(({ managed }) => !managed);
}
