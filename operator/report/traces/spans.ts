/**
 * Builds the trace of a rollout. A span is created only when it ends, by comparing the progress before and after a reconcile.
 * Single pods have spans too. A reload has the steps that its sidecar measured. A replacement has the steps that Kubernetes reports.
 */

import { judgeGates } from '../../plan/steps/measured-gates.ts';
import { codeOf, sayReasons } from '../../../lib/model/reasons.ts';
import type {
  Millis,
  Progress,
  Situation,
  TargetPod,
  Plan,
  Replacement,
} from '../../../lib/model/situation.ts';
import { hash } from 'node:crypto';
import { type Ack, type Attempt, STEPS, type StepsMs } from '../../../lib/protocol/protocol.ts';
import { shareOf } from '../../../lib/policy/policy-status.ts';
import { countReached } from '../../plan/pods/shares.ts';
import { viewOf } from '../../plan/plan.ts';

/** A finished span of a rollout's trace. No span stays open between two reconciles. */
export type Span = {
  readonly traceId: string;
  readonly spanId: string;
  /** Null for the rollout's own span. */
  readonly parentId: string | null;
  readonly name: string;
  readonly start: Millis;
  readonly end: Millis;
  readonly fields: Readonly<Record<string, string | number | undefined>>;
  /** The error message, or null on success. */
  readonly error: string | null;
};

/** OpenTelemetry's standard attribute. */
const NAMESPACE = 'k8s.namespace.name';

/** A policy, or a pod. */
type Named = { readonly uid: string; readonly namespace: string; readonly name: string };

/** A rollout, by the policy's uid and the rollout's number. */
type Rollout = { readonly uid: string; readonly rollout: number };

/** Parts of a rollout that have spans below them. `way back` is the rollback. */
type Part = 'rollout' | 'way back' | `wave ${number}`;

/**
 * The ids of a span. `part` names the span within its rollout, and `parent` names its parent.
 * The ids are hashes of these names, so that the next leader continues the same trace.
 */
export function idsOf(
  { uid, rollout }: Rollout,
  part: string,
  parent: Part | null,
): Pick<Span, 'traceId' | 'spanId' | 'parentId'> {
  const idOf = (what: string) => hash('sha256', `${uid}/${rollout}/${what}`, 'hex');
  return {
    traceId: idOf('trace').slice(0, 32),
    spanId: idOf(part).slice(0, 16),
    parentId: parent && idOf(parent).slice(0, 16),
  };
}

/** `stage` is the result of `stageOf` in the previous reconcile. */
type SpanInput = Replacing & {
  readonly after: Progress;
  readonly stage: Stage | null;
  readonly change?: string | undefined;
};

/** A period in which a rollout has one reason, such as Baking. `wave` is the open wave from 1, or 0 before the first. */
export type Stage = {
  readonly rollout: number;
  readonly wave: number;
  readonly reason: string;
  readonly since: Millis;
};

/** The current stage: `before` itself if nothing changed, and null between rollouts. A new leader counts from its first reconcile. */
export function stageOf(
  { rollout, waves, candidate, reasons }: Progress,
  before: Stage | null,
  now: Millis,
): Stage | null {
  if (candidate === null) return null;
  const [wave, reason] = [waves.length, codeOf(reasons)];
  const isSame = before?.rollout === rollout && before.wave === wave && before.reason === reason;
  return isSame ? before : { rollout, wave, reason, since: now };
}

/** The spans that ended in this reconcile: a stage, a wave with its gates and replaced pods, the rollback, or the rollout. */
export function rolloutSpans(input: SpanInput): readonly Span[] {
  const { policy, situation, after, stage } = input;
  const { progress: before, now } = situation;
  if (before === null || before.rollout === 0 || before.outcome !== null) return [];
  const rolloutRef: Rollout = { uid: policy.uid, rollout: before.rollout };
  const isRolloutOver = after.rollout !== before.rollout || after.outcome !== null;
  const { candidate } = before;
  // The candidate was dropped without becoming stable: it is rolled back, or superseded.
  const hasPassed =
    candidate === before.stable ? after.outcome === 'Succeeded' : after.stable === candidate;
  const isCandidateDropped = candidate !== null && after.candidate !== candidate && !hasPassed;
  const error =
    isCandidateDropped && after.rollout === before.rollout ? sayReasons(after.reasons) : null;
  const isWaveOver =
    candidate !== null &&
    (isRolloutOver || isCandidateDropped || after.waves.length > before.waves.length);
  const isStageOver = stage !== null && stageOf(after, stage, now) !== stage;
  return [
    ...(isStageOver ? [stageSpan(rolloutRef, stage, before, now)] : []),
    ...(before.waves.length > 0 && isWaveOver
      ? [...waveSpans(rolloutRef, situation, before, error), ...replaceSpans(input, before)]
      : []),
    ...(isRolloutOver ? rollbackSpans(rolloutRef, before, now) : []),
    ...(isRolloutOver ? [rolloutSpan(rolloutRef, input, before, now)] : []),
  ];
}

