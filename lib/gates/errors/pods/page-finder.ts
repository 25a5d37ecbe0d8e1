/**
 * Finds the metrics page of a workload that names none. It asks the HTTP ports of one pod on
 * stable, once for each pod template. The results are kept in memory, and outlive a rollout.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../../../crds/reload-policy.ts';
import { findByName, pathIn, PODS } from '../../../kube/client.ts';
import type { PodManifest } from '../../../kube/pod-spec.ts';
import type { Clock } from '../../../process/process.ts';
import type { FoundPage, GateContext, PageFinder } from '../../gate.ts';
import { type AppPort, listAppPorts, readAppProtocols } from './app-ports.ts';
import { findOwnStart } from './own-page.ts';
import { fetchPage, type MetricsPage, metricsPathIn, sourcesIn } from './pod-sources.ts';

const MAX_TRIED_PORTS = 4;
const MAX_WORKLOADS_OF_POLICY = 20;
/**
 * A wave waits 1 s for its baseline, and the logs need most of that time. A slower search continues
 * in the background, and serves the bake.
 */
const MAX_WAIT_MS = 400;

type FinderContext = Pick<GateContext, 'kube' | 'ask' | 'inTurn' | 'podOf' | 'countersOf'>;
type Hit = { readonly appPort: AppPort; readonly page: MetricsPage };
type Search = { readonly template: string; hit?: Hit | undefined };

export function createPageFinder(
  contextOf: (namespace: string) => FinderContext,
  clock: Pick<Clock, 'after'>,
): PageFinder {
  /** By the policy's uid, and then by workload. */
  const searches = new Map<string, Map<string, Search>>();

  return {
    forget: (policyUid) => void searches.delete(policyUid),

    search: async (policy, uids, signal) => {
      if (!triesPorts(policy)) return;
      const { promise: waitEnded, resolve: endWait } = Promise.withResolvers<void>();
      const cancelTimer = clock.after(MAX_WAIT_MS, endWait);
      const ended = Promise.allSettled(uids.map((uid) => searchOnce(policy, uid, signal)));
      await Promise.race([ended, waitEnded]);
      cancelTimer();
    },

    follow: (policy, uid, manifest) =>
      followPod(policy.metadata, uid, triesPorts(policy) ? listAppPorts(manifest) : []),
  };

  function followPod(
    { uid: policyUid, namespace }: ReloadPolicy['metadata'],
    uid: string,
    ports: readonly AppPort[],
  ): () => FoundPage | null {
    const context = contextOf(namespace);
    let first: { readonly container: number | undefined; readonly process: number } | undefined;
    return () => {
      const hit = searches.get(policyUid)?.get(workloadKey(context, uid))?.hit;
      // A new template may use the port's number for another protocol.
      if (!hit || !ports.some((it) => isDeepStrictEqual(it, hit.appPort))) return null;
      const isOwn = (body: string) => {
        const container = containerStart(context, uid, hit.appPort);
        const process = findOwnStart(body, container);
        if (process === null) return false;
        // Workers that share a port have separate counters, so only the first one is read.
        if (first === undefined || first.container !== container) first = { container, process };
        return first.process === process;
      };
      return { ...hit.page, isOwn };
    };
  }

  async function searchOnce(policy: ReloadPolicy, uid: string, signal: AbortSignal): Promise<void> {
    const { namespace, uid: policyUid } = policy.metadata;
    const context = contextOf(namespace);
    const pod = context.podOf(uid);
    if (!pod?.ip) return;
    const byWorkload = searches.get(policyUid) ?? new Map<string, Search>();
    searches.set(policyUid, byWorkload);
    const workload = workloadKey(context, uid);
    const search: Search = { template: pod.templateHash ?? pod.controllerUid ?? '' };
    const isSearched = () => byWorkload.get(workload)?.template === search.template;
    if (isSearched()) return;

    const manifest = await findByName<PodManifest>(context.kube, pathIn(PODS, namespace), pod.name);
    if (manifest === undefined || isSearched()) return;
    byWorkload.set(workload, search);
    const [oldest = ''] = byWorkload.keys();
    if (byWorkload.size > MAX_WORKLOADS_OF_POLICY) byWorkload.delete(oldest);
    const guesses = await listGuesses(context, policy, uid, manifest);
    const { ip } = pod;
    const areOwn = await Promise.all(
      guesses.map(async ({ appPort, page }) => {
        const body = await fetchPage(context.ask, ip, page, signal);
        const startedAt = containerStart(context, uid, appPort);
        return await context.inTurn(async () => findOwnStart(body ?? '', startedAt) !== null);
      }),
    );
    search.hit = guesses.find((_, i) => areOwn[i]);
  }
}

/** The pages that are safe to ask for. There are none if the pod's page is known already. */
async function listGuesses(
  { kube, countersOf }: FinderContext,
  policy: ReloadPolicy,
  uid: string,
  manifest: PodManifest,
): Promise<readonly Hit[]> {
  const counter = policy.spec.gates.errors?.counter;
  const profile = countersOf?.(policy, uid);
  const path = metricsPathIn(manifest, counter, profile);
  if (path === null || sourcesIn(manifest, counter, profile).page !== null) return [];
  const ports = listAppPorts(manifest);
  const appProtocols = ports.some(({ scheme }) => scheme === undefined)
    ? await readAppProtocols(kube, policy.metadata.namespace, uid)
    : undefined;
  const guesses = ports.flatMap((appPort) => {
    const { port, scheme = appProtocols?.get(port) } = appPort;
    return scheme === undefined ? [] : { appPort, page: { scheme, port, path } };
  });
  return guesses.slice(0, MAX_TRIED_PORTS);
}

function triesPorts({ spec }: ReloadPolicy): boolean {
  const { tryPorts = true, counter, pattern } = spec.gates.errors ?? {};
  const readsPages = counter !== undefined || pattern === undefined;
  return tryPorts && readsPages;
}

function workloadKey({ podOf }: FinderContext, uid: string): string {
  const pod = podOf(uid);
  return pod?.owner?.key ?? pod?.controller?.name ?? '';
}

function containerStart({ podOf }: FinderContext, uid: string, port: AppPort): number | undefined {
  const container = podOf(uid)?.containers?.find(({ name }) => name === port.container);
  return container?.starts.at(-1);
}
