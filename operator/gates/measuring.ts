import type { GatesSpec } from '../../crds/gates/gates.ts';
import type { Cancel, Clock, Log } from '../../lib/process/process.ts';
import { type Ask, createAsk, isElsewhere } from '../../lib/http/ask.ts';
import { type Bake, type GateContext, type Gate, type Outcome, unknown } from '../../lib/gates/gate.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Measure, Measured, Measurement } from '../plan/situation.ts';
import { reasonOf } from '../../lib/text/one-line.ts';
import { mapGates } from '../../lib/gates/table.ts';
import { setImmediate } from 'node:timers/promises';
import { slots, slotsByKey } from '../../lib/limits/limiters.ts';

type GatesOptions = Pick<GateContext, 'kube' | 'podOf' | 'askPod'> & {
  /** Something was measured for the policy of that key, `NAMESPACE/NAME`: look again. */
  readonly onNews: (key: string) => void;
  readonly clock: Clock;
  readonly log: Pick<Log, 'warn'>;
};

/** Measured at the edge, judged in plan/: nothing here says pass or fail. Of one lead: the next leader measures anew. */
export function createGates(options: GatesOptions): Gates {
  const shareOf = createShares(createAsk(options.clock, isElsewhere, REQUESTS.ofAll), options.clock);
  const kubeOf = createReads(options.kube);
  return keepMeasuring({
    ...options,
    gatesOf: (spec, namespace) =>
      mapGates(spec, (kind, entry) => kind.measure(entry, { ...options, ...shareOf(namespace), kube: kubeOf(namespace) })),
  });
}

export type Gates = {
  /** What the last reconcile says is to be measured, whole: the same bake goes on, another one or null ends it. To say it again costs nothing. */
  readonly keep: (policy: ReloadPolicy, measure: Measure | null) => void;
  /** For the next reconcile; null where nothing is measured for the policy, or other gates than it has now: what was measured for these says nothing. */
  readonly measured: (policy: ReloadPolicy) => Measured | null;
  /** The policy is gone. */
  readonly forget: (uid: string) => void;
  /** The lead is lost: nothing is measured any more, and Jobs are left to the next leader. */
  readonly stop: () => void;
};

type MeasuringOptions = {
  readonly gatesOf: (spec: GatesSpec, namespace: string) => readonly Gate[];
  readonly onNews: (key: string) => void;
  readonly clock: Clock;
  readonly log: Pick<Log, 'warn'>;
};

/** Of one bake: each gate with its rounds. `spec` is what they were begun with. */
type Measuring = { bake: Bake; spec: string; readonly gates: Map<string, Begun> };
type Begun = { readonly gate: Gate; readonly rounds: Rounds };

export function keepMeasuring({ gatesOf, onNews, clock, log }: MeasuringOptions): Gates {
  const byUid = new Map<string, Measuring>();
  let isStopped = false;

  return {
    keep: (policy, measure) => {
      const { uid } = policy.metadata;
      const before = byUid.get(uid);
      if (before && (measure === null || !isSameBake(before.bake.measure, measure))) forget(uid);
      if (measure === null || isStopped) return;
      const measuring: Measuring = byUid.get(uid) ?? { bake: { policy, measure }, spec: '', gates: new Map() };
      byUid.set(uid, measuring);
      // Pods come and go in the bake: the next measurement is of those who are there.
      measuring.bake = { policy, measure };
      const spec = JSON.stringify(policy.spec.gates);
      if (spec === measuring.spec) return;
      measuring.spec = spec;
      begin(measuring, gatesOf(policy.spec.gates, policy.metadata.namespace));
    },
    measured: ({ metadata, spec }) => {
      const measuring = byUid.get(metadata.uid);
      if (measuring?.spec !== JSON.stringify(spec.gates)) return null;
      const { rollout, wave, since } = measuring.bake.measure;
      return {
        rollout,
        wave,
        since,
        measurements: new Map([...measuring.gates].map(([name, { rounds }]) => [name, rounds.measurements()])),
      };
    },
    forget,
    stop: () => {
      // A reconcile that is under way may still say what is to be measured.
      isStopped = true;
      for (const { gates } of byUid.values()) for (const { rounds } of gates.values()) rounds.end();
      byUid.clear();
    },
  };

  /** Gates that were edited begin anew, the others go on. */
  function begin(measuring: Measuring, wanted: readonly Gate[]): void {
    const { gates } = measuring;
    const kept = new Map(wanted.map((gate) => [gate.name, JSON.stringify(gate.spec)]));
    for (const [name, begun] of gates) {
      if (kept.get(name) === JSON.stringify(begun.gate.spec)) continue;
      gates.delete(name);
      end(begun, measuring.bake);
    }
    for (const gate of wanted) {
      if (gates.has(gate.name)) continue;
      const { namespace, name } = measuring.bake.policy.metadata;
      const rounds = measureInRounds(
        gate,
        () => measuring.bake,
        clock,
        () => onNews(`${namespace}/${name}`),
      );
      gates.set(gate.name, { gate, rounds });
    }
  }

  function forget(uid: string): void {
    const measuring = byUid.get(uid);
    if (!measuring) return;
    byUid.delete(uid);
    for (const begun of measuring.gates.values()) end(begun, measuring.bake);
  }

  function end({ gate, rounds }: Begun, bake: Bake): void {
    rounds.end();
    gate.leave?.(bake).catch((error: unknown) => {
      const { namespace, name: policy } = bake.policy.metadata;
      log.warn({ namespace, policy, gate: gate.name, err: error }, 'what a gate left behind could not be taken away');
    });
  }
}

