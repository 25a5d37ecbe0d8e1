import type { Reload, ReloadStatus } from '../../crds/reload.ts';
import type { DisruptionBudget, LimitRange } from '../../lib/kube/namespace-limits.ts';
import { createExpiring } from '../../lib/limits/limiters.ts';
import type { Gates } from '../gates/measuring.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Refusals } from '../../lib/kube/kube-events.ts';
import type { Scales } from '../../lib/kube/scales.ts';
import type { Template, Workload } from '../../lib/kube/workloads.ts';
import type { Store } from '../../lib/kube/reflector.ts';
import type { Link } from '../link/link.ts';
import type { Log } from '../../lib/process/process.ts';
import type { Metrics } from '../report/metrics/registry.ts';
import type { Millis } from '../plan/situation.ts';
import type { Checks } from '../../lib/preflight/preflight.ts';
import type { SourceReader } from '../../lib/sources/read.ts';
import type { Revisions } from '../../lib/sources/revisions.ts';
import type { Stables } from '../../lib/sources/stable.ts';
import type { WebhookPods } from './leader/own-pods.ts';
import type { Discovery } from '../observe/discover.ts';
import type { Slots } from '../webhook/slots/slots.ts';
import type { Traces } from '../report/traces/traces.ts';
import type { PolicyEntry } from '../../lib/policy/read-policy.ts';
import type { Rights, Sees } from '../observe/rights.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Burst, Changes } from '../observe/edits.ts';
import type { KnownWindows } from '../../lib/policy/planned-policy.ts';
import type { FailedLog, PodsOnCandidate } from '../report/history/reload-status.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import type { Replaced, Stage } from '../report/traces/spans.ts';

/**
 * The dependencies of a reconcile. `createLeadership` builds a new Context each time this replica becomes the leader.
 * A `Store` is the local copy of a watch, so reading it makes no request.
 */
export type Context = {
  readonly kube: Kube;
  /** The operator's own namespace. A freeze on it applies to the whole cluster. */
  readonly namespace: string;
  /** The namespaces that the operator is configured to watch, and those in which it may read Secrets. */
  readonly rights: Rights;
  /** What the watches can really read. RBAC may allow less than `rights`. */
  readonly sees: Sees;
  readonly policies: Pick<Store<PolicyEntry>, 'get' | 'list'>;
  readonly reloads: Pick<Store<Reload>, 'get' | 'list'>;
  readonly pods: Pick<Store<Pod>, 'get' | 'list'>;
  /** By namespace: the reason for its freeze, or null. A freeze is an annotation that holds all rollouts. */
  readonly freezes: Pick<Store<string | null>, 'get'>;
  readonly nodes: Pick<Store<Readonly<Record<string, string>>>, 'get' | 'list'>;
  readonly budgets: Pick<Store<DisruptionBudget>, 'list'>;
  readonly limitRanges: Pick<Store<LimitRange>, 'list'>;
  /** Finds a workload by its kind and name, such as `Deployment web`. */
  readonly workloadOf: (namespace: string, owner: string) => Workload | undefined;
  readonly scales: Scales;
  readonly refusals: Refusals;
  /** The ReplicaSets and ControllerRevisions of a namespace: its current and earlier pod templates. */
  readonly templatesOf: (namespace: string) => readonly Template[];
  /** Decides which revision a new pod starts with, when the webhook asks. */
  readonly slots: Slots;
  /** Finds the sources of policies that name none, from the references of their pods. */
  readonly discovery: Discovery;
  /** Whether the Namespace has the inject label or the protect label. Then its pods need no such label of their own. */
  readonly isLabelled: (namespace: string) => boolean;
  readonly gates: Pick<Gates, 'keep' | 'measured'>;
  readonly webhookPods: Pick<WebhookPods, 'areDown'>;
  /** The preflight checks, which test an edit before any pod gets it. */
  readonly checks: Pick<Checks, 'verdictOn'>;
  /** The connections to the sidecars. */
  readonly link: Pick<Link, 'report' | 'assign' | 'withdraw'>;
  readonly sources: Pick<SourceReader, 'read'>;
  /** Stores immutable copies of sources, and the `<source>-stable` objects. */
  readonly revisions: Revisions & Stables;
  readonly cache: LeaderCache;
  /** The names of the receivers of messages about that namespace, such as a Slack channel. */
  readonly receiversFor: (namespace: string) => readonly string[];
  readonly publishCa: (namespace: string, labels?: object) => Promise<string | null>;
  readonly metrics: Metrics;
  /** Null if tracing is off. */
  readonly traces: Pick<Traces, 'add'> | null;
  readonly log: Log;
  readonly now: () => Millis;
  /** The current leadership. */
  readonly lead: {
    /** The Lease's `leaseTransitions`. It is the first number of the epoch, by which sidecars recognize and refuse an old leader. */
    readonly transitions: () => number;
    readonly since: Millis;
    /** Whether the pod watch has delivered every change that the previous leader made. */
    readonly hasCaughtUp: () => boolean;
    /** Whether the Lease is still ours. It checks the clock, so it is false at once in a process that was frozen for too long. */
    readonly isLeading: () => boolean;
    /** Raises the Lease's transitions above `epoch`. This is needed after the Lease was deleted, or restored from a backup. */
    readonly raiseAbove: (epoch: number) => Promise<void>;
  };
};

