// Keeps the dashboard's data current. Policies, Reloads and pods are watched. Sidecar logs, the
// charts of gates and the notices are polled.

import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import pLimit from 'p-limit';
import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { alwaysReplacesPods, sidecarOf } from '../../lib/inject/claim.ts';
import {
  CLASSES,
  type Kube,
  type KubeObject,
  PODS,
  POLICIES,
  pathIn,
  RELOADS,
} from '../../lib/kube/client.ts';
import { reflect, type Store } from '../../lib/kube/reflector.ts';
import { byAge } from '../../lib/policy/policy-reloads.ts';
import { readClass } from '../../lib/policy/read-policy.ts';
import type { Log } from '../../lib/process/process.ts';
import { Problem } from '../../lib/text/problem.ts';
import { type Pod, type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import { withLeanMetadata } from '../cluster/cluster.ts';
import { indexReloads, withEffectiveSpec } from '../cluster/objects.ts';
import { indexPods, readSidecarReport, selectPods, withReports } from '../cluster/pods.ts';
import type { PodReport } from '../cluster/sidecar-log.ts';
import { type GroupView, groupChanges, viewGroups } from '../show/change-groups.ts';
import { createGateLines } from './gate-lines.ts';
import { NO_NOTICES, type Notices, readNotices } from './notices.ts';
import { byUrgency, type PolicyView, policyView, stableIfAllPodsRunIt } from './view.ts';

export type LiveView = Notices & {
  readonly policies: readonly PolicyView[];
  readonly changes: readonly GroupView[];
  /** Why the data may be stale. Null while the watches work. */
  readonly failing: string | null;
  /** The last time at which the data was known to be current. Null before the first list. */
  readonly readAt: number | null;
};

export type Live = ReturnType<typeof watchCluster>;

/** The interval between reads of logs while a page is open. */
export const POLL_INTERVAL_MS = 1000;
/** A user may have the right to get a Namespace, and not to watch it. So the notices are polled. */
const NOTICE_INTERVAL_MS = 5000;
/** The first view waits this long for pods and Reloads. A view without them is no cheaper. */
const OTHER_LISTS_WAIT_MS = 400;
/** A connection that dies without an error is noticed after this time. */
const STALL_MS = 30_000;

/** The page shows failures from `health()`, so nothing is logged to the terminal. */
const SILENT: Log = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * Watches one namespace, or all if `namespace` is null. Logs are read only while `isPageOpen`
 * returns true.
 */
export function watchCluster(
  kube: Kube,
  namespace: string | null,
  signal: AbortSignal,
  isPageOpen: () => boolean,
) {
  let nextChange = Promise.withResolvers<void>();
  const onChange = () => {
    nextChange.resolve();
    nextChange = Promise.withResolvers();
  };
  const watch = <R extends KubeObject, T>(
    resource: typeof PODS,
    strip: (object: R, before?: T) => T,
  ): Store<T> => {
    const store: Store<T> = reflect<R, T>({
      kube,
      path: pathIn(resource, namespace),
      strip,
      // The first list counts as one change, at its end. Views of its parts would slow it down.
      onChange: () => store.isSynced() && onChange(),
      onRefused: onChange,
      tuning: { stallMs: STALL_MS },
      signal,
      log: SILENT,
    });
    return store;
  };
  const classes = reflect({
    kube,
    path: pathIn(CLASSES, null),
    strip: readClass,
    onChange,
    signal,
    log: SILENT,
  });
  const policies = watch<ReloadPolicy, ReloadPolicy>(POLICIES, withLeanMetadata);

  const reloads = watch<Reload, Reload>(RELOADS, withLeanMetadata);
  const pods = watch<RawPod, Pod>(PODS, stripPod);
  // A failed list is ignored here: `health()` reports it.
  const stores = [policies, reloads, pods];
  const firstLists = Promise.all(stores.map(({ synced }) => synced.then(onChange, () => {})));
  let isWaitOver = false;
  const waitForOtherLists = async () => {
    await policies.synced;
    await sleep(OTHER_LISTS_WAIT_MS, null, { signal });
    isWaitOver = true;
    if (!stores.every((it) => it.isSynced())) onChange();
  };
  waitForOtherLists().catch(() => {});

  const logs = createReportCache(kube);
  const charts = createGateLines(kube);
  const targets = () => {
    const podsOf = indexPods(pods.list());
    const effective = policies.list().map((policy) => withEffectiveSpec(policy, classes.get));
    return effective.map((policy) => ({ policy, pods: podsOf(policy) }));
  };
  const pollLogsAndCharts = async () => {
    while (!signal.aborted) {
      if (isPageOpen() && pods.isSynced()) {
        const all = targets();
        const { hasNewReport, hasOutdated } = await logs.read(all);
        if (hasNewReport) onChange();
        if (hasOutdated) continue;
        const observed = all.map((target) => ({ ...target, pods: logs.pods(target) }));
        if (await charts.read(observed, Date.now())) onChange();
      }
      await sleep(POLL_INTERVAL_MS, null, { signal }).catch(() => {});
    }
  };
  void pollLogsAndCharts();

  let notices = NO_NOTICES;
  const pollNotices = async () => {
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      // Without a connection, a freeze would seem to have ended.
      const isDue = isFirst || (isPageOpen() && policies.isCurrent());
      const latest = isDue ? await readNotices(kube, namespace) : notices;
      if (!isDeepStrictEqual(latest, notices)) onChange();
      notices = latest;
      await sleep(NOTICE_INTERVAL_MS, null, { signal }).catch(() => {});
    }
  };
  void pollNotices();

  const readHealth = () => {
    // The map of pods says by itself why they were never listed.
    const watched = [policies, ...(pods.isSynced() ? [pods] : []), reloads];
    const broken = watched.map((it) => it.health()).find(({ failing }) => failing !== null);
    const readAt = policies.isSynced() ? (broken?.lastResponseAt ?? Date.now()) : null;
    return { failing: broken?.failing ?? null, readAt };
  };

  const viewPolicies = () => {
    const reloadsOf = indexReloads(reloads.list());
    return targets().map((target) => {
      const { policy } = target;
      const observed = pods.isSynced()
        ? logs.pods(target)
        : new Problem(pods.health().failing ?? 'they are being listed');
      const lines = charts.of(policy);
      return policyView({ policy, reloads: reloadsOf(policy), lines, pods: observed });
    });
  };
  return {
    /** True once the first lists have arrived or failed, or OTHER_LISTS_WAIT_MS has passed. */
    isKnown: () =>
      isWaitOver ||
      policies.health().failing !== null ||
      stores.every((it) => it.isSynced() || it.health().failing !== null),
    /** Resolves when the first lists have all arrived. Null from then on. */
    firstLists: () => (stores.every((it) => it.isSynced()) ? null : firstLists),
    /** The current data of the page. */
    currentView: (): LiveView => ({
      policies: viewPolicies().toSorted(byUrgency),
      changes: viewGroups(groupChanges(policies.list())),
      ...readHealth(),
      ...notices,
    }),
    findPolicy: (policyNamespace: string, name: string) => {
      const policy = policies.list(policyNamespace).find((it) => it.metadata.name === name);
      return policy && withEffectiveSpec(policy, classes.get);
    },
    /** Undefined unless the watch of pods works. */
    findPods: ({ metadata, spec }: ReloadPolicy) =>
      pods.isCurrent() ? selectPods(pods.list(metadata.namespace), spec) : undefined,
    /** Oldest first. */
    reloads: (reloadNamespace: string): readonly Reload[] =>
      reloads.list(reloadNamespace).toSorted(byAge),
    /** Resolves at the next change. */
    changed: () => nextChange.promise,
  };
}

