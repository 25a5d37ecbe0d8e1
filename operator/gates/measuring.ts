/**
 * A gate is a health check (an HTTP request, a metrics query or a Job) that must pass before a
 * rollout opens its next wave. The bake is the time after a wave in which the gates are measured.
 * This file runs those measurements in the background.
 */

import { setImmediate } from 'node:timers/promises';
import type { GatesSpec } from '../../crds/gates/gates.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type ErrorsEntry, errorsGate } from '../../lib/gates/errors/errors-gate.ts';
import { createPageFinder } from '../../lib/gates/errors/pods/page-finder.ts';
import { listMeasuredGates } from '../../lib/gates/exec/check-gate.ts';
import {
  type Bake,
  type Gate,
  type GateContext,
  type Outcome,
  unknown,
} from '../../lib/gates/gate.ts';
import { withRejectedReloads } from '../../lib/gates/refusal/rejected-reloads.ts';
import { mapGates } from '../../lib/gates/table.ts';
import {
  createHostCheck,
  createLocate,
  type EgressLists,
  restrictAsk,
} from '../../lib/http/egress.ts';
import { createHttpClient, isAllowedAddress } from '../../lib/http/http-client.ts';
import { keyOf } from '../../lib/kube/cache.ts';
import { createLimiter } from '../../lib/limits/limiters.ts';
import type { Measure, Measured, Measurement } from '../../lib/model/situation.ts';
import type { Cancel, Clock, Log } from '../../lib/process/process.ts';
import { reasonOf } from '../../lib/text/one-line.ts';
import { createBaselineKeeper } from './baseline-keeper.ts';
import { createLogLineFinder } from './log-line-finder.ts';
import { withStableMeasured } from './measure-stable.ts';

type GatesOptions = Pick<GateContext, 'kube' | 'podOf' | 'askPod' | 'runInPod' | 'countersOf'> &
  Omit<MeasuringOptions, 'gatesOf'> & { readonly egress: EgressLists };

/**
 * Limits concurrent measurements, because each may hold 4 MB. There is no limit across namespaces,
 * because a measurement of unresponsive pods can take a minute, and would block other namespaces.
 */
const MEASUREMENTS = { perNamespace: 16, total: Infinity };
/**
 * The most HTTP requests in flight. Pods that never answer can block only the share of their
 * namespace.
 */
const REQUESTS = { perNamespace: 32, total: 128 };
/**
 * The size limit for an object from which a gate reads credentials or a CA, in bytes as
 * `sizeOfJson` counts them. A ConfigMap of the maximum size fits if it has few keys.
 */
const MAX_OBJECT_SIZE = 2 << 20;

/**
 * Runs the measurements of gates for one leadership. Only plan/ judges them. The next leader
 * measures from the start.
 */
export function createGates(options: GatesOptions) {
  const ask = createHttpClient(options.clock, isAllowedAddress, REQUESTS.total);
  const [measurements, requests] = [createLimiter(MEASUREMENTS), createLimiter(REQUESTS)];
  const cpu = createLimiter({ perNamespace: 1, total: 1 });
  const locate = createLocate(options.kube, options.egress);
  const findRefusal = createHostCheck(options.egress);
  const contextOf = (namespace: string): GateContext => ({
    ...options,
    kube: {
      ...options.kube,
      get: (path, callOptions) =>
        options.kube.get(path, { maxSize: MAX_OBJECT_SIZE, ...callOptions }),
    },
    ask: (request, signal) => requests.run(namespace, () => ask(request, signal)),
    askServer: (request, signal) =>
      requests.run(namespace, () => restrictAsk(ask, locate, namespace)(request, signal)),
    // CPU-heavy work runs one piece at a time, and yields to the event loop before each piece.
    inTurn: (work) => cpu.run(namespace, () => setImmediate().then(work)),
    pages,
  });
  const pages = createPageFinder(contextOf, options.clock);
  const withLimit = (gate: Gate, namespace: string): Gate => ({
    ...gate,
    measure: (bake, signal) =>
      measurements.run(namespace, async () => {
        signal.throwIfAborted();
        return await gate.measure(bake, signal);
      }),
  });
  const keeper = createBaselineKeeper(contextOf, measurements.run, options);
  const logLines = createLogLineFinder(contextOf, options);
  const measuring = keepMeasuring({
    ...options,
    gatesOf: (spec, namespace, uid) =>
      mapGates(spec, (kind, entry, name) => {
        const baselines = name === 'errors' ? keeper.get(uid) : undefined;
        const gate = baselines
          ? errorsGate(entry as ErrorsEntry, options.podOf, baselines)
          : withStableMeasured(
              () => kind.measure(entry, contextOf(namespace)),
              () => options.clock.now(),
            );
        const whole = name === 'errors' ? withRejectedReloads(gate, contextOf(namespace)) : gate;
        return withLimit(whole, namespace);
      }),
  });
  return {
    ...measuring,
    keepBaseline: keeper.keep,
    findLogLine: logLines.find,
    /** Names each gate whose server is not allowed, so that the user knows before an edit. */
    warnOfServers: ({ metadata, spec }: ReloadPolicy): readonly string[] => {
      const warnings = mapGates(spec.gates, (kind, entry) => {
        const url = URL.parse(kind.serverAddress?.(entry) ?? '');
        const refusal = url && findRefusal(url, metadata.namespace);
        return refusal ? [`gate ${kind.plan(entry).name} cannot run: ${refusal.message}`] : [];
      });
      return warnings.flat();
    },
    forget: (uid: string): void => {
      measuring.forget(uid);
      keeper.forget(uid);
      pages.forget(uid);
      logLines.forget(uid);
    },
    stop: (): void => {
      measuring.stop();
      logLines.stop();
    },
  };
}

