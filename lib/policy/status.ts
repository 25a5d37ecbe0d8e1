import { MESSAGE_MAX, LISTED_MESSAGE_MAX } from '../../crds/message.ts';
import { cut } from '../text/cut.ts';
import { EXEMPTIONS_MAX, OFFENDERS_MAX, OTHER_WORKLOADS_MAX, type ReloadPolicyStatus, USERS_MAX } from '../../crds/reload-policy-status.ts';
import { APPROVED_BY_MAX } from '../../crds/rollout.ts';
import { SOURCES_MAX } from '../../crds/source.ts';
import { timeOf } from '../../crds/time.ts';
import { WAVES_MAX } from '../../crds/action.ts';
import { conditionsOf, type LeftOut } from './conditions.ts';
import { fit } from './fit-status.ts';
import { readRelease, storeRelease } from './stored-releases.ts';
import type { ContainerBounds } from '../kube/limit-ranges.ts';
import type { Exemption } from '../../operator/plan/exemptions.ts';
import { readFailure, readReason, sayReasons } from '../../operator/plan/reasons.ts';
import type { ObservedEdit } from '../../operator/plan/progress.ts';
import type { Assignment, GateVerdict, TargetPod, Millis, Progress, Reason, Share, Start } from '../../operator/plan/situation.ts';
import { FEW_FILES } from '../sources/content.ts';
import type { Observed } from '../sources/read.ts';
import type { SourceRef } from '../sources/revisions.ts';

/** Revisions in quarantine whose reasons are kept in full; of the others, the beginning. */
const RECENT_MAX = 4;
const OLD_MESSAGE_MAX = 60;

/** More than a reconcile has to say. */
const REASONS_MAX = 8;

const VERDICTS = { pass: 'Pass', wait: 'Wait', fail: 'Fail', unknown: 'Unknown', pause: 'Pause' } as const;

