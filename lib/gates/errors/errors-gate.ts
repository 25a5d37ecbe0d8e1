/**
 * The gate `errors` compares the error rates of pods on the candidate (the canary) and on stable. It needs no query.
 * In each round it reads the pods' metrics pages and the ends of their logs. Log lines are counted, and never kept.
 */

import { RE2JS } from 're2js';
import type { ErrorsSpec } from '../../../crds/gates/errors.ts';
import { isSlowToCompile } from '../../../crds/re2.ts';
import type { Comparison as Verdict, Measure } from '../../model/situation.ts';
import type { Gate, GateContext, GateRunner, PodOf } from '../gate.ts';
import {
  addCounts,
  addInterval,
  type Comparison,
  judgeComparisons,
  NO_COUNT,
  notJudged,
  worstVerdict,
} from './comparison.ts';
import { type Counted, countLog, countOwnCounter, countPage } from './signals.ts';
import { text } from 'node:stream/consumers';
import { isKube } from '../../kube/errors.ts';
import { pathOf, PODS, findByName, pathIn } from '../../kube/client.ts';
import { isSidecar } from '../../kube/pod-marks.ts';
import type { PodManifest } from '../../kube/pod-spec.ts';
import { originAt } from '../../kube/transport.ts';
import type { Ask } from '../../http/ask.ts';

/** Errors of a pod that warms up are not counted. With 18 s and not 20 s, the first result comes before a bake of 30 s ends. */
const WARM_UP_MS = 18_000;
const MAX_PODS_OF_SIDE = 5;
/** A port that a NetworkPolicy closes costs a timeout in each round. */
const MAX_PAGE_FAILURES = 2;
/** RE2's time is the size of the pattern times the length of the text. This many steps take about 0.1 s. */
const MAX_PATTERN_STEPS = 2_000_000;

type Entry = ErrorsSpec & { readonly name: string };

export const errors: GateRunner<Entry> = {
  plan: ({ name, mode }) => ({ kind: 'errors', name, dryRun: mode === 'Report' }),
  measure: errorsGate,
};

/** `isFresh`: a pod on stable that is as new as the canary. It shows which errors come from a warm-up. */
type ChosenPod = {
  readonly uid: string;
  readonly name: string;
  readonly ip: string | null;
  readonly isFresh: boolean;
};
type Workload = {
  readonly owner: string;
  readonly canary: readonly ChosenPod[];
  readonly stable: readonly ChosenPod[];
};

/** What is remembered of a pod between two rounds. `isWarm`: it has had its first round. `totals`: its counters in the last round, if they could be read. */
type PodState = {
  readonly sources: PodSources;
  isWarm: boolean;
  totals: readonly Counted[] | null;
  pageFailures: number;
};