/** The span of the way back, if the rollout that has just ended had one. */
function rollbackSpans(rolloutRef: Rollout, before: Progress, now: Millis): readonly Span[] {
  const quarantineEntry = before.quarantined.findLast(({ rollout }) => rollout === before.rollout);
  if (before.candidate !== null || quarantineEntry === undefined) return [];
  return [
    {
      ...idsOf(rolloutRef, 'way back', 'rollout'),
      name: 'way back',
      start: quarantineEntry.at,
      end: now,
      fields: {},
      error: null,
    },
  ];
}

function stageSpan(
  rolloutRef: Rollout,
  { wave, reason, since }: Stage,
  { reasons }: Progress,
  now: Millis,
): Span {
  const fields = { 'fleetreload.because': sayReasons(reasons) };
  const ids = idsOf(rolloutRef, `${reason} ${since}`, wave === 0 ? 'rollout' : `wave ${wave}`);
  return { ...ids, name: reason, start: since, end: now, fields, error: null };
}

function rolloutSpan(
  rolloutRef: Rollout,
  { policy, after, change }: SpanInput,
  before: Progress,
  now: Millis,
): Span {
  const { namespace, name } = policy;
  const isSuperseded = after.rollout !== before.rollout;
  const outcome = isSuperseded ? 'Superseded' : after.outcome;
  const revision =
    before.candidate ??
    before.quarantined.findLast(({ rollout }) => rollout === before.rollout)?.revision;
  const message = isSuperseded
    ? `superseded by rollout ${after.rollout}`
    : sayReasons(after.reasons);
  const isHealthy = outcome === 'Succeeded' || outcome === 'Superseded';
  return {
    ...idsOf(rolloutRef, 'rollout', null),
    name: `rollout ${namespace}/${name}`,
    start: before.startedAt ?? now,
    end: now,
    fields: {
      [NAMESPACE]: namespace,
      'fleetreload.policy': name,
      'fleetreload.rollout': before.rollout,
      'fleetreload.revision': revision,
      ...(change !== undefined && { 'fleetreload.change': change }),
      'fleetreload.outcome': outcome ?? undefined,
      'fleetreload.because': message,
    },
    error: isHealthy ? null : message,
  };
}

function waveSpans(
  rolloutRef: Rollout,
  situation: Situation,
  before: Progress,
  error: string | null,
): readonly Span[] {
  const { now } = situation;
  const part: Part = `wave ${before.waves.length}`;
  const { candidate, bakeStartedAt } = before;
  const gates = bakeStartedAt === null ? [] : judgeGates(viewOf(situation, before));
  return [
    {
      ...idsOf(rolloutRef, part, 'rollout'),
      name: part,
      start: before.waves.at(-1)?.openedAt ?? now,
      end: now,
      fields: {
        'fleetreload.revision': candidate ?? undefined,
        'fleetreload.approved_by': before.waves.at(-1)?.approvedBy ?? undefined,
      },
      error,
    },
    ...gates.map(({ gate, kind, message }) => ({
      ...idsOf(rolloutRef, `${part} gate ${gate}`, part),
      name: `gate ${gate}`,
      start: bakeStartedAt ?? now,
      end: now,
      fields: { 'fleetreload.verdict': kind, 'fleetreload.because': message },
      error: kind === 'fail' ? message : null,
    })),
  ];
}

/** OpenTelemetry's standard attribute. The pod is not in the span's name, because trace stores index every name. */
const POD = 'k8s.pod.name';

/** The most pods with spans in a wave that replaces pods. A wave that reloads pods samples about as many. */
const MAX_PODS = 100;
/** A sidecar may report any duration. This is the limit if this leader did not send the assignment itself. */
const MAX_RELOAD_MS = 3_600_000;

/** `uid` is the policy's uid, and `pods` is its number of pods. `waves` are the waves that are open or passed. */
type PodInRollout = {
  readonly uid: string;
  readonly pods: number;
  readonly waves: readonly { readonly upTo: string | number }[];
  readonly pod: Named;
};
/** `askedAt`: when this leader sent the assignment. */
type AckedPod = PodInRollout & { readonly askedAt: Millis | undefined; readonly now: Millis };

/**
 * The spans of one pod's reload and its steps. Empty outside a rollout.
 * A pod that is not sampled has a span only if it refused, and no steps.
 */
