/** The API server refuses the pods of a StatefulSet or a DaemonSet: only Events say so. The status of a Deployment has it. */

import type { Kube } from './client.ts';
import { KubeError } from './errors.ts';
import { pathOf } from './paths.ts';
import type { Pod } from './pods.ts';
import { stuckFor, type Workload } from './workloads.ts';

export type Refusals = {
  /** The workload, and why it is stuck. `pods`: those that it has. Asks the API server at most every 10 s. */
  readonly completed: (workload: Workload, pods: readonly Pod[]) => Promise<Workload>;
};

type Refusal = {
  readonly message?: string;
  readonly firstTimestamp?: string;
  readonly lastTimestamp?: string;
};

/** The time and the reason of the newest Event. */
type Newest = { readonly at: number; readonly why: ReturnType<typeof stuckFor> };

export const LOOK_AGAIN_MS = 10_000;
/** The controller tries again after a growing time, and Events that repeat themselves are written every 5 minutes. */
const RECENT_MS = 600_000;
const MAX = 1_000;
/** A controller repeats one Event. A tenant can write thousands, of a megabyte each. */
const LIST = { limit: 50, maxWeight: 1 << 20 };

/** It could make a pod now, and has not. A StatefulSet makes the next one when the others are Ready. */
export function isShort({ owner, wanted }: Workload, pods: readonly Pod[]): boolean {
  const isSilent = owner.startsWith('StatefulSet ') || owner.startsWith('DaemonSet ');
  return isSilent && pods.length < wanted && pods.every(({ readySince }) => readySince !== undefined);
}

export function createRefusals(kube: Pick<Kube, 'list'>, now: () => number = Date.now): Refusals {
  const known = new Map<string, { readonly at: number; readonly newest: Newest | null }>();
  return {
    completed: async (workload, pods) => {
      const key = `${workload.namespace}/${workload.owner}`;
      const last = known.get(key);
      const isFresh = last !== undefined && now() < last.at + LOOK_AGAIN_MS;
      const newest = isFresh ? last.newest : await read(workload);
      if (!isFresh) {
        if (known.size >= MAX) known.clear();
        known.set(key, { at: now(), newest });
      }
      const madeAt = Math.max(0, ...pods.map(({ bornAt }) => bornAt));
      return newest !== null && newest.at > Math.max(madeAt, now() - RECENT_MS) ? { ...workload, ...newest.why } : workload;
    },
  };

  async function read({ namespace, owner }: Workload): Promise<Newest | null> {
    const [kind, name] = owner.split(' ');
    const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name},reason=FailedCreate`;
    try {
      const { items } = await kube.list<Refusal>(pathOf({ apiVersion: 'v1', plural: 'events' }, { namespace }), {
        query: { fieldSelector, limit: LIST.limit },
        maxWeight: LIST.maxWeight,
      });
      const all = items.map((it) => ({ at: Date.parse(it.lastTimestamp ?? '') || 0, why: stuckFor(it.message, it.firstTimestamp) }));
      return all.toSorted((a, b) => b.at - a.at)[0] ?? null;
    } catch (error) {
      // No reconcile may fail for want of an explanation: it may be one that rolls back.
      if (error instanceof KubeError) return null;
      throw error;
    }
  }
}

export type Event = { readonly type: 'Normal' | 'Warning'; readonly reason: string; readonly message: string };

type Regarding = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string; readonly uid: string };
};

/** Writes an Event. Events are for people, so there are few: never one for each pod. */
export async function emit(
  kube: Pick<Kube, 'create'>,
  { apiVersion, kind, metadata }: Regarding,
  event: Event,
  now: number,
  reporter: string,
): Promise<void> {
  const { name, namespace, uid } = metadata;
  const at = new Date(now).toISOString();
  await kube.create(pathOf({ apiVersion: 'v1', plural: 'events' }, { namespace }), {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { generateName: `${name.slice(0, 200)}.` },
    involvedObject: { apiVersion, kind, name, namespace, uid },
    type: event.type,
    reason: event.reason,
    message: event.message.slice(0, 1000),
    source: { component: 'fleet-reload' },
    reportingComponent: 'fleetreload.dev/operator',
    reportingInstance: reporter,
    firstTimestamp: at,
    lastTimestamp: at,
    count: 1,
  });
}
