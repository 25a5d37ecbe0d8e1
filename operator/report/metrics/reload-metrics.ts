import { Counter, Histogram, type Registry } from 'prom-client';
import type { Acknowledged, Outcome } from '../../plan/situation.ts';
import type { Proof } from '../../../lib/protocol/protocol.ts';
import { membersOf } from './policy-metrics.ts';

/**
 * A `Proof` says how the sidecar knows that the app has the revision. For example, `Confirmed` means that the app's answer was verified.
 */
type Reason = Proof | 'refused';

const LABELS = ['namespace', 'policy', 'reason'] as const;
const REASONS = membersOf<Reason>({ Delivered: true, Confirmed: true, Booted: true, Adopted: true, refused: true });
const OUTCOMES = membersOf<Outcome>({ Succeeded: true, RolledBack: true, RollbackFailed: true, Superseded: true, Aborted: true });
const ACTIONS = membersOf<Acknowledged['verb']>({ abort: true, pause: true, promote: true, approve: true });
const RESULTS = ['taken', 'refused'] as const;

/** `reload_*` count the reloads of pods, and `rollouts_total` counts rollouts. `reason` comes from a fixed list. */
export function reloadMetrics(registry: Registry) {
  const registers = [registry];
  const total = new Counter({
    name: 'reload_total',
    help: 'Reloads of pods that ended; reason is the proof, or refused. Leader only.',
    labelNames: LABELS,
    registers,
  });
  const success = new Counter({
    name: 'reload_success_total',
    help: 'Reloads that a pod applied; reason is the proof. Leader only.',
    labelNames: LABELS,
    registers,
  });
  const failure = new Counter({
    name: 'reload_failure_total',
    help: 'Reloads that a pod refused. Leader only.',
    labelNames: LABELS,
    registers,
  });
  const duration = new Histogram({
    name: 'reload_duration_seconds',
    help: 'From the handle fired to the proof, as the sidecar measured it. Leader only.',
    labelNames: ['namespace', 'policy'] as const,
    buckets: [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
    registers,
  });
  const rollouts = new Counter({
    name: 'rollouts_total',
    help: 'Rollouts that ended, by their outcome. Leader only.',
    labelNames: ['namespace', 'policy', 'outcome'] as const,
    registers,
  });
  const actions = new Counter({
    name: 'verbs_total',
    help: 'Actions that people requested for rollouts: taken, or refused. Leader only.',
    labelNames: ['namespace', 'policy', 'verb', 'result'] as const,
    registers,
  });

  return {
    /** A pod's reload ended. `reason` is the proof, or `refused`; `tookMs` is null if the app was not told to reload. */
    reloaded: (namespace: string, policy: string, isApplied: boolean, reason: Reason, tookMs: number | null) => {
      total.inc({ namespace, policy, reason });
      (isApplied ? success : failure).inc({ namespace, policy, reason });
      if (tookMs !== null) duration.observe({ namespace, policy }, tookMs / 1000);
    },
    rolledOut: (namespace: string, policy: string, outcome: Outcome) => rollouts.inc({ namespace, policy, outcome }),
    /** Prometheus sees no increase in a series that begins at 1, so it would miss the first rollout. */
    beginAtZero: (namespace: string, policy: string) => {
      for (const outcome of OUTCOMES) rollouts.inc({ namespace, policy, outcome }, 0);
    },
    acknowledged: (namespace: string, policy: string, { verb, refused }: Acknowledged) =>
      actions.inc({ namespace, policy, verb, result: refused === null ? 'taken' : 'refused' }),
    gone: (namespace: string, policy: string) => {
      for (const reason of REASONS) for (const metric of [total, success, failure]) metric.remove({ namespace, policy, reason });
      duration.remove({ namespace, policy });
      for (const outcome of OUTCOMES) rollouts.remove({ namespace, policy, outcome });
      for (const verb of ACTIONS) for (const result of RESULTS) actions.remove({ namespace, policy, verb, result });
    },
  };
}
