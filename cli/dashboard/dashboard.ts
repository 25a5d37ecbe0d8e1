// Joins the parts of `kubectl reload dashboard`: the watches of the cluster, the buttons' actions,
// and the local HTTP server.

import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { isKube } from '../../lib/kube/errors.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { indexRevisions, readLiveContents, readRemainingContents } from '../cluster/objects.ts';
import { type DiffLine, listChanges } from '../show/changes.ts';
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
  // Sends updates to one browser tab until the tab disconnects.
  const streamUpdates = async (write: Write, disconnected: AbortSignal) => {
    openPageCount += 1;
    try {
      while (!disconnected.aborted) {
        // The promise is taken before the state is read, so that a change during the write or the
        // sleep is not missed.
        const nextChange = clusterWatch.changed();
        const update: PageUpdate = {
          ...clusterWatch.currentView(),
          now: Date.now(),
          server: kube.server,
          namespace,
          canAct,
        };
        if (clusterWatch.isKnown()) await write(JSON.stringify(update));
        await sleep(MIN_INTERVAL_MS, null, { signal: disconnected });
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
  const diff = (query: URLSearchParams) =>
    diffRevisions({ kube, namespace: query.get('namespace') ?? '' }, clusterWatch, query);
  const pendingDiff = (query: URLSearchParams) =>
    diffPendingEdit({ kube, namespace: query.get('namespace') ?? '' }, clusterWatch, query);
  const getHandlers = new Map([
    ['/diff', diff],
    ['/pending-diff', pendingDiff],
  ]);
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
  return { ...site, getHandlers: gets, postHandlers: posts };
}

/** The lines of `kubectl reload diff`. For Secrets, only key names and sizes are returned. */
async function diffRevisions(
  { kube, namespace }: Cluster,
  clusterWatch: Live,
  query: URLSearchParams,
): Promise<{ lines: DiffLine[] }> {
  const policies = clusterWatch
    .policies()
    .filter(({ metadata }) => metadata.namespace === namespace);
  const sourcesByRevision = indexRevisions(policies, clusterWatch.reloads(namespace));
  const sides = ['from', 'to'].map((side) => {
    const revision = query.get(side) ?? '';
    const sources = sourcesByRevision.get(revision);
    if (sources === undefined)
      throw new Error(shortenDigests(`revision ${revision} is no longer kept`));
    return sources;
  });
  const contentReads = sides.map((sources) => readRemainingContents({ kube, namespace }, sources));
  const [before = [], after = []] = await Promise.all(contentReads);
  return { lines: listChanges(before, after) };
}

/**
 * Compares stable with the live sources, because an edit has no copy until its rollout begins. A
 * user who may not read Secrets still sees the ConfigMaps.
 */
async function diffPendingEdit(
  cluster: Cluster,
  clusterWatch: Live,
  query: URLSearchParams,
): Promise<{ lines: DiffLine[] }> {
  const policy = clusterWatch.findPolicy(cluster.namespace, query.get('policy') ?? '');
  const { stableRevision, revisions = [], observedSources = [] } = policy?.status ?? {};
  const stable = revisions.find(({ name }) => name === stableRevision);
  if (policy === undefined || stable === undefined) throw new Error('stable is not recorded');
  const diffKind = async (kind: 'ConfigMap' | 'Secret'): Promise<DiffLine[]> => {
    const isOfKind = (source: { readonly kind: string }) => source.kind === kind;
    const status = { ...policy.status, observedSources: observedSources.filter(isOfKind) };
    try {
      const [before, after] = await Promise.all([
        readRemainingContents(cluster, stable.sources.filter(isOfKind)),
        readLiveContents(cluster, { ...policy, status }),
      ]);
      return listChanges(before, after);
    } catch (error) {
      if (!isKube(error, 'Forbidden')) throw error;
      return [{ kind: 'bold', text: `${kind}s are not compared: you may not read them` }];
    }
  };
  return { lines: (await Promise.all([diffKind('ConfigMap'), diffKind('Secret')])).flat() };
}
