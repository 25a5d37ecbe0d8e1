/**
 * Builds the trace of a rollout. A span is created only when it ends, by comparing the progress
 * before and after a reconcile.
 */

import { hash } from 'node:crypto';
import { codeOf, sayReasons } from '../../../lib/model/reasons.ts';
import type { Millis, Progress, Situation } from '../../../lib/model/situation.ts';
import { judgeGates } from '../../plan/judge/index.ts';
import { viewOf } from '../../plan/steps/index.ts';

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

/** A rollout, by the policy's uid and the rollout's number. */
type Rollout = { readonly uid: string; readonly rollout: number };

/** Parts of a rollout that have spans below them. */
type Part = 'rollout' | 'rollback' | `wave ${number}`;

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
type SpanInput = {
  readonly policy: { readonly uid: string; readonly namespace: string; readonly name: string };
  readonly situation: Situation;
  readonly after: Progress;
  readonly stage: Stage | null;
  readonly change?: string | undefined;
};

/**
 * A period in which a rollout has one reason, such as Baking. `wave` is the open wave from 1, or 0
 * before the first.
 */
export type Stage = {
  readonly rollout: number;
  readonly wave: number;
  readonly reason: string;
  readonly since: Millis;
};

/**
 * The current stage: `before` itself if nothing changed, and null between rollouts. A new leader
 * counts from its first reconcile.
 */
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

/**
 * The spans that ended in this reconcile: a stage, a wave with its gates, the rollback, or the
 * rollout.
 */
export function rolloutSpans(input: SpanInput): readonly Span[] {
  const { policy, situation, after, stage } = input;
  const { progress: before, now } = situation;
  if (before === null || before.rollout === 0 || before.outcome !== null) return [];
  const step: Step = { ...input, before, now, uid: policy.uid, rollout: before.rollout };
  const isRolloutOver = after.rollout !== before.rollout || after.outcome !== null;
  const isDropped = isCandidateDropped(before, after);
  const hasFailed = isDropped && after.rollout === before.rollout;
  const error = hasFailed ? sayReasons(after.reasons) : null;
  const hadOpenWave = before.candidate !== null && before.waves.length > 0;
  const hasNextWaveOpened = after.waves.length > before.waves.length;
  const isWaveOver = hadOpenWave && (isRolloutOver || isDropped || hasNextWaveOpened);
  const isStageOver = stage !== null && stageOf(after, stage, now) !== stage;

  const spans: Span[] = [];
  if (isStageOver) spans.push(stageSpan(step, stage));
  if (isWaveOver) spans.push(...waveSpans(step, error));
  if (isRolloutOver) spans.push(...rollbackSpans(step), rolloutSpan(step));
  return spans;
}

/** One reconcile of a rollout that was in progress before it. */
type Step = SpanInput & Rollout & { readonly before: Progress; readonly now: Millis };

/** Whether the candidate was given up without becoming stable: it is rolled back, or superseded. */
function isCandidateDropped({ candidate, stable }: Progress, after: Progress): boolean {
  if (candidate === null || after.candidate === candidate) return false;
  const keepsContent = candidate === stable;
  const hasPassed = keepsContent ? after.outcome === 'Succeeded' : after.stable === candidate;
  return !hasPassed;
}

/** The span of the rollback, if the rollout that has just ended had one. */
function rollbackSpans(step: Step): readonly Span[] {
  const { before, now } = step;
  const quarantineEntry = before.quarantined.findLast(({ rollout }) => rollout === before.rollout);
  if (before.candidate !== null || quarantineEntry === undefined) return [];
  const ids = idsOf(step, 'rollback', 'rollout');
  return [
    { ...ids, name: 'rollback', start: quarantineEntry.at, end: now, fields: {}, error: null },
  ];
}

function stageSpan(step: Step, { wave, reason, since }: Stage): Span {
  const fields = { 'fleetreload.message': sayReasons(step.before.reasons) };
  const ids = idsOf(step, `${reason} ${since}`, wave === 0 ? 'rollout' : `wave ${wave}`);
  return { ...ids, name: reason, start: since, end: step.now, fields, error: null };
}

function rolloutSpan(step: Step): Span {
  const { before, after, change, now } = step;
  const { namespace, name } = step.policy;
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
    ...idsOf(step, 'rollout', null),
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
      'fleetreload.message': message,
    },
    error: isHealthy ? null : message,
  };
}

function waveSpans(step: Step, error: string | null): readonly Span[] {
  const { situation, before, now } = step;
  const part: Part = `wave ${before.waves.length}`;
  const { candidate, bakeStartedAt } = before;
  const gates = bakeStartedAt === null ? [] : judgeGates(viewOf(situation, before));
  return [
    {
      ...idsOf(step, part, 'rollout'),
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
      ...idsOf(step, `${part} gate ${gate}`, part),
      name: `gate ${gate}`,
      start: bakeStartedAt ?? now,
      end: now,
      fields: { 'fleetreload.verdict': kind, 'fleetreload.message': message },
      error: kind === 'fail' ? message : null,
    })),
  ];
}
