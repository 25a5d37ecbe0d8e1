/** The dependencies of a reconcile, and the cache that the leader keeps between reconciles. */

import type { ReloadStatus } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { createExpiring } from '../../lib/limits/limiters.ts';
import type { Millis } from '../../lib/model/situation.ts';
import type { KnownWindows } from '../../lib/policy/planned-policy.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import type { AppLog } from '../../lib/workloads/pod-log.ts';
import type { ActContext, SeenContents } from '../act/act-context.ts';
import type { ProbeLookup } from '../act/rollout-notes.ts';
import type { Fleets } from '../observe/policies/fleets.ts';
import type { Changes } from '../observe/sources/edit-times.ts';
import type { Burst } from '../plan/holds/index.ts';
import type { FailedLog, PodsOnCandidate } from '../report/history/reload-status.ts';
import type { Stage } from '../report/traces/spans.ts';

/**
 * The dependencies of a reconcile: all that its steps need.
 * `createLeadership` builds a new Context each time this replica becomes the leader.
 */
export type Context = ActContext & {
  readonly cache: LeaderCache;
  readonly fleets: Fleets;
  /** Gives the namespace our CA. Returns null, or the reason why the write was refused. */
  readonly publishCa: (namespace: string, labels?: object) => Promise<string | null>;
};

/**
 * The leader's memory between reconciles. Losing it is safe: the policy's status has all that a
 * rollout needs. The maps are keyed by the policy's uid, unless their comment says otherwise.
 */
export type LeaderCache = ReturnType<typeof createLeaderCache>;

/** Above this number, the oldest claims to go first with an edit are dropped. */
const MAX_TURNS = 10_000;
/** Above this number, the collector waits again before it deletes the oldest of them. */
const MAX_UNNEEDED_COPIES = 50_000;

export function createLeaderCache(now: () => Millis) {
  const contents = new Map<string, ReadonlyMap<string, RevisionContent>>();
  const writtenPolicies = new Map<string, ReloadPolicy>();
  const writeTimes = new Map<string, Millis>();
  const byPolicy = createPolicyMaps();
  return {
    /** The files of one revision of a policy. */
    content: (uid: string, revision: string): RevisionContent | undefined =>
      contents.get(uid)?.get(revision),
    contentsOf: (uid: string): readonly RevisionContent[] => [
      ...(contents.get(uid)?.values() ?? []),
    ],
    /**
     * Replaces the policy's contents: stable, the candidate, and the revision of the live sources.
     */
    keep: (uid: string, revisions: readonly RevisionContent[]): void =>
      void contents.set(uid, new Map(revisions.map((revision) => [revision.name, revision]))),
    /**
     * The newer of the watched policy and the one that this leader wrote last. The watch may lag
     * behind a write.
     */
    newest: (watched: ReloadPolicy): ReloadPolicy => {
      const lastWritten = writtenPolicies.get(watched.metadata.uid);
      if (lastWritten === undefined) return watched;
      // Since Kubernetes 1.35, the resourceVersions of one kind can be compared as numbers.
      // The spec comes from the watch: the written spec may contain discovered sources, which each
      // reconcile must find again. So does its generation, which lets the next write fail if that
      // spec is old.
      const { resourceVersion, generation } = watched.metadata;
      if (BigInt(resourceVersion) < BigInt(lastWritten.metadata.resourceVersion)) {
        const metadata = { ...lastWritten.metadata, generation };
        return { ...lastWritten, metadata, spec: watched.spec };
      }
      writtenPolicies.delete(watched.metadata.uid);
      return watched;
    },
    /** Remembers the policy as this leader has just written it, and the time of the write. */
    wrote: (policy: ReloadPolicy, at: Millis): void => {
      writtenPolicies.set(policy.metadata.uid, policy);
      writeTimes.set(policy.metadata.uid, at);
    },
    /** A restore of etcd may have undone that write. The watch then never reaches its version. */
    forgetWrite: (uid: string): void => void writtenPolicies.delete(uid),
    wroteAt: (uid: string): Millis | null => writeTimes.get(uid) ?? null,
    /**
     * Writes that the watch may not show yet: new Reloads by `namespace/name`, and the last status
     * by the Reload's uid.
     */
    reloads: {
      made: createExpiring<true>(Infinity, now),
      written: new Map<string, ReloadStatus>(),
    },
    /** The digests of each key in older copies that pods have, by `namespace/kind/name`. */
    copyKeys: createExpiring<ReadonlyMap<string, string>>(1_000, now),
    ...byPolicy,
    /**
     * The namespaces whose disruption budgets may not have counted a pod that was deleted in place
     * of an eviction.
     */
    uncountedDeletes: createExpiring<boolean>(Infinity, now),
    /** By uid: the pods of StatefulSets and DaemonSets that we have just deleted or evicted. */
    justReplaced: createExpiring<true>(Infinity, now),
    /**
     * By source and digest: the uid of the policy that is about to roll that edit out. Other
     * policies with the same source wait for it.
     */
    turns: createExpiring<string>(MAX_TURNS, now),
    /** By `namespace/Kind/name`: since when no policy has needed the copy with that uid. */
    unneededCopies: createExpiring<{ readonly uid: string; readonly since: Millis }>(
      MAX_UNNEEDED_COPIES,
      now,
    ),
    forget: (uid: string): void => {
      for (const map of [contents, writtenPolicies, writeTimes, ...Object.values(byPolicy)])
        map.delete(uid);
    },
  };
}

