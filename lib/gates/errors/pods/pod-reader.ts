/**
 * Reads the metrics pages and logs of pods for the gate `errors`, and reduces them to samples.
 * A failed read gives an empty sample. Counters are cumulative, so the reader remembers each pod's
 * last pages to compute their increase. Call `select` before reading a pod.
 */

import { text } from 'node:stream/consumers';
import { RE2JS } from 're2js';
import type { ErrorsSpec } from '../../../../crds/gates/errors.ts';
import type { Profile } from '../../../../crds/profile.ts';
import type { ReloadPolicy } from '../../../../crds/reload-policy.ts';
import { isKube } from '../../../kube/errors.ts';
import { openLog } from '../../../workloads/pod-log.ts';
import type { FoundPage, GateContext } from '../../gate.ts';
import {
  allowForProbes,
  createProbeTest,
  isUsualProbe,
  type ProbeRates,
  type ProbeTest,
} from '../samples/probes.ts';
import { increase, NO_SAMPLE, type Sample, sumContainers, sumSamples } from '../samples/sample.ts';
import { countEntries, sampleLog } from '../samples/sample-log.ts';
import { sampleCounts, sampleOwnCounters, samplePage } from '../samples/sample-page.ts';
import type { ChosenPod } from './choose-pods.ts';
import { type LogLines, MAX_LOG_BYTES, MAX_LOG_LINES, parseLog, parseStart } from './log-lines.ts';
import {
  fetchPage,
  findProbeRates,
  listProbedPaths,
  type PodSources,
  readManifest,
  sourcesIn,
} from './pod-sources.ts';

export const INTERVAL_SECONDS = 10;
const BASELINE_SECONDS = 60;
/** Counts that are older than this do not show how much work a pod has now. */
export const STALE_SECONDS = 600;
const TIMEOUT_MS = 3_000;
/**
 * Give up on a page after this many failures in a row: a blocked port costs a timeout each round.
 */
const MAX_PAGE_FAILURES = 2;
/**
 * RE2's time is the size of the pattern times the length of the text. This many steps take about
 * 0.1 s.
 */
const MAX_PATTERN_STEPS = 2_000_000;

export type ReaderContext = Pick<GateContext, 'kube' | 'ask' | 'inTurn' | 'countersOf' | 'pages'>;
export type PodReader = ReturnType<typeof createPodReader>;

/** Which containers are read, and when to give up. */
export type Scope = { readonly containers: readonly string[]; readonly signal: AbortSignal };

type KnownPod = PodSources & {
  readonly foundPage: (() => FoundPage | null) | undefined;
  readonly namespace: string;
  readonly counters: Profile['counters'];
  readonly isProbe: ProbeTest;
  readonly probeRates: ProbeRates;
  /** The totals of its last pages, oldest first. A failed read empties the list. */
  pages: readonly { readonly at: number; readonly totals: Sample }[];
  pageFailures: number;
  /** The last request for its log has failed. */
  lacksLog?: boolean;
};

