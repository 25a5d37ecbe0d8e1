/**
 * The planner's types for pods: what each pod runs, how healthy it is, and how it can be updated.
 * "Stable" is the last good config revision, and the "candidate" is the one that is rolling out.
 */

import { type Message } from './clauses.ts';
import type { Attempt, Millis, Revision, Uid } from './policy.ts';

/**
 * A pod that a policy selects, as the planner sees it. A "leader" is the operator replica that
 * holds the Lease.
 */
export type TargetPod = {
  readonly uid: Uid;
  readonly name: string;
  /** The pod's creationTimestamp. */
  readonly bornAt: Millis;
  /**
   * The pod has our sidecar, or can be pinned. Other pods are counted and named, but never waited
   * for.
   */
  readonly managed: boolean;
  /**
   * Its generated policy delivers by sidecar, but the pod has none. The kubelet updates its files.
   */
  readonly readsLive?: boolean;
  /**
   * The pod's node is unreachable. The pod counts as unavailable, but it is in no wave, and its
   * health is not used to judge the candidate.
   */
  readonly isLost?: true;
  /** `booting`: the app has not started yet. Percentages of pods leave such a pod out. */
  readonly phase: 'booting' | 'running';
  /**
   * The meaning depends on how the pod gets new config:
   * - If it reloads: the pod is Ready, or only our own sidecar keeps it from being Ready.
   * - If it is replaced: the pod has been Ready for its workload's `minReadySeconds`.
   *
   * `unreadySince` and `readySince` follow the pod's Ready condition alone.
   */
  readonly ready: boolean;
  /**
   * For a pod that reloads: the part that is not ready, although the app's containers are. For
   * example, `container istio-proxy` or `readiness gate example.com/healthy`.
   */
  readonly unreadyPart?: string;
  /** For a pod that reloads: a readiness gate may make it unready, after an unknown time. */
  readonly hasReadinessGate?: true;
  /**
   * When the pod stopped being Ready, to the second. Null while it is Ready, or where Kubernetes
   * does not say.
   */
  readonly unreadySince: Millis | null;
  /** When the pod last became Ready. Absent while it is not Ready. */
  readonly readySince?: Millis | undefined;
  /**
   * The observed start times of the app's containers. For a pod that is replaced, the first start
   * is left out.
   */
  readonly startedAt: readonly Millis[];
  /**
   * For a pod that reloads and has several containers: how many of `startedAt` are first starts.
   */
  readonly firstStarts?: number;
  /** The end times of app containers that ran before and do not run now. */
  readonly endedAt: readonly Millis[];
  /** The app's last exit since the rollout began, if the pod reloads. Only messages use it. */
  readonly exit?: Message & { readonly at: Millis };
  /** For a pod that reloads: a container that reads its files is down, after these starts. */
  readonly crash?: { readonly starts: readonly Millis[]; readonly message: string };
  /** Only for the pod of a `StartTrial`: it holds no known state, and would get a successor. */
  readonly isReplaceable?: true;
  /** Absent if the pod has no probe that could fail late. */
  readonly probes?: ProbeTimes;
  /** For a pod that reloads: how long its startup probes let the app take to start. */
  readonly startupMs?: Millis;
  /** The pod has no readiness probe, so it is Ready while its app starts. */
  readonly isUnprobed?: true;
  /** The node labels that a wave's `spread` names. Empty without `spread`. */
  readonly topology: Readonly<Record<string, string>>;
  readonly link: Link;
  /**
   * The revision of the pod's files, as the sidecar reported it to this leader. `other`: neither
   * the candidate nor stable.
   */
  readonly running: Running | null;
  readonly asked: Asked | null;
  readonly refused: Refused | null;
  /** The workload that makes the pod's successor: `Deployment web`. */
  readonly owner?: string | undefined;
  /** The ReplicaSet or ControllerRevision that the pod was made from, such as `web-5d9c7b`. */
  readonly template?: string | undefined;
  /** The number of a StatefulSet's pod. */
  readonly ordinal?: number | undefined;
  /**
   * Present if the pod gets new config by being replaced. Absent if a sidecar delivers the config.
   */
  readonly pin?: Pin;
  /**
   * Set by the planner for a pod that the waves do not pick.
   * - `released`: the pod has the candidate and the new template.
   * - `stable`: the pod stays on stable, or goes back to it.
   * - `ignored`: the pod gets no assignment, because it is about to be removed, or because its
   *   failure says nothing about the candidate.
   */
  readonly role?: 'released' | 'stable' | 'ignored';
  /**
   * Set by the planner. Whatever its revision, the pod lacks a part of the candidate: the template,
   * or the pin.
   */
  readonly isBehind?: boolean;
  /**
   * Set by the planner. The pod has a Deployment's template that is not rolling out and is not
   * stable. Whatever its content, it counts for neither target: see `countedRevision`.
   */
  readonly isOffTarget?: true;
  /**
   * Set by the planner. The pod was unhealthy before the rollout, and the candidate has not cured
   * it.
   */
  readonly isStillFailing?: boolean;
};