export function reloadSpans(
  ackedPod: AckedPod,
  { attempt, revision, outcome, tookMs, stepsMs = {} }: Ack,
): readonly Span[] {
  const { uid, waves, askedAt, pod, now } = ackedPod;
  const { rollout, isBack } = parseAttempt(attempt);
  const hasSteps = isSampled(ackedPod);
  if (rollout === 0 || (outcome.kind === 'applied' && !hasSteps)) return [];
  const rolloutRef: Rollout = { uid, rollout };
  const spanKey = `${pod.uid} ${attempt}`;
  const reload: Span = {
    ...idsOf(rolloutRef, spanKey, isBack ? 'way back' : `wave ${Math.max(1, waves.length)}`),
    name: 'reload',
    start: askedAt ?? now - Math.min(tookMs ?? 0, MAX_RELOAD_MS),
    end: now,
    fields: {
      [NAMESPACE]: pod.namespace,
      [POD]: pod.name,
      'fleetreload.revision': revision,
      'fleetreload.attempt': attempt,
      'fleetreload.proof': outcome.kind === 'applied' ? outcome.proof : undefined,
    },
    error: outcome.kind === 'refused' ? outcome.because : null,
  };
  const steps = hasSteps ? reloadSteps(stepsMs, now) : [];
  return [
    reload,
    ...stepSpans(
      rolloutRef,
      spanKey,
      reload,
      steps,
      steps.findLast(({ name }) => name !== 'back')?.name,
    ),
  ];
}

/** The sidecar reports durations, so no two clocks are compared. The last step is taken to end when the ack arrived. */
function reloadSteps(stepsMs: StepsMs, now: Millis): readonly PodStep[] {
  const names = STEPS.filter((name) => stepsMs[name] !== undefined);
  return names.map((name, i) => ({
    name,
    end: names.slice(i + 1).reduce((end, later) => end - (stepsMs[later] ?? 0), now),
  }));
}

/** The `traceparent` header that puts the app's own spans below the reload's span. Null outside a rollout. */
export function traceparentOf(podInRollout: PodInRollout, attempt: Attempt): string | null {
  const { rollout } = parseAttempt(attempt);
  if (rollout === 0) return null;
  const { traceId, spanId } = idsOf(
    { uid: podInRollout.uid, rollout },
    `${podInRollout.pod.uid} ${attempt}`,
    null,
  );
  return `00-${traceId}-${spanId}-${isSampled(podInRollout) ? '01' : '00'}`;
}

/** Parses an attempt: `7.1`, or `7.r1` in a rollback. */
function parseAttempt(attempt: Attempt): { readonly rollout: number; readonly isBack: boolean } {
  const [, rollout, back] = /^([0-9]+)\.(r?)/.exec(attempt) ?? [];
  return { rollout: Number(rollout ?? 0), isBack: back === 'r' };
}

/** Samples about 100 of the pods that the open wave reaches, so a small canary is always sampled. Every leader picks the same pods. */
function isSampled({ pod, pods, waves }: PodInRollout): boolean {
  const reached = countReached(shareOf(String(waves.at(-1)?.upTo ?? '100%')), pods);
  return (
    Number.parseInt(hash('sha256', pod.uid, 'hex').slice(0, 8), 16) / 2 ** 32 < MAX_PODS / reached
  );
}

/** An old pod. `at`: when the leader first tried to replace it. */
type OldPod = Replacement & { readonly owner: string; readonly at: Millis };
/** The first pods that a wave has replaced. */
export type Replaced = {
  readonly rollout: number;
  readonly wave: number;
  readonly pods: readonly OldPod[];
};

/** Adds the pods that this reconcile replaces to those of the open wave. Null between rollouts. */
export function noteReplaced(
  before: Replaced | null,
  { progress, restarts }: Pick<Plan, 'progress' | 'restarts'>,
  { pods, now }: Situation,
): Replaced | null {
  const { rollout, waves, candidate } = progress;
  if (candidate === null) return null;
  const alreadyReplaced =
    before?.rollout === rollout && before.wave === waves.length ? before.pods : [];
  const added = (restarts?.replace ?? [])
    .filter(({ uid }) => !alreadyReplaced.some((pod) => pod.uid === uid))
    .slice(0, MAX_PODS - alreadyReplaced.length)
    .map((it) => ({ ...it, owner: pods.find(({ uid }) => uid === it.uid)?.owner ?? '', at: now }));
  return { rollout, wave: waves.length, pods: [...alreadyReplaced, ...added] };
}