export function createPodReader(
  { counter, pattern }: ErrorsSpec,
  { kube, ask, inTurn, countersOf, pages: finder }: ReaderContext,
  now: () => number,
) {
  const knownPods = new Map<string, KnownPod>();
  // The user's `counter` and `pattern` replace the default signals. With neither, both are read.
  const readsPages = counter !== undefined || pattern === undefined;
  const logReader = createLogReader({ counter, pattern }, { kube, inTurn }, knownPods);

  return {
    isLogForbidden: logReader.isForbidden,

    /** The pod's log did not come, although logs can be read in this cluster. */
    isUnreachable: ({ uid }: ChosenPod): boolean =>
      knownPods.get(uid)?.lacksLog === true && logReader.hasReadAny(),

    /** Looks new pods up, and forgets all others. */
    select: async (policy: ReloadPolicy, pods: readonly ChosenPod[]): Promise<void> => {
      const { namespace } = policy.metadata;
      for (const uid of knownPods.keys())
        if (!pods.some((pod) => pod.uid === uid)) knownPods.delete(uid);
      for (const { uid, name } of pods.filter((pod) => !knownPods.has(pod.uid))) {
        const manifest = await readManifest(kube, namespace, name);
        if (manifest === undefined) continue;
        const counters = countersOf?.(policy, uid);
        const sources = sourcesIn(manifest, counter, counters);
        const scrapedPaths = sources.page === null ? [] : [sources.page.path];
        const isProbe = createProbeTest([...listProbedPaths(manifest), ...scrapedPaths]);
        knownPods.set(uid, {
          ...sources,
          isProbe,
          probeRates: findProbeRates(manifest, isProbe),
          foundPage: finder?.follow(policy, uid, manifest),
          namespace,
          counters,
          pages: [],
          pageFailures: 0,
        });
      }
    },

    /** A new template may have other containers. Only those that all pods have are compared. */
    commonContainers: (pods: readonly ChosenPod[]): readonly string[] =>
      pods
        .map(({ uid }) => knownPods.get(uid)?.containers ?? [])
        .reduce((common, names) => common.filter((name) => names.includes(name))),

    /** Begins a pod's first interval, so that nothing from before the bake is counted. */
    beginInterval: async (pod: ChosenPod, scope: Scope): Promise<Sample> => {
      const state = knownPods.get(pod.uid);
      if (state !== undefined) state.pageFailures = 0;
      await readPages(pod, scope);
      return NO_SAMPLE;
    },

    readInterval: async (pod: ChosenPod, scope: Scope): Promise<Sample> => {
      const [pages, logs] = await Promise.all([
        readPages(pod, scope),
        logReader.readLogTails(pod, scope, INTERVAL_SECONDS),
      ]);
      const [before, after] = [pages.at(-2), pages.at(-1)];
      const counted = before && after && increase(before.totals, after.totals, INTERVAL_SECONDS);
      const sample = counted ? sumSamples([counted, logs]) : logs;
      const rates = knownPods.get(pod.uid)?.probeRates;
      return rates ? allowForProbes(sample, rates) : sample;
    },

    /**
     * The last minute. Counters that were not read before give their totals since the pod's start.
     */
    readRecentPast: async (pod: ChosenPod, scope: Scope): Promise<Sample> => {
      const [pages, logs] = await Promise.all([
        readPages(pod, scope),
        logReader.readLogTails(pod, scope, BASELINE_SECONDS),
      ]);
      const [first, last] = [pages[0], pages.at(-1)];
      if (first === undefined || last === undefined) return logs;
      const seconds = (last.at - first.at) / 1000;
      const isRecent = seconds >= INTERVAL_SECONDS && seconds < STALE_SECONDS;
      if (isRecent) return sumSamples([increase(first.totals, last.totals, seconds), logs]);
      // The counters are at least as old as the pod's readiness, so this rate is not too low.
      const age = Math.max(INTERVAL_SECONDS, (now() - pod.readySince) / 1000);
      const counters = { ...last.totals.counters, seconds: age };
      return sumSamples([{ ...last.totals, counters }, logs]);
    },

    /** What the youngest pod showed at its start. Its log is the least likely to be rotated. */
    readStart: async (pods: readonly ChosenPod[], scope: Scope): Promise<Sample> => {
      const pod = pods.reduce((a, b) => (b.firstReadyAt > a.firstReadyAt ? b : a));
      const logs = await logReader.readLogs(pod, scope, {}, (log, limit) =>
        parseStart(log, limit, pod.firstReadyAt),
      );
      const totals = knownPods.get(pod.uid)?.pages.at(-1)?.totals ?? NO_SAMPLE;
      return sumSamples(logs.includes(NO_SAMPLE) ? [totals] : [totals, sumContainers(logs)]);
    },
  };

  /** Scrapes the pod, and returns its recent pages with the new one last. */
  async function readPages({ uid, ip }: ChosenPod, { signal }: Scope): Promise<KnownPod['pages']> {
    const pod = knownPods.get(uid);
    if (!readsPages || ip === null || !pod || pod.pageFailures >= MAX_PAGE_FAILURES) return [];
    const found = pod.page === null ? pod.foundPage?.() : null;
    const page = pod.page ?? found;
    if (!page) return [];
    const answer = await fetchPage(ask, ip, page, signal);
    const body = answer.kind === 'page' ? answer.body : null;
    const isForeign = found && !(await inTurn(async () => found.isOwn(body ?? '')));
    if (body === null || isForeign) {
      pod.pageFailures += 1;
      pod.pages = [];
      return [];
    }
    const totals = await inTurn(async () => countPage(body, pod));
    pod.pageFailures = 0;
    pod.pages = [...pod.pages.slice(-BASELINE_SECONDS / INTERVAL_SECONDS), { at: now(), totals }];
    return pod.pages;
  }

  function countPage(page: string, { counters, isProbe }: KnownPod): Sample {
    if (counter !== undefined) return sampleOwnCounters(page, counter, isProbe);
    if (counters?.requests === undefined) return samplePage(page, isProbe);
    return sumSamples([sampleOwnCounters(page, counters, isProbe), samplePage(page, isProbe)]);
  }
}

