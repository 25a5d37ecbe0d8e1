/** The public status of a policy: the planner's phase, checked against the pods. */

import type { Millis } from './policy.ts';
import type { Progress } from './progress.ts';

/** The codes that a verdict adds to those of reasons.ts. */
export const FINDINGS = [
  'PodsFailing',
  'Outage',
  'PodsMayBeOlder',
  'SecretsUnseen',
  'Unmanaged',
  'PodsUnpinned',
  'ReadsLive',
  'PinLeftOver',
  'NoPods',
  'InvalidDelivery',
  'SidecarMissing',
  'Delivered',
] as const;
export type Finding = { readonly reason: (typeof FINDINGS)[number]; readonly text: string };

export type Condition = {
  readonly type: 'Ready' | 'Reconciling' | 'Stalled' | 'Protected';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
};

export type Verdict = {
  readonly phase: Progress['phase'];
  /** The findings that changed the phase. They come before the reasons of the progress. */
  readonly findings: readonly Finding[];
  readonly message: string;
  readonly conditions: readonly Condition[];
  readonly failing: readonly { readonly name: string; readonly message: string }[];
  readonly protectedCount: number;
  readonly changesAt: Millis | null;
};
