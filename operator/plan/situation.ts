import type { TargetPod } from './pod.ts';
import type { Attempt, Millis, Policy, Revision, Uid } from './policy.ts';
import type { Progress, Attribution } from './progress.ts';
import type { SourceFault } from './reasons.ts';
export type * from './policy.ts';
export type * from './pod.ts';
export type {
  TemplateRevision,
  Acknowledged,
  Outcome,
  Progress,
  ProvenRelease,
  Quarantined,
  Renewed,
  Attribution,
  StartCause,
  WaveRecord,
} from './progress.ts';
export type { Failure, Reason } from './reasons.ts';

/** Everything that the planner may look at. A plan depends on nothing else. */
export type Situation = {
  readonly policy: Policy;
  readonly source: Source;
  /**
   * When this leader saw the first and the last edit of a burst. A burst begins when the sources leave a revision that is stable, rolling out or in quarantine.
   */
  readonly edited: { readonly first: Millis; readonly last: Millis } | null;
  /** Every pod of the selector that has not ended and is not on its way out. */
  readonly pods: readonly TargetPod[];
  /** What the last reconcile recorded in status. Null for a policy that was never planned. */
  readonly progress: Progress | null;
  /** The number of the newest Reload `<policy>-<n>` that exists, also of a deleted policy of the same name. */
  readonly lastReload?: number;
  /** When this leader took the Lease. Pods need some time to report to it. */
  readonly leaderSince: Millis;
  /** All that the leader before did to pods is in `fleet`. Absent where that is not known: its last steps may be yet to appear. */
  readonly isCaughtUp?: boolean;
  readonly now: Millis;
  /** The actions on the Reload of the present rollout. Null where that Reload was not seen yet: then no action is new, and none was taken back. */
  readonly actions: Actions | null;
  /** Requests for a revision that have no answer yet, oldest first. */
  readonly requests: readonly RevisionRequest[];
  /** Why no pod may be signalled, in this namespace or in the cluster. Null where nothing is frozen. */
  readonly freeze: string | null;
  readonly window: Window;
  /** Another policy that reads the same source has the edit first, or refused it. Null where this policy may begin. */
  readonly turn: { readonly kind: 'begun' | 'refused'; readonly policy: string } | null;
  /** The newest template of each workload whose pods got another spec. */
  readonly newest: readonly NewestTemplate[];
  /** A workload was changed, and its controller has not looked at that yet: another template may come. */
  readonly isChanging?: boolean;
  /** Releases whose first pod has to prove itself. Absent for a policy without `releases: Canary`. */
  readonly releases?: Releases;
  /** PodDisruptionBudgets over the fleet, where pods are replaced. A hot reload disrupts nothing, and asks none. */
  readonly budgets: readonly Budget[];
  /** What was measured for the open wave's bake. Null where nothing was yet. */
  readonly measured: Measured | null;
  /** The revision in `<source>-stable`, for a policy that knows no stable. Null where there is none, or where it does not matter. */
  readonly bootable: Revision | null;
  /** The workloads that make the pods, where pods are replaced. Absent where sidecars bring the config. */
  readonly owners?: readonly Owner[];
  /** Pods reload, but the sources' revision has changes for which they are replaced. */
  readonly isReplacingNext?: boolean;
  /** What machines renew, such as `Secret/app-tls`, and the digest of its present content. Absent where that is unknown, or where sidecars bring the config. */
  readonly renewed?: readonly { readonly source: string; readonly digest: string }[];
  /** No webhook answers: new pods read the live objects. */
  readonly isWebhookAway?: boolean;
  /** `mode: Observe`. */
  readonly isObserving?: boolean;
  /** `spec.leave`: pods are replaced by pods that read the live objects. */
  readonly isLeaving?: boolean;
  /** `spec.pin`: pods that read the live objects are replaced, though there is no other revision. */
  readonly isPinning?: boolean;
};

/** The situation beside the progress that a step looks at: the recorded one, or what this reconcile has made of it so far. */
export type Snapshot = Omit<Situation, 'progress'> & { readonly progress: Progress };

/** What a step answers: the next progress, and when the clock alone could change it. */
export type StepResult = { readonly progress: Progress; readonly wakeAt: Millis | null };