type PolicyPods = { readonly policy: ReloadPolicy; readonly pods: readonly Pod[] };

/** The limit on concurrent log requests, and the size of a normal batch. */
const MAX_LOGS_AT_ONCE = 50;
/**
 * A batch grows up to this size if many logs are outdated (see `listDueLogs`). The page is updated
 * between batches.
 */
const MAX_OUTDATED_LOGS = 1000;

type CachedReport = {
  readonly report: PodReport | Problem;
  /** The number of the batch that read the log. */
  readonly batchNumber: number;
  /** The policy's resourceVersion at that time. */
  readonly version: string;
  /** The rollout, its candidate and the number of updated pods at that time, as one string. */
  readonly rolloutState: string;
};

function keyOf(policy: ReloadPolicy, pod: Pod): string {
  return `${policy.metadata.uid} ${pod.uid}`;
}

/**
 * The sidecar logs to read for one policy. Logs that have probably changed are marked as outdated,
 * and are read first: the rollout has moved on since the last read, and the pod did not run the
 * target revision then.
 */
function listDueLogs({ policy, pods }: PolicyPods, cache: ReadonlyMap<string, CachedReport>) {
  // No log is needed if the pods have no sidecar, or if the status says that all pods run stable.
  if (alwaysReplacesPods(policy) || stableIfAllPodsRunIt(policy.status ?? {}) !== null) return [];
  const sidecarIn = sidecarOf(policy);
  const version = policy.metadata.resourceVersion;
  const { rollout, candidateRevision, stableRevision, pods: counts } = policy.status ?? {};
  const rolloutState = `${rollout} ${candidateRevision} ${counts?.applied}`;
  return pods.flatMap((pod) => {
    const key = keyOf(policy, pod);
    const last = cache.get(key);
    const sidecar = sidecarIn(pod);
    // During a rollout, a log is always due. Otherwise it is due only after the policy has changed.
    const isDue = candidateRevision !== undefined || last?.version !== version;
    if (sidecar === null || !isDue) return [];
    const runsTarget =
      last !== undefined &&
      !(last.report instanceof Problem) &&
      last.report.running?.revision === (candidateRevision ?? stableRevision);
    const isOutdated = last?.rolloutState !== rolloutState && !runsTarget;
    return [
      { key, pod, sidecar, version, rolloutState, isOutdated, batchNumber: last?.batchNumber ?? 0 },
    ];
  });
}