function isSameBake(a: Measure, b: Measure): boolean {
  return a.rollout === b.rollout && a.wave === b.wave && a.since === b.since && a.candidate === b.candidate;
}

type Rounds = {
  /** The last ones, oldest first. */
  readonly measurements: () => readonly Measurement[];
  readonly end: () => void;
};

/** As many as `failures` may ask for. */
const KEPT = 10;
/** What could not be measured is not tried again at once. */
const UNKNOWN_MS = 10_000;

/** Measures now and then until `end`, or until a Job has ended: never twice at once, and whatever goes wrong is a measurement too. */
function measureInRounds(gate: Gate, bakeOf: () => Bake, clock: Clock, onNews: () => void): Rounds {
  const ending = new AbortController();
  let measurements: readonly Measurement[] = [];
  const { since } = bakeOf().measure;
  let cancel: Cancel = clock.after(bounded(since + gate.firstMs - clock.now(), gate.firstMs), begin);

  return {
    measurements: () => measurements,
    end: () => {
      cancel();
      ending.abort(new Error('the bake is over'));
    },
  };

  function begin(): void {
    const startedAt = clock.now();
    void outcomeOf(gate, bakeOf(), ending.signal).then((outcome) => {
      if (ending.signal.aborted) return;
      const measurement = { ...outcome, at: clock.now() };
      const runsOn = isRunning(measurement) && isRunning(measurements.at(-1));
      measurements = [...(runsOn ? measurements.slice(0, -1) : measurements), measurement].slice(-KEPT);
      const everyMs = measurement.kind === 'unknown' ? Math.max(gate.everyMs, UNKNOWN_MS) : gate.everyMs;
      if (measurement.kind !== 'job' || isRunning(measurement))
        cancel = clock.after(bounded(startedAt + everyMs - clock.now(), everyMs), begin);
      // That a Job still runs is no news.
      if (!runsOn) onNews();
    });
  }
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

/** A clock that was set back delays nothing for longer than the interval. */
function bounded(ms: number, max: number): number {
  return Math.min(Math.max(ms, 0), max);
}

/** Requests of gates at once. Pods that never answer can hold all those of their namespace. */
export const REQUESTS = { ofAll: 128, ofNamespace: 32 };
/** Names that one namespace looks up at once. Each lookup takes a thread, for seconds if its name server is silent. The chart gives all lookups 16 threads. */
const LOOKUPS = 2;
/** Of one namespace at once. Each may keep 4 MB. */
const LARGE_MEASUREMENTS = 16;
/** After slow work, such as an expression or a large answer, its namespace rests nine times as long. So it takes a tenth of the leader's time. */
const REST_TIMES = 9;
const SLOW_MS = 5;
/** The clock may have jumped. */
const LONGEST_REST_MS = 10_000;

/** Gives the gates of each namespace a share of the operator's requests, and of its time for expressions and answers. */
export function createShares(
  ask: Ask,
  clock: Pick<Clock, 'now' | 'after'>,
): (namespace: string) => Pick<GateContext, 'ask' | 'inTurn' | 'fewAtOnce'> {
  const [requests, turns, alone] = [slotsByKey(REQUESTS.ofNamespace), slotsByKey(1), slots(1)];
  const [lookups, measurements] = [slotsByKey(LOOKUPS), slotsByKey(LARGE_MEASUREMENTS)];
  return (namespace) => ({
    ask: (question, signal) => requests(namespace, () => ask({ ...question, inLookupSlot: (work) => lookups(namespace, work) }, signal)),
    fewAtOnce: (work) => measurements(namespace, work),
    inTurn: (work) =>
      turns(namespace, async () => {
        const { result, tookMs } = await alone(async () => {
          // The operator does its other work between two expressions.
          await setImmediate();
          const startedAt = clock.now();
          return { result: await work(), tookMs: clock.now() - startedAt };
        });
        if (tookMs > SLOW_MS) await new Promise<void>((resolve) => clock.after(Math.min(tookMs * REST_TIMES, LONGEST_REST_MS), resolve));
        return result;
      }),
  });
}

/** Of one object, by `weighJson`. The largest ConfigMap with few keys fits. */
const MAX_WEIGHT = 2 << 20;

/**
 * Gives the gates of each namespace one connection to the API server at a time. Gates read logins and CAs in each round, and the namespace's own people say how large
 * these are. A heavier object is not parsed: KubeError 'TooHeavy'.
 */
export function createReads(kube: GateContext['kube']): (namespace: string) => GateContext['kube'] {
  const reads = slotsByKey(1);
  return (namespace) => ({
    ...kube,
    get: (path, options) => reads(namespace, () => kube.get(path, { maxWeight: MAX_WEIGHT, ...options })),
    list: (path, options) => reads(namespace, () => kube.list(path, options)),
  });
}