/** A probe begins `delayMs` after its container starts, and then needs `failureMs` to fail. */
export type ProbeTimes = {
  readonly delayMs: Millis;
  readonly failureMs: Millis;
  /** Present if the pod has a sidecar and a readiness probe. */
  readonly readiness?: ReadinessTimes;
};

/** The longest times that the kubelet needs to notice that an app is broken, or serves again. */
export type ReadinessTimes = { readonly failureMs: Millis; readonly recoveryMs: Millis };

/** A pod that no longer takes part in the waves, but still affects the planner's decisions. */
export type RemovedPod = Pick<TargetPod, 'uid' | 'name' | 'bornAt' | 'template'> & {
  /** It has neither a pin nor a sidecar, so `on` is only a guess. */
  readonly isUnpinned?: true;
  /**
   * - `serving`: Ready, but terminating or detached from its ReplicaSet.
   * - `unready`: detached, and may serve again.
   * - `evicted`: ended by the kubelet for exceeding its own limits.
   */
  readonly state: 'serving' | 'unready' | 'evicted';
  /** The known revisions that it may run. */
  readonly on: readonly Revision[];
  /** Why the API server refused the last try to delete or reattach the detached pod. */
  readonly unreplaced?: string;
};

/** Any pod of the policy's namespace. A canary may depend on it, as on a database. */
export type NamespacePod = Pick<TargetPod, 'owner'> & {
  /** The pod is not Ready, is terminating, or is running a Job. */
  readonly isBusy: boolean;
  /** When its readiness last changed. */
  readonly changedAt: Millis;
};

/**
 * The state of a pod that gets new config by being replaced. The webhook "pins" such a pod: it
 * points the pod at immutable copies of its config.
 */
export type Pin = {
  /**
   * The webhook pinned the config when the pod was created. Otherwise the pod reads the live
   * objects.
   */
  readonly isPinned: boolean;
  /**
   * Why the webhook could not pin the pod. Such a pod is unmanaged. Null if the webhook pinned it,
   * or did not try.
   */
  readonly unpinnable: string | null;
  /**
   * The known revisions that match the pod's config, or null if that config is unknown. For
   * example, if r1 and r2 differ only in a key that the pod does not read, both are listed.
   */
  readonly on: readonly Revision[] | null;
  /** The part of `on` that also matches in the pod's unread keys. Absent if all do. */
  readonly onCopies?: readonly Revision[];
  /**
   * Only for a pod that lacks the pin of a Secret, and may have others: the known revisions that
   * match its copies.
   */
  readonly partlyOn?: readonly Revision[];
  /**
   * The pod reads a live object, and started before the object's last edit. The content that the
   * pod has is unknown.
   */
  readonly mayBeOlder?: boolean;
  /** The pod reads a live object, and started on a version that has never been stable. */
  readonly hasUnprovedEdit?: boolean;
  /**
   * The pod is still pinned, but its workload has since switched to reading the live sources. No
   * edit reaches this pod.
   */
  readonly isLeftover?: boolean;
  /** The pod has a copy of a source that the operator has since made Live. */
  readonly needsUnpin?: boolean;
  /**
   * Present if a sidecar delivers the files that the app starts with. `starting`: it is still
   * waiting for them.
   */
  readonly sidecar?: 'starting' | 'running';
  /** When the first container started. Null: none has. */
  readonly begunAt: Millis | null;
  /**
   * The most exits of any app container. Init containers do not count. Absent if none has exited.
   */
  readonly exits?: number;
  /** How long the pod's startup probes let the app take to start. 0 where it has none. */
  readonly startupMs: Millis;
  /**
   * When the pod was Ready for the first time. Null where it never was, as far as this leader saw.
   */
  readonly firstReadyAt: Millis | null;
  /**
   * The time when the pod became Ready, plus its workload's `minReadySeconds`. This can be in the
   * future. Null while the pod is not Ready.
   */
  readonly readyAt: Millis | null;
  /**
   * Why the pod must not be replaced, for example because its successor would have another
   * template. Otherwise null.
   */
  readonly blocked: string | null;
  /** Why the API server refused to replace the pod, or null. */
  readonly unreplaced: string | null;
  /**
   * Why the pod is not running, or null if no problem is known. The causes are:
   * - `ended`: a container has exited.
   * - `config`: a container cannot start.
   * - `outside`: the config cannot be at fault, as when the pod cannot be scheduled.
   */
  readonly trouble: {
    readonly cause: 'ended' | 'config' | 'outside';
    readonly message: string;
    readonly isUnschedulable?: boolean;
  } | null;
};

