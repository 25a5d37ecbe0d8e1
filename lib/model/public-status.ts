/**
 * The public status of a policy: the planner's phase, checked against the pods.
 *
 * operator/plan/status/status.ts computes it.
 */

import type { Millis } from './policy.ts';
import type { Progress } from './progress.ts';
import type { PublicReason } from './public-reasons.ts';
import { traitsOf } from './reasons.ts';
import type { VerdictGroup } from './verdicts.ts';

/**
 * A finding is a fact outside of a rollout that the status reports, such as failing pods. Its code
 * appears beside the planner's own codes, which are in reasons.ts.
 */
const PUBLIC_REASON_OF_FINDING = {
  PodsFailing: 'PodsFailing',
  NoPodServing: 'Pending',
  AwaitingRestart: 'Pending',
  Outage: 'Outage',
  PodsMayBeOlder: 'Unmanaged',
  SecretsUnseen: 'Misconfigured',
  Unmanaged: 'Unmanaged',
  PodsUnpinned: 'Unmanaged',
  ReadsLive: 'ReadsLive',
  SourceReadLive: 'ReadsLive',
  PinLeftOver: 'ReadsLive',
  WorkloadMissing: 'WorkloadMissing',
  NoPods: 'NoPods',
  CommandOutdated: 'CommandOutdated',
  HandleUnusable: 'HandleUnusable',
  NoReadinessProbe: 'NoReadinessProbe',
  InvalidDelivery: 'InvalidDelivery',
  UnknownStrategy: 'Unmanaged',
  SidecarMissing: 'SidecarMissing',
  WebhookBlocked: 'WebhookBlocked',
  WebhookDown: 'Blocked',
  StartedBeforeEdit: 'AwaitingNextStart',
  RestartNeeded: 'RestartNeeded',
  Loading: 'RollingOut',
  Unconfirmed: 'Unconfirmed',
} satisfies Record<string, PublicReason>;

type FindingReason = keyof typeof PUBLIC_REASON_OF_FINDING;
export const FINDINGS = Object.keys(PUBLIC_REASON_OF_FINDING) as readonly FindingReason[];

/** The `reason` of a condition for a detailed code. An unknown code counts as Pending. */
export function toPublicReason(code: string): PublicReason {
  if (code === 'Protected') return code;
  const finding = FINDINGS.find((it) => it === code);
  if (finding !== undefined) return PUBLIC_REASON_OF_FINDING[finding];
  return traitsOf({ reason: code })?.public ?? 'Pending';
}

export type Finding = {
  readonly reason: FindingReason;
  readonly text: string;
};

export type Condition = {
  readonly type: 'Ready' | 'Reconciling' | 'Stalled' | 'Protected';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
};

export type PublicStatus = {
  readonly phase: Progress['phase'];
  /** The findings that changed the phase. They come before the reasons of the progress. */
  readonly findings: readonly Finding[];
  readonly message: string;
  readonly conditions: readonly Condition[];
  /** Whether the pods run the edit. The most serious verdict is first. */
  readonly verdicts: readonly VerdictGroup[];
  /** The pods that are failing, and why. */
  readonly failing: readonly { readonly name: string; readonly message: string }[];
  /** The number of pods that get config edits through the operator. */
  readonly protectedCount: number;
  /** When the status may change merely because time has passed, or null. */
  readonly changesAt: Millis | null;
};
