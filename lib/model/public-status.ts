/**
 * The public status of a policy: the planner's phase, checked against the pods.
 *
 * operator/plan/status/status.ts computes it.
 */

import type { Millis } from './policy.ts';
import type { Progress } from './progress.ts';

/**
 * A finding is a fact outside of a rollout that the status reports, such as failing pods. Its code
 * appears beside the planner's own codes, which are in reasons.ts.
 */
export const FINDINGS = [
  'PodsFailing',
  'NoPodServing',
  'AwaitingRestart',
  'Outage',
  'PodsMayBeOlder',
  'SecretsUnseen',
  'Unmanaged',
  'PodsUnpinned',
  'ReadsLive',
  'PinLeftOver',
  'WorkloadMissing',
  'NoPods',
  'CommandOutdated',
  'HandleUnusable',
  'NoReadinessProbe',
  'InvalidDelivery',
  'UnknownStrategy',
  'SidecarMissing',
  'WebhookBlocked',
  'WebhookDown',
  'Delivered',
] as const;
export type Finding = {
  readonly reason: (typeof FINDINGS)[number];
  readonly text: string;
  /** The text names a command to run, so the message needs no other. This is not stored. */
  readonly hasCommand?: boolean;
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
  /** The pods that are failing, and why. */
  readonly failing: readonly { readonly name: string; readonly message: string }[];
  /** The number of pods that get config edits through the operator. */
  readonly protectedCount: number;
  /** When the status may change merely because time has passed, or null. */
  readonly changesAt: Millis | null;
};