/**
 * The state of the sidecar's connection to the operator. `unreported` means that the sidecar has
 * not reported to this leader yet, and `away` that it has disconnected.
 */
type Link =
  | { readonly kind: 'unreported' }
  | { readonly kind: 'connected' }
  | { readonly kind: 'away'; readonly since: Millis };

/** The revision that a pod is running. `at` is the time when the pod got it. */
export type Running = {
  /** The name of a known revision, or `other`. Null if the pod has no files yet. */
  readonly revision: Revision | null;
  readonly at: Millis;
  /** How certain it is that the app uses the files. See `Proof` in lib/protocol/protocol.ts. */
  readonly proof: 'Delivered' | 'Confirmed' | 'Booted' | 'Adopted';
  /** A command has confirmed that the app accepts the files. The app may still be loading them. */
  readonly isConfirmedEarly?: true;
  /** The sidecar has seen the pod's readiness probes pass since the reload. */
  readonly isServing?: true;
  /**
   * When the app had read all files that its last reload changed. Absent if another container may
   * have been the reader.
   */
  readonly readAt?: Millis;
  /** Absent if the sidecar has reported nothing. */
  readonly reads?: AppReads;
  /** Each container that mounts the files has started since they were swapped. */
  readonly hasRestarted?: true;
  /** With `verify.log`: whether the app has logged that line since its reload. */
  readonly logLine?: LogLineState;
};

export type LogLineState = 'Found' | 'Awaited' | 'Missing' | 'Unreadable';

/** What the sidecar has seen the app read. A file is named like `configmaps/web/app.conf`. */
export type AppReads = {
  /** The files that the last reload changed, and earlier ones that the app had not read. */
  readonly files: readonly {
    readonly file: string;
    /** `Unread`: the app read the file at its start, and is known not to have read it since. */
    readonly state: 'Read' | 'Unread' | 'Unknown';
    readonly isEarlier?: true | undefined;
  }[];
  /** The files that the app read at its start, and not after a reload. */
  readonly startOnly: readonly string[];
  /** The last reload has changed, added and removed no file of this pod. */
  readonly isSame?: true | undefined;
  /** The sidecar has no inotify. */
  readonly isBlind?: true | undefined;
  /** Several containers mount the files, and inotify does not tell which of them reads. */
  readonly isShared?: true;
};

/** The assignment that the pod has not answered yet. */
type Asked = {
  readonly revision: Revision;
  readonly attempt: Attempt;
  readonly at: Millis;
  /** When the sidecar last said that the app has yet to answer the reload request. */
  readonly openAt?: Millis;
};

/** The last assignment that the pod's sidecar reported as failed. */
type Refused = Message & {
  readonly revision: Revision;
  readonly attempt: Attempt;
  readonly at: Millis;
  /** The attempt ended before the app had accepted a signal or request. Absent if unknown. */
  readonly isUnfired?: true;
  /** The sidecar could not log in to the app. That says nothing about the revision. */
  readonly isLoginFailure?: true;
  /** The app went down on the reload. The kubelet may not have reported that yet. */
  readonly isAppDown?: true;
  /** Why the app could not be told. See `Obstacle` in lib/protocol/protocol.ts. */
  readonly obstacle?: 'Absent' | 'Uncaught' | 'Ignored';
};
