/**
 * Finds the metrics page of a workload that names none. It asks the HTTP ports of one pod on
 * stable, until it has a definite answer for the pod template. The answers are kept in memory, and
 * outlive a rollout.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../../../crds/reload-policy.ts';
import type { Clock } from '../../../process/process.ts';
import type { PodManifest } from '../../../workloads/pod-spec.ts';
import type { FoundPage, GateContext, MetricsPage, PageFinder } from '../../gate.ts';
import { type AppPort, listAppPorts, readAppProtocols } from './app-ports.ts';
import { workloadKey } from './choose-pods.ts';
import { findOwnStart } from './own-page.ts';
import { fetchPage, metricsPathIn, readManifest, sourcesIn } from './pod-sources.ts';

const MAX_TRIED_PORTS = 4;
const MAX_WORKLOADS_OF_POLICY = 20;
/**
 * A wave waits 1 s for its baseline, and the logs need most of that time. A slower search continues
 * in the background, and serves the bake.
 */
const MAX_WAIT_MS = 400;

type FinderContext = Pick<GateContext, 'kube' | 'ask' | 'inTurn' | 'podOf' | 'countersOf'>;
/** A port of the app, and the page that it may serve. */
type Guess = { readonly appPort: AppPort; readonly page: MetricsPage };
type SearchState =
  | { readonly kind: 'running' }
  | ({ readonly kind: 'found' } & Guess)
  /** Each port has answered, and none with the pod's own page. */
  | { readonly kind: 'absent' }
  /** A port or the API server has not answered, so the next baseline searches again. */
  | { readonly kind: 'unavailable' };
type Search = { readonly template: string; state: SearchState };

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
      const ended = Promise.all(uids.map((uid) => searchIfNeeded(policy, uid, signal)));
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
      const state = searches.get(policyUid)?.get(workloadKey(context.podOf(uid)))?.state;
      if (state?.kind !== 'found') return null;
      const { appPort, page } = state;
      // A new template may use the port's number for another protocol.
      if (!ports.some((it) => isDeepStrictEqual(it, appPort))) return null;
      const isOwn = (body: string) => {
        const container = containerStart(context, uid, appPort);
        const process = findOwnStart(body, container);
        if (process === null) return false;
        // Workers that share a port have separate counters, so only the first one is read.
        if (first === undefined || first.container !== container) first = { container, process };
        return first.process === process;
      };
      return { ...page, isOwn };
    };
  }

  async function searchIfNeeded(
    policy: ReloadPolicy,
    uid: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { namespace, uid: policyUid } = policy.metadata;
    const context = contextOf(namespace);
    const pod = context.podOf(uid);
    if (!pod?.ip) return;
    const workload = workloadKey(pod);
    const template = pod.templateHash ?? pod.controllerUid ?? '';
    const last = searches.get(policyUid)?.get(workload);
    if (last?.template === template && last.state.kind !== 'unavailable') return;

    const search: Search = { template, state: { kind: 'running' } };
    remember(policyUid, workload, search);
    const result = searchPod(context, policy, { uid, name: pod.name, ip: pod.ip }, signal);
    search.state = await result.catch((): SearchState => ({ kind: 'unavailable' }));
  }

  function remember(policyUid: string, workload: string, search: Search): void {
    const byWorkload = searches.get(policyUid) ?? new Map<string, Search>();
    searches.set(policyUid, byWorkload.set(workload, search));
    const [oldest = ''] = byWorkload.keys();
    if (byWorkload.size > MAX_WORKLOADS_OF_POLICY) byWorkload.delete(oldest);
  }
}

/** Asks the pod's ports side by side. The first port with the pod's own page wins. */
async function searchPod(
  context: FinderContext,
  policy: ReloadPolicy,
  { uid, name, ip }: Readonly<Record<'uid' | 'name' | 'ip', string>>,
  signal: AbortSignal,
): Promise<SearchState> {
  const { kube, ask, inTurn } = context;
  const manifest = await readManifest(kube, policy.metadata.namespace, name);
  if (manifest === undefined) return { kind: 'unavailable' };

  const tryGuess = async (guess: Guess): Promise<SearchState> => {
    const answer = await fetchPage(ask, ip, guess.page, signal);
    if (answer.kind !== 'page') return answer;
    const startedAt = containerStart(context, uid, guess.appPort);
    const isOwn = await inTurn(async () => findOwnStart(answer.body, startedAt) !== null);
    return isOwn ? { kind: 'found', ...guess } : { kind: 'absent' };
  };
  const guesses = await listGuesses(context, policy, uid, manifest);
  const results = await Promise.all(guesses.map(tryGuess));
  const findFirst = (wanted: SearchState['kind']) => results.find(({ kind }) => kind === wanted);
  return findFirst('found') ?? findFirst('unavailable') ?? { kind: 'absent' };
}

/** The pages that are safe to ask for. There are none if the pod's page is known already. */
async function listGuesses(
  { kube, countersOf }: FinderContext,
  policy: ReloadPolicy,
  uid: string,
  manifest: PodManifest,
): Promise<readonly Guess[]> {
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

function containerStart({ podOf }: FinderContext, uid: string, port: AppPort): number | undefined {
  const container = podOf(uid)?.containers?.find(({ name }) => name === port.container);
  return container?.starts.at(-1);
}
