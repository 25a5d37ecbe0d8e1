import { countPods } from '../../../lib/policy/status.ts';
import { codeOf, type ReasonCode } from '../../plan/reasons.ts';
import type { GateVerdict, Millis, Outcome, Plan, Progress, Revision, Situation, TargetPod } from '../../plan/situation.ts';
import type { ObservedEdit } from '../../plan/progress.ts';
import { startedPods } from '../../plan/pods/state.ts';
import { progressDeadline } from '../../plan/steps/wave.ts';
import { Counter, Gauge, type Registry } from 'prom-client';

/** The values of one policy's metrics after a reconcile. */
export type Standing = {
  readonly stable: Revision | null;
  readonly phase: Progress['phase'];
  readonly reason: ReasonCode;
  readonly outcome: Outcome | null;
  readonly revisionsRunning: number;
  /** Since when the pods run more than one revision. Null while they run the same. */
  readonly skewedSince: Millis | null;
  readonly lastStepAt: Millis | null;
  readonly pods: ReturnType<typeof countPods>;
  readonly gates: readonly GateVerdict[];
  /** The edits that the policy saw with `mode: Observe`. */
  readonly edits: readonly ObservedEdit[];
  /** New pods would start on an edit that was refused. */
  readonly isRefusalLive: boolean;
};

export function standingOf(situation: Situation, { progress, assignments, gates }: Plan): Standing {
  const { pods } = situation;
  const { revisions, since } = skewOf(pods);
  const { stable, phase, reasons, outcome } = progress;
  return {
    stable,
    phase,
    reason: codeOf(reasons),
    outcome,
    revisionsRunning: revisions,
    skewedSince: since,
    lastStepAt: lastStepOf(situation, progress),
    pods: countPods({ pods, assignments, progress }),
    gates,
    edits: progress.edits.filter(({ isFirst }) => !isFirst),
    isRefusalLive: reasons.some((it) => it.reason === 'RefusedEditLive'),
  };
}

/**
 * The number of revisions that started pods run, and the time when the second of them first appeared.
 * Both come from the pods' reports, so the next leader gets the same values. Pods without a report are ignored.
 *
 * Example: all pods run r1 since 9:00, and a canary runs r2 since 10:00. The result is 2, since 10:00, until the last pod has r2.
 */
export function skewOf(pods: readonly TargetPod[]): { readonly revisions: number; readonly since: Millis | null } {
  const firstSeenAt = new Map<string, Millis>();
  for (const { running } of startedPods(pods)) {
    if (running === null || running.revision === null) continue;
    firstSeenAt.set(running.revision, Math.min(running.at, firstSeenAt.get(running.revision) ?? running.at));
  }
  const [, secondFirstSeenAt = null] = [...firstSeenAt.values()].toSorted((a, b) => a - b);
  return { revisions: firstSeenAt.size, since: secondFirstSeenAt };
}

/**
 * The time of the last progress. In a rollout, the deadline counts from this time, so a bake does not look like a standstill.
 * Between rollouts, it is when the last pod applied, or when the rollback began. Null if there are no started pods.
 */
export function lastStepOf(situation: Situation, progress: Progress): Millis | null {
  const { policy, pods } = situation;
  const { candidate, stableSince, quarantined } = progress;
  if (candidate !== null) {
    const deadline = progressDeadline({ ...situation, progress }, candidate);
    return deadline === null ? null : deadline - policy.deadlineMs;
  }
  const started = startedPods(pods);
  if (started.length === 0) return null;
  const applied = started.map(({ running }) => running?.at ?? 0);
  return applied.reduce((last, at) => Math.max(last, at), Math.max(stableSince ?? 0, quarantined.at(-1)?.at ?? 0));
}

/** Lists all members of a string union, and the compiler checks that none is missing. So a label's series can be removed without a search. */
export function membersOf<T extends string>(members: Readonly<Record<T, true>>): readonly T[] {
  return Object.keys(members) as T[];
}

const LABELS = ['namespace', 'policy'] as const;
const VERDICTS = membersOf<GateVerdict['kind']>({ pass: true, wait: true, fail: true, unknown: true, pause: true });
const STATES = membersOf<keyof Standing['pods']>({
  total: true,
  managed: true,
  connected: true,
  assigned: true,
  applied: true,
  confirmed: true,
  unknown: true,
  refused: true,
  ready: true,
});

