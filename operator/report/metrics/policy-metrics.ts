/** The Prometheus metrics that have a series for each policy. */

import type { Counter } from 'prom-client';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { Outcome as OutcomeField } from '../../../crds/rollout.ts';
import type { Metered, MetricName } from '../../../lib/http/endpoints.ts';
import type {
  Acknowledged,
  GateVerdict,
  Millis,
  Outcome,
  Plan,
  Progress,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { PROOFS, type Proof } from '../../../lib/protocol/protocol.ts';
import { progressDeadline } from '../../plan/judge/index.ts';
import { startedPods } from '../../plan/pods/index.ts';
import { hasCandidate } from '../../plan/state/index.ts';
import { snapshotOf } from '../../plan/steps/index.ts';

/** The values of one policy's metrics after a reconcile. */
export type PolicySnapshot = ReturnType<typeof takeSnapshot>;
type LabelledSnapshot = PolicySnapshot & { readonly labels: Policy };

/** Only the alert for a long pause fires while a namespace is switched off. */
export const SWITCHED_OFF: PolicySnapshot = {
  stable: null,
  phase: 'Paused',
  reason: 'SwitchedOff',
  outcome: null,
  revisionsRunning: 0,
  skewedSince: null,
  lastStepAt: null,
  pods: {},
  gates: [],
  edits: [],
  findings: {},
  isRefusalLive: false,
  fleet: undefined,
};

export function takeSnapshot(
  situation: Situation,
  { progress, gates, fleet }: Plan,
  status: ReloadPolicyStatus,
) {
  const { revisions, since } = skewOf(situation.pods);
  const { phase = 'Progressing', conditions = [] } = status;
  const pods: Partial<NonNullable<ReloadPolicyStatus['pods']>> = status.pods ?? {};
  const { stable, reasons, outcome } = progress;
  return {
    stable,
    phase,
    reason: conditions.find(({ type }) => type === 'Ready')?.reason ?? '',
    outcome,
    revisionsRunning: revisions,
    /** Since when the pods run more than one revision. Null while they run the same. */
    skewedSince: since,
    lastStepAt: lastStepOf(situation, progress),
    pods,
    gates,
    /** The edits that the policy saw with `mode: Observe`. */
    edits: progress.edits.filter(({ isFirst }) => !isFirst) as Progress['edits'],
    findings: findingTimes(progress),
    /** New pods would start on an edit that was refused. */
    isRefusalLive: reasons.some((it) => it.reason === 'RefusedEditLive'),
    fleet,
  };
}

/** By finding: when a wave last passed with it. A change that has failed has its own alerts. */
function findingTimes({ waves, candidate, outcome }: Progress): Readonly<Record<string, Millis>> {
  if (candidate === null && outcome !== 'Succeeded') return {};
  return Object.fromEntries(
    waves.flatMap(({ finding, passedAt }) => (finding && passedAt ? [[finding, passedAt]] : [])),
  );
}

/**
 * The number of revisions that started pods run, and the time when the second of them first
 * appeared. Both come from the pods' reports, so the next leader gets the same values. Pods without
 * a report are ignored.
 *
 * Example: all pods run r1 since 9:00, and a canary runs r2 since 10:00. The result is 2, since
 * 10:00, until the last pod has r2.
 */
export function skewOf(pods: readonly TargetPod[]) {
  const firstSeenAt = new Map<string, Millis>();
  for (const { running } of startedPods(pods)) {
    if (running === null || running.revision === null) continue;
    firstSeenAt.set(
      running.revision,
      Math.min(running.at, firstSeenAt.get(running.revision) ?? running.at),
    );
  }
  const [, secondFirstSeenAt = null] = [...firstSeenAt.values()].toSorted((a, b) => a - b);
  return { revisions: firstSeenAt.size, since: secondFirstSeenAt };
}

/**
 * When the policy last made progress. In a rollout, this is the time from which the progress
 * deadline counts. During a bake that is the bake's end, so a bake does not look like a stall.
 * Between rollouts, it is when the last pod applied a revision, or when the rollback began. Null if
 * there are no started pods.
 */
export function lastStepOf(situation: Situation, progress: Progress): Millis | null {
  const { policy, pods } = situation;
  const { candidate, stableSince, quarantined } = progress;
  if (candidate !== null) {
    const snapshot = snapshotOf(situation, progress);
    const deadline = hasCandidate(snapshot) ? progressDeadline(snapshot) : null;
    return deadline === null ? null : deadline - policy.deadlineMs;
  }
  const started = startedPods(pods);
  if (started.length === 0) return null;
  const applied = started.map(({ running }) => running?.at ?? 0);
  return applied.reduce(
    (last, at) => Math.max(last, at),
    Math.max(stableSince ?? 0, quarantined.at(-1)?.at ?? 0),
  );
}

type Policy = { readonly namespace: string; readonly policy: string };

const LABELS = ['namespace', 'policy'] as const;
/** The most gate names with series for one policy. Each new name creates new series. */
const MAX_GATE_NAMES = 32;

const RESULTS = ['stopped', 'passed', 'unknown'] as const;

/**
 * Classifies an edit that a policy with `mode: Observe` saw: a wave would have stopped it, its pods
 * got Ready, or nobody can tell.
 */
function resultOf({
  wave,
  message,
  ready,
}: PolicySnapshot['edits'][number]): (typeof RESULTS)[number] {
  if (wave !== null) return 'stopped';
  return message === null && ready > 0 ? 'passed' : 'unknown';
}

/** The metrics of each policy. Gauges show its last reconcile. Only the leader has any series. */
export function policyMetrics(metered: Metered, now: () => number) {
  const snapshots = new Map<string, LabelledSnapshot>();
  policyGauges(metered, snapshots, now);
  const { beginAtZero, countVerdict, remove, ...counters } = policyCounters(metered);
  return {
    ...counters,
    setPolicy: (namespace: string, policy: string, snapshot: PolicySnapshot) => {
      const labels = { namespace, policy };
      const before = snapshots.get(`${namespace}/${policy}`);
      if (before === undefined) beginAtZero(labels);
      // A verdict counts each time it changes. Nothing is measured between two bakes, so the next
      // bake counts again.
      for (const verdict of snapshot.gates)
        if (!before?.gates.some(({ gate, kind }) => gate === verdict.gate && kind === verdict.kind))
          countVerdict(labels, verdict);
      snapshots.set(`${namespace}/${policy}`, { ...snapshot, labels });
    },
    /**
     * Removes the series of a deleted policy. Otherwise they would pile up in a cluster that
     * creates and deletes policies all day.
     */
    gone: (namespace: string, policy: string) => {
      snapshots.delete(`${namespace}/${policy}`);
      remove({ namespace, policy });
    },
    /** Removes the gauges when the leadership ends. Counters stay. */
    forget: () => snapshots.clear(),
  };
}

/**
 * One series of a policy's gauge: its value, and its labels beside the policy's. A null value has
 * no series.
 */
type Sample = readonly [value: number | null, labels?: Readonly<Record<string, string>>];

type PolicyGauge = {
  readonly labelNames?: readonly string[];
  readonly help: string;
  readonly samplesOf: (snapshot: PolicySnapshot, now: () => number) => readonly Sample[];
};

const GAUGES: Partial<Record<MetricName, PolicyGauge>> = {
  current_config_version: {
    labelNames: ['version'],
    help: 'The stable revision of a policy, as a label; always 1.',
    samplesOf: ({ stable }) => (stable === null ? [] : [[1, { version: stable }]]),
  },
  fleetreload_policy_phase: {
    labelNames: ['phase', 'outcome'],
    help: 'The phase of a policy and the outcome of its last rollout, as labels; always 1. Without an outcome while one is under way.',
    samplesOf: ({ phase, outcome }) => [[1, { phase, outcome: outcome ?? '' }]],
  },
  fleetreload_policy_reason: {
    labelNames: ['reason'],
    help: 'Why a policy has its phase, as a code in a label; always 1. docs/reference/conditions.md lists the codes.',
    samplesOf: ({ reason }) => [[1, { reason }]],
  },
  fleetreload_config_revisions_running: {
    help: 'Revisions that started pods run: 1 at rest, 2 in a canary.',
    samplesOf: (it) => [[it.revisionsRunning]],
  },
  fleetreload_config_skew_seconds: {
    help: 'For how long started pods have not all been on one revision; 0 while they are.',
    samplesOf: ({ skewedSince }, now) => [
      [skewedSince === null ? 0 : Math.max(0, now() - skewedSince) / 1000],
    ],
  },
  fleetreload_fleet_pods: {
    labelNames: ['state'],
    help: 'Pods, as in status.pods. The states overlap: do not add them up.',
    samplesOf: ({ pods }) => Object.entries(pods).map(([state, count]) => [count ?? 0, { state }]),
  },
  fleetreload_fleet_wait_seconds: {
    labelNames: ['fleet', 'rule'],
    help: 'For how long a policy has been waiting for its fleet. The rule is Queue, or Stop if a person has to act. Absent unless it waits.',
    samplesOf: ({ fleet }, now) => {
      if (!fleet?.waits) return [];
      const { rule, since } = fleet.waits;
      return [[Math.max(0, now() - since) / 1000, { fleet: fleet.name, rule }]];
    },
  },
  fleetreload_finding_timestamp_seconds: {
    labelNames: ['finding'],
    help: 'When a wave of the last rollout passed with MoreErrors, HigherLatency or a NewLogLine. Absent after a rollback.',
    samplesOf: ({ findings }) =>
      Object.entries(findings).map(([finding, at]) => [at / 1000, { finding }]),
  },
  fleetreload_refused_edit_live: {
    help: '1 while the live sources of a policy have an edit that was refused, and no webhook answers: new pods start on it.',
    samplesOf: (it) => [[Number(it.isRefusalLive)]],
  },
  fleetreload_observed_edits: {
    labelNames: ['result'],
    help: 'Edits of the last 30 days that a policy with mode: Observe has seen. stopped: a wave would have stopped it. passed: its pods became Ready. unknown: no pod started on it, or nobody can tell.',
    samplesOf: ({ edits }) =>
      edits.length === 0
        ? []
        : RESULTS.map((result) => [
            edits.filter((edit) => resultOf(edit) === result).length,
            { result },
          ]),
  },
  fleetreload_rollout_step_timestamp_seconds: {
    help: 'The last step of a rollout or of a pod; while a wave bakes, the end of the bake.',
    samplesOf: ({ lastStepAt }) => [[lastStepAt && lastStepAt / 1000]],
  },
};

function policyGauges(
  { gauge }: Metered,
  snapshots: ReadonlyMap<string, LabelledSnapshot>,
  now: () => number,
): void {
  const rows = Object.entries(GAUGES) as [MetricName, PolicyGauge][];
  for (const [name, { labelNames = [], help, samplesOf }] of rows) {
    const metric = gauge(name, [...LABELS, ...labelNames], `${help} Leader only.`);
    // prom-client caches this field by identity, and makes a new one for each series that lacks it.
    const sharedLabels = {};
    const getEmpty = metric.get.bind(metric);
    // The series are computed at each scrape. `metric.set` would hash and store each of them, and
    // 5,000 policies have 90,000.
    metric.get = async () => ({
      ...(await getEmpty()),
      values: [...snapshots.values()].flatMap((snapshot) =>
        samplesOf(snapshot, now).flatMap(([value, labels]) =>
          value === null ? [] : { value, labels: { ...snapshot.labels, ...labels }, sharedLabels },
        ),
      ),
    });
  }
}

/** Returns a function that registers a counter with the labels of a policy. */
function counterIn({ counter }: Metered) {
  return (name: MetricName, labelNames: readonly string[], help: string) =>
    counter(name, [...LABELS, ...labelNames], `${help} Leader only.`);
}

function policyCounters(metered: Metered) {
  const counter = counterIn(metered);
  const verdicts = counter(
    'fleetreload_gate_verdicts_total',
    ['gate', 'verdict'],
    'Verdicts of measured gates, each counted once as it comes: pass, wait, fail, unknown or pause.',
  );
  const reloads = reloadCounters(metered);
  const rollouts = counter(
    'fleetreload_rollouts_total',
    ['outcome'],
    'Rollouts that ended, by their outcome.',
  );
  const actions = counter(
    'fleetreload_actions_total',
    ['action', 'result'],
    'Actions that people requested for rollouts: taken, or refused.',
  );

  type Series = {
    readonly metric: Counter;
    readonly labels: Policy & Readonly<Record<string, string>>;
  };
  /**
   * By policy: its series, so that they can be removed without a search. The series that was
   * counted longest ago is first.
   */
  const seriesByPolicy = new Map<string, Map<string, Series>>();
  const seriesOf = ({ namespace, policy }: Policy) =>
    seriesByPolicy.get(`${namespace}/${policy}`) ?? new Map<string, Series>();
  const allCounters = [verdicts, rollouts, actions];
  const count = (metric: Counter, labels: Series['labels'], by = 1) => {
    const series = seriesOf(labels);
    const id = JSON.stringify([allCounters.indexOf(metric), labels]);
    // Deleting the entry first moves it to the end of the map.
    series.delete(id);
    seriesByPolicy.set(`${labels.namespace}/${labels.policy}`, series.set(id, { metric, labels }));
    metric.inc(labels, by);
  };

  return {
    reloaded: reloads.count,
    rolledOut: (namespace: string, policy: string, outcome: Outcome) =>
      count(rollouts, { namespace, policy, outcome }),
    acknowledged: (namespace: string, policy: string, { verb, refused }: Acknowledged) =>
      count(actions, {
        namespace,
        policy,
        action: verb,
        result: refused === null ? 'taken' : 'refused',
      }),
    /**
     * Prometheus sees no increase in a series that begins at 1, so it would miss the first rollout.
     */
    beginAtZero: (policy: Policy) => {
      for (const outcome of OutcomeField.options) count(rollouts, { ...policy, outcome }, 0);
    },
    /**
     * Counts a gate's verdict. Above MAX_GATE_NAMES, the series of the gate that was counted
     * longest ago are removed.
     */
    countVerdict: (policy: Policy, { gate, kind }: GateVerdict) => {
      count(verdicts, { ...policy, gate, verdict: kind });
      const series = seriesOf(policy);
      const newestFirst = [
        ...new Set([...series.values()].toReversed().flatMap(({ labels }) => labels['gate'] ?? [])),
      ];
      const surplus = newestFirst.slice(MAX_GATE_NAMES);
      for (const [id, { labels }] of series)
        if (surplus.includes(labels['gate'] ?? '') && series.delete(id)) verdicts.remove(labels);
    },
    remove: (policy: Policy) => {
      for (const { metric, labels } of seriesOf(policy).values()) metric.remove(labels);
      seriesByPolicy.delete(`${policy.namespace}/${policy.policy}`);
      reloads.remove(policy);
    },
  };
}

/**
 * Counts the reloads of pods. Tracking each series is too slow for thousands of pods, so `remove`
 * names all that a policy may have.
 */
function reloadCounters(metered: Metered) {
  const counter = counterIn(metered);
  const total = counter(
    'reload_total',
    ['reason'],
    'Reloads of pods that ended; reason is the proof, or refused.',
  );
  const success = counter(
    'reload_success_total',
    ['reason'],
    'Reloads that a pod applied; reason is the proof.',
  );
  const failure = counter('reload_failure_total', ['reason'], 'Reloads that a pod refused.');
  const duration = metered.histogram(
    'reload_duration_seconds',
    LABELS,
    'From the handle fired to the proof, as the sidecar measured it. Leader only.',
    [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
  );
  return {
    /** `reason` is the proof, or `refused`. `tookMs` is null if the app was not told to reload. */
    count: (
      namespace: string,
      policy: string,
      reason: Proof | 'refused',
      tookMs: number | null,
    ) => {
      const labels = { namespace, policy, reason };
      total.inc(labels);
      (reason === 'refused' ? failure : success).inc(labels);
      if (tookMs !== null) duration.observe({ namespace, policy }, tookMs / 1000);
    },
    remove: (policy: Policy) => {
      duration.remove(policy);
      for (const reason of [...PROOFS, 'refused'])
        for (const metric of [total, success, failure]) metric.remove({ ...policy, reason });
    },
  };
}
