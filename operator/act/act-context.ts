import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Expiring } from '../../lib/limits/limiters.ts';
import type { Millis } from '../../lib/model/situation.ts';
import type { Seen } from '../../lib/protocol/protocol.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Link } from '../link/link.ts';
import type { Fleets } from '../observe/policies/fleets.ts';
import type { Metrics } from '../report/metrics/registry.ts';
import type { ReportContext } from '../report/report-context.ts';
import type { Traces } from '../report/traces/traces.ts';
import type { ProbeLookup } from './rollout-notes.ts';

/** The clients and caches that the leading replica passes to `act/`, which carries out a plan. */
export type ActContext = ReportContext & {
  /** Whether a person has switched us off in the namespace. */
  readonly isOff: (namespace: string) => boolean;
  readonly podOf: (uid: string) => Pod | undefined;
  /** The connections to the sidecars. */
  readonly link: Pick<Link, 'assign' | 'withdraw' | 'check' | 'handleFault' | 'tellSeen'>;
  readonly metrics: Metrics;
  /** A secret that only the operator and the webhook know. */
  readonly webhookToken: string;
  readonly fleets: Pick<Fleets, 'sayUnreadEntry'>;
  /** Null if tracing is off. */
  readonly traces: Pick<Traces, 'add'> | null;
  readonly cache: ActCache;
  readonly lead: {
    /**
     * Raises the Lease's transitions above `epoch`. This is needed after the Lease was deleted, or
     * restored from a backup.
     */
    readonly raiseAbove: (epoch: number) => Promise<void>;
  };
};

/** `revisions` names the live and the stable revision from which `frame` was last updated. */
export type SeenContents = { readonly revisions: string; readonly frame: Seen };

/** A part of the leader's memory between reconciles. runtime/context.ts describes each field. */
type ActCache = {
  readonly uncountedDeletes: Expiring<boolean>;
  readonly justReplaced: Expiring<true>;
  readonly wrote: (policy: ReloadPolicy, at: Millis) => void;
  readonly wroteAt: (uid: string) => Millis | null;
  readonly failingSince: ReadonlyMap<string, Millis>;
  readonly unmoved: ReadonlyMap<string, ReadonlySet<string>>;
  readonly probeLookups: ReadonlyMap<string, ProbeLookup>;
  readonly seenContents: Map<string, SeenContents>;
  readonly unreplaced: Map<string, ReadonlyMap<string, string>>;
};