/** The planner's memory, as it was recorded; null where nothing was ever planned. */
export function progressOf(status: ReloadPolicyStatus | undefined): Progress | null {
  if (status?.rollout === undefined) return null;
  return {
    rollout: status.rollout,
    stable: status.stableRevision ?? null,
    stableSince: millisOf(status.stableSince),
    candidate: status.candidateRevision ?? null,
    wave: (status.wave ?? 1) - 1,
    startedAt: millisOf(status.startedAt),
    bakeStartedAt: millisOf(status.bakeStartedAt),
    waves: (status.waves ?? []).map(({ upTo, pods, openedAt, passedAt, approvedBy }) => ({
      upTo: shareOf(upTo),
      pods,
      openedAt: Date.parse(openedAt),
      passedAt: millisOf(passedAt),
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
    progressedAt: millisOf(status.progressedAt),
    trialStartedAt: millisOf(status.trialStartedAt),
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
    releases: (status.releases ?? []).map(readRelease),
    renewed: (status.renewed ?? []).map(({ source, digest, at }) => ({ source, digest, at: millisOf(at) })),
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

/** What began the rollout; null before the first one. */
export function startOf({ startedBy }: ReloadPolicyStatus): Start | null {
  if (startedBy === undefined) return null;
  const { kind, by = '', reason = null } = startedBy;
  return kind === 'Edit' || kind === 'Renewal' || kind === 'SecondTry' ? { kind } : { kind, by, reason };
}

/**
 * Another operator's digest key named the revisions of this status: nothing that is kept can be checked against them. So the policy is as new as one that was
 * never planned, and what the sources say goes through its waves. The epoch stays, since pods have seen it.
 */
export function isNamedByOther({ digestKey }: ReloadPolicyStatus, own: string): boolean {
  return digestKey !== undefined && digestKey !== own;
}

export type Facts = {
  readonly progress: Progress;
  readonly generation: number;
  readonly epoch: number;
  readonly digestKey: string;
  readonly wakeAt: Millis | null;
  /** What stable and candidate are made of. */
  readonly revisions: readonly { readonly name: string; readonly sources: readonly SourceRef[] }[];
  readonly observed: readonly Observed[];
  /** Of the largest revision in use. */
  readonly files?: number;
  readonly fleet: readonly TargetPod[];
  readonly leftOut?: LeftOut;
  readonly restless?: readonly string[];
  readonly unseen?: readonly string[];
  readonly otherWorkloads?: readonly string[];
  /** As whom containers run of which only the image says it. */
  readonly users?: NonNullable<ReloadPolicyStatus['users']>;
  /** What the namespace's LimitRanges demand of a container. */
  readonly containerBounds?: ContainerBounds;
  readonly exemptions?: readonly Exemption[];
  readonly assignments: readonly Assignment[];
  /** How the measured gates stand. */
  readonly gates?: readonly GateVerdict[];
  readonly now: Millis;
};

/** What is recorded of a reconcile. The planner's memory stands in it whole; lists for people are as long as 16 KiB let them be. */
export function statusOf(facts: Facts, before: ReloadPolicyStatus | undefined): ReloadPolicyStatus {
  const { progress, wakeAt, gates = [], files = 0, users = [], containerBounds = {}, exemptions = [] } = facts;
  return fit({
    observedGeneration: facts.generation,
    ...memoryOf(progress),
    ...(wakeAt !== null && { wakeAt: timeOf(wakeAt) }),
    revisions: facts.revisions.map(({ name, sources }) => ({
      name,
      sources: sources.map(({ kind, name: source, digest }) => ({ kind, name: source, ...(digest != null && { digest }) })),
    })),
    pods: countsOf(facts),
    observedSources: [...facts.observed],
    ...(files > FEW_FILES && { files }),
    ...(gates.length > 0 && {
      gates: gates.map(({ gate, kind, message }) => ({ name: gate, verdict: VERDICTS[kind], message: cut(message, LISTED_MESSAGE_MAX) })),
    }),
    ...(facts.otherWorkloads?.length && { otherWorkloads: facts.otherWorkloads.toSorted().slice(0, OTHER_WORKLOADS_MAX) }),
    ...(facts.restless?.length && { restless: facts.restless.toSorted() }),
    ...(users.length > 0 && { users: users.slice(0, USERS_MAX) }),
    ...(exemptions.length > 0 && {
      exemptions: exemptions
        .slice(0, EXEMPTIONS_MAX)
        .map((it) => ({ ...it, at: timeOf(it.at), message: cut(it.message, LISTED_MESSAGE_MAX) })),
    }),
    ...(Object.keys(containerBounds).length > 0 && { containerBounds }),
    offenders: offendersOf(facts),
    digestKey: facts.digestKey,
    epoch: facts.epoch,
    conditions: conditionsOf(facts, before?.conditions ?? []),
  });
}

/** What `progressOf` reads back. */
function memoryOf(progress: Progress): ReloadPolicyStatus {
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
    releases,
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
    // For people: the first wave is wave 1.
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
    ...(releases.length > 0 && { releases: releases.map(storeRelease) }),
    ...(renewed.length > 0 && {
      // What is gone comes first, and goes first.
      renewed: renewed.slice(-SOURCES_MAX).map(({ source, digest, at }) => ({ source, digest, ...(at !== null && { at: timeOf(at) }) })),
    }),
    ...(edits.length > 0 && { edits: edits.map(storeEdit) }),
    ...(request !== null && { request }),
    quarantined: quarantined.map((it, i) => ({
      revision: it.revision,
      at: timeOf(it.at),
      reason: it.reason,
      message: cut(it.message, i < quarantined.length - RECENT_MAX ? OLD_MESSAGE_MAX : LISTED_MESSAGE_MAX),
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

function storeStart(start: Start): NonNullable<ReloadPolicyStatus['startedBy']> {
  if (!('by' in start)) return start;
  const { kind, by, reason } = start;
  return { kind, by, ...(reason !== null && { reason: cut(reason, LISTED_MESSAGE_MAX) }) };
}

export function wavesOf({ waves }: Progress): NonNullable<ReloadPolicyStatus['waves']> {
  // A policy that is edited again and again could open more of them than the API server lets in.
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

/** Status has `3` and `25%` as text. */
export function shareOf(upTo: string): Share {
  return upTo.endsWith('%') ? (upTo as Share) : Number(upTo);
}

function millisOf(time: string | undefined): Millis | null {
  return time === undefined ? null : Date.parse(time);
}

type Counted = Pick<Facts, 'fleet' | 'assignments' | 'progress'>;

/** Delivered is not Confirmed, and what is in flight is neither. One look at each pod: there are thousands, in every reconcile. */
export function countsOf({ fleet, assignments, progress }: Counted): NonNullable<ReloadPolicyStatus['pods']> {
  const wanted = progress.candidate ?? progress.stable;
  const assigned = new Set(assignments.filter(({ revision }) => revision === wanted).map(({ uid }) => uid));
  const none = { managed: 0, connected: 0, applied: 0, confirmed: 0, unknown: 0, refused: 0, ready: 0 };
  const counts = { ...none, total: fleet.length, assigned: assigned.size };
  const isObserving = progress.reasons[0]?.reason === 'Observing';
  for (const { uid, managed, link, ready, running, asked, refused, pin } of fleet) {
    if (managed) counts.managed += 1;
    if (link.kind === 'connected') counts.connected += 1;
    if (ready) counts.ready += 1;
    // Pods that started since the last edit have it.
    if (isObserving) counts[pin?.mayBeOlder ? 'unknown' : 'applied'] += 1;
    if (!assigned.has(uid)) continue;
    if (refused?.revision === wanted) counts.refused += 1;
    if (managed && pin?.mayBeOlder) {
      counts.unknown += 1;
      continue;
    }
    // An app that started on it, and is Ready, has proved it.
    if (pin !== undefined && wanted !== null && pin.on?.includes(wanted)) {
      counts.applied += 1;
      if (ready) counts.confirmed += 1;
    }
    if (asked !== null || running?.revision !== wanted) continue;
    counts.applied += 1;
    if (running.proof === 'Confirmed') counts.confirmed += 1;
  }
  return counts;
}

/** Pods that refused what is alive, or what failed last. */
function offendersOf({ fleet, progress }: Omit<Counted, 'assignments'>): NonNullable<ReloadPolicyStatus['offenders']> {
  const alive = [progress.candidate, progress.stable, progress.quarantined.at(-1)?.revision];
  return fleet
    .flatMap(({ name, refused }) =>
      refused && alive.includes(refused.revision)
        ? [{ member: name, message: cut(`refused ${refused.revision}: ${refused.message}`, LISTED_MESSAGE_MAX) }]
        : [],
    )
    .toSorted((a, b) => (a.member < b.member ? -1 : 1))
    .slice(0, OFFENDERS_MAX);
}
