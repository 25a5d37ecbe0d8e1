import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Pod as KubePod } from '../../../lib/kube/pods.ts';
import type { Report } from '../../../operator/link/report.ts';
import type { Measured } from '../../../lib/model/situation.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';

/** What a reconcile looked at, taken as it looked. */
export type Observed = {
  readonly policy: ReloadPolicy | null;
  /** Of the selector. */
  readonly selected: readonly KubePod[];
  /** Those that are not on their way out. */
  readonly pods: readonly KubePod[];
  readonly reports: ReadonlyMap<string, Report>;
  readonly reloads: ReadonlyMap<string, Reload>;
  readonly requests: readonly ReloadRequest[];
  readonly freeze: string | null;
  readonly measured: Measured | null;
  /** What the source said; null where that was not known, or there was none: `isGone`. */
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