/**
 * The leader's memory between reconciles. Losing it is safe: the policy's status has all that a rollout needs.
 * The maps are keyed by the policy's uid, unless their comment says otherwise.
 */
export type LeaderCache = ReturnType<typeof createLeaderCache>;

/** Above this number, the oldest claims to go first with an edit are dropped. */
const MAX_TURNS = 10_000;

export function createLeaderCache(now: () => Millis) {
  const contents = new Map<string, ReadonlyMap<string, RevisionContent>>();
  const writtenPolicies = new Map<string, ReloadPolicy>();
  const writeTimes = new Map<string, Millis>();
  const byPolicy = {
    /** Edits for which no rollout has started yet. */
    bursts: new Map<string, Burst>(),
    /** How often the sources changed. */
    changes: new Map<string, Changes>(),
    /** Whether the policy's windows are open, and until when that answer holds. */
    windows: new Map<string, KnownWindows>(),
    /** What this leader has last written to the `<source>-stable` objects. */
    writtenStables: new Map<string, string>(),
    /** Why the last write of `<source>-stable` was refused. */
    stableRefusals: new Map<string, string>(),
    /** Since when each reconcile has failed before it could size ReplicaSets. */
    failingSince: new Map<string, number>(),
    /** For each pod and attempt: the text about the app's log that is added to the refusal. */
    appLogs: new Map<string, ReadonlyMap<string, string>>(),
    /** For each pod's uid: why the API server refused the last try to replace the pod. */
    unreplaced: new Map<string, ReadonlyMap<string, string>>(),
    /** For each reason why a pod has no sidecar: the time of the last Event. */
    leftOutEvents: new Map<string, ReadonlyMap<string, Millis>>(),
    /** The pods that had the candidate when the last rollout ended or began to roll back, for the rollout's history. */
    podsOnCandidate: new Map<string, PodsOnCandidate>(),
    /** The log of a container that failed in the last failed rollout, for the rollout's history. */
    failedLogs: new Map<string, FailedLog>(),
    /** The current stage of the rollout, for its trace. */
    stages: new Map<string, Stage | null>(),
    /** The pods that the open wave has replaced, for its trace. */
    replaced: new Map<string, Replaced | null>(),
  };
  return {
    /** The files of one revision of a policy. */
    content: (uid: string, revision: string): RevisionContent | undefined =>
      contents.get(uid)?.get(revision),
    contentsOf: (uid: string): readonly RevisionContent[] => [
      ...(contents.get(uid)?.values() ?? []),
    ],
    /** The contents of all policies. */
    contents: (): readonly RevisionContent[] =>
      [...contents.values()].flatMap((ofPolicy) => [...ofPolicy.values()]),
    /** Replaces the policy's contents: stable, the candidate, and the revision of the live sources. */
    keep: (uid: string, revisions: readonly RevisionContent[]): void =>
      void contents.set(uid, new Map(revisions.map((revision) => [revision.name, revision]))),
    /** The newer of the watched policy and the one that this leader wrote last. The watch may lag behind a write. */
    newest: (watched: ReloadPolicy): ReloadPolicy => {
      const lastWritten = writtenPolicies.get(watched.metadata.uid);
      if (lastWritten === undefined) return watched;
      // Since Kubernetes 1.35, the resourceVersions of one kind can be compared as numbers.
      // The spec comes from the watch: the written spec may contain discovered sources, which each reconcile must find again.
      if (BigInt(watched.metadata.resourceVersion) < BigInt(lastWritten.metadata.resourceVersion))
        return { ...lastWritten, spec: watched.spec };
      writtenPolicies.delete(watched.metadata.uid);
      return watched;
    },
    /** Remembers the policy as this leader has just written it, and the time of the write. */
    wrote: (policy: ReloadPolicy, at: Millis): void => {
      writtenPolicies.set(policy.metadata.uid, policy);
      writeTimes.set(policy.metadata.uid, at);
    },
    wroteAt: (uid: string): Millis | null => writeTimes.get(uid) ?? null,
    /** Writes that the watch may not show yet: new Reloads by `namespace/name`, and the last status by the Reload's uid. */
    reloads: {
      made: createExpiring<true>(Infinity, now),
      written: new Map<string, ReloadStatus>(),
    },
    ...byPolicy,
    /** By source and digest: the uid of the policy that is about to roll that edit out. Other policies with the same source wait for it. */
    turns: createExpiring<string>(MAX_TURNS, now),
    forget: (uid: string): void => {
      for (const map of [contents, writtenPolicies, writeTimes, ...Object.values(byPolicy)])
        map.delete(uid);
    },
  };
}