/** Each round reads at most 10 pods. A pod's first round only notes its counters, so nothing from before the bake is counted. */
export function errorsGate(
  spec: Entry,
  { kube, ask, inTurn, podOf }: Pick<GateContext, 'kube' | 'ask' | 'inTurn' | 'podOf'>,
): Gate {
  const { counter, pattern } = spec;
  const testsByOwner = new Map<string, Map<string, Comparison>>();
  const podStates = new Map<string, PodState>();
  let isLogForbidden = false;
  let compiled: RE2JS | undefined;

  return {
    name: spec.name,
    spec,
    firstMs: WARM_UP_MS,
    everyMs: INTERVAL_SECONDS * 1000,
    measure: async ({ policy, measure }, signal) => {
      if (pattern !== undefined && isSlowToCompile(pattern))
        return notJudged('gates.errors.pattern takes too long to read: shorten it');
      const workloads = chooseWorkloads(measure, podOf);
      const chosen = workloads.flatMap(({ canary, stable }) => [...canary, ...stable]);
      const { namespace } = policy.metadata;
      for (const uid of podStates.keys())
        if (!chosen.some((pod) => pod.uid === uid)) podStates.delete(uid);
      for (const { uid, name } of chosen) {
        // The operator's cache of pods has neither annotations nor ports, so the API server is asked.
        const pod = podStates.has(uid)
          ? undefined
          : await findByName<PodManifest>(kube, pathIn(PODS, namespace), name);
        if (pod !== undefined)
          podStates.set(uid, {
            sources: sourcesIn(pod, counter),
            isWarm: false,
            totals: null,
            pageFailures: 0,
          });
      }
      const verdicts = await Promise.all(
        workloads.map((workload) => compareWorkload(workload, namespace, signal)),
      );
      return worstVerdict(verdicts, 'no Ready pod is on stable');
    },
  };

  async function compareWorkload(
    workload: Workload,
    namespace: string,
    signal: AbortSignal,
  ): Promise<Verdict> {
    const pods = [...workload.canary, ...workload.stable];
    // A new template may have other containers. Only those that all pods have are compared.
    const containers = pods
      .map(({ uid }) => podStates.get(uid)?.sources.containers ?? [])
      .reduce((common, names) => common.filter((name) => names.includes(name)));
    const read = async (side: readonly ChosenPod[]) =>
      (
        await Promise.all(side.map((pod) => readPod({ ...pod, namespace }, containers, signal)))
      ).flat();
    const { true: freshPods = [], false: olderPods = [] } = Object.groupBy(
      workload.stable,
      ({ isFresh }) => `${isFresh}` as const,
    );
    const [canary, older, fresh] = await Promise.all([
      read(workload.canary),
      read(olderPods),
      read(freshPods),
    ]);
    const tests = testsByOwner.get(workload.owner) ?? new Map<string, Comparison>();
    testsByOwner.set(workload.owner, tests);
    addRound(tests, canary, [...older, ...fresh], fresh);
    const sides = {
      canary: workload.canary.map(({ name }) => name),
      stable: workload.stable.map(({ name }) => name),
    };
    const verdict = judgeComparisons([...tests.values()], sides);
    return verdict.state === 'not judged' && isLogForbidden
      ? notJudged('the operator may not read logs: set the Helm value podLogs')
      : verdict;
  }

  async function readPod(
    pod: ChosenPod & { readonly namespace: string },
    containers: readonly string[],
    signal: AbortSignal,
  ) {
    const state = podStates.get(pod.uid);
    if (state === undefined) return [];
    const readsLogs =
      state.isWarm && !isLogForbidden && (pattern !== undefined || counter === undefined);
    state.isWarm = true;
    const logs = (readsLogs ? containers : []).map(async (container) => {
      if (pattern !== undefined) compiled ??= RE2JS.compile(pattern);
      const limitBytes = Math.min(
        MAX_LOG_BYTES,
        Math.ceil(MAX_PATTERN_STEPS / (compiled?.programSize() ?? 1)),
      );
      const sample = await readLog(
        kube,
        { namespace: pod.namespace, name: pod.name },
        { container, limitBytes },
        signal,
      );
      if (sample === 'forbidden') isLogForbidden = true;
      if (sample === 'forbidden' || sample === null) return [];
      return await inTurn(async () =>
        compiled ? countMatches(sample, compiled) : countLog(sample.lines, sample.seconds),
      );
    });
    return (await Promise.all([readCounters(pod, state, signal), ...logs])).flat();
  }

  async function readCounters(
    { ip }: ChosenPod,
    state: PodState,
    signal: AbortSignal,
  ): Promise<readonly Counted[]> {
    const { sources, totals: before } = state;
    const isWanted = counter !== undefined || pattern === undefined;
    if (
      !isWanted ||
      ip === null ||
      sources.page === null ||
      state.pageFailures >= MAX_PAGE_FAILURES
    )
      return [];
    const page = await readPage(ask, ip, sources.page, signal);
    state.pageFailures = page === null ? state.pageFailures + 1 : 0;
    state.totals =
      page === null
        ? null
        : await inTurn(async () =>
            counter ? countOwnCounter(page, counter.errors, counter.requests) : countPage(page),
          );
    return before === null || state.totals === null ? [] : increase(before, state.totals);
  }
}

/** Only Ready pods of one workload are compared with each other: they run the same app, and get the same traffic. */
function chooseWorkloads(
  { canary, control, fresh = [], warm = [] }: Measure,
  podOf: PodOf,
): readonly Workload[] {
  const readyByOwner = (uids: readonly string[]) => {
    const pods = uids.flatMap((uid) => {
      const pod = podOf(uid);
      return pod?.readySince === undefined
        ? []
        : [
            {
              uid,
              name: pod.name,
              ip: pod.ip,
              isFresh: fresh.includes(uid),
              owner: pod.owner?.key ?? pod.controller?.name ?? '',
            },
          ];
    });
    return Map.groupBy(pods, ({ owner }) => owner);
  };
  const onStable = readyByOwner([...new Set([...fresh, ...control])]);
  const comparable = [...readyByOwner(warm.length > 0 ? warm : canary)]
    .filter(([owner]) => onStable.has(owner))
    .slice(0, MAX_PODS_OF_SIDE);
  const max = Math.floor(MAX_PODS_OF_SIDE / comparable.length);
  return comparable.map(([owner, pods]) => ({
    owner,
    canary: pods.slice(0, max),
    stable: onStable.get(owner)?.slice(0, max) ?? [],
  }));
}

type Counts = readonly Counted[];

/** Adds the counts of one interval to the test of each signal. */
export function addRound(
  tests: Map<string, Comparison>,
  canary: Counts,
  stable: Counts,
  fresh: Counts,
): void {
  for (const [key, { signal }] of new Map(canary.map((it) => [keyOf(it), it]))) {
    const sum = (side: readonly Counted[]) =>
      side.filter((it) => keyOf(it) === key).reduce(addCounts, NO_COUNT);
    tests.set(key, addInterval(tests.get(key), signal, sum(canary), sum(stable), sum(fresh)));
  }
}

/** How much a pod's counters rose in one interval. A counter that fell was reset, and is left out. */
export function increase(
  before: readonly Counted[],
  after: readonly Counted[],
): readonly Counted[] {
  return after.flatMap((now) => {
    const last = before.find((it) => keyOf(it) === keyOf(now)) ?? NO_COUNT;
    const rise = {
      ...now,
      errors: now.errors - last.errors,
      requests: now.requests - last.requests,
      seconds: INTERVAL_SECONDS,
    };
    return rise.errors < 0 || rise.requests < 0 ? [] : [rise];
  });
}

