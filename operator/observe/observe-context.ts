import type { Reload, ReloadStatus } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../crds/reload-request.ts';
import type { ConfigShape } from '../../lib/delivery/config-shape.ts';
import type { Store } from '../../lib/kube/reflector.ts';
import type { Expiring } from '../../lib/limits/limiters.ts';
import type { Millis } from '../../lib/model/situation.ts';
import type { FleetLabels } from '../../lib/policy/fleet-membership.ts';
import type { KnownWindows } from '../../lib/policy/planned-policy.ts';
import type { ClassLookup, PolicyEntry } from '../../lib/policy/read-policy.ts';
import type { Checks } from '../../lib/preflight/preflight.ts';
import type { Log } from '../../lib/process/process.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import type { SourceReader } from '../../lib/sources/read.ts';
import type { Revisions } from '../../lib/sources/revisions.ts';
import type { Stables } from '../../lib/sources/stable.ts';
import type { Refusals } from '../../lib/workloads/kube-events.ts';
import type {
  Autoscaler,
  DisruptionBudget,
  LimitRange,
} from '../../lib/workloads/namespace-limits.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Scales } from '../../lib/workloads/scales.ts';
import type { Template } from '../../lib/workloads/templates.ts';
import type { WorkloadId } from '../../lib/workloads/workload-id.ts';
import type { Workload } from '../../lib/workloads/workloads.ts';
import type { Gates } from '../gates/measuring.ts';
import type { Link } from '../link/link.ts';
import type { Burst } from '../plan/holds/index.ts';
import type { Slots } from '../webhook/slots/slots.ts';
import type { WebhookHealth } from './installation/observe-webhook.ts';
import type { Rights, Sees } from './installation/rights.ts';
import type { Discovery } from './sources/discover.ts';
import type { Changes } from './sources/edit-times.ts';

/**
 * What `observe/` needs of the leader.
 * A `Store` is the local copy of a watch, so reading it makes no request.
 */
export type ObserveContext = {
  /** The operator's own namespace. A freeze on it applies to the whole cluster. */
  readonly namespace: string;
  /**
   * The namespaces that the operator is configured to watch, and those in which it may read
   * Secrets.
   */
  readonly rights: Rights;
  /** What the watches can really read. RBAC may allow less than `rights`. */
  readonly sees: Sees;
  readonly policies: Pick<Store<PolicyEntry>, 'get' | 'list'>;
  readonly reloads: Pick<Store<Reload>, 'get' | 'list'>;
  readonly requests: Pick<Store<ReloadRequest>, 'list'>;
  readonly pods: Pick<Store<Pod>, 'get' | 'list'>;
  /**
   * By namespace: the reason for its freeze, or null. A freeze is an annotation that holds all
   * rollouts.
   */
  readonly freezes: Pick<Store<string | null>, 'get'>;
  /** The labels of nodes, and since when a node does not answer. */
  readonly nodes: Pick<Store<Readonly<Record<string, string>>>, 'get' | 'list'> & {
    readonly lostAt: (name: string) => Millis | null;
  };
  readonly budgets: Pick<Store<DisruptionBudget>, 'list'>;
  readonly limitRanges: Pick<Store<LimitRange>, 'list'>;
  readonly autoscalers: Pick<Store<Autoscaler>, 'list'>;
  /** Finds a workload by its kind and name, such as `Deployment web`. */
  readonly workloadOf: (namespace: string, owner: WorkloadId) => Workload | undefined;
  /** How the workload's pods read their sources. */
  readonly shapeOf: (namespace: string, owner: WorkloadId) => ConfigShape | undefined;
  /** The shapes and the other owners of the namespace are not known yet. */
  readonly isAnalysisPending: (namespace: string) => boolean;
  readonly classOf: ClassLookup;
  readonly scales: Scales;
  readonly refusals: Refusals;
  /**
   * The ReplicaSets and ControllerRevisions of a namespace: its current and earlier pod templates.
   */
  readonly templatesOf: (namespace?: string) => readonly Template[];
  /** Decides which revision a new pod starts with, when the webhook asks. */
  readonly slots: Slots;
  /** Finds the sources of policies that name none, from the references of their pods. */
  readonly discovery: Discovery;
  /** Whether the Namespace has opted in. */
  readonly isLabelled: (namespace: string) => boolean;
  /** The class that all policies of the namespace must follow, or null. */
  readonly bindingClassIn: (namespace: string) => string | null;
  /** The Namespace's annotation `fleetreload.dev/delivery`. */
  readonly deliveryIn: (namespace: string) => string | undefined;
  readonly fleetLabelsOf: (namespace: string) => FleetLabels;
  readonly gates: Pick<
    Gates,
    'keep' | 'keepBaseline' | 'measured' | 'warnOfServers' | 'findLogLine'
  >;
  readonly webhook: WebhookHealth;
  /** The preflight checks, which test an edit before any pod gets it. */
  readonly checks: Pick<Checks, 'verdictOn' | 'hasFailed'>;
  readonly sources: Pick<SourceReader, 'read'>;
  /** Stores immutable copies of sources, and the `<source>-stable` objects. */
  readonly revisions: Revisions & Stables;
  readonly log: Log;
  readonly now: () => Millis;
  readonly link: Pick<Link, 'report'>;
  readonly cache: ObserveCache;
  readonly lead: {
    readonly since: Millis;
    /** Whether the pod watch has delivered every change that the previous leader made. */
    readonly hasCaughtUp: () => boolean;
  };
};

/** A part of the leader's memory between reconciles. runtime/context.ts describes each field. */
export type ObserveCache = {
  readonly content: (uid: string, revision: string) => RevisionContent | undefined;
  readonly contentsOf: (uid: string) => readonly RevisionContent[];
  readonly keep: (uid: string, revisions: readonly RevisionContent[]) => void;
  readonly newest: (watched: ReloadPolicy) => ReloadPolicy;
  readonly bursts: Map<string, Burst>;
  readonly changes: Map<string, Changes>;
  readonly windows: Map<string, KnownWindows>;
  readonly unreplaced: ReadonlyMap<string, ReadonlyMap<string, string>>;
  readonly turns: Expiring<string>;
  readonly copyKeys: Expiring<ReadonlyMap<string, string>>;
  readonly reloads: { readonly made: Expiring<true>; readonly written: Map<string, ReloadStatus> };
};