/** A Deployment, StatefulSet or DaemonSet. */
export type Owner = {
  readonly name: string;
  /** How many pods the workload wants. */
  readonly wanted: number;
  /** How many of these do not exist. */
  readonly missing: number;
  /** How many pods more than wanted there may be while pods are replaced. 0: an old pod goes before its successor comes. */
  readonly surge: number;
  /** How many of the wanted pods the workload's own strategy lets be away. */
  readonly unavailable: number;
  /** A StatefulSet makes its pods in the order of their numbers. This is the first one. Null for others. */
  readonly firstOrdinal: number | null;
  /** Pods that were detached from the workload and still serve, oldest first. The planner does not count them as target pods. */
  readonly detached: readonly Uid[];
  /** How many of the detached pods are Ready. */
  readonly detachedReady: number;
  /** Why the workload cannot make pods, such as a quota. Null where it can. */
  readonly stuck: string | null;
  /** The workload's own template has the sidecar: each new pod comes with one. */
  readonly hasSidecar?: boolean;
};

/** The template from which a workload makes its pods now. */
export type NewestTemplate = {
  /** `Deployment web`. */
  readonly owner: string;
  /** The ReplicaSet or ControllerRevision, such as `web-5d9c7b`. */
  readonly template: string;
  /** Equal for templates that differ only in annotations, labels and hashes of config. */
  readonly spec: string;
  /** Since when its pods get that spec. */
  readonly changedAt: Millis;
  /** Templates with another spec whose pods are still there. */
  readonly before: readonly { readonly template: string; readonly spec: string }[];
  /** When the owner has replaced these pods, if no pod changes any more. 0 where there are none. */
  readonly until: Millis;
  /** The owner went back to this template, as `kubectl rollout undo` does. */
  readonly isBack: boolean;
  /** The revision that this template's pods had before. Null where unknown, or where that revision is not kept. */
  readonly ranOn: Revision | null;
};

export type Releases = {
  /** Why the new pods of some Deployments cannot wait, and what to set. */
  readonly unfit: readonly string[];
  readonly underWay: readonly Release[];
};

/** A Deployment whose pods get another spec. */
export type Release = Pick<NewestTemplate, 'owner' | 'template' | 'spec' | 'changedAt' | 'isBack'> & {
  /** The Deployment keeps all older pods until new ones are Ready. */
  readonly isFit: boolean;
  /** New pods that wait, unscheduled. */
  readonly held: readonly HeldPod[];
  /** The other new pods. */
  readonly started: readonly StartedPod[];
  /** Pods of older templates that have proved themselves. If there are none: those that are Ready. */
  readonly older: { readonly pods: number; readonly ready: number };
  /** How many pods the Deployment wants. */
  readonly wanted: number;
  /** How long the startup probes of a new pod let the app take to start. */
  readonly startupMs: Millis;
};

/** `on`: the known revisions whose objects the pod refers to. Null where it gets its config as it starts. */
export type HeldPod = { readonly uid: Uid; readonly bornAt: Millis; readonly on: readonly Revision[] | null };

export type StartedPod = {
  readonly uid: Uid;
  readonly name: string;
  readonly bornAt: Millis;
  readonly ready: boolean;
  /** Null where it never was Ready. */
  readonly firstReadyAt: Millis | null;
  readonly unreadySince: Millis | null;
  /** Starts of its containers after it was Ready for the first time. */
  readonly restarts: number;
};

/** A policy without `windows` is always open. `mistake`: the windows cannot be read, so none counts as open. */
export type Window =
  | { readonly open: true; readonly changesAt: Millis | null }
  | { readonly open: false; readonly changesAt: Millis }
  | { readonly open: false; readonly changesAt: null; readonly mistake: string };

/** `left`: how many of its pods may be disrupted now. */
export type Budget = { readonly name: string; readonly left: number; readonly uids: ReadonlySet<Uid> };

/** What people write on the Reload of the present rollout. An action stands until it is taken back, and is taken up once. */
export type Actions = {
  readonly abort: Attribution | null;
  readonly pause: Attribution | null;
  /** Opens the waves up to `wave` (the first is 1) without waiting for bakes, gates or approvals. Without `wave`: all waves. */
  readonly promote: (Attribution & { readonly wave: number | null }) | null;
  /** Lets `wave` open (the first is 1). */
  readonly approve: (Attribution & { readonly wave: number }) | null;
};

