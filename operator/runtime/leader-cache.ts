import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadStatus } from '../../crds/reload.ts';
import { type RecentlyCreated, createRecentlyCreated } from '../../lib/kube/cache.ts';
import type { Burst, Changes } from '../observe/edits.ts';
import type { KnownWindows } from '../../lib/policy/planned-policy.ts';
import type { Millis } from '../plan/situation.ts';
import type { FailedLog, PodsOnCandidate } from '../report/history/reload-status.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import type { Replaced } from '../report/traces/pod-spans.ts';
import type { Stage } from '../report/traces/rollout-spans.ts';

/**
 * The leader's memory between reconciles. Losing it is safe: the policy's status has all that a rollout needs.
 * The maps are keyed by the policy's uid, unless their comment says otherwise.
 */
export type LeaderCache = {
  /** The files of one revision of a policy. */
  readonly content: (policyUid: string, revision: string) => RevisionContent | undefined;
  readonly contentsOf: (policyUid: string) => readonly RevisionContent[];
  /** The contents of all policies. */
  readonly contents: () => readonly RevisionContent[];
  /** Replaces the policy's contents: stable, the candidate, and the revision of the live sources. */
  readonly keep: (policyUid: string, contents: readonly RevisionContent[]) => void;
  /** The newer of the watched policy and the one that this leader wrote last. The watch may lag behind a write. */
  readonly newest: (watched: ReloadPolicy) => ReloadPolicy;
  /** Remembers the policy as this leader has just written it, and the time of the write. */
  readonly wrote: (policy: ReloadPolicy, at: Millis) => void;
  readonly wroteAt: (policyUid: string) => Millis | null;
  /** What this leader has written to the `<source>-stable` objects. Pods start on those objects while no operator answers. */
  readonly bootable: (policyUid: string) => string | undefined;
  readonly madeBootable: (policyUid: string, revision: string) => void;
  /** Writes to Reloads that the watch may not show yet. */
  readonly reloads: ReloadsCache;
  /** Edits for which no rollout has started yet. */
  readonly bursts: Map<string, Burst>;
  /** How often the sources changed. */
  readonly changes: Map<string, Changes>;
  /** Whether the policy's windows are open, and until when that answer holds. */
  readonly windows: Map<string, KnownWindows>;
  /** Why the last write of `<source>-stable` was refused. */
  readonly unbootable: Map<string, string>;
  /** Since when each reconcile has failed before it could size ReplicaSets. */
  readonly failingSince: Map<string, number>;
  /** For each pod and attempt: the text about the app's log that is added to the refusal. */
  readonly appLogs: Map<string, ReadonlyMap<string, string>>;
  /** For each pod's uid: why the API server refused the last try to replace the pod. */
  readonly unreplaced: Map<string, ReadonlyMap<string, string>>;
  /** For each reason why a pod has no sidecar: the time of the last Event. */
  readonly leftOutEvents: Map<string, ReadonlyMap<string, Millis>>;
  /** The pods that had the candidate when the last rollout ended or began to roll back, for the rollout's history. */
  readonly turnedPods: Map<string, PodsOnCandidate>;
  /** The log of a container that failed in the last failed rollout, for the rollout's history. */
  readonly failedLogs: Map<string, FailedLog>;
  /** The current stage of the rollout, for its trace. */
  readonly stages: Map<string, Stage | null>;
  /** The pods that the open wave has replaced, for its trace. */
  readonly replaced: Map<string, Replaced | null>;
  /** Decides which policy goes first when several policies read the same edit. */
  readonly turns: Turns;
  readonly forget: (policyUid: string) => void;
};

/** The policy that is about to start a rollout of an edit, by source and digest. */
type Turns = Map<string, { readonly uid: string; readonly until: Millis }>;

type ReloadsCache = {
  /** Reloads that were just created, by `namespace/name`. */
  readonly made: RecentlyCreated;
  /** The status that was written last, by the Reload's uid. */
  readonly written: Map<string, ReloadStatus>;
};

export function createLeaderCache(): LeaderCache {
  const contents = new Map<string, ReadonlyMap<string, RevisionContent>>();
  const writtenPolicies = new Map<string, ReloadPolicy>();
  const writeTimes = new Map<string, Millis>();
  const bootableRevisions = new Map<string, string>();
  const byPolicy = {
    bursts: new Map<string, Burst>(),
    changes: new Map<string, Changes>(),
    windows: new Map<string, KnownWindows>(),
    unbootable: new Map<string, string>(),
    failingSince: new Map<string, number>(),
    appLogs: new Map<string, ReadonlyMap<string, string>>(),
    unreplaced: new Map<string, ReadonlyMap<string, string>>(),
    leftOutEvents: new Map<string, ReadonlyMap<string, Millis>>(),
    turnedPods: new Map<string, PodsOnCandidate>(),
    failedLogs: new Map<string, FailedLog>(),
    stages: new Map<string, Stage | null>(),
    replaced: new Map<string, Replaced | null>(),
  };
  return {
    content: (uid, revision) => contents.get(uid)?.get(revision),
    contentsOf: (uid) => [...(contents.get(uid)?.values() ?? [])],
    contents: () => [...contents.values()].flatMap((ofPolicy) => [...ofPolicy.values()]),
    keep: (uid, revisions) => contents.set(uid, new Map(revisions.map((revision) => [revision.name, revision]))),
    newest: (watched) => {
      const lastWritten = writtenPolicies.get(watched.metadata.uid);
      if (lastWritten === undefined) return watched;
      // Since Kubernetes 1.35, the resourceVersions of one kind can be compared as numbers.
      // The spec comes from the watch: the written spec may contain discovered sources, which each reconcile must find again.
      if (BigInt(watched.metadata.resourceVersion) < BigInt(lastWritten.metadata.resourceVersion))
        return { ...lastWritten, spec: watched.spec };
      writtenPolicies.delete(watched.metadata.uid);
      return watched;
    },
    wrote: (policy, at) => {
      writtenPolicies.set(policy.metadata.uid, policy);
      writeTimes.set(policy.metadata.uid, at);
    },
    wroteAt: (uid) => writeTimes.get(uid) ?? null,
    bootable: (uid) => bootableRevisions.get(uid),
    madeBootable: (uid, revision) => void bootableRevisions.set(uid, revision),
    reloads: { made: createRecentlyCreated(), written: new Map() },
    ...byPolicy,
    turns: new Map(),
    forget: (uid) => {
      for (const map of [contents, writtenPolicies, writeTimes, bootableRevisions, ...Object.values(byPolicy)]) map.delete(uid);
    },
  };
}
