import type { Millis, Revision, Share } from './policy.ts';
import type { Failure, Reason } from './reasons.ts';

/** What is recorded in a policy's status: the operator's only memory. */
export type Progress = {
  /** Rollouts of this policy so far; the present one is `<policy>-<n>`. Recorded before the Reload is made. */
  readonly rollout: number;
  /** The last revision that passed its last gate. */
  readonly stable: Revision | null;
  /** Since when. */
  readonly stableSince: Millis | null;
  /** The revision that is rolling out; null between rollouts. */
  readonly candidate: Revision | null;
  /** The open wave, from 0. */
  readonly wave: number;
  readonly startedAt: Millis | null;
  /** When the open wave's last pod had applied and was Ready; the operator's clock, recorded once per wave. */
  readonly bakeStartedAt: Millis | null;
  /** Waves that were opened, with their times; the Reload's record is made of it. */
  readonly waves: readonly WaveRecord[];
  readonly quarantined: readonly Quarantined[];
  /** What began the rollout; null before the first one. */
  readonly startedBy: StartCause | null;
  /** The last step forward, or the end of the last hold. The deadline counts from here. */
  readonly progressedAt: Millis | null;
  /** When pods began to be compared by replacing two of them, since none was left on stable. Null where none are. See pods/evidence.ts. */
  readonly trialStartedAt: Millis | null;
  /** Why a gate failed, where `onFailure: Pause` leaves the decision to a person. */
  readonly failed: Failure | null;
  /** Failures of pods that a person passed over by `promote`. */
  readonly forgiven: number;
  /** The actions that were read from the rollout's Reload, one of each at most. */
  readonly heard: readonly Acknowledged[];
  /** The sources' revision when a person went to another one. It is passed over until the sources change. */
  readonly undone: Revision | null;
  /** Which revision each template's pods run, the newest template first. A template with the candidate came together with it: a release. */
  readonly templates: readonly TemplateRevision[];
  /** With `releases: Canary`, releases that are under way, and those that failed. */
  readonly releases: readonly ProvenRelease[];
  /** What machines renew, with the content that pods are to have. */
  readonly renewed: readonly Renewed[];
  /** What edits did while the policy only observed, oldest first. The last one is the present content. */
  readonly edits: readonly ObservedEdit[];
  /** The name of the last request that was taken up. It is not taken up again. */
  readonly request: string | null;
  /** How the last rollout ended; null while it runs, and while its pods return to stable. */
  readonly outcome: Outcome | null;
  readonly phase: 'Healthy' | 'Progressing' | 'Paused' | 'Degraded';
  /** Why this phase, the most important reason first. */
  readonly reasons: readonly Reason[];
};

/** `isFirst`: no edit, but what the sources said as observing began. `wave`: the one that would have stopped it, from 1. `message`: why pods failed on it. */
export type ObservedEdit = {
  readonly revision: Revision;
  readonly at: Millis;
  readonly isFirst: boolean;
  /** How many started on it, and how many of them were Ready. */
  readonly pods: number;
  readonly ready: number;
  readonly wave: number | null;
  readonly message: string | null;
};

/** The revision belongs to that template. */
export type TemplateRevision = {
  readonly owner: string;
  readonly template: string;
  readonly spec: string;
  readonly revision: Revision;
  /** Another revision came before all pods had this one. Pods of the template keep it, and have it again if their workload goes back. */
  readonly isOvertaken?: true | undefined;
};

/**
 * `Proving`: the new pods wait for the first one. `Failed`: they wait until the release is undone. `Passed`: none waits. `since`: when that began. `readyAt`: when the
 * first pod was Ready. `revision`: the config of the new pods. `message`: why it failed, or why no pod waited.
 */
export type ProvenRelease = {
  readonly owner: string;
  readonly template: string;
  readonly spec: string;
  readonly state: 'Proving' | 'Failed' | 'Passed';
  readonly revision: Revision | null;
  readonly since: Millis;
  readonly readyAt: Millis | null;
  readonly message: string | null;
};

