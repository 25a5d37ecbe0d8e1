/** Converts between the planner's `Progress` and the policy's status, which is the planner's only memory. */

import { LISTED_MESSAGE_MAX, MESSAGE_MAX, timeOf } from '../../crds/status-fields.ts';
import { cut } from '../text/cut.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Millis, Progress, Reason, Share, StartCause } from '../../operator/plan/situation.ts';
import { APPROVED_BY_MAX } from '../../crds/rollout.ts';
import { SOURCES_MAX } from '../../crds/source.ts';
import { WAVES_MAX } from '../../crds/action.ts';
import { readFailure, readReason, sayReasons } from '../../operator/plan/reasons.ts';
import type { ObservedEdit } from '../../operator/plan/progress.ts';

/** The newest RECENT_QUARANTINED_COUNT quarantined revisions keep their whole message. Older messages are cut to OLD_MESSAGE_MAX. */
const RECENT_QUARANTINED_COUNT = 4;
const OLD_MESSAGE_MAX = 60;

/** A reconcile has fewer reasons than this. */
const REASONS_MAX = 8;

/** Reads the planner's memory from a status. Returns null if the policy was never planned. */
export function progressOf(status: ReloadPolicyStatus | undefined): Progress | null {
  if (status?.rollout === undefined) return null;
  return {
    rollout: status.rollout,
    stable: status.stableRevision ?? null,
    stableSince: parseTime(status.stableSince),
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
    quarantined: (status.quarantined ?? []).map(({ revision, at, reason, message, rollout, isFinal }) => ({
      revision,
      at: Date.parse(at),
      reason: readFailure(reason),
      message,
      rollout: rollout ?? 0,
      ...(isFinal && { isFinal }),
    })),
    startedBy: startOf(status),
    progressedAt: parseTime(status.progressedAt),
    trialStartedAt: parseTime(status.trialStartedAt),
    failed: status.failed === undefined ? null : { reason: readFailure(status.failedReason), message: status.failed },
    forgiven: status.forgiven ?? 0,
    heard: (status.heard ?? []).map(({ verb, wave, by, reason, at, refused }) => ({
      verb,
      wave: wave ?? null,
      by,
      reason: reason ?? null,
      at: Date.parse(at),
      refused: refused ?? null,
    })),
    undone: status.undone ?? null,
    templates: status.templates ?? [],
    renewed: (status.renewed ?? []).map(({ source, digest, at }) => ({ source, digest, at: parseTime(at) })),
    edits: (status.edits ?? []).map(({ revision, at, first = false, pods, ready, wave = null, message = null }) => ({
      revision,
      at: Date.parse(at),
      isFirst: first,
      pods,
      ready,
      wave,
      message,
    })),
    request: status.request ?? null,
    outcome: status.outcome ?? null,
    phase: status.phase ?? 'Progressing',
    reasons: (status.reasons ?? []).map((it) => readReason(it) ?? { reason: 'Unclassified', text: status.message ?? '' }),
  };
}

/** Returns what started the rollout, or null before the first rollout. */
export function startOf({ startedBy }: ReloadPolicyStatus): StartCause | null {
  if (startedBy === undefined) return null;
  const { kind, by = '', reason = null } = startedBy;
  return kind === 'Edit' || kind === 'Renewal' || kind === 'SecondTry' ? { kind } : { kind, by, reason };
}

