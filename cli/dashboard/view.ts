/**
 * Turns a policy, its Reloads (one object for each rollout) and its pods into the data that the dashboard shows. `dashboard -o json` prints
 * the same data. The functions here are pure.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { mapGates } from '../../lib/gates/table.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import type { Comparison } from '../../lib/model/situation.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { sayStart, sayVerdict } from '../../lib/model/words.ts';
import { type ObservedPod, runningRevision } from '../cluster/pods.ts';
import { describeWarnings, rolloutsOf } from '../cluster/objects.ts';
import { withEditor } from '../show/history.ts';
import { describePod } from '../show/policy-tree.ts';
import type { GateLine } from './gate-lines.ts';
import { Problem } from '../../lib/text/problem.ts';

type Status = NonNullable<ReloadPolicy['status']>;

/** `mark` is ✓ healthy, ● assigned, ! has a problem, ✗ refused, or ? unknown. `revision` is empty if it is unknown. */
export type PodView = {
  readonly name: string;
  readonly revision: string;
  readonly mark: string;
  readonly state: string;
  readonly message?: string | undefined;
};

/** One step of a rollout. The bake is the time for which the gates must pass. `bake.startTime` is null unless the wave is baking now. */
export type WaveView = {
  /** How many pods the wave reaches, such as `1` or `50%`. */
  readonly upTo: string;
  /**
   * passed: its bake ended without a failure. open: it is running. promoted: the rollout went on, or succeeded, before this wave passed. ended: the
   * rollout failed or was ended before this wave passed. next: it has not opened yet.
   */
  readonly state: 'passed' | 'open' | 'promoted' | 'ended' | 'next';
  readonly pods: number | null;
  readonly needsApproval: boolean;
  readonly approvedBy: string | null;
  readonly openTime: string | null;
  readonly passTime: string | null;
  /** What the gates saw in its bake. */
  readonly gates?: string;
  readonly bake: { readonly startTime: string | null; readonly ms: number };
};

/** `verdict` is null if the status has no result of the gate. `line` is the chart of a metrics gate, or null if the CLI cannot query it. */
export type GateView = {
  readonly name: string;
  readonly verdict: string | null;
  readonly message: string;
  readonly line: GateLine | null;
  readonly rates?: Comparison['rates'];
};

export type RolloutView = {
  readonly rollout: number;
  readonly revision: string;
  /** The stable revision before this rollout. */
  readonly from: string | null;
  /** Null while the rollout runs. */
  readonly outcome: string | null;
  readonly startTime: string | null;
  readonly completionTime: string | null;
  /** What started the rollout, and who edited the source. */
  readonly why: string;
  readonly message: string;
};

export type PolicyView = {
  readonly namespace: string;
  readonly name: string;
  /** Null until an operator has reconciled the policy. */
  readonly phase: Status['phase'] | null;
  /** Pods fail now. A policy whose edit was rolled back is Degraded, too, but its pods serve. */
  readonly hasFailingPods: boolean;
  readonly message: string;
  readonly stable: string | null;
  readonly candidate: string | null;
  /** The revision of the last rollout, if that rollout put it in quarantine. */
  readonly failed: string | null;
  /** A warning if the pods are not protected, or if nothing checks that the apps loaded an edit. */
  readonly unproved: string | null;
  /** The number of the current or last rollout, or 0 before the first rollout. */
  readonly rollout: number;
  /** The cause of the current rollout. Null between rollouts. */
  readonly begun: string | null;
  /** The wave that a person has to approve now. */
  readonly awaitsApproval: number | null;
  /** A string says why the pods are unknown. */
  readonly pods: readonly PodView[] | string;
  readonly waves: readonly WaveView[];
  /** The first gate is `readiness`. */
  readonly gates: readonly GateView[];
  /** Newest first. */
  readonly history: readonly RolloutView[];
};

/** The page shows at most this many rollouts. */
const MAX_ROLLOUTS = 20;

/** `reloads` are all Reloads of the namespace. A Problem in `pods` says why the pods are unknown. */
export type ViewInput = {
  readonly policy: ReloadPolicy;
  readonly reloads: readonly Reload[];
  readonly pods: readonly ObservedPod[] | Problem;
  /** The charts, by gate name. */
  readonly lines?: ReadonlyMap<string, GateLine>;
};

export function policyView({ policy, reloads, pods, lines }: ViewInput): PolicyView {
  const { metadata, status = {} } = policy;
  const {
    phase = null,
    message = '',
    stableRevision = null,
    candidateRevision = null,
    rollout = 0,
  } = status;
  const history = rolloutsOf(metadata.name, reloads).toSorted(
    (a, b) => b.spec.rollout - a.spec.rollout,
  );
  const lastReload = history.find(({ spec }) => spec.rollout === rollout);
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    phase,
    hasFailingPods: hasFailingPods(policy),
    message: oneLine(message),
    stable: stableRevision,
    candidate: candidateRevision,
    failed:
      status.quarantined?.findLast(
        (it) => it.rollout === rollout && it.revision === lastReload?.spec.revision,
      )?.revision ?? null,
    unproved: describeWarnings(policy).join('; ') || null,
    rollout,
    begun: candidateRevision
      ? oneLine(withEditor(sayStart(rememberedIn(status).startedBy), lastReload?.spec.changedBy))
      : null,
    awaitsApproval:
      status.reasons?.find(({ reason }) => reason === 'AwaitingApproval')?.wave ?? null,
    pods: pods instanceof Problem ? pods.message : pods.map((pod) => podView(pod, status)),
    waves: waveViews(policy),
    gates: [readinessView(status), ...gateViews(policy, lines)],
    history: history.slice(0, MAX_ROLLOUTS).map(rolloutView),
  };
}

