/**
 * Builds a policy's status from the planner's result, and reads the planner's state (`Progress`)
 * back from a status. A few fields of `Progress` are public, and are converted. All others go into
 * `status.memory.progress` as they are. So a new field must be plain JSON, with a default in
 * INITIAL_PROGRESS and a schema in crds/memory.ts.
 */

import { isDeepStrictEqual } from 'node:util';
import { LISTED_MESSAGE_MAX, MESSAGE_MAX, timeOf } from '../../crds/kind.ts';
import type { Memory, StoredProgress } from '../../crds/memory.ts';
import {
  FAILED_PODS_MAX,
  type ReloadPolicyStatus,
  VERDICT_NAMES_MAX,
} from '../../crds/reload-policy-status.ts';
import { APPROVED_BY_MAX, WAVES_MAX } from '../../crds/rollout.ts';
import { parseSourceKey, SOURCES_MAX } from '../../crds/source.ts';
import type { SourceDelivery } from '../model/delivery.ts';
import { INITIAL_PROGRESS } from '../model/progress.ts';
import { type PublicStatus, toPublicReason } from '../model/public-status.ts';
import { phaseOf, readFailure, readReason, traitsOf } from '../model/reasons.ts';
import type {
  Assignment,
  GateVerdict,
  Millis,
  Progress,
  Reason,
  Share,
  TargetPod,
} from '../model/situation.ts';
import { countPodsIn, type VerdictGroup } from '../model/verdicts.ts';
import type { ObservedSource } from '../sources/read.ts';
import type { SourceRef } from '../sources/revisions.ts';
import { cut, shortenDigests } from '../text/cut.ts';
import { pickFields } from '../text/json.ts';
import { countReads } from './count-reads.ts';
import { sayStatus } from './explain.ts';

const VERDICTS = {
  pass: 'Pass',
  wait: 'Wait',
  fail: 'Fail',
  unknown: 'Unknown',
  pause: 'Pause',
} as const;

/**
 * Revision names are digests made with a secret key (see lib/sources/content.ts). Returns whether
 * this status was written with another key, so that stored content cannot be checked against its
 * names. The policy then starts like a new one, and its sources go through the waves. The
 * epoch stays, because pods have seen it.
 */
export function hasOtherDigestKey({ memory }: ReloadPolicyStatus, ownDigestKey: string): boolean {
  return memory?.digestKey !== undefined && memory.digestKey !== ownDigestKey;
}

export type StatusFacts = {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly progress: Progress;
  readonly generation: number;
  readonly change?: string | undefined;
  /** What the webhook and the next reconcile need besides the progress. */
  readonly memory: Memory;
  /** What stable and candidate are made of. */
  readonly revisions: readonly { readonly name: string; readonly sources: readonly SourceRef[] }[];
  readonly observed: readonly ObservedSource[];
  readonly deliveries?: readonly SourceDelivery[] | undefined;
  readonly sourceRevision?: string | undefined;
  readonly pods: readonly TargetPod[];
  /** Pods that still serve, although they are detached or terminating. */
  readonly departing: number;
  /**
   * The phase, conditions and findings to show. A finding is a problem outside of a rollout, such
   * as failing pods.
   */
  readonly publicStatus: PublicStatus;
  readonly assignments: readonly Assignment[];
  /** The verdicts of the measured gates. */
  readonly gates?: readonly GateVerdict[];
  readonly now: Millis;
};