export type Gates = ReturnType<typeof createGates>;

type MeasuringOptions = {
  readonly gatesOf: (spec: GatesSpec, namespace: string, uid: string) => readonly Gate[];
  /** Called when the policy `namespace/name` has a new measurement, and needs a reconcile. */
  readonly onNews: (key: string) => void;
  readonly clock: Clock;
  readonly log: Pick<Log, 'warn'>;
};

/** The gates of one bake. `spec` is the JSON of the gates as they were started. */
type Measuring = { bake: Bake; spec: string; readonly gates: Map<string, RunningGate> };
type RunningGate = { readonly gate: Gate; readonly rounds: Rounds };

/** Starts and stops the periodic measurements of each policy as its bakes begin and end. */
export function keepMeasuring({ gatesOf, onNews, clock, log }: MeasuringOptions) {
  const byUid = new Map<string, Measuring>();
  let isStopped = false;

  return {
    /**
     * Sets the bake to measure. The same bake continues, and another bake or null ends it. Each
     * reconcile calls this.
     */
    keep: (policy: ReloadPolicy, measure: Measure | null): void => {
      const { uid } = policy.metadata;
      const before = byUid.get(uid);
      if (before && (measure === null || !isSameBake(before.bake.measure, measure))) forget(uid);
      if (measure === null || isStopped) return;
      const measuring: Measuring = byUid.get(uid) ?? {
        bake: { policy, measure },
        spec: '',
        gates: new Map(),
      };
      byUid.set(uid, measuring);
      // Pods come and go during a bake. The next measurement uses the current ones.
      measuring.bake = { policy, measure };
      const gates = listMeasuredGates(policy.spec, measure);
      const spec = JSON.stringify(gates);
      if (spec === measuring.spec) return;
      measuring.spec = spec;
      syncGates(measuring, gatesOf(gates, policy.metadata.namespace, uid));
    },
    /**
     * The measurements so far. Null if nothing is measured for the policy, or if its gates were
     * edited since.
     */
    measured: ({ metadata, spec }: ReloadPolicy): Measured | null => {
      const measuring = byUid.get(metadata.uid);
      if (measuring === undefined) return null;
      const { measure } = measuring.bake;
      if (measuring.spec !== JSON.stringify(listMeasuredGates(spec, measure))) return null;
      const { rollout, wave, since } = measure;
      const measurements = new Map(
        [...measuring.gates].map(([name, { rounds }]) => [name, rounds.measurements()]),
      );
      return { rollout, wave, since, measurements };
    },
    /** The policy is gone. */
    forget,
    /** Stops all measurements when the leadership ends. Jobs are left for the next leader. */
    stop: (): void => {
      // A running reconcile may still call `keep`.
      isStopped = true;
      for (const { gates } of byUid.values()) for (const { rounds } of gates.values()) rounds.end();
      byUid.clear();
    },
  };

  /** Restarts the gates that were edited. The others continue. */
  function syncGates(measuring: Measuring, wanted: readonly Gate[]): void {
    const { gates } = measuring;
    const wantedSpecs = new Map(wanted.map((gate) => [gate.name, JSON.stringify(gate.spec)]));
    for (const [name, running] of gates) {
      if (wantedSpecs.get(name) === JSON.stringify(running.gate.spec)) continue;
      gates.delete(name);
      stopGate(running, measuring.bake);
    }
    for (const gate of wanted) {
      if (gates.has(gate.name)) continue;
      const notify = () => onNews(keyOf(measuring.bake.policy));
      gates.set(gate.name, {
        gate,
        rounds: measureInRounds(gate, () => measuring.bake, clock, notify),
      });
    }
  }

  function forget(uid: string): void {
    const measuring = byUid.get(uid);
    if (!measuring) return;
    byUid.delete(uid);
    for (const running of measuring.gates.values()) stopGate(running, measuring.bake);
  }

  function stopGate({ gate, rounds }: RunningGate, bake: Bake): void {
    rounds.end();
    gate.leave?.(bake).catch((error: unknown) => {
      const { namespace, name: policy } = bake.policy.metadata;
      log.warn(
        { namespace, policy, gate: gate.name, err: error },
        'could not clean up after a gate',
      );
    });
  }
}

