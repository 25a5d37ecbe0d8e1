import type { Reload } from '../../crds/reload.ts';
import type { DisruptionBudget, LimitRange } from '../../lib/kube/namespace-limits.ts';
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
import type { LeaderCache } from './leader-cache.ts';
import type { Discovery } from '../observe/discover.ts';
import type { Slots } from '../webhook/slots/slots.ts';
import type { Traces } from '../report/traces/traces.ts';
import type { PolicyEntry } from '../../lib/policy/read-policy.ts';
import type { Rights, Sees } from '../observe/rights.ts';

/** All that a reconcile may touch. Made once in main.ts. */
export type Context = {
  readonly kube: Kube;
  /** The operator's own: a freeze of it is one of the cluster. */
  readonly namespace: string;
  readonly rights: Rights;
  readonly sees: Sees;
  readonly policies: Pick<Store<PolicyEntry>, 'get' | 'list'>;
  readonly reloads: Pick<Store<Reload>, 'get' | 'list'>;
  readonly pods: Pick<Store<Pod>, 'get' | 'list'>;
  readonly freezes: Pick<Store<string | null>, 'get'>;
  readonly nodes: Pick<Store<Readonly<Record<string, string>>>, 'get'>;
  readonly budgets: Pick<Store<DisruptionBudget>, 'list'>;
  readonly limitRanges: Pick<Store<LimitRange>, 'list'>;
  /** Of pods that are replaced: who makes them, such as `Deployment web`. */
  readonly workloadOf: (namespace: string, owner: string) => Workload | undefined;
  readonly scales: Scales;
  readonly refusals: Refusals;
  /** From which workloads of a namespace make, or made, their pods. */
  readonly templatesOf: (namespace: string) => readonly Template[];
  /** What new pods start with. */
  readonly slots: Slots;
  /** Of policies that name no sources. */
  readonly discovery: Discovery;
  /** Pods of that namespace take part without a label of their own. */
  readonly isLabelled: (namespace: string) => boolean;
  readonly gates: Pick<Gates, 'keep' | 'measured'>;
  readonly webhookPods: Pick<WebhookPods, 'areAway'>;
  readonly checks: Pick<Checks, 'verdictOn'>;
  readonly link: Pick<Link, 'report' | 'assign' | 'withdraw'>;
  readonly sources: Pick<SourceReader, 'read'>;
  readonly revisions: Revisions & Stables;
  readonly cache: LeaderCache;
  /** Names of those who are told of rollouts. */
  readonly receivers: readonly string[];
  readonly publishCa: (namespace: string) => Promise<void>;
  readonly metrics: Metrics;
  /** Null: nobody wants traces. */
  readonly traces: Pick<Traces, 'add'> | null;
  readonly log: Log;
  readonly now: () => Millis;
  /** Begins a long loop over what others wrote: what it answers is awaited in each round, and lets others go first. */
  readonly turns: () => () => Promise<void>;
  /** Of the present lead; a world is used by one leader only. */
  readonly lead: {
    /** The epoch's first number. */
    readonly transitions: () => number;
    readonly since: Millis;
    /** The copies have all that the leader before did to pods. */
    readonly hasCaughtUp: () => boolean;
    /** By the clock: false at once in a process that was frozen and wakes up too late. */
    readonly holds: () => boolean;
    /** Somebody has seen this epoch, and ours is not above it: the Lease was deleted, or restored from a backup. */
    readonly raiseAbove: (epoch: number) => Promise<void>;
  };
};