export type Replacing = {
  readonly policy: Named;
  readonly situation: Situation;
  /** The result of `noteReplaced` in the previous reconcile. */
  readonly replaced: Replaced | null;
  /** The pods, by uid. */
  readonly pods: ReadonlyMap<string, { readonly scheduledAt?: Millis }>;
};

/** The spans of the pods that the last wave of `progress` created, each until it was Ready. Pods that are not Ready are sampled first. */
export function replaceSpans(
  { policy, situation, replaced, pods }: Replacing,
  progress: Progress,
): readonly Span[] {
  const { pods: targetPods, now } = situation;
  const { rollout, candidate, waves } = progress;
  const rolloutRef: Rollout = { uid: policy.uid, rollout };
  const openedAt = waves.at(-1)?.openedAt ?? now;
  const newPods = targetPods
    .filter(
      ({ pin, bornAt }) =>
        pin?.on?.includes(candidate ?? '') === true && bornAt >= wholeSecond(openedAt),
    )
    .toSorted((a, b) => a.bornAt - b.bornAt);
  const predecessors = pairPods(newPods, replaced?.pods ?? []);
  const sampled = newPods.toSorted((a, b) => Number(a.ready) - Number(b.ready)).slice(0, MAX_PODS);
  return sampled.flatMap(({ uid, name, bornAt, pin, ready }) => {
    const old = predecessors.get(uid);
    const start = old?.at ?? Math.max(bornAt, openedAt);
    const spanKey = `${uid} wave ${waves.length}`;
    const replace: Span = {
      ...idsOf(rolloutRef, spanKey, `wave ${waves.length}`),
      name: 'replace',
      start,
      end: Math.max(start, pin?.firstReadyAt ?? now),
      fields: {
        [NAMESPACE]: policy.namespace,
        [POD]: name,
        'fleetreload.replaces': old?.pod,
        'fleetreload.way': old?.way,
      },
      error: ready ? null : (pin?.trouble?.message ?? 'not Ready'),
    };
    // The end time of each step. The eviction of the old pod ends when the new pod is created.
    const times = {
      evict: old && bornAt,
      scheduled: pods.get(uid)?.scheduledAt,
      started: pin?.begunAt,
      ready: pin?.firstReadyAt,
    };
    const allSteps = Object.entries(times).map(([step, end]) => ({ name: step, end: end ?? null }));
    const lastFinishedIndex = allSteps.findLastIndex(({ end }) => end !== null);
    // A pod that never was Ready is still in the step after its last finished one. The pod exists, so that step is never `evict`.
    const currentStep = allSteps[Math.max(1, lastFinishedIndex + 1)];
    const steps = allSteps.flatMap((step) =>
      step.end !== null || step === currentStep ? { name: step.name, end: step.end ?? now } : [],
    );
    return [replace, ...stepSpans(rolloutRef, spanKey, replace, steps, currentStep?.name)];
  });
}

/**
 * Maps the uid of a new pod to the pod that it replaces. In a StatefulSet both have the same name.
 * Other pods of one owner are paired in order.
 */
function pairPods(
  newPods: readonly TargetPod[],
  oldPods: readonly OldPod[],
): ReadonlyMap<string, OldPod> {
  const unpaired = new Set(oldPods);
  const pairs = new Map<string, OldPod>();
  for (const { uid, name, bornAt, owner: ownerOfNew, ordinal } of newPods) {
    const isPredecessor = ({ owner, pod, at }: OldPod) =>
      owner === ownerOfNew && (ordinal === undefined || pod === name) && wholeSecond(at) <= bornAt;
    const old = unpaired.values().find(isPredecessor);
    if (old === undefined) continue;
    unpaired.delete(old);
    pairs.set(uid, old);
  }
  return pairs;
}

/** Kubernetes tells the times of a pod in whole seconds. */
function wholeSecond(at: Millis): Millis {
  return Math.floor(at / 1000) * 1000;
}

type PodStep = { readonly name: string; readonly end: Millis };

/**
 * Each step begins where the one before ended, and stays inside `parent`, whatever a sidecar or a node's clock says.
 * `failedStep` gets the parent's error.
 */
function stepSpans(
  rolloutRef: Rollout,
  spanKey: string,
  parent: Span,
  steps: readonly PodStep[],
  failedStep?: string,
): readonly Span[] {
  const spans: Span[] = [];
  for (const { name, end } of steps) {
    const start = spans.at(-1)?.end ?? parent.start;
    const ids = { ...idsOf(rolloutRef, `${spanKey} ${name}`, null), parentId: parent.spanId };
    const error = name === failedStep ? parent.error : null;
    spans.push({
      ...ids,
      name,
      start,
      end: Math.max(start, Math.min(end, parent.end)),
      fields: {},
      error,
    });
  }
  return spans;
}