const RESULTS = ['stopped', 'passed', 'unknown'] as const;

/** Classifies an edit that a policy with `mode: Observe` saw: a wave would have stopped it, its pods got Ready, or nobody can tell. */
function resultOf({ wave, message, ready }: Standing['edits'][number]): (typeof RESULTS)[number] {
  if (wave !== null) return 'stopped';
  return message === null && ready > 0 ? 'passed' : 'unknown';
}

/** The gauges of each policy, as of its last reconcile. */
export function policyMetrics(registry: Registry, now: () => number) {
  const registers = [registry];
  /** By policy: since when its pods are on different revisions. */
  const skewed = new Map<string, { readonly namespace: string; readonly policy: string; readonly since: number | null }>();

  const version = new Gauge({
    name: 'current_config_version',
    help: 'The stable revision of a policy, as a label; always 1. Leader only.',
    labelNames: [...LABELS, 'version'] as const,
    registers,
  });
  const phase = new Gauge({
    name: 'policy_phase',
    help: 'The phase of a policy and the outcome of its last rollout, as labels; always 1. Without an outcome while one is under way. Leader only.',
    labelNames: [...LABELS, 'phase', 'outcome'] as const,
    registers,
  });
  const reason = new Gauge({
    name: 'policy_reason',
    help: 'Why a policy has its phase, as a code in a label; always 1. docs/reference/conditions.md lists the codes. Leader only.',
    labelNames: [...LABELS, 'reason'] as const,
    registers,
  });
  const revisions = new Gauge({
    name: 'config_revisions_running',
    help: 'Revisions that started pods run: 1 at rest, 2 in a canary. Leader only.',
    labelNames: LABELS,
    registers,
  });
  const skew = new Gauge({
    name: 'config_skew_seconds',
    help: 'For how long started pods have not all been on one revision; 0 while they are. Leader only.',
    labelNames: LABELS,
    registers,
    collect() {
      for (const { namespace, policy, since } of skewed.values())
        this.set({ namespace, policy }, since === null ? 0 : Math.max(0, now() - since) / 1000);
    },
  });
  const pods = new Gauge({
    name: 'fleet_members',
    help: 'Pods, as in status.pods. The states overlap: do not add them up. total less managed take no part. Leader only.',
    labelNames: [...LABELS, 'state'] as const,
    registers,
  });
  const refusal = new Gauge({
    name: 'refused_edit_live',
    help: '1 while the live sources of a policy have an edit that was refused, and no webhook answers: new pods start on it. Leader only.',
    labelNames: LABELS,
    registers,
  });
  const edits = new Gauge({
    name: 'observed_edits',
    help: 'Edits of the last 30 days that a policy with mode: Observe has seen. stopped: a wave would have stopped it. passed: its pods got Ready. unknown: no pod started on it, or nobody can tell. Leader only.',
    labelNames: [...LABELS, 'result'] as const,
    registers,
  });
  const step = new Gauge({
    name: 'rollout_step_timestamp_seconds',
    help: 'The last step of a rollout or of a pod; while a wave bakes, the end of the bake. Leader only.',
    labelNames: LABELS,
    registers,
  });
  const verdicts = new Counter({
    name: 'gate_verdicts_total',
    help: 'Verdicts of measured gates, each counted once as it comes: pass, wait, fail, unknown or pause. Leader only.',
    labelNames: [...LABELS, 'gate', 'verdict'] as const,
    registers,
  });
  const versions = createInfoGauge(version);
  const phases = createInfoGauge(phase);
  const reasons = createInfoGauge(reason);
  const gates = createGateVerdicts(
    (labels) => verdicts.inc(labels),
    (policyLabels, gate) => VERDICTS.forEach((verdict) => verdicts.remove({ ...policyLabels, gate, verdict })),
  );

  return {
    setPolicy: (namespace: string, policy: string, standing: Standing) => {
      const policyLabels = { namespace, policy };
      versions.set(policyLabels, standing.stable === null ? null : { version: standing.stable });
      phases.set(policyLabels, { phase: standing.phase, outcome: standing.outcome ?? '' });
      reasons.set(policyLabels, { reason: standing.reason });
      revisions.set(policyLabels, standing.revisionsRunning);
      refusal.set(policyLabels, standing.isRefusalLive ? 1 : 0);
      for (const result of RESULTS)
        if (standing.edits.length === 0) edits.remove({ ...policyLabels, result });
        else edits.set({ ...policyLabels, result }, standing.edits.filter((edit) => resultOf(edit) === result).length);
      skewed.set(`${namespace}/${policy}`, { ...policyLabels, since: standing.skewedSince });
      for (const state of STATES) pods.set({ ...policyLabels, state }, standing.pods[state] ?? 0);
      if (standing.lastStepAt === null) step.remove(policyLabels);
      else step.set(policyLabels, standing.lastStepAt / 1000);
      gates.update(policyLabels, standing.gates);
    },
    isKnown: (namespace: string, policy: string) => skewed.has(`${namespace}/${policy}`),
    gone: (namespace: string, policy: string) => {
      const policyLabels = { namespace, policy };
      skewed.delete(`${namespace}/${policy}`);
      versions.set(policyLabels, null);
      phases.set(policyLabels, null);
      reasons.set(policyLabels, null);
      for (const gauge of [revisions, refusal, skew, step]) gauge.remove(policyLabels);
      for (const state of STATES) pods.remove({ ...policyLabels, state });
      for (const result of RESULTS) edits.remove({ ...policyLabels, result });
      gates.gone(policyLabels);
    },
    /** Resets the gauges when the leadership ends. */
    forget: () => {
      skewed.clear();
      versions.reset();
      phases.reset();
      reasons.reset();
      gates.reset();
      for (const gauge of [revisions, refusal, edits, skew, pods, step]) gauge.reset();
    },
  };
}

