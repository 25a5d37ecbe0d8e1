import { LISTED_MESSAGE_MAX, MESSAGE_MAX, timeOf } from '../../crds/status-fields.ts';
import { cut } from '../text/cut.ts';
import { type Memory, OFFENDERS_MAX, type ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Verdict } from '../../operator/plan/status.ts';
import { cutTexts, REASONS_MAX, storeProgress } from './stored-progress.ts';
import type { Assignment, GateVerdict, Millis, Progress, TargetPod } from '../../operator/plan/situation.ts';
import type { Observed } from '../sources/read.ts';
import type { SourceRef } from '../sources/revisions.ts';

const VERDICTS = { pass: 'Pass', wait: 'Wait', fail: 'Fail', unknown: 'Unknown', pause: 'Pause' } as const;

/**
 * Whether another digest key named the revisions in this status. Stored content cannot be checked against such names.
 * The policy then starts like a new one, and its sources go through the waves. The epoch stays, because pods have seen it.
 */
export function hasOtherDigestKey({ memory }: ReloadPolicyStatus, ownDigestKey: string): boolean {
  return memory?.digestKey !== undefined && memory.digestKey !== ownDigestKey;
}

export type StatusFacts = {
  readonly progress: Progress;
  readonly generation: number;
  readonly change?: string | undefined;
  /** What the webhook and the next reconcile need besides the progress. */
  readonly memory: Memory;
  /** What stable and candidate are made of. */
  readonly revisions: readonly { readonly name: string; readonly sources: readonly SourceRef[] }[];
  readonly observed: readonly Observed[];
  readonly sourceRevision?: string | undefined;
  readonly pods: readonly TargetPod[];
  /** Pods that still serve, and are no targets any more. */
  readonly departing: number;
  readonly verdict: Verdict;
  readonly assignments: readonly Assignment[];
  /** The verdicts of the measured gates. */
  readonly gates?: readonly GateVerdict[];
  readonly now: Millis;
};

/** Builds the status that a reconcile writes. Each list and text is cut to its limit in the CRD. */
export function buildStatus(facts: StatusFacts, before: ReloadPolicyStatus | undefined): ReloadPolicyStatus {
  const { progress, verdict, generation, gates = [], now } = facts;
  const stored = storeProgress(progress);
  const { phase, reasons = [] } = stored;
  const isChanged = verdict.phase !== phase || verdict.findings.length > 0;
  const pods = countPods(facts);
  const filled = Object.entries(facts.memory).filter(([, value]) => typeof value !== 'object' || Object.keys(value).length > 0);
  return {
    observedGeneration: generation,
    ...(facts.change !== undefined && { change: facts.change }),
    ...stored,
    phase: verdict.phase,
    message: cut(verdict.message, MESSAGE_MAX),
    reasons: [...cutTexts(verdict.findings), ...reasons].slice(0, REASONS_MAX),
    ...(facts.sourceRevision !== undefined && { sourceRevision: facts.sourceRevision }),
    revisions: facts.revisions.map(({ name, sources }) => ({
      name,
      sources: sources.map(({ kind, name: source, digest }) => ({ kind, name: source, ...(digest != null && { digest }) })),
    })),
    pods,
    protected: `${pods.protected}/${pods.total}`,
    observedSources: [...facts.observed],
    ...(gates.length > 0 && {
      gates: gates.map(({ gate, kind, message, rates }) => ({
        name: gate,
        verdict: VERDICTS[kind],
        message: cut(message, LISTED_MESSAGE_MAX),
        ...(rates && { rates }),
      })),
    }),
    offenders: listOffenders(facts),
    conditions: verdict.conditions.map((it) => {
      const last = before?.conditions?.find(({ type, status }) => type === it.type && status === it.status);
      const lastTransitionTime = last?.lastTransitionTime ?? timeOf(now);
      return { ...it, message: cut(it.message, MESSAGE_MAX), observedGeneration: generation, lastTransitionTime };
    }),
    memory: { progress: { ...stored.memory?.progress, ...(isChanged && { phase, reasons }) }, ...cutTexts(Object.fromEntries(filled)) },
  };
}

/** Counts the pods for `status.pods`, in one loop: there may be thousands. A pod with an open attempt is neither applied nor confirmed. */
function countPods({ pods, departing, assignments, progress, verdict }: StatusFacts): NonNullable<ReloadPolicyStatus['pods']> {
  const wanted = progress.candidate ?? progress.stable;
  const assigned = new Set(assignments.filter(({ revision }) => revision === wanted).map(({ uid }) => uid));
  const zeroCounts = { managed: 0, connected: 0, applied: 0, confirmed: 0, unknown: 0, refused: 0 };
  const judged = { protected: verdict.protectedCount, failing: verdict.failing.length };
  const counts = { ...zeroCounts, ...judged, total: pods.length + departing, ready: departing, assigned: assigned.size };
  const isObserving = progress.reasons[0]?.reason === 'Observing';
  for (const { uid, managed, link, ready, running, asked, refused, pin } of pods) {
    if (managed) counts.managed += 1;
    if (link.kind === 'connected') counts.connected += 1;
    if (ready) counts.ready += 1;
    // A pod that started after the last edit has that edit.
    if (isObserving) counts[pin?.mayBeOlder ? 'unknown' : 'applied'] += 1;
    if (!assigned.has(uid)) continue;
    if (refused?.revision === wanted) counts.refused += 1;
    // The pod is not pinned and started before the last edit, so its content is unknown.
    if (managed && pin?.mayBeOlder) {
      counts.unknown += 1;
      continue;
    }
    // A pinned pod confirms its revision by becoming Ready.
    if (pin !== undefined && wanted !== null && pin.on?.includes(wanted)) {
      counts.applied += 1;
      if (ready) counts.confirmed += 1;
    }
    // A pod with a sidecar reports its revision. `asked` is an attempt that it has not answered yet.
    if (asked !== null || running?.revision !== wanted) continue;
    counts.applied += 1;
    if (running.proof === 'Confirmed') counts.confirmed += 1;
  }
  return counts;
}

/** Lists the pods that refused the candidate, stable, or the revision that was quarantined last, and then the pods that fail. */
function listOffenders({ pods, progress, verdict }: StatusFacts): NonNullable<ReloadPolicyStatus['offenders']> {
  const relevantRevisions = [progress.candidate, progress.stable, progress.quarantined.at(-1)?.revision];
  const refusing = pods
    .flatMap(({ name, refused }) =>
      refused && relevantRevisions.includes(refused.revision)
        ? [{ member: name, message: cut(`refused ${refused.revision}: ${refused.message}`, LISTED_MESSAGE_MAX) }]
        : [],
    )
    .toSorted((a, b) => (a.member < b.member ? -1 : 1));
  const failing = verdict.failing.map(({ name, message }) => ({
    member: name,
    message: cut(message, LISTED_MESSAGE_MAX),
    isFailing: true,
  }));
  return [...refusing, ...failing].slice(0, OFFENDERS_MAX);
}