function isSameBake(a: Measure, b: Measure): boolean {
  const fields = ['rollout', 'wave', 'since', 'candidate'] as const;
  return fields.every((field) => a[field] === b[field]);
}

type Rounds = ReturnType<typeof measureInRounds>;

/** A gate's `failures` can refer to at most this many measurements. */
const MAX_MEASUREMENTS = 10;
/** The least pause after a measurement with an unknown result. */
const MIN_PAUSE_AFTER_UNKNOWN_MS = 10_000;

/**
 * Measures at the gate's interval until `end`, or until its Job has ended. Rounds never overlap. An
 * error counts as `unknown`.
 */
function measureInRounds(gate: Gate, bakeOf: () => Bake, clock: Clock, onNews: () => void) {
  const abortController = new AbortController();
  let measurements: readonly Measurement[] = [];
  let cancel: Cancel = clock.after(firstDelayMs(gate, bakeOf().measure, clock.now()), runRound);

  return {
    /** The latest measurements, oldest first. */
    measurements: (): readonly Measurement[] => measurements,
    end: (): void => {
      cancel();
      abortController.abort(new Error('the bake is over'));
    },
  };

  function runRound(): void {
    // The planner has suspended this gate's measurements. Its earlier results still count.
    if (bakeOf().measure.resting?.includes(gate.name)) {
      cancel = clock.after(gate.everyMs, runRound);
      return;
    }
    const startedAt = clock.now();
    void outcomeOf(gate, bakeOf(), abortController.signal).then((outcome) => {
      if (abortController.signal.aborted) return;
      const measurement = { ...outcome, at: clock.now() };
      const isStillRunning = isRunning(measurement) && isRunning(measurements.at(-1));
      // Polls of a Job that still runs replace each other, so that they do not push out earlier
      // results.
      const earlier = isStillRunning ? measurements.slice(0, -1) : measurements;
      measurements = [...earlier, measurement].slice(-MAX_MEASUREMENTS);
      const everyMs =
        measurement.kind === 'unknown'
          ? Math.max(gate.everyMs, MIN_PAUSE_AFTER_UNKNOWN_MS)
          : gate.everyMs;
      const hasJobEnded = measurement.kind === 'job' && !isRunning(measurement);
      if (!hasJobEnded)
        cancel = clock.after(clampDelay(startedAt + everyMs - clock.now(), everyMs), runRound);
      // A Job that is still running needs no reconcile.
      if (!isStillRunning) onNews();
    });
  }
}

function firstDelayMs({ firstMs, afterReloadMs }: Gate, measure: Measure, now: number): number {
  const { since, reloadedAt } = measure;
  if (afterReloadMs !== undefined && reloadedAt !== undefined)
    return clampDelay(reloadedAt + afterReloadMs - now, afterReloadMs);
  return clampDelay(since + firstMs - now, firstMs);
}

/** Never rejects. */
async function outcomeOf(gate: Gate, bake: Bake, signal: AbortSignal): Promise<Outcome> {
  try {
    return await gate.measure(bake, signal);
  } catch (error) {
    return unknown(`could not be measured: ${reasonOf(error)}`);
  }
}

function isRunning(measurement: Measurement | undefined): boolean {
  return measurement?.kind === 'job' && measurement.state === 'running';
}

/**
 * Limits a delay to 0..max, so that a clock that was set back delays a round by at most one
 * interval.
 */
function clampDelay(ms: number, max: number): number {
  return Math.min(Math.max(ms, 0), max);
}