type Policy = { readonly namespace: string; readonly policy: string };
type Labels = Policy & { readonly gate: string; readonly verdict: string };

/** The most gate names with series for one policy. Each new name creates new series. */
const MAX_GATE_NAMES = 32;

/** Counts a gate's verdict each time it changes. Nothing is measured between two bakes, so the next bake counts again. */
function createGateVerdicts(count: (labels: Labels) => void, remove: (policy: Policy, gate: string) => void) {
  const lastVerdicts = new Map<string, ReadonlyMap<string, string>>();
  /** By policy: the gates that have series. The one that was counted longest ago is first. */
  const gatesWithSeries = new Map<string, Set<string>>();
  return {
    update: (policy: Policy, gates: readonly GateVerdict[]) => {
      const key = keyOf(policy);
      const before = lastVerdicts.get(key);
      for (const { gate, kind } of gates) {
        if (before?.get(gate) === kind) continue;
        const names = gatesWithSeries.get(key) ?? new Set();
        names.delete(gate);
        gatesWithSeries.set(key, names.add(gate));
        const [oldest = ''] = names;
        if (names.size > MAX_GATE_NAMES && names.delete(oldest)) remove(policy, oldest);
        count({ ...policy, gate, verdict: kind });
      }
      if (gates.length === 0) lastVerdicts.delete(key);
      else lastVerdicts.set(key, new Map(gates.map(({ gate, kind }) => [gate, kind])));
    },
    gone: (policy: Policy) => {
      const key = keyOf(policy);
      for (const gate of gatesWithSeries.get(key) ?? []) remove(policy, gate);
      lastVerdicts.delete(key);
      gatesWithSeries.delete(key);
    },
    reset: () => lastVerdicts.clear(),
  };
}

function keyOf({ namespace, policy }: Policy): string {
  return `${namespace}/${policy}`;
}

/** Wraps a gauge whose value is in a label. Each policy has one series, and a new series replaces the old one. */
function createInfoGauge<L extends string>(gauge: Pick<Gauge<L>, 'set' | 'remove' | 'reset'>) {
  const last = new Map<string, Record<string, string>>();
  return {
    set: (policy: Policy, values: Readonly<Record<string, string>> | null) => {
      const key = keyOf(policy);
      const before = last.get(key);
      const labels = values && { ...policy, ...values };
      if (before !== undefined && JSON.stringify(before) !== JSON.stringify(labels)) gauge.remove(before as Record<L, string>);
      if (labels === null) return void last.delete(key);
      last.set(key, labels);
      gauge.set(labels as Record<L, string>, 1);
    },
    reset: () => {
      last.clear();
      gauge.reset();
    },
  };
}
