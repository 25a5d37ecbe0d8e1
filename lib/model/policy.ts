/**
 * A ReloadPolicy's spec as the planner reads it: defaults are filled in, and durations are in
 * milliseconds.
 */

/** 16 hex digits that name a revision. Identical content has the same revision. */
export type Revision = string;

/** Names one try to give a pod a revision, as `<rollout>.<try>`: `7.1`. */
export type Attempt = string;

export type Uid = string;

export type Millis = number;

/** The `handleDigest` while some pods have an older command than the policy. */
export const OLD_COMMANDS = 'OldCommands';

export type Policy = {
  readonly waves: readonly Wave[];
  /**
   * The timeout of one attempt of one pod. The operator adds `ACK_GRACE_MS` for the ack to arrive.
   */
  readonly timeoutMs: Millis;
  /** Changes with the way in which the app is told to reload. Absent if pods are only replaced. */
  readonly handleDigest?: string;
  /** `Confirmed` means only that new workers have started. They may still reject the files. */
  readonly verifiesWorkers?: true;
  /** `Confirmed` means that the app has one value of this source, such as `ConfigMap/web`. */
  readonly verifiedSource?: string;
  /** A line in the app's log confirms a reload. */
  readonly verifiesLog?: true;
  /** The sources whose reload a profile judges. */
  readonly profiled?: readonly string[];
  readonly hasOneSource?: boolean;
  /** With `restartOn.auto`: a digest of the handle and the images, which decide what apps read. */
  readonly auto?: string;
  /** The app watches its files, and may poll them. */
  readonly watchesFiles?: true;
  /** `preflight.command` checks each new edit. */
  readonly hasPreflightCommand?: true;
  /** The sidecar cannot see whether an app is still starting. */
  readonly isBlindToStart?: true;
  /** Tries after the first. */
  readonly retries: number;
  /** How often an app's container may start again between its ack and the end of the bake. */
  readonly restarts: number;
  /**
   * How many pods may be in the middle of a reload, or have stopped being Ready since the rollout
   * began, at the same time.
   */
  readonly maxUnavailable: Share;
  /** Pods that may fail before the rollout does. */
  readonly maxFailures: Share;
  readonly paused: boolean;
  readonly trigger: Trigger;
  /** A rollout fails after this time without progress. */
  readonly deadlineMs: Millis;
  readonly onFailure: 'Rollback' | 'Pause';
  readonly onNewRevision: 'Supersede' | 'Finish';
  /** Which new pod templates go in waves: those that come with other content, all, or none. */
  readonly releases: 'WithConfig' | 'All' | 'None';
  /** A renewed Secret does not wait for the approvals of the waves. */
  readonly renewalsSkipApproval?: boolean;
  /** False if the pods read all their config live, or have none. Then no edit ever rolls out. */
  readonly hasSources: boolean;
  /** The bakes for a new pod template are shortened, so that its rollout ends within this time. */
  readonly releaseBudgetMs?: Millis;
  /** The measured gates. The readiness gate is always on, and is not in this list. */
  readonly gates: readonly Gate[];
  /** `handle.check` as a gate. It joins `gates` while pods start on an edit. */
  readonly checkGate?: Gate;
};

/** When an edit begins a rollout. */
export type Trigger = {
  /** The rollout begins this long after the last edit of a burst. */
  readonly quietMs: Millis;
  /** The rollout begins at most this long after the first edit of a burst. */
  readonly maxWaitMs: Millis;
  /** The minimum time between the starts of two rollouts. */
  readonly minIntervalMs: Millis;
  /** The minimum time between the starts of two renewals that replace pods. */
  readonly renewalIntervalMs: Millis;
};

/** One step of a rollout. */
export type Wave = {
  /** How many pods are updated by the end of this wave, including those of earlier waves. */
  readonly upTo: Share;
  /** The bake: how long the gates must pass before the next wave opens. */
  readonly bakeMs: Millis;
  /** The bake may end after this time, if the gates have seen enough. */
  readonly minBakeMs?: Millis;
  /** The wave opens only after a person has approved it. */
  readonly approval: boolean;
  /** A node label. The wave takes pods from each of its values in turn. */
  readonly spread: string | null;
};

/**
 * From this size on, `minBake` does not apply: a late fault costs most, and the wait matters least.
 */
export const MANY_PODS = 20;

/** A number of pods, or a percentage of all pods. */
export type Share = number | `${number}%`;

/**
 * A check that lib/gates/ measures and the planner judges. `kind` says what is measured:
 * - `values`: the results of a metrics query.
 * - `answers`: the pods' HTTP responses or, for the gate `refusal`, their logs.
 * - `errors`: the errors of the canaries, compared with those of the pods on stable.
 * - `job`: the result of a Job.
 *
 * `failures` is the number of consecutive bad measurements that fail the gate.
 */
export type Gate =
  | {
      readonly kind: 'values';
      readonly name: string;
      readonly min: number | null;
      readonly max: number | null;
      readonly failures: number;
      readonly noData: 'Pause' | 'Fail' | 'Pass';
      readonly dryRun: boolean;
      /** The query uses `{{control}}`, the pods on stable, so it needs at least one such pod. */
      readonly comparesControl: boolean;
    }
  | {
      readonly kind: 'answers';
      readonly name: string;
      readonly failures: number;
      /** The app itself rejects the edit, so an outage cannot explain a failure. */
      readonly isRejection?: true;
    }
  | { readonly kind: 'errors'; readonly name: string; readonly dryRun: boolean }
  | { readonly kind: 'job'; readonly name: string };

export function isDryRun(gate: Gate): boolean {
  return 'dryRun' in gate && gate.dryRun;
}