/** A person's request for a revision, written on a Reload. */
export type RevisionRequest = {
  /** The name of the request: that of the Reload. A retry's name has its reason, too, since another reason is another request. */
  readonly reload: string;
  /** `retry`: try the revision that failed in that Reload's rollout. `goTo`: a Reload that a person made. */
  readonly kind: 'retry' | 'goTo';
  readonly revision: Revision;
  /** Of a retry: the rollout that failed. */
  readonly rollout: number | null;
  readonly by: string;
  readonly reason: string;
  /** Why the revision's content does not exist any more. Null where it does. */
  readonly missing: string | null;
};

/** What the planner answers. The shell records `progress`, then publishes `assignments`. */
export type Plan = {
  readonly progress: Progress;
  readonly assignments: readonly Assignment[];
  /** When to look again if nothing happens first. */
  readonly wakeAt: Millis | null;
  /** What to measure now. Null: measuring ends. */
  readonly measure: Measure | null;
  /** How the measured gates stand in this bake, for people. */
  readonly gates: readonly GateVerdict[];
  /** The answer to a request. It is written once the progress is recorded. */
  readonly answer: { readonly reload: string; readonly refused: string | null } | null;
  /** Null where sidecars bring the config. */
  readonly restarts: Restarts | null;
  /** Absent for a policy without `releases: Canary`. */
  readonly holding?: PodHolds;
};

/** What becomes of the new pods of a release. */
export type PodHolds = {
  /** The templates, such as `web-5d9c7b`, whose new pods wait. */
  readonly templates: readonly string[];
  /** Pods that waited, and start now. */
  readonly start: readonly Uid[];
  /** Pods that failed, or wait with older config, and are deleted. Their successors wait. */
  readonly remove: readonly Uid[];
};

export type Restarts = {
  /** How many more new pods may start on the candidate. All others start on stable. */
  readonly slots: number;
  /** Pods to replace now. */
  readonly replace: readonly Replacement[];
  /** Released pods that may be deleted: their successors serve. */
  readonly leave: readonly Uid[];
};

/** `release`: the successor comes first, then the pod goes. `delete`: the pod does not serve, so no PodDisruptionBudget is asked. */
export type Replacement = { readonly uid: Uid; readonly pod: string; readonly way: 'release' | 'evict' | 'delete' };

/** The revision that a pod should run. Every reconcile assigns one to every pod that has reported, so a lost message does no harm. */
export type Assignment = { readonly uid: Uid; readonly pod: string; readonly revision: Revision; readonly attempt: Attempt };

/** The sources' present content. `unknown`: reading failed. That is never a change. */
export type Source =
  /** `isRenewal`: what a machine renewed, beside the last good edit. */
  | { readonly kind: 'present'; readonly revision: Revision; readonly isRenewal?: boolean }
  | { readonly kind: 'unknown'; readonly message: string }
  /** A source is gone, too large, or cannot be stored: nothing new rolls out, and a person must look. */
  | { readonly kind: 'held'; readonly reason: SourceFault; readonly message: string };

/** What to measure in one bake. The canary runs the candidate, the control runs stable. Both are in the order of the rollout. */
export type Measure = {
  readonly rollout: number;
  readonly wave: number;
  readonly since: Millis;
  readonly candidate: Revision;
  readonly canary: readonly Uid[];
  readonly control: readonly Uid[];
};

/** What was measured in one bake. The measurements of another bake do not count. */
export type Measured = {
  readonly rollout: number;
  readonly wave: number;
  readonly since: Millis;
  /** The last measurements of each gate, oldest first. */
  readonly measurements: ReadonlyMap<string, readonly Measurement[]>;
};

export type Measurement =
  /** The answer of a query. No values: the query has no data. */
  | { readonly kind: 'values'; readonly at: Millis; readonly values: readonly number[] }
  /** Pods that were asked over HTTP, and those of them whose answer was wrong. */
  | {
      readonly kind: 'answers';
      readonly at: Millis;
      readonly asked: readonly Uid[];
      readonly wrong: readonly { readonly pod: string; readonly message: string }[];
    }
  | { readonly kind: 'job'; readonly at: Millis; readonly state: 'running' | 'succeeded' | 'failed'; readonly words: string }
  /** Measuring failed: neither pass nor fail. `mistake`: it will fail until a person mends the policy. */
  | { readonly kind: 'unknown'; readonly at: Millis; readonly message: string; readonly mistake: boolean };

/** How a measured gate stands. `unknown`: measuring failed. `pause`: it will fail until a person does something. */
export type GateVerdict = {
  readonly gate: string;
  readonly kind: 'pass' | 'wait' | 'fail' | 'unknown' | 'pause';
  readonly message: string;
};