/** The inverse of `progressOf`. */
export function storeProgress(progress: Progress): ReloadPolicyStatus {
  const { stable, stableSince, candidate, rollout, wave, startedAt, bakeStartedAt, waves, quarantined } = progress;
  const {
    startedBy,
    progressedAt,
    trialStartedAt,
    failed,
    forgiven,
    heard,
    undone,
    templates,
    edits,
    renewed,
    request,
    outcome,
    phase,
    reasons,
  } = progress;
  return {
    phase,
    message: cut(sayReasons(reasons), MESSAGE_MAX),
    reasons: reasons.slice(0, REASONS_MAX).map(storeReason),
    ...(stable !== null && { stableRevision: stable }),
    ...(stableSince !== null && { stableSince: timeOf(stableSince) }),
    ...(candidate !== null && { candidateRevision: candidate }),
    rollout,
    ...(outcome !== null && { outcome }),
    // The status counts waves from 1, the planner from 0.
    ...((waves.length > 0 || wave > 0) && { wave: wave + 1 }),
    ...(startedBy !== null && { startedBy: storeStart(startedBy) }),
    ...(startedAt !== null && { startedAt: timeOf(startedAt) }),
    ...(progressedAt !== null && { progressedAt: timeOf(progressedAt) }),
    ...(trialStartedAt !== null && { trialStartedAt: timeOf(trialStartedAt) }),
    ...(bakeStartedAt !== null && { bakeStartedAt: timeOf(bakeStartedAt) }),
    waves: wavesOf(progress),
    ...(failed !== null && { failed: cut(failed.message, MESSAGE_MAX), failedReason: failed.reason }),
    ...(forgiven > 0 && { forgiven }),
    ...(heard.length > 0 && { heard: acknowledgedOf(progress) }),
    ...(undone !== null && { undone }),
    ...(templates.length > 0 && { templates: [...templates] }),
    ...(renewed.length > 0 && {
      // Sources that are gone come first in the list, so they are dropped first.
      renewed: renewed.slice(-SOURCES_MAX).map(({ source, digest, at }) => ({ source, digest, ...(at !== null && { at: timeOf(at) }) })),
    }),
    ...(edits.length > 0 && { edits: edits.map(storeEdit) }),
    ...(request !== null && { request }),
    quarantined: quarantined.map((it, i) => ({
      revision: it.revision,
      at: timeOf(it.at),
      reason: it.reason,
      message: cut(it.message, i < quarantined.length - RECENT_QUARANTINED_COUNT ? OLD_MESSAGE_MAX : LISTED_MESSAGE_MAX),
      ...(it.rollout > 0 && { rollout: it.rollout }),
      ...(it.isFinal && { isFinal: true }),
    })),
  };
}

function storeEdit({ revision, at, isFirst, pods, ready, wave, message }: ObservedEdit): NonNullable<ReloadPolicyStatus['edits']>[number] {
  return {
    revision,
    at: timeOf(at),
    ...(isFirst && { first: true }),
    pods,
    ready,
    ...(wave !== null && { wave }),
    ...(message !== null && { message: cut(message, LISTED_MESSAGE_MAX) }),
  };
}

function storeReason(it: Reason): NonNullable<ReloadPolicyStatus['reasons']>[number] {
  return {
    ...it,
    ...('names' in it && { names: [...it.names] }),
    ...('text' in it && { text: cut(it.text, MESSAGE_MAX) }),
  } as NonNullable<ReloadPolicyStatus['reasons']>[number];
}

function storeStart(start: StartCause): NonNullable<ReloadPolicyStatus['startedBy']> {
  if (!('by' in start)) return start;
  const { kind, by, reason } = start;
  return { kind, by, ...(reason !== null && { reason: cut(reason, LISTED_MESSAGE_MAX) }) };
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

export function acknowledgedOf({ heard }: Progress): NonNullable<ReloadPolicyStatus['heard']> {
  return heard.map(({ verb, wave, by, reason, at, refused }) => ({
    verb,
    ...(wave !== null && { wave }),
    by,
    ...(reason !== null && { reason }),
    at: timeOf(at),
    ...(refused !== null && { refused: cut(refused, LISTED_MESSAGE_MAX) }),
  }));
}

/** Parses a wave's `upTo`. The status stores both `3` and `25%` as strings. */
export function shareOf(upTo: string): Share {
  return upTo.endsWith('%') ? (upTo as Share) : Number(upTo);
}

function parseTime(time: string | undefined): Millis | null {
  return time === undefined ? null : Date.parse(time);
}
