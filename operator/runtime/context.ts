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
  readonly nodes: Pick<Store<Readonly<Record<string, string>>>, 'get'>;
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
