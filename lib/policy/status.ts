import { LISTED_MESSAGE_MAX, timeOf } from '../../crds/status-fields.ts';
import { cut } from '../text/cut.ts';
import { EXEMPTIONS_MAX, OFFENDERS_MAX, OTHER_WORKLOADS_MAX, type ReloadPolicyStatus, USERS_MAX } from '../../crds/reload-policy-status.ts';
import { buildConditions, type LeftOut } from './conditions.ts';
import { storeProgress } from './stored-progress.ts';
import type { ContainerBounds } from '../kube/namespace-limits.ts';
import type { Exemption } from '../../operator/plan/exemptions.ts';
import type { Assignment, GateVerdict, Millis, Progress, TargetPod } from '../../operator/plan/situation.ts';
import { FEW_FILES } from '../sources/content.ts';
import type { Observed } from '../sources/read.ts';
import type { SourceRef } from '../sources/revisions.ts';

const VERDICTS = { pass: 'Pass', wait: 'Wait', fail: 'Fail', unknown: 'Unknown', pause: 'Pause' } as const;

/**
 * Whether another digest key named the revisions in this status. Stored content cannot be checked against such names.
 * The policy then starts like a new one, and its sources go through the waves. The epoch stays, because pods have seen it.
 */
export function hasOtherDigestKey({ digestKey }: ReloadPolicyStatus, ownDigestKey: string): boolean {
  return digestKey !== undefined && digestKey !== ownDigestKey;
}

export type StatusFacts = {
  readonly progress: Progress;
  readonly generation: number;
  readonly change?: string | undefined;
  readonly epoch: number;
  readonly digestKey: string;
  readonly wakeAt: Millis | null;
  /** What stable and candidate are made of. */
  readonly revisions: readonly { readonly name: string; readonly sources: readonly SourceRef[] }[];
  readonly observed: readonly Observed[];
  /** The file count of the largest revision in use. */
  readonly files?: number;
  readonly pods: readonly TargetPod[];
  /** Why pods take no part in rollouts. */
  readonly leftOut?: LeftOut;
  /** Sources that change too often to be config. */
  readonly restless?: readonly string[];
  /** Secrets that the pods read and the operator may not see. */
  readonly unseen?: readonly string[];
  readonly otherWorkloads?: readonly string[];
  /** The users of containers whose user is set only in the image. */
  readonly users?: NonNullable<ReloadPolicyStatus['users']>;
  /** What the namespace's LimitRanges demand of a container. */
  readonly containerBounds?: ContainerBounds;
  readonly exemptions?: readonly Exemption[];
  readonly assignments: readonly Assignment[];
  /** The verdicts of the measured gates. */
  readonly gates?: readonly GateVerdict[];
  readonly now: Millis;
};

/** Builds the status that a reconcile writes. Each list and text is cut to its limit in the CRD. */
export function buildStatus(facts: StatusFacts, before: ReloadPolicyStatus | undefined): ReloadPolicyStatus {
  const { progress, wakeAt, gates = [], files = 0, users = [], containerBounds = {}, exemptions = [] } = facts;
  return {
    observedGeneration: facts.generation,
    ...(facts.change !== undefined && { change: facts.change }),
    ...storeProgress(progress),
    ...(wakeAt !== null && { wakeAt: timeOf(wakeAt) }),
    revisions: facts.revisions.map(({ name, sources }) => ({
      name,
      sources: sources.map(({ kind, name: source, digest }) => ({ kind, name: source, ...(digest != null && { digest }) })),
    })),
    pods: countPods(facts),
    observedSources: [...facts.observed],
    ...(files > FEW_FILES && { files }),
    ...(gates.length > 0 && {
      gates: gates.map(({ gate, kind, message, rates }) => ({
        name: gate,
        verdict: VERDICTS[kind],
        message: cut(message, LISTED_MESSAGE_MAX),
        ...(rates && { rates }),
      })),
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
    offenders: listOffenders(facts),
    digestKey: facts.digestKey,
    epoch: facts.epoch,
    conditions: buildConditions(facts, before?.conditions ?? []),
  };
}

type PodFacts = Pick<StatusFacts, 'pods' | 'assignments' | 'progress'>;

/** Counts the pods for `status.pods`, in one loop: there may be thousands. A pod with an open attempt is neither applied nor confirmed. */
export function countPods({ pods, assignments, progress }: PodFacts): NonNullable<ReloadPolicyStatus['pods']> {
  const wanted = progress.candidate ?? progress.stable;
  const assigned = new Set(assignments.filter(({ revision }) => revision === wanted).map(({ uid }) => uid));
  const zeroCounts = { managed: 0, connected: 0, applied: 0, confirmed: 0, unknown: 0, refused: 0, ready: 0 };
  const counts = { ...zeroCounts, total: pods.length, assigned: assigned.size };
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

/** Lists the pods that refused the candidate, stable, or the revision that was quarantined last. */
function listOffenders({ pods, progress }: Omit<PodFacts, 'assignments'>): NonNullable<ReloadPolicyStatus['offenders']> {
  const relevantRevisions = [progress.candidate, progress.stable, progress.quarantined.at(-1)?.revision];
  return pods
    .flatMap(({ name, refused }) =>
      refused && relevantRevisions.includes(refused.revision)
        ? [{ member: name, message: cut(`refused ${refused.revision}: ${refused.message}`, LISTED_MESSAGE_MAX) }]
        : [],
    )
    .toSorted((a, b) => (a.member < b.member ? -1 : 1))
    .slice(0, OFFENDERS_MAX);
}
