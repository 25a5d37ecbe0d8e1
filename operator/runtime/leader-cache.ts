import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadStatus } from '../../crds/reload.ts';
import { type RecentlyCreated, createRecentlyCreated } from '../../lib/kube/cache.ts';
import type { Burst, Changes } from '../observe/edits.ts';
import type { KnownWindows } from '../../lib/policy/windows.ts';
import type { Millis } from '../plan/situation.ts';
import { type CpuCosts, createCpuCosts } from './cpu-costs.ts';
import type { TurnedPods } from '../report/history/reload-status.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import type { Replaced } from '../report/traces/pod-spans.ts';
import type { Stage } from '../report/traces/rollout-spans.ts';

/**
 * What a leader keeps between reconciles and could lose: contents of the revisions that are alive, and the policy as it wrote it last, since
 * the watch may still tell of the one before.
 */
export type LeaderCache = {
  readonly content: (policyUid: string, revision: string) => RevisionContent | undefined;
  readonly contentsOf: (policyUid: string) => readonly RevisionContent[];
  /** Of all policies. */
  readonly contents: () => readonly RevisionContent[];
  /** Replaces what was kept of the policy: two revisions alive, and the one that the sources say. */
  readonly keep: (policyUid: string, contents: readonly RevisionContent[]) => void;
  /** The newer one of what the watch says and what was written. */
  readonly newest: (watched: ReloadPolicy) => ReloadPolicy;
  readonly wrote: (policy: ReloadPolicy, at: Millis) => void;
  readonly wroteAt: (policyUid: string) => Millis | null;
  /** The revision whose `<source>-stable` objects this leader has seen to. */
  readonly bootable: (policyUid: string) => string | undefined;
  readonly madeBootable: (policyUid: string, revision: string) => void;
  /** Of Reloads: what the watch may not tell of yet. */
  readonly reloads: ReloadsCache;
  /** By the policy's uid: edits that no rollout was begun for yet. */
  readonly bursts: Map<string, Burst>;
  /** By the policy's uid: how often its sources changed. */
  readonly changes: Map<string, Changes>;
  /** By the policy's uid: whether its windows let it go forward, and until when that is so. */
  readonly windows: Map<string, KnownWindows>;
  /** By the policy's uid: why its pods could not boot on stable when it was tried last. */
  readonly unbootable: Map<string, string>;
  /** By the policy's uid, and a pod's try: what the reason for its refusal says of its log. */
  readonly appLogs: Map<string, ReadonlyMap<string, string>>;
  /** By the policy's uid, and a pod's: why the API server did not let the pod be replaced when it was tried last. */
  readonly unreplaced: Map<string, ReadonlyMap<string, string>>;
  /** By the policy's uid, and the reason why a pod has no sidecar: when an Event said so. */
  readonly saidLeftOut: Map<string, ReadonlyMap<string, Millis>>;
  /** By the policy's uid: which pods had the revision as its last rollout ended or turned back. */
  readonly turnedPods: Map<string, TurnedPods>;
  /** By the policy's uid: since when its rollout stands as it does, for its trace. */
  readonly stages: Map<string, Stage | null>;
  /** By the policy's uid: which pods its open wave has replaced, for its trace. */
  readonly replaced: Map<string, Replaced | null>;
  /** Which policy begins with an edit that several read. */
  readonly turns: Turns;
  /** By the policy's uid: the CPU that its passes take. */
  readonly cpuCosts: CpuCosts;
  readonly forget: (policyUid: string) => void;
};

/** By source and digest: the policy whose reconcile is about to begin with that edit. */
export type Turns = Map<string, { readonly uid: string; readonly until: Millis }>;

type ReloadsCache = {
  /** By `namespace/name`. */
  readonly made: RecentlyCreated;
  /** By uid: the status that was written. */
  readonly told: Map<string, ReloadStatus>;
};

export function createLeaderCache(): LeaderCache {
  const contents = new Map<string, ReadonlyMap<string, RevisionContent>>();
  const written = new Map<string, ReloadPolicy>();
  const times = new Map<string, Millis>();
  const boots = new Map<string, string>();
  const byPolicy = {
    bursts: new Map<string, Burst>(),
    changes: new Map<string, Changes>(),
    windows: new Map<string, KnownWindows>(),
    unbootable: new Map<string, string>(),
    appLogs: new Map<string, ReadonlyMap<string, string>>(),
    unreplaced: new Map<string, ReadonlyMap<string, string>>(),
    saidLeftOut: new Map<string, ReadonlyMap<string, Millis>>(),
    turnedPods: new Map<string, TurnedPods>(),
    stages: new Map<string, Stage | null>(),
    replaced: new Map<string, Replaced | null>(),
    cpuCosts: createCpuCosts(),
  };
  return {
    content: (uid, revision) => contents.get(uid)?.get(revision),
    contentsOf: (uid) => [...(contents.get(uid)?.values() ?? [])],
    contents: () => [...contents.values()].flatMap((ofPolicy) => [...ofPolicy.values()]),
    keep: (uid, revisions) => contents.set(uid, new Map(revisions.map((revision) => [revision.name, revision]))),
    newest: (watched) => {
      const own = written.get(watched.metadata.uid);
      if (own === undefined) return watched;
      // Comparable since Kubernetes 1.35: for objects of one kind, a larger number is newer.
      // What was written has the sources that the reconcile found, where the user names none: the next reconcile looks for them anew.
      if (BigInt(watched.metadata.resourceVersion) < BigInt(own.metadata.resourceVersion)) return { ...own, spec: watched.spec };
      written.delete(watched.metadata.uid);
      return watched;
    },
    wrote: (policy, at) => {
      written.set(policy.metadata.uid, policy);
      times.set(policy.metadata.uid, at);
    },
    wroteAt: (uid) => times.get(uid) ?? null,
    bootable: (uid) => boots.get(uid),
    madeBootable: (uid, revision) => void boots.set(uid, revision),
    reloads: { made: createRecentlyCreated(), told: new Map() },
    ...byPolicy,
    turns: new Map(),
    forget: (uid) => {
      for (const kept of [contents, written, times, boots, ...Object.values(byPolicy)]) kept.delete(uid);
    },
  };
}