/** Reads the logs of containers, and counts their lines. */
function createLogReader(
  { counter, pattern }: Pick<ErrorsSpec, 'counter' | 'pattern'>,
  { kube, inTurn }: Pick<ReaderContext, 'kube' | 'inTurn'>,
  knownPods: ReadonlyMap<string, KnownPod>,
) {
  const readsLogs = pattern !== undefined || counter === undefined;
  let isLogForbidden = false;
  /** A right that was there may come back, because the operator restores its RoleBinding. */
  let hasReadLog = false;
  let compiledPattern: RE2JS | undefined;

  return {
    readLogs,
    readLogTails,
    isForbidden: () => isLogForbidden,
    hasReadAny: () => hasReadLog,
  };

  /** Uses the relative `sinceSeconds`, so that clock skew between us and the node does no harm. */
  async function readLogTails(pod: ChosenPod, scope: Scope, sinceSeconds: number): Promise<Sample> {
    const range = { sinceSeconds, tailLines: MAX_LOG_LINES };
    return sumContainers(
      await readLogs(pod, scope, range, (log, limit) => parseLog(log, limit, sinceSeconds)),
    );
  }

  /** One sample for each container. */
  async function readLogs(
    pod: ChosenPod,
    { containers, signal }: Scope,
    range: object,
    parse: (log: string, limitBytes: number) => LogLines | null,
  ): Promise<readonly Sample[]> {
    if (!readsLogs || (isLogForbidden && !hasReadLog)) return [];
    if (pattern !== undefined) compiledPattern ??= RE2JS.compile(pattern);
    const limitBytes = Math.min(
      MAX_LOG_BYTES,
      Math.ceil(MAX_PATTERN_STEPS / (compiledPattern?.programSize() ?? 1)),
    );
    const isProbe = knownPods.get(pod.uid)?.isProbe ?? isUsualProbe;
    const samples = containers.map(async (container) => {
      const log = await fetchLog(pod, { ...range, container, limitBytes }, signal);
      return log === null
        ? NO_SAMPLE
        : await inTurn(async () => countLog(parse(log, limitBytes), isProbe));
    });
    return await Promise.all(samples);
  }

  async function fetchLog(
    { uid, name }: ChosenPod,
    query: object,
    signal: AbortSignal,
  ): Promise<string | null> {
    const pod = knownPods.get(uid);
    if (pod === undefined) return null;
    const { namespace } = pod;
    const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    try {
      const log = await openLog(kube, { namespace, name }, { ...query, timestamps: true }, limited);
      hasReadLog = true;
      isLogForbidden = false;
      pod.lacksLog = false;
      return await text(log);
    } catch (error) {
      if (isKube(error, 'Forbidden')) isLogForbidden = true;
      else pod.lacksLog = true;
      return null;
    }
  }

  function countLog(log: LogLines | null, isProbe: ProbeTest): Sample {
    if (log === null) return NO_SAMPLE;
    if (compiledPattern === undefined) return sampleLog(log.lines, log.seconds, isProbe);
    const matches = log.lines.filter((line) => compiledPattern?.matcher(line).find()).length;
    return {
      ...sampleCounts('gates.errors.pattern', matches, undefined, log.seconds),
      logged: countEntries(log.lines, log.seconds, isProbe),
    };
  }
}