/** Builds the status that a reconcile writes. Each list and text is cut to its limit in the CRD. */
export function buildStatus(
  facts: StatusFacts,
  before: ReloadPolicyStatus | undefined,
): ReloadPolicyStatus {
  const { progress, publicStatus, generation, gates = [], deliveries = [] } = facts;
  const stored = storeProgress(progress);
  const { phase } = progress;
  const { verdicts } = publicStatus;
  const { reasons = [] } = stored;
  // Findings change the public phase and reasons. The memory then keeps the planner's reasons.
  const findings = publicStatus.findings.map(({ reason, text }) => ({ reason, text }));
  const hasFindings = publicStatus.phase !== phase || findings.length > 0;
  const nonEmptyMemory = Object.entries(facts.memory).filter(
    // A memory without `sources` is an old one: see migrate-memory.ts.
    ([name, value]) =>
      name === 'sources' || typeof value !== 'object' || Object.keys(value).length > 0,
  );
  const status: ReloadPolicyStatus = {
    observedGeneration: generation,
    ...(facts.change !== undefined && { change: facts.change }),
    ...stored,
    phase: publicStatus.phase,
    // The explanation shows this text only if it does not know the reasons.
    message: shortenDigests(publicStatus.message),
    reasons: [...cutTexts(findings), ...reasons].slice(0, REASONS_MAX),
    ...(facts.sourceRevision !== undefined && { sourceRevision: facts.sourceRevision }),
    revisions: facts.revisions.map(revisionInStatus),
    pods: countPods(facts),
    ...(verdicts.length > 0 && { verdicts: verdicts.map(toVerdictStatus) }),
    ...countReads(facts.pods, progress.candidate ?? progress.stable),
    observedSources: [...facts.observed],
    ...(deliveries.length > 0 && {
      deliveries: deliveries.slice(0, SOURCES_MAX).map(({ source, ...choice }) => ({
        ...parseSourceKey(source),
        ...choice,
      })),
    }),
    ...(gates.length > 0 && {
      gates: gates.map(toGateStatus),
    }),
    failedPods: listFailedPods(facts),
    conditions: buildConditions(facts, '', before),
    memory: {
      progress: { ...stored.memory?.progress, ...(hasFindings && { reasons }) },
      ...cutTexts(Object.fromEntries(nonEmptyMemory)),
    },
  };
  const message = sayStatus({ metadata: facts.metadata, status }, MESSAGE_MAX);
  return { ...status, message, conditions: buildConditions(facts, message, before) };
}

function toVerdictStatus({ names, message, next, ...counted }: VerdictGroup) {
  return {
    ...counted,
    ...(names && { names: names.slice(0, VERDICT_NAMES_MAX) }),
    message: cut(message, LISTED_MESSAGE_MAX),
    ...(next !== undefined && { next: cut(next, MESSAGE_MAX) }),
  };
}

function toGateStatus({ gate, kind, message, rates, isUnjudged }: GateVerdict) {
  return {
    name: gate,
    verdict: isUnjudged ? ('NotJudged' as const) : VERDICTS[kind],
    message: cut(message, LISTED_MESSAGE_MAX),
    ...(rates && {
      rates: {
        unit: rates.unit,
        canary: rates.canary.map(String),
        stable: rates.stable.map(String),
      },
    }),
  };
}

/** A condition keeps its `lastTransitionTime` until its status changes. */
function buildConditions(
  { publicStatus, generation, now }: StatusFacts,
  message: string,
  before: ReloadPolicyStatus | undefined,
) {
  return publicStatus.conditions.map((condition) => {
    const unchanged = before?.conditions?.find(
      ({ type, status }) => type === condition.type && status === condition.status,
    );
    return {
      ...condition,
      reason: toPublicReason(condition.reason),
      message:
        condition.type !== 'Protected' && condition.message === publicStatus.message
          ? message
          : cut(shortenDigests(condition.message), MESSAGE_MAX),
      observedGeneration: generation,
      lastTransitionTime: unchanged?.lastTransitionTime ?? timeOf(now),
    };
  });
}

/** A revision as `status.revisions` lists it: without its files. */
export function revisionInStatus({ name, sources }: StatusFacts['revisions'][number]) {
  return {
    name,
    sources: sources.map(({ kind, name: source, digest }) => ({
      kind,
      name: source,
      ...(digest != null && { digest }),
    })),
  };
}

/**
 * Counts the pods for `status.pods`, in one loop: there may be thousands. A pod with an open
 * attempt is neither applied nor confirmed.
 */
