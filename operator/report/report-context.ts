import type { Kube, Labels } from '../../lib/kube/client.ts';
import type { Expiring } from '../../lib/limits/limiters.ts';
import type { Millis } from '../../lib/model/situation.ts';
import type { SourceKind } from '../../lib/sources/content.ts';
import type { Quota } from '../../lib/workloads/namespace-limits.ts';
import type { ObserveCache, ObserveContext } from '../observe/observe-context.ts';
import type { FailedLog, PodsOnCandidate } from './history/reload-status.ts';

/** What `report/` needs of the leader: all that `observe/` reads, and the right to write. */
export type ReportContext = ObserveContext & {
  readonly kube: Kube;
  /** The names of the receivers of messages about that namespace, such as a Slack channel. */
  readonly receiversFor: (namespace: string) => readonly string[];
  readonly quotas: { readonly list: (namespace: string) => readonly Quota[] };
  /** The backup labels of a user's object, or null if it does not exist. */
  readonly backupLabelsOf: (kind: SourceKind, namespace: string, name: string) => Labels | null;
  /** The rules of the flag --copy-labels. */
  readonly copyLabels: readonly string[];
  readonly cache: ReportCache;
  readonly lead: {
    /**
     * The Lease's `leaseTransitions`. It is the first number of the epoch, by which sidecars
     * recognize and refuse an old leader.
     */
    readonly transitions: () => number;
    /**
     * Whether the Lease is still ours. It checks the clock, so it is false at once in a process
     * that was frozen for too long.
     */
    readonly isLeading: () => boolean;
  };
};

/** A part of the leader's memory between reconciles. runtime/context.ts describes each field. */
export type ReportCache = ObserveCache & {
  readonly unneededCopies: Expiring<{ readonly uid: string; readonly since: Millis }>;
  readonly failedLogs: Map<string, FailedLog>;
  readonly podsOnCandidate: Map<string, PodsOnCandidate>;
  readonly leftOutEvents: Map<string, ReadonlyMap<string, Millis>>;
};