function hasFailingPods({ status = {} }: ReloadPolicy): boolean {
  const isOutage = status.reasons?.[0]?.reason === 'Outage';
  return (status.pods?.failing ?? 0) > 0 || isOutage;
}

function podView(pod: ObservedPod, status: Status): PodView {
  // A null report means that the sidecar's log was not read.
  const podWithReport =
    pod.managed && pod.report === null ? { ...pod, report: reportFromCounts(status) } : pod;
  const { mark, state, message } = describePod(podWithReport, status);
  return {
    name: pod.name,
    revision: runningRevision(podWithReport) ?? '',
    // A coloured mark is [colour, symbol].
    mark: typeof mark === 'string' ? mark : mark[1],
    state,
    ...(message && { message: oneLine(message) }),
  };
}

/** A report in place of the sidecar's log, if the status says that all pods run stable. Else null. */
function reportFromCounts(status: Status): ObservedPod['report'] {
  const revision = stableIfAllPodsRunIt(status);
  if (!revision) return null;
  return {
    running: { revision, proof: 'on stable' },
    assignment: null,
    isAcknowledged: true,
    refused: null,
    trouble: null,
  };
}

/** The stable revision, if the status counts all pods on it. Else null. */
export function stableIfAllPodsRunIt({
  phase,
  candidateRevision,
  stableRevision,
  pods,
}: Status): string | null {
  const areAllApplied = pods !== undefined && pods.applied === pods.managed && !pods.unknown;
  return phase === 'Healthy' && candidateRevision === undefined && areAllApplied
    ? (stableRevision ?? null)
    : null;
}

/** The waves that the current or last rollout opened, followed by the policy's remaining waves. */
function waveViews({ spec, status = {} }: ReloadPolicy): readonly WaveView[] {
  const { waves = [], candidateRevision, bakeStartTime = null } = status;
  const plannedWaves = toPlannerPolicy(spec).waves;
  const remainingWaves =
    rememberedIn(status).noWaves === null ? plannedWaves.slice(waves.length) : [];
  return [...waves, ...remainingWaves].map(({ upTo }, i): WaveView => {
    const { pods = null, openTime = null, passTime = null, approvedBy, gates } = waves[i] ?? {};
    const isNewest = i === waves.length - 1;
    const isPromoted = !isNewest || status.outcome === 'Succeeded';
    const stateOfWave = (): WaveView['state'] => {
      if (openTime === null) return 'next';
      if (passTime) return 'passed';
      if (isPromoted) return 'promoted';
      return candidateRevision ? 'open' : 'ended';
    };
    return {
      upTo: String(upTo),
      state: stateOfWave(),
      pods,
      needsApproval: plannedWaves[i]?.approval ?? false,
      approvedBy: approvedBy === undefined ? null : oneLine(approvedBy),
      openTime,
      passTime,
      ...(gates !== undefined && { gates: oneLine(gates) }),
      bake: {
        startTime: isNewest && candidateRevision ? bakeStartTime : null,
        ms: plannedWaves[i]?.bakeMs ?? 0,
      },
    };
  });
}

/** With these reasons, pods crashed or were not Ready. Undecided says that pods on stable may have the same problem. */
const READINESS_FAILURES = ['PodRestarted', 'PodNotReady', 'Undecided'];

/** Every policy has the gate `readiness`. The status has no verdict for it: a bake runs only while the gate passes. */
function readinessView(status: Status): GateView {
  const failure = lastFailure(status);
  if (failure && READINESS_FAILURES.includes(failure.reason))
    return { name: 'readiness', verdict: 'Fail', message: oneLine(failure.message), line: null };
  const verdict = status.candidateRevision && status.bakeStartTime ? 'Pass' : null;
  return {
    name: 'readiness',
    verdict,
    message: 'always on: every pod stays Ready through the bake',
    line: null,
  };
}

/** Why the current or last rollout failed: it waits for a person, or its revision is in quarantine. */
function lastFailure(status: Status) {
  return (
    rememberedIn(status).failed ??
    status.quarantined?.findLast(({ rollout }) => rollout === status.rollout)
  );
}

function gateViews(
  { spec, status = {} }: ReloadPolicy,
  lines: ViewInput['lines'],
): readonly GateView[] {
  // The status has the verdicts only during a bake. After a rollback, the quarantine names the gate that failed.
  const failure = lastFailure(status)?.message;
  return mapGates(spec.gates, (kind, entry): GateView => {
    const { name } = kind.plan(entry);
    const failed = failure?.split(sayVerdict({ gate: name, kind: 'fail', message: '' }))[1];
    const lastResult =
      status.gates?.find((it) => it.name === name) ??
      (failed ? { verdict: 'Fail', message: failed, rates: undefined } : undefined);
    const message = oneLine(lastResult?.message ?? 'measured while a wave is baking');
    return {
      name,
      verdict: lastResult?.verdict ?? null,
      message,
      line: lines?.get(name) ?? null,
      rates: lastResult?.rates && {
        unit: lastResult.rates.unit,
        canary: lastResult.rates.canary.map(Number),
        stable: lastResult.rates.stable.map(Number),
      },
    };
  });
}

function rolloutView({ metadata, spec, status = {} }: Reload): RolloutView {
  return {
    rollout: spec.rollout,
    revision: spec.revision,
    from: spec.from ?? null,
    outcome: status.undoneIn === undefined ? (status.outcome ?? null) : 'Undone',
    startTime: status.startTime ?? metadata.creationTimestamp ?? null,
    completionTime: status.completionTime ?? null,
    why: oneLine(withEditor(spec.reason, spec.changedBy)),
    message: oneLine(status.message ?? ''),
  };
}