function countPods({
  pods,
  departing,
  assignments,
  progress,
  publicStatus,
}: StatusFacts): NonNullable<ReloadPolicyStatus['pods']> {
  const wanted = progress.candidate ?? progress.stable;
  const assigned = new Set(
    assignments.filter(({ revision }) => revision === wanted).map(({ uid }) => uid),
  );
  const outcomes = { applied: 0, confirmed: 0, told: 0, refused: 0 };
  const { protectedCount, failing, verdicts } = publicStatus;
  const counts = {
    ...outcomes,
    protected: protectedCount,
    failing: failing.length,
    upToDate: countPodsIn(verdicts, 'Runs'),
    lacking: countPodsIn(verdicts, 'Lacks'),
    unknown: countPodsIn(verdicts, 'Unknown'),
    managed: 0,
    connected: 0,
    total: pods.length + departing,
    ready: departing,
    assigned: assigned.size,
  };
  const isObserving = progress.reasons[0]?.reason === 'Observing';
  for (const pod of pods) {
    const { uid, managed, link, ready, pin } = pod;
    if (managed) counts.managed += 1;
    if (link.kind === 'connected') counts.connected += 1;
    if (ready) counts.ready += 1;
    // A policy that only observes assigns nothing. A pod has the last edit if it started after it.
    if (isObserving && !pin?.mayBeOlder) counts.applied += 1;
    if (assigned.has(uid)) countAssignedPod(counts, pod, wanted);
  }
  return counts;
}

/** Adds a pod to which `wanted` is assigned to the counts, in place. */
function countAssignedPod(
  counts: Record<'refused' | 'applied' | 'confirmed' | 'told', number>,
  { managed, ready, running, asked, refused, pin }: TargetPod,
  wanted: string | null,
): void {
  if (refused?.revision === wanted) counts.refused += 1;
  // The pod is not pinned and started before the last edit, so its content is unknown.
  if (managed && pin?.mayBeOlder) return;
  // A pinned pod confirms its revision by becoming Ready.
  if (wanted !== null && pin?.on?.includes(wanted)) {
    counts.applied += 1;
    if (ready) counts.confirmed += 1;
  }
  // A pod with a sidecar reports its revision. `asked` is an attempt that it has not answered yet.
  if (asked !== null || running?.revision !== wanted) return;
  counts.applied += 1;
  if (running.proof === 'Delivered') counts.told += 1;
  else if (running.proof === 'Confirmed' || ready) counts.confirmed += 1;
}

/**
 * Lists the pods that refused the candidate, stable, or the revision that was quarantined last, and
 * then the pods that fail. A revert, or the next rollout, ends the refusals of a failed one.
 */
