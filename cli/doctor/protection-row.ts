/**
 * A workload is protected if a bad edit of its config would be stopped before it reaches all pods.
 * There is one row for each workload that reads config or is broken.
 *
 * "The label" is `fleetreload.dev/protect=true` on a Namespace: the operator then generates a
 * policy for each workload. A "gap" is the reason why a workload is not protected. A source with
 * the delivery Live is read directly, so its edits bypass the waves.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { PolicyDeliveries } from '../../lib/delivery/policy-deliveries.ts';
import type { Labels } from '../../lib/kube/client.ts';
import type { Protectable } from '../../lib/policy/protection.ts';
import type { ClassLookup } from '../../lib/policy/read-policy.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { KeyArrival } from '../cluster/reads.ts';
import type { Surroundings } from '../manifests/surroundings.ts';
import type { LabelPreview } from '../preview/label.ts';
import type { FleetPlace } from '../show/change-progress.ts';

type Advice = { readonly message: string; readonly command: string };

/** What is missing, and the command that fixes it. */
type Gap = Advice & {
  /** The gap is deliberate, such as an opt-out. */
  readonly isChosen?: true;
  /** The operator should close the gap by itself. */
  readonly awaitsPolicy?: true;
  /** The workload has a row only because it is broken. */
  readonly readsNoConfig?: true;
};
export type ProtectionRow = {
  readonly namespace: string;
  /** As kubectl names it: `deployment/web`. */
  readonly workload: string;
  readonly policies: readonly string[];
  readonly pods: number;
  readonly protectedPods: number;
  /** What would detect a bad edit, such as `readiness` or `http gate`. */
  readonly judgedBy: readonly string[];
  /** How an edit of each source arrives. Without a policy: how it would arrive with the label. */
  readonly deliveries: readonly {
    readonly source: string;
    readonly delivery: string;
    readonly why: string;
  }[];
  /** How the last edit of each key arrived. Absent if nothing is known. */
  readonly arrivals?: readonly KeyArrival[];
  /** One entry for each of its policies. Absent outside a fleet. */
  readonly fleet?: readonly FleetPlace[];
  /** What is broken now, and the command that says more. */
  readonly problem: (Advice & { readonly isDown: boolean }) | null;
  readonly gap: Gap | null;
  /** The gaps that stay even if every pod is pinned or has the sidecar. */
  readonly blindSpots: readonly string[];
  /** False if the workload's pod template is not known. */
  readonly isExamined: boolean;
  /** Its pods run to completion. They are never protected, and `pods` does not count them. */
  readonly isJob?: true;
};

/** `namespaceLabels` is null if the user may not read the Namespace. */
export type WorkloadState = {
  readonly namespace: string;
  readonly namespaceLabels: Labels | null;
  readonly workload: Protectable;
  readonly template: PodManifest;
  readonly policies: readonly ReloadPolicy[];
  readonly pods: readonly Pod[];
  /** How many pods the workload wants. */
  readonly wanted: number;
  /** What the label would do. Set only for a workload without a policy. */
  readonly preview?: LabelPreview | undefined;
  readonly previewIn?: (surroundings: Surroundings) => LabelPreview | undefined;
  /** What the policies from files would do. */
  readonly written?: ReadonlyMap<ReloadPolicy, PolicyDeliveries>;
  readonly classOf: ClassLookup;
};