/** The maps that the steps of a reconcile read and write directly. */
function createPolicyMaps() {
  return {
    /** Edits for which no rollout has started yet. */
    bursts: new Map<string, Burst>(),
    /** How often the sources changed. */
    changes: new Map<string, Changes>(),
    /** The contents that the sources have had, for the sidecars of a generated policy. */
    seenContents: new Map<string, SeenContents>(),
    /** Whether the policy's windows are open, and until when that answer holds. */
    windows: new Map<string, KnownWindows>(),
    /** What this leader has last written to the `<source>-stable` objects. */
    writtenStables: new Map<string, string>(),
    /** Why the last write of `<source>-stable` was refused. */
    stableRefusals: new Map<string, string>(),
    /** Since when each reconcile has thrown an error. */
    failingSince: new Map<string, number>(),
    /** Since when reconciles have begun, and none has got as far as sizing ReplicaSets. */
    unfinishedSince: new Map<string, number>(),
    /** The last plan saw an edit that the status lacks, and neither refused nor held it. */
    hasFreeEdit: new Map<string, boolean>(),
    /** For each Deployment: since when the writes to its ReplicaSets have been refused. */
    unsizedSince: new Map<string, ReadonlyMap<string, Millis>>(),
    /** The held workloads for which the last plan could not be carried out. */
    unmoved: new Map<string, ReadonlySet<string>>(),
    /** For each pod's uid: why the API server refused the last try to replace the pod. */
    unreplaced: new Map<string, ReadonlyMap<string, string>>(),
    /** For each reason why a pod has no sidecar: the time of the last Event. */
    leftOutEvents: new Map<string, ReadonlyMap<string, Millis>>(),
    /**
     * The pods that had the candidate when the last rollout ended or began to roll back, for the
     * rollout's history.
     */
    podsOnCandidate: new Map<string, PodsOnCandidate>(),
    /** The log of a container that failed in the last failed rollout, for the rollout's history. */
    failedLogs: new Map<string, FailedLog>(),
    /** Such a log, until it is encrypted. */
    logsToEncrypt: new Map<string, { readonly rollout: number; readonly log: AppLog }>(),
    /** The search for the probe that a canary failed in the last failed rollout. */
    probeLookups: new Map<string, ProbeLookup>(),
    /** The current stage of the rollout, for its trace. */
    stages: new Map<string, Stage | null>(),
  };
}
