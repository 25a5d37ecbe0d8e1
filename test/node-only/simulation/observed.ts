import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import type { Measured } from '../../../lib/model/situation.ts';
import type { Pod as KubePod } from '../../../lib/workloads/pods.ts';
import type { Report } from '../../../operator/link/report.ts';

/**
 * A snapshot of a reconcile's input. Promises judge the operator by what it could know, which may
 * lag behind the cluster.
 */
export type Observed = {
  readonly policy: ReloadPolicy | null;
  /** All pods that match the policy's selector. */
  readonly selected: readonly KubePod[];
  /** The selected pods that are not terminating. */
  readonly pods: readonly KubePod[];
  readonly reports: ReadonlyMap<string, Report>;
  readonly reloads: ReadonlyMap<string, Reload>;
  readonly requests: readonly ReloadRequest[];
  readonly freeze: string | null;
  readonly measured: Measured | null;
  /** The source's text. Null if the read failed, or if the source is missing (`isGone`). */
  readonly text: string | null;
  readonly isGone: boolean;
  readonly at: number;
};

export function nothingObserved(at: number): Observed {
  return {
    policy: null,
    selected: [],
    pods: [],
    reports: new Map(),
    reloads: new Map(),
    requests: [],
    freeze: null,
    measured: null,
    text: null,
    isGone: false,
    at,
  };
}