function keyOf({ signal }: Counted): string {
  return `${signal.name} ${signal.isRejections ?? false}`;
}

function countMatches({ lines, seconds }: LogSample, pattern: RE2JS): readonly Counted[] {
  const matches = lines.filter((line) => pattern.matcher(line).find()).length;
  return [
    {
      signal: { name: 'gates.errors.pattern', rank: 1, per: 'seconds' },
      errors: matches,
      requests: 0,
      seconds,
    },
  ];
}

export const INTERVAL_SECONDS = 10;
export const MAX_LOG_BYTES = 256 * 1024;
/** With this limit the kubelet reads a log from its end, and not from its start. */
const MAX_LOG_LINES = 1000;
const MAX_PAGE_BYTES = 2 * 1024 * 1024;
const MAX_CONTAINERS = 3;
const TIMEOUT_MS = 3_000;
const MESH_CONTAINERS = ['istio-proxy', 'linkerd-proxy'];
const METRICS_PORT = /(^|-)metrics$|^prometheus$|^linkerd-admin$/;

/** Where a pod's signals are. `page` is null if the pod names no metrics page. */
export type PodSources = {
  readonly containers: readonly string[];
  readonly page: MetricsPage | null;
};
type MetricsPage = { readonly scheme: string; readonly port: number; readonly path: string };

export type PodName = { readonly namespace: string; readonly name: string };

export function sourcesIn(manifest: PodManifest, counter: ErrorsSpec['counter']): PodSources {
  const annotation = (key: string) => manifest.metadata?.annotations?.[`prometheus.io/${key}`];
  const all = manifest.spec.containers.filter(({ name }) => !isSidecar(name));
  const apps = all.filter(({ name }) => !MESH_CONTAINERS.includes(name));
  const ports = [...apps, ...all].flatMap((it) => it.ports ?? []);
  const namedPort =
    ports.find(({ name = '' }) => METRICS_PORT.test(name)) ??
    (annotation('scrape') === 'true' ? ports[0] : undefined);
  const port =
    counter?.port ??
    (annotation('scrape') === 'false' ? 0 : Number(annotation('port') ?? namedPort?.containerPort));
  const path = counter?.path ?? annotation('path') ?? '/metrics';
  const isValid =
    Number.isInteger(port) && port > 0 && port < 65_536 && /^\/[!-~]{0,255}$/.test(path);
  return {
    containers: apps.slice(0, MAX_CONTAINERS).map(({ name }) => name),
    page: isValid
      ? { scheme: annotation('scheme') === 'https' ? 'https' : 'http', port, path }
      : null,
  };
}

/** Null if the page does not answer, is too large or does not end. As in a kubelet's probe, a certificate is not checked. */
async function readPage(
  ask: Ask,
  ip: string,
  { scheme, port, path }: MetricsPage,
  signal: AbortSignal,
): Promise<string | null> {
  const origin = originAt(scheme, ip, port);
  const limits = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_PAGE_BYTES };
  const answer = await ask(
    { origin, path, method: 'GET', tls: { rejectUnauthorized: false }, ...limits },
    signal,
  );
  return answer.kind === 'answer' && answer.status === 200 ? answer.body : null;
}

/** Whole lines of a log, and the time in which they were written. */
export type LogSample = { readonly lines: readonly string[]; readonly seconds: number };

/** Reads the last interval of a container's log. Null if that fails. The time is the kubelet's, so the clocks need not agree. */
export async function readLog(
  kube: GateContext['kube'],
  pod: PodName,
  { container, limitBytes }: { readonly container: string; readonly limitBytes: number },
  signal: AbortSignal,
): Promise<LogSample | 'forbidden' | null> {
  const query = {
    watch: undefined,
    container,
    timestamps: true,
    sinceSeconds: INTERVAL_SECONDS,
    tailLines: MAX_LOG_LINES,
    limitBytes,
  };
  try {
    const options = { query, signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]) };
    return parseLog(
      await text(await kube.watch(pathOf(PODS, { ...pod, subresource: 'log' }), options)),
      limitBytes,
    );
  } catch (error) {
    return isKube(error, 'Forbidden') ? 'forbidden' : null;
  }
}

/** Each line of `log` begins with a timestamp. A log that reached a limit is a sample, and stands only for the time between its lines. */
export function parseLog(log: string, limitBytes: number): LogSample | null {
  const stamped = log.split('\n').slice(0, -1);
  const timeOf = (line = '') => Date.parse(line.slice(0, 40).split(' ')[0] ?? '');
  const isSample = stamped.length >= MAX_LOG_LINES || Buffer.byteLength(log) >= limitBytes;
  const seconds = isSample
    ? (timeOf(stamped.at(-1)) - timeOf(stamped[0])) / 1000
    : INTERVAL_SECONDS;
  return seconds > 0
    ? { lines: stamped.map((line) => line.slice(line.indexOf(' ') + 1)), seconds }
    : null;
}
