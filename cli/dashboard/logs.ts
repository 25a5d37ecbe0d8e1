import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isReplacing, sidecarOf } from '../../lib/inject/claim.ts';
import type { Kube } from '../../lib/kube/client.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { isReady, managedBy, type TargetPod, pinIn, wordsOf } from '../cluster/pods.ts';
import { countedStable } from './view.ts';

/** What pods say of themselves, as far as their logs were read. */
export type Logs = {
  readonly pods: (policy: ReloadPolicy, pods: readonly Pod[]) => readonly TargetPod[];
  /** Reads the next logs of these fleets; true where something new was said. */
  readonly read: (fleets: readonly Fleet[]) => Promise<boolean>;
};

export type Fleet = { readonly policy: ReloadPolicy; readonly pods: readonly Pod[] };

/** So many logs are read at once, a request each: a large fleet is read in turns. */
const AT_ONCE = 50;

type Read = { readonly words: TargetPod['words']; readonly turn: number; readonly version: string };

export function createLogs(kube: Kube, read: typeof wordsOf = wordsOf): Logs {
  let known = new Map<string, Read>();
  let turn = 0;
  const keyOf = (policy: ReloadPolicy, pod: Pod) => `${policy.metadata.uid} ${pod.uid}`;

  return {
    pods: (policy, pods) => {
      const isManaged = managedBy(policy);
      return pods.map((pod) => ({
        name: pod.name,
        ready: isReady(pod),
        managed: isManaged(pod),
        words: isReplacing(policy) ? pinIn(pod, policy) : (known.get(keyOf(policy, pod))?.words ?? null),
      }));
    },
    read: async (fleets) => {
      turn += 1;
      const due = fleets.flatMap(({ policy, pods }) => {
        if (isReplacing(policy) || countedStable(policy.status ?? {}) !== null) return [];
        const [its, version] = [sidecarOf(policy), policy.metadata.resourceVersion];
        return pods.flatMap((pod) => {
          const key = keyOf(policy, pod);
          const last = known.get(key);
          const isDue = its(pod) !== null && (policy.status?.candidateRevision !== undefined || last?.version !== version);
          return isDue ? [{ key, pod, sidecar: its(pod), version, turn: last?.turn ?? 0 }] : [];
        });
      });
      // Those that were never read come first, then those that were read longest ago.
      const next = due.toSorted((a, b) => a.turn - b.turn).slice(0, AT_ONCE);
      const said = await Promise.all(
        next.map(async ({ key, pod, sidecar, version }) => {
          const words = await read(kube, pod.namespace, pod.name, sidecar);
          return [key, { words, turn, version }] as const;
        }),
      );
      const isNews = said.some(([key, { words }]) => JSON.stringify(known.get(key)?.words) !== JSON.stringify(words));
      const alive = new Set(fleets.flatMap(({ policy, pods }) => pods.map((pod) => keyOf(policy, pod))));
      known = new Map([...known, ...said].filter(([key]) => alive.has(key)));
      return isNews;
    },
  };
}
