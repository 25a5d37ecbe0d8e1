/**
 * Stores the planner's `Progress` in the policy's status. A few fields are public, and are converted here.
 * All others go into `status.memory.progress` as they are, so a new field must be plain JSON, with a default in INITIAL_PROGRESS.
 */

import { isDeepStrictEqual } from 'node:util';
import { WAVES_MAX } from '../../crds/action.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { APPROVED_BY_MAX } from '../../crds/rollout.ts';
import { LISTED_MESSAGE_MAX, MESSAGE_MAX, timeOf } from '../../crds/status-fields.ts';
import { INITIAL_PROGRESS } from '../../operator/plan/progress.ts';
import { readFailure, readReason } from '../../operator/plan/reasons.ts';
import type { Millis, Progress, Share } from '../../operator/plan/situation.ts';
import { cut } from '../text/cut.ts';

/** A reconcile has fewer reasons than this. */
export const REASONS_MAX = 8;

/** The fields of `Progress` that are not public. */
export function rememberedIn(status: ReloadPolicyStatus | undefined): Omit<Progress, Public> {
  return { ...INITIAL_PROGRESS, ...(status?.memory?.progress as Partial<Progress> | undefined) };
}
type Public = Extract<keyof ReloadPolicyStatus, keyof Progress> | 'stable' | 'candidate';

/** Reads the planner's progress from a status. Returns null if the policy was never planned. */
export function progressOf(status: ReloadPolicyStatus | undefined): Progress | null {
  if (status?.rollout === undefined) return null;
  // While a finding changes the public phase, the memory has the planner's own.
  const { phase = 'Progressing', reasons = [] } = { ...status, ...status.memory?.progress };
  return {
    ...rememberedIn(status),
    rollout: status.rollout,
    stable: status.stableRevision ?? null,
    candidate: status.candidateRevision ?? null,
    wave: (status.wave ?? 1) - 1,
    startedAt: parseTime(status.startedAt),
    bakeStartedAt: parseTime(status.bakeStartedAt),
    waves: (status.waves ?? []).map(({ upTo, pods, openedAt, passedAt, approvedBy }) => ({
      upTo: shareOf(upTo),
      pods,
      openedAt: Date.parse(openedAt),
      passedAt: parseTime(passedAt),
      approvedBy: approvedBy ?? null,
    })),
    quarantined: (status.quarantined ?? []).map(({ at, reason, rollout = 0, isFinal, ...entry }) => ({
      ...entry,
      at: Date.parse(at),
      reason: readFailure(reason),
      rollout,
      ...(isFinal && { isFinal }),
    })),
    undone: status.undone ?? null,
    outcome: status.outcome ?? null,
    phase,
    reasons: reasons.map((it) => readReason(it) ?? { reason: 'Unclassified', text: status.message ?? '' }),
  };
}

/** The inverse of `progressOf`. */
export function storeProgress(progress: Progress): ReloadPolicyStatus {
  const { rollout, stable, candidate, wave, startedAt, bakeStartedAt, waves, quarantined, undone, outcome, phase, reasons, ...rest } =
    progress;
  const changed = Object.entries(rest).filter(([field, value]) => !isDeepStrictEqual(value, INITIAL_PROGRESS[field as keyof Progress]));
  return {
    phase,
    reasons: cutTexts(reasons.slice(0, REASONS_MAX)) as ReloadPolicyStatus['reasons'],
    ...(stable !== null && { stableRevision: stable }),
    ...(candidate !== null && { candidateRevision: candidate }),
    rollout,
    ...(outcome !== null && { outcome }),
    // The status counts waves from 1, the planner from 0.
    ...((waves.length > 0 || wave > 0) && { wave: wave + 1 }),
    ...(startedAt !== null && { startedAt: timeOf(startedAt) }),
    ...(bakeStartedAt !== null && { bakeStartedAt: timeOf(bakeStartedAt) }),
    waves: wavesOf(progress),
    ...(undone !== null && { undone }),
    quarantined: quarantined.map(({ at, message, rollout: failedIn, ...entry }) => ({
      ...entry,
      at: timeOf(at),
      message: cut(message, LISTED_MESSAGE_MAX),
      ...(failedIn > 0 && { rollout: failedIn }),
    })),
    memory: { progress: cutTexts(Object.fromEntries(changed)) },
  };
}

/** Returns a copy as JSON gives it back, with each text cut to MESSAGE_MAX: texts quote apps and people. */
export function cutTexts<T>(value: T): T {
  return JSON.parse(JSON.stringify(value, (_, it: unknown) => (typeof it === 'string' ? cut(it, MESSAGE_MAX) : it))) as T;
}

export function wavesOf({ waves }: Progress): NonNullable<ReloadPolicyStatus['waves']> {
  // Repeated edits of a policy can open more waves than the CRD allows.
  return waves.slice(-WAVES_MAX).map(({ upTo, pods, openedAt, passedAt, approvedBy }) => ({
    upTo: String(upTo),
    pods,
    openedAt: timeOf(openedAt),
    ...(passedAt !== null && { passedAt: timeOf(passedAt) }),
    ...(approvedBy !== null && { approvedBy: cut(approvedBy, APPROVED_BY_MAX) }),
  }));
}

/** Parses a wave's `upTo`. The status stores both `3` and `25%` as strings. */
export function shareOf(upTo: string): Share {
  return upTo.endsWith('%') ? (upTo as Share) : Number(upTo);
}

function parseTime(time: string | undefined): Millis | null {
  return time === undefined ? null : Date.parse(time);
}