function listFailedPods({
  pods,
  progress,
  publicStatus,
}: StatusFacts): NonNullable<ReloadPolicyStatus['failedPods']> {
  const failure = progress.quarantined.at(-1);
  const isOpen = failure?.rollout === progress.rollout && failure.withdrawn !== 'Sources';
  const relevantRevisions = [progress.candidate, progress.stable, isOpen && failure.revision];
  const refusing = pods
    .flatMap(({ name, refused }) => {
      if (!refused || !relevantRevisions.includes(refused.revision)) return [];
      const message = shortenDigests(`refused ${refused.revision}: ${refused.message}`);
      return [{ name, message: cut(message, LISTED_MESSAGE_MAX) }];
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const failing = publicStatus.failing.map(({ name, message }) => ({
    name,
    message: cut(message, LISTED_MESSAGE_MAX),
    failing: true,
  }));
  return [...refusing, ...failing].slice(0, FAILED_PODS_MAX);
}

/** A reconcile has fewer reasons than this. */
export const REASONS_MAX = 8;

/** The fields of `Progress` that are not public. */
export function rememberedIn(status: ReloadPolicyStatus | undefined): Omit<Progress, Public> {
  const { failed, ...remembered } = { ...INITIAL_PROGRESS, ...status?.memory?.progress };
  return { ...remembered, failed: failed && { ...failed, reason: readFailure(failed.reason) } };
}
type Public =
  | Extract<keyof ReloadPolicyStatus, keyof Progress>
  | 'stable'
  | 'candidate'
  | 'startedAt'
  | 'bakeStartedAt';

/** The fields of a wave that the status stores as they are. */
const SAME_IN_WAVE = ['pods', 'gates', 'clauses', 'finding', 'shortened'] as const;

/** Reads the planner's progress from a status. Returns null if the policy was never planned. */
export function progressOf(status: ReloadPolicyStatus | undefined): Progress | null {
  if (status?.rollout === undefined) return null;
  // While a finding changes the public phase and reasons, the memory has the planner's reasons.
  const ownReasons = status.memory?.progress?.reasons;
  const reasons = (ownReasons ?? status.reasons ?? [])
    // The planner did not run while these reasons applied, so they are not its own.
    .filter((it) => traitsOf(it)?.kind !== 'unplanned')
    .map((it): Reason => readReason(it) ?? { reason: 'Unclassified', text: status.message ?? '' });
  return {
    ...rememberedIn(status),
    rollout: status.rollout,
    stable: status.stableRevision ?? null,
    candidate: status.candidateRevision ?? null,
    wave: (status.wave ?? 1) - 1,
    startedAt: parseTime(status.startTime),
    bakeStartedAt: parseTime(status.bakeStartTime),
    waves: (status.waves ?? []).map((wave) => ({
      ...pickFields(wave, SAME_IN_WAVE),
      upTo: shareOf(wave.upTo),
      openedAt: Date.parse(wave.openTime),
      passedAt: parseTime(wave.passTime),
      approvedBy: wave.approvedBy ?? null,
    })),
    quarantined: (status.quarantined ?? []).map(
      ({ failureTime, reason, rollout = 0, final: isFinal, ...entry }) => ({
        ...entry,
        at: Date.parse(failureTime),
        reason: readFailure(reason),
        rollout,
        ...(isFinal && { isFinal }),
      }),
    ),
    undone: status.undone ?? null,
    outcome: status.outcome ?? null,
    phase: ownReasons ? phaseOf(reasons) : (status.phase ?? 'Progressing'),
    reasons,
  };
}

/** The inverse of `progressOf`. */
function storeProgress(progress: Progress): ReloadPolicyStatus {
  const {
    rollout,
    stable,
    candidate,
    wave,
    startedAt,
    bakeStartedAt,
    waves,
    quarantined,
    undone,
    outcome,
    phase,
    reasons,
    ...rest
  } = progress;
  // This compiles only if the schema has each field, and accepts all its values.
  const remembered: Pick<StoredProgress, keyof typeof rest> = rest;
  const changed = Object.entries(remembered).filter(
    ([field, value]) => !isDeepStrictEqual(value, INITIAL_PROGRESS[field as keyof Progress]),
  );
  return {
    phase,
    reasons: cutTexts(reasons.slice(0, REASONS_MAX)) as ReloadPolicyStatus['reasons'],
    ...(stable !== null && { stableRevision: stable }),
    ...(candidate !== null && { candidateRevision: candidate }),
    rollout,
    ...(outcome !== null && { outcome }),
    // The status counts waves from 1, the planner from 0.
    ...((waves.length > 0 || wave > 0) && { wave: wave + 1 }),
    ...(startedAt !== null && { startTime: timeOf(startedAt) }),
    ...(bakeStartedAt !== null && { bakeStartTime: timeOf(bakeStartedAt) }),
    waves: wavesOf(progress),
    ...(undone !== null && { undone }),
    quarantined: quarantined.map(({ at, message, rollout: failedIn, isFinal, ...entry }) => ({
      ...entry,
      failureTime: timeOf(at),
      ...(isFinal && { final: true }),
      message: cut(message, LISTED_MESSAGE_MAX),
      ...(failedIn > 0 && { rollout: failedIn }),
    })),
    memory: { progress: cutTexts(Object.fromEntries(changed)) },
  };
}

/**
 * Returns a copy as JSON gives it back, with each text cut to MESSAGE_MAX: texts quote apps and
 * people.
 */
function cutTexts<T>(value: T): T {
  return JSON.parse(
    JSON.stringify(value, (_, it: unknown) => (typeof it === 'string' ? cut(it, MESSAGE_MAX) : it)),
  ) as T;
}

export function wavesOf({ waves }: Progress): NonNullable<ReloadPolicyStatus['waves']> {
  // Repeated edits of a policy can open more waves than the CRD allows.
  return waves.slice(-WAVES_MAX).map(({ upTo, openedAt, passedAt, approvedBy, ...wave }) => ({
    ...pickFields(wave, SAME_IN_WAVE),
    upTo: String(upTo),
    openTime: timeOf(openedAt),
    ...(passedAt !== null && { passTime: timeOf(passedAt) }),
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