/**
 * Caches which revision each pod runs. The CLI learns that from the sidecar's log, at the cost of
 * one request per pod, so a large workload is refreshed in batches.
 */
function createReportCache(kube: Kube) {
  let cache = new Map<string, CachedReport>();
  let batchNumber = 0;

  return {
    pods: ({ policy, pods }: PolicyPods) =>
      withReports(policy, pods, (pod) => cache.get(keyOf(policy, pod))?.report),
    /**
     * Reads the next batch of logs. `hasOutdated`: more logs are outdated, so the next batch should
     * follow at once.
     */
    read: async (targets: readonly PolicyPods[]) => {
      batchNumber += 1;
      const due = targets.flatMap((target) => listDueLogs(target, cache));
      // Outdated logs come first, then those that were read longest ago.
      const outdated = due.filter(({ isOutdated }) => isOutdated).length;
      const batch = due
        .toSorted(
          (a, b) => Number(b.isOutdated) - Number(a.isOutdated) || a.batchNumber - b.batchNumber,
        )
        .slice(0, Math.max(MAX_LOGS_AT_ONCE, Math.min(outdated, MAX_OUTDATED_LOGS)));
      const results = await pLimit(MAX_LOGS_AT_ONCE).map(
        batch,
        async ({ key, pod, sidecar, version, rolloutState }) => {
          const report = await readSidecarReport(kube, pod, sidecar);
          return [key, { report, batchNumber, version, rolloutState }] as const;
        },
      );
      const hasNewReport = results.some(
        ([key, { report }]) => JSON.stringify(cache.get(key)?.report) !== JSON.stringify(report),
      );
      const existingKeys = new Set(
        targets.flatMap(({ policy, pods }) => pods.map((pod) => keyOf(policy, pod))),
      );
      cache = new Map([...cache, ...results].filter(([key]) => existingKeys.has(key)));
      return { hasNewReport, hasOutdated: outdated > batch.length };
    },
  };
}
