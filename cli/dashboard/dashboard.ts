// Joins the parts of `kubectl reload dashboard`: the watches of the cluster, the buttons' actions,
// and the local HTTP server.

import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { readExplanation, readPastLog } from '../cluster/failure.ts';
import type { DiffLine } from '../show/changes.ts';
import { readPendingDiff, readRolloutDiff } from '../show/read-diff.ts';
import { createActions } from './actions.ts';
import { createChangeActions } from './change-actions.ts';
import { type Live, type LiveView, watchCluster } from './live.ts';
import { type Dashboard, type ServeOptions, type Site, serve, type Write } from './server.ts';

/**
 * The whole state of the page, sent as one line after each change. `now` is this machine's time in
 * ms: the browser's clock may differ.
 */
export type PageUpdate = LiveView & {
  readonly now: number;
  /** The address of the API server. */
  readonly server: string;
  readonly namespace: string | null;
  /** True if the page shows buttons (`--actions`). */
  readonly canAct: boolean;
};

/** The shortest time between two updates. */
const MIN_INTERVAL_MS = 400;
/** An update is also sent without a change, because the page reconnects after a long silence. */
const HEARTBEAT_MS = 10_000;

/**
 * Starts the dashboard's server, which runs until the signal aborts. A null `namespace` means all
 * namespaces.
 */
export function createDashboard(
  cluster: Pick<Cluster, 'kube'>,
  namespace: string | null,
  options: ServeOptions,
): Promise<Dashboard> {
  const site = createSite(cluster, namespace, options);
  return serve(() => site, '/', options);
}

/** Starts the watches of one cluster, and returns the handlers of its page. */
export function createSite(
  { kube }: Pick<Cluster, 'kube'>,
  namespace: string | null,
  { canAct = false, signal }: ServeOptions,
): Site {
  let openPageCount = 0;
  const clusterWatch = watchCluster(kube, namespace, signal, () => openPageCount > 0);
  const createUpdate = (): PageUpdate => ({
    ...clusterWatch.currentView(),
    now: Date.now(),
    server: kube.server,
    namespace,
    canAct,
  });
  // Sends updates to one browser tab until the tab disconnects.
  const streamUpdates = async (write: Write, disconnected: AbortSignal) => {
    openPageCount += 1;
    try {
      while (!disconnected.aborted) {
        // The promise is taken before the state is read, so that a change during the write or the
        // sleep is not missed.
        const nextChange = clusterWatch.changed();
        const firstLists = clusterWatch.firstLists();
        if (clusterWatch.isKnown()) await write(JSON.stringify(createUpdate()));
        // The first whole view does not wait for the interval.
        const interval = sleep(MIN_INTERVAL_MS, null, { signal: disconnected });
        await Promise.race([interval, firstLists ?? interval]);
        const heartbeatOrDisconnect = AbortSignal.any([
          disconnected,
          AbortSignal.timeout(HEARTBEAT_MS),
        ]);
        await Promise.race([nextChange, once(heartbeatOrDisconnect, 'abort')]);
      }
    } catch (error) {
      // A disconnect aborts the write or the sleep. That is the normal end.
      if (!disconnected.aborted) throw error;
    } finally {
      openPageCount -= 1;
    }
  };
  const getHandlers = createReadHandlers(kube, clusterWatch);
  const site: Site = { getHandlers, stream: streamUpdates };
  // A read-only dashboard has no POST handler.
  if (!canAct) return site;

  const actions = createActions(kube, clusterWatch);
  const listActions = (query: URLSearchParams) =>
    actions.offers(query.get('namespace') ?? '', query.get('policy') ?? '');
  const gets = new Map(site.getHandlers).set('/actions', listActions);
  const posts = new Map([['/act', actions.act]]);
  // A page for one namespace must not reach the others.
  if (namespace === null) {
    const changes = createChangeActions(kube);
    gets.set('/change-plan', changes.plan);
    posts.set('/act-on-change', changes.act);
  }
  // A user who has just got a role reloads the page.
  const stream: Site['stream'] = (write, disconnected) => {
    actions.forgetRights();
    return streamUpdates(write, disconnected);
  };
  return { stream, getHandlers: gets, postHandlers: posts };
}

/** What the page fetches for the policy on its screen. */
function createReadHandlers(kube: Kube, clusterWatch: Live): Site['getHandlers'] {
  type Read = (cluster: Cluster, policy: ReloadPolicy, query: URLSearchParams) => Promise<object>;
  const withPolicy = (read: Read) => async (query: URLSearchParams) => {
    const [namespace, name] = [query.get('namespace') ?? '', query.get('policy') ?? ''];
    const policy = clusterWatch.findPolicy(namespace, name);
    if (policy === undefined) throw new Error(`there is no ReloadPolicy ${namespace}/${name}`);
    return await read({ kube, namespace }, policy, query);
  };
  const diff: Read = async (cluster, policy, query) => {
    const reloads = clusterWatch.reloads(cluster.namespace);
    const rollout = Number(query.get('rollout'));
    return toDiff(await readRolloutDiff(cluster, policy, reloads, rollout));
  };
  const pendingDiff: Read = async (cluster, policy) =>
    toDiff(await readPendingDiff(cluster, policy));
  const explanation: Read = (cluster, policy, query) => {
    const options = { isOnPage: true, isLogRequested: query.has('log') };
    return readExplanation(cluster, policy, options, clusterWatch.findPods(policy));
  };
  const pastLog: Read = (cluster, { metadata }, query) =>
    readPastLog(cluster, `${metadata.name}-${Number(query.get('rollout'))}`);
  return new Map([
    ['/diff', withPolicy(diff)],
    ['/pending-diff', withPolicy(pendingDiff)],
    ['/explanation', withPolicy(explanation)],
    ['/past-log', withPolicy(pastLog)],
  ]);
}

/** The lines of `kubectl reload diff`. For Secrets, they have only key names and sizes. */
export type Diff = { readonly lines: readonly DiffLine[] };

/** A browser takes seconds to lay out the 60,000 lines of a rewritten megabyte. */
const MAX_DIFF_LINES = 1000;

/** Each file keeps its heading and its share of the lines, so that a large one hides no other. */
function toDiff(lines: readonly DiffLine[]): Diff {
  if (lines.length <= MAX_DIFF_LINES) return { lines };
  const starts = lines.flatMap(({ kind }, i) => (kind === 'bold' || i === 0 ? i : []));
  const half = Math.ceil(MAX_DIFF_LINES / starts.length / 2);
  const shortened = starts.flatMap((start, i): readonly DiffLine[] => {
    const file = lines.slice(start, starts[i + 1]);
    if (file.length <= 2 * half) return file;
    const text = `  … ${file.length - 2 * half} more lines, which kubectl reload diff shows`;
    return [...file.slice(0, half), { kind: 'dim', text }, ...file.slice(-half)];
  });
  return { lines: shortened };
}
