/**
 * Watches the pods of a `make suite NAME=twin` run, and finds out which config each one is running.
 * A real pod is asked over HTTP. A "sham" pod has no container, so sham-kubelet.ts simulates its
 * start.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { keyOf } from '../../../../lib/kube/cache.ts';
import type { Kube } from '../../../../lib/kube/client.ts';
import type { Cluster } from '../../../support/cluster.ts';
import { until } from '../../../support/until.ts';
import type { PodView } from '../judge/view.ts';
import { beginHistory, CALLER } from '../story/commits.ts';
import { parseStory } from '../story/story.ts';
import { apply, isRefusal, manifest, pathTo } from './api.ts';
import { PORT, podSpec, RUN_LABEL, SHAM_SCHEDULER, USERS, WATCHES } from './manifests.ts';
import { hasSidecar, isReady, type RawPod, viewPod } from './objects.ts';
import { endShamPod, runShamPod } from './sham-kubelet.ts';

const POLL_MS = 400;

/** Returns a function that lists the pods of a namespace. The namespace `run` must exist. */
export async function followApps(
  { kube, follow, signal }: Cluster,
  run: string,
  nodes: readonly string[],
  seconds: () => number,
) {
  const [good, bad] = await Promise.all([
    startStandIn(kube, run, 'v0'),
    startStandIn(kube, run, 'bad'),
  ]);
  /** The config of each pod, by uid. */
  const answers = new Map<string, string>();
  const logins = new Map<string, PodView['login']>();
  const onConfigRead = (pod: RawPod, value: string) => answers.set(pod.metadata.uid, value);
  const store = await follow<RawPod>(
    '/api/v1/pods',
    (pod) => void onPodEvent(pod).catch(logFailure),
    {
      labelSelector: `${RUN_LABEL}=${run}`,
    },
  );

  function isAlive(pod: RawPod): boolean {
    const now = store.get(keyOf(pod))?.metadata;
    return !signal.aborted && now?.uid === pod.metadata.uid && !now.deletionTimestamp;
  }

  async function onPodEvent(pod: RawPod): Promise<void> {
    if (pod.spec.schedulerName !== SHAM_SCHEDULER) return await askRealPod(pod);
    if (pod.metadata.deletionTimestamp) return await endShamPod(kube, pod);
    if (answers.has(pod.metadata.uid)) return;
    onConfigRead(pod, '?');
    await runShamPod({ kube, standIns: { good, bad }, nodes, seconds, isAlive, onConfigRead }, pod);
  }

  /**
   * A reload causes no watch event, so a pod that can reload is polled. So is a pod with logins,
   * for which these requests are also the traffic. The loop ends at the pod's next event, which
   * calls this function again.
   */
  async function askRealPod(pod: RawPod): Promise<void> {
    if (!isReady(pod) || pod.metadata.deletionTimestamp) return;
    const hasLogins = pod.spec.volumes?.some(({ name }) => name === USERS) ?? false;
    do {
      const answer = await fetchConfig(pod).catch(() => null);
      if (answer !== null) onConfigRead(pod, answer);
      const login = hasLogins ? await tryLogin(pod).catch(() => null) : null;
      if (login !== null) logins.set(pod.metadata.uid, login);
      if (answer !== null && !canReload(pod) && !hasLogins) return;
      await sleep(POLL_MS);
    } while (!signal.aborted && store.get(keyOf(pod)) === pod);
  }

  return (namespace: string): readonly PodView[] =>
    store
      .list(namespace)
      .filter(({ metadata }) => !metadata.deletionTimestamp)
      .map((pod) => viewPod(pod, answers.get(pod.metadata.uid), logins.get(pod.metadata.uid)));
}

function canReload(pod: RawPod): boolean {
  const { env = [] } = pod.spec.containers[0] ?? {};
  return hasSidecar(pod) || env.some(({ name }) => name === WATCHES);
}

/** A refusal is usual: the pod has just been deleted. */
function logFailure(error: unknown): void {
  if (!isRefusal(error)) console.error(`The sham kubelet failed: ${String(error)}`);
}

async function fetchConfig({ status }: RawPod): Promise<string> {
  const signal = AbortSignal.timeout(3_000);
  return await (await fetch(`http://${status.podIP}:${PORT}/`, { signal })).text();
}

async function tryLogin({ status }: RawPod): Promise<PodView['login']> {
  const signal = AbortSignal.timeout(3_000);
  const response = await fetch(`http://${status.podIP}:${PORT}/cgi-bin/login?${CALLER}`, {
    signal,
  });
  if (response.ok) return 'accepted';
  return response.status === 401 ? 'denied' : null;
}

/**
 * Starts a real pod with that config, and returns its IP address. Sham pods report this address as
 * their own, so that the HTTP gate gets a real response.
 */
async function startStandIn(kube: Kube, run: string, value: string): Promise<string> {
  const [git] = beginHistory(parseStory(`reads=nothing first=${value} :`));
  const spec = podSpec(git, { run, namespace: run, isSham: false });
  const pod = manifest('v1', 'Pod', value, { spec });
  await apply(kube, manifest('v1', 'ServiceAccount', 'default'), run);
  await apply(kube, pod, run);
  let address = '';
  const hasStarted = async () => {
    await sleep(POLL_MS);
    const now = await kube.get<RawPod>(pathTo(pod, run));
    address = now?.status.podIP ?? '';
    return now !== null && isReady(now);
  };
  await until(`the pod ${run}/${value} is Ready`, hasStarted, 180_000);
  return address;
}