/** `at`: when pods began to be replaced for that content. Null where it was there when the policy first saw the object. */
export type Renewed = { readonly source: string; readonly digest: string; readonly at: Millis | null };

/** `by`: the user where admission knows it, else the field manager of the write. */
export type Attribution = { readonly by: string; readonly reason: string | null };

/**
 * `Renewal`: a machine renewed a source, such as a certificate. It needs no window and no approval.
 * `SecondTry`: the first try proved nothing, since pods on stable were unhealthy, too, or the edit may have waited for a renewal.
 * `Retry` and `Undo`: a person asked for the rollout, so that it needs no window.
 * `Rollback`: a workload went back to an older template; `by` is the workload, `reason` the template.
 */
export type StartCause =
  | { readonly kind: 'Edit' | 'Renewal' | 'SecondTry' }
  | ({ readonly kind: 'Retry' | 'Undo' | 'Rollback' } & Attribution);

export type Outcome = 'Succeeded' | 'RolledBack' | 'RollbackFailed' | 'Superseded' | 'Aborted';

/** `pods`: how many the wave reached. */
export type WaveRecord = {
  readonly upTo: Share;
  readonly openedAt: Millis;
  readonly passedAt: Millis | null;
  readonly pods: number;
  readonly approvedBy: string | null;
};

/** An action, and what came of it. */
export type Acknowledged = Attribution & {
  readonly verb: 'abort' | 'pause' | 'promote' | 'approve';
  /** Of promote and approve. */
  readonly wave: number | null;
  readonly at: Millis;
  /** Why the action was refused; null where it was taken up. A refused action is not looked at again until it changes. */
  readonly refused: string | null;
};

/** The revision failed a gate. No pod is assigned it again while its content stays the same. */
export type Quarantined = Failure & {
  readonly revision: Revision;
  readonly at: Millis;
  readonly rollout: number;
  /** It was a second try. There is no third one. */
  readonly isFinal?: boolean;
};

/** The progress of a policy that was never planned. */
export const INITIAL_PROGRESS: Progress = {
  rollout: 0,
  stable: null,
  stableSince: null,
  candidate: null,
  wave: 0,
  startedAt: null,
  bakeStartedAt: null,
  waves: [],
  quarantined: [],
  startedBy: null,
  progressedAt: null,
  trialStartedAt: null,
  failed: null,
  forgiven: 0,
  heard: [],
  undone: null,
  templates: [],
  releases: [],
  edits: [],
  renewed: [],
  request: null,
  outcome: null,
  phase: 'Progressing',
  reasons: [{ reason: 'AwaitingSources' }],
};

/** When pods began to be replaced for the last renewal. Null where there was none. */
export function lastRenewal({ renewed }: Progress): Millis | null {
  const times = renewed.flatMap(({ at }) => at ?? []);
  return times.length === 0 ? null : Math.max(...times);
}

export function isQuarantined({ quarantined }: Progress, revision: Revision): boolean {
  return quarantined.some((entry) => entry.revision === revision);
}

/** The candidate came together with a new template of a workload. */
export function isRelease({ candidate, templates }: Progress): boolean {
  return candidate !== null && templates.some(({ revision }) => revision === candidate);
}

export function isLastWave({ waves }: Progress): boolean {
  return waves.at(-1)?.upTo === '100%';
}

/** How many waves of the present rollout were opened. */
export function openedWaves({ waves, wave }: Progress): number {
  return waves.length === 0 ? 0 : wave + 1;
}

/** The rollout failed, and its pods are still on their way back to stable. */
export function isReturning({ candidate, stable, rollout, outcome }: Progress): boolean {
  return candidate === null && stable !== null && rollout > 0 && outcome === null;
}

/** The last rollout did not succeed: pods go back to stable, or went back since. */
export function isGoingBack({ rollout, candidate, outcome }: Progress): boolean {
  return candidate === null && outcome !== 'Succeeded' && rollout > 0;
}
